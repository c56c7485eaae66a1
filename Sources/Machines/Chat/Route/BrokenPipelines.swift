import Model
import Vocabulary

/// The sends of one connection to one conversation.
struct Pipeline: Hashable, Sendable {
    var session: UInt64
    var conversation: ConversationID

    /// `nil` unless the operation is a pipelined send.
    init?(_ operation: Operation) {
        guard case .conversation(let conversation, .write(.send(let request))) = operation,
            let session = request.pipeline
        else { return nil }
        self.session = session
        self.conversation = conversation
    }
}

/// The pipelines in which a send got a temporary refusal while later ones may still be on their way to the router.
/// Those are refused too, or they would overtake it (guarantee G5).
///
/// The session waits for all these responses, and then starts again with a send that follows no other.
struct BrokenPipelines: Sendable {
    private struct Break: Sendable {
        var cause: Refusal
        var recipient: Recipient
        var since: Tick
    }

    /// The session has seen the refusal long before this time has passed.
    private static let keepMilliseconds: UInt64 = 1_000

    private var breaks: [Pipeline: Break] = [:]

    var isEmpty: Bool { breaks.isEmpty }

    mutating func refused(_ operation: Operation, with cause: Refusal, now: Tick) {
        guard cause.code.isTemporary, let pipeline = Pipeline(operation), let request = operation.sendRequest
        else { return }
        breaks[pipeline] = Break(cause: cause, recipient: request.recipient, since: now)
    }

    /// Call this when a send leaves its session.
    mutating func started(_ operation: Operation) {
        guard !isEmpty, operation.sendRequest?.followsAnother == false, let pipeline = Pipeline(operation)
        else { return }
        breaks[pipeline] = nil
    }

    /// Call this when an operation reaches the router.
    func refusal(of operation: Operation) -> Refusal? {
        guard !isEmpty, operation.sendRequest?.followsAnother == true else { return nil }
        return Pipeline(operation).flatMap { breaks[$0]?.cause.forLaterSend }
    }

    /// Forgets old breaks, unless sends to their recipient still wait for files or for a lookup.
    mutating func expire(now: Tick, isWaiting: (Recipient) -> Bool) {
        breaks = breaks.filter {
            now.since($0.value.since) < Self.keepMilliseconds || isWaiting($0.value.recipient)
        }
    }
}

extension Operation {
    var sendRequest: SendRequest? {
        if case .conversation(_, .write(.send(let request))) = self { request } else { nil }
    }
}
