import Model
import PeerFrames
import Vocabulary

/// Accepts the requests of a router for a group only in the order in which they were sent, without gaps.
///
/// A node may decline a request because it does not lead, and lead a moment later. Requests that were sent after the
/// declined one must then not be accepted, or they would overtake it (guarantee G5). So a stream with a declined
/// request is closed, and the router sends everything again, in order, as a new stream.
///
/// A send that meets a group's rate limit or a full disk leaves the stream open, because other chats share it. Only
/// the sends that follow it are refused.
package struct StreamGate: Sendable {
    /// One router of a node, sending to one group.
    package struct Source: Hashable, Sendable {
        var node: NodeID
        var router: UInt64
        var group: RaftGroupID

        package init(node: NodeID, request id: UInt64, group: RaftGroupID) {
            self.node = node
            router = OperationRouter.index(of: id)
            self.group = group
        }

        /// A cheap hash, because every request needs it. See `QuickHash`.
        package func _rawHashValue(seed: Int) -> Int {
            node._rawHashValue(seed: group._rawHashValue(seed: seed ^ Int(router)))
        }
    }

    private struct Stream: Sendable {
        var number: UInt64
        var next: UInt64
        var isClosed = false
        var isOverloaded = false
    }

    /// The closest that a leader knows to a pipeline. A backend's connection sends for many users.
    private struct Sender: Hashable, Sendable {
        var conversation: ConversationID
        var user: UserID?
        var device: DeviceID?

        init(_ request: SendRequest, in conversation: ConversationID) {
            self.conversation = conversation
            if !request.isUnlimited { (user, device) = (request.sender, request.device) }
        }
    }

    private var streams: [Source: Stream] = [:]
    /// The temporary refusals of sends in each source's current stream.
    private var refusals: [Source: [Sender: Refusal]] = [:]

    package init() {}

    /// Whether the request is the next one of an open stream. A gap closes the stream.
    package mutating func admits(_ streamPosition: StreamPosition, from source: Source) -> Bool {
        if Mutant.plants(.pipelineReorders) { return true }
        var stream = Stream(number: streamPosition.stream, next: 0)
        if let known = streams[source] {
            // The request belongs to an older stream, whose contents were sent again.
            if streamPosition.stream < known.number { return false }
            if streamPosition.stream == known.number { stream = known }
        }
        guard !stream.isClosed, streamPosition.position == stream.next else {
            stream.isClosed = true
            streams[source] = stream
            return false
        }
        if stream.next == 0, !refusals.isEmpty { refusals[source] = nil }
        stream.next += 1
        streams[source] = stream
        return true
    }

    /// Records that an admitted send got a temporary refusal.
    mutating func refused(
        _ request: SendRequest, in conversation: ConversationID, from source: Source, with refusal: Refusal
    ) {
        if refusal.code == .rateLimited, Mutant.plants(.rateLimitOvertaken) { return }
        refusals[source, default: [:]][Sender(request, in: conversation)] = refusal
    }

    /// The refusal for an admitted send that would overtake a refused one. A send that follows no other shows that its
    /// session has seen all earlier refusals.
    mutating func refusal(
        of request: SendRequest, in conversation: ConversationID, from source: Source, followsAnother: Bool
    ) -> Refusal? {
        guard !refusals.isEmpty else { return nil }
        let sender = Sender(request, in: conversation)
        if !followsAnother { refusals[source]?[sender] = nil }
        return refusals[source]?[sender]?.forLaterSend
    }

    /// Closes the stream after an admitted request was refused as overloaded.
    package mutating func overloaded(_ source: Source) {
        declined(source)
        streams[source]?.isOverloaded = true
    }

    /// Whether the request's stream was closed by overload.
    package func isOverloaded(_ streamPosition: StreamPosition, from source: Source) -> Bool {
        streams[source].map { $0.isOverloaded && $0.number == streamPosition.stream } ?? false
    }

    /// Closes the stream after an admitted request was declined.
    package mutating func declined(_ source: Source) { streams[source]?.isClosed = true }
}
