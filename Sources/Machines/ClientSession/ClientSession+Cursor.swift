import ClientProtocol
import Model
import Vocabulary

/// Builds and writes the cursor from which the device's next connection resumes.
extension ClientSession {
    /// The cursor for the client's next connection. It covers what has been written to the device so far.
    package var cursorText: String { CursorText.text(cursor) }

    /// The device's position: everything that was written to it, even if it has not acknowledged it yet.
    var cursor: SyncCursor {
        let version = cursorVersion
        var start = start
        // Settings may be held from before the catch-up began.
        if let began = start?.version { start?.version = min(began, version) }
        return SyncCursor(version: version, marks: marks(at: version), start: start)
    }

    /// The version before the first change that the device is missing.
    ///
    /// During a catch-up, it also passes the conversations that are being read, and marks stand for them.
    /// Otherwise a long conversation would hold it back while more short ones finish than a cursor has marks.
    var cursorVersion: InboxVersion {
        if Mutant.plants(.versionAhead) { return max(version, nextVersion) }
        if Mutant.plants(.versionWaitsForAllChats), !isSynced { return openingVersion }
        var limit = min(version, queuedSettingsVersion?.previous ?? version)
        for conversation in heldSettings.keys {
            limit = min(limit, settingsVersions[conversation]?.previous ?? limit)
        }
        var passed: [InboxVersion] = []
        for gap in gaps.values {
            if start != nil, gap.isStarted { passed.append(gap.since) } else { limit = min(limit, gap.since) }
        }
        let room = rules.limits.sizes.unfinishedMarks
        if passed.count > room { limit = min(limit, passed.sorted()[room]) }
        return max(limit, openingVersion)
    }

    /// The marks of a cursor with this version. The device would miss messages without those that are
    /// required. Without one of the others, it may only get messages twice.
    private func marks(at version: InboxVersion) -> [SyncCursor.Mark] {
        let sizes = rules.limits.sizes
        // Until the leader responds, any mark of the first cursor may be an unfinished conversation.
        let required =
            wasOpened
            ? Set(gaps.filter { $0.value.since < version }.keys)
            : Set(openingCursor?.marks.map(\.conversation) ?? [])
        var marks: [(mark: SyncCursor.Mark, rowVersion: InboxVersion)] = []
        for (id, feed) in feeds where feed.needsMark || feed.isPositioned && required.contains(id) {
            marks.append((SyncCursor.Mark(conversation: id, position: feed.written), feed.rowVersion))
        }
        if Mutant.plants(.cursorAhead) {
            marks = feeds.map { (SyncCursor.Mark(conversation: $0.key, position: $0.value.target), .zero) }
        }
        // The longest conversations come first, because they are the most expensive to repeat.
        marks.sort {
            ($1.mark.position.seq, $0.mark.conversation) < ($0.mark.position.seq, $1.mark.conversation)
        }
        guard marks.count > sizes.cursorMarks else { return marks.map(\.mark) }
        let others = marks.filter { !required.contains($0.mark.conversation) }
        let latest = others.filter { $0.rowVersion > .zero }
            .sorted { ($1.rowVersion, $0.mark.conversation) < ($0.rowVersion, $1.mark.conversation) }
            .prefix(sizes.recentMarks)
        let recent = Set(latest.map(\.mark.conversation))
        var ranked = marks.filter { required.contains($0.mark.conversation) }
        ranked += latest
        ranked += others.filter { !recent.contains($0.mark.conversation) }
        return ranked.prefix(sizes.cursorMarks).map(\.mark)
    }

    mutating func writeCursor(now: Tick, out: inout [SessionDirective]) {
        guard isCursorDirty, cursorDue <= now, isSynced, unwritableSince == nil, !isClosed else { return }
        let cursor = cursor
        isCursorDirty = false
        // Large cursors are written less often, to keep them below about 5 KB/s.
        cursorDue = now + max(rules.cursorMilliseconds, UInt64(cursor.marks.count) * 5)
        out.append(.write(ServerFrame.cursor(CursorText.text(cursor))))
    }

    /// Writes a cursor after about every page of the first catch-up, so that a broken connection resumes there.
    mutating func writeCatchUpCursor(out: inout [SessionDirective]) {
        // Building a cursor visits every feed, so a session with thousands does it less often.
        guard !isSynced, start != nil, framesSinceCursor >= max(rules.pageLimit, feeds.count / 16) else {
            return
        }
        framesSinceCursor = 0
        out.append(.write(ServerFrame.cursor(cursorText)))
    }
}
