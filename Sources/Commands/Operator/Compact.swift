import Admin
import ArgumentParser
import CommandKit
import Foundation
import NodeConfig
import Operations

struct Compact: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "compact",
        abstract: "Remove erased data from every node's log and tables now, and free its space.",
        discussion: """
            Each node also does this by itself within a day. The cluster keeps serving meanwhile, and continues if you \
            interrupt the command. Names the nodes that it could not cover, and then exits with 1. Uploads of \
            erased messages go by themselves within a minute. Backups are not changed. If you have just shortened \
            limits.retention_ms, check the clock first: up to 30 days of downtime are then believed at once.
            """)

    /// The minimum time between two progress lines about one node.
    private static let linePause = Duration.seconds(2)

    @OptionGroup var options: AdminOptions

    func run() async throws {
        let view = try await compact()
        if options.json { try CommandJSON.show(view) } else { show(view) }
        guard view.state != .done else { return }
        _ = StandardStream.flushPrinted()
        let missed = view.nodes.filter { $0.state != .done }.map(\.name).joined(separator: ", ")
        throw CommandFailure(
            .failed,
            "erased data may remain on \(missed.printable). Remove the cause, and run the command again")
    }

    /// Only the node that leads a run knows it. If that node is lost, another one starts again.
    private func compact() async throws -> CompactionView {
        var failover = await AdminFailover(options)
        while true {
            let node = failover.options
            let started = try node.decode(
                CompactionView.self, from: try await node.post("/cluster/compactions"))
            do { return try await follow(started, on: node) } catch let failure as CommandFailure {
                try await failover.moveOn(after: failure)
            }
        }
    }

    private func follow(_ started: CompactionView, on options: AdminOptions) async throws -> CompactionView {
        var view = started
        var shown: [Int: (activity: String, at: ContinuousClock.Instant)] = [:]
        while view.state == .running {
            for (place, node) in view.nodes.enumerated() where !options.json {
                guard let activity = node.activity else { continue }
                if let last = shown[place], last.activity == activity || .now < last.at + Self.linePause {
                    continue
                }
                shown[place] = (activity, .now)
                StandardStream.error.write("\(node.name): \(activity)".printable + "\n")
            }
            try await Task.sleep(for: .milliseconds(200))
            view = try options.decode(
                CompactionView.self, from: try await options.get("/cluster/compactions/\(view.id)"))
        }
        return view
    }

    private func show(_ view: CompactionView) {
        func size(_ bytes: UInt64) -> String { CopyProgress.size(Int(clamping: bytes)) }
        for node in view.nodes {
            if let before = node.bytesBefore, let after = node.bytesAfter {
                print(
                    "\(node.name): log and tables took \(size(before)), and now take \(size(after))".printable
                )
            }
            for note in node.notes { print("\(node.name): \(note)".printable) }
            for problem in node.problems { print("\(node.name): NOT COVERED: \(problem)".printable) }
        }
        let done = view.nodes.count { $0.state == .done }
        print("compacted \(done) of \(view.nodes.count) nodes, and freed \(size(view.freedBytes))")
    }
}
