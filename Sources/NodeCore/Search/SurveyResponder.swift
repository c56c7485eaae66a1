import Chat
import GatewayCore
import Model
import NIOCore
import NIOPosix
import Observability
import PeerFrames
import RocksStorage
import SearchIndex
import Shard
import Vocabulary

/// Responds to surveys for the partitions that this node leads. It reads their state on its own threads, so
/// that a search never blocks an event loop.
package final class SurveyResponder: Sendable {
    private typealias Readers = [PartitionID: ShardActor.Reader]

    /// A message search covers at most this many of the user's conversations.
    private static let conversationsMax = 10_000
    /// The most people in a response: more than a page, because the requester filters out blocked ones.
    private static let peopleMax = 1_000
    /// Work that has waited this long for a thread is dropped, because the request has timed out.
    private static let queueTimeout = TimeAmount.seconds(3)
    /// A survey is charged by its CPU time, because much of a search is matching text and reading the index. A row
    /// on an event loop takes about half as long, but delays other requests.
    private static let microsecondsPerRow: UInt64 = 6

    private let ports: NodePorts
    private let shards: [ShardActor]
    /// `nil` without `search.enabled`.
    package let indexer: SearchIndexer?
    /// Message searches can be slow, so they do not share threads with other queries.
    private let lookups = NIOThreadPool(numberOfThreads: 2)
    private let searches = NIOThreadPool(numberOfThreads: 2)

    package init(ports: NodePorts, shards: [ShardActor], indexer: SearchIndexer?) {
        self.ports = ports
        self.shards = shards
        self.indexer = indexer
        lookups.start()
        searches.start()
        indexer?.start()
    }

    package func stop() async {
        for pool in [lookups, searches] { try? await pool.shutdownGracefully() }
        await indexer?.stop()
    }

    func respond(to request: SurveyRequest) async -> SurveyResponse {
        switch request.query {
        case .read(let read):
            return await ports.perform(
                read, on: request.partitions, timeout: .seconds(2), loop: shards[0].loop)
        case .people(let query):
            return await read(readers(of: request.partitions), on: lookups) { Self.people(query, $0) }
        case .matching(let query, let users):
            let own = Dictionary(grouping: users) { PartitionID.of($0, count: ports.partitionCount) }
            return await read(readers(of: request.partitions), on: lookups) { readers in
                .people(readers.flatMap { $1.people(matching: query, among: own[$0] ?? []) })
            }
        case .conversations(let user):
            return await read(readers(of: request.partitions), on: lookups) { readers in
                let ids = readers.values.flatMap {
                    $0.conversationIDs(of: user, limit: Self.conversationsMax + 1)
                }
                return .conversations(
                    Array(ids.prefix(Self.conversationsMax)), hasMore: ids.count > Self.conversationsMax)
            }
        case .details(let ids, let user):
            return await read(readers(of: request.partitions), on: lookups) { readers in
                let level = self.ports.state.featureLevel
                return .details(
                    self.pairing(ids, with: readers).compactMap {
                        $1.details(of: $0, for: user, featureLevel: level)
                    })
            }
        case .messages(let search, let ids):
            return await read(confirmedReaders(of: request.partitions), on: searches) { readers in
                .messages(self.find(search, in: self.pairing(ids, with: readers)))
            }
        case .annotated(let query):
            return await read(confirmedReaders(of: request.partitions), on: searches) { readers in
                .messages(AnnotationFinder(query).find(in: Array(readers.values)))
            }
        case .candidates(let query):
            let count = ports.partitionCount
            return await read(readers(of: request.partitions), on: lookups) { readers in
                .candidates(readers.flatMap { $1.candidates(for: query, in: $0, count: count) })
            }
        case .positions(let query):
            return await read(confirmedReaders(of: request.partitions), on: lookups) { readers in
                readers.values.first?.positions(for: query) ?? .positions([], hasMore: false)
            }
        }
    }

    private func read(
        _ readers: Readers, on pool: NIOThreadPool, _ body: @escaping @Sendable (Readers) -> SurveyFinding
    ) async -> SurveyResponse {
        if readers.isEmpty { return SurveyResponse() }
        let deadline = NIODeadline.now() + Self.queueTimeout
        let meter = RowMeter.ofSurvey
        let response = try? await pool.runIfActive {
            guard NIODeadline.now() < deadline else { return SurveyResponse() }
            let start = threadCPUMicroseconds()
            defer { meter?.add(Int((threadCPUMicroseconds() - start) / Self.microsecondsPerRow)) }
            return SurveyResponse(partitions: Array(readers.keys), findings: [body(readers)])
        }
        return response ?? SurveyResponse()
    }

    // MARK: Queries

    private static func people(_ query: PeopleQuery, _ readers: Readers) -> SurveyFinding {
        var people: [UserProfile] = []
        for case .people(let found) in readers.values.map({ $0.respond(to: .find(query)) }) {
            people += found
        }
        guard people.count > peopleMax else { return .people(people) }
        let ranked = people.map { profile in
            let keys = NameKeys.of(profile.name)
            let isUsername = profile.username.map(NameKeys.query) == query.text
            return (
                rank: (
                    isUsername ? .id : PersonMatch(query, user: profile.user, keys: keys), keys.first ?? "",
                    profile.user
                ), profile
            )
        }
        return .people(ranked.sorted { $0.rank < $1.rank }.prefix(peopleMax).map(\.1))
    }

    private func find(_ search: MessageSearch, in conversations: [(ConversationID, ShardActor.Reader)])
        -> SearchHits
    {
        func find(_ index: (any MessageIndex)?) -> SearchHits {
            MessageFinder(search, index: index).find(in: conversations)
        }
        return indexer?.folder.read(find) ?? find(nil)
    }

    // MARK: State

    private func pairing(_ ids: [ConversationID], with readers: Readers) -> [(
        ConversationID, ShardActor.Reader
    )] {
        let count = ports.partitionCount
        return ids.compactMap { id in readers[.of(id, count: count)].map { (id, $0) } }
    }

    /// Readers that see everything committed before this call (rule Q1).
    private func confirmedReaders(of partitions: [PartitionID]) async -> Readers {
        let indexes = await withCheckedContinuation { continuation in
            ports.confirmIndexes(of: partitions) { continuation.resume(returning: $0) }
        }
        return await readers(applied: indexes)
    }

    private func readers(of partitions: [PartitionID]) async -> Readers {
        await readers(applied: partitions.map { ConfirmedIndex(partition: $0, index: .zero) })
    }

    /// Leaves out partitions that this node does not lead, or has not applied up to the index.
    private func readers(applied indexes: [ConfirmedIndex]) async -> Readers {
        var readers = Readers()
        let byShard = NodePorts.split(indexes, count: shards.count) {
            Int(RaftGroupID($0.partition).raw) % shards.count
        }
        for (number, indexes) in byShard {
            let shard = shards[number]
            let found = try? await shard.loop.submit { shard.assumeIsolated { $0.ledReaders(indexes) } }.get()
            readers.merge(found ?? []) { first, _ in first }
        }
        return readers
    }
}

extension ShardActor {
    fileprivate func ledReaders(_ indexes: [ConfirmedIndex]) -> [(PartitionID, Reader)] {
        indexes.compactMap { wanted in
            let group = RaftGroupID(wanted.partition)
            guard host.partitions.leads(group), let hosted = host.replicas[group],
                hosted.applied >= wanted.index
            else {
                return nil
            }
            let filter = host.partitions.expiryFilter(at: host.replicas.moment(in: group))
            return (wanted.partition, detachedReader(of: group, generation: hosted.generation).hiding(filter))
        }
    }
}
