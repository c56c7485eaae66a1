/// Reads `{"error":{"code","message"}}`, the body of a node's error responses.
package enum ErrorBody {
    /// The message and its code. Any other body, such as a proxy's HTML page, is reported by its status.
    package static func reason(status: Int, body: String) -> String {
        guard let error = member("error", of: body), let message = member("message", of: error),
            let code = member("code", of: error)
        else { return "unexpected HTTP status \(status); check that the address belongs to a Martlet node" }
        return "\(message) (\(code))"
    }

    package static func code(of body: String) -> String? {
        member("error", of: body).flatMap { member("code", of: $0) }
    }

    /// A string's value, or the JSON text of a nested object.
    private static func member(_ name: String, of json: String) -> String? {
        Array(json.utf8).withUnsafeBytes { bytes in
            guard var scanner = FrameScanner(bytes) else { return nil }
            while let (key, value) = scanner.next() {
                guard scanner.text(key) == name else { continue }
                return value.kind == .nested
                    ? String(decoding: bytes[value.start..<value.end], as: UTF8.self) : scanner.text(value)
            }
            return nil
        }
    }
}
