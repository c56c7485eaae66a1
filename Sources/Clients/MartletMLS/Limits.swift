/// The limits of docs/encryption-protocol/groups.md. All members must use the same ones, or they would disagree about
/// which commits are valid.
enum Limits {
    static let messageBytes = 1 << 24
    static let leaves = 4096
    static let nodes = 2 * leaves - 1
    static let pathNodes = leaves.trailingZeroBitCount
    static let leafBytes = 8192
    static let extensions = 64
    static let capabilities = 256
    static let externalSenders = 256
    static let proposals = 8192
    static let pendingProposals = 1024
    static let preSharedKeys = 64
    static let resumptionEpochs = 8
    static let generationGap: UInt32 = 10_000
    static let skippedKeys: UInt32 = 32
    static let lifetimeSeconds: UInt64 = 400 * 86_400
    static let epoch: UInt64 = 1 << 53 - 1
}

/// What RFC 9420 leaves to the application. Martlet uses the defaults; the RFC's test vectors need other values.
struct Policy: Sendable {
    var longestLifetime = Limits.lifetimeSeconds
    var externalKeys: [[UInt8]: [UInt8]] = [:]
}
