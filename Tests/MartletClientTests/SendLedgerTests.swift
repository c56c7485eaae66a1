import NIOCore
import Testing

@testable import MartletClient

/// A send keeps its ID until it gets a final response, and sends are written in the order of the calls.
@Suite struct SendLedgerTests {
    private func frame(_ name: String) -> ByteBuffer { ByteBuffer(string: name) }
    private func texts(_ frames: [ByteBuffer]) -> [String] { frames.map { String(buffer: $0) } }
    private let transient = Refusal(status: 504, code: "unknown", message: "", retryAfterMilliseconds: nil)
    private let overloaded = Refusal(
        status: 503, code: "overloaded", message: "", retryAfterMilliseconds: 500)
    private let final = Refusal(status: 403, code: "not_member", message: "", retryAfterMilliseconds: nil)

    @Test func sendsAreWrittenOnceAndInOrder() {
        var ledger = SendLedger()
        ledger.add(7, frame: frame("a"), deadline: 100)
        ledger.add(8, frame: frame("b"), deadline: 100)
        #expect(texts(ledger.due(now: 0)) == ["a", "b"])
        #expect(ledger.due(now: 0).isEmpty)
        #expect(ledger.received(sent: 7) == .settled)
        #expect(ledger.received(sent: 7) == .unknownRef)
        #expect(ledger.count == 1)
    }

    @Test func everySendExceptARecipientsOldestFollows() {
        var ledger = SendLedger()
        for (ref, user) in [(1, "bob"), (2, "cat"), (3, "bob")] as [(UInt64, String)] {
            ledger.add(ref, frame: frame(#"{"n":\#(ref)}"#), to: .user(user), deadline: .max)
        }
        #expect(texts(ledger.due(now: 0)) == [#"{"n":1}"#, #"{"n":2}"#, #"{"n":3,"follows":true}"#])
        _ = ledger.received(sent: 1)
        ledger.disconnected()
        #expect(texts(ledger.due(now: 0)) == [#"{"n":2}"#, #"{"n":3}"#])
    }

    @Test func writesEverythingUnansweredAgainAfterALostConnection() {
        var ledger = SendLedger()
        for ref in 1...3 { ledger.add(UInt64(ref), frame: frame("m\(ref)"), deadline: 100) }
        _ = ledger.due(now: 0)
        #expect(ledger.received(sent: 2) == .settled)
        ledger.disconnected()
        #expect(texts(ledger.due(now: 0)) == ["m1", "m3"])
    }

    @Test func sendsInFlightNeverExceedTheWindow() {
        var ledger = SendLedger(window: 2)
        for ref in 1...4 { ledger.add(UInt64(ref), frame: frame("m\(ref)"), deadline: 100) }
        #expect(texts(ledger.due(now: 0)) == ["m1", "m2"])
        #expect(ledger.due(now: 0).isEmpty)
        _ = ledger.received(sent: 1)
        #expect(texts(ledger.due(now: 0)) == ["m3"])
    }

    @Test func retriesAnUnknownOutcomeLaterWithTheSameFrame() {
        var ledger = SendLedger()
        ledger.add(1, frame: frame("a"), deadline: 1_000)
        _ = ledger.due(now: 0)
        #expect(ledger.received(transient, for: 1, retryAt: 50) == .retrying)
        #expect(ledger.due(now: 49).isEmpty)
        #expect(ledger.nextWake == 50)
        #expect(texts(ledger.due(now: 50)) == ["a"])
    }

    @Test func nothingOvertakesARefusedSend() {
        var ledger = SendLedger()
        for ref in 1...3 { ledger.add(UInt64(ref), frame: frame("m\(ref)"), to: .user("bob"), deadline: 999) }
        _ = ledger.due(now: 0)
        for (ref, retryAt): (UInt64, UInt64) in [(1, 50), (2, 10), (3, 90)] {
            #expect(ledger.received(overloaded, for: ref, retryAt: retryAt) == .retrying)
        }
        ledger.add(4, frame: frame("m4"), to: .user("bob"), deadline: 999)
        ledger.add(5, frame: frame("other"), to: .user("cat"), deadline: 999)
        #expect(texts(ledger.due(now: 49)) == ["other"])
        #expect(ledger.refusals(before: 1) == 1 && ledger.refusals(before: 5) == 0)
        #expect(texts(ledger.due(now: 50)) == ["m1"])
        #expect(ledger.due(now: 100).isEmpty)
        #expect(ledger.nextWake == 999, "a retry time in the past would wake the client again and again")
        _ = ledger.received(sent: 1)
        #expect(texts(ledger.due(now: 100)) == ["m2", "m3"])
        _ = ledger.received(sent: 2)
        #expect(texts(ledger.due(now: 100)) == ["m4"])
    }

    @Test func overloadExtendsOnlyDeadlinesThatOptedIn() {
        var ledger = SendLedger()
        ledger.add(1, frame: frame("a"), deadline: 100, extra: 100)
        ledger.add(2, frame: frame("b"), deadline: 100)
        _ = ledger.due(now: 0)
        _ = ledger.received(overloaded, for: 1, retryAt: 50)
        #expect(ledger.expire(now: 149) == [2])
        _ = ledger.due(now: 149)
        _ = ledger.received(transient, for: 1, retryAt: 200)
        #expect(ledger.expire(now: 150) == [1])
    }

    @Test func aFinalRefusalSettlesTheSend() {
        var ledger = SendLedger()
        ledger.add(1, frame: frame("a"), deadline: 1_000)
        _ = ledger.due(now: 0)
        #expect(ledger.received(final, for: 1, retryAt: 50) == .settled)
        #expect(ledger.isEmpty)
        #expect(ledger.nextWake == nil)
    }

    @Test func aResponseFromAnEarlierConnectionDoesNotFreeTheWindowTwice() {
        var ledger = SendLedger(window: 1)
        ledger.add(1, frame: frame("a"), deadline: 1_000)
        _ = ledger.due(now: 0)
        ledger.disconnected()
        // A refusal from the old connection is ignored, because the send is not in flight on the new one yet.
        #expect(ledger.received(transient, for: 1, retryAt: 50) == .unknownRef)
        ledger.add(2, frame: frame("b"), deadline: 1_000)
        #expect(texts(ledger.due(now: 0)) == ["a"])
    }

    @Test func aSendExpiresOnlyAtItsDeadline() {
        var ledger = SendLedger()
        ledger.add(1, frame: frame("a"), deadline: 100)
        ledger.add(2, frame: frame("b"), deadline: 200)
        #expect(ledger.nextWake == 100)
        #expect(ledger.expire(now: 99) == [])
        #expect(ledger.expire(now: 100) == [1])
        #expect(texts(ledger.due(now: 100)) == ["b"])
        #expect(ledger.removeAll() == [2])
    }
}
