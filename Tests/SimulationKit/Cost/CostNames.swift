/// Short names for what a `CostMeter` counts.
enum CostNames {
    /// The tables that messages and sessions use. `Tables+Bytes.swift` in `Chat` has all bytes, which never change.
    private static let tables: [UInt8: String] = [
        0x01: "conversations", 0x02: "byMessage", 0x03: "messages", 0x04: "dedup", 0x05: "members",
        0x06: "dirty", 0x07: "changes", 0x08: "messageMarks", 0x09: "receiptTimes", 0x0A: "expiries",
        0x0B: "groupProfiles", 0x0F: "chain", 0x10: "users", 0x11: "positions", 0x12: "inbox",
        0x13: "inboxVersions", 0x14: "activity", 0x15: "privacy", 0x16: "blocks", 0x18: "devices",
        0x1C: "erasures", 0x1F: "pushOutbox", 0x20: "profiles", 0x22: "accounts", 0x27: "indexFeed",
        0x2C: "leaderships", 0x30: "oldestMessages", 0x31: "earlierMessages", 0x33: "groupRetentions",
        0x3F: "restore", 0x86: "access", 0x8C: "suspensions", 0xA2: "eventRecording", 0xD0: "annotations",
        0xD1: "annotationSummaries", 0xD8: "calls",
    ]

    static func table(of key: [UInt8]) -> String {
        let byte = key.first ?? 0
        return tables[byte] ?? "table 0x\(String(byte, radix: 16, uppercase: true))"
    }

    /// The case of an enum, and those of the enums nested in it: `request.user.write.ensure`.
    static func cases(of value: Any) -> String {
        guard let child = Mirror(reflecting: value).children.first, let name = child.label else {
            return "\(value)"
        }
        let payload = Mirror(reflecting: child.value)
        let fields: [Any] = payload.displayStyle == .tuple ? payload.children.map { $0.value } : [child.value]
        guard let nested = fields.last(where: { Mirror(reflecting: $0).displayStyle == .enum }) else {
            return name
        }
        return "\(name).\(cases(of: nested))"
    }
}
