import Foundation

/// Where a device receives notifications. The cluster must be configured for the provider.
public struct PushRegistration: Sendable {
    /// What a notification reveals.
    public enum Content: String, Codable, Hashable, Sendable {
        /// The sender and the text.
        case full
        /// Only the sender.
        case sender
        /// Nothing; the app is woken to fetch the message.
        case silent
    }

    let fields: JSONObject

    /// Apple's push service.
    ///
    /// - Parameters:
    ///   - deviceToken: The token that the system passes to the app delegate.
    ///   - topic: The app's bundle ID, if it differs from the cluster's default.
    ///   - isSandbox: True for development builds.
    ///   - content: What notifications reveal.
    public static func apns(
        deviceToken: Data, topic: String? = nil, isSandbox: Bool = false, content: Content? = nil
    ) -> Self {
        Self(fields: [
            "provider": "apns", "token": deviceToken.hexadecimal, "topic": topic,
            "environment": isSandbox ? "sandbox" : "production", "content": content,
        ])
    }

    /// Firebase Cloud Messaging.
    public static func fcm(token: String, content: Content? = nil) -> Self {
        Self(fields: ["provider": "fcm", "token": token, "content": content])
    }

    /// Firebase Cloud Messaging, with data messages at high priority, which the app displays itself.
    ///
    /// FCM keeps up to 100 of them for an Android phone that is offline, but only one notification message.
    public static func fcmData(token: String, content: Content? = nil) -> Self {
        Self(fields: ["provider": "fcm", "token": token, "content": content, "data_only": true])
    }

    /// A Web Push subscription, with its keys in base64url.
    public static func webPush(endpoint: String, p256dh: String, auth: String, content: Content? = nil)
        -> Self
    {
        Self(fields: [
            "provider": "webpush", "endpoint": endpoint, "keys": ["p256dh": p256dh, "auth": auth],
            "content": content,
        ])
    }

    /// A URL of your own, which receives notifications signed with `secret`.
    public static func webhook(url: String, secret: String? = nil, content: Content? = nil) -> Self {
        Self(fields: ["provider": "webhook", "url": url, "secret": secret, "content": content])
    }
}
