import Chat
import Vocabulary

extension Sizes {
    /// A request that reads fewer rows is not reported. The fixed price of an operation covers it.
    fileprivate var reportedRowsMin: Int { size(32) }
}

extension ShardHost {
    /// Tells the caller's node what its request has read, so that the node can charge the user (rule B4).
    ///
    /// - Parameter start: the value of `ShardPorts.rowsRead` before the request ran.
    @inline(__always)
    mutating func reportRows(since start: Int, to caller: Caller?) {
        let rows = ports.rowsRead - start
        guard rows >= settings.limits.sizes.reportedRowsMin, let caller,
            caller.node == settings.node || replicas.featureLevel >= FeatureLevel.boundedWork
        else { return }
        partitions.report(rows: rows, to: caller)
    }
}
