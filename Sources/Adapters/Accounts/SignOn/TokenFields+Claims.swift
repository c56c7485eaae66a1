import Codec
import GatewayCore

/// The claims that an operator names in `accounts.oidc`.
extension TokenFields {
    /// The values of a claim, with arrays flattened; `nil` if it is missing.
    ///
    /// A name with dots can also be a path, such as `realm_access.roles`. Its parts can contain dots themselves, as URLs
    /// and client IDs do, and it passes through arrays.
    func values(of claim: String) -> [JSONValue]? {
        Self.follow(claim[...]) { try? value($0) }
    }

    /// Names, numeric IDs, or the keys of an object, which is how Zitadel sends roles; `nil` if the claim is missing.
    func groups(_ claim: String) -> [String]? {
        values(of: claim)?.flatMap { value -> [String] in
            switch value {
            case .string(let name): [name]
            case .integer(let id): [String(id)]
            case .object(let object):
                object.members.filter { $0.value != .null && $0.value != .bool(false) }.map(\.name)
            default: []
            }
        }
    }

    private static func follow(_ path: Substring, in member: (String) -> JSONValue?) -> [JSONValue]? {
        func elements(_ value: JSONValue) -> [JSONValue] {
            if case .array(let elements) = value { elements } else { [value] }
        }
        if let value = member(String(path)), value != .null { return elements(value) }
        for dot in path.indices.reversed() where path[dot] == "." {
            let found = member(String(path[..<dot])).map(elements)?.compactMap { parent -> [JSONValue]? in
                guard case .object(let object) = parent else { return nil }
                return follow(path[dot...].dropFirst()) { object[$0] }
            }
            if let found, !found.isEmpty { return found.flatMap(\.self) }
        }
        return nil
    }
}
