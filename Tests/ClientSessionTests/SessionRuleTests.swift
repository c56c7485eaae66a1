import Model
import Testing
import Vocabulary

@testable import ClientSession

@Suite struct SessionRuleTests {
    private func sent(_ seq: UInt64) -> OperationResponse {
        .sent(
            SendResponse(
                messageID: SessionRig.messageID(1, seq), conversation: SessionRig.conversation(1),
                seq: Seq(seq),
                timestamp: Timestamp(1), duplicate: false))
    }

    private func status(_ word: String, _ upTo: UInt64, ref: String? = nil) -> String {
        let ref = ref.map { #""ref":"\#($0)","# } ?? ""
        return
            #"{"type":"status",\#(ref)"status":"\#(word)","conversation_id":"\#(SessionRig.conversation(1))","up_to_seq":\#(upTo)}"#
    }

    @Test func at64UnacknowledgedSendsReadingStops() {
        var limits = Limits()
        limits.sendBurst = 1_000
        var rig = SessionRig.synced(limits: limits)
        for number in 1...63 { #expect(rig.send("m\(number)") == ["? send m\(number)"]) }
        #expect(rig.send("m64") == ["? send m64", "stop reading"])
        #expect(rig.respond(sent(1)) == ["sent 1/1", "read"])
    }

    /// A client that is disconnected gets a response to every send that the session accepted.
    @Test func drainingSessionClosesAfterItsLastResponse() {
        var rig = SessionRig.synced()
        rig.send("a")
        rig.send("b")
        #expect(rig.finish() == ["stop reading"])
        #expect(rig.finish() == [])
        #expect(rig.respond(.refused(Refusal(.blocked, "blocked"))) == ["error blocked a"])
        let last = rig.respond(sent(1))
        #expect(last.prefix(2) == ["sent 1/1", "read"])
        #expect(last.suffix(2) == ["! close session", "close 4000"])
        var idle = SessionRig.synced()
        #expect(idle.finish() == ["stop reading", "read", "! close session", "close 4000"])
    }

    @Test func refusalOfASendCarriesItsRef() {
        var rig = SessionRig.synced()
        rig.send("a")
        #expect(rig.respond(.refused(Refusal(.blocked, "blocked"))) == ["error blocked a"])
    }

    @Test func sendsAreRateLimited() {
        var rig = SessionRig.synced()
        for number in 1...60 { #expect(rig.send("m\(number)").first == "? send m\(number)") }
        #expect(rig.send("m61") == ["error rate_limited m61"])
        rig.now = rig.now + 50
        #expect(rig.send("m61") == ["? send m61"])
        #expect(rig.send("m62") == ["error rate_limited m62"])
        // Frames other than sends have a separate rate limit.
        #expect(rig.frame(#"{"type":"ping"}"#) == ["pong"])
    }

    @Test func nonSendFramesAreRateLimitedAndAbuseDisconnects() {
        var rig = SessionRig.synced()
        for _ in 1...1_000 { #expect(rig.frame(#"{"type":"ping"}"#) == ["pong"]) }
        for _ in 1...2_000 { #expect(rig.frame("nonsense") == ["error rate_limited -"]) }
        #expect(rig.frame(#"{"type":"ping"}"#) == ["! close session", "close 4008"])
        #expect(rig.frame(#"{"type":"ping"}"#) == [])
    }

    @Test func backendsAreNotRateLimitedAndMaySendAsOthers() {
        var rig = SessionRig.synced(isServer: true)
        for number in 1...63 { #expect(rig.send("m\(number)") == ["? send m\(number)"]) }
        let text =
            #"{"type":"send","client_message_id":"x","recipient_id":"bob","recipient_type":"user","message_type":"text","content":"x","sender_id":"eve"}"#
        var other = SessionRig.synced()
        #expect(other.frame(text) == ["error sender_mismatch -"])
        var backend = SessionRig.synced(isServer: true)
        #expect(backend.frame(text) == ["? send x"])
        guard case .conversation(_, .write(.send(let request)))? = backend.asked.last?.operation else {
            return
        }
        #expect(request.sender.text == "eve")
        #expect(request.device == nil)
    }

    @Test(arguments: ["", "[1]", "{", #"{"type":"dance"}"#, #"{"type":"status","status":"seen"}"#])
    func aBadFrameIsRefusedAndTheSocketStaysOpen(text: String) {
        var rig = SessionRig.synced()
        #expect(rig.frame(text) == ["error invalid_request -"])
        #expect(rig.frame(#"{"type":"ping","ref":"p"}"#) == ["pong p"])
    }

    @Test func silentClientGoesOfflineAndIsThenClosed() {
        var rig = SessionRig.synced()
        #expect(rig.pass(29_999) == [])
        #expect(rig.pass(1) == ["background"])
        #expect(rig.frame(#"{"type":"ping"}"#) == ["foreground", "pong"])
        #expect(rig.pass(60_000) == ["! close session", "close 1001"])
    }

    @Test func deadlineIsNoLaterThanTheEarliestTimer() {
        var rig = SessionRig.synced()
        #expect(rig.machine.deadline == rig.now + 30_000)
        rig.message(1, 1, rev: 1)
        #expect(rig.machine.deadline <= rig.now + 1_300)
        rig.pass(1_300)
        #expect(rig.machine.deadline > rig.now)
    }

    @Test func clientStaysOfflineBetweenAwayAndActiveFrames() {
        var rig = SessionRig.synced()
        #expect(rig.frame(#"{"type":"away"}"#) == ["background"])
        #expect(rig.frame(#"{"type":"ping"}"#) == ["pong"])
        #expect(rig.frame(#"{"type":"active"}"#) == ["foreground"])
    }

    @Test func aReplacedSessionIsClosed() {
        var rig = SessionRig.synced()
        #expect(rig.push(.close(code: 4001, reason: "replaced")) == ["! close session", "close 4001"])
        #expect(rig.message(1, 1, rev: 1) == [])
    }

    @Test func anExpiredTokenClosesTheSocket() {
        var rig = SessionRig(expires: 2_000)
        rig.opened()
        #expect(rig.machine.deadline == Tick(2_000))
        #expect(rig.pass(1_000).last == "close 4002")
    }

    @Test func receiptsAreMergedAndAdvanceTheDevicePosition() {
        var rig = SessionRig.synced()
        for seq: UInt64 in 5...9 { rig.message(1, seq, rev: seq, at: SessionRig.position(4, 4)) }
        // The first receipt is sent at once, and the rest of the window together. `read` implies `delivered`.
        #expect(rig.frame(status("delivered", 5)) == ["! acks 1/5", "? delivered 1/5"])
        #expect(rig.frame(status("delivered", 6)) == [])
        #expect(rig.frame(status("delivered", 8)) == [])
        #expect(rig.frame(status("read", 8)) == [])
        #expect(rig.pass(100) == ["! acks 1/8", "? read 1/8"])
        // An older receipt is ignored.
        rig.now = rig.now + 200
        #expect(rig.frame(status("delivered", 3)) == [])
    }

    /// Only the receipts for the sender are delayed. The device's own position is still reported promptly, or
    /// it would get push notifications for messages that it already has.
    @Test func rapidDeliveredReceiptsAreBatched() {
        var rig = SessionRig.synced()
        for seq: UInt64 in 5...9 { rig.message(1, seq, rev: seq, at: SessionRig.position(4, 4)) }
        #expect(rig.frame(status("delivered", 5)) == ["! acks 1/5", "? delivered 1/5"])
        #expect(rig.frame(status("delivered", 6)) == [])
        #expect(rig.pass(100) == ["! acks 1/6"])
        #expect(rig.frame(status("delivered", 7)) == [])
        #expect(rig.pass(100) == ["! acks 1/7"])
        #expect(rig.pass(299) == [])
        #expect(rig.pass(1) == ["? delivered 1/7"])
        // Closing the session flushes the waiting receipts.
        #expect(rig.frame(status("delivered", 8)) == [])
        #expect(
            rig.push(.close(code: 4001, reason: "replaced"))
                == ["! acks 1/8", "? delivered 1/8", "! close session", "close 4001"])
    }

    @Test func inABusyConversationPositionUpdatesAreBatchedWithDeliveredReceipts() {
        var rig = SessionRig.synced()
        for seq: UInt64 in 5...12 { rig.message(1, seq, rev: seq, at: SessionRig.position(4, 4)) }
        func pass(_ milliseconds: UInt64) -> [String] { rig.pass(milliseconds).filter { $0 != "cursor" } }
        for frame in [status("delivered", 5), status("delivered", 6), status("delivered", 7)] {
            _ = pass(500)
            rig.frame(frame)
        }
        rig.frame(status("delivered", 8))
        #expect(pass(499) == [])
        #expect(pass(1) == ["! acks 1/8", "? delivered 1/8"])
        rig.frame(status("read", 9))
        #expect(pass(100) == ["! acks 1/9", "? read 1/9"], "blue ticks do not wait")
        _ = pass(2_000)
        rig.frame(status("delivered", 10))
        rig.frame(status("delivered", 11))
        #expect(pass(100) == ["! acks 1/11"], "a pause ends it")
    }

    @Test(arguments: [UInt64(0), 37, 99])
    func sessionsSendTheirWaitingReceiptsTogether(offset: UInt64) {
        var rig = SessionRig.synced()
        for seq: UInt64 in 5...6 { rig.message(1, seq, rev: seq, at: SessionRig.position(4, 4)) }
        rig.pass(offset)
        rig.frame(status("delivered", 5))
        rig.frame(status("delivered", 6))
        #expect(rig.pass(100) == ["! acks 1/6"])
        #expect(rig.machine.deadline == Tick(1_500))
        #expect(rig.pass(400 - offset) == ["? delivered 1/6"])
    }

    @Test func dueCursorIsWrittenAfterABatchOfPushes() {
        var rig = SessionRig.synced()
        func message(_ seq: UInt64) -> SessionPush.Event {
            .message(SessionRig.record(1, seq), rev: Rev(seq))
        }
        #expect(rig.push(batch: [message(1)]) == ["message 1/1"])
        #expect(rig.pass(1_000) == [])
        #expect(rig.push(batch: [.version(InboxVersion(4))]) == [])
        #expect(rig.push(batch: [message(2), message(3)]) == ["message 1/2", "message 1/3", "cursor"])
        #expect(rig.pass(999) == [])
        #expect(rig.push(batch: [message(4)]) == ["message 1/4"], "at most one a second")
        #expect(rig.machine.deadline == Tick(3_300))
        #expect(rig.pass(301) == ["cursor"])
    }

    @Test func aDueCursorFrameIsWrittenRightAfterTheResponseToASend() {
        var rig = SessionRig.synced()
        rig.pass(1_000)
        rig.send("a")
        #expect(rig.respond(sent(1)).dropFirst() == ["cursor"])
    }

    @Test func acknowledgementIsClampedToWrittenMessages() {
        var rig = SessionRig.synced()
        rig.message(1, 5, rev: 5, at: SessionRig.position(4, 4))
        #expect(rig.frame(status("read", 50)) == ["! acks 1/5", "? read 1/50"])
    }

    @Test func onlyAStatusWithRefGetsAResponse() {
        var rig = SessionRig.synced()
        rig.message(1, 5, rev: 5, at: SessionRig.position(4, 4))
        #expect(rig.frame(status("read", 5, ref: "s")) == ["! acks 1/5", "? read 1/5"])
        #expect(rig.respond(.ok) == ["ok s"])
        let unknown =
            #"{"type":"status","ref":"t","status":"read","message_id":"\#(SessionRig.messageID(2, 1))"}"#
        #expect(rig.frame(unknown).count == 1)
        #expect(rig.respond(.refused(Refusal(.notFound, "no"))) == ["error not_found t"])
    }

    /// The outcome is `unknown`, because any other refusal would promise that nothing was done.
    @Test func responseOfWrongKindIsReportedAsUnknown() {
        var rig = SessionRig.synced()
        rig.send("a")
        #expect(rig.respond(.ok) == ["error unknown a"])
        #expect(ClientSession.refusal(.ok).code == .unknown)
    }

    @Test func receiptsByMessageIDAreMerged() {
        var rig = SessionRig.synced()
        rig.message(1, 5, rev: 5, at: SessionRig.position(4, 4))
        let text = #"{"type":"status","status":"read","message_id":"\#(SessionRig.messageID(1, 5))"}"#
        #expect(rig.frame(text) == ["! acks 1/5", "? read 1/5"])
    }

    @Test func aLostReceiptIsTriedAgain() {
        var rig = SessionRig.synced()
        rig.message(1, 5, rev: 5, at: SessionRig.position(4, 4))
        rig.frame(status("read", 5))
        #expect(rig.respond(.refused(Refusal(.unavailable, "no leader"))) == [])
        #expect(rig.pass(500).contains("? read 1/5"))
    }

    @Test func ownSendsCountAsAcknowledged() {
        var rig = SessionRig.synced()
        rig.message(1, 5, rev: 5, at: SessionRig.position(4, 4))
        rig.send("a")
        rig.respond(sent(6))
        // The position does not advance while an earlier message is unacknowledged.
        #expect(rig.pass(1_300) == ["cursor"])
        #expect(rig.frame(status("delivered", 5)).contains("! acks 1/6"))
    }

    @Test func pendingReceiptsAreFlushedBeforeClose() {
        var rig = SessionRig.synced()
        rig.message(1, 5, rev: 5, at: SessionRig.position(4, 4))
        rig.message(1, 6, rev: 6)
        rig.frame(status("delivered", 5))
        rig.frame(status("delivered", 6))
        #expect(
            rig.push(.close(code: 4001, reason: "replaced"))
                == ["! acks 1/6", "? delivered 1/6", "! close session", "close 4001"])
    }

    @Test func historyRequestGetsItsPage() {
        var rig = SessionRig.synced()
        let text = #"{"type":"history","ref":"h","conversation_id":"\#(SessionRig.conversation(1))"}"#
        #expect(rig.frame(text) == ["? history"])
        #expect(
            rig.respond(.history(HistoryPage(messages: [], hasMore: false, newest: Seq(0)))) == ["history h"])
    }
}
