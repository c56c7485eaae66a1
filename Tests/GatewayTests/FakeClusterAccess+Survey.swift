import Model
import NIOConcurrencyHelpers
import NIOCore
import Vocabulary

extension FakeClusterAccess {
    /// Acts as a cluster with one partition.
    func survey(
        _ query: SurveyQuery, timeoutMilliseconds: UInt64, on loop: any EventLoop
    ) async
        -> Survey
    {
        guard let read = query.batchRead else {
            return Survey(missing: state.withLockedValue { $0.areConversationsUp } ? [] : [PartitionID(0)])
        }
        let result = await withCheckedContinuation { continuation in
            perform(.batch(PartitionID(0), .read(read)), on: loop) { continuation.resume(returning: $0) }
        }
        if case .refused = result { return Survey(missing: [PartitionID(0)]) }
        return Survey(findings: [.result(PartitionID(0), result)])
    }
}

extension SurveyQuery {
    /// The equivalent batch read, for querying each partition separately; `nil` if there is none.
    fileprivate var batchRead: BatchRequest.Read? {
        switch self {
        case .read(let read): read
        case .people(let query): .people(.find(query))
        case .conversations, .details, .messages, .annotated, .candidates, .positions, .matching: nil
        }
    }
}
