import CommandKit
import Foundation
import MartletClient
import NIOHTTP1
import NodeConfig

/// Hands one user's groups over, and erases the user.
struct Erasure {
    let user: String
    /// All users that the command erases. None of them can become a group's new owner.
    let leavers: [String]
    let heir: String?
    let keepImports: Bool
    let asks: Bool
    let options: AdminOptions

    private struct Owned: Decodable {
        struct Group: Decodable {
            var group_id: String
            var name: String
            var heir_id: String?
            var heir_name: String?
        }

        var groups: [Group]
        var has_more_groups: Bool
    }

    private struct Imports: Decodable {
        struct Group: Decodable {
            var group_id: String
            var name: String
        }

        var groups: [Group]
    }

    /// The operator closed the input instead of answering.
    struct Stopped: ExitCodeError {
        let exit = ProcessExit.failed
        let description = "stopped; nothing was changed"
    }

    private var path: String { "/users/\(user.percentEncoded)" }

    /// Returns the node's response.
    func run() async throws -> String {
        if let heir { try await check(heir) }
        var owned = Owned(groups: [], has_more_groups: false)
        do {
            owned = try options.decode(
                Owned.self, from: try await options.send(.GET, path + "/owned-groups"))
        } catch {
            // A degraded cluster cannot list a user's groups. That must not stop a scripted erasure.
            if heir != nil || asks { throw error }
        }
        for group in owned.groups { Self.note("\(user) owns '\(group.name)' (\(group.group_id))") }
        if owned.has_more_groups { Self.note("The user has too many conversations to find every group.") }
        // Asks all questions first, so that nothing has changed if the operator stops.
        var heirs: [String?] = []
        for group in owned.groups { heirs.append(asks ? try await ask(group) : heir) }
        let keepsImports = try await decideOnImports(asks: asks)
        for (group, chosen) in zip(owned.groups, heirs) {
            if let chosen {
                let groupPath = "/groups/\(group.group_id)"
                _ = try await options.send(.POST, groupPath + "/members", ["user_ids": [chosen]])
                _ = try await options.send(.POST, groupPath + "/owner", ["user_id": chosen])
            }
            Self.note(
                "'\(group.name)' goes to \(chosen ?? group.heir_id ?? "nobody, as it has no other member")")
            if chosen == nil, let standard = group.heir_id, (try? await isSuspended(standard)) == true {
                Self.note("\(standard) is suspended; name another owner with 'martlet group owner'")
            }
        }
        return try await options.send(.DELETE, path + (keepsImports ? "?keep_imports=1" : ""))
    }

    /// Whether the user's imported messages stay in their groups.
    private func decideOnImports(asks: Bool) async throws -> Bool {
        var groups: [Imports.Group] = []
        do {
            groups = try options.decode(
                Imports.self, from: try await options.send(.GET, path + "/imports")
            ).groups
        } catch {
            // As with the groups, a script goes on without the list.
            if asks { throw error }
        }
        for group in groups {
            Self.note("\(user) imported the history of '\(group.name)' (\(group.group_id))")
        }
        if groups.isEmpty { return keepImports }
        let keeps = try keepImports || asks && askAboutImports()
        Self.note(keeps ? "The imported history stays" : "The imported history is deleted too")
        return keeps
    }

    private func askAboutImports() throws -> Bool {
        while true {
            StandardStream.output.write("Leave the imported history to the members? yes or no: ")
            guard let line = readLine() else { throw Stopped() }
            switch line.trimmingCharacters(in: .whitespaces).lowercased() {
            case "y", "yes": return true
            case "n", "no": return false
            default: continue
            }
        }
    }

    /// Prompts for the group's new owner; `nil` uses the group's default successor.
    private func ask(_ group: Owned.Group) async throws -> String? {
        let standard = group.heir_id.map { "\(group.heir_name ?? $0) (\($0))" } ?? "nobody"
        while true {
            StandardStream.output.write(
                "Who gets '\(group.name)'? User ID, or Enter for \(standard): ".printable)
            guard let line = readLine() else { throw Stopped() }
            let response = line.trimmingCharacters(in: .whitespaces)
            if response.isEmpty { return nil }
            do {
                try await check(response)
                return response
            } catch let failure as CommandFailure {
                Self.note(failure.description)
            }
        }
    }

    private func check(_ heir: String) async throws {
        guard !heir.isEmpty, !leavers.contains(heir) else {
            throw CommandFailure(.failed, "the groups must go to another user")
        }
        if try await isSuspended(heir) {
            throw CommandFailure(.failed, "\(heir) is suspended, and could not manage a group")
        }
    }

    private func isSuspended(_ user: String) async throws -> Bool {
        struct Person: Decodable { var suspended: Bool }
        let text = try await options.send(.GET, "/users/\(user.percentEncoded)")
        return try options.decode(Person.self, from: text).suspended
    }

    static func note(_ text: String) { StandardStream.error.write(text.printable + "\n") }
}
