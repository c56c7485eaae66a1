import Vocabulary

/// The state of the link to a peer at one moment, from the transport and gossip.
package struct LinkStatus: Sendable {
    package var bootEpoch: UInt32 = 0
    /// This node's connection to the peer is open.
    package var isSending = false
    /// The peer's connection to this node is open.
    package var isReceiving = false
    /// How often this node's connection has opened.
    package var connections: UInt64 = 0
    package var isUDPFailing = false
    package var isDNSFailing = false

    package init() {}

    package var isUp: Bool { isSending && isReceiving }
}

/// The recent history of the link to one process of a peer. Outages are counted in rounds, so that this node's own
/// pauses do not add to them.
struct LinkMeter: Sendable {
    /// The rounds after which a link that is down counts as broken. That is longer than a reconnect takes,
    /// and a new process also has to find its peers first.
    private static let brokenRounds = (usual: 6, starting: 15)
    private static let unstableBreaks = 3
    private static let unstableMilliseconds: UInt64 = 20_000

    private(set) var state = LinkStatus()
    var roundTrips = DelayGauge()
    var lastHeartbeat = Tick.zero
    private var wasUp = false
    private var roundsDown = 0
    private var breaks: [Tick] = []

    var isBroken: Bool { roundsDown >= (wasUp ? Self.brokenRounds.usual : Self.brokenRounds.starting) }
    var isUnstable: Bool { breaks.count >= Self.unstableBreaks }

    mutating func update(_ new: LinkStatus, now: Tick) {
        if new.bootEpoch != state.bootEpoch { self = LinkMeter() }
        if wasUp, state.isSending, !new.isSending || new.connections != state.connections {
            breaks.append(now)
        }
        breaks.removeAll { now.since($0) > Self.unstableMilliseconds }
        state = new
        wasUp = wasUp || new.isUp
        roundsDown = new.isUp ? 0 : roundsDown + 1
        if isBroken { roundTrips = DelayGauge() }
    }
}
