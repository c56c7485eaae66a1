import Foundation
import Vocabulary

/// The operator's backend, which receives the events of every conversation.
package struct EventsSection: Hashable, Sendable {
    package var url: WebAddress
    package var secretFile: String
    /// Certificate authorities in PEM, trusted in addition to the system's.
    package var caFile: String?
    package var types = EventTypes.standard

    static let keys = ["events.url", "events.secret_file", "events.ca_file", "events.types"]

    /// `nil` if `events.url` is not set.
    init?(from reader: inout ConfigurationReader) {
        let (text, secretFile) = (reader.text("events.url"), reader.path("events.secret_file"))
        let (caFile, names) = (reader.path("events.ca_file"), reader.texts("events.types"))
        guard let text else {
            if secretFile != nil || caFile != nil || !names.isEmpty {
                reader.refuse("events.url", "is required with the other keys of events")
            }
            return nil
        }
        // The error does not quote the URL, whose path or query may be a secret.
        guard let url = WebAddress(text) else {
            reader.refuse("events.url", "is not an http:// or https:// URL without a user name")
            return nil
        }
        guard let secretFile else {
            reader.refuse("events.secret_file", "is required: events are signed with this secret")
            return nil
        }
        if !url.isEncrypted, !url.server.isLoopback, reader.flag("insecure") != true {
            reader.refuse(
                "events.url",
                "must use https, or anyone on the network could read all messages; insecure: true allows http"
            )
        }
        if let types = EventTypes(names: names) {
            self.types = types
        } else if !names.isEmpty {
            reader.refuse("events.types", "must list \(EventTypes.expectation)")
        }
        (self.url, self.secretFile, self.caFile) = (url, secretFile, caFile)
    }
}

/// The contents of the files of the events section.
package struct EventSecrets: Sendable {
    /// Each event is signed with every key, so that the secret can be rotated.
    package var keys: [[UInt8]]
    package var trustedCertificates: String?

    private static let prefix = "whsec_"
    private static let keysMax = 4
    static let expectation =
        "expected 1 to \(keysMax) secrets, each \(prefix) and 16 to 256 bytes in base64; create one with: "
        + "echo whsec_$(openssl rand -base64 32)"

    /// Decodes secrets as the Standard Webhooks libraries do: the prefix is optional, and the rest is base64. White space
    /// is ignored, because `base64` wraps long lines. `nil` unless the text meets `expectation`.
    init?(_ text: String, trustedCertificates: String?) {
        let secrets = text.filter { !$0.isWhitespace }.split(separator: Self.prefix)
        keys = secrets.compactMap { secret in
            let digits = secret.prefix { $0 != "=" }
            guard secret.dropFirst(digits.count).allSatisfy({ $0 == "=" }) else { return nil }
            let padded = digits + String(repeating: "=", count: -digits.utf8.count & 3)
            return Data(base64Encoded: String(padded)).map { Array($0) }
        }
        guard keys.count == secrets.count, (1...Self.keysMax).contains(keys.count),
            keys.allSatisfy({ (16...256).contains($0.count) })
        else { return nil }
        self.trustedCertificates = trustedCertificates
    }
}
