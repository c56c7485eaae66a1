import ClientProtocol
import Codec
import GatewayCore

/// Extracts the JSON from a request to an incoming webhook. It detects the format from the body, because
/// `curl -d` labels JSON as a form, and some senders set no content type.
enum HookBody {
    /// Accepts JSON, and URL-encoded or multipart forms with JSON in `payload` or with the payload's fields.
    static func payload(_ body: [UInt8], type: String? = nil) throws(SlackFailure) -> JSONObject {
        let charset = HookCharset(contentType: type)
        func object(_ json: ArraySlice<UInt8>) throws(SlackFailure) -> JSONObject {
            try Self.object(charset.text(json))
        }
        // .NET writes a byte order mark.
        let body = body.trimmingPrefix([0xEF, 0xBB, 0xBF]).drop { $0 <= UInt8(ascii: " ") }
        if body.first == UInt8(ascii: "{") || body.first == UInt8(ascii: "[") { return try object(body) }
        // `curl -d 'payload={"text":"a & b"}'` does not percent-encode its data.
        if body.starts(with: "payload={".utf8), let payload = try? object(body.dropFirst("payload=".count)) {
            return payload
        }
        let fields = body.starts(with: "--".utf8) ? multipart(body) : try urlEncoded(body)
        if let json = fields.last(where: { $0.name == "payload" }) { return try object(json.value) }
        var members: [JSONObject.Member] = []
        for (name, value) in fields where contentFields.contains(name) {
            members.append(JSONObject.Member(name: name, value: .string(try charset.text(value))))
        }
        guard !members.isEmpty else {
            throw SlackFailure(
                "the body must be a JSON object in UTF-8, or a form with JSON in the field payload")
        }
        return JSONObject(members: members)
    }

    private static let contentFields = ["text", "attachments", "blocks", "fallback"]
    private static let otherFields = [
        "payload", "channel", "username", "icon_url", "icon_emoji", "token", "link_names", "mrkdwn", "parse",
    ]

    private static func object(_ text: String) throws(SlackFailure) -> JSONObject {
        let json = Array(text.utf8)[...]
        let value: JSONValue
        do {
            value = try JSONReader.parse(
                escapingControlCharacters(json), valuesMax: JSONReader.requestValuesMax)
        } catch {
            throw SlackFailure("payload is not JSON: \(error.explanation)")
        }
        guard case .object(let object) = value else { throw SlackFailure("payload must be a JSON object") }
        return object
    }

    /// Shell scripts put a command's output into a JSON string without escaping its line breaks.
    private static func escapingControlCharacters(_ json: ArraySlice<UInt8>) -> [UInt8] {
        var escaped: [UInt8] = []
        escaped.reserveCapacity(json.count)
        var (isInString, followsBackslash) = (false, false)
        for byte in json {
            if isInString, byte < 0x20 {
                escaped += "\\u00\(byte < 16 ? "0" : "")\(String(byte, radix: 16))".utf8
            } else {
                escaped.append(byte)
            }
            if byte == UInt8(ascii: "\""), !followsBackslash { isInString.toggle() }
            followsBackslash = byte == UInt8(ascii: "\\") && !followsBackslash
        }
        return escaped
    }

    private typealias Field = (name: String, value: ArraySlice<UInt8>)
    /// A form's fields beyond this number are ignored.
    private static let fieldsMax = 64

    /// `curl -d 'text=C++ & more'` does not percent-encode its data. A text that contains a space cannot have
    /// been encoded, so its `+` is literal.
    private static func urlEncoded(_ body: ArraySlice<UInt8>) throws(SlackFailure) -> [Field] {
        var fields: [Field] = []
        var isTextRaw = false
        for field in body.split(separator: UInt8(ascii: "&"), maxSplits: fieldsMax) {
            let key = field.prefix { $0 != UInt8(ascii: "=") }
            let (name, value) = (String(decoding: key, as: UTF8.self), field.dropFirst(key.count + 1))
            if fields.last?.name == "text",
                isTextRaw || key.count == field.count || key.contains(UInt8(ascii: " ")),
                !(contentFields + otherFields).contains(name)
            {
                throw SlackFailure(
                    "text has an & that is not encoded; send JSON, or use curl --data-urlencode")
            }
            isTextRaw = name == "text" && value.contains(UInt8(ascii: " "))
            let spaced = value.map { $0 == UInt8(ascii: "+") ? UInt8(ascii: " ") : $0 }
            fields.append((name, percentDecoded(bytes: isTextRaw ? value : spaced[...])[...]))
        }
        return fields
    }

    /// RFC 7578. The first line is the delimiter, whose boundary has at most 70 characters.
    private static func multipart(_ body: ArraySlice<UInt8>) -> [Field] {
        let delimiter = body.prefix(72).prefix { $0 != UInt8(ascii: "\r") }
        let parts = body.dropFirst(delimiter.count).split(
            separator: Array("\r\n".utf8) + delimiter, maxSplits: fieldsMax)
        return parts.compactMap { part in
            guard let gap = part.firstRange(of: "\r\n\r\n".utf8),
                let label = part[..<gap.lowerBound].firstRange(of: " name=".utf8)
            else { return nil }
            let name = part[label.upperBound...].drop { $0 == UInt8(ascii: "\"") }
                .prefix { !"\";\r".utf8.contains($0) }
            return (String(decoding: name, as: UTF8.self), part[gap.upperBound...])
        }
    }
}
