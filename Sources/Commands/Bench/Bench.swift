import ArgumentParser

/// `martlet bench`: measures a running cluster from outside, over real sockets.
package struct Bench: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        abstract: "Benchmark a running cluster.",
        discussion: """
            Each run prints a table, then one line of JSON. It exits with 1 if any message was rejected, \
            lost, duplicated or out of order.
            """,
        subcommands: [
            BenchDirect.self, BenchIsolated.self, BenchGroup.self, BenchIdle.self, BenchReconnect.self,
            BenchFill.self, BenchMix.self,
            BenchPlanner.self,
        ])

    package init() {}
}
