import Accounts
import Model
import Vocabulary

/// People's names before their first rename. A large import reads the audit log once, when a name is
/// first needed.
actor OriginalNames {
    private let list: Provisioner.Lister
    private let looksUpEach: Bool
    private var reading: Task<[String: String], any Error>?

    init(list: @escaping Provisioner.Lister, looksUpEach: Bool) {
        self.list = list
        self.looksUpEach = looksUpEach
    }

    func name(of user: UserID) async throws -> String? {
        if looksUpEach, let entries = try await list(.personalAudit, user.text) {
            return Self.names(in: entries)[user.text]
        }
        let task = reading ?? Task { [list] in Self.names(in: try await list(.audit, "user.rename") ?? []) }
        reading = task
        return try await task.value[user.text]
    }

    /// Parses the details that `AuditEntry.change` writes. Entries come newest first, so the oldest name
    /// wins.
    private static func names(in items: [ListItem]) -> [String: String] {
        let quoted = #/"((?:[^"]|"")*)" to /#
        var names: [String: String] = [:]
        for case .audit(let entry) in items where entry.action == "user.rename" {
            names[entry.target] = entry.detail.prefixMatch(of: quoted).map {
                String($0.1).replacing("\"\"", with: "\"")
            }
        }
        return names
    }
}
