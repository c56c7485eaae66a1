package struct MLSExtension: Equatable, Sendable {
    package var type: UInt16
    package var data: [UInt8]

    package init(type: UInt16, data: [UInt8]) {
        self.type = type
        self.data = data
    }
}

enum ExtensionType {
    static let ratchetTree: UInt16 = 2
    static let requiredCapabilities: UInt16 = 3
    static let externalKey: UInt16 = 4
    static let externalSenders: UInt16 = 5
    static let lastResort: UInt16 = 0x000a
    static let inviteKeys: UInt16 = 0xf001
}

extension MLSExtension: WireCodable {
    init(from reader: inout Reader) throws { try self.init(type: reader.uint16(), data: reader.opaque()) }

    func write(to writer: inout Writer) {
        writer.uint16(type)
        writer.opaque(data)
    }
}

extension [MLSExtension] {
    func data(of type: UInt16) -> [UInt8]? { first { $0.type == type }?.data }

    func requiredCapabilities() throws -> RequiredCapabilities? {
        try data(of: ExtensionType.requiredCapabilities).map(RequiredCapabilities.init(decoding:))
    }

    func externalSenders() throws -> [ExternalSender] {
        guard let data = data(of: ExtensionType.externalSenders) else { return [] }
        return try Reader.decode(data) { try $0.list(limit: Limits.externalSenders) }
    }

    func requireDistinctTypes() throws {
        try require(count < 2 || Set(map(\.type)).count == count, .invalid("duplicate extension"))
    }
}
