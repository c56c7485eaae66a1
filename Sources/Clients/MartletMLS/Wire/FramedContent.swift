package enum MLSContentType: UInt8, Sendable {
    case application = 1
    case proposal, commit
}

extension MLSContentType: WireCodable {
    init(from reader: inout Reader) throws {
        guard let type = Self(rawValue: try reader.uint8()) else { throw MLSError.malformed("content type") }
        self = type
    }

    func write(to writer: inout Writer) { writer.uint8(rawValue) }
}

enum Sender: Equatable, WireCodable {
    case member(Int)
    case external(Int)
    case newMemberProposal
    case newMemberCommit

    var leafIndex: Int? { if case .member(let index) = self { index } else { nil } }

    init(from reader: inout Reader) throws {
        switch try reader.uint8() {
        case 1: self = try .member(reader.index())
        case 2: self = try .external(reader.index())
        case 3: self = .newMemberProposal
        case 4: self = .newMemberCommit
        default: throw MLSError.malformed("sender type")
        }
    }

    func write(to writer: inout Writer) {
        switch self {
        case .member(let index):
            writer.uint8(1)
            writer.index(index)
        case .external(let index):
            writer.uint8(2)
            writer.index(index)
        case .newMemberProposal: writer.uint8(3)
        case .newMemberCommit: writer.uint8(4)
        }
    }
}

enum ContentBody: Equatable, WireCodable {
    case application([UInt8])
    case proposal(Proposal)
    indirect case commit(Commit)

    var type: MLSContentType {
        switch self {
        case .application: .application
        case .proposal: .proposal
        case .commit: .commit
        }
    }

    init(from reader: inout Reader) throws { try self.init(reader.value(), from: &reader) }

    init(_ type: MLSContentType, from reader: inout Reader) throws {
        switch type {
        case .application: self = try .application(reader.opaque())
        case .proposal: self = try .proposal(reader.value())
        case .commit: self = try .commit(reader.value())
        }
    }

    func write(to writer: inout Writer) {
        writer.value(type)
        writeWithoutType(to: &writer)
    }

    func writeWithoutType(to writer: inout Writer) {
        switch self {
        case .application(let data): writer.opaque(data)
        case .proposal(let proposal): writer.value(proposal)
        case .commit(let commit): writer.value(commit)
        }
    }
}

struct FramedContent: Equatable, Sendable {
    var groupID: [UInt8]
    var epoch: UInt64
    var sender: Sender
    var authenticatedData: [UInt8]
    var body: ContentBody
}

extension FramedContent: WireCodable {
    init(from reader: inout Reader) throws {
        groupID = try reader.opaque()
        epoch = try reader.uint64()
        sender = try reader.value()
        authenticatedData = try reader.opaque()
        body = try reader.value()
    }

    func write(to writer: inout Writer) {
        writer.opaque(groupID)
        writer.uint64(epoch)
        writer.value(sender)
        writer.opaque(authenticatedData)
        writer.value(body)
    }
}
