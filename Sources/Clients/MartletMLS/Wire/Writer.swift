/// Writes the TLS presentation language, with the variable-length vectors of RFC 9420, section 2.1.
struct Writer {
    private(set) var bytes: [UInt8] = []

    static func encode(_ body: (inout Writer) -> Void) -> [UInt8] {
        var writer = Writer()
        writer.bytes.reserveCapacity(128)
        body(&writer)
        return writer.bytes
    }

    mutating func uint8(_ value: UInt8) { bytes.append(value) }

    mutating func uint16(_ value: UInt16) {
        uint8(UInt8(value >> 8))
        uint8(UInt8(value & 0xff))
    }

    mutating func uint32(_ value: UInt32) {
        uint16(UInt16(value >> 16))
        uint16(UInt16(value & 0xffff))
    }

    mutating func uint64(_ value: UInt64) {
        uint32(UInt32(value >> 32))
        uint32(UInt32(value & 0xffff_ffff))
    }

    mutating func index(_ value: Int) { uint32(UInt32(clamping: value)) }

    mutating func flag(_ value: Bool) { uint8(value ? 1 : 0) }

    mutating func raw(_ value: [UInt8]) { bytes.append(contentsOf: value) }

    /// A length of 2^30 or more has no encoding. It gets the prefix that every reader refuses.
    mutating func length(_ count: Int) {
        switch count {
        case 0..<0x40: uint8(UInt8(count))
        case 0x40..<0x4000: uint16(0x4000 | UInt16(count))
        default: uint32(0x8000_0000 | UInt32(clamping: min(count, 0x4000_0000)))
        }
    }

    mutating func opaque(_ value: [UInt8]) {
        length(value.count)
        raw(value)
    }

    mutating func list<Element>(_ elements: [Element], _ write: (inout Writer, Element) -> Void) {
        var body = Writer()
        for element in elements { write(&body, element) }
        opaque(body.bytes)
    }

    mutating func optional<Value>(_ value: Value?, _ write: (inout Writer, Value) -> Void) {
        flag(value != nil)
        if let value { write(&self, value) }
    }
}
