/// Reads what `Writer` writes. Each value has one encoding, so a decoded value can be encoded again to check its
/// signature. Nothing is allocated for a length before its bytes are known to exist.
struct Reader {
    private let bytes: [UInt8]
    private var position = 0
    private var end: Int

    private init(_ bytes: [UInt8]) {
        self.bytes = bytes
        end = bytes.count
    }

    /// `body` must read all of `bytes`.
    static func decode<Value>(_ bytes: [UInt8], _ body: (inout Reader) throws -> Value) throws -> Value {
        var reader = Reader(bytes)
        let value = try body(&reader)
        try require(reader.position == reader.end, .malformed("trailing bytes"))
        return value
    }

    mutating func uint8() throws -> UInt8 {
        try require(position < end, .malformed("truncated"))
        position += 1
        return bytes[position - 1]
    }

    mutating func uint16() throws -> UInt16 { try UInt16(uint8()) << 8 | UInt16(uint8()) }

    mutating func uint32() throws -> UInt32 { try UInt32(uint16()) << 16 | UInt32(uint16()) }

    mutating func uint64() throws -> UInt64 { try UInt64(uint32()) << 32 | UInt64(uint32()) }

    mutating func index() throws -> Int { Int(clamping: try uint32()) }

    mutating func flag() throws -> Bool {
        let value = try uint8()
        try require(value <= 1, .malformed("flag"))
        return value == 1
    }

    mutating func length() throws -> Int {
        let first = try uint8()
        if first < 0x40 { return Int(first) }
        try require(first < 0xc0, .malformed("length prefix"))
        var value = Int(first & 0x3f) << 8 | Int(try uint8())
        if first >= 0x80 { value = value << 16 | Int(try uint16()) }
        try require(value >= (first < 0x80 ? 0x40 : 0x4000), .malformed("length prefix"))
        return value
    }

    mutating func raw(_ count: Int) throws -> [UInt8] {
        try require(count <= end - position, .malformed("truncated"))
        position += count
        return Array(bytes[position - count..<position])
    }

    mutating func opaque() throws -> [UInt8] { try raw(length()) }

    mutating func secret() throws -> [UInt8] { try raw(Suite.secretSize) }

    mutating func padding() throws {
        while position < end { try require(uint8() == 0, .malformed("padding")) }
    }

    mutating func list<Element>(limit: Int, _ read: (inout Reader) throws -> Element) throws -> [Element] {
        let size = try length()
        try require(size <= end - position, .malformed("truncated"))
        let outerEnd = end
        end = position + size
        defer { end = outerEnd }
        var elements: [Element] = []
        while position < end {
            try require(elements.count < limit, .limitExceeded("entries in a list"))
            elements.append(try read(&self))
        }
        return elements
    }

    mutating func optional<Value>(_ read: (inout Reader) throws -> Value) throws -> Value? {
        try flag() ? read(&self) : nil
    }
}
