import ArgumentParser
import ClientTransport
import CommandKit
import NIOCore

/// `martlet bench isolated`: direct messages that are so far apart that they share no work, as people send them.
struct BenchIsolated: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "isolated",
        abstract: "Measure the latency and cost of direct messages that are seconds apart.",
        discussion: """
            Each conversation gets one message of English words every five seconds. The recipient reports it as \
            delivered at once, and as read a second later. The first message of each conversation precedes the \
            warm-up. Use a cluster with 1,024 partitions: with fewer, messages share log entries and look cheaper.
            """)

    private static let intervalSeconds = 5.0

    @OptionGroup var options: BenchOptions

    @Option(help: "Number of sender and recipient pairs, with two connections each.")
    var pairs: Int = 500

    @Flag(help: "Send no read receipts.")
    var deliveredOnly = false

    @Option(help: "Comma-separated admin addresses, for counting Raft entries. (default: the local cluster)")
    var admin: String?

    func validate() throws {
        guard pairs > 0 else { throw ValidationError("--pairs must be positive") }
        try BenchLimits.check("--pairs", pairs, in: BenchLimits.connections)
    }

    func run() async throws {
        raiseFileLimit()
        let endpoints = try options.resolvedEndpoints()
        let (targets, templates) = try await options.pairs(pairs, across: endpoints, filling: .words)
        let plan = BenchDirectRun.Plan(
            pairs: pairs, rate: Double(pairs) / Self.intervalSeconds, window: 1, seconds: options.seconds,
            warmup: Self.intervalSeconds + options.warmup, targets: targets, templates: templates,
            nodes: options.nodeProcesses(endpoints), readsAfter: deliveredOnly ? nil : .seconds(1),
            admins: try options.adminEndpoints(admin))
        benchProgress("isolated: \(pairs) pairs over \(endpoints.map(\.description).joined(separator: ", "))")
        let outcome = try await runBench { eventLoop, done in
            BenchDirectRun(plan, on: eventLoop, done: done).run()
        }
        var report = BenchReport("isolated")
        report.add(outcome, of: plan, endpoints: endpoints, size: options.size)
        report.add("read_receipts", .truth(!deliveredOnly))
        if let entries = outcome.entriesPerMessage {
            report.add(
                "entries_per_message", .figure(entries),
                row: ("Raft entries", "\(BenchValue.decimal(entries)) per message"))
        } else {
            report.note("Raft entries", "the nodes' admin ports cannot be read (use --admin)")
        }
        report.print(jsonOnly: options.json)
        if !report.failures.isEmpty { throw ExitCode.failure }
    }
}
