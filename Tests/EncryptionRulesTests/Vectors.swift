import EncryptionRules
import Foundation
import Testing

/// The files in docs/encryption-protocol/vectors.
enum Vectors {
    /// The file `name`.json, with its abbreviations expanded.
    static func load(_ name: String) throws -> JSON {
        // tools/build compiles a copy of the sources, so #filePath is not in the checkout.
        let root = URL(filePath: FileManager.default.currentDirectoryPath)
        let data = try Data(contentsOf: root.appending(path: "docs/encryption-protocol/vectors/\(name).json"))
        let file = try #require(JSON(parsing: [UInt8](data)))
        return expand(file, values: file["values"], number: nil)
    }

    /// The items of a list, which must not be empty.
    static func cases(_ list: JSON) throws -> [JSON] {
        let cases = list.array ?? []
        try #require(!cases.isEmpty)
        return cases
    }

    /// `base` with the fields of `changes` replaced. Null removes a field.
    static func replacing(_ base: JSON, _ changes: JSON) -> JSON {
        (changes.object ?? [:]).reduce(into: base) { $0[$1.key] = $1.value }
    }

    private static func expand(_ json: JSON, values: JSON, number: Int?) -> JSON {
        switch json {
        case .string(var text):
            if let number, let mark = text.firstIndex(of: "#") {
                text.replaceSubrange(mark...mark, with: String(10_000 + number).dropFirst())
            }
            guard text.hasPrefix("$") else { return .string(text) }
            let name = String(text.dropFirst())
            guard values[name].isNull else { return expand(values[name], values: values, number: nil) }
            return .string(name + String(repeating: "_", count: 42 - name.count) + "A")
        case .array(let items):
            return .array(
                items.flatMap { item -> [JSON] in
                    guard let count = item["repeat"].count else {
                        return [expand(item, values: values, number: number)]
                    }
                    let first = item["from"].count ?? 0
                    return (first..<first + count).map { expand(item["item"], values: values, number: $0) }
                })
        case .object(let fields):
            return .object(fields.mapValues { expand($0, values: values, number: number) })
        default: return json
        }
    }
}
