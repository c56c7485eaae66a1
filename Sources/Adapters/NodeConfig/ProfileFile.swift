import Foundation

/// AWS's `credentials` or `config` file: sections in brackets, with lines of `name = value`.
package struct ProfileFile {
    private static let bytesMax = 1 << 20

    private var profiles: [String: [String: String]] = [:]

    package init(path: String) throws(FileFailure) {
        let size = (try? FileManager.default.attributesOfItem(atPath: path))?[.size] as? Int ?? 0
        guard size <= Self.bytesMax else {
            throw FileFailure(description: "has more than \(Self.bytesMax) bytes")
        }
        self.init(String(decoding: TextFile.utf8(try TextFile.contents(of: path)), as: UTF8.self))
    }

    package init(_ text: String) {
        var section: String?
        for line in text.split(whereSeparator: \.isNewline).map(Self.withoutComment) {
            if line.hasPrefix("["), line.hasSuffix("]") {
                let words = line.dropFirst().dropLast().split(maxSplits: 1, whereSeparator: \.isWhitespace)
                // The config file writes [profile name].
                let name = Self.bare(
                    (words.count > 1 && words[0] == "profile" ? words[1] : words.joined(separator: " ")[...]))
                section = name
                profiles[name] = profiles[name] ?? [:]
            } else if let section, let sign = line.firstIndex(of: "=") {
                profiles[section]?[Self.bare(line[..<sign]).lowercased()] = Self.bare(
                    line[sign...].dropFirst())
            }
        }
    }

    package subscript(profile: String) -> [String: String]? { profiles[profile] }

    package var names: [String] { profiles.keys.sorted() }

    /// A comment begins a line, or follows white space.
    private static func withoutComment(_ line: Substring) -> String {
        let end = line.firstMatch(of: /(^|\s)[#;]/)?.range.lowerBound ?? line.endIndex
        return line[..<end].trimmingCharacters(in: .whitespaces)
    }

    /// Without white space and quotes around it.
    private static func bare(_ text: Substring) -> String {
        let text = text.trimmingCharacters(in: .whitespaces)
        let isQuoted = text.count >= 2 && text.first == text.last && (text.first == "\"" || text.first == "'")
        return isQuoted ? String(text.dropFirst().dropLast()) : text
    }
}
