import NIOCore

extension ClientCore {
    func dial() {
        guard case .waiting = phase, !isSuspended else { return }
        isDialDelayed = max(eventsPastDemand, lanes.count) > EventLimits.hard
        guard !isDialDelayed else { return }
        let endpoint = backoff.endpoint()
        dialled = endpoint
        guard let credentials = context.credentials else {
            return open(endpoint, token: options.token(), device: options.device)
        }
        authorize(endpoint, with: credentials)
    }

    func open(_ endpoint: Endpoint, token: String, device: String) {
        var target = RawConnection.Target(
            endpoint: endpoint, token: token, device: device, cursor: cursor, prepare: options.prepareChannel)
        target.wantsDeviceEvents = engine != nil
        target.restoreNumber = restores.number
        let connection = RawConnection(to: target, on: loop.nonisolated(), delegate: self)
        phase = .connecting(connection)
        attemptTimer = loop.scheduleTask(in: options.attemptTimeout) {
            self.ended(endpoint.failure(cause: .responseTimeout).description, delay: nil)
            connection.close()
        }
        connection.open()
    }

    /// The error that ends `connect`, if `Options.connectTimeout` says to give up after this failure.
    private func connectFailure(_ reason: String) -> ClientError? {
        let timeout = options.connectTimeout ?? (wasRefusedByProxy ? options.requestRetryTime : nil)
        guard firstWelcome != nil, !context.canStartOffline, let timeout, let dialled else { return nil }
        failures[dialled.description] = reason
        let start = overloadedAt.map { min($0, startedAt + options.overloadRetryTime) } ?? startedAt
        guard NIODeadline.now() >= start + timeout,
            options.endpoints.allSatisfy({ failures[$0.description] != nil })
        else { return nil }
        return ClientError(.closed, failures.sorted { $0.key < $1.key }.map(\.value).joined(separator: "\n"))
    }

    func welcomed(_ welcome: Welcome, on connection: RawConnection) {
        // Refuses another user's token, or the queued messages would be sent in that user's name.
        if let known = context.status.identity, known.userID != welcome.userID,
            options.store != nil || options.authentication != nil || engine != nil
        {
            let owner = options.store == nil ? "client" : "store"
            let reason =
                "the \(owner) belongs to the user '\(known.userID)', but the token names '\(welcome.userID)'"
            return finish(ClientError(.invalid, "\(reason); use one \(owner) per user"))
        }
        endDeparture()
        superseded.take()?.close()
        phase = .live(connection)
        attemptTimer?.cancel()
        backoff.succeeded()
        (rejectedToken, rejections) = (nil, 0)
        context.status.identity = Identity(userID: welcome.userID, deviceID: welcome.deviceID)
        if welcome.serverTime > 0 {
            context.status.clockOffset = welcome.serverTime - WallClock.milliseconds()
        }
        learn(welcome.nodes)
        learn(cluster: welcome.clusterID)
        scheduleRenewal()
        pings?.cancel()
        let bound = NIOLoopBound(self, eventLoop: loop.nonisolated())
        pings = loop.nonisolated().scheduleRepeatedTask(
            initialDelay: options.pingInterval, delay: options.pingInterval
        ) { _ in bound.value.ping() }
        if restores.welcomed(clusterID: welcome.clusterID) { receipts = ReceiptLedger() }
        // Do not confirm cursors if the app passes its own, because it may later resume from an older one.
        confirmations.connected(
            isEnabled: welcome.acceptsConfirm && options.acknowledgesDelivery && options.cursor == nil)
        receiptsDue = receipts.isEmpty ? nil : .now()
        if !watched.isEmpty {
            connection.send(FrameText.presence(subscribe: true, userIDs: watched.sorted()))
        }
        publish(.connected)
        firstWelcome.take()?.resume(with: .success(()))
        give(.connected(welcome))
        pump()
    }

    private func learn(_ addresses: [String]) {
        if options.usesLearnedNodes { context.nodes.learn(addresses) }
        if let dialled { context.nodes.use(dialled) }
        backoff.replace(context.nodes.all)
        guard options.usesLearnedNodes, !addresses.isEmpty, Set(addresses) != storedNodes else { return }
        storedNodes = Set(addresses)
        // The node list only helps the next launch to connect, so a failure to save it is ignored.
        if let store = options.store { Task { try? await store.save(addresses, for: .nodes) } }
    }

    private func learn(cluster id: String?) {
        hasMetOtherCluster = false
        guard let id, context.transport.knownCluster != id else { return }
        context.transport.knownCluster = id
        if let store = options.store { Task { try? await store.save(id, for: .cluster) } }
    }

    func noteActivity() { lastReceivedAt = .now() }

    private func ping() {
        guard case .live(let connection) = phase else { return }
        let silence = NIODeadline.now() - lastReceivedAt
        if areEventsWanted, silence > .nanoseconds(options.pingInterval.nanoseconds * 5 / 2) {
            connection.close()
            return
        }
        connection.send(FrameText.ping)
        connection.flush()
    }

    /// Closes the connection unless it responds soon. A change of network leaves a socket that looks open.
    func probe(_ connection: RawConnection) {
        let asked = NIODeadline.now()
        sendVolatile(FrameText.ping)
        _ = loop.scheduleTask(in: options.probeTimeout) {
            guard case .live(let current) = self.phase, current === connection else { return }
            if self.areEventsWanted, self.lastReceivedAt < asked { connection.close() }
        }
    }

    /// The connection or the attempt failed. The next attempt follows after `delay` milliseconds, or the backoff.
    func ended(_ reason: String, delay: UInt64?) {
        if let error = connectFailure(reason) { return finish(error) }
        leaveConnection()
        superseded.take()?.close()
        if let dialled { context.nodes.failed(dialled) }
        publish(.connecting)
        give(.disconnected(reason: reason, isFinal: false))
        let milliseconds = delay ?? backoff.delayAfterFailure(using: &random)
        _ = loop.scheduleTask(in: .milliseconds(Int64(milliseconds))) { self.dial() }
        scheduleWake()
    }

    /// Stops using the current connection, without closing it.
    func leaveConnection() {
        attemptTimer?.cancel()
        renewalTimer?.cancel()
        pings.take()?.cancel()
        sends.disconnected()
        nodeWatch.observe(oldest: nil, now: .now())
        failRequests()
        if departing == nil { receipts.disconnected() }
        phase = .waiting
    }
}

extension MartletClient.Options {
    /// False if the app has set `prepareChannel`, which may work only for the configured nodes.
    var usesLearnedNodes: Bool { learnsNodes && prepareChannel == nil }
}
