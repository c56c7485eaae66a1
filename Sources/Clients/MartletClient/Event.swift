/// What a client receives from the cluster, in order of arrival.
///
/// This enum never gains a case. ``Update`` has typed cases for the frames that arrive here as
/// ``other(type:json:)``.
public enum Event: Hashable, Sendable {
    /// A connection is up. Missed events follow, and then ``caughtUp(cursor:)``.
    case connected(Welcome)
    /// The connection ended. Unless `isFinal`, the client connects again by itself.
    case disconnected(reason: String, isFinal: Bool)
    /// Everything that this device had missed has been delivered. Live events follow.
    case caughtUp(cursor: String)
    /// The position from which `connect(cursor:)` resumes. Keep the last one.
    case cursor(String)
    /// A message for this user, once, in the order of its conversation.
    case message(Message)
    /// Someone has received or read everything up to `seq`.
    case receipt(Receipt)
    /// A subscribed user came online or left.
    case presence(Presence)
    /// A member started or stopped typing.
    case typing(Typing)
    /// The cluster was restored from a backup. Discard the conversation's messages above `upToSeq`, because
    /// new messages will reuse their seqs.
    case restored(conversationID: String, upToSeq: UInt64)
    /// A group's members, roles, name or settings changed. The change has a seq, like a message.
    case group(GroupChange)
    /// An edit, deletion or reaction, a change of a conversation's settings, or a frame that this client does
    /// not know. `json` is the unparsed frame.
    case other(type: String, json: String)
    /// The server refused something that was not a `send`.
    case refused(Refusal)
}

/// The server's first frame on a connection.
public struct Welcome: Hashable, Sendable {
    /// The user whom the token names.
    public var userID: String
    /// This device.
    public var deviceID: String
    /// The node that accepted the connection.
    public var nodeID: String
    /// Identifies this connection.
    public var sessionID: String
    /// Milliseconds between the pings that the server asks for.
    public var heartbeatMilliseconds: Int
    /// Milliseconds since 1970.
    public var serverTime: Int64
    /// The addresses to try if this node fails.
    public var nodes: [String]
    /// Changes when the cluster is restored from a backup.
    public var clusterID: String?
    /// Whether the connection accepts `confirm` frames.
    var acceptsConfirm = false

    /// Creates a value from its parts.
    public init(
        userID: String, deviceID: String, nodeID: String, sessionID: String, heartbeatMilliseconds: Int,
        serverTime: Int64, nodes: [String] = []
    ) {
        self.userID = userID
        self.deviceID = deviceID
        self.nodeID = nodeID
        self.sessionID = sessionID
        self.heartbeatMilliseconds = heartbeatMilliseconds
        self.serverTime = serverTime
        self.nodes = nodes
    }
}

/// A change to a group, as JSON. ``GroupEvent`` is its typed form.
public struct GroupChange: Hashable, Sendable {
    /// The group that changed.
    public var groupID: String
    /// `created`, `added`, `renamed`, ... as the server names it.
    public var event: String
    /// The position of the change in the conversation.
    public var seq: UInt64
    /// The whole frame.
    public var json: String

    /// Creates a value from its parts.
    public init(groupID: String, event: String, seq: UInt64, json: String) {
        self.groupID = groupID
        self.event = event
        self.seq = seq
        self.json = json
    }
}
