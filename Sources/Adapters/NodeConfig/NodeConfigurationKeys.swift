import Vocabulary

enum NodeConfigurationKeys {
    static let lists: Set<String> = [
        "events.types",
        "previews.deny", "calls.turn_urls",
        "seeds", "limits.trusted_proxies", "push.webpush.hosts", "push.webhook.hosts", "admin.hosts",
        "accounts.oidc.scopes", "accounts.oidc.app_redirect_uris",
    ]

    /// Every key is either local or shared (rule Y2).
    static let known = local.union(shared)

    /// Keys that describe one node or its host, or that are used only to form the cluster.
    static let local: Set<String> = [
        "node.name", "node.zone", "node.weight", "node.clients", "data_dir", "seeds", "shards", "insecure",
        "listen.client", "listen.peer", "listen.admin", "advertise.client", "advertise.peer",
        "advertise.admin",
        "cluster.name", "cluster.replication_factor", "cluster.partitions", "cluster.expect_nodes",
        "tls.client.cert", "tls.client.key", "tls.client.ca", "tls.peer.cert", "tls.peer.key", "tls.peer.ca",
        "tls.peer.ca_key", "tls.admin.cert", "tls.admin.key", "tls.admin.ca",
        "admin.token_file", "admin.hosts", "log.level", "log.format", "media.s3.cache_bytes",
        "limits.disk_low_bytes", "limits.disk_full_bytes", "limits.move_bytes_per_second",
        "limits.upload_bytes_per_second", "limits.sync_spacing_us",
        "limits.trusted_proxies", "limits.cache_bytes",
        "limits.client_bytes_in_flight_max", "limits.proposal_bytes_max", "limits.peer_queue_bytes_max",
        "limits.connections_max", "limits.connections_per_address_max", "limits.strangers_max",
        "limits.proposals_max", "limits.drain_ms", "limits.actor_idle_ms",
    ]

    /// Keys that should be the same on all members.
    static let shared = Set(
        [
            "advertise.client_url", "accounts.sign_up", "accounts.directory", "accounts.member_invites",
            "accounts.password_min", "accounts.self_rename", "accounts.self_erase", "cluster.gossip_key_file",
            "auth.hs256_secret_file", "auth.jwks_file", "auth.jwks_url", "auth.jwks_ca_file", "auth.audience",
            "auth.issuer", "auth.user_claim", "search.enabled", "encryption.default",
            "limits.replace_after_ms", "limits.backup_age_ms",
        ] + sectionKeys + limits.map { "limits.\($0.key)" }
    ).subtracting(local)

    private static let sectionKeys: [String] =
        OIDCSection.keys + pushKeys + EventsSection.keys + ServerSection.keys + PreviewsSection.keys
        + CallsSection.keys + MediaSection.keys

    private static let pushKeys = [
        "push.apns.key_file", "push.apns.key_id", "push.apns.team_id", "push.apns.topic", "push.apns.url",
        "push.apns.sandbox_url", "push.fcm.service_account_file", "push.fcm.url", "push.webpush.key_file",
        "push.webpush.subject", "push.webpush.hosts", "push.webhook.hosts", "push.webhook.secret_file",
        "push.ca_file", "push.grace_ms", "push.lifetime_s",
    ]

    /// Every prefix of a known key, such as `tls` and `tls.client`.
    static let sections = Set(
        known.flatMap { key in key.indices.filter { key[$0] == "." }.map { String(key[..<$0]) } })

    /// One setting of `Limits`: its key, its valid range and its setter.
    struct LimitKey: Sendable {
        var key: String
        var range: ClosedRange<Int>
        var set: @Sendable (inout Limits, Int) -> Void
    }

    static let limits: [LimitKey] =
        sizes + counts + rates + times

    private static let sizes: [LimitKey] = [
        LimitKey(key: "text_scalars_max", range: 1...1_000_000) { $0.textScalarsMax = $1 },
        LimitKey(key: "frame_bytes_max", range: 1_024...16_777_216) { $0.frameBytesMax = $1 },
        LimitKey(key: "metadata_bytes_max", range: 256...1_048_576) { $0.metadataBytesMax = $1 },
        LimitKey(key: "group_name_bytes_max", range: 1...4_096) { $0.groupNameBytesMax = $1 },
        LimitKey(key: "group_description_bytes_max", range: 1...65_536) { $0.groupDescriptionBytesMax = $1 },
        LimitKey(key: "header_bytes_max", range: 1_024...1_048_576) { $0.headerBytesMax = $1 },
        LimitKey(key: "user_bytes_in_flight_max", range: 1 << 20...1 << 40) { $0.userBytesInFlightMax = $1 },
        LimitKey(key: "client_bytes_in_flight_max", range: 1 << 20...1 << 40) {
            $0.clientBytesInFlightMax = $1
        },
        LimitKey(key: "proposal_bytes_max", range: 65_536...1 << 30) { $0.proposalBytesMax = $1 },
        LimitKey(key: "peer_queue_bytes_max", range: 65_536...1 << 30) { $0.peerQueueBytesMax = $1 },
        LimitKey(key: "media_bytes_max", range: 0...8 << 30) { $0.mediaBytesMax = $1 },
        LimitKey(key: "media_bytes_per_user", range: 0...1 << 50) { $0.mediaBytesPerUser = $1 },
    ]

    private static let counts: [LimitKey] = [
        LimitKey(key: "group_members_max", range: 2...65_536) { $0.groupMembersMax = $1 },
        LimitKey(key: "devices_max", range: 1...100) { $0.devicesMax = $1 },
        LimitKey(key: "history_page_max", range: 1...1_000) { $0.historyPageMax = $1 },
        LimitKey(key: "history_page_default", range: 1...1_000) { $0.historyPageDefault = $1 },
        LimitKey(key: "presence_query_max", range: 1...10_000) { $0.presenceQueryMax = $1 },
        LimitKey(key: "presence_subscriptions_max", range: 1...10_000) { $0.presenceSubscriptionsMax = $1 },
        LimitKey(key: "presence_watchers_max", range: 1...1_000_000) { $0.presenceWatchersMax = $1 },
        LimitKey(key: "blocks_max", range: 1...1_000_000) { $0.blocksMax = $1 },
        LimitKey(key: "mentions_max", range: 0...65_536) { $0.mentionsMax = $1 },
        LimitKey(key: "reaction_bytes_max", range: 1...256) { $0.reactionBytesMax = $1 },
        LimitKey(key: "sends_in_flight_max", range: 1...4_096) { $0.sendsInFlightMax = $1 },
        LimitKey(key: "connections_max", range: 0...1 << 24) { $0.connectionsMax = $1 },
        LimitKey(key: "connections_per_address_max", range: 1...1 << 24) {
            $0.connectionsPerAddressMax = $1
        },
        LimitKey(key: "strangers_max", range: 1...1 << 24) { $0.strangersMax = $1 },
        LimitKey(key: "user_requests_max", range: 1...1 << 20) { $0.userRequestsMax = $1 },
        LimitKey(key: "proposals_max", range: 16...1 << 20) { $0.proposalsMax = $1 },
        LimitKey(key: "fanout_direct_max", range: 1...65_536) { $0.fanoutDirectMax = $1 },
    ]

    private static let rates: [LimitKey] = [
        LimitKey(key: "send_burst", range: 1...1_000_000) { $0.sendBurst = $1 },
        LimitKey(key: "send_rate_per_second", range: 1...1_000_000) { $0.sendRatePerSecond = $1 },
        LimitKey(key: "group_send_burst", range: 1...1_000_000) { $0.groupSendBurst = $1 },
        LimitKey(key: "group_send_rate_per_second", range: 1...1_000_000) { $0.groupSendRatePerSecond = $1 },
        LimitKey(key: "bot_turns_max", range: 0...1_000_000) { $0.botTurnsMax = $1 },
        LimitKey(key: "frame_burst", range: 1...1_000_000) { $0.frameBurst = $1 },
        LimitKey(key: "frame_rate_per_second", range: 1...1_000_000) { $0.frameRatePerSecond = $1 },
        LimitKey(key: "body_bytes_per_second_min", range: 1...1 << 30) { $0.bodyBytesPerSecondMin = $1 },
    ]

    private static let times: [LimitKey] = [
        LimitKey(key: "heartbeat_ms", range: 100...600_000) { $0.heartbeatMilliseconds = UInt64($1) },
        LimitKey(key: "stranger_ms", range: 100...600_000) { $0.strangerMilliseconds = UInt64($1) },
        LimitKey(key: "presence_ms", range: 100...3_600_000) { $0.presenceMilliseconds = UInt64($1) },
        LimitKey(key: "silence_ms", range: 100...3_600_000) { $0.silenceMilliseconds = UInt64($1) },
        LimitKey(key: "send_hold_ms", range: 0...60_000) { $0.sendHoldMilliseconds = UInt64($1) },
        LimitKey(key: "drain_ms", range: 0...600_000) { $0.drainMilliseconds = UInt64($1) },
        LimitKey(key: "actor_idle_ms", range: 100...3_600_000) { $0.actorIdleMilliseconds = UInt64($1) },
        LimitKey(key: "edit_window_ms", range: 0...1 << 40) { $0.editWindowMilliseconds = UInt64($1) },
        LimitKey(key: "delete_window_ms", range: 0...1 << 40) { $0.deleteWindowMilliseconds = UInt64($1) },
        LimitKey(key: "expiry_max_ms", range: 1...1 << 40) { $0.expiryMillisecondsMax = UInt64($1) },
        LimitKey(key: "retention_ms", range: 0...1 << 50) { $0.retentionMilliseconds = UInt64($1) },
    ]

    /// The known key that is closest to a mistyped one; `nil` if none is close.
    static func suggestion(for key: String) -> String? {
        let near = known.sorted().map { ($0, distance(Array(key.utf8), Array($0.utf8))) }.min { $0.1 < $1.1 }
        guard let near, near.1 <= 3 else { return nil }
        return near.0
    }

    /// The Levenshtein distance.
    private static func distance(_ a: [UInt8], _ b: [UInt8]) -> Int {
        var row = Array(0...b.count)
        for (i, x) in a.enumerated() {
            var diagonal = row[0]
            row[0] = i + 1
            for (j, y) in b.enumerated() {
                let above = row[j + 1]
                row[j + 1] = min(above + 1, row[j] + 1, diagonal + (x == y ? 0 : 1))
                diagonal = above
            }
        }
        return row[b.count]
    }
}
