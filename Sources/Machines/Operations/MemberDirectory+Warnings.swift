import Consensus
import Vocabulary

extension MemberDirectory {
    private static let valueLengthMax = 160
    private static let valuesMax = 4
    private static let retentionKey = "limits.retention_ms"
    private static let retentionCaution =
        " The default is forever. Once no node has the longer period, older messages are deleted."
    private static let cautiousKeys = [
        retentionKey: "; messages are kept for the longest period",
        "limits.devices_max": "; the highest limit applies",
    ]

    package func warnings(own: MemberReport, in state: ClusterMetadata, alive: Set<NodeID>)
        -> [ClusterWarning]
    {
        let members = state.membersByNumber.filter { $0.state != .left }
        guard members.contains(where: { $0.node == node }) else { return own.warnings }
        let reports = members.compactMap { member in
            (member.node == node ? own : report(of: member.node)).map { (member: member, report: $0) }
        }
        let unknown = members.filter { member in
            member.node != node && member.state != .joining && report(of: member.node) == nil
                && !alive.contains(member.node)
        }
        return Self.differences(among: reports.map { ($0.member.name, $0.report) })
            + (own.deletion.retentionMilliseconds > 0 && !unknown.isEmpty ? [Self.pause(for: unknown)] : [])
            + reports.filter { $0.member.state != .dead }.flatMap { member, report in
                // A stopped node's clock warning is stale.
                let isRunning = member.node == node || alive.contains(member.node)
                return report.warnings.filter { isRunning || $0.kind != ClusterWarning.Kind.clock.rawValue }
            }
    }

    private static let reloadedKeys = ["cluster.gossip_key_file", "auth.hs256_secret_file", "auth.jwks_file"]

    private static func pause(for unknown: [ClusterMember]) -> ClusterWarning {
        ClusterWarning(
            .settingsUnknown, subject: retentionKey,
            summary:
                "retention is paused, because the settings of \(unknown.map(\.name).spelledOut) are not known",
            advice: "Start these nodes, or remove them with 'martlet decommission'.")
    }

    private static func differences(among reports: [(name: String, report: MemberReport)]) -> [ClusterWarning]
    {
        let secrets = Set(reports.flatMap(\.report.fingerprints.keys))
        return secrets.union(reports.flatMap(\.report.settings.keys)).sorted().compactMap { key in
            var groups: [(value: String?, names: [String])] = []
            for (name, report) in reports {
                let value = report.settings[key] ?? report.fingerprints[key]
                if let index = groups.firstIndex(where: { $0.value == value }) {
                    groups[index].names.append(name)
                } else {
                    groups.append((value, [name]))
                }
            }
            guard groups.count > 1 else { return nil }
            var parts = groups.prefix(valuesMax).map { value, names in
                "\(describe(value, isSecret: secrets.contains(key))) on \(names.spelledOut)"
            }
            if groups.count > valuesMax { parts.append("\(groups.count - valuesMax) further values") }
            return ClusterWarning(
                .settingsDiffer, subject: key,
                summary: "\(key) differs: " + parts.joined(separator: "; ") + (cautiousKeys[key] ?? ""),
                advice: "Give \(key) the same \(key.hasSuffix("_file") ? "contents" : "value") on all nodes, "
                    + (reloadedKeys.contains(key)
                        ? "and reload those that you change with 'systemctl reload martlet' or SIGHUP."
                        : "and restart those that you change one at a time.")
                    + (key == retentionKey ? retentionCaution : ""))
        }
    }

    private static func describe(_ value: String?, isSecret: Bool) -> String {
        guard let value else { return isSecret ? "not set" : "the default" }
        if isSecret { return "fingerprint \(value)" }
        return "'\(value.prefix(valueLengthMax))\(value.count > valueLengthMax ? "..." : "")'"
    }
}
