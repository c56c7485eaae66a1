import Foundation

/// The token secrets in `auth.hs256_secret_file`: one on each line, of which the first signs.
///
/// The whole file can also be one secret, which may have several lines or be binary. So the whole file
/// always verifies too, and lines count on their own only if each looks like a secret. Otherwise a title or the first
/// line of a PEM file would become a secret that anybody can guess.
package struct SecretList: Sendable {
    package static let countMax = 8
    /// Marks a secret that is encoded, because it is binary or has several lines.
    private static let encodedPrefix = "base64:"
    /// A line with fewer distinct characters is probably a separator or a placeholder.
    private static let varietyMin = 8

    /// Empty unless the file is a list.
    package private(set) var listed: [[UInt8]] = []
    /// Other interpretations that also verify tokens, so that a secret keeps working when the file becomes a
    /// list or stops being one. A single line is taken literally; in a list, it is trimmed and decoded.
    package private(set) var alternatives: [[UInt8]] = []
    /// The reason why a file with several lines is not treated as a list.
    package private(set) var reasonNotList: String?
    private let whole: [UInt8]

    package var signing: [UInt8] { listed.first ?? whole }

    package init(_ bytes: [UInt8]) {
        whole = TextFile.secret(bytes)
        guard let text = String(validating: TextFile.utf8(bytes), as: UTF8.self) else { return }
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
            .map { $0.trimmingCharacters(in: .whitespaces) }.enumerated().filter { !$0.element.isEmpty }
        guard lines.count > 1 else {
            alternatives = lines.compactMap { Self.secret(in: $0.element) }.filter { [whole] in $0 != whole }
            return
        }
        var secrets: [[UInt8]] = []
        for (index, line) in lines where !line.hasPrefix("#") {
            guard let secret = Self.secret(in: line) else {
                reasonNotList =
                    "line \(index + 1) is not a random secret of at least \(NodeConfiguration.hs256SecretBytesMin) "
                    + "ASCII characters without spaces"
                return
            }
            secrets.append(secret)
        }
        if (1...Self.countMax).contains(secrets.count) {
            listed = secrets
            alternatives = lines.filter { $0.element.hasPrefix(Self.encodedPrefix) }.map {
                Array($0.element.utf8)
            }
        } else {
            reasonNotList =
                secrets.isEmpty ? "it has only comments" : "it has more than \(Self.countMax) secrets"
        }
    }

    private static func secret(in line: String) -> [UInt8]? {
        let countMin = NodeConfiguration.hs256SecretBytesMin
        if line.hasPrefix(encodedPrefix) {
            let decoded = Data(base64Encoded: String(line.dropFirst(encodedPrefix.count))) ?? Data()
            return decoded.count >= countMin ? Array(decoded) : nil
        }
        let bytes = Array(line.utf8)
        let isSecret =
            bytes.count >= countMin && bytes.allSatisfy { (0x21...0x7E).contains($0) }
            && Set(bytes).count >= varietyMin
        return isSecret ? bytes : nil
    }
}
