import NIOCore
import Testing

@testable import MartletClient

@Suite(.timeLimit(.minutes(10))) struct ConfirmationTests: ScriptedSuite {
    @Test func aCursorIsConfirmedOnlyOnceHandledAndOnTheConnectionThatDeliveredIt() {
        var ledger = ConfirmLedger()
        ledger.connected(isEnabled: true)
        ledger.received("old")
        ledger.connected(isEnabled: true)
        ledger.received("new")
        ledger.handled()
        #expect(ledger.due == nil)
        ledger.handled()
        let frame = ledger.take(now: .uptimeNanoseconds(0)).map { String(buffer: $0) }
        #expect(frame == #"{"type":"confirm","cursor":"new"}"#)
        #expect(ledger.due == nil)
        ledger.received("later")
        ledger.handled()
        #expect(ledger.due == NIODeadline.uptimeNanoseconds(5_000_000_000))
    }

    @Test(arguments: ["default", "not accepted", "manual receipts", "own cursor"])
    func theConfirmFrameFollowsTheReceiptsAndIsSentOnlyInTheDefaultSetup(setup: String) async throws {
        let accepting = #"{"type":"welcome","user_id":"ann","device_id":"d","accepts_confirm":true}"#
        let server = try await Self.server(first: [
            setup == "not accepted" ? Self.welcome() : accepting, Self.message(1),
            #"{"type":"sync_done","cursor":"z"}"#,
        ])
        let client = try await connect(
            server,
            change: { options in
                options.receiptDelay = .zero
                options.acknowledgesDelivery = setup != "manual receipts"
                if setup == "own cursor" { options.cursor = "a" }
            })
        let isCaughtUp = await client.updates.contains { if case .caughtUp = $0 { true } else { false } }
        #expect(isCaughtUp)
        // Once this send returns, the server has received all earlier frames.
        _ = try await client.send(to: .user("bob"), text: "hi")
        let types = server.frames.map { Self.field("type", of: $0) }.filter {
            $0 == "status" || $0 == "confirm"
        }
        if setup == "default" {
            #expect(types == ["status", "confirm"])
        } else {
            #expect(!types.contains("confirm"))
        }
        client.close()
        try await server.stop()
    }
}
