import CommandKit
import Foundation
import MartletClient
import NodeConfig

/// A chat for scripts: requests come in as JSON lines, events go out as JSON lines.
struct ChatLines {
    let client: MartletClient

    private struct Request: Decodable {
        var to: String?
        var group: Bool?
        var text: String?
        var file: String?
        var save: String?
        var id: String?
        var read: String?
        var upToSeq: UInt64?
    }

    private static let outputLost =
        "cannot write to standard output; check its reader, or the free space on its disk"

    /// Runs until the input ends or the server ends the session. Throws in the second case, or if a request failed.
    func run() async throws {
        let failure = await withTaskGroup(of: String?.self) { group -> String? in
            group.addTask { await printEvents() }
            group.addTask {
                var (requests, failures) = (0, 0)
                var userIDs: [String: String] = [:]
                // One after the other: a script's lines keep their order.
                for await line in StandardInput.lines() where !line.allSatisfy(\.isWhitespace) {
                    let response = await respond(to: line, userIDs: &userIDs)
                    if response?.write() == false { return Self.outputLost }
                    requests += 1
                    if response?.type == "error" { failures += 1 }
                }
                return failures == 0 ? nil : "\(failures) of \(requests) requests failed; see the error lines"
            }
            let first = await group.next()
            group.cancelAll()
            return first ?? nil
        }
        if let failure { throw CommandFailure(.failed, failure) }
    }

    /// Returns why the session ended.
    private func printEvents() async -> String? {
        var ending: String?
        for await event in client.events {
            // A message that nobody could read must not be acknowledged.
            if ChatLine(event)?.write() == false { return Self.outputLost }
            switch event {
            case .message(let message): client.markDelivered(message)
            case .group(let change): client.mark(.delivered, conversationID: change.groupID, upTo: change.seq)
            case .disconnected(let reason, true): ending = reason
            default: break
            }
        }
        return ending
    }

    /// Carries out one input line; `nil` if it has no response. `userIDs` remembers whom each `to` means.
    private func respond(to line: String, userIDs: inout [String: String]) async -> ChatLine? {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        guard let request = try? decoder.decode(Request.self, from: Data(line.utf8)) else {
            return .failure("invalid_request", "not a valid JSON request: \(line.prefix(200))", id: nil)
        }
        if let conversation = request.read, let seq = request.upToSeq {
            client.mark(.read, conversationID: conversation, upTo: seq)
            return nil
        }
        if let mediaID = request.save {
            do {
                var line = ChatLine(type: "saved")
                line.file = try await ChatFiles.download(mediaID, as: mediaID, to: request.file, with: client)
                return line
            } catch {
                return .failure("not_saved", ChatFiles.reason(error), id: request.id)
            }
        }
        guard let to = request.to, request.text != nil || request.file != nil else {
            return .failure(
                "missing_field", "a message requires \"to\" and either \"text\" or \"file\"", id: request.id)
        }
        do {
            if request.group != true, userIDs[to] == nil {
                do {
                    userIDs[to] = try await ChatDirectory(client: client).userID(for: to)
                } catch {
                    // Without a connection it is taken for an ID, so that a text can wait in the outbox.
                    if client.state == .connected || request.file != nil { throw error }
                }
            }
            let recipient: Recipient = request.group == true ? .group(to) : .user(userIDs[to] ?? to)
            var draft = Draft(content: request.text ?? "", clientMessageID: request.id)
            if let path = request.file {
                draft = try ChatFiles.draft(path, caption: request.text, id: request.id)
                if try await client.isEncrypted(recipient) {
                    return .failure("encryption_required", ChatScreen.encryptionRequired, id: request.id)
                }
                // Unlike the outbox, this gives up when no node responds, so a script always ends.
                draft.files = [try await client.upload(draft.uploads.removeFirst()).mediaID]
            }
            let sent = try await client.send(draft, to: recipient)
            var line = ChatLine(type: "sent")
            line.clientMessageID = request.id
            line.messageID = sent.messageID
            line.conversationID = sent.conversationID
            line.seq = sent.seq
            line.timestamp = sent.timestamp
            return line
        } catch let error as ClientError {
            return .failure(error.refusal?.code ?? "unavailable", error.message, id: request.id)
        } catch {
            return .failure("unavailable", ChatFiles.reason(error), id: request.id)
        }
    }
}

/// One line of output. Absent fields are left out; names are those of the protocol.
struct ChatLine: Encodable {
    var type: String
    var userID: String?
    var conversationID: String?
    var messageID: String?
    var seq: UInt64?
    var upToSeq: UInt64?
    var senderID: String?
    var recipientID: String?
    var recipientType: String?
    var messageType: String?
    var content: String?
    var media: [String]?
    /// Where a file was saved.
    var file: String?
    var timestamp: Int64?
    var clientMessageID: String?
    var replyTo: String?
    var status: String?
    var lastSeen: Int64?
    var state: String?
    var code: String?
    var message: String?
    /// The frame as it came, in place of all fields.
    private var frame: String?

    private enum CodingKeys: String, CodingKey {
        case type, userID, conversationID, messageID, seq, upToSeq, senderID, recipientID, recipientType,
            messageType, content, media, file
        case timestamp, clientMessageID, replyTo, status, lastSeen, state, code, message
    }

    init(type: String) { self.type = type }

    static func failure(_ code: String, _ message: String, id: String?) -> ChatLine {
        var line = ChatLine(type: "error")
        line.code = code
        line.message = message
        line.clientMessageID = id
        return line
    }

    /// `nil` for what is of no use to a script.
    init?(_ event: Event) {
        switch event {
        case .connected(let welcome):
            self.init(type: "welcome")
            userID = welcome.userID
        case .disconnected(let reason, let isFinal):
            self.init(type: isFinal ? "closed" : "disconnected")
            message = reason
        case .caughtUp: self.init(type: "sync_done")
        case .cursor: return nil
        case .message(let news):
            self.init(type: "message")
            conversationID = news.conversationID
            messageID = news.messageID
            seq = news.seq
            senderID = news.senderID
            recipientID = news.recipientID
            recipientType = news.isGroup ? "group" : "user"
            messageType = news.messageType
            content = news.content
            media = news.files.isEmpty ? nil : news.files
            timestamp = news.timestamp
            clientMessageID = news.clientMessageID
            replyTo = news.replyTo
        case .receipt(let receipt):
            self.init(type: "status")
            conversationID = receipt.conversationID
            messageID = receipt.messageID
            seq = receipt.seq
            userID = receipt.userID
            status = receipt.status.rawValue
            timestamp = receipt.timestamp
        case .presence(let presence):
            self.init(type: "presence")
            userID = presence.userID
            status = presence.isOnline ? "online" : "offline"
            lastSeen = presence.lastSeen
        case .typing(let typing):
            self.init(type: "typing")
            conversationID = typing.conversationID
            userID = typing.userID
            state = typing.hasStarted ? "started" : "stopped"
        case .refused(let refusal): self = .failure(refusal.code, refusal.message, id: nil)
        case .restored(let conversation, let seq):
            self.init(type: "restored")
            conversationID = conversation
            upToSeq = seq
        case .group(let change):
            self.init(type: "group")
            frame = change.json
        case .other(let type, let json):
            self.init(type: type)
            frame = json
        }
    }

    /// Returns false if standard output does not take the line.
    func write() -> Bool {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        encoder.outputFormatting = [.withoutEscapingSlashes]
        guard let data = frame.map({ Data($0.utf8) }) ?? (try? encoder.encode(self)) else { return true }
        return StandardStream.output.write(String(decoding: data, as: UTF8.self) + "\n")
    }
}
