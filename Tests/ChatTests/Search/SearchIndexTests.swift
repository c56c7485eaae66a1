import Foundation
import Model
import Testing
import Vocabulary

@testable import Chat
@testable import SearchIndex

struct SearchIndexTests {
    @Test func theIndexSparesReadingOtherMessages() throws {
        let rig = try SearchRig()
        try rig.say("needle")
        for number in 0..<80 { try rig.say("hay \(number)") }
        var search = MessageSearch(viewer: bob, limit: 10)
        search.text = "needle"
        #expect(rig.page(search, readsMax: 5).hits.isEmpty)
        try rig.index()
        let page = rig.page(search, readsMax: 5)
        #expect(page.hits.count == 1 && page.resumeAt == nil)
        #expect(try rig.find("hay").count == 80, "more than one lookup returns")
    }

    @Test func removedTextLeavesTheFiles() throws {
        let rig = try SearchRig()
        let annCat = ConversationID.direct(between: ann, and: cat)
        try rig.say("retainedword")
        try rig.say("deletedword")
        try rig.say("oldspelling")
        try rig.say("fleetingword", expiresIn: 10)
        try rig.say("zapaccount", by: cat, to: .user(ann))
        try rig.say("keptword")
        // Several transactions, so that FTS5 merges segments and frees their pages.
        for number in 0..<20 {
            try rig.index()
            try rig.say("\(number)")
        }
        let removed = ["retainedword", "deletedword", "oldspelling", "fleetingword", "zapaccount"]
        for word in removed { #expect(try rig.filesContain(word), "\(word)") }
        let commands: [Command] = [
            .retention(RetentionCommand(before: Timestamp(1_001), conversations: [annBob], step: 1)),
            changing(2, by: ann, .deleteForEveryone), changing(3, by: ann, .edit("newspelling")),
            .expireMessages(
                ExpiryCommand(at: Timestamp(2_000), places: [.init(conversation: annBob, seq: Seq(4))])),
            .eraseMember(
                EraseMemberCommand(
                    request: EraseMemberRequest(user: cat, conversation: annCat, from: Seq(1)),
                    at: Timestamp(2_000))),
        ]
        for (word, command) in zip(removed, commands) {
            try rig.store.apply(command)
            try rig.index()
            try rig.removeStaleText()
            #expect(try !rig.filesContain(word), "\(word)")
        }
        #expect(try rig.filesContain("keptword") && rig.filesContain("newspelling"))
        #expect(try rig.find("newspelling") == ["newspelling"])

        rig.isHosted = false
        try rig.index()
        try rig.removeStaleText()
        #expect(try !rig.filesContain("keptword"), "the partition has moved away")
    }

    @Test func aReplacedHistoryIsIndexedAgain() throws {
        let rig = try SearchRig()
        try rig.say("lostword")
        try rig.index()
        rig.store = TestStore()
        try rig.say("another", at: 1_500)
        try rig.index()
        try rig.removeStaleText()
        #expect(try rig.find("another") == ["another"])
        #expect(try !rig.filesContain("lostword"))
    }

    @Test func nothingIsKeptFromAReplicaThatWasReplacedMeanwhile() throws {
        let rig = try SearchRig()
        try rig.say("hello")
        rig.isIntact = false
        #expect(try rig.writer?.update([annBob], from: rig, messagesMax: 10) == [annBob])
        #expect(try rig.writer?.conversations() == [])
    }

    @Test func anotherStampOrDamageIsRefused() throws {
        let rig = try SearchRig()
        try rig.say("hello")
        try rig.index()
        try rig.writer?.verify()
        rig.folder.close()
        rig.writer = nil
        #expect(throws: IndexFailure.self) { try rig.folder.open(stamp: "another node") }

        let file = URL(fileURLWithPath: rig.path + "/index.sqlite")
        var bytes = try Data(contentsOf: file)
        let page = try #require(bytes.range(of: Data("hello".utf8))).lowerBound / 4_096 * 4_096
        bytes.replaceSubrange(page..<page + 4_096, with: Data(repeating: 0x55, count: 4_096))
        try bytes.write(to: file)
        rig.writer = try rig.folder.open(stamp: "node")
        #expect(throws: IndexFailure.self) { try rig.writer?.verify() }
        var search = MessageSearch(viewer: bob, limit: 10)
        search.text = "hello"
        #expect(rig.page(search).hits.count == 1, "the search reads the messages instead")
        #expect(throws: IndexFailure.self) { try rig.folder.checkReads() }
    }

    @Test func aConversationIsSearchedAcrossBlocks() throws {
        let rig = try SearchRig()
        try rig.say("gone")
        // As if retention had removed everything up to the end of the first block.
        var transaction = StateTransaction(base: rig.store)
        var record = try #require(rig.store.conversation(annBob))
        (record.head, record.gone, record.rev) = (Seq(8_189), Seq(8_189), Rev(8_189))
        transaction.put(annBob, record)
        rig.store.write(transaction.changes)
        let texts = (1...5).map { "word \($0)" }
        for text in texts { try rig.say(text) }
        try rig.index()
        #expect(try rig.find("word") == texts.reversed())
        try rig.store.apply(changing(8_192, by: ann, .deleteForEveryone))
        try rig.index()
        #expect(try rig.writer?.staleVolumes().count == 1)
        try rig.removeStaleText()
        #expect(try rig.find("word") == ["word 5", "word 4", "word 2", "word 1"])
    }
}
