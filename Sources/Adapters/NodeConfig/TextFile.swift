import Foundation

/// Reads text as editors and shells save it: with a byte order mark, in UTF-16 (Windows PowerShell), with CRLF.
package enum TextFile {
    package static func contents(of path: String) throws(FileFailure) -> [UInt8] {
        if let data = FileManager.default.contents(atPath: path) { return [UInt8](data) }
        if isDirectory(path) { throw FileFailure(description: "is a directory") }
        if isAccessDenied(path) { throw FileFailure(description: barred) }
        var status = stat()
        if stat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG {
            throw FileFailure(description: "is a pipe or a device; give a regular file")
        }
        throw FileFailure(
            description: FileManager.default.fileExists(atPath: path)
                ? "cannot be read; check its permissions" : "no such file")
    }

    package static let barred =
        "cannot be reached, because the current user may not enter a directory on its path"

    /// Whether permissions prevent checking if a file exists at this path.
    package static func isAccessDenied(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) != 0 && errno == EACCES
    }

    /// Throws if a file cannot be created at this path.
    package static func checkOutput(_ path: String) throws(FileFailure) {
        if isDirectory(path) || path.hasSuffix("/") {
            throw FileFailure(description: "this names a directory; give the name of a file")
        }
        let parent = TypedPath.parent(of: try TypedPath.absolute(path))
        if isAccessDenied(parent) { throw FileFailure(description: barred) }
        guard isDirectory(parent) else {
            throw FileFailure(description: "there is no directory \(parent.printable); create it first")
        }
    }

    package static func isDirectory(_ path: String) -> Bool {
        var isDirectory: ObjCBool = false
        return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory)
            && isDirectory.boolValue
    }

    /// The same text in UTF-8, without a byte order mark.
    package static func utf8(_ bytes: [UInt8]) -> [UInt8] {
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return Array(bytes.dropFirst(3)) }
        if bytes.starts(with: [0xFF, 0xFE]) { return utf16(bytes.dropFirst(2), isBigEndian: false) }
        if bytes.starts(with: [0xFE, 0xFF]) { return utf16(bytes.dropFirst(2), isBigEndian: true) }
        // Without a byte order mark, UTF-16 is recognised by the zeros between ASCII characters.
        for zero in 0...1
        where bytes.count >= 8 && (0..<8).allSatisfy({ (bytes[$0] == 0) == ($0 % 2 == zero) }) {
            return utf16(bytes[...], isBigEndian: zero == 0)
        }
        return bytes
    }

    /// The secret in a file: its text without surrounding white space. A binary file loses only one final newline.
    package static func secret(_ bytes: [UInt8]) -> [UInt8] {
        let converted = utf8(bytes)
        let text = String(decoding: converted, as: UTF8.self)
        guard !text.unicodeScalars.contains("\u{FFFD}") else { return withoutFinalNewline(bytes) }
        return Array(text.trimmingCharacters(in: .whitespacesAndNewlines).utf8)
    }

    private static func withoutFinalNewline(_ bytes: [UInt8]) -> [UInt8] {
        bytes.last == UInt8(ascii: "\n") ? Array(bytes.dropLast()) : bytes
    }

    private static func utf16(_ bytes: ArraySlice<UInt8>, isBigEndian: Bool) -> [UInt8] {
        let units = stride(from: bytes.startIndex, to: bytes.endIndex - 1, by: 2).map { index in
            let unit = UInt16(bytes[index]) << 8 | UInt16(bytes[index + 1])
            return isBigEndian ? unit : unit.byteSwapped
        }
        return Array(String(decoding: units, as: UTF16.self).utf8)
    }
}

package struct FileFailure: Error, CustomStringConvertible {
    package let description: String
}
