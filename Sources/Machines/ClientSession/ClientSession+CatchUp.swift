import ClientProtocol
import Model
import Vocabulary

/// Catches up in the order of inbox versions, so that the cursor can advance after each conversation (rule B1).
extension ClientSession {
    enum CatchUpStep: Sendable {
        case page(ConversationID)
        indirect case settings(InboxRow)
    }

    /// A conversation that the device may be behind in.
    struct Gap: Sendable {
        /// The missing changes follow this inbox version.
        var since: InboxVersion
        /// Whether a page has been requested.
        var isStarted = false
    }

    /// Handles the leader's response to the registration. The session now gets pushes, and the response lists
    /// the conversations to catch up on.
    mutating func opened(_ result: OperationResponse, now: Tick, out: inout [SessionDirective]) {
        guard case .opened(let opened) = result else {
            return refusedToOpen(Self.refusal(result), now: now, out: &out)
        }
        let isFirst = !wasOpened
        wasOpened = true
        discard(opened.kept, out: &out)
        if let restore = opened.restore {
            if let rewound = start?.rewound(after: restore) {
                start?.version = rewound
                openingVersion = rewound
                version = rewound
            }
            start = SyncCursor.Start(
                version: start?.version ?? version,
                isResumed: start.map { $0.isResumed(after: restore) } ?? isResumed, restore: restore)
        }
        let known = start?.version ?? version
        let rows = opened.settings.filter { isFirst && known == .zero || $0.settings.version > known }
        if !opened.isOrdered {
            for row in rows { settings(row, frame: ServerFrame.conversation(row), out: &out) }
        }
        // The previous leader may have failed before it pushed `privacyChanged`.
        subscribeAgain(out: &out)
        if !isFirst, !opened.hasMore, identity.wantsDeviceEvents {
            // These notices are not stored, so a failover may have lost one. An extra one is harmless.
            out += [.write(ServerFrame.devicesChanged), .write(ServerFrame.keyNote)]
        }
        listed = opened.hasMore ? opened.version : nil
        switch registration {
        case .openingAgain: register(isRenewal: true, out: &out)
        case _ where !opened.hasMore: registration = .open
        case _ where opened.isOrdered: registration = .listing
        default: register(isRenewal: true, out: &out)
        }
        queue(opened, settings: opened.isOrdered ? rows[...] : [])
        if opened.isOrdered || !opened.hasMore { version = max(version, opened.version) }
        if !opened.hasMore {
            catchUpAfterEarlyPushes()
            openingCursor = nil
        }
        refetchOwnMessages()
        isCursorDirty = true
        startCatchUps(out: &out)
        progressed(now: now, out: &out)
    }

    /// Queues the missed conversations and settings by version. A row's settings precede its messages.
    private mutating func queue(_ opened: SessionOpened, settings: ArraySlice<InboxRow>) {
        var settings = settings
        for missed in opened.missed {
            while let row = settings.first, row.version.previous <= missed.since {
                catchUpQueue.append(.settings(settings.removeFirst()))
            }
            note(missed, since: opened.isOrdered ? missed.since : version)
        }
        catchUpQueue += settings.map { .settings($0) }
    }

    private mutating func note(_ missed: SessionOpened.Missed, since: InboxVersion) {
        let conversation = missed.conversation
        var feed =
            feeds[conversation]
            ?? ConversationFeed(position: missed.position, acked: missed.position, bounds: rules.feedBounds)
        feed.setInitialPosition(missed.position)
        feed.raise(to: missed.head)
        feed.rowVersion = max(feed.rowVersion, since.next)
        feeds[conversation] = feed
        guard feed.isBehind else { return }
        if !isSynced { unsynced.insert(conversation) }
        var gap = gaps[conversation] ?? Gap(since: since)
        gap.since = min(gap.since, since)
        gaps[conversation] = gap
        queueCatchUp(conversation)
    }

    /// Opens a gap for changes that no listing has named, and which therefore follow the session's version.
    private mutating func openGap(in conversation: ConversationID) {
        if gaps[conversation] == nil { gaps[conversation] = Gap(since: version) }
    }

    private mutating func closeGap(in conversation: ConversationID) {
        unsynced.remove(conversation)
        if let gap = gaps.removeValue(forKey: conversation), gap.since < version { isCursorDirty = true }
    }

    /// Catches up on conversations that got pushes before the registration's last response, because earlier
    /// pushes may have been lost.
    private mutating func catchUpAfterEarlyPushes() {
        let behind = feeds.filter { $0.value.isPositioned && $0.value.isBehind }
        for conversation in behind.keys.sorted() {
            if !isSynced { unsynced.insert(conversation) }
            queueCatchUp(conversation)
        }
    }

    private mutating func refusedToOpen(_ refusal: Refusal, now: Tick, out: inout [SessionDirective]) {
        if refusal.code.isTemporary {
            registration = .retrying(at: now + rules.retryMilliseconds)
        } else {
            out.append(.refuse(RefusedFrame(refusal: refusal)))
            close(code: CloseCode.revoked, reason: refusal.code.word, now: now, out: &out)
        }
    }

    /// Queues a conversation that the device is behind in, unless it is queued already.
    mutating func queueCatchUp(_ conversation: ConversationID) {
        // After a restore, the device must discard lost messages first. Otherwise the page would start after
        // them, and skip the messages that reuse their seqs.
        guard restoreState?.hasDiscarded != false, feeds[conversation]?.isCatchingUp == false else { return }
        feeds[conversation]?.isCatchingUp = true
        feeds[conversation]?.begin()
        openGap(in: conversation)
        catchUpQueue.append(.page(conversation))
    }

    /// Requests pages while the socket is writable, up to `catchUpsMax` at a time.
    mutating func startCatchUps(out: inout [SessionDirective]) {
        guard unwritableSince == nil, !isClosed else { return }
        while catchUpsRunning < rules.catchUpsMax, !catchUpQueue.isEmpty {
            switch catchUpQueue.removeFirst() {
            case .page(let conversation): requestPage(of: conversation, out: &out)
            case .settings(let row):
                // Settings wait for a free request too. The row's first page then starts in the same step,
                // and the cursor passes both.
                settings(row, frame: ServerFrame.conversation(row), out: &out)
                framesSinceCursor += 1
                isCursorDirty = true
            }
        }
        if case .listing = registration, catchUpQueue.isEmpty { register(isRenewal: true, out: &out) }
    }

    private mutating func requestPage(of conversation: ConversationID, out: inout [SessionDirective]) {
        guard let feed = feeds[conversation] else { return closeGap(in: conversation) }
        gaps[conversation]?.isStarted = true
        catchUpsRunning += 1
        let query = CatchUpQuery(
            conversation: conversation, user: identity.user, after: feed.written, limit: rules.pageLimit)
        perform(.catchUp(query), .catchUp(conversation), out: &out)
    }

    /// Handles the response to the request for one page.
    mutating func caughtUp(
        _ conversation: ConversationID, _ result: OperationResponse, now: Tick, out: inout [SessionDirective]
    ) {
        catchUpsRunning -= 1
        if case .caughtUp(let page) = result {
            let before = out.count
            write(page, of: conversation, now: now, out: &out)
            framesSinceCursor += out.count - before
        } else if Self.refusal(result).code.isTemporary {
            feeds[conversation]?.isCatchingUp = false
            retryLater(conversation, at: now + rules.retryMilliseconds)
        } else {
            // The user is no longer a member, so the catch-up ends here.
            feeds[conversation]?.isCatchingUp = false
            feeds[conversation]?.abandonCatchUp()
            closeGap(in: conversation)
        }
        startCatchUps(out: &out)
        progressed(now: now, out: &out)
    }

    private mutating func write(
        _ page: CatchUpPage, of conversation: ConversationID, now: Tick, out: inout [SessionDirective]
    ) {
        guard var feed = feeds[conversation] else { return }
        let before = feed.written
        feed.began(as: page.form)
        if let gone = page.gone, gone.upperBound > feed.written.seq {
            let first = max(gone.lowerBound, feed.written.seq.next)
            if !Mutant.plants(.goneNotTold) {
                out.append(.write(ServerFrame.gone(conversation, first...gone.upperBound)))
            }
            feed.skip(first...gone.upperBound)
        }
        for record in page.messages
        where record.seq > feed.written.seq || Mutant.plants(.catchUpRepeats) {
            learn(record.messageID, seq: record.seq, in: conversation)
            let isOwn = isFromThisDevice(record) && !isLost(record)
            clearIfRecreated(record.messageID, in: conversation, out: &out)
            if !isOwn { out.append(.write(ServerFrame.message(record))) }
            feed.advance(to: record.seq, rev: .zero, isOwn: isOwn)
        }
        write(page.statuses, page.updates, after: before.rev, feed: &feed, out: &out)
        if let counts = page.counts, feed.takes(counts) { out.append(.write(ServerFrame.receipts(counts))) }
        feed.advance(toEndOfPage: page.position)
        feed.isCatchingUp = false
        feed.emptyPages = feed.written == before ? feed.emptyPages + 1 : 0
        if feed.written != before { isCursorDirty = true }
        if feed.emptyPages > 3 { feed.abandonCatchUp() }
        let wantsMore = page.hasMore || feed.isBehind
        feeds[conversation] = feed
        if !wantsMore {
            acknowledgeKnownChanges(in: conversation, out: &out)
            closeGap(in: conversation)
        } else if feed.emptyPages == 0 {
            feeds[conversation]?.isCatchingUp = true
            catchUpQueue.insert(.page(conversation), at: 0)
        } else {
            retryLater(conversation, at: now + rules.mergeMilliseconds << UInt64(feed.emptyPages))
        }
    }

    /// Writes the receipts and changes of one page, ordered by rev. Leaves out changes that were already part of a
    /// message in this catch-up.
    private func write(
        _ statuses: [StatusEvent], _ updates: [UpdateEvent], after rev: Rev,
        feed: inout ConversationFeed, out: inout [SessionDirective]
    ) {
        var frames: [(rev: Rev, bytes: [UInt8])] = []
        for status in statuses
        where status.rev > rev && feed.takes(status, isOwn: status.user == identity.user) {
            frames.append((status.rev, ServerFrame.status(status)))
        }
        for update in updates where update.rev > rev && !feed.isWritten(update) && feed.takes(update) {
            frames.append((update.rev, ServerFrame.update(update)))
        }
        frames.sort { $0.rev < $1.rev }
        for frame in frames { out.append(.write(frame.bytes)) }
    }

    mutating func retryLater(_ conversation: ConversationID, at: Tick) {
        openGap(in: conversation)
        guard !retries.contains(where: { $0.conversation == conversation }) else { return }
        retries.append((at, conversation))
    }

    mutating func retryCatchUps(now: Tick, out: inout [SessionDirective]) {
        guard !retries.isEmpty else { return }
        let due = retries.filter { $0.at <= now }
        retries.removeAll { $0.at <= now }
        for retry in due {
            feeds[retry.conversation]?.raiseToOwn()
            if feeds[retry.conversation]?.isBehind == true || unsynced.contains(retry.conversation) {
                queueCatchUp(retry.conversation)
            }
            if feeds[retry.conversation]?.isCatchingUp != true { closeGap(in: retry.conversation) }
        }
        startCatchUps(out: &out)
        if !due.isEmpty { progressed(now: now, out: &out) }
    }

    /// Advances the version, and sends `sync_done` when the first catch-up is complete. Call this after
    /// anything that may have closed a gap.
    mutating func progressed(now: Tick, out: inout [SessionDirective]) {
        guard case .open = registration else { return writeCatchUpCursor(out: &out) }
        if version < nextVersion {
            version = nextVersion
            isCursorDirty = true
        }
        guard unsynced.isEmpty, queuedSettingsVersion == nil else { return writeCatchUpCursor(out: &out) }
        start = nil
        if gaps.isEmpty { isResyncing = false }
        guard !isSynced else { return }
        isSynced = true
        isCursorDirty = false
        cursorDue = now + rules.cursorMilliseconds
        out.append(.write(ServerFrame.syncDone(cursor: cursorText)))
    }

    /// The version of the first row whose settings are queued.
    var queuedSettingsVersion: InboxVersion? {
        for case .settings(let row) in catchUpQueue { return row.version }
        return nil
    }
}
