import Chat
import Consensus
import PeerFrames
import PeerProtocol
import Vocabulary

extension Simulation {
    /// The wall time at virtual time zero, in milliseconds.
    static let epoch: Int64 = 1_700_000_000_000
    private static let hour: Int64 = 3_600_000

    func wallClock(of node: SimulatedNode) -> Timestamp {
        Timestamp(trueTime.milliseconds + node.skew + node.clockError + sharedClocks.error)
    }

    /// Turns off timestamp checks if the cluster's only member has a wrong clock, which no peer can detect.
    func noteLoneClock(of node: SimulatedNode) {
        if node.clockError != 0, node.metadata.present.map(\.node) == [node.id] {
            chat.checker.checksTimestamps = false
        }
    }

    /// Turns off timestamp checks if a new leader has to guess the time until it can reach more clocks. A
    /// sole voter that has just started assumes that its own clock is right.
    func noteGuessedTime(of group: RaftGroupID, on node: SimulatedNode) {
        guard plan.hasWrongClocks, group != .metadata, let voters = node.raft.voters(of: group)?.map(\.node)
        else {
            return
        }
        let isGuess =
            !node.clocks.hasTime(for: voters, wall: wallClock(of: node), now: tick)
            || voters == [node.id] && node.clocks.settledTime(at: tick) == nil
        if isGuess { chat.checker.checksTimestamps = false }
    }

    /// Whether a majority of the group's voters have a correct clock. Otherwise the group deletes nothing.
    func knowsTime(_ group: RaftGroupID) -> Bool {
        let voters = checker.configuration(of: group)?.voters ?? []
        return voters.count { node($0.node).clockError == 0 } > voters.count / 2
    }

    /// The members that must not lead because their clocks are wrong. Outvoting a clock takes three nodes.
    func membersWithWrongClocks(among living: [SimulatedNode]) -> Set<NodeID> {
        guard living.count > 2 else { return [] }
        return Set(living.filter { $0.clockError != 0 }.map(\.id))
    }

    func askClock(of other: NodeID, from node: SimulatedNode) {
        send(.clock(.request(sent: tick)), from: node, to: other)
    }

    func receive(_ frame: ClockFrame, from sender: NodeID, on node: SimulatedNode) {
        switch frame {
        case .request(let sent):
            let response = node.clocks.response(
                to: sent, wall: wallClock(of: node), now: tick)
            send(.clock(response), from: node, to: sender)
        case .response(let sent, let wall, let agreed, let proven):
            node.clocks.recordResponse(
                from: sender, sent: sent, wall: wall, agreed: agreed, proven: proven,
                own: wallClock(of: node),
                now: tick)
        }
    }

    /// Makes a host's clock jump, for seconds or permanently. Only one at a time, so that it can be outvoted.
    func setClockWrong(of node: SimulatedNode) {
        guard nodes.allSatisfy({ $0.clockError == 0 || $0.life == .gone }) else { return }
        let errors = [30 * 24 * Self.hour, 40 * 24 * Self.hour, -2 * Self.hour]
        node.clockError = errors.randomElement(using: &random) ?? 0
        note("node \(node.number)'s clock is wrong by \(node.clockError / Self.hour) h")
        count(.clockJumps)
        noteLoneClock(of: node)
        guard random.chance(percent: 70) else { return }
        schedule(
            .clockIsRight(node: node.number), after: UInt64.random(in: 500_000...10_000_000, using: &random))
    }
}
