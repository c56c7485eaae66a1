import EncryptionRules
import Foundation
import MartletClient
import Synchronization

/// A call of the SDK. It names a chat by `user_id` or `group_id`, and a message by `message`, which is what `send` or
/// `history` has returned.
struct Command {
    let fields: JSON

    var op: String { self["op"].text ?? "" }
    var endpoints: [Endpoint] { texts("urls").compactMap { Endpoint($0) } }
    subscript(name: String) -> JSON { fields[name] }

    func text(_ name: String) throws -> String {
        guard let text = self[name].text else { throw ClientError(.invalid, "\(op) needs \(name)") }
        return text
    }

    func texts(_ name: String) -> [String] { self[name].array?.compactMap(\.text) ?? [] }

    func callback() throws -> URL { try self["callback"].decoded() }

    /// Acts as a notification extension, which has no client. `push` has the fields of the notification.
    func openPush() async throws -> JSON {
        let userInfo: [String: String] = try self["push"].decoded()
        guard let push = PushPayload(userInfo) else { return .null }
        let pushed = try await MartletClient.openPush(
            push, at: endpoints, store: FileStore.reading(URL(fileURLWithPath: text("store"))),
            as: self["token"].text.map(Authentication.token) ?? .storedSession)
        guard let pushed else { return .null }
        let body: String = pushed.reaction ?? pushed.message.text
        return .array([JSON(pushed.senderName), JSON(pushed.groupName), JSON(body)])
    }

    func run(on client: MartletClient) async throws -> JSON {
        for subject in [sending, outbox, reading, changing, encryption, groups, people, account] {
            if let result = try await subject(client) { return result }
        }
        throw ClientError(.invalid, "there is no command \(op)")
    }

    private func chat() throws -> Recipient {
        try self["group_id"].text.map(Recipient.group) ?? .user(text("user_id"))
    }

    private func messageID() throws -> String { try self["message"].required("message_id", \.text) }

    private func message(_ client: MartletClient) async throws -> Message {
        let (id, conversation) = try (messageID(), self["message"].required("conversation_id", \.text))
        let page = try await client.history(of: conversation, aroundMessage: id, pageSize: 3).page()
        guard let message = page.items.first(where: { $0.id == id }) else {
            throw ClientError(.invalid, "the history lacks \(id)")
        }
        return message
    }

    private func file() throws -> FileUpload {
        try FileUpload(contentsOf: URL(fileURLWithPath: text("path")))
    }

    /// Builds a draft from the command's `path`, its `poll`, or else the fields of `Draft`'s JSON. With those,
    /// `file_name` adds a file of one byte.
    private func draft() throws -> Draft {
        if !self["path"].isNull {
            var draft = try Draft.file(file(), caption: self["caption"].text)
            draft.clientMessageID = self["client_message_id"].text
            return draft
        }
        if let question = self["poll"].text {
            return try .poll(question: question, options: texts("options"))
        }
        var draft: Draft = try fields.decoded()
        if let name = self["file_name"].text {
            draft.uploads = [FileUpload(data: Data(count: 1), name: name)]
        }
        return draft
    }

    private func sending(_ client: MartletClient) async throws -> JSON? {
        switch op {
        case "send": try await JSON(encoding: client.send(draft(), to: chat()))
        case "reply": try await JSON(encoding: client.reply(to: message(client), text: text("content")))
        case "forward": try await JSON(encoding: client.forward(message(client), to: chat()))
        case "upload": try await JSON(client.upload(file(), to: chat()).id)
        case "upload_with_progress": try await uploadWithProgress(client)
        case "send_fake_envelope": try await sendFakeEnvelope(client)
        default: nil
        }
    }

    private func uploadWithProgress(_ client: MartletClient) async throws -> JSON {
        let progress = Mutex<[Double]>([])
        _ = try await client.upload(file()) { part in progress.withLock { $0.append(part) } }
        let parts: [Double] = progress.withLock { $0 }
        return JSON(encoding: parts)
    }

    /// Turns encryption on, and sends a message that nobody can read. The server does not parse the MLS bytes.
    private func sendFakeEnvelope(_ client: MartletClient) async throws -> JSON {
        let (bytes, recipient) = (Data([1]), try chat())
        _ = try await client.mls.commit(bytes, to: recipient, generation: 1, epoch: 0, groupInfo: bytes)
        let state = try await client.mls.state(of: client.conversationID(with: recipient))
        let envelope = MLSEnvelope(
            generation: 1, epoch: state.epoch, memberEpoch: state.memberEpoch, message: bytes, body: bytes)
        return try await JSON(encoding: client.mls.send(envelope, to: recipient))
    }

    private func outbox(_ client: MartletClient) async throws -> JSON? {
        switch op {
        case "enqueue": return try await JSON(client.enqueue(draft(), to: chat()).id)
        case "retry": return try await JSON(client.retry(text("client_message_id")).id)
        case "discard": return try await JSON(client.discard(text("client_message_id")))
        case "outgoing": return .array(await client.outgoing().map(JSON.init(outgoing:)))
        case "damaged_outgoing": return .array(await client.damagedOutgoing().map { JSON(error: $0) })
        default: return nil
        }
    }

    private func reading(_ client: MartletClient) async throws -> JSON? {
        func list(_ messages: Paged<Message>) async throws -> JSON {
            .array(try await messages.collect().map(JSON.init(message:)))
        }
        let pageSize = self["page_size"].count
        switch op {
        case "history": return try await list(client.history(of: chat(), pageSize: pageSize ?? 100))
        case "starred": return try await list(client.starred())
        case "search":
            var filter = SearchFilter()
            filter.skipsEncrypted = self["skips_encrypted"] == true
            return try await list(
                client.search(
                    text("content"), in: self["conversation_id"].text, filter: filter,
                    pageSize: pageSize ?? 50))
        case "conversations":
            return try await JSON(encoding: client.conversations(pageSize: pageSize ?? 50).collect())
        case "conversation_id": return try JSON(client.conversationID(with: chat()))
        case "info": return try await JSON(encoding: client.info(of: messageID()))
        case "link": return try await JSON(encoding: client.link(to: text("media_id")))
        case "download":
            guard let path = self["path"].text else {
                return try await JSON(client.download(text("media_id")).base64EncodedString())
            }
            try await client.download(text("media_id"), to: URL(fileURLWithPath: path))
        case "mark_read":
            try client.mark(.read, conversationID: text("conversation_id"), upTo: self["seq"].decoded())
        default: return nil
        }
        return .null
    }

    private func changing(_ client: MartletClient) async throws -> JSON? {
        switch op {
        case "edit":
            let mentions = self["mentions"].isNull ? nil : texts("mentions")
            _ = try await client.edit(messageID(), text: text("content"), mentions: mentions)
        case "annotate": _ = try await client.annotate(messageID(), kind: text("kind"), value: text("value"))
        case "edit_caption": _ = try await client.edit(messageID(), caption: text("caption"))
        case "react": _ = try await client.react(to: messageID(), with: self["emoji"].text)
        case "delete": _ = try await client.delete(messageID(), forEveryone: true)
        case "vote": _ = try await client.vote(on: message(client), for: self["choices"].decoded())
        case "close_poll": _ = try await client.closePoll(message(client))
        case "star": _ = try await client.setStarred(self["starred"] != false, messageID: messageID())
        case "clear": try await client.clearConversation(client.conversationID(with: chat()))
        case "set_timer":
            _ = try await client.updateConversation(
                client.conversationID(with: chat()), disappearingMilliseconds: self["ms"].decoded())
        default: return nil
        }
        return .null
    }

    private func encryption(_ client: MartletClient) async throws -> JSON? {
        let encryption = client.encryption
        switch op {
        case "status": return try await JSON(encryption.status().rawValue)
        case "recovery_code": return try await JSON(encryption.recoveryCode())
        case "safety_number": return try await JSON(encryption.safetyNumber(with: text("user_id")))
        case "is_encrypted": return try await JSON(client.isEncrypted(chat()))
        case "conversation": return try await JSON(conversation: encryption.conversation(chat()))
        case "notices": return .array(try await encryption.notices().map(JSON.init(notice:)))
        case "unlock": try await encryption.unlock(recoveryCode: text("recovery_code"))
        case "acknowledge": try await encryption.acknowledge(self["notice"]["encoded"].decoded())
        case "accept_key": try await encryption.acceptKey(of: self["notice"]["encoded"].decoded())
        case "encrypt": try await client.encrypt(chat())
        case "allow_plaintext": try await client.allowPlaintext(chat())
        default: return nil
        }
        return .null
    }

    private func groups(_ client: MartletClient) async throws -> JSON? {
        let (group, members) = (self["group_id"].text ?? "", texts("members"))
        switch op {
        case "create_group":
            let made = try await client.createGroup(
                name: self["name"].text ?? "Group", members: members, settings: self["settings"].decoded(),
                requestID: self["request_id"].text)
            return JSON(made.groupID)
        case "create_encrypted_group":
            return try await JSON(client.createEncryptedGroup(name: "Group", members: members).groupID)
        case "create_unencrypted_group":
            return try await JSON(client.createUnencryptedGroup(name: "Group", members: members).groupID)
        case "update_group":
            _ = try await client.updateGroup(
                group, name: self["name"].text, settings: self["settings"].decoded())
        case "members": return try await JSON(encoding: client.members(of: group).collect().map(\.userID))
        case "add_members": _ = try await client.addMembers(members, to: group)
        case "remove_member": try await client.removeMember(text("member"), from: group)
        case "approve_member":
            try await client.answerJoinRequest(of: text("member"), in: group, approve: true)
        case "create_invite": return try await JSON(client.createInvite(to: group).code)
        case "invites": return try await JSON(exact: client.invites(to: group).map(\.code))
        case "admit": try await client.encryption.admit(members, to: group)
        case "set_role": try await client.setRole(self["role"].decoded(), of: text("member"), in: group)
        case "revoke_invite": try await client.revokeInvite(code: text("code"), to: group)
        case "join_group": return try await JSON(client.joinGroup(code: text("code")).status.rawValue)
        case "join_group_returning_id": return try await JSON(client.joinGroup(code: text("code")).groupID)
        case "leave_group": try await client.leaveGroup(group)
        case "join_call":
            _ = try await client.joinCall(CallSession(conversationID: client.conversationID(with: chat())))
        default: return nil
        }
        return .null
    }

    private func people(_ client: MartletClient) async throws -> JSON? {
        switch op {
        case "find_people":
            return try await JSON(encoding: client.searchUsers(text("content")).items.map(\.name))
        case "username": return try await JSON(client.me().username)
        case "set_username":
            let username = try text("username")
            return try await JSON(client.updateProfile(username: .set(username)).username)
        case "hide_last_seen":
            return try await JSON(encoding: client.updateSettings(lastSeen: .nobody).lastSeen)
        case "typing": try client.reportTyping(in: client.conversationID(with: chat()))
        case "watch": try client.watchPresence(of: [text("user_id")])
        default: return nil
        }
        return .null
    }

    private func account(_ client: MartletClient) async throws -> JSON? {
        switch op {
        case "get": return JSON(parsing: Array(try await client.request("GET", text("path")))) ?? .null
        case "state": return JSON(state: client.state)
        case "device_count": return try await JSON(client.devices().count)
        case "register_push": try await client.registerPush(.webhook(url: text("url")))
        case "revoke_device": return try await JSON(client.encryption.revokeDevice(text("device_id")))
        case "replace_secret": return try await JSON(client.encryption.replaceSecret())
        case "approve_link" where !self["confirmation"].isNull:
            try await client.approveLink(code: text("code"), confirmation: text("confirmation"))
        case "approve_link": try await client.approveLink(code: text("code"))
        case "sign_out": try await client.signOut()
        case "suspend": await client.suspend()
        case "resume": await client.resume()
        case "shutdown": await client.shutdown()
        default: return nil
        }
        return .null
    }
}
