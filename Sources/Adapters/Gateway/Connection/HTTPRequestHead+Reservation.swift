import ClientSession
import NIOHTTP1
import Vocabulary

extension Sizes {
    /// A page of rows without messages, such as conversations or people.
    fileprivate var listReservationBytes: Int { size(128 << 10) }
}

extension HTTPRequestHead {
    private var path: Substring { uri.prefix { $0 != "?" } }

    /// The bytes to reserve before the route runs. Zero for the routes whose responses are usually short.
    func responseReservation(_ sizes: Sizes) -> Int {
        let path = path
        if method == .POST {
            switch path {
            case "/v1/users/me/archive/lookup", "/v1/encryption/devices", "/v1/encryption/key-packages":
                return sizes.historyReservationBytes
            case "/v1/users/query", "/v1/previews": return sizes.listReservationBytes
            default: return path.hasSuffix("/export") ? sizes.historyReservationBytes : 0
            }
        }
        guard method == .GET else { return 0 }
        if path.hasPrefix(AdministratorGate.prefix) { return sizes.historyReservationBytes }
        if path.hasPrefix("/v1/users/me/annotations/") { return sizes.historyReservationBytes }
        switch path.split(separator: "/").last ?? "" {
        case "messages", "search", "attachments", "export", "notes", "encryption", "proofs", "welcome",
            "group-info":
            return sizes.historyReservationBytes
        case "conversations", "members", "info", "directory": return sizes.listReservationBytes
        default: return 0
        }
    }

    var isRepeatable: Bool { method == .GET && !RestResponder.hasSideEffects(String(path)) }
}
