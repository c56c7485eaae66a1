struct PreSharedKeyID: Hashable, Sendable {
    enum Usage: UInt8 {
        case application = 1
        case reInit, branch
    }

    enum Source: Hashable {
        case external([UInt8])
        case resumption(Usage, groupID: [UInt8], epoch: UInt64)
    }

    var source: Source
    var nonce: [UInt8]
}

extension PreSharedKeyID: WireCodable {
    init(from reader: inout Reader) throws {
        switch try reader.uint8() {
        case 1:
            source = try .external(reader.opaque())
        case 2:
            guard let usage = Usage(rawValue: try reader.uint8()) else {
                throw MLSError.malformed("resumption usage")
            }
            source = try .resumption(usage, groupID: reader.opaque(), epoch: reader.uint64())
        default:
            throw MLSError.malformed("pre-shared key type")
        }
        nonce = try reader.opaque()
    }

    func write(to writer: inout Writer) {
        switch source {
        case .external(let name):
            writer.uint8(1)
            writer.opaque(name)
        case .resumption(let usage, let groupID, let epoch):
            writer.uint8(2)
            writer.uint8(usage.rawValue)
            writer.opaque(groupID)
            writer.uint64(epoch)
        }
        writer.opaque(nonce)
    }
}

struct ReInit: Equatable, Sendable {
    var groupID: [UInt8]
    var version: UInt16
    var suite: UInt16
    var extensions: [MLSExtension]
}

extension ReInit: WireCodable {
    init(from reader: inout Reader) throws {
        groupID = try reader.opaque()
        version = try reader.uint16()
        suite = try reader.uint16()
        extensions = try reader.list(limit: Limits.extensions)
    }

    func write(to writer: inout Writer) {
        writer.opaque(groupID)
        writer.uint16(version)
        writer.uint16(suite)
        writer.list(extensions)
    }
}

indirect enum Proposal: Equatable, WireCodable {
    case add(KeyPackage)
    case update(LeafNode)
    case remove(Int)
    case preSharedKey(PreSharedKeyID)
    case reInit(ReInit)
    case externalInit(kem: [UInt8])
    case groupExtensions([MLSExtension])

    init(from reader: inout Reader) throws {
        switch try reader.uint16() {
        case 1: self = try .add(reader.value())
        case 2: self = try .update(reader.value())
        case 3: self = try .remove(reader.index())
        case 4: self = try .preSharedKey(reader.value())
        case 5: self = try .reInit(reader.value())
        case 6: self = try .externalInit(kem: reader.opaque())
        case 7: self = try .groupExtensions(reader.list(limit: Limits.extensions))
        default: throw MLSError.unsupported("proposal type")
        }
    }

    func write(to writer: inout Writer) {
        switch self {
        case .add(let keyPackage):
            writer.uint16(1)
            writer.value(keyPackage)
        case .update(let leaf):
            writer.uint16(2)
            writer.value(leaf)
        case .remove(let index):
            writer.uint16(3)
            writer.index(index)
        case .preSharedKey(let id):
            writer.uint16(4)
            writer.value(id)
        case .reInit(let reInit):
            writer.uint16(5)
            writer.value(reInit)
        case .externalInit(let kem):
            writer.uint16(6)
            writer.opaque(kem)
        case .groupExtensions(let extensions):
            writer.uint16(7)
            writer.list(extensions)
        }
    }
}
