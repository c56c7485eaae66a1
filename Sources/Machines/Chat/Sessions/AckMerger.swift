import Model
import Vocabulary

/// Collects changes on a user partition that need not be committed at once: devices' positions and versions, and when
/// users were last online. If they are lost, messages are delivered again, but none is lost.
package struct AckMerger: Sendable {
    private var positions: [Key: ConversationPosition] = [:]
    /// Proposed, but not committed yet. Queries already see them.
    private var inFlight: [Key: ConversationPosition]?
    private var versions: [VersionKey: InboxVersion] = [:]
    /// Last-seen times that are not proposed yet. Each user's is proposed at most twice a minute.
    private var seen: [UserID: Timestamp] = [:]
    /// The last-seen times that were proposed within `seenMilliseconds`, and when.
    private var seenProposed: [UserID: (mark: Timestamp, at: Timestamp)] = [:]

    /// Together with the delay of `LazyWrite`, this gets each last-seen time proposed within a minute.
    package static let seenMilliseconds: Int64 = 30_000
    private let batchMax: Int

    private struct Key: Hashable, Comparable, Sendable {
        var user: UserID
        var device: DeviceID
        var conversation: ConversationID

        static func < (a: Key, b: Key) -> Bool {
            (a.user, a.device, a.conversation) < (b.user, b.device, b.conversation)
        }
    }

    private struct VersionKey: Hashable, Sendable {
        var user: UserID
        var device: DeviceID
    }

    /// For each uncommitted batch, in log order: whether it is the batch in `inFlight`.
    private var proposed: [Bool] = []

    package init(sizes: Sizes = .usual) { batchMax = sizes.ackBatch }

    package var isEmpty: Bool { positions.isEmpty && versions.isEmpty && seen.isEmpty && inFlight == nil }

    var hasUnwritten: Bool { !(positions.isEmpty && versions.isEmpty) }
    var hasPositions: Bool { inFlight == nil && hasUnwritten }
    var hasLastSeen: Bool { !seen.isEmpty }

    /// Whether positions are left over that did not fit into the last command.
    var hasLeftoverPositions: Bool { !positions.isEmpty }

    /// Whether a position or version of the user's devices has advanced, and is not proposed yet.
    func hasAdvanced(_ user: UserID) -> Bool {
        positions.keys.contains { $0.user == user }
            || versions.contains { $0.key.user == user && $0.value > .zero }
    }

    package mutating func acknowledge(_ ack: DeviceAck) {
        let key = Key(user: ack.user, device: ack.device, conversation: ack.conversation)
        positions[key] = positions[key]?.merged(with: ack.position) ?? ack.position
    }

    package mutating func recordVersion(_ version: DeviceVersion) {
        let key = VersionKey(user: version.user, device: version.device)
        versions[key] = max(versions[key] ?? .zero, version.version)
    }

    package mutating func recordLastSeen(_ mark: LastSeenMark) {
        seen[mark.user] = max(seen[mark.user] ?? mark.at, mark.at)
    }

    /// When the user was last online, if that is not committed yet.
    package func lastSeen(_ user: UserID) -> Timestamp? { seen[user] ?? seenProposed[user]?.mark }

    /// The device's position, including changes that are not committed yet.
    package func position(
        of device: DeviceID, of user: UserID, in conversation: ConversationID, committed: ConversationPosition
    ) -> ConversationPosition {
        let key = Key(user: user, device: device, conversation: conversation)
        var position = committed
        if let proposed = inFlight?[key] { position = position.merged(with: proposed) }
        if let waiting = positions[key] { position = position.merged(with: waiting) }
        return position
    }

    /// Drops removed devices' acknowledgements, so that a new device of that name cannot inherit them.
    package mutating func forget(_ devices: [DeviceID], of user: UserID) {
        let isGone = { (key: Key) in key.user == user && devices.contains(key.device) }
        positions = positions.filter { !isGone($0.key) }
        inFlight = inFlight?.filter { !isGone($0.key) }
        versions = versions.filter { $0.key.user != user || !devices.contains($0.key.device) }
    }

    /// The positions to propose now. There is only one batch at a time.
    package mutating func takePositions(now: Timestamp) -> Command? {
        var command: Command?
        if hasPositions {
            let keys = positions.keys.sorted()
            let isWhole = keys.count <= batchMax
            let acks = keys.prefix(batchMax).compactMap { key in
                positions[key].map {
                    DeviceAck(
                        user: key.user, device: key.device, conversation: key.conversation, position: $0)
                }
            }
            // A version acknowledges everything before it, so include versions only when no positions are
            // left over.
            let covered = (isWhole ? versions : [:])
                .map { DeviceVersion(user: $0.user, device: $0.device, version: $1) }
                .sorted { ($0.user, $0.device) < ($1.user, $1.device) }
            command = .deviceAcks(DeviceAckBatch(at: now, acks: acks, versions: covered))
            inFlight = positions
            proposed.append(true)
            positions = [:]
            if isWhole {
                versions = [:]
            } else {
                for key in keys.dropFirst(batchMax) {
                    positions[key] = inFlight?.removeValue(forKey: key)
                }
            }
        }
        return command
    }

    /// The users whose last-seen time is to be proposed now.
    package mutating func takeLastSeen(now: Timestamp) -> [LastSeenMark] {
        guard !seen.isEmpty else { return [] }
        seenProposed = seenProposed.filter {
            now.since($0.value.at) < Self.seenMilliseconds
        }
        var due = seen.filter { seenProposed[$0.key] == nil }
        if due.count > batchMax {
            for user in due.keys.sorted().dropFirst(batchMax) { due[user] = nil }
        }
        for (user, mark) in due {
            seen[user] = nil
            seenProposed[user] = (mark, now)
        }
        return due.map { LastSeenMark(user: $0, at: $1) }.sorted { $0.user < $1.user }
    }

    /// Handles the commit of the oldest proposed batch.
    package mutating func committed() {
        if proposed.isEmpty || proposed.removeFirst() { inFlight = nil }
    }

    /// A batch that only marks these devices as used now. It does not wait for the batch in flight.
    mutating func takeUse(of devices: [DeviceID], of user: UserID, now: Timestamp) -> Command {
        proposed.append(false)
        let versions = devices.map { DeviceVersion(user: user, device: $0, version: .zero) }
        return .deviceAcks(DeviceAckBatch(at: now, acks: [], versions: versions))
    }

    /// Requeues the contents of a batch that could not be proposed.
    package mutating func refused(_ batch: DeviceAckBatch) {
        if proposed.popLast() != false { inFlight = nil }
        for ack in batch.acks { acknowledge(ack) }
        for version in batch.versions { recordVersion(version) }
    }
}

extension Sizes {
    /// The most positions or users in one command, so that it fits a frame and a turn (rules H4, H12).
    var ackBatch: Int { size(2_048, tiny: 4...16) }
}
