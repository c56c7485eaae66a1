/// The contents of the files that a configuration names. Never printed, never part of the configuration itself.
package struct NodeSecrets: Sendable, CustomStringConvertible {
    /// The HS256 keys: each secret that the file lists, then the whole file as one key (see `SecretList`).
    package var hs256Secrets: [[UInt8]] = []
    package var jwks: [UInt8]?
    package var jwksCertificates: [UInt8]?
    /// The raw file, which `Sealing` parses.
    package var gossipKeyFile: [UInt8]?
    package var adminToken: String?
    package var oidcClientSecret: String?
    package var oidcCertificates: [UInt8]?
    package var push = PushSecrets()
    package var events: EventSecrets?
    package var logo: Logo?
    package var turnSecret: [UInt8]?
    /// Warnings about files that work, but perhaps not as the operator expects.
    package var warnings: [String] = []

    package var description: String { "node secrets (hidden)" }
}

/// The contents of the files of the push section; `nil` for those that are not set.
package struct PushSecrets: Sendable {
    package var apnsKey: String?
    package var fcmAccount: String?
    package var webPushKey: String?
    package var webhookSecret: [UInt8]?
    package var trustedCertificates: String?
}

extension NodeConfiguration {
    /// An HS256 key must be at least as long as its hash (RFC 7518, section 3.2).
    package static let hs256SecretBytesMin = 32

    /// Reads the files that the configuration names, except those of `tls`.
    ///
    /// - Throws: every file that is missing, unreadable, empty or too short.
    package func secrets() throws(ConfigurationFailure) -> NodeSecrets {
        var files = SecretFiles(source: file ?? "configuration")
        var secrets = NodeSecrets()
        files.readTokenSecrets(auth.hs256SecretFile, into: &secrets)
        secrets.jwks = files.text(auth.jwksFile, "auth.jwks_file").map { Array($0.utf8) }
        secrets.jwksCertificates = files.text(auth.jwksCAFile, "auth.jwks_ca_file").map { Array($0.utf8) }
        secrets.oidcClientSecret = files.text(
            accounts.oidc?.clientSecretFile, "accounts.oidc.client_secret_file")
        secrets.oidcCertificates = files.text(accounts.oidc?.caFile, "accounts.oidc.ca_file").map {
            Array($0.utf8)
        }
        // A file of exactly 32 bytes is the raw key.
        secrets.gossipKeyFile = files.bytes(cluster.gossipKeyFile, "cluster.gossip_key_file")
            .map { $0.count == 32 ? $0 : TextFile.utf8($0) }
        secrets.adminToken = files.token(adminTokenFile, "admin.token_file", atLeast: 16)
        secrets.turnSecret = files.secret(calls.turnSecretFile, "calls.turn_secret_file", atLeast: 16)
        secrets.push = PushSecrets(
            apnsKey: files.text(push.apns?.keyFile, "push.apns.key_file"),
            fcmAccount: files.text(push.fcm?.serviceAccountFile, "push.fcm.service_account_file"),
            webPushKey: files.text(push.webPush?.keyFile, "push.webpush.key_file"),
            webhookSecret: files.secret(push.webhook?.secretFile, "push.webhook.secret_file", atLeast: 16),
            trustedCertificates: files.text(push.caFile, "push.ca_file"))
        secrets.events = events.flatMap { files.secrets(of: $0) }
        secrets.logo = files.logo(server.logoFile, "server.logo_file")
        if case .file(let path, let profile)? = media?.bucket.credentials {
            files.checkCredentials(path, profile)
        }
        guard files.problems.isEmpty else { throw ConfigurationFailure(files.problems) }
        return secrets
    }
}

/// Reads secret files, and collects their problems.
private struct SecretFiles {
    let source: String
    var problems: [ConfigurationProblem] = []

    mutating func bytes(_ path: String?, _ key: String) -> [UInt8]? {
        guard let path else { return nil }
        do { return try TextFile.contents(of: path) } catch {
            refuse(path, key, error.description)
            return nil
        }
    }

    /// Reads a PEM or JSON file, and converts its line endings to LF.
    mutating func text(_ path: String?, _ key: String) -> String? {
        guard let path, let bytes = bytes(path, key) else { return nil }
        let text = String(decoding: TextFile.secret(bytes), as: UTF8.self)
        if text.isEmpty { refuse(path, key, "the file is empty") }
        return text.split(whereSeparator: { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }).joined(
            separator: "\n")
    }

    mutating func secret(_ path: String?, _ key: String, atLeast count: Int) -> [UInt8]? {
        guard let path, let bytes = bytes(path, key) else { return nil }
        return secret(in: bytes, path, key, atLeast: count)
    }

    mutating func readTokenSecrets(_ path: String?, into secrets: inout NodeSecrets) {
        let key = "auth.hs256_secret_file"
        guard let path, let bytes = bytes(path, key) else { return }
        let list = SecretList(bytes)
        secrets.hs256Secrets =
            list.listed + list.alternatives
            + [secret(in: bytes, path, key, atLeast: NodeConfiguration.hs256SecretBytesMin)]
        guard let doubt = list.reasonNotList else { return }
        secrets.warnings.append(
            "\(key): all lines of \(path) count as one secret, because \(doubt). For a list, put each secret "
                + "on a line of its own, or write it as base64:ENCODED")
    }

    private mutating func secret(in bytes: [UInt8], _ path: String, _ key: String, atLeast count: Int)
        -> [UInt8]
    {
        let secret = TextFile.secret(bytes)
        if secret.count < count {
            refuse(
                path, key,
                "the secret has \(secret.count) bytes but needs at least \(count); create one with: openssl rand -hex 32"
            )
        }
        return secret
    }

    /// A secret that is sent in an HTTP header.
    mutating func token(_ path: String?, _ key: String, atLeast count: Int) -> String? {
        guard let path, let secret = secret(path, key, atLeast: count) else { return nil }
        if secret.contains(where: { $0 < 0x20 && $0 != UInt8(ascii: "\t") }) {
            refuse(path, key, "the token must be one line of text, because it is sent in an HTTP header")
        }
        return String(decoding: secret, as: UTF8.self)
    }

    mutating func logo(_ path: String?, _ key: String) -> Logo? {
        guard let path, let bytes = bytes(path, key) else { return nil }
        guard bytes.count <= Logo.bytesMax else {
            refuse(path, key, "the file has more than \(Logo.bytesMax) bytes; 512 by 512 pixels are enough")
            return nil
        }
        let logo = Logo(bytes)
        if logo == nil { refuse(path, key, "the file is not a PNG, JPEG, GIF, WebP or SVG picture") }
        return logo
    }

    mutating func secrets(of events: EventsSection) -> EventSecrets? {
        let certificates = text(events.caFile, "events.ca_file")
        guard let text = text(events.secretFile, "events.secret_file"), !text.isEmpty else { return nil }
        let secrets = EventSecrets(text, trustedCertificates: certificates)
        if secrets == nil { refuse(events.secretFile, "events.secret_file", EventSecrets.expectation) }
        return secrets
    }

    mutating func checkCredentials(_ path: String, _ profile: String) {
        do { _ = try BucketCredentials(file: path, profile: profile) } catch {
            refuse(path, "media.s3.credentials_file", error.description)
        }
    }

    private mutating func refuse(_ path: String, _ key: String, _ reason: String) {
        problems.append(ConfigurationProblem(source: source, key: key, reason: "\(path): \(reason)"))
    }
}
