import Chat
import ClientProtocol
import Model
import NIOConcurrencyHelpers
import NIOCore
import Vocabulary

@testable import GatewayCore

/// A fake cluster that responds to every operation at once, with the test's stub or a default.
final class FakeClusterAccess: ClusterAccess {
    struct State {
        var isReady = true
        var isDraining = false
        /// Whether conversations' partitions respond to queries that span many partitions.
        var areConversationsUp = true
        var next: UInt64 = 0
        var operations: [Operation] = []
        var sessions: [UInt64: SessionRegistration] = [:]
        var stub: @Sendable (Operation) -> OperationResponse? = { _ in nil }
        /// The rows that each operation is reported to have read.
        var rows = 0
        var onAttach: @Sendable () -> Void = {}
        var waiting: [(@Sendable (Operation) -> Bool, CheckedContinuation<Void, any Error>)] = []
    }
    let state = NIOLockedValueBox(State())
    let nodeID = NodeID(high: 0, low: 9)
    let clusterID = ClusterID(high: 0, low: 9)

    var isReady: Bool { state.withLockedValue { $0.isReady } }
    var isDraining: Bool { state.withLockedValue { $0.isDraining } }
    var clientOrigins: [String] { ["http://127.0.0.1:1", "http://127.0.0.1:2"] }
    var accountKey: [UInt8]? { Array(0..<32) }
    var otherOrigins: [String] { ["http://127.0.0.1:1"] }

    func nextSessionNumber() -> UInt64 {
        state.withLockedValue {
            $0.next += 1
            return $0.next
        }
    }

    func perform(
        _ operation: Operation, on loop: any EventLoop,
        completion: @escaping @Sendable (OperationResponse) -> Void
    ) {
        let (responses, count, woken) = state.withLockedValue { state in
            switch operation {
            // These lookups are not recorded, because every request or sign-up makes them.
            case .admin(.read(.standing)), .admin(.read(.provision(.autoJoinGroups))): break
            default: state.operations.append(operation)
            }
            let woken = state.waiting.filter { $0.0(operation) }.map(\.1)
            state.waiting.removeAll { $0.0(operation) }
            return (state.stub, UInt64(state.operations.count), woken)
        }
        for continuation in woken { continuation.resume() }
        let result = responses(operation) ?? Self.defaultResult(operation, count: count)
        loop.execute { completion(result) }
    }

    func perform(
        _ operation: Operation, on loop: any EventLoop, meter: RowMeter?,
        completion: @escaping @Sendable (OperationResponse) -> Void
    ) {
        meter?.add(state.withLockedValue { $0.rows })
        perform(operation, on: loop, completion: completion)
    }

    private static func defaultResult(_ operation: Operation, count: UInt64) -> OperationResponse {
        switch operation {
        case .conversation(_, .write(.send(let request))):
            return .sent(
                SendResponse(
                    messageID: MessageID(high: 0, low: count), conversation: ConversationID(high: 0, low: 1),
                    seq: Seq(count), timestamp: Timestamp(1),
                    duplicate: request.clientMessageID.text == "again"))
        case .conversation(_, .write(.group(let request))):
            return .group(GroupChangeResponse(group: request.group, name: "team", seq: Seq(1), members: []))
        case .conversation(_, .read(.history)):
            return .history(HistoryPage(messages: [], hasMore: false, newest: .zero))
        case .message(_, .write(.change(let request))):
            return .messageChanged(UpdateEvent(respondingTo: request))
        case .message(let message, .read(.info)):
            return .messageInfo(
                MessageInfo(
                    message: message,
                    members: [
                        .init(
                            user: UserID(unchecked: "bob"), deliveredAt: Timestamp(5), readAt: nil,
                            leftAt: nil)
                    ]))
        case .message(_, .read(.conversation)): return .conversationID(ConversationID(high: 0, low: 1))
        case .user(_, .read(.openSession)):
            return .opened(SessionOpened(version: InboxVersion(1), missed: []))
        case .user(_, .read(.conversations)):
            return .conversations(ConversationsPage(rows: [], hasMore: false))
        case .user(_, .read(.account(.deviceToken))), .user(_, .write(.account(.revokeDevice))):
            return .account(.done)
        case .user(_, .read(.privacy(.settings))), .user(_, .write(.privacy)):
            return .privacy(.settings(UserSettings()))
        case .user(_, .read(.privacy(.blocks))):
            return .privacy(.blocks(BlocksPage(blocks: [], hasMore: false)))
        case .user(_, .read(.privacy(.sights(let users)))):
            let sight = PresenceVisibility(lastSeen: .everyone, online: .everyone, isBlocking: false)
            return .privacy(.sights(users.map { _ in sight }))
        case .batch(_, .read(.presence(_, let users))):
            return .presence(users.map { PresenceState(user: $0, online: true, lastSeen: nil) })
        case .batch(_, .read(.people(.profiles(let users, _)))):
            return .people(
                users.filter { $0.text != "nobody" }.map {
                    UserProfile(user: $0, name: $0.text.uppercased(), about: nil, avatar: nil, version: 1)
                })
        case .batch(_, .read(.people(.find(let query)))):
            return .people([UserProfile(user: query.viewer, name: "Me", about: "x", avatar: nil, version: 1)])
        case .batch(_, .read(.usersExist(let users))):
            return .usersExist(users.map { $0.text != "nobody" })
        case .user(_, .read), .user(_, .write(.account)), .user(_, .write(.fetchKeys)),
            .user(_, .write(.link)),
            .conversation(_, .read), .batch(_, .read), .media, .encryption, .index, .restore:
            return .refused(Refusal(.notFound, "none"))
        case .admin(.write(.report, _)): return .admin(.reported(ReportID(high: 0, low: count)))
        case .admin(.read(.provision(.autoJoinGroups))): return .admin(.provision(.groups([])))
        case .admin: return .account(.done)
        case .conversation(_, .write), .message(_, .write), .user(_, .write), .batch(_, .write): return .ok
        }
    }

    func attach(_ registration: SessionRegistration) {
        let onAttach = state.withLockedValue { state in
            state.sessions[registration.session.number] = registration
            return state.onAttach
        }
        onAttach()
    }
    func update(session: UInt64, foreground: Bool) {}
    func detach(session: UInt64) { state.withLockedValue { $0.sessions[session] = nil } }

    /// Pushes to the one session that is open.
    func push(_ event: SessionPush.Event) {
        guard let session = state.withLockedValue({ $0.sessions.values.first }) else { return }
        let delivery = SessionDelivery(position: .start, event: PushedEvent(event))
        session.loop.execute { session.sink.receive([delivery]) }
    }

    /// Pushes after the work that is queued on the session's loop has run.
    func pushSoon(_ event: SessionPush.Event) {
        guard let session = state.withLockedValue({ $0.sessions.values.first }) else { return }
        let delivery = SessionDelivery(position: .start, event: PushedEvent(event))
        session.loop.execute {
            session.loop.execute { session.loop.execute { session.sink.receive([delivery]) } }
        }
    }

    /// Returns once a matching operation has been performed.
    func waitFor(_ isWanted: @escaping @Sendable (Operation) -> Bool) async throws {
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                let isOver = state.withLockedValue { state in
                    if Task.isCancelled || state.operations.contains(where: isWanted) { return true }
                    state.waiting.append((isWanted, continuation))
                    return false
                }
                if isOver { continuation.resume() }
            }
        } onCancel: {
            // Makes a test that exceeds its time limit fail instead of hanging.
            let waiting = state.withLockedValue { state in
                defer { state.waiting = [] }
                return state.waiting
            }
            for (_, continuation) in waiting { continuation.resume(throwing: CancellationError()) }
        }
    }

    var operations: [Operation] { state.withLockedValue { $0.operations } }

}

extension UpdateEvent {
    init(respondingTo request: MessageChangeRequest) {
        let change: Change =
            switch request.change {
            case .edit(let content), .caption(let content, _), .encrypted(let content, _):
                .edited(content: content)
            case .deleteForEveryone: .deleted(.everyone)
            case .deleteForMe: .deleted(.me)
            case .react(let emoji): .reaction(emoji)
            case .unreact: .reaction(nil)
            case .pin: .pinned(true)
            case .unpin: .pinned(false)
            case .annotate(let content): .annotation(content, order: 1)
            }
        self.init(
            conversation: ConversationID(high: 0, low: 1), messageID: request.message, seq: Seq(1),
            user: request.actor, change: change, timestamp: Timestamp(7), rev: Rev(2))
    }
}
