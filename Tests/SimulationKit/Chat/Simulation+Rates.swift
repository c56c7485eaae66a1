import Chat
import ClientSession
import Model
import Vocabulary

/// Rate limits that are low enough for the devices to meet them.
struct SendRates {
    private let burst, perSecond, groupBurst, groupPerSecond: Int
    let random: SeededGenerator

    init(seed: UInt64) {
        var random = SeededGenerator(seed: seed &* 53)
        burst = Int.random(in: 1...4, using: &random)
        perSecond = Int.random(in: 5...20, using: &random)
        groupBurst = Int.random(in: 1...2, using: &random)
        groupPerSecond = Int.random(in: 5...40, using: &random)
        self.random = random
    }

    func apply(to limits: inout Limits) {
        (limits.sendBurst, limits.sendRatePerSecond) = (burst, perSecond)
        (limits.groupSendBurst, limits.groupSendRatePerSecond) = (groupBurst, groupPerSecond)
    }
}

extension Simulation {
    /// Whether the device marks its pipelined sends, so that they keep their order through every refusal (G5). The
    /// others behave like earlier releases of the client.
    func usesFollows(_ number: Int) -> Bool { chat.plan.rates != nil && number % 4 != 3 }

    func follows(_ earlier: ArraySlice<SimulatedSend>, to recipient: Recipient, by number: Int) -> Bool {
        usesFollows(number) && earlier.contains { $0.recipient == recipient }
    }

    /// Sometimes adds sends to the latest recipient, spaced as on a slow line, so that a limit recovers between two.
    func continueBurst(_ number: Int, on id: UInt64) {
        guard let recipient = chat.devices[number].sends.last?.recipient, var random = chat.bursts else {
            return
        }
        let count = random.chance(percent: 20) ? 3 : 0
        let pause = UInt64.random(in: 1...60, using: &random)
        chat.bursts = random
        for step in 0..<count {
            after(milliseconds: UInt64(step + 1) * pause) { [unowned self] in
                let device = chat.devices[number]
                guard device.connection == id, device.sends.count < 6, !device.isGone, !isEnding else {
                    return
                }
                send(to: recipient, by: number, on: id)
            }
        }
    }

    /// Makes a recipient's later refused sends due, so that the device repeats them behind the one at `place`.
    func repeatLaterSends(after place: Int, of number: Int) {
        guard chat.plan.rates != nil else { return }
        let sends = chat.devices[number].sends
        for later in sends.indices.dropFirst(place + 1)
        where sends[later].recipient == sends[place].recipient && sends[later].retryAt != nil {
            chat.devices[number].sends[later].retryAt = now
        }
    }
}

extension ChatShell {
    /// The checks of `ClientConnection` before it passes a send to the cluster.
    func gatewayRefusal(of operation: Operation, _ token: OperationToken, on socket: Socket) -> Refusal? {
        guard case .conversation(_, .write(.send(let request))) = operation else { return nil }
        if let refusal = socket.machine.refusalOfOvertaking(token) { return refusal }
        let (burst, rate) = (rules.limits.sendBurst, rules.limits.sendRatePerSecond)
        let tick = now.tick
        return sendBuckets[request.sender, default: TokenBucket(burst: burst, now: tick)]
            .takeOrRetryDelay(burst: burst, perSecond: rate, now: tick)
            .map { ClientSession.rateLimited(retryAfter: $0, perSecond: rate) }
    }
}
