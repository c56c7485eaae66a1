import Codec
import Vocabulary

/// How one device is woken by push. Stored with the device on its user's partition.
package struct PushRegistration: Hashable, Sendable {
    /// The destination of a notification. Each case's name is a `provider` of the client protocol.
    package enum Target: Hashable, Sendable {
        /// `topic` is the app's bundle id; `nil` uses the configured one.
        case apns(token: String, topic: String?, isSandbox: Bool)
        /// `isDataOnly` asks for data messages, which the app displays itself.
        case fcm(token: String, isDataOnly: Bool = false)
        /// `p256dh` is an uncompressed P-256 point (65 bytes), `auth` the 16 secret bytes of RFC 8291.
        case webpush(endpoint: String, p256dh: [UInt8], auth: [UInt8])
        /// `secret` signs the requests; `nil` uses the configured one.
        case webhook(url: String, secret: String?)
    }

    /// How much of a message a notification shows; the client protocol uses the raw values.
    package enum Content: String, Hashable, Sendable, CaseIterable { case full, sender, silent }

    package var target: Target
    package var content: Content
    /// When this registration was stored. If a push provider rejects an older one, this one stays.
    package var registeredAt: Timestamp

    package init(target: Target, content: Content, registeredAt: Timestamp) {
        self.target = target
        self.content = content
        self.registeredAt = registeredAt
    }

    package var provider: String {
        switch target {
        case .apns: "apns"
        case .fcm: "fcm"
        case .webpush: "webpush"
        case .webhook: "webhook"
        }
    }

    package var isDataOnly: Bool { if case .fcm(_, true) = target { true } else { false } }
}

extension PushRegistration: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(target, content, registeredAt) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(target: reader.read(), content: reader.read(), registeredAt: reader.read())
    }
}

extension PushRegistration.Content: BinaryCodable {}

extension PushRegistration.Target: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .apns(let token, let topic, let isSandbox): writer.write(tag: 1, token, topic, isSandbox)
        case .fcm(let token, let isDataOnly): writer.write(tag: isDataOnly ? 5 : 2, token)
        case .webpush(let endpoint, let p256dh, let auth): writer.write(tag: 3, endpoint, p256dh, auth)
        case .webhook(let url, let secret): writer.write(tag: 4, url, secret)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 1: self = try .apns(token: reader.read(), topic: reader.read(), isSandbox: reader.read())
        case 2: self = try .fcm(token: reader.read())
        case 3: self = try .webpush(endpoint: reader.read(), p256dh: reader.read(), auth: reader.read())
        case 4: self = try .webhook(url: reader.read(), secret: reader.read())
        case 5: self = try .fcm(token: reader.read(), isDataOnly: true)
        case let tag: throw .unknown(field: "push target", value: UInt64(tag))
        }
    }
}
