import Foundation
import NIOCore

@testable import MartletClient

/// Helpers for tests of a whole client against a ``ScriptedServer``.
protocol ScriptedSuite: Sendable {}

extension ScriptedSuite {
    static func welcome(user: String = "ann", nodes: [Endpoint] = []) -> String {
        #"{"type":"welcome","user_id":"\#(user)","device_id":"d","nodes":\#(nodes.map { "ws://\($0)/v1/ws" })}"#
    }

    static func message(_ seq: Int) -> String {
        #"{"type":"message","conversation_id":"c","message_id":"m\#(seq)","seq":\#(seq),"sender_id":"bob"}"#
    }

    static func field(_ name: String, of frame: String) -> String {
        (try? JSONDecoder().decode(JSONFields.self, from: Data(frame.utf8)).fields[
            FieldName(stringValue: name)]) ?? ""
    }

    /// Sends `first` on every connection, confirms every receipt, and stores every message unless it is to `nobody`.
    static func server(first: [String] = [Self.welcome()]) async throws -> ScriptedServer {
        try await ScriptedServer.start { _, frame in
            let ref = field("ref", of: frame)
            return switch field("type", of: frame) {
            case "": .init(texts: first)
            case "send" where field("recipient_id", of: frame) == "nobody":
                .init(texts: [#"{"type":"error","ref":"\#(ref)","status":404,"code":"recipient_unknown"}"#])
            case "send":
                .init(texts: [
                    #"{"type":"sent","ref":"\#(ref)","message_id":"m","conversation_id":"c","seq":1}"#
                ])
            default: .init(texts: [#"{"type":"ok","ref":"\#(ref)"}"#])
            }
        }
    }

    func connect(
        _ server: ScriptedServer, store: (any ClientStore)? = nil,
        as authentication: Authentication = .token("t"),
        change: (inout MartletClient.Options) -> Void = { _ in }
    ) async throws -> MartletClient {
        var options = MartletClient.Options(
            endpoints: [server.endpoint], authentication: authentication, store: store)
        (options.backoffFirst, options.receiptDelay) = (.milliseconds(1), .hours(1))
        (options.offlineStartDelay, options.connectTimeout) = (nil, nil)
        change(&options)
        return try await MartletClient.connect(options)
    }

    func sentIDs(_ server: ScriptedServer) -> [String] {
        server.frames.filter { Self.field("type", of: $0) == "send" }.map {
            Self.field("client_message_id", of: $0)
        }
    }
}
