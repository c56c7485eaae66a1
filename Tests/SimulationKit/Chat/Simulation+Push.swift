import Chat
import Consensus
import Model
import Vocabulary

/// Push registrations, devices that go offline permanently, and the push provider.
extension Simulation {
    /// Registers the device for push, unless that is done or pending. Returns true if it sent a request.
    func registerForPush(_ number: Int, on id: UInt64) -> Bool {
        guard chat.plan.wakesDevices, !chat.devices[number].isRegistered else { return false }
        guard chat.devices[number].calls.values.allSatisfy({ $0.what.isPush != true }) else { return false }
        let viewer = chat.devices[number].viewer
        let registration = PushRegistration(
            target: .fcm(token: "\(viewer.user)/\(viewer.device)"), content: .full, registeredAt: .zero)
        let change: AccountChange =
            chat.sharedPhones != nil
            ? .claimPush(viewer.device, registration) : .setPush(viewer.device, registration)
        call(.account(viewer.user, change), .registerPush, floor: .zero, number, on: id)
        return true
    }

    /// Sometimes takes a device offline permanently, so that it must get later messages by push.
    func goesAway(_ number: Int) -> Bool {
        guard chat.plan.wakesDevices, chat.devices[number].isRegistered, areFaultsOn,
            chat.devices.count(where: { !$0.isGone }) > 2,
            chat.devices[number].random.chance(percent: 1.5)
        else { return false }
        let viewer = chat.devices[number].viewer
        note("device \(number) goes away for good")
        chat.devices[number].isGone = true
        let device = ChatLedger.Standing.Device(user: viewer.user, device: viewer.device)
        chat.checker.pushLedger.gone[device] = chat.checker.ledger.commands
        hangUp(number)
        return true
    }

    func changeQuiet(_ number: Int, on id: UInt64) {
        let user = chat.devices[number].viewer.user
        var change = SettingsChange()
        change.quietHours =
            chat.devices[number].random.chance(percent: 40)
            ? .hours(QuietHours(startMinute: 0, endMinute: 1, timeZone: "UTC")) : SettingsChange.Quiet.none
        call(.privacy(user, .settings(change)), .privacy(.settings(change)), floor: .zero, number, on: id)
    }

    /// The provider accepts a call after this many failures in a row. After the sixth, a leader would back
    /// off for five minutes, which is longer than any run.
    private static let refusalsMax = 4

    /// Calls the provider, which may reject the call, or accept it and lose the response.
    func callProvider(_ provider: ProviderCall, from node: SimulatedNode) {
        let device = ChatLedger.Standing.Device(user: provider.job.key.user, device: provider.device.id)
        let route = ChatLedger.Standing.Position(device: device, conversation: provider.job.key.conversation)
        var dice = areFaultsOn ? Int.random(in: 0..<100, using: &chat.random) : 100
        if chat.refusals[route, default: 0] >= Self.refusalsMax { dice = 100 }
        chat.refusals[route] = dice < 20 ? chat.refusals[route, default: 0] + 1 : 0
        let isTaken = dice >= 10
        let isAnswered = dice >= 20
        if isTaken {
            chat.checker.provider(gets: provider)
            if let shown = provider.shown {
                note(
                    "\(provider.job.key.user)/\(provider.device.id) is told of \(shown.seq) of \(provider.job.key.conversation) by \(node.number)"
                )
            }
        }
        let ending: PushJobResponse.Status =
            isAnswered ? .done : .retry(afterMilliseconds: dice < 5 ? 400 : nil)
        schedule(
            .chat(.providerResponded(provider, ending, node: node.number, boot: node.boots)),
            after: UInt64.random(in: 2_000...200_000, using: &chat.random))
    }

    func providerResponded(_ ending: PushJobResponse.Status, to call: ProviderCall, on node: SimulatedNode) {
        if ending == .done { chat.checker.confirmed(call) }
        step(node) { $0.providerResponded(ending, to: call.push) }
    }
}
