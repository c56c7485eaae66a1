import Codec
import Model
import Vocabulary

/// A request body that is parsed into a tree. For rarely used routes with nested fields.
package struct BodyObject: Sendable {
    private let object: JSONObject
    /// The path from the body to this object, ending with a dot; empty for the body itself.
    private let path: String

    /// An array of objects that may be longer than any other in a request.
    package struct LongList: Sendable {
        let name: String
        let countMax: Int
        let valuesPerElement: Int

        package init(_ name: String, countMax: Int, valuesPerElement: Int) {
            self.name = name
            self.countMax = countMax
            self.valuesPerElement = valuesPerElement
        }
    }

    /// - Parameter list: is counted first, so that too long a list is refused before the tree is built.
    package init(_ bytes: [UInt8], list: LongList? = nil) throws(Refusal) {
        var (count, valuesMax) = (0, JSONReader.requestValuesMax)
        let value: JSONValue
        do throws(JSONFailure) {
            if let list { count = try JSONReader.count(list.name, in: bytes) }
        } catch {
            throw Self.notAnObject(error)
        }
        if let list {
            guard count <= list.countMax else { throw Self.tooMany(list.name, max: list.countMax) }
            valuesMax += count * list.valuesPerElement
        }
        do throws(JSONFailure) {
            value = try JSONReader.parse(bytes, valuesMax: valuesMax)
        } catch {
            throw Self.notAnObject(error)
        }
        guard case .object(let object) = value else { throw Refusal(.invalidRequest, "not a JSON object") }
        self.init(object, path: "")
    }

    private init(_ object: JSONObject, path: String) {
        self.object = object
        self.path = path
    }

    private static func notAnObject(_ failure: JSONFailure) -> Refusal {
        Refusal(.invalidRequest, "not a JSON object: \(failure.explanation)")
    }

    private static func tooMany(_ field: String, max: Int) -> Refusal {
        Refusal(
            .invalidRequest, "\(field) has more than \(max) elements",
            details: [.init("field", .text(field)), .init("max", .number(Int64(max)))])
    }

    package var names: [String] { object.members.map(\.name) }

    package func missing(_ name: String) -> Refusal {
        Refusal(
            .missingField, "\(path)\(name) is missing", details: [.init("field", .text(path + name))])
    }

    package func bad(_ name: String, _ reason: String) -> Refusal {
        Refusal(
            .invalidRequest, "\(path)\(name) \(reason)", details: [.init("field", .text(path + name))])
    }

    /// Whether the field is present, even if it is null.
    package func has(_ name: String) -> Bool { object[name] != nil }

    /// `nil` when absent or null.
    private func value(_ name: String) -> JSONValue? {
        guard let value = object[name], value != .null else { return nil }
        return value
    }

    package func optionalText(_ name: String, bytesMax: Int) throws(Refusal) -> String? {
        guard let value = value(name) else { return nil }
        guard case .string(let text) = value else { throw bad(name, "must be a string") }
        guard text.utf8.count <= bytesMax else { throw bad(name, "has more than \(bytesMax) bytes") }
        return text
    }

    package func text(_ name: String, bytesMax: Int) throws(Refusal) -> String {
        guard let text = try optionalText(name, bytesMax: bytesMax) else { throw missing(name) }
        guard !text.isEmpty else { throw bad(name, "must not be empty") }
        return text
    }

    package func optionalBool(_ name: String) throws(Refusal) -> Bool? {
        guard let value = value(name) else { return nil }
        guard case .bool(let flag) = value else { throw bad(name, "must be true or false") }
        return flag
    }

    package func optionalInteger(_ name: String, in range: ClosedRange<Int64>) throws(Refusal) -> Int64? {
        guard let value = value(name) else { return nil }
        guard case .integer(let number) = value else { throw bad(name, "must be an integer") }
        guard range.contains(number) else { throw bad(name, "is out of range") }
        return number
    }

    package func optionalObject(_ name: String) throws(Refusal) -> BodyObject? {
        guard let value = value(name) else { return nil }
        guard case .object(let object) = value else { throw bad(name, "must be an object") }
        return BodyObject(object, path: path + name + ".")
    }

    package func object(_ name: String) throws(Refusal) -> BodyObject {
        guard let object = try optionalObject(name) else { throw missing(name) }
        return object
    }

    /// Empty when absent.
    package func texts(_ name: String, max: Int) throws(Refusal) -> [String] {
        guard let value = value(name) else { return [] }
        guard case .array(let elements) = value, elements.count <= max else {
            throw bad(name, "must be an array of at most \(max) strings")
        }
        return try elements.map { (element) throws(Refusal) in
            guard case .string(let text) = element else { throw bad(name, "must be an array of strings") }
            return text
        }
    }

    /// Empty when absent.
    package func objects(_ name: String, max: Int) throws(Refusal) -> [BodyObject] {
        guard let value = value(name) else { return [] }
        guard case .array(let elements) = value else { throw bad(name, "must be an array of objects") }
        guard elements.count <= max else { throw Self.tooMany(path + name, max: max) }
        var objects: [BodyObject] = []
        for (place, element) in elements.enumerated() {
            guard case .object(let object) = element else { throw bad(name, "must be an array of objects") }
            objects.append(BodyObject(object, path: "\(path)\(name).\(place)."))
        }
        return objects
    }
}
