import Codec
import Vocabulary

/// One connection of one device, unique across nodes and restarts.
package struct SessionKey: Hashable, Sendable, Comparable {
    package var node: NodeID
    /// Assigned by the node that holds the socket: its boot epoch in the upper bits, a counter in the lower ones.
    package var number: UInt64
    package init(node: NodeID, number: UInt64) {
        self.node = node
        self.number = number
    }
    package static func < (a: Self, b: Self) -> Bool { (a.node, a.number) < (b.node, b.number) }
}

/// A device's position in all its conversations. Clients get it as opaque base64url text.
package struct SyncCursor: Hashable, Sendable {
    package struct Mark: Hashable, Sendable {
        package var conversation: ConversationID
        package var position: ConversationPosition
        package init(conversation: ConversationID, position: ConversationPosition) {
            self.conversation = conversation
            self.position = position
        }
    }

    /// The beginning of a catch-up that has not finished. Rows after the cursor's version can hold older
    /// changes that the device is missing.
    package struct Start: Hashable, Sendable {
        /// The device has the settings of all conversations up to this version.
        package var version: InboxVersion
        /// Whether the catch-up began at a cursor's position instead of the device's stored one.
        package var isResumed: Bool
        /// The device has been told what it must discard because of this restore.
        package var restore: RestoreNumber
        package init(version: InboxVersion, isResumed: Bool, restore: RestoreNumber) {
            self.version = version
            self.isResumed = isResumed
            self.restore = restore
        }

        /// `isResumed` for a cluster with this restore number. A catch-up that a restore has interrupted
        /// counts as resumed, because the device has discarded messages.
        package func isResumed(after latest: RestoreNumber) -> Bool { isResumed || restore < latest }

        /// The version to go back to, if a restore has interrupted the catch-up. Rows that had not had their turn
        /// may have an older version again, which the cursor has passed.
        package func rewound(after latest: RestoreNumber) -> InboxVersion? {
            guard restore < latest else { return nil }
            return isResumed ? version : InboxVersion.zero
        }
    }

    /// Except for `marks`, the device is up to date with the inbox rows up to this version.
    package var version: InboxVersion
    /// The device's positions in specific conversations. All others use the position stored on the server.
    package var marks: [Mark]
    /// Set only during a catch-up, and only from `FeatureLevel.boundedWork`.
    package var start: Start?
    package init(version: InboxVersion, marks: [Mark], start: Start? = nil) {
        self.version = version
        self.marks = marks
        self.start = start
    }
}

/// Registers a session with the leader of its user's partition, and asks for changes that the device has missed.
package struct OpenSession: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID
    package var session: SessionKey
    /// `nil`: continue from the positions that the server has stored for the device.
    package var cursor: SyncCursor?
    /// True if the session was registered before, but the leader has changed or forgotten it. It then replaces no
    /// other session of the device.
    package var isRenewal: Bool
    /// Sessions in the background do not count as online.
    package var foreground: Bool
    /// When the token was issued, if it is bound to this device. Revoking the device after that ends the session.
    package var boundSince: Timestamp?

    package init(
        user: UserID, device: DeviceID, session: SessionKey, cursor: SyncCursor?, isRenewal: Bool,
        foreground: Bool, boundSince: Timestamp? = nil
    ) {
        self.boundSince = boundSince
        self.user = user
        self.device = device
        self.session = session
        self.cursor = cursor
        self.isRenewal = isRenewal
        self.foreground = foreground
    }
}

/// The session gets all changes from now on. `missed` lists the conversations that it must catch up with first.
package struct SessionOpened: Hashable, Sendable {
    package struct Missed: Hashable, Sendable {
        package var conversation: ConversationID
        package var position: ConversationPosition
        /// The conversation's last position, as far as the inbox knows it.
        package var head: ConversationPosition
        /// The missed changes follow this version of the inbox. Set only if the response `isOrdered`.
        package var since: InboxVersion
        package init(
            conversation: ConversationID, position: ConversationPosition, head: ConversationPosition,
            since: InboxVersion = .zero
        ) {
            self.since = since
            self.conversation = conversation
            self.position = position
            self.head = head
        }
    }
    /// `missed` is complete up to this version of the user's inbox.
    package var version: InboxVersion
    /// In the order of `since`, and then oldest activity first.
    package var missed: [Missed]
    /// The cluster's restore number; `nil` before `FeatureLevel.boundedWork`.
    package var restore: RestoreNumber?
    /// Whether `missed` has versions, so that a cursor can advance after each conversation.
    package var isOrdered: Bool { restore != nil }
    /// Rows whose settings may be new to the device.
    package var settings: [InboxRow]
    /// If the device's cursor predates a restore: the last seq that each conversation has kept.
    package var kept: [Kept] = []

    package struct Kept: Hashable, Sendable {
        package var conversation: ConversationID
        package var through: Seq
        package init(conversation: ConversationID, through: Seq) {
            self.conversation = conversation
            self.through = through
        }
    }

    /// More conversations have changed after `version`. Open the session again with a cursor of that version to get
    /// them.
    package var hasMore: Bool
    package init(
        version: InboxVersion, missed: [Missed], settings: [InboxRow] = [], hasMore: Bool = false
    ) {
        self.version = version
        self.missed = missed
        self.settings = settings
        self.hasMore = hasMore
    }
}

package struct SessionRefresh: Hashable, Sendable {
    package var user: UserID
    package var device: DeviceID
    package var session: SessionKey
    package var foreground: Bool
    package init(user: UserID, device: DeviceID, session: SessionKey, foreground: Bool) {
        self.user = user
        self.device = device
        self.session = session
        self.foreground = foreground
    }
}

extension SessionKey: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(node, number) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(node: reader.read(), number: reader.read())
    }
}

/// Omits `start`, which `Operation` and `CursorText` encode if it is set.
extension SyncCursor: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(version, marks) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(version: reader.read(), marks: reader.read())
    }
}

extension SyncCursor.Start: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(version, isResumed, restore) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(version: reader.read(), isResumed: reader.read(), restore: reader.read())
    }
}

extension SyncCursor.Mark: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, position) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(conversation: reader.read(), position: reader.read())
    }
}

extension OpenSession: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(user, device, session, cursor)
        writer.write(isRenewal, foreground, boundSince)
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            user: reader.read(), device: reader.read(), session: reader.read(), cursor: reader.read(),
            isRenewal: reader.read(), foreground: reader.read(), boundSince: reader.read())
    }
}

/// Omits `hasMore`, `kept`, `restore` and each `since`, which `OperationResponse` encodes if they are set.
extension SessionOpened: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(version, missed, settings) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(version: reader.read(), missed: reader.read(), settings: reader.read())
    }
}

extension SessionOpened.Missed: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, position, head) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(conversation: reader.read(), position: reader.read(), head: reader.read())
    }
}

extension SessionOpened.Kept: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, through) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(conversation: reader.read(), through: reader.read())
    }
}

extension SessionRefresh: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, device, session, foreground) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            user: reader.read(), device: reader.read(), session: reader.read(), foreground: reader.read())
    }
}

extension SyncCursor {
    /// False if the cursor has only a restore number. The device then resumes from its stored positions.
    package var hasPosition: Bool {
        !marks.isEmpty || start != nil || version != RestoreNumber(of: version).floor()
    }

    /// The latest restore that the device knows of.
    package var restore: RestoreNumber { max(RestoreNumber(of: version), start?.restore ?? .none) }
}
