import EncryptionRules
import Foundation
import MartletClient

/// The SDK's values, with the field names of martlet.js where it has them.
extension JSON {
    init(encoding value: some Encodable) {
        guard let data = try? JSONEncoder().encode(value), let json = JSON(parsing: Array(data)) else {
            fatalError("cannot encode \(value)")
        }
        self = json
    }

    func decoded<Value: Decodable>() throws -> Value {
        try JSONDecoder().decode(Value.self, from: Data(canonical))
    }

    init(error: any Error) {
        let known = error as? ClientError
        self = [
            "code": JSON(known?.refusal?.code ?? known?.code.description ?? "unexpected"),
            "kind": JSON(known?.code.description), "message": "\(error)",
        ]
    }

    init(message: Message) {
        self.init(encoding: message)
        self["text"] = JSON(message.text)
        self["encrypted"] = JSON(message.isEncrypted)
        self["starred"] = JSON(message.isStarred)
        switch message.protection {
        case .plaintext, .verified: break
        case .beforeEncryption: self["before_encryption"] = true
        case .unverified(let reason): self["unverified"] = JSON(reason)
        case .shared(let giver): (self["unverified"], self["shared_by"]) = ("shared", JSON(giver))
        case .unreadable(let reason): self["unreadable"] = JSON(reason)
        }
        if let poll = message.poll {
            self["poll"] = [
                "voters": JSON(encoding: poll.voters), "unreadable": JSON(poll.unreadableCount),
                "closed": JSON(poll.isClosed),
            ]
        }
    }

    init(outgoing: OutgoingMessage) {
        self = ["client_message_id": JSON(outgoing.id), "text": JSON(outgoing.draft.content)]
        switch outgoing.status {
        case .sent: self["status"] = "sent"
        case .failed(let error): (self["status"], self["error"]) = ("failed", JSON(error: error))
        default: self["status"] = "\(outgoing.status)"
        }
    }

    init(notice: EncryptionNotice) {
        self = [
            "kind": JSON(notice.kind.rawValue), "conversation_id": JSON(notice.conversationID),
            "user_ids": JSON(encoding: notice.userIDs), "device_id": JSON(notice.deviceID),
            "encoded": JSON(encoding: notice),
        ]
    }

    init(conversation: EncryptedConversation) {
        self = [
            "encrypted": JSON(conversation.isEncrypted), "readers": JSON(encoding: conversation.readers),
            "waiting": JSON(encoding: conversation.waiting),
            "history_recipients": JSON(encoding: conversation.historyRecipients),
            "disappearing_ms": JSON(conversation.disappearingMilliseconds),
            "notices": .array(conversation.notices.map(JSON.init(notice:))),
        ]
    }

    init(state: ConnectionState) {
        switch state {
        case .connected: self = ["state": "online"]
        case .signedOut(let error): self = ["state": "signed_out", "error": JSON(error: error)]
        case .closed(let error): self = ["state": "closed", "error": JSON(error: error)]
        default: self = ["state": "\(state)"]
        }
        self["type"] = "state"
    }

    init(change: MessageChange) {
        switch change.kind {
        case .edited(let content): self = ["kind": "edited", "content": JSON(content)]
        case .reaction(let emoji): self = ["kind": "reaction", "emoji": JSON(emoji)]
        case .deleted: self = ["kind": "deleted"]
        default: self = ["kind": "\(change.kind)"]
        }
        self["message_id"] = JSON(change.messageID)
        self["user_id"] = JSON(change.userID)
    }

    /// Nil for the updates that no test looks at.
    init?(update: Update, of client: MartletClient) {
        let type: JSON
        switch update {
        case .state(let state):
            // The type `state` is for `MartletClient.states`.
            (type, self) = ("connection", JSON(state: state))
            self["port"] = JSON(client.endpoint.port)
        case .refused(let refusal): (type, self) = ("refused", ["code": JSON(refusal.code)])
        case .outgoing(let outgoing): (type, self) = ("outgoing", JSON(outgoing: outgoing))
        case .typing(let typing): (type, self) = ("typing", ["user_id": JSON(typing.userID)])
        case .presence(let presence):
            (type, self) = (
                "presence", ["user_id": JSON(presence.userID), "online": JSON(presence.isOnline)]
            )
        case .group(let event): (type, self) = ("group", ["event": JSON(event.event)])
        case .caughtUp: (type, self) = ("caught_up", [:])
        case .message(let message): (type, self) = ("message", JSON(message: message))
        case .decrypted(let message): (type, self) = ("decrypted", JSON(message: message))
        case .encryption(let notice): (type, self) = ("encryption", JSON(notice: notice))
        case .change(let change): (type, self) = ("change", JSON(change: change))
        case .annotation(let change):
            type = "annotation"
            self = [
                "message_id": JSON(change.messageID), "kind": JSON(change.annotation.kind),
                "value": JSON(change.annotation.value),
            ]
        case .receipt(let receipt):
            type = "receipt"
            self = [
                "message_id": JSON(receipt.messageID), "user_id": JSON(receipt.userID),
                "status": JSON(receipt.status.rawValue), "seq": JSON(receipt.seq),
            ]
        case .restored(let conversation, let seq):
            (type, self) = ("restored", ["conversation_id": JSON(conversation), "up_to_seq": JSON(seq)])
        default: return nil
        }
        self["type"] = type
    }
}
