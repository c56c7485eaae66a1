import Synchronization

/// Collects the rows that one operation or survey has cost the cluster.
package final class RowMeter: Sendable {
    /// The meter of the survey that the current task runs or responds to.
    @TaskLocal package static var ofSurvey: RowMeter?

    private let total = Atomic(0)

    package init() {}

    package var rows: Int { total.load(ordering: .relaxed) }

    package func add(_ rows: Int) { total.wrappingAdd(rows, ordering: .relaxed) }
}
