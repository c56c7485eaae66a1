/// All limits that a client or operator can run into, with their defaults.
package struct Limits: Hashable, Sendable {
    /// Characters (Unicode scalars) of a text message.
    package var textScalarsMax = 65_536
    /// Bytes of a frame or request body.
    package var frameBytesMax = 1_000_000
    /// Bytes of a reference message's metadata (image, video, audio, file, location, contact, custom).
    package var metadataBytesMax = 16_384
    package var groupMembersMax = 1_024
    package var groupNameBytesMax = 256
    package var groupDescriptionBytesMax = 2_048
    package var devicesMax = 10
    package var deviceNameBytesMax = 128
    /// Messages in one page of history, and the default.
    package var historyPageMax = 100
    package var historyPageDefault = 50
    /// The most users in one presence query.
    package var presenceQueryMax = 100
    package var presenceSubscriptionsMax = 200
    /// Sessions that watch one user's presence. Further ones get the current state, but no updates.
    package var presenceWatchersMax = 10_000
    package var blocksMax = 10_000
    package var mentionsMax = 256
    /// Requests in flight on one connection. At this limit, its socket is no longer read. A page of history
    /// counts as a quarter of the limit.
    package var sendsInFlightMax = 64
    /// Proposals and bytes waiting in one partition; more is `overloaded`.
    package var proposalsMax = 4_096
    package var proposalBytesMax = 8 << 20
    /// Bytes waiting for one peer.
    package var peerQueueBytesMax = 16 << 20
    /// Token bucket of sends, per user: burst, and per second.
    package var sendBurst = 60
    package var sendRatePerSecond = 20
    /// Token bucket of sends to one group, of all its members together.
    package var groupSendBurst = 200
    package var groupSendRatePerSecond = 100
    /// Consecutive bot replies in one conversation without a message from a person. Zero allows loops.
    package var botTurnsMax = 20
    /// Token bucket of all other frames, per connection.
    package var frameBurst = 1_000
    package var frameRatePerSecond = 500
    /// A client's heartbeat interval. After `presenceMilliseconds` of silence it is offline, and after
    /// `silenceMilliseconds` its connection is closed.
    package var heartbeatMilliseconds: UInt64 = 10_000
    package var presenceMilliseconds: UInt64 = 30_000
    package var silenceMilliseconds: UInt64 = 60_000
    /// How long a node holds a send while its partition has no leader.
    package var sendHoldMilliseconds: UInt64 = 10_000
    /// How long a drain waits for clients.
    package var drainMilliseconds: UInt64 = 60_000
    /// The most client connections. Zero: as many as the descriptor limit leaves after storage and peers.
    package var connectionsMax = 0
    /// Connections that have not shown a valid token yet; when there are more, the oldest is closed.
    package var strangersMax = 4_096
    /// Connections of one address. This host and trusted proxies have no limit.
    package var connectionsPerAddressMax = 2_048
    /// Bytes of a request's first line and headers.
    package var headerBytesMax = 16_384
    /// The time in which a connection must show a valid token.
    package var strangerMilliseconds: UInt64 = 10_000
    /// The lowest rate at which request bodies must arrive and responses must be read.
    package var bodyBytesPerSecondMin = 4_096
    /// REST requests in flight for one user.
    package var userRequestsMax = 128
    /// Bytes of large request bodies and unread responses, per user and in total.
    package var userBytesInFlightMax = 8 << 20
    package var clientBytesInFlightMax = 32 << 20
    /// Changed conversations that a session receives at once. It requests the rest.
    package var missedRowsMax = 1_000
    /// Up to this many members, a group's fan-out lists its recipients.
    package var fanoutDirectMax = 100
    /// Milliseconds without use after which an actor is evicted.
    package var actorIdleMilliseconds: UInt64 = 30_000

    /// How long a sender may edit a message, and delete it for everyone.
    package var editWindowMilliseconds: UInt64 = 15 * 60_000
    package var deleteWindowMilliseconds: UInt64 = 60 * 3_600_000
    /// The longest `expires_in_ms` of a message.
    package var expiryMillisecondsMax: UInt64 = 90 * 86_400_000
    /// How long messages are kept. Zero means forever.
    package var retentionMilliseconds: UInt64 = 0
    package var reactionBytesMax = 64

    /// Bytes of one uploaded file, and of all files of one user.
    package var mediaBytesMax = 100 << 20
    package var mediaBytesPerUser = 2 << 30
    package var mediaPerMessageMax = 10

    /// No setting changes these; only tests and the simulation do.
    package var sizes = Sizes.usual

    package init() {}
}
