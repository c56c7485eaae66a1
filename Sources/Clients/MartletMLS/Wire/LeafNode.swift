struct Credential: Equatable, Sendable {
    var type: UInt16
    var identity: [UInt8]
}

extension Credential: WireCodable {
    init(from reader: inout Reader) throws {
        type = try reader.uint16()
        identity = try reader.opaque()
    }

    func write(to writer: inout Writer) {
        writer.uint16(type)
        writer.opaque(identity)
    }
}

struct Capabilities: Equatable, Sendable {
    var versions: [UInt16]
    var suites: [UInt16]
    var extensions: [UInt16]
    var proposals: [UInt16]
    var credentials: [UInt16]
}

extension Capabilities: WireCodable {
    init(from reader: inout Reader) throws {
        versions = try reader.list(limit: Limits.capabilities)
        suites = try reader.list(limit: Limits.capabilities)
        extensions = try reader.list(limit: Limits.capabilities)
        proposals = try reader.list(limit: Limits.capabilities)
        credentials = try reader.list(limit: Limits.capabilities)
    }

    func write(to writer: inout Writer) {
        writer.list(versions)
        writer.list(suites)
        writer.list(extensions)
        writer.list(proposals)
        writer.list(credentials)
    }
}

struct RequiredCapabilities: Equatable, Sendable {
    var extensions: [UInt16]
    var proposals: [UInt16]
    var credentials: [UInt16]
}

extension RequiredCapabilities: WireCodable {
    init(from reader: inout Reader) throws {
        extensions = try reader.list(limit: Limits.capabilities)
        proposals = try reader.list(limit: Limits.capabilities)
        credentials = try reader.list(limit: Limits.capabilities)
    }

    func write(to writer: inout Writer) {
        writer.list(extensions)
        writer.list(proposals)
        writer.list(credentials)
    }
}

enum LeafSource: Equatable, WireCodable {
    case keyPackage(notBefore: UInt64, notAfter: UInt64)
    case update
    case commit(parentHash: [UInt8])

    init(from reader: inout Reader) throws {
        switch try reader.uint8() {
        case 1: self = try .keyPackage(notBefore: reader.uint64(), notAfter: reader.uint64())
        case 2: self = .update
        case 3: self = try .commit(parentHash: reader.opaque())
        default: throw MLSError.malformed("leaf source")
        }
    }

    func write(to writer: inout Writer) {
        switch self {
        case .keyPackage(let notBefore, let notAfter):
            writer.uint8(1)
            writer.uint64(notBefore)
            writer.uint64(notAfter)
        case .update:
            writer.uint8(2)
        case .commit(let parentHash):
            writer.uint8(3)
            writer.opaque(parentHash)
        }
    }
}

struct LeafNode: Equatable, Sendable {
    var encryptionKey: [UInt8]
    var signatureKey: [UInt8]
    var credential: Credential
    var capabilities: Capabilities
    var source: LeafSource
    var extensions: [MLSExtension]
    var signature: [UInt8] = []
}

extension LeafNode: WireCodable {
    init(from reader: inout Reader) throws {
        encryptionKey = try reader.opaque()
        signatureKey = try reader.opaque()
        credential = try reader.value()
        capabilities = try reader.value()
        source = try reader.value()
        extensions = try reader.list(limit: Limits.extensions)
        signature = try reader.opaque()
    }

    func write(to writer: inout Writer) {
        writeUnsigned(to: &writer)
        writer.opaque(signature)
    }

    func writeUnsigned(to writer: inout Writer) {
        writer.opaque(encryptionKey)
        writer.opaque(signatureKey)
        writer.value(credential)
        writer.value(capabilities)
        writer.value(source)
        writer.list(extensions)
    }
}
