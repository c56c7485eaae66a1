import Codec
import Model
import Testing
import Vocabulary

@testable import Chat

extension MessageChangeRequest.Change {
    static func annotating(_ kind: String, _ value: String?, closes: String? = nil) -> Self {
        .annotate(
            AnnotationContent(
                kind: AnnotationKind(unchecked: kind), value: value,
                closes: closes.map { AnnotationKind(unchecked: $0) }))
    }
}

/// Applying annotations. Ann owns the group and has sent message 2.
struct AnnotationTests {
    private let store = TestStore()
    private let star = "private.star"

    init() throws {
        var settings = GroupSettingsEdit()
        settings.send = .admins
        settings.history = .all
        var poll = request(ann, to: .group(club), "2")
        poll.extras = #"{"poll":"marker"}"#
        poll.expiresInMilliseconds = 50_000
        try store.apply(
            tracked(ann, .create(GroupCreation(name: "g", settings: settings, members: [bob, cat]))),
            .sendMessage(
                SendCommand(
                    conversation: club, request: poll, digest: poll.payloadDigest, at: Timestamp(1_000))))
    }

    /// Returns the refusal.
    @discardableResult
    private func write(
        _ user: UserID, _ kind: String, _ value: String?, closes: String? = nil, on seq: UInt64 = 2
    ) throws -> RefusalCode? {
        try store.apply(changing(seq, by: user, .annotating(kind, value, closes: closes), in: club))[0]
            .refusal
    }

    private func message(for user: UserID) throws -> MessageRecord {
        let query = HistoryQuery(conversation: club, user: user, bound: Seq(1), order: .ascending, limit: 1)
        return try #require(try store.reader.history(query).get().messages.first)
    }

    private func shown(to user: UserID) throws -> [String] {
        try message(for: user).annotations.map { "\($0.order) \($0.user) \($0.content.value ?? "")" }
    }

    private func updates(for user: UserID) throws -> [UpdateEvent.Change] {
        let position = ConversationPosition(seq: Seq(100), rev: .zero)
        let query = CatchUpQuery(conversation: club, user: user, after: position, limit: 100)
        return try store.reader.catchUp(query).get().updates.map(\.change)
    }

    private func rows(containing text: String) -> Int {
        store.content.count { ($0.key + $0.value).firstRange(of: Array(text.utf8)) != nil }
    }

    @Test func theLastAnnotationWriteWinsAndRepeatingItChangesNothing() throws {
        for (user, value) in [(cat, "a"), (bob, "b"), (cat, "\u{E9}"), (cat, "e\u{301}")] {
            #expect(try write(user, "vote", value) == nil)
        }
        #expect(try shown(to: ann) == ["2 bob b", "4 cat e\u{301}"])
        let before = store.content
        #expect(try write(bob, "vote", "b") == nil)
        #expect(try write(ann, "vote", nil) == nil)
        #expect(store.content == before)
        try write(bob, "vote", nil)
        #expect(try shown(to: ann) == ["4 cat e\u{301}"])
        #expect(try updates(for: ann).count == 2, "a device that was offline learns of the removal")
        #expect(try write(dan, "vote", "x") == .notFound)
        #expect(try write(bob, "vote", "x", on: 1) == .forbidden)
    }

    @Test func aPrivateAnnotationLeavesNoTraceForOthers() throws {
        let before = try message(for: ann)
        try write(bob, star, "1")
        #expect(try message(for: ann) == before)
        #expect(try updates(for: ann) == [])
        #expect(try updates(for: bob).count == 1)
        try write(cat, "vote", "a")
        #expect(try shown(to: ann) == ["1 cat a"])
        #expect(try shown(to: bob) == ["1 cat a", "1 bob 1"])
    }

    @Test func closingAnAnnotationKindRefusesWritesButKeepsItsValues() throws {
        try write(bob, "vote", "a")
        #expect(try write(bob, "close", "1", closes: "vote") == .forbidden)
        #expect(try write(ann, "close", "1", closes: "vote") == nil)
        #expect(try write(bob, "vote", "b") == .annotationClosed)
        #expect(try write(bob, "vote", nil) == .annotationClosed)
        #expect(try write(cat, "vote", "b") == .annotationClosed)
        #expect(try write(bob, "vote", "a") == nil, "a retry")
        #expect(try shown(to: cat) == ["1 bob a", "2 ann 1"])
        #expect(try write(cat, "other", "b") == nil)
        try write(ann, "close", nil)
        #expect(try write(bob, "vote", "b") == nil)
    }

    @Test func aUserMayUseEightSharedAndEightPrivateAnnotationKinds() throws {
        for prefix in ["", "private."] {
            for number in 1...8 { #expect(try write(bob, "\(prefix)\(number)", "x") == nil) }
            try write(bob, "\(prefix)8", nil)
            #expect(try write(bob, "\(prefix)9", "x") == .annotationsFull)
            #expect(try write(bob, "\(prefix)8", "y") == nil)
            #expect(try write(cat, "\(prefix)9", "x") == nil)
        }
    }

    @Test func aMessageAtItsAnnotationLimitFitsInAPageAndStillAllowsClosingAKind() throws {
        let users = (1...11).map { UserID(unchecked: "user\($0)") }
        try store.apply(tracked(ann, .add(users)))
        let largest = String(repeating: "\u{1}", count: AnnotationLimits.valueBytesMax)
        let refusals = try users.flatMap { user in
            try (1...8).compactMap { try write(user, "\($0)", largest) }
        }
        #expect(Set(refusals) == [.annotationsFull])
        #expect(try (480_000..<490_000).contains(message(for: bob).responseBytes))
        #expect(try write(bob, star, "1") == nil)
        #expect(try write(ann, "close", "1", closes: "vote") == nil)
        for kind in ["1", "2"] { #expect(try write(users[0], kind, nil) == nil) }
        #expect(try write(bob, "1", "x") == nil)
    }

    @Test func aFormerMemberSeesNoLaterAnnotationsButKeepsPrivateOnes() throws {
        try write(cat, "vote", "a")
        try store.apply(tracked(ann, .remove(bob)))
        try write(ann, "vote", "b")
        #expect(try write(bob, "vote", "c") == .notMember)
        #expect(try write(bob, star, "1") == nil)
        #expect(try shown(to: bob) == ["1 cat a", "1 bob 1"])
    }

    @Test func aBlockedUserCanWriteOnlyPrivateAnnotations() throws {
        let flags = MemberFlags(version: 1, isBlocking: true, hidesReads: false)
        try store.apply(
            send(ann, to: .user(bob), "1"),
            .memberFlags([MemberFlagsUpdate(conversation: annBob, user: bob, flags: flags)]))
        #expect(try store.apply(changing(1, by: ann, .annotating("vote", "a")))[0].refusal == .blocked)
        #expect(try store.apply(changing(1, by: ann, .annotating(star, "1")))[0].refusal == nil)
    }

    @Test(arguments: [
        changing(2, by: ann, .deleteForEveryone, in: club),
        .expireMessages(
            ExpiryCommand(at: Timestamp(60_000), places: [.init(conversation: club, seq: Seq(2))])),
        .retention(RetentionCommand(before: Timestamp(1 << 40), conversations: [club], step: 100)),
        .eraseMember(
            EraseMemberCommand(
                request: EraseMemberRequest(user: ann, conversation: club, from: Seq(1)), at: Timestamp(3_000)
            )),
    ])
    func annotationsAndExtrasVanishWithTheirMessage(removal: Command) throws {
        try write(bob, "marker", "marker")
        try write(cat, "private.marker", "marker")
        try write(ann, "close", "1", closes: "marker")
        #expect(rows(containing: "marker") == 9)
        try store.apply(removal)
        #expect(rows(containing: "marker") == 0)
        #expect(store.pairs(from: [0xD0], to: [0xD3], limit: .max, reverse: false).isEmpty)
        #expect(try write(bob, "vote", "a") != nil)
    }

    @Test func deletingForOneselfRemovesOnlyPrivateAnnotations() throws {
        try write(bob, "vote", "a")
        try write(bob, star, "1")
        try store.apply(changing(2, by: bob, .deleteForMe, in: club))
        #expect(rows(containing: star) == 0)
        #expect(try shown(to: bob) == [] && message(for: bob).extras == "")
        #expect(try shown(to: ann) == ["1 bob a"])
        #expect(try write(bob, star, "1") == .gone)
    }

    @Test func erasingAnAccountRemovesItsAnnotationsEvenIfTheirKindIsClosedToWrites() throws {
        for kind in ["vote", "other", star] { try write(bob, kind, "bob's") }
        try write(ann, "close", "1", closes: "vote")
        let erasure = EraseMemberRequest(user: bob, conversation: club, from: Seq(1))
        try store.apply(.eraseMember(EraseMemberCommand(request: erasure, at: Timestamp(3_000))))
        #expect(try shown(to: cat) == ["3 ann 1"])
        #expect(try updates(for: cat).count == 3)
        #expect(rows(containing: "bob's") + rows(containing: star) == 0)
    }

    @Test func aStarThatArrivesAfterItsUsersErasureIsRefused() throws {
        var erasure = EraseMemberCommand(
            request: EraseMemberRequest(user: bob, conversation: club, from: Seq(1)), at: Timestamp(3_000))
        erasure.marksMember = true
        #expect(try Command(decoding: Command.eraseMember(erasure).encoded()) == .eraseMember(erasure))
        try store.apply(.eraseMember(erasure))
        #expect(try write(bob, star, "late") == Refusal.noSuchMessage.code)
        #expect(rows(containing: star) == 0)
    }

    private func vote(epoch: UInt64) throws -> RefusalCode? {
        let envelope = Envelope(generation: 1, epoch: epoch, memberEpoch: 1, message: [7], body: [9])
        let content = AnnotationContent(
            kind: AnnotationKind(unchecked: "vote"), value: envelope.text(), isEncrypted: true)
        return try store.apply(changing(2, by: bob, .annotate(content), in: club))[0].refusal
    }

    @Test func anEncryptedChatAcceptsSharedAnnotationsOnlyIfEncrypted() throws {
        let commit = NewCommit(
            conversation: club, actor: ann, peer: nil, generation: 1, epoch: 0, message: [1], welcome: nil,
            groupInfo: nil, proofs: "")
        try store.apply(.encryption(.commit(commit), at: Timestamp(1_500)))
        #expect(try write(bob, "vote", "plain") == .encryptionRequired)
        #expect(try vote(epoch: 2) == .staleEpoch)
        for _ in 1...2 { #expect(try vote(epoch: 1) == nil) }
        #expect(try write(bob, star, "1") == nil)
        #expect(store.conversation(club)?.encryption?.position == 2, "neither a retry nor a star is logged")
        #expect(try shown(to: cat) == [#"1 bob {"generation":1,"epoch":1,"position":2,"body":"CQ"}"#])
        #expect(try write(bob, "vote", nil) == nil)
    }

    @Test func annotationsAfterARestoreSortAfterAnyThatWereLost() throws {
        try write(bob, "vote", "a")
        var state = StateTransaction(base: store)
        let restoration = Restoration(RestoreSettings(number: RestoreNumber(1), begun: Timestamp(4_000)))
        for stage in Restoration.stages { _ = restoration.step(stage, from: nil, in: &state) }
        store.write(state.changes)
        try write(cat, "vote", "b")
        try write(cat, star, "1")
        #expect(try message(for: cat).annotations.map(\.order) == [1, 1 << 39 + 1, 1 << 39 + 1])
    }

    @Test func anEditKeepsAMessagesExtrasAndARetriedSendWithoutThemIsRefused() throws {
        try store.apply(changing(2, by: ann, .edit("new"), in: club))
        let edited = try message(for: bob)
        #expect(edited.content == "new" && edited.extras == #"{"poll":"marker"}"#)
        var other = request(ann, to: .group(club), "2")
        other.expiresInMilliseconds = 50_000
        let retry = SendCommand(
            conversation: club, request: other, digest: other.payloadDigest, at: Timestamp(2_000))
        #expect(try store.apply(.sendMessage(retry))[0].refusal == .duplicateMismatch)
    }

    @Test func listingAnnotatedMessagesMergesPartitionsAndSkipsUnreadableOnes() throws {
        let other = TestStore()
        for seq in 1...3 as ClosedRange<UInt64> {
            try store.apply(send(ann, to: .group(club), "g\(seq)", "g\(seq)", at: Int64(seq) * 2_000))
            try write(bob, star, "1", on: seq + 2)
            try other.apply(
                send(ann, to: .user(bob), "\(seq)", "d\(seq)", at: Int64(seq) * 2_000 + 1),
                changing(seq, by: bob, .annotating(star, "1")))
        }
        try write(bob, star, "1")
        try write(bob, star, nil, on: 4)
        try write(bob, "private.starlet", "1", on: 4)
        func list(of user: UserID = bob, in id: ConversationID? = nil, at now: Int64, limit: Int) -> [String]
        {
            var query = AnnotationQuery(
                user: user, kind: AnnotationKind(unchecked: star), conversation: id, limit: limit)
            var texts: [String] = []
            repeat {
                let filter = ExpiryFilter(Moment(tick: .zero, wall: Timestamp(now)), retentionMilliseconds: 0)
                let page = AnnotationFinder(query).find(in: [store, other].map { $0.reader.hiding(filter) })
                #expect(page.hits.count <= limit)
                texts += page.hits.map(\.message.content)
                query.before = page.resumeAt
            } while query.before != nil
            return texts
        }
        for limit in [1, 2, 6, 50] {
            #expect(list(at: 9_000, limit: limit) == ["d3", "g3", "d2", "d1", "g1", "hello"])
        }
        #expect(list(in: club, at: 60_000, limit: 1) == ["g3", "g1"], "the first has expired")
        #expect(list(of: ann, at: 9_000, limit: 9) == [])
    }
}
