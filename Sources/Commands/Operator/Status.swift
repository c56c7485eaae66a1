import Admin
import ArgumentParser
import CommandKit
import MartletClient
import NodeConfig

struct Status: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show the cluster's members, faults, warnings and partition health.")

    @OptionGroup var options: AdminOptions

    @Flag(help: "Read the committed cluster metadata instead of the node's local view.")
    var committed = false

    @Flag(help: "Exit with 69 while some messages cannot be delivered.")
    var check = false

    struct Cluster: Decodable {
        struct Member: Decodable {
            var nodeID: String
            var name: String
            var number: Int
            var state: String
            var gossip: String
            var client: String
            var peer: String
            var admin: String
            var leaders: Int
            var replicas: Int
            var version: String
            var zone: String?

            enum CodingKeys: String, CodingKey {
                case nodeID = "node_id"
                case name, number, state, gossip, client, peer, admin, leaders, replicas, version, zone
            }
        }
        struct Move: Decodable {
            var partition: Int
            var stage: String
        }
        struct Fault: Decodable {
            var kind: String
            var summary: String

            fileprivate func runbook(isNodeDown: Bool) -> String {
                switch kind {
                case "full_disk", "low_disk": "A disk is full"
                case "slow_disk": "A disk is slow"
                case "clock": "A clock has jumped"
                default: isNodeDown ? "A node is down" : "A link or a node is half broken"
                }
            }
        }

        struct Survives: Decodable {
            var summary: String
        }
        var name: String
        var epoch: UInt64
        var replicationFactor: Int
        var partitionCount: Int
        var underReplicated: Int
        var unavailable: Int
        var members: [Member]
        var moves: [Move]
        var survives: Survives?
        var replicasWanted: Int?
        var restore: String?
        var outage: Bool?
        var reportedReason: String?
        var forming: String?
        var advice: String?
        var replicasToMove: Int?
        var movesWait: String?
        var faults: [Fault]?
        var warnings: [WarningView]?
        var healing: Bool?
        var rehearsal: Bool?
        var preferredZone: String?

        /// Names the runbooks for these faults.
        func runbooks(for faults: [Fault]) -> String {
            let isDown = members.contains { $0.gossip == "dead" && $0.state != "left" }
            let names = Set(faults.map { "'\($0.runbook(isNodeDown: isDown))'" }).sorted()
            if names.isEmpty { return "See the runbook 'A link or a node is half broken'." }
            return "See the runbook\(names.count == 1 ? "" : "s") \(names.joined(separator: " and "))."
        }

        /// Why some messages cannot be delivered.
        var outageReason: String? {
            if let reason = forming ?? reportedReason { return reason }
            if unavailable > 0 { return "\(unavailable) of \(partitionCount) partitions are unavailable" }
            return outage == true ? "messages wait because some nodes cannot reach each other" : nil
        }

        enum CodingKeys: String, CodingKey {
            case name
            case epoch
            case replicationFactor = "replication_factor"
            case partitionCount = "partition_count"
            case underReplicated = "under_replicated"
            case unavailable
            case members
            case moves
            case survives
            case replicasWanted = "replicas_wanted"
            case restore
            case outage
            case faults
            case warnings
            case forming
            case advice
            case reportedReason = "outage_reason"
            case replicasToMove = "replicas_to_move"
            case movesWait = "moves_wait"
            case healing
            case rehearsal
            case preferredZone = "preferred_zone"
        }
    }

    func run() async throws {
        let text = try await options.get("/cluster" + (committed ? "?consistency=committed" : ""))
        if options.json, !check { return print(text) }
        let cluster = try options.decode(Cluster.self, from: text)
        if options.json { print(text) } else { show(cluster) }
        if check, let reason = cluster.outageReason ?? cluster.restore {
            _ = StandardStream.flushPrinted()
            throw CommandFailure(.unavailable, reason)
        }
    }

    private func show(_ cluster: Cluster) {
        let replicas = cluster.replicasWanted ?? cluster.replicationFactor
        let copies = replicas == 1 ? "1 replica" : "\(replicas) replicas"
        print(
            "cluster \(cluster.name), epoch \(cluster.epoch): \(cluster.partitionCount) partitions, "
                + "\(copies) each; \(cluster.underReplicated) under-replicated, "
                + "\(cluster.unavailable) unavailable, \(max(cluster.moves.count, cluster.replicasToMove ?? 0)) moving"
        )
        if cluster.rehearsal == true {
            print("REHEARSAL: this is a test copy; it sends no push notifications, webhooks or bot events")
        }
        if let restore = cluster.restore { print("NOT READY: \(restore)") }
        if let survives = cluster.survives { print(survives.summary) }
        if let zone = cluster.preferredZone { print("leaders prefer the zone \(zone.printable)") }
        if cluster.healing == false { print("automatic healing is off; 'martlet healing on' turns it on") }
        if let reason = cluster.outageReason {
            print("\(cluster.forming == nil ? "OUTAGE" : "NOT READY"): \(reason)")
        }
        if let reason = cluster.movesWait { print("WAITING: \(reason.printable)") }
        for fault in cluster.faults ?? [] { print("FAULT: \(fault.summary.printable)") }
        if let advice = cluster.advice {
            print(advice.printable + ".")
        } else if let faults = cluster.faults, !faults.isEmpty {
            print(cluster.runbooks(for: faults))
        }
        for warning in cluster.warnings ?? [] {
            print("WARNING: \(warning.summary.printable). \(warning.advice.printable)")
        }
        print()
        var table = TextTable([
            "#", "name", "state", "gossip", "leaders", "replicas", "client", "admin", "zone", "version",
            "peer",
        ])
        for member in cluster.members {
            table.add([
                String(member.number), member.name, member.state, member.gossip, String(member.leaders),
                String(member.replicas), member.client.isEmpty ? "-" : member.client,
                member.admin.isEmpty ? "-" : member.admin,
                member.zone ?? "-", member.version.isEmpty ? "-" : member.version,
                member.peer.isEmpty ? "-" : member.peer,
            ])
        }
        print(table.text)
    }
}
