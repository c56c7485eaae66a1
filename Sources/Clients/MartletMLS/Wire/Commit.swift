struct HPKECiphertext: Equatable, Sendable {
    var kem: [UInt8]
    var ciphertext: [UInt8]
}

extension HPKECiphertext: WireCodable {
    init(from reader: inout Reader) throws {
        kem = try reader.opaque()
        ciphertext = try reader.opaque()
    }

    func write(to writer: inout Writer) {
        writer.opaque(kem)
        writer.opaque(ciphertext)
    }
}

extension HPKECiphertext {
    init(sealing plaintext: [UInt8], to key: [UInt8], label: String, context: [UInt8]) throws {
        (kem, ciphertext) = try Suite.encrypt(to: key, label: label, context: context, plaintext: plaintext)
    }

    func open(privateKey: [UInt8], label: String, context: [UInt8]) throws -> [UInt8] {
        try Suite.decrypt(
            privateKey: privateKey, label: label, context: context, kem: kem, ciphertext: ciphertext)
    }
}

struct UpdatePathNode: Equatable, Sendable {
    var encryptionKey: [UInt8]
    var secrets: [HPKECiphertext]
}

extension UpdatePathNode: WireCodable {
    init(from reader: inout Reader) throws {
        encryptionKey = try reader.opaque()
        secrets = try reader.list(limit: Limits.leaves)
    }

    func write(to writer: inout Writer) {
        writer.opaque(encryptionKey)
        writer.list(secrets)
    }
}

struct UpdatePath: Equatable, Sendable {
    var leaf: LeafNode
    var nodes: [UpdatePathNode]
}

extension UpdatePath: WireCodable {
    init(from reader: inout Reader) throws {
        leaf = try reader.value()
        nodes = try reader.list(limit: Limits.pathNodes)
    }

    func write(to writer: inout Writer) {
        writer.value(leaf)
        writer.list(nodes)
    }
}

enum ProposalOrReference: Equatable, WireCodable {
    case proposal(Proposal)
    case reference([UInt8])

    init(from reader: inout Reader) throws {
        switch try reader.uint8() {
        case 1: self = try .proposal(reader.value())
        case 2: self = try .reference(reader.opaque())
        default: throw MLSError.malformed("proposal or reference")
        }
    }

    func write(to writer: inout Writer) {
        switch self {
        case .proposal(let proposal):
            writer.uint8(1)
            writer.value(proposal)
        case .reference(let reference):
            writer.uint8(2)
            writer.opaque(reference)
        }
    }
}

struct Commit: Equatable, Sendable {
    var proposals: [ProposalOrReference]
    var path: UpdatePath?
}

extension Commit: WireCodable {
    init(from reader: inout Reader) throws {
        proposals = try reader.list(limit: Limits.proposals)
        path = try reader.optional { try $0.value() }
    }

    func write(to writer: inout Writer) {
        writer.list(proposals)
        writer.optional(path) { $0.value($1) }
    }
}
