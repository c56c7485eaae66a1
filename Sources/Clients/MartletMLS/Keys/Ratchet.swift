struct MessageKey: WireCodable {
    let key: [UInt8]
    private(set) var nonce: [UInt8]

    init(secret: [UInt8], context: [UInt8]) {
        key = Suite.expandWithLabel(secret, label: "key", context: context, length: Suite.keySize)
        nonce = Suite.expandWithLabel(secret, label: "nonce", context: context, length: Suite.nonceSize)
    }

    init(from reader: inout Reader) throws {
        key = try reader.raw(Suite.keySize)
        nonce = try reader.raw(Suite.nonceSize)
    }

    func write(to writer: inout Writer) {
        writer.raw(key)
        writer.raw(nonce)
    }

    func guarded(by reuseGuard: UInt32) -> MessageKey {
        var guarded = self
        for index in 0..<4 {
            guarded.nonce[index] ^= UInt8(truncatingIfNeeded: reuseGuard >> (24 - 8 * index))
        }
        return guarded
    }

    func seal(_ plaintext: [UInt8], authenticating data: [UInt8]) throws -> [UInt8] {
        try Suite.seal(plaintext, key: key, nonce: nonce, authenticating: data)
    }

    func open(_ ciphertext: [UInt8], authenticating data: [UInt8]) throws -> [UInt8] {
        try Suite.open(ciphertext, key: key, nonce: nonce, authenticating: data)
    }
}

/// One sender's chain of keys, which yields each key once (RFC 9420, section 9.1).
struct Ratchet: WireCodable {
    private var secret: [UInt8]
    private(set) var nextGeneration: UInt32
    private var skipped: [(generation: UInt32, key: MessageKey)] = []

    init(secret: [UInt8], nextGeneration: UInt32 = 0) {
        self.secret = secret
        self.nextGeneration = nextGeneration
    }

    mutating func take(_ generation: UInt32) throws -> MessageKey {
        if generation < nextGeneration {
            guard let index = skipped.firstIndex(where: { $0.generation == generation }) else {
                throw MLSError.keyDeleted
            }
            return skipped.remove(at: index).key
        }
        try require(generation - nextGeneration <= Limits.generationGap, .limitExceeded("skipped keys"))
        try require(generation < .max, .limitExceeded("messages in an epoch"))
        let oldestKept = generation - min(generation, Limits.skippedKeys)
        skipped.removeAll { $0.generation < oldestKept }
        while nextGeneration < generation {
            if nextGeneration >= oldestKept {
                skipped.append((nextGeneration, MessageKey(secret: secret, context: context)))
            }
            advance()
        }
        defer { advance() }
        return MessageKey(secret: secret, context: context)
    }

    private var context: [UInt8] { Writer.encode { $0.uint32(nextGeneration) } }

    private mutating func advance() {
        secret = Suite.expandWithLabel(secret, label: "secret", context: context)
        nextGeneration += 1
    }

    init(from reader: inout Reader) throws {
        secret = try reader.secret()
        nextGeneration = try reader.uint32()
        skipped = try reader.list(limit: Int(Limits.skippedKeys)) { try ($0.uint32(), $0.value()) }
    }

    func write(to writer: inout Writer) {
        writer.raw(secret)
        writer.uint32(nextGeneration)
        writer.list(skipped) {
            $0.uint32($1.generation)
            $0.value($1.key)
        }
    }
}
