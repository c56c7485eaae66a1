extension Refusal {
    var isOverload: Bool { code == "overloaded" }
    var isSameOnEveryNode: Bool { isOverload || code == "rate_limited" || code == "storage_full" }

    /// Milliseconds to wait before a retry: the time that the server asks for, plus a random part that doubles with
    /// each earlier refusal. It stays well below the ten seconds for which the server keeps a refused send's place.
    func pause(afterRefusals count: Int, using random: inout some RandomNumberGenerator) -> UInt64 {
        let asked = UInt64(min(max(retryAfterMilliseconds ?? 100, 1), 86_400_000))
        // A rate limit says exactly when there is room again.
        let spread = code == "rate_limited" ? asked / 4 : 250 << UInt64(min(count, 4))
        return asked + UInt64.random(in: 0...spread, using: &random)
    }
}
