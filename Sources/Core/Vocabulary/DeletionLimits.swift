/// The settings that make the cluster delete something. Where members differ, all follow the most cautious value (rule Y3).
package struct DeletionLimits: Hashable, Sendable, Codable {
    /// Zero keeps messages forever.
    package var retentionMilliseconds: UInt64
    /// A further device signs the user's least active one out.
    package var devicesMax: Int

    package init(_ limits: Limits) {
        retentionMilliseconds = limits.retentionMilliseconds
        devicesMax = limits.devicesMax
    }

    /// The limits that apply while some member's settings are unknown.
    package var keepingMessages: DeletionLimits {
        var limits = self
        limits.retentionMilliseconds = 0
        return limits
    }

    /// Limits that delete only what both would delete.
    package func mostCautious(with other: DeletionLimits) -> DeletionLimits {
        var limits = self
        let periods = [retentionMilliseconds, other.retentionMilliseconds]
        limits.retentionMilliseconds = periods.contains(0) ? 0 : max(periods[0], periods[1])
        limits.devicesMax = max(devicesMax, other.devicesMax)
        return limits
    }

    private enum CodingKeys: String, CodingKey {
        case retentionMilliseconds = "retention_ms"
        case devicesMax = "devices_max"
    }
}
