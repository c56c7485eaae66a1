struct ParentNode: Equatable, Sendable {
    var encryptionKey: [UInt8]
    var parentHash: [UInt8]
    var unmergedLeaves: [Int]
}

extension ParentNode: WireCodable {
    init(from reader: inout Reader) throws {
        encryptionKey = try reader.opaque()
        parentHash = try reader.opaque()
        unmergedLeaves = try reader.list(limit: Limits.leaves) { try $0.index() }
    }

    func write(to writer: inout Writer) {
        writer.opaque(encryptionKey)
        writer.opaque(parentHash)
        writer.list(unmergedLeaves) { $0.index($1) }
    }
}

/// Indirect, so that the trees of successive epochs share their nodes.
indirect enum Node: WireCodable {
    case leaf(LeafNode)
    case parent(ParentNode)

    var encryptionKey: [UInt8] {
        switch self {
        case .leaf(let leaf): leaf.encryptionKey
        case .parent(let parent): parent.encryptionKey
        }
    }

    var parentHash: [UInt8]? {
        switch self {
        case .leaf(let leaf): if case .commit(let hash) = leaf.source { hash } else { nil }
        case .parent(let parent): parent.parentHash
        }
    }

    init(from reader: inout Reader) throws {
        switch try reader.uint8() {
        case 1: self = try .leaf(reader.value())
        case 2: self = try .parent(reader.value())
        default: throw MLSError.malformed("node type")
        }
    }

    func write(to writer: inout Writer) {
        switch self {
        case .leaf(let leaf):
            writer.uint8(1)
            writer.value(leaf)
        case .parent(let parent):
            writer.uint8(2)
            writer.value(parent)
        }
    }
}
