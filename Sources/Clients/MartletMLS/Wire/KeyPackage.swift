struct KeyPackage: Equatable, Sendable {
    var initKey: [UInt8]
    var leaf: LeafNode
    var extensions: [MLSExtension]
    var signature: [UInt8] = []
}

extension KeyPackage: WireMessage {
    static let format = WireFormat.keyPackage

    init(from reader: inout Reader) throws {
        try reader.version()
        try reader.suite()
        initKey = try reader.opaque()
        leaf = try reader.value()
        extensions = try reader.list(limit: Limits.extensions)
        signature = try reader.opaque()
    }

    func write(to writer: inout Writer) {
        writeUnsigned(to: &writer)
        writer.opaque(signature)
    }

    func writeUnsigned(to writer: inout Writer) {
        writer.uint16(protocolVersion)
        writer.uint16(Suite.identifier)
        writer.opaque(initKey)
        writer.value(leaf)
        writer.list(extensions)
    }
}

extension KeyPackage {
    var reference: [UInt8] { Suite.reference(label: "MLS 1.0 KeyPackage Reference", encoded) }

    mutating func sign(seed: [UInt8]) throws {
        signature = try Suite.sign(seed: seed, label: "KeyPackageTBS", content: Writer.encode(writeUnsigned))
    }

    /// The checks of RFC 9420, section 10.1, that need neither a group nor a clock.
    func validate(_ policy: Policy) throws {
        guard case .keyPackage = leaf.source else { throw MLSError.invalid("wrong leaf source") }
        try leaf.validate(at: nil, policy)
        try require(Suite.isUsable(encryptionKey: initKey), .invalid("unusable encryption key"))
        try require(initKey != leaf.encryptionKey, .invalid("init key equals leaf key"))
        try extensions.requireDistinctTypes()
        try leaf.capabilities.requireSupport(for: extensions)
        try require(
            Suite.verify(
                key: leaf.signatureKey, label: "KeyPackageTBS", content: Writer.encode(writeUnsigned),
                signature: signature), .badSignature)
    }
}
