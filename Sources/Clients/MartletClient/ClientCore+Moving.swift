import NIOCore

/// Moves to another node if the current one fails the client or sends it away (rule V4). The connection stays in use
/// during the search, because the other nodes may be unreachable from the client's network.
extension ClientCore {
    func watchSends(on connection: RawConnection, now: NIODeadline) {
        nodeWatch.observe(oldest: sends.oldest, now: now)
        guard let deadline = nodeWatch.deadline, deadline <= now, let node = dialled else { return }
        nodeWatch.searched(now: now)
        let stuck = sends.oldest
        search(among: otherNodes, whileOn: connection) { other in
            guard let other, self.sends.oldest == stuck else { return }
            self.move(from: connection, to: other, reason: "\(node) does not acknowledge messages")
        }
    }

    func drain(_ connection: RawConnection, to addresses: [String]) {
        guard let node = dialled else { return }
        var named = addresses.compactMap { Endpoint($0) }
        for index in named.indices { named[index].authorityFile = node.authorityFile }
        // Prefers the suggested nodes now, because this node may disconnect before the search ends.
        backoff.prefer(named)
        let candidates = named + otherNodes.filter { !named.contains($0) }
        _ = loop.scheduleTask(in: nodeWatch.pauseAfterDraining(now: .now())) {
            self.search(among: candidates, whileOn: connection) { other in
                // If no other node responds, redial this address: a load balancer may pick a different node.
                self.move(from: connection, to: other ?? node, reason: "\(node) is draining")
            }
        }
    }

    private var otherNodes: [Endpoint] {
        nodeWatch.ranked(context.nodes.all.filter { $0.description != dialled?.description })
    }

    /// Calls `next` later with a node that responds, unless the connection has ended by then.
    private func search(
        among nodes: [Endpoint], whileOn connection: RawConnection, then next: @escaping (Endpoint?) -> Void
    ) {
        guard isCurrent(connection) else { return }
        // REST probes bypass `prepareChannel`, so with that option they say nothing about the WebSocket.
        let canAsk = options.prepareChannel == nil
        let found: EventLoopFuture<Endpoint?> = loop.nonisolated().makeFutureWithTask {
            guard canAsk, !nodes.isEmpty else { return nodes.first }
            return await HTTPPool(silence: .seconds(2)).firstReachable(of: nodes)
        }
        found.assumeIsolated().whenSuccess { node in
            if self.isCurrent(connection) { next(node) }
        }
    }

    private func move(from connection: RawConnection, to node: Endpoint, reason: String) {
        if let dialled { nodeWatch.left(dialled) }
        backoff.prefer([node])
        // This does not wait for the close, which takes seconds with TLS if the node is silent.
        ended(reason, delay: 0)
        context.nodes.use(node)
        connection.close()
    }
}
