import PeerProtocol
import Vocabulary

/// How nodes find each other when they start, and again after a long network partition.
extension SWIM {
    /// Whether this node knows no other living member.
    var isAlone: Bool { members.presentIDs.isEmpty }

    /// Sets the addresses of the cluster's members. They are tried like seeds, for as long as it takes (rule Y1).
    package mutating func setMemberAddresses(_ addresses: [String]) {
        if Mutant.plants(.addressesForgotten) { return }
        contacts = seeds + Set(addresses).subtracting(seeds + [own.addresses.peer]).sorted()
    }

    /// Pings those seeds at whose address no living member is known. If this node is alone, also asks one of them for
    /// its member list.
    mutating func contactSeeds(now: Tick, _ orders: inout [SWIMDirective]) {
        seedPings.removeAll()
        for address in contacts {
            let resident = members.member(at: address)
            if resident?.record.status.isPresent == true { continue }
            pingSeed(address, resident, &orders)
        }
        if isAlone, let address = contacts.randomElement(using: &generator) {
            orders.append(.exchange(fullSyncRequest(now: now), with: address))
        }
        scheduleSeedContact(now: now)
    }

    /// The last other member was given up, so the seeds are contacted soon.
    mutating func hurrySeedContact(now: Tick) {
        aloneWaitMilliseconds = settings.aloneMilliseconds
        nextSeedContact = min(nextSeedContact, now + settings.aloneMilliseconds)
    }

    /// A seed has answered. Asks for its member list if it is new.
    mutating func seedAnswered(by node: NodeID, sequence: UInt32, now: Tick, _ orders: inout [SWIMDirective])
    {
        guard seedPings.remove(sequence) != nil, let member = members[node] else { return }
        orders.append(.exchange(fullSyncRequest(now: now), with: member.record.addresses.peer))
    }

    private mutating func pingSeed(_ address: String, _ resident: Member?, _ orders: inout [SWIMDirective]) {
        let sequence = takeSequence()
        seedPings.insert(sequence)
        // The node at the address may be new, or may not know that this node believes it dead.
        let first = [GossipUpdate(record: own)] + (resident.map(opinion) ?? [])
        orders.append(.send(packed(.ping(sequence: sequence, target: nil), first: first), to: address))
    }

    private mutating func scheduleSeedContact(now: Tick) {
        guard isAlone else {
            aloneWaitMilliseconds = settings.aloneMilliseconds
            nextSeedContact = now + settings.seedMilliseconds * 3 / 4 + jitter(settings.seedMilliseconds / 2)
            return
        }
        nextSeedContact = now + aloneWaitMilliseconds * 3 / 4 + jitter(aloneWaitMilliseconds / 2)
        aloneWaitMilliseconds = min(aloneWaitMilliseconds * 2, settings.aloneMaxMilliseconds)
    }
}
