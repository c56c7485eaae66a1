import Codec
import Model
import Vocabulary

/// The replicated state machine of one partition: its conversations, and its users with their inboxes.
///
/// Its state depends only on the log (rule A1). It has no clock, randomness or configuration, because
/// commands carry their times and limits. It knows nothing of leaders, sessions or other partitions.
package struct ChatMachine: Sendable {
    /// The first bytes of the tables that are ordered by time, and whose oldest rows are removed first.
    package static let queues = [Tables.Table.expiries, .oldestMessages, .filesDue, .renewals, .indexQueue]
        .map(\.rawValue)

    private let isLeading: Bool

    /// - Parameter isLeading: if false, a send's outcome omits the change for fan-out. The stored state is
    ///   the same.
    package init(isLeading: Bool = true) { self.isLeading = isLeading }

    /// Applies one entry, and returns an outcome for each of its commands, in order.
    ///
    /// - Throws: if this version cannot decode the entry. The caller must then write nothing and halt the
    ///   replica.
    package func apply<Base: StateView>(
        entry bytes: [UInt8], in state: inout StateTransaction<Base>
    ) throws(DecodingFailure) -> [CommandOutcome] {
        try Command.decode(bytes).map { apply($0, in: &state) }
    }

    package func apply<Base: StateView>(
        _ command: Command, in state: inout StateTransaction<Base>
    ) -> CommandOutcome {
        switch command {
        case .sendMessage(let send): return .message(state.apply(send, wantsChange: isLeading))
        case .receipts(let batch): return .receipts(batch.marks.map { state.apply($0, at: batch.at) })
        case .changeGroup(let change): return .group(state.apply(change))
        case .fanoutProgress(let marks):
            for mark in marks { state.apply(mark) }
            return .fanoutProgressed
        case .ensureUsers(let users, let at):
            for user in users { state.ensureUser(user, at: at) }
            return .usersEnsured(users)
        case .registerDevice(let registration):
            let evicted = state.apply(registration)
            return .deviceRegistered(
                user: registration.user, device: registration.device, evicted: evicted)
        case .inboxBatch(let updates, let dropsIndexes):
            return .inbox(state.apply(updates, dropsIndexes: dropsIndexes))
        case .deviceAcks(let batch):
            state.apply(batch)
            return .deviceAcks
        case .pushed(let marks):
            let left = state.apply(marks)
            return .pushed(
                marks.map { PushKey(user: $0.user, conversation: $0.conversation) }, left: left)
        case .countUnread(let user, let at):
            return .unreadCounted(user, hasMore: state.countUnread(of: user, at: at))
        case .lastSeen(let marks):
            for mark in marks { state.apply(mark) }
            return .lastSeen
        case .attendance(let attendance):
            state.apply(attendance)
            return .lastSeen
        case .changeMessage(let change): return .messageChanged(state.apply(change))
        case .setDisappearing(let request, let at): return .disappearingSet(state.apply(request, at: at))
        case .expireMessages(let expiry): return .messagesExpired(state.apply(expiry))
        case .account(let command): return .account(state.apply(command))
        case .privacy(let command): return .privacy(state.apply(command))
        case .memberFlags(let updates):
            for update in updates { state.apply(update) }
            return .memberFlags(updates)
        case .eraseMember(let command): return .memberErased(state.apply(command))
        case .clear(let command): return .cleared(state.apply(command))
        case .webhook(let command): return .webhook(state.apply(command))
        case .retention(let command): return state.apply(command)
        case .eraseByAge(let step): return .erasedByAge(state.apply(step))
        case .redate(let command): return .redated(state.apply(command))
        case .media(let command): return .media(state.apply(command))
        case .call(let command): return .call(state.apply(command))
        case .admin(let command): return state.apply(command)
        case .encryption(let change, let at): return .encryption(state.apply(change, at: at))
        case .index(let command):
            state.apply(command)
            return .index(command)
        case .sweep(let command):
            state.apply(command)
            return .swept(command)
        case .restore(let step): return .restore(state.apply(step))
        }
    }
}
