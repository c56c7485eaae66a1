import Model
import Vocabulary

/// A device's send, retried with the same ID until it gets a final response.
struct SimulatedSend {
    var number: Int
    var id: ClientMessageID
    var recipient: Recipient
    var conversation: ConversationID
    var content: String
    var replyTo: MessageID?
    /// The conversation's highest acknowledged seq when this send began.
    var floor: Seq
    /// The connection of its first attempt.
    var connection: UInt64
    var lastConnection: UInt64 = 0
    var attempts = 0
    var writtenAt: UInt64 = 0
    /// When the second-to-last attempt was written to the socket.
    var earlierWrittenAt: UInt64?
    /// Whether the send must be stored in the order in which it was sent (G5). Without `follows`, that is
    /// true only if its only refusals were `overloaded`, and each retry came in time.
    var keepsPlace = true
    /// The earliest time for the next attempt.
    var retryAt: UInt64?
    /// When the device was to repeat it after its latest `rate_limited`.
    var rateLimitedUntil: UInt64 = 0
}

struct SimulatedHistory {
    var conversation: ConversationID
    var before: UInt64?
    var floor: Seq
    /// The number of deletions that were acknowledged before the request.
    var deletions: Int
}

struct DeviceCall {
    enum What {
        case list
        case pins(ConversationID)
        case group(GroupRequest)
        case privacy(PrivacyChange)
        case change(MessageChangeRequest, seq: Seq, in: ConversationID)
        case row(ConversationID, RowSettingsChange)
        /// `after` is set for a read of the encryption log.
        case encryption(ConversationID, after: UInt64?)
        case registerPush
        case erase
        case signUp
        /// Uses the refresh token with this number.
        case refresh(UInt64)

        var isPush: Bool {
            if case .registerPush = self { true } else { false }
        }
    }
    var what: What
    var floor: Seq
    var since: UInt64
}

/// The socket between a device and a node.
struct DeviceConnection {
    let device: Int
    /// The process at the other end: its node and boot.
    let node: Int
    let boot: Int
    /// A cut connection drops all frames.
    var isCut = false
    var lastUp: UInt64 = 0
    var lastDown: UInt64 = 0
    var transport = DeviceTransport.webSocket
}

/// One device's connection and pending requests.
struct SimulatedDevice {
    let number: Int
    let viewer: ChatChecker.Viewer
    var random: SeededGenerator
    var connection: UInt64?
    var isWelcome = false
    var isSynced = false
    var wasSynced = false
    var lastReceivedAt: UInt64 = 0
    var pingedAt: UInt64 = 0
    /// When the device last had a caught-up connection. The liveness phase uses this and `nextHosts`.
    var syncedAt: UInt64 = 0
    var nextHosts: [Int] = []
    var reconnectAt: UInt64 = 0
    var cursor: String?
    var sends: [SimulatedSend] = []
    /// The last connection on which the device abandoned a send after an overload. The order of that
    /// connection's sends is not guaranteed.
    var gaveUpOn: UInt64?
    var calls: [UInt64: DeviceCall] = [:]
    var histories: [String: SimulatedHistory] = [:]
    /// Receipts that wait for their `ok`, by ref.
    var receipts: [String: (conversation: ConversationID, seq: UInt64, isRead: Bool)] = [:]
    var sent = 0
    var refs = 0
    /// Recently acknowledged sends, used to check that pipelined sends were stored in order.
    var pipeline: [ConversationID: [(connection: UInt64, number: Int, floor: Seq, seq: Seq)]] = [:]
    var delivered: [ConversationID: UInt64] = [:]
    var read: [ConversationID: UInt64] = [:]
    /// The device does not read its socket until this time.
    var stalledUntil: UInt64?
    var rows: [InboxRow]?
    /// Each conversation's pinned messages, from the latest response.
    var pins: [ConversationID: Set<MessageID>] = [:]
    /// Recently stored sends. Reusing one of their IDs with another payload must be refused.
    var stored: [(id: ClientMessageID, recipient: Recipient)] = []
    var mismatches: Set<String> = []
    /// The encryption state of groups as it was last read.
    var encryption: [ConversationID: EncryptionPage] = [:]
    var lastMessage: [ConversationID: (seq: UInt64, id: String)] = [:]

    var isRegistered = false
    var account = SimulatedAccount()
    var voice = SimulatedCalls()
    var isGone = false
    /// Set while the device catches up by long polling or with event streams.
    var fallback: FallbackCatchUp?

    var isIdle: Bool { sends.isEmpty && calls.isEmpty && receipts.isEmpty }

    mutating func ref() -> String {
        refs += 1
        return "r\(refs)"
    }

    /// Drops the connection's state. Only sends are retried on the next connection.
    mutating func disconnected(at now: UInt64, pause: UInt64) {
        connection = nil
        isWelcome = false
        isSynced = false
        stalledUntil = nil
        histories = [:]
        receipts = [:]
        calls = [:]
        mismatches = []
        reconnectAt = now + pause
    }
}

/// The users and devices of one simulation, and the features that they use.
struct ChatPlan {
    var users: [UserID] = []
    var devices: [(user: UserID, device: DeviceID, isLate: Bool)] = []
    /// The mean time between two actions of a device, in milliseconds.
    var pace: UInt64 = 300
    /// The percentage of a device's actions that are of each kind.
    var disconnects = 0.0
    var stalls = 0.0
    var groupChanges = 0.0
    var privacyChanges = 0.0
    var rowChanges = 0.0
    /// Devices register for push notifications, and some go offline permanently.
    var wakesDevices = false
    var types = false
    /// Randomness for presence subscriptions; `nil` in runs without them.
    var presence: SeededGenerator?
    /// Some sessions end without notifying their leaders.
    var losesCloses = false
    /// Randomness for devices that sign up and refresh their tokens; `nil` in runs without them.
    var accounts: SeededGenerator?
    /// Randomness for sign-ups through gateways, and for bots; `nil` in runs without them.
    var signUps: SeededGenerator?
    var bots: SeededGenerator?
    /// Randomness for users who share push tokens; `nil` in runs where no registration claims its token.
    var sharedPhones: SeededGenerator?
    /// The retention period in milliseconds; zero keeps messages forever.
    var retention: UInt64 = 0
    /// Randomness for an operator who imports people and sets up a group; `nil` in runs without one.
    var provisioning: SeededGenerator?
    /// The retention of the operator's group in milliseconds, at most `retention`; zero uses the cluster's.
    var groupRetention: UInt64 = 0
    var hasRetention: Bool { retention > 0 || groupRetention > 0 }
    /// Every third message disappears after a few seconds.
    var hasTimers = false
    /// One user erases their account.
    var erasesAccounts = false
    /// The erased user's imported messages stay in their groups.
    var keepsImports = false
    var hasIndexes = false
    /// How long an operation waits for its leader.
    var holdMilliseconds = Limits().sendHoldMilliseconds
    /// Devices create invite links and join with them.
    var usesLinks = false
    /// Leaders send outgoing events to an unreliable receiver.
    var sendsEvents = false
    /// The backend also gets edits, deletions, reactions and reads.
    var sendsChanges = false
    /// Devices commit and send in encrypted groups.
    var encrypts = false
    /// Messages are edited, deleted, reacted and replied to.
    var changesMessages = false
    /// Messages have extras, and devices vote on them, close the votes and star them.
    var annotates = false
    var makesCalls = false
    /// Fan-out for larger groups carries a membership epoch instead of the member list.
    var directMax = 100
    var missedRowsMax = 4
    var sizes = Sizes.usual
    /// Randomness for catching up without a WebSocket; `nil` in runs that use only those.
    var fallbacks: SeededGenerator?
    /// `nil` in runs with the usual rate limits, which devices do not reach.
    var rates: SendRates?

    var limits: Limits {
        var limits = Limits()
        limits.fanoutDirectMax = directMax
        limits.missedRowsMax = missedRowsMax
        limits.sendHoldMilliseconds = holdMilliseconds
        limits.retentionMilliseconds = retention
        limits.botTurnsMax = BotLedger.turnsMax
        limits.sizes = sizes
        rates?.apply(to: &limits)
        return limits
    }

    init() {}

    init(_ random: inout SeededGenerator) {
        pace = UInt64.random(in: 150...600, using: &random)
        disconnects = Double.random(in: 0...8, using: &random)
        stalls = random.chance(percent: 40) ? Double.random(in: 0...3, using: &random) : 0
        directMax = [1, 2, 100].randomElement(using: &random) ?? 100
        groupChanges = Double.random(in: 2...15, using: &random)
        for number in 0..<Int.random(in: 2...5, using: &random) {
            let user = UserID(unchecked: "person\(number)")
            users.append(user)
            for device in 0..<Int.random(in: 1...3, using: &random) {
                devices.append(
                    (user, DeviceID(unchecked: "device\(device)"), device > 0 && random.chance(percent: 15)))
            }
        }
    }
}
