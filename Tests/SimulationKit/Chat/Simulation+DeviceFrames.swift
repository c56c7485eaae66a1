import Codec
import Model
import Vocabulary

/// Parses and checks the frames that devices receive, as JSON, like any client.
extension Simulation {
    func receive(_ frame: DeviceBound, on id: UInt64) {
        guard let connection = chat.connections[id], chat.devices[connection.device].connection == id else {
            return
        }
        let number = connection.device
        chat.devices[number].lastReceivedAt = now
        switch frame {
        case .response(let ticket, let result):
            receiveResponse(device: number, ticket: ticket, result: result)
        case .close(let code):
            note("device \(number) is closed with \(code)")
            chat.connections[id]?.isCut = true
            deviceLost(id)
        case .text(let text) where connection.transport != .webSocket:
            receiveWithoutSocket(text, device: number, on: id)
        case .text(let text):
            guard case .object(let object)? = try? JSONReader.parse(text),
                case .string(let type)? = object["type"]
            else { return chat.checker.fail("a frame is no JSON object: \(text)") }
            note("device \(number) gets \(String(decoding: text.prefix(300), as: UTF8.self))")
            read(object, type: type, number, on: id)
        }
    }

    func read(_ object: JSONObject, type: String, _ number: Int, on id: UInt64) {
        let viewer = chat.devices[number].viewer
        if type == "annotation" || type == "update" && object.text("change") != "deleted",
            let conversation = object.conversation, let seq = object.number("seq")
        {
            chat.checker.checkNotExpired(Seq(seq), of: conversation, on: id)
        }
        switch type {
        case "welcome": chat.devices[number].isWelcome = true
        case "message", "group":
            guard let message = ShownMessage(object, isSystem: type == "group") else {
                return chat.checker.fail("a message lacks fields: \(object)")
            }
            chat.checker.shown(message, to: viewer, on: id)
            chat.devices[number].lastMessage[message.conversation] = object.text("message_id").map {
                (message.seq, $0)
            }
        case "draining": redirected(number, object)
        case "gone": chat.checker.gone(object, to: viewer, on: id)
        case "typing": chat.checker.typing(object, to: viewer, at: now)
        case "call": receiveCall(object, device: number, on: id)
        case "call_signal": signalled(object, number)
        case "presence":
            recordOnlineUsers()
            chat.checker.presence(object, to: viewer, on: id, at: now)
        case "conversation": chat.checker.row(object, to: viewer, on: id)
        case "update": chat.checker.updated(object, to: viewer)
        case "annotation": chat.checker.annotated(object, to: viewer)
        case "status":
            guard let conversation = object.conversation, let seq = object.number("seq"),
                let user = object.text("user_id"), let word = object.text("status")
            else { return chat.checker.fail("a status lacks fields: \(object)") }
            let key = ChatChecker.StatusKey(user: UserID(unchecked: user), isRead: word == "read")
            chat.checker.status(key, seq: seq, in: conversation, to: viewer, on: id)
        case "sync_done", "cursor":
            chat.devices[number].cursor = object.text("cursor")
            // Only odd-numbered devices confirm cursors. The others behave like earlier releases of the
            // client.
            if number % 2 == 1, let cursor = object.text("cursor") {
                send(.text(Array(#"{"type":"confirm","cursor":"\#(cursor)"}"#.utf8)), up: id)
            }
            scenario?.cursorReceived(self, number)
            guard type == "sync_done" else { return }
            chat.devices[number].isSynced = true
            chat.devices[number].wasSynced = true
            chat.isWarm = chat.isWarm || chat.devices.allSatisfy { $0.wasSynced || $0.viewer.isLate }
        case "sent": sent(object, number, on: id)
        case "error": refused(object, number)
        case "history": history(object, number, on: id)
        case "ok":
            guard let ref = object.text("ref"),
                let receipt = chat.devices[number].receipts.removeValue(forKey: ref)
            else { return }
            chat.checker.acknowledgedReceipt(
                Seq(receipt.seq), isRead: receipt.isRead, by: viewer.user, in: receipt.conversation)
        default: break
        }
    }

    /// Checks a `sent` frame (G1, G4), and that the sends of one connection keep their order (G5).
    private func sent(_ object: JSONObject, _ number: Int, on id: UInt64) {
        guard let name = object.text("client_message_id"), let conversation = object.conversation,
            let seq = object.number("seq")
        else { return chat.checker.fail("a sent lacks fields: \(object)") }
        guard let place = chat.devices[number].sends.firstIndex(where: { $0.id.text == name }) else {
            if chat.devices[number].mismatches.contains(name) {
                chat.checker.fail("\(name) was acknowledged with another payload")
            }
            return
        }
        let send = chat.devices[number].sends.remove(at: place)
        chat.checker.acknowledged(
            send, by: chat.devices[number].viewer, seq: Seq(seq), in: conversation)
        chat.checker.noteSent(send, seq: seq, by: chat.devices[number].viewer)
        let keepsPlace =
            send.keepsPlace && isRepeatedInTime(send)
            && (send.attempts == 1 || chat.devices[number].gaveUpOn != id)
        guard send.connection == id, keepsPlace || usesFollows(number) else { return }
        chat.devices[number].stored.append((send.id, send.recipient))
        if chat.devices[number].stored.count > 8 { chat.devices[number].stored.removeFirst() }
        let user = chat.devices[number].viewer.user
        // Skip the order check if an earlier attempt was refused because the sender was blocked at the time.
        if chat.checker.ledger.wasBlockedOnce(send.id, by: user, in: conversation) { return }
        // Retention can reorder retries: a duplicate keeps its seq, but a deleted message gets a new one.
        if chat.plan.hasRetention, object.boolean("duplicate") == true { return }
        // Retention has deleted the copy from an earlier attempt, so this is a new message.
        if chat.checker.ledger.hasForgotten(send.id, by: user, in: conversation) { return }
        var known = chat.devices[number].pipeline[conversation] ?? []
        known.removeAll { $0.connection != id }
        for other in known where (other.number < send.number) != (other.seq < Seq(seq)) {
            // A lost `not_member` refusal followed by a successful retry can change the order.
            let since = min(other.floor, send.floor)
            guard chat.checker.wasMember(user, of: conversation, from: since, to: max(other.seq, Seq(seq)))
            else { continue }
            chat.checker.fail(
                "\(send.id) has seq \(seq), send \(other.number) of its connection \(other.seq)")
        }
        chat.devices[number].pipeline[conversation] =
            known.suffix(16) + [(id, send.number, send.floor, Seq(seq))]
    }

    /// Whether the last retry came soon enough for the node to keep the send in its original order.
    private func isRepeatedInTime(_ send: SimulatedSend) -> Bool {
        send.earlierWrittenAt.map { now - $0 < 10_000_000 } ?? true
    }

    private func refused(_ object: JSONObject, _ number: Int) {
        guard let code = object.text("code") else {
            return chat.checker.fail("an error lacks its code: \(object)")
        }
        if let ref = object.text("ref") {
            if chat.devices[number].receipts.removeValue(forKey: ref) != nil { return }
            if chat.devices[number].histories.removeValue(forKey: ref) != nil { return }
        }
        guard let name = object.text("client_message_id") else { return }
        if chat.devices[number].mismatches.remove(name) != nil {
            if ["overloaded", "unknown"].contains(code) {
                chat.devices[number].gaveUpOn = chat.devices[number].connection
            }
            return
        }
        guard let place = chat.devices[number].sends.firstIndex(where: { $0.id.text == name }) else {
            return
        }
        let send = chat.devices[number].sends[place]
        switch code {
        case "unknown", "unavailable", "overloaded", "draining", "rate_limited", "storage_full":
            if code != "unknown" && send.attempts == 1 {
                chat.checker.refused(send, code, user: chat.devices[number].viewer.user)
            }
            if code == "overloaded" { count(.overloadRefusals) }
            if code == "rate_limited" { count(.rateRefusals) }
            if code != "overloaded" || !isRepeatedInTime(send) {
                chat.devices[number].sends[place].keepsPlace = false
            }
            let retryAt = now + UInt64.random(in: 50_000...600_000, using: &chat.devices[number].random)
            chat.devices[number].sends[place].retryAt = retryAt
            if code == "rate_limited" { chat.devices[number].sends[place].rateLimitedUntil = retryAt }
        case "not_member", "recipient_unknown", "not_found", "blocked", "gone":
            chat.devices[number].sends.remove(at: place)
            chat.checker.refused(send, code, user: chat.devices[number].viewer.user)
        default: chat.checker.fail("\(send.id) was refused: \(object)")
        }
    }

    private func history(_ object: JSONObject, _ number: Int, on id: UInt64) {
        guard let ref = object.text("ref"),
            let asked = chat.devices[number].histories.removeValue(forKey: ref),
            case .array(let values)? = object["messages"]
        else { return }
        var messages: [ShownMessage] = []
        for case .object(let value) in values {
            let isSystem = value.text("message_type") == "system"
            guard let message = ShownMessage(value, isSystem: isSystem) else {
                return chat.checker.fail("a message of a page lacks fields: \(value)")
            }
            messages.append(message)
        }
        chat.checker.page(
            messages, of: asked.conversation, newest: asked.before == nil, floor: asked.floor,
            deletions: asked.deletions, to: chat.devices[number].viewer, on: id)
        if object.text("next_cursor") == nil, let last = messages.last {
            chat.checker.lastPage(
                endsAt: last.seq, of: asked.conversation, for: chat.devices[number].viewer.user)
        }
    }

    private func receiveResponse(device number: Int, ticket: UInt64, result: OperationResponse) {
        guard let call = chat.devices[number].calls.removeValue(forKey: ticket) else { return }
        let viewer = chat.devices[number].viewer
        switch (call.what, result) {
        case (.list, .conversations(let page)): chat.devices[number].rows = page.rows
        case (.pins(let conversation), .conversationSettings(let settings)):
            chat.devices[number].pins[conversation] = Set(settings.pins)
        case (.group(let request), .group(let result)):
            chat.checker.changed(request, result, floor: call.floor)
            if case .create = request.change, !chat.groups.contains(request.group) {
                chat.groups.append(request.group)
            }
        case (.group(let request), .refused(let refusal)):
            chat.checker.refused(
                refusal.code.word, user: viewer.user, in: request.group, floor: call.floor)
            // The group may have been created, so devices should try sending to it.
            if case .create = request.change, refusal.code == .unknown, !chat.groups.contains(request.group) {
                chat.groups.append(request.group)
            }
        case (.change(let request, _, _), .messageChanged(let event)):
            chat.checker.acknowledged(request, event)
        case (.change(let request, let seq, let conversation), .refused(let refusal)):
            chat.checker.refused(request, refusal, of: seq, in: conversation, floor: call.floor)
        case (.privacy(let change), .privacy): chat.checker.acknowledged(change, of: viewer.user)
        case (.row(let conversation, let change), .account(.row(let row))):
            chat.checker.acknowledged(change, row, by: viewer, in: conversation)
        case (.registerPush, .account(.done)): chat.devices[number].isRegistered = true
        case (.erase, .account(.done)): chat.checker.acknowledgedErasure(of: viewer.user)
        case (.encryption(let group, let after?), .encryption(.page(let page))):
            read(page, of: group, after: after, by: number)
        case (.encryption, _): break
        case (.signUp, _), (.refresh, _): signed(number, call.what, result)
        case (.registerPush, .refused), (.erase, .refused): break
        case (.row, .refused(let refusal)): chat.checker.refused(refusal, of: call.what, by: viewer)
        case (.list, .refused), (.pins, .refused), (.privacy, .refused): break
        default: chat.checker.fail("the answer to \(call.what) is \(result)")
        }
    }
}

extension JSONObject {
    func text(_ name: String) -> String? {
        if case .string(let text)? = self[name] { text } else { nil }
    }

    func boolean(_ name: String) -> Bool? {
        if case .bool(let value)? = self[name] { value } else { nil }
    }

    func number(_ name: String) -> UInt64? {
        if case .integer(let number)? = self[name], number >= 0 { UInt64(number) } else { nil }
    }

    var conversation: ConversationID? { text("conversation_id").flatMap { ConversationID($0) } }
}
