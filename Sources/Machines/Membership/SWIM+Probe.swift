import PeerProtocol
import Vocabulary

/// The current probe. There is only one at a time.
struct Probe: Sendable {
    let node: NodeID
    /// The probe concerns this incarnation. If there is no answer, that says nothing about a later one.
    let incarnation: Incarnation
    let sequence: UInt32
    let sentAt: Tick
    /// When other members are asked to help.
    let ackDeadline: Tick
    var isIndirect = false
    var isAnswered = false
    /// The member itself has responded over UDP.
    var isAnsweredDirectly = false
    /// The connection to the member broke in this round.
    var isHurried = false
    /// After that, the member's peer port refused a connection.
    var isPortClosed = false
    var nacksExpected = 0
    var nacks = 0
}

/// A probe on behalf of another node.
struct Relay: Sendable {
    let sequence: UInt32
    let target: NodeID
    let requesterAddress: String
    let requesterSequence: UInt32
    let nackAt: Tick
    let end: Tick
    var isNacked = false

    /// The most relays at a time. Further requests are dropped.
    static let countMax = 256
}

/// The failure detector (SWIM, sections 3.1 and 4.3; Lifeguard, section IV-A).
extension SWIM {
    /// Continues the current probe, and starts the next one when it is due.
    mutating func advanceProbe(now: Tick, _ orders: inout [SWIMDirective]) {
        if let current = probe, !current.isAnswered, now >= current.ackDeadline {
            if current.isPortClosed {
                concludeProbe(now: now, &orders)
                // If the connection to another member broke as well, it is probed without waiting for the rest of
                // this probe's time.
                if let next = probeOrder.last, hurried[next] != nil, next != current.node {
                    beginProbe(now: now, &orders)
                }
                return
            }
            if !current.isIndirect { askOthers(current, now: now, &orders) }
        }
        guard now >= nextProbe else { return }
        concludeProbe(now: now, &orders)
        beginProbe(now: now, &orders)
    }

    /// The TCP connection to a member broke. It is probed next, immediately if no other probe is running. So if a
    /// process is killed, its peers suspect it after one or two probes instead of when its turn comes (up to two
    /// rounds later, SWIM, section 4.3).
    ///
    /// This is only a hint, and the probe decides. If a connection breaks again and again, that leads to one
    /// additional probe in each round, so that other members are still probed in turn.
    package mutating func linkBroken(to node: NodeID, now: Tick) -> [SWIMDirective] {
        guard isStarted, own.status == .alive, members[node]?.record.status == .alive else { return [] }
        let isNew = hurried.updateValue(false, forKey: node) == nil
        if let current = probe, current.node == node && !current.isAnswered {
            probe?.isHurried = true
            return []
        }
        guard isNew else { return [] }
        probeOrder.append(node)
        var orders: [SWIMDirective] = []
        if probe?.isAnswered != false {
            nextProbe = now
            advanceProbe(now: now, &orders)
        }
        return orders
    }

    /// The member's peer port refused a connection after an earlier one broke. So its host most likely answers, but
    /// the process has ended. Other members need not be asked then, and the time for a direct ack is enough. Without
    /// a broken connection, or if an ack arrives, this is ignored, because the port may only be closed for some.
    package mutating func portRefused(by node: NodeID, now: Tick) -> [SWIMDirective] {
        guard hurried[node] != nil else { return [] }
        hurried[node] = true
        guard let current = probe, current.node == node, current.isHurried else { return [] }
        probe?.isPortClosed = true
        var orders: [SWIMDirective] = []
        advanceProbe(now: now, &orders)
        return orders
    }

    /// An ack has arrived, directly, through another member, or over TCP.
    mutating func probeAnswered(
        by node: NodeID, sequence: UInt32?, now: Tick, _ orders: inout [SWIMDirective]
    ) {
        guard var current = probe, current.node == node, !current.isAnswered else { return }
        if let sequence {
            guard sequence == current.sequence else { return }
            if !current.isIndirect {
                let milliseconds = now.since(current.sentAt)
                orders.append(.roundTrip(node, sequence: sequence, milliseconds: milliseconds))
            }
        }
        current.isAnswered = true
        probe = current
        health.improve()
    }

    /// The probed member itself has answered. Late answers count too: they may show that the timeouts are too short.
    mutating func measureDistance(to node: NodeID, sequence: UInt32, now: Tick) {
        guard let probe, probe.node == node, probe.sequence == sequence, let member = members[node] else {
            return
        }
        self.probe?.isAnsweredDirectly = true
        distances.add(now.since(probe.sentAt), zone: member.record.zone)
    }

    private func stretched(_ milliseconds: UInt64) -> UInt64 {
        settings.probeTime(milliseconds, roundTrip: roundTripMilliseconds)
    }

    mutating func nackReceived(sequence: UInt32) {
        guard probe?.sequence == sequence else { return }
        probe?.nacks += 1
    }

    /// Probes `target` for another node.
    mutating func relay(
        _ target: NodeID, at address: String, for requesterAddress: String, sequence: UInt32, now: Tick,
        _ orders: inout [SWIMDirective]
    ) {
        guard relays.count < Relay.countMax else { return }
        let relay = Relay(
            sequence: takeSequence(), target: target, requesterAddress: requesterAddress,
            requesterSequence: sequence, nackAt: now + stretched(settings.nackMilliseconds),
            end: now + settings.probeMilliseconds * UInt64(settings.localHealthMax))
        relays.append(relay)
        let ping = packed(
            .ping(sequence: relay.sequence, target: target), first: members[target].map(opinion) ?? [])
        orders.append(.send(ping, to: address))
    }

    /// Passes an ack on to the node that asked for help, with the target's record.
    mutating func relayAck(of subject: NodeID, sequence: UInt32, _ orders: inout [SWIMDirective]) {
        guard let index = relays.firstIndex(where: { $0.sequence == sequence && $0.target == subject }) else {
            return
        }
        let relay = relays.remove(at: index)
        let first = members[subject].map { [GossipUpdate(record: $0.record)] } ?? []
        let ack = packed(.ack(sequence: relay.requesterSequence, subject: subject), first: first)
        orders.append(.send(ack, to: relay.requesterAddress))
    }

    /// Tells the nodes that asked for help that the target has not answered, but this node is alive. Late acks are
    /// still passed on.
    mutating func sendNacks(now: Tick, _ orders: inout [SWIMDirective]) {
        relays.removeAll { now >= $0.end }
        for index in relays.indices where !relays[index].isNacked && now >= relays[index].nackAt {
            relays[index].isNacked = true
            let nack = packed(.nack(sequence: relays[index].requesterSequence))
            orders.append(.send(nack, to: relays[index].requesterAddress))
        }
    }

    private mutating func beginProbe(now: Tick, _ orders: inout [SWIMDirective]) {
        // If the timeouts are extended, the interval between probes is extended as well.
        nextProbe = now + stretched(settings.probeMilliseconds) * health.multiplier
        guard let target = nextTarget() else { return }
        let current = Probe(
            node: target.record.node, incarnation: target.record.incarnation, sequence: takeSequence(),
            sentAt: now,
            ackDeadline: now + stretched(settings.ackMilliseconds) * health.multiplier,
            isHurried: hurried[target.record.node] != nil,
            isPortClosed: hurried[target.record.node] == true)
        probe = current
        counters.probes += 1
        let ping = packed(.ping(sequence: current.sequence, target: current.node), first: opinion(of: target))
        orders.append(.send(ping, to: target.record.addresses.peer))
    }

    /// The next member of a shuffled round, so that every member is probed once in each round (SWIM, section 4.3).
    private mutating func nextTarget() -> Member? {
        for _ in 0..<2 {
            while let id = probeOrder.popLast() {
                if let member = members[id], member.record.status.isPresent { return member }
            }
            probeOrder = members.presentIDs.shuffled(using: &generator)
            hurried = [:]
        }
        return nil
    }

    private mutating func askOthers(_ current: Probe, now: Tick, _ orders: inout [SWIMDirective]) {
        guard let target = members[current.node], target.record.status.isPresent else { return }
        counters.indirectProbes += 1
        let address = target.record.addresses.peer
        var candidates = members.presentIDs
        for id in members.suspectIDs + [current.node] { candidates.set(id, isListed: false) }
        let helpers = pick(settings.indirectProbes, from: candidates)
        probe?.isIndirect = true
        probe?.nacksExpected = helpers.count
        for helper in helpers {
            let request = packed(
                .pingRequest(sequence: current.sequence, target: current.node, address: address),
                first: opinion(of: target))
            orders.append(.send(request, to: helper.record.addresses.peer))
        }
        orders.append(.exchange(.ping(sender: own.node, target: current.node), with: address))
    }

    private mutating func concludeProbe(now: Tick, _ orders: inout [SWIMDirective]) {
        guard let finished = probe else { return }
        probe = nil
        datagramPaths.probed(finished.node, neededDetour: finished.isAnswered && !finished.isAnsweredDirectly)
        guard !finished.isAnswered else { return }
        // The member has contradicted or restarted meanwhile. That is newer than the missing answer.
        guard members[finished.node]?.record.incarnation == finished.incarnation else { return }
        counters.probeFailures += 1
        // Missing nacks show that this node may be slow or badly connected. It cannot tell if there was nobody to
        // ask, or no time for it.
        if !finished.isPortClosed { health.worsen(by: max(0, finished.nacksExpected - finished.nacks)) }
        accuse(finished.node, now: now, &orders)
    }
}
