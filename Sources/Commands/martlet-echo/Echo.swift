import MartletClient

@main struct Echo {
    static func main() async throws {
        let address = CommandLine.arguments.dropFirst().first ?? "127.0.0.1:8410"
        let store = try FileStore(path: "echo.store")
        let client = try await MartletClient.connect(address, as: .signUp(name: "Echo"), store: store)
        print("Write to \(client.userID)")
        for await case .message(let message) in client.updates where message.senderID != client.userID {
            if message.isFromBot || message.text.hasPrefix("You said: ") { continue }
            let reply = Draft(content: "You said: \(message.text)", clientMessageID: "echo \(message.id)")
            try await client.enqueue(reply, to: client.recipient(inConversationOf: message))
            client.markRead(message)
        }
    }
}
