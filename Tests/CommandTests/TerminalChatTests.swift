import Testing

@testable import MartletClient
@testable import TerminalChat

@Suite struct TerminalChatTests {
    private func message(_ text: String, from sender: String = "auth0|5be0c1d2", seq: UInt64) -> Event {
        .message(
            Message(
                conversationID: "c", messageID: "m", seq: seq, senderID: sender,
                recipientID: sender == "ann" ? "auth0|5be0c1d2" : "ann", isGroup: false, messageType: "text",
                content: text, timestamp: 0))
    }

    @Test func linesAreCommandsOrMessages() {
        #expect(ChatInput("  ") == .empty && ChatInput(" /quit ") == .quit && ChatInput("/list") == .list)
        #expect(ChatInput("/with   a+b@example.org") == .open("a+b@example.org"))
        #expect(ChatInput("/send my plan.pdf") == .sendFile("my plan.pdf"))
        #expect(ChatInput("/save") == .saveFile(to: nil) && ChatInput("/save ~/x") == .saveFile(to: "~/x"))
        #expect(ChatInput("/with") == .help && ChatInput("/quite") == .help)
        #expect(ChatInput("either /quit or stay") == .message("either /quit or stay"))
    }

    @Test func aCharacterSplitAcrossReadsIsOneKey() {
        var reader = KeyReader()
        let bytes = Array("👍".utf8)
        let keys = [[0x61] + bytes[..<2], Array(bytes[2...]), [0x1B, 0x5B, 0x41], [0x7F, 0x0D, 0x03]].map {
            reader.keys(in: $0)
        }
        #expect(keys == [[.character("a")], [.character("👍")], [], [.back, .enter, .end]])
    }

    @Test func messagesCountAsUnreadUnlessTheirConversationIsOpen() {
        var screen = ChatScreen(user: "ann")
        let hidden = screen.take(message("one", seq: 1), now: 0)
        #expect(hidden == nil && screen.lines(rows: 5, columns: 60, now: 0)[1] == "auth0|5be0c1d2 (1)  one")
        screen.open = "auth0|5be0c1d2"
        let shown = screen.take(message("two", seq: 2), now: 0)
        _ = screen.take(message("two", seq: 2), now: 0)
        #expect(shown?.seq == 2 && screen.talks["auth0|5be0c1d2"]?.entries.map(\.text) == ["one", "two"])
        _ = screen.take(.restored(conversationID: "c", upToSeq: 1), now: 0)
        #expect(screen.talks["auth0|5be0c1d2"]?.entries.map(\.text) == ["one"])
    }

    @Test func aRestoreTakesBackTicksAndUnreadCounts() {
        var screen = ChatScreen(user: "ann")
        let peer = "auth0|5be0c1d2"
        for seq: UInt64 in 1...3 { _ = screen.take(message("old", seq: seq), now: 0) }
        screen.talks[peer]?.delivered = 3
        screen.talks[peer]?.read = 3
        _ = screen.take(.restored(conversationID: "c", upToSeq: 1), now: 0)
        let talk = screen.talks[peer]
        #expect(talk?.delivered == 1 && talk?.read == 1 && talk?.unread == 1)
    }

    @Test func editsAndDeletionsAreShown() {
        var screen = ChatScreen(user: "ann")
        for seq: UInt64 in 1...2 { _ = screen.take(message("old", seq: seq), now: 0) }
        for change in [#""seq":1,"change":"edited","content":"new""#, #""seq":2,"change":"deleted""#] {
            let json = #"{"conversation_id":"c","message_id":"m",\#(change)}"#
            _ = screen.take(.other(type: "update", json: json), now: 0)
        }
        #expect(screen.talks["auth0|5be0c1d2"]?.entries.map(\.text) == ["new", "(deleted)"])
    }

    @Test func anEncryptedMessageIsNeitherReadNorSaved() {
        var screen = ChatScreen(user: "ann")
        screen.meet("bob", conversationID: "c")
        screen.open = "bob"
        _ = screen.take(.group(GroupChange(groupID: "c", event: "encrypted", seq: 1, json: "{}")), now: 0)
        #expect(
            screen.order == ["bob"] && screen.lines(rows: 5, columns: 60, now: 0)[0].contains("(encrypted"))
        let secret = Message(
            conversationID: "c", messageID: "m", seq: 2, senderID: "bob", recipientID: "ann",
            messageType: "encrypted", content: "{}", files: ["f"], timestamp: 0)
        #expect(screen.take(.message(secret), now: 0) == nil)
        let entry = screen.talks["bob"]?.entries.last
        #expect(entry?.text == "[encrypted message]" && entry?.file == nil)
    }

    @Test func receiptsChangeTheTicks() {
        var screen = ChatScreen(user: "ann")
        for seq: UInt64 in 1...2 { _ = screen.take(message("m\(seq)", from: "ann", seq: seq), now: 0) }
        screen.open = "auth0|5be0c1d2"
        let receipt = Receipt(
            conversationID: "c", messageID: "m", seq: 1, userID: "auth0|5be0c1d2", status: .delivered,
            timestamp: 0)
        _ = screen.take(.receipt(receipt), now: 0)
        let lines = screen.lines(rows: 5, columns: 40, now: 0)
        #expect(lines[1].hasSuffix("m1 ✓✓") && lines[2].hasSuffix("m2 ✓"))
    }

    @Test(arguments: [20, 33, 80]) func aScreenFillsTheWindowAndShowsTheEnd(columns: Int) {
        var screen = ChatScreen(user: "ann")
        _ = screen.take(message(String(repeating: "你好 words 👍 ", count: 80) + "\nEND", seq: 1), now: 0)
        screen.open = "auth0|5be0c1d2"
        screen.draft = String(repeating: "界", count: 100) + "!"
        let lines = screen.lines(rows: 10, columns: columns, now: 0)
        #expect(lines.count == 10 && lines[7] == "END" && lines[9].hasSuffix("界!"))
        #expect(lines.dropFirst().allSatisfy { TerminalText.width($0) <= columns })
    }

    @Test func otherPeoplesTextCannotControlTheTerminalOrChooseAFolder() {
        #expect(TerminalText.clean("a\u{1B}[2J\u{9B}b\u{202E}c\n👩‍💻") == "a [2J bc 👩‍💻")
        #expect(ChatFiles.safe("../../.bashrc") == "_.._.bashrc" && ChatFiles.safe("..") == "file")
        let long = ChatFiles.safe(String(repeating: "資", count: 200) + ".xlsx")
        #expect(long.utf8.count <= 240 && long.hasSuffix("資.xlsx"))
    }
}
