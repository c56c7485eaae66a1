import NIOCore
import NIOHTTP1

/// Makes one attempt to send a message of the outbox.
struct OutboxSender: Sendable {
    private static let responseTimeout = TimeAmount.seconds(10)

    let core: CoreHandle
    let api: API
    let status: ClientStatus
    let uploader: Uploader

    func waitForConnection() async throws {
        if status.state == .connected { return }
        guard await status.observe().contains(.connected) else { throw CancellationError() }
    }

    /// The cluster would reject the message, but only after it has received the plaintext files.
    func checkUploads(of record: OutboxRecord) async throws {
        guard record.draft.messageType != "encrypted" else { return }
        let id = record.recipient.conversationID(for: record.senderID)
        let conversation: Conversation? = try? await api.call(.GET, "/v1/conversations/\(id)").decoded()
        if conversation?.isEncrypted == true { throw ClientError.encryptionRequired }
    }

    /// Falls back to REST if the WebSocket gives no response. That happens if the server cannot read the frame's `ref`,
    /// or if the frame exceeds a limit that the operator has lowered.
    func send(_ record: OutboxRecord) async throws -> Sent {
        let ref = core.nextRef()
        var frame = record.fields
        frame.add("type", "send")
        frame.add("ref", String(ref))
        do {
            return try await core.send(
                ByteBuffer(bytes: frame.data()), ref: ref, timeout: Self.responseTimeout)
        } catch let error as ClientError where error.code == .outcomeUnknown && status.state != .suspended {
            return try await api.call(.POST, "/v1/messages", json: record.fields).decoded()
        }
    }
}
