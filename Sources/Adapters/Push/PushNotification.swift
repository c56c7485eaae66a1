import Vocabulary

/// A notification for one device, the same for every provider.
package struct PushNotification: Hashable, Sendable {
    /// The raw value is the payload's `type`.
    package enum Kind: String, Hashable, Sendable {
        /// A new message, with or without an alert.
        case message
        /// Somebody has reacted to a message of the user.
        case reaction
        /// A call rings, or has stopped ringing.
        case call
        /// The user has read the conversation, so the app should remove its notifications.
        case clear
        /// An operator tests the provider, so there is no message.
        case test
    }
    /// The visible part.
    package struct Alert: Hashable, Sendable {
        package var title: String
        package var body: String

        package init(title: String, body: String) {
            self.title = title
            self.body = body
        }
    }
    package struct Call: Hashable, Sendable {
        package var id: String
        package var caller: UserID
        package var hasVideo: Bool
        /// `ringing`, `missed` or `stopped`.
        package var state: String

        package init(id: String, caller: UserID, hasVideo: Bool, state: String) {
            self.id = id
            self.caller = caller
            self.hasVideo = hasVideo
            self.state = state
        }
    }
    package struct Change: Hashable, Sendable {
        var seq: Seq
        /// `edited` or `deleted`.
        var kind: String

        package init(seq: Seq, kind: String) {
            self.seq = seq
            self.kind = kind
        }
    }
    /// A UUID derived from the device and the message, so that a repeated notification has the same id.
    package var id: String
    package var kind: Kind
    /// `nil` for a clear, and for a device that registered with `"content":"silent"`.
    package var alert: Alert?
    /// The number of unread messages in conversations that are not muted; `nil` leaves the badge as it is.
    package var badge: Int?
    package var conversation: ConversationID
    /// The message that the notification is about. In a clear, the last message that was read.
    package var message: MessageID
    package var seq: Seq
    /// In a reaction: who has reacted, and how, unless that is encrypted or hidden.
    package var reactor: UserID?
    package var emoji: String?
    package var call: Call?
    /// In a clear for a browser: the unread message whose notification is out of date.
    package var change: Change?
    /// Replaces the configured lifetime.
    package var lifetimeSeconds: Int?

    package init(
        id: String, kind: Kind, alert: Alert?, badge: Int?, conversation: ConversationID, message: MessageID,
        seq: Seq
    ) {
        self.id = id
        self.kind = kind
        self.alert = alert
        self.badge = badge
        self.conversation = conversation
        self.message = message
        self.seq = seq
    }
}

/// The address of one device.
package enum PushTarget: Hashable, Sendable {
    /// The device token in hexadecimal. The topic is only needed if the operator has several apps.
    case apns(token: String, topic: String?, isSandbox: Bool = false)
    case fcm(token: String)
    /// The push service's URL and the browser's keys in base64url (RFC 8030 and 8291).
    case webPush(endpoint: String, p256dh: String, auth: String)
    /// A server that the operator chooses. `secret` signs the requests; `nil` uses the configured one.
    case webhook(url: String, secret: String?)

    package var provider: PushProvider {
        switch self {
        case .apns: .apns
        case .fcm: .fcm
        case .webPush: .webpush
        case .webhook: .webhook
        }
    }

    /// False for Safari, which revokes a site's permission after pushes that display nothing.
    package var acceptsClears: Bool {
        guard case .webPush(let endpoint, _, _) = self else { return true }
        return PushOrigin.of(endpoint, allowed: [PushSettings.WebPush.safariHosts]) == nil
    }
}

/// The result of one attempt.
package enum PushOutcome: Hashable, Sendable {
    case delivered
    /// The device no longer exists, so its registration must be removed.
    case dead(String)
    /// Try again. If the provider has named a time, not earlier.
    case retry(String, afterMilliseconds: UInt64?)
    /// Do not try again: the request or this server's credentials are wrong.
    case failed(String)

    /// The provider's explanation if it did not accept the notification.
    package var reason: String? {
        switch self {
        case .delivered: nil
        case .dead(let reason), .retry(let reason, _), .failed(let reason): reason
        }
    }

    /// The label in the metrics.
    package var word: String {
        switch self {
        case .delivered: "delivered"
        case .dead: "dead"
        case .retry: "retry"
        case .failed: "failed"
        }
    }
}
