protocol WireCodable: Sendable {
    init(from reader: inout Reader) throws
    func write(to writer: inout Writer)
}

extension WireCodable {
    init(decoding bytes: [UInt8]) throws { self = try Reader.decode(bytes, Self.init(from:)) }

    var encoded: [UInt8] { Writer.encode(write) }
}

extension Reader {
    mutating func value<Value: WireCodable>() throws -> Value { try Value(from: &self) }

    mutating func list<Element: WireCodable>(limit: Int) throws -> [Element] {
        try list(limit: limit, Element.init(from:))
    }

    mutating func version() throws { try require(uint16() == protocolVersion, .unsupported("version")) }

    mutating func suite() throws { try require(uint16() == Suite.identifier, .unsupported("cipher suite")) }
}

extension Writer {
    mutating func value(_ value: some WireCodable) { value.write(to: &self) }

    mutating func list(_ elements: [some WireCodable]) { list(elements) { $0.value($1) } }
}

extension UInt16: WireCodable {
    init(from reader: inout Reader) throws { self = try reader.uint16() }

    func write(to writer: inout Writer) { writer.uint16(self) }
}

let protocolVersion: UInt16 = 1

enum WireFormat: UInt16 {
    case publicMessage = 1
    case privateMessage, welcome, groupInfo, keyPackage

    init?(of message: [UInt8]) {
        guard message.count >= 4 else { return nil }
        self.init(rawValue: UInt16(message[2]) << 8 | UInt16(message[3]))
    }
}

/// A structure that travels as an `MLSMessage`.
protocol WireMessage: WireCodable {
    static var format: WireFormat { get }
}

extension WireMessage {
    init(message: [UInt8]) throws {
        try require(message.count <= Limits.messageBytes, .limitExceeded("size of a message"))
        self = try Reader.decode(message) {
            try $0.version()
            try require($0.uint16() == Self.format.rawValue, .malformed("wire format"))
            return try $0.value()
        }
    }

    func message() throws -> [UInt8] {
        let message = Writer.encode {
            $0.uint16(protocolVersion)
            $0.uint16(Self.format.rawValue)
            $0.value(self)
        }
        try require(message.count <= Limits.messageBytes, .limitExceeded("size of a message"))
        return message
    }
}
