import Foundation
import Vocabulary

extension NodeConfiguration {
    /// Reads and validates a configuration. It does not open the files that settings name; see `secrets()`.
    ///
    /// - Parameters:
    ///   - file: a YAML file; paths in it are relative to its directory.
    ///   - environment: `MARTLET_` + the key in capitals with `_` for `.`; commas separate list elements.
    ///   - flags: values by key. They override the environment, which overrides the file.
    /// - Throws: all problems, each with its source, key and reason.
    package static func load(
        file: String?, environment: [String: String] = [:], flags: [String: String] = [:]
    ) throws(ConfigurationFailure) -> NodeConfiguration {
        var reader = ConfigurationReader(
            try ConfigurationSources(file: file, environment: environment, flags: flags))
        reader.checkKeys()
        let configuration = NodeConfiguration(file: file, from: &reader)
        configuration.checkCombinations(&reader)
        guard reader.problems.isEmpty else { throw ConfigurationFailure(reader.problems) }
        return configuration
    }

    init(file: String?, from reader: inout ConfigurationReader) {
        let listen = Addresses(
            client: reader.address("listen.client") ?? HostPort(host: "127.0.0.1", port: 8410),
            peer: reader.address("listen.peer") ?? HostPort(host: "127.0.0.1", port: 8411),
            admin: reader.address("listen.admin") ?? HostPort(host: "127.0.0.1", port: 8412))
        self.file = file
        self.listen = listen
        let name = reader.name("node.name")
        node = NodeSection(
            name: name ?? "node1", zone: reader.name("node.zone"),
            weight: UInt32(reader.number("node.weight", in: 0...10_000) ?? 100), isNamed: name != nil)
        node.acceptsClients = reader.flag("node.clients") ?? true
        dataDirectory = reader.path("data_dir") ?? ""
        advertise = Addresses(
            client: reader.address("advertise.client") ?? listen.client,
            peer: reader.address("advertise.peer") ?? listen.peer,
            admin: reader.address("advertise.admin") ?? listen.admin)
        clientURL = reader.baseURL("advertise.client_url")
        seeds = reader.addresses("seeds")
        cluster = ClusterSection(
            name: reader.name("cluster.name") ?? "martlet",
            replicationFactor: reader.number("cluster.replication_factor", in: 1...7) ?? 3,
            partitions: reader.number("cluster.partitions", in: 1...65_536) ?? 1_024,
            gossipKeyFile: reader.path("cluster.gossip_key_file"),
            expectNodes: reader.number("cluster.expect_nodes", in: 1...1_000))
        auth = AuthSection(
            hs256SecretFile: reader.path("auth.hs256_secret_file"), jwksFile: reader.path("auth.jwks_file"),
            jwksURL: reader.webAddress("auth.jwks_url"), jwksCAFile: reader.path("auth.jwks_ca_file"),
            audience: reader.text("auth.audience"), issuer: reader.text("auth.issuer"),
            userClaim: reader.text("auth.user_claim") ?? "sub")
        let signUp: AccountsSection.SignUp = reader.choice("accounts.sign_up") ?? .off
        let oidc = OIDCSection(from: &reader)
        accounts = AccountsSection(
            signUp: signUp, hasDirectory: reader.flag("accounts.directory") ?? (signUp != .off || oidc != nil)
        )
        accounts.oidc = oidc
        accounts.passwordMin = reader.number("accounts.password_min", in: 0...128) ?? 0
        // Off by default with single sign-on, because a member's invite link would bypass the identity
        // provider.
        accounts.allowsMemberInvites = reader.flag("accounts.member_invites") ?? (oidc == nil)
        accounts.allowsSelfRename = reader.flag("accounts.self_rename") ?? true
        accounts.allowsSelfErase = reader.flag("accounts.self_erase") ?? true
        hasSearch = reader.flag("search.enabled") ?? true
        encryptsByDefault = reader.flag("encryption.default") ?? false
        tls = TLSSection(
            client: reader.tlsFiles("client"), peer: reader.tlsFiles("peer"),
            admin: reader.tlsFiles("admin"))
        tls.peerAuthorityKey = reader.path("tls.peer.ca_key")
        if tls.peerAuthorityKey != nil, tls.peer == nil {
            reader.refuse("tls.peer.ca_key", "needs tls.peer.cert, tls.peer.key and tls.peer.ca")
        }
        adminTokenFile = reader.path("admin.token_file")
        adminHosts = Set(reader.texts("admin.hosts") + [listen.admin.host, advertise.admin.host])
        limits = Limits()
        for limit in NodeConfigurationKeys.limits {
            if let value = reader.number("limits.\(limit.key)", in: limit.range) { limit.set(&limits, value) }
        }
        trustedProxies = reader.addressRanges("limits.trusted_proxies")
        thresholds = Thresholds(from: &reader)
        caches = CacheSizes(from: &reader)
        push = PushSection(from: &reader)
        events = EventsSection(from: &reader)
        media = MediaSection(from: &reader)
        server = ServerSection(from: &reader)
        calls = CallsSection(from: &reader)
        previews = PreviewsSection(from: &reader)
        log = LogSection(
            level: reader.choice("log.level") ?? .info, format: reader.choice("log.format") ?? .text)
        shards = reader.number("shards", in: 1...256)
        isInsecure = reader.flag("insecure") ?? false
    }
}

extension NodeConfiguration.Thresholds {
    fileprivate init(from reader: inout ConfigurationReader) {
        self.init()
        let bytes = 0...(1 << 50)
        if let value = reader.number("limits.disk_low_bytes", in: bytes) { diskLowBytes = UInt64(value) }
        if let value = reader.number("limits.disk_full_bytes", in: bytes) { diskFullBytes = UInt64(value) }
        if let value = reader.number("limits.backup_age_ms", in: 0...366 * 86_400_000) {
            backupAgeMilliseconds = UInt64(value)
        }
        if let value = reader.number("limits.replace_after_ms", in: 1_000...604_800_000) {
            replaceAfterMilliseconds = UInt64(value)
        }
        if let value = reader.number("limits.move_bytes_per_second", in: 65_536...1 << 40) {
            moveBytesPerSecond = UInt64(value)
        }
        if let value = reader.number("limits.upload_bytes_per_second", in: 65_536...1 << 40) {
            uploadBytesPerSecond = UInt64(value)
        }
        if let value = reader.number("limits.sync_spacing_us", in: 0...20_000) {
            syncSpacingMicroseconds = UInt64(value)
        }
    }
}

extension ConfigurationReader {
    /// The TLS files of one port; `nil` if none is set. A certificate requires its key, and vice versa.
    fileprivate mutating func tlsFiles(_ port: String) -> NodeConfiguration.TLSFiles? {
        let prefix = "tls.\(port)"
        let (certificate, key, authority) = (
            path("\(prefix).cert"), path("\(prefix).key"), path("\(prefix).ca")
        )
        guard certificate != nil || key != nil || authority != nil else { return nil }
        guard let certificate, let key else {
            refuse(
                certificate == nil ? "\(prefix).cert" : "\(prefix).key",
                "is required with the other keys of \(prefix)")
            return nil
        }
        if port == "peer" && authority == nil {
            refuse("\(prefix).ca", "is required, because nodes verify each other's certificates")
        }
        return NodeConfiguration.TLSFiles(certificate: certificate, key: key, authority: authority)
    }
}
