import ClientSession
import Codec
import Consensus
import Health
import Model
import Vocabulary

/// Nodes that redirect their clients, and devices that reconnect like released clients: only after a redirect
/// or a failed connection.
extension Simulation {
    private static let welcomeTimeout: UInt64 = 4_000_000

    /// Checks a node's health status, and redirects its clients if it cannot serve them. Runs every 300 ms.
    func watchHealth(of node: SimulatedNode) {
        let status = node.health.status
        let entries = status.setAside.values.sorted { $0.node < $1.node }
        if trace.isOn, !status.faults.isEmpty {
            let faults = status.faults.map {
                "\($0.kind) \(([$0.node] + $0.peers).map(SimulatedNode.number))"
            }
            note(
                "\(node.number) health: \(faults), set aside \(entries.map { SimulatedNode.number(of: $0.node) })"
            )
        }
        if 2 * entries.count(where: { $0.cause != .unreachable }) >= nodes.count {
            checker.fail("node \(node.number) is told that half of the nodes are set aside (rule V8)")
        }

        for entry in entries { lastSetAside[entry.node] = now }

        node.redirects.update(with: status)
        if status.servesClients { return }
        let addresses = status.destinations(among: node.metadata.members.keys.sorted(), in: node.metadata).map
        { self.node($0).address }
        if addresses.isEmpty { return }
        step(node) { shell in
            let sessions = shell.sockets.filter(\.value.isOpen).sorted { $0.key < $1.key }.map(
                \.value.machine.identity)
            for due in node.redirects.due(
                of: sessions, now: tick, device: { ClientRedirects.Device($0.user, $0.device) })
            {
                shell.step(due.session.number) {
                    $0.drain(deadlineMilliseconds: 0, reconnectTo: addresses, out: &$1)
                }
            }
        }
    }

    func redirected(_ number: Int, _ frame: JSONObject) {
        guard case .array(let addresses)? = frame["reconnect_to"] else {
            return checker.fail("draining names no nodes")
        }
        count(.redirects)
        let named = addresses.compactMap {
            if case .string(let address) = $0 { hostOfAddress[address] } else { nil }
        }
        chat.devices[number].nextHosts = named.shuffled(using: &chat.devices[number].random)
        hangUp(number)
    }

    /// Runs a device's next action in the liveness phase, about ten times a second.
    func keepChatting(_ number: Int) {
        let device = chat.devices[number]
        guard let id = device.connection else {
            // Only a WebSocket is told to leave a faulty node.
            chat.devices[number].fallback = nil
            if device.nextHosts.isEmpty {
                chat.devices[number].nextHosts = hosts.keys.sorted().shuffled(using: &chat.random)
            }
            return connect(number, toHost: chat.devices[number].nextHosts.removeFirst())
        }
        guard device.isWelcome else {
            if now - device.lastReceivedAt > Self.welcomeTimeout { hangUp(number) }
            return
        }
        if device.isSynced { chat.devices[number].syncedAt = now }
        repeatSends(number, on: id)
        if chat.random.chance(percent: 10) { beginSend(number, on: id) }
    }
}
