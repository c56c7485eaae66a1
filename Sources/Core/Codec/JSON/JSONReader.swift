/// A strict RFC 8259 reader for UTF-8 bytes. It goes through objects key by key, so that callers who know their
/// fields need no tree.
///
/// Holds a pointer, so it is only valid inside the closure that it is passed to.
package struct JSONReader {
    /// How deep values may be nested, the outermost included.
    package static let depthMax = 32
    /// How many values the arrays and objects of a request may have. In a tree, a value takes up to fifty times its
    /// text. The longest list that a setting can allow has 65,536 users.
    package static let requestValuesMax = 80_000

    let bytes: UnsafeBufferPointer<UInt8>
    var offset = 0
    private var depth = 0
    private let valuesMax: Int
    private var valuesKept = 0

    /// - Parameter valuesMax: limits the elements and members that are kept. Skipped values do not count.
    package init(_ bytes: UnsafeBufferPointer<UInt8>, valuesMax: Int = .max) {
        self.bytes = bytes
        self.valuesMax = valuesMax
    }

    package static func parse(_ text: [UInt8], valuesMax: Int = .max) throws(JSONFailure) -> JSONValue {
        try withBytes(text) { bytes throws(JSONFailure) in
            var reader = JSONReader(bytes, valuesMax: valuesMax)
            let value = try reader.value()
            try reader.finish()
            return value
        }
    }

    /// Calls a closure that may throw a typed error with the bytes of an array.
    package static func withBytes<T, Failure: Error>(
        _ text: [UInt8], _ body: (UnsafeBufferPointer<UInt8>) throws(Failure) -> T
    ) throws(Failure) -> T {
        let outcome = text.withUnsafeBufferPointer { bytes -> Result<T, Failure> in
            do throws(Failure) { return .success(try body(bytes)) } catch { return .failure(error) }
        }
        return try outcome.get()
    }

    func failure(_ reason: JSONFailure.Reason) -> JSONFailure { JSONFailure(reason: reason, offset: offset) }

    /// The next byte after white space, not consumed.
    mutating func peek() throws(JSONFailure) -> UInt8 {
        while offset < bytes.count {
            let byte = bytes[offset]
            guard byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 else { return byte }
            offset += 1
        }
        throw failure(.truncated)
    }

    private mutating func expect(_ byte: UInt8) throws(JSONFailure) {
        let found = try peek()
        guard found == byte else { throw failure(.unexpectedByte(found)) }
        offset += 1
    }

    /// Throws unless only white space is left.
    package mutating func finish() throws(JSONFailure) {
        while offset < bytes.count {
            let byte = bytes[offset]
            guard byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 else {
                throw failure(.trailingBytes)
            }
            offset += 1
        }
    }

    /// Enters an object. `nextKey` then returns its keys.
    package mutating func enterObject() throws(JSONFailure) {
        try expect(UInt8(ascii: "{"))
        try descend()
    }

    /// The next key; its value comes next. After the last key, leaves the object and returns `nil`.
    package mutating func nextKey(isFirst: Bool) throws(JSONFailure) -> JSONText? {
        guard try nextElement(isFirst: isFirst, closing: UInt8(ascii: "}")) else { return nil }
        let found = try peek()
        guard found == UInt8(ascii: "\"") else { throw failure(.unexpectedByte(found)) }
        let key = try text()
        try expect(UInt8(ascii: ":"))
        return key
    }

    private mutating func descend() throws(JSONFailure) {
        guard depth < Self.depthMax else { throw failure(.tooDeep) }
        depth += 1
    }

    /// Skips the comma and returns true, or skips the closing byte and returns false.
    private mutating func nextElement(isFirst: Bool, closing: UInt8) throws(JSONFailure) -> Bool {
        let found = try peek()
        if found == closing {
            offset += 1
            depth -= 1
            return false
        }
        if isFirst { return true }
        try expect(UInt8(ascii: ","))
        return true
    }

    package mutating func value() throws(JSONFailure) -> JSONValue {
        switch try peek() {
        case UInt8(ascii: "\""): return .string(try string(of: try text()))
        case UInt8(ascii: "{"): return .object(try object())
        case UInt8(ascii: "["): return .array(try array())
        case UInt8(ascii: "t"):
            try word("true")
            return .bool(true)
        case UInt8(ascii: "f"):
            try word("false")
            return .bool(false)
        case UInt8(ascii: "n"):
            try word("null")
            return .null
        default: return try number()
        }
    }

    private mutating func object() throws(JSONFailure) -> JSONObject {
        try enterObject()
        var object = JSONObject()
        while let key = try nextKey(isFirst: object.members.isEmpty) {
            object.members.append(.init(name: try string(of: key), value: try keptValue()))
        }
        return object
    }

    private mutating func array() throws(JSONFailure) -> [JSONValue] {
        try expect(UInt8(ascii: "["))
        try descend()
        var values: [JSONValue] = []
        while try nextElement(isFirst: values.isEmpty, closing: UInt8(ascii: "]")) {
            values.append(try keptValue())
        }
        return values
    }

    private mutating func keptValue() throws(JSONFailure) -> JSONValue {
        guard valuesKept < valuesMax else { throw failure(.tooManyValues(max: valuesMax)) }
        valuesKept += 1
        return try value()
    }

    /// The length of the array under `name` in the outermost object, found without building a tree. Zero if there is
    /// none, and the longest if there are several.
    package static func count(_ name: String, in text: [UInt8]) throws(JSONFailure) -> Int {
        try withBytes(text) { bytes throws(JSONFailure) in
            var reader = JSONReader(bytes)
            var (count, isFirst) = (0, true)
            try reader.enterObject()
            while let key = try reader.nextKey(isFirst: isFirst) {
                isFirst = false
                if try reader.string(of: key) == name, try reader.peek() == UInt8(ascii: "[") {
                    count = max(count, try reader.skipArray())
                } else {
                    try reader.skipValue()
                }
            }
            return count
        }
    }

    /// Returns the number of elements.
    private mutating func skipArray() throws(JSONFailure) -> Int {
        try expect(UInt8(ascii: "["))
        try descend()
        var count = 0
        while try nextElement(isFirst: count == 0, closing: UInt8(ascii: "]")) {
            try skipValue()
            count += 1
        }
        return count
    }

    /// Checks a value without keeping it.
    package mutating func skipValue() throws(JSONFailure) {
        switch try peek() {
        case UInt8(ascii: "\""): _ = try string(of: try text())
        case UInt8(ascii: "{"):
            try enterObject()
            var isFirst = true
            while let key = try nextKey(isFirst: isFirst) {
                _ = try string(of: key)
                try skipValue()
                isFirst = false
            }
        case UInt8(ascii: "["): _ = try skipArray()
        default: _ = try value()
        }
    }

    private mutating func word(_ word: StaticString) throws(JSONFailure) {
        for place in 0..<word.utf8CodeUnitCount {
            guard offset < bytes.count else { throw failure(.truncated) }
            guard bytes[offset] == word.utf8Start[place] else {
                throw failure(.unexpectedByte(bytes[offset]))
            }
            offset += 1
        }
    }
}
