import ClientProtocol
import Codec
import Foundation
import Hummingbird
import HummingbirdCore
import Model
import NIOCore
import Vocabulary

extension Request {
    private static let queryBytesMax = 256

    /// The JSON object in the body. An empty body has no fields.
    ///
    /// - Parameter names: rejects other fields, where ignoring a misspelled one would do harm.
    func object(allowing names: [String]? = nil, bytesMax: Int = 16_384, list: BodyObject.LongList? = nil)
        async throws(Refusal) -> BodyObject
    {
        guard let bytes = try? await body.collect(upTo: bytesMax).readableBytesView else {
            throw Refusal(
                .frameTooLarge, "the body is incomplete or has more than \(bytesMax) bytes")
        }
        let object = try BodyObject(bytes.isEmpty ? Array("{}".utf8) : Array(bytes), list: list)
        if let names, let unknown = object.names.filter({ !names.contains($0) }).min() {
            throw .invalid(unknown, "is not a known field; use \(names.joined(separator: " or "))")
        }
        return object
    }

    /// `?query=`, in which `+` is a space, as browsers encode it.
    func searchText() throws(Refusal) -> String {
        let text = URI("/?" + (uri.query ?? "").replacing("+", with: "%20")).queryParameters["query"] ?? ""
        guard text.utf8.count <= Self.queryBytesMax else {
            throw .invalid("query", "has more than \(Self.queryBytesMax) bytes")
        }
        return text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }

    func limit(default standard: Int) throws(Refusal) -> Int {
        guard let text = uri.queryParameters["limit"], !text.isEmpty else { return standard }
        guard let limit = Int(text), (1...ListQuery.limitMax).contains(limit) else {
            throw .invalid("limit", "must be between 1 and \(ListQuery.limitMax)")
        }
        return limit
    }

    func flag(_ name: String) throws(Refusal) -> Bool {
        switch uri.queryParameters[name[...]] {
        case nil, "0", "false": return false
        case "1", "true": return true
        default: throw .invalid(name, "must be 1 or 0")
        }
    }

    /// A cursor is the kind of its list, followed by a key.
    func cursor(of kind: ListKind) throws(Refusal) -> [UInt8] {
        guard let text = uri.queryParameters["cursor"], !text.isEmpty else { return [] }
        guard text.utf8.count <= 1_024, let bytes = Base64.decode(canonicalURL: String(text)),
            bytes.first == kind.rawValue
        else {
            throw Refusal(
                .badCursor, "cursor is not valid; use next_cursor from the previous page",
                details: [RefusalDetail("field", .text("cursor"))])
        }
        return Array(bytes.dropFirst())
    }
}

/// Parses IDs in the path. A malformed ID is refused with `not_found`.
extension AdminContext {
    func parameter(_ name: String) -> String { parameters.get(name)?.removingPercentEncoding ?? "" }

    func user(_ name: String) throws(Refusal) -> UserID {
        guard let user = UserID(parameter(name)) else {
            throw Refusal(.notFound, "no such user; a user ID is \(UserID.syntax)")
        }
        return user
    }

    func group() throws(Refusal) -> ConversationID {
        guard let group = ConversationID(parameter("id")) else {
            throw Refusal(.notFound, "no such group; a group ID is a UUID")
        }
        return group
    }
}

extension Refusal {
    static func invalid(_ field: String, _ reason: String) -> Refusal {
        Refusal(.invalidRequest, "\(field) \(reason)", details: [RefusalDetail("field", .text(field))])
    }
}
