import ArgumentParser
import CommandKit
import Foundation
import MartletClient
import NIOHTTP1
import NodeConfig

struct EraseUser: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "erase",
        abstract: "Delete a user with all their messages and files. This cannot be undone.",
        discussion: """
            On a terminal, it asks who gets each group that the user owns. Otherwise the longest-standing admin or \
            member who has signed in and is not suspended does. It also asks whether groups keep the WhatsApp history that the user has \
            imported. Otherwise that is deleted too, unless you pass --keep-imports.
            """,
        aliases: ["delete"])

    @OptionGroup var target: UserCommand.Target
    @Option(help: "The user ID of the person who gets all of the user's groups, and joins them if necessary.")
    var heir: String?
    @Flag(help: "Let groups keep the WhatsApp history that the user has imported.")
    var keepImports = false
    @Flag(help: "Do not ask.")
    var yes = false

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

    private var options: AdminOptions { target.options }

    func run() async throws {
        let asks = heir == nil && !yes && !options.json && isatty(0) == 1 && isatty(1) == 1
        if let heir { try await check(heir) }
        var owned = Owned(groups: [], has_more_groups: false)
        do {
            owned = try options.decode(
                Owned.self, from: try await options.send(.GET, target.path + "/owned-groups"))
        } catch {
            // Scripts do not depend on the list, which a node of an earlier release or a cluster in trouble cannot give.
            if heir != nil || asks && !Self.isNotFound(error) { throw error }
        }
        for group in owned.groups { Self.note("\(target.user) owns '\(group.name)' (\(group.group_id))") }
        if owned.has_more_groups { Self.note("The user has too many conversations to find every group.") }
        // All answers come first, so that nothing has changed if the operator stops.
        var heirs: [String?] = []
        for group in owned.groups { heirs.append(asks ? try await ask(group) : heir) }
        let keepsImports = try await decideOnImports(asks: asks)
        for (group, chosen) in zip(owned.groups, heirs) {
            if let chosen {
                let path = "/groups/\(group.group_id)"
                _ = try await options.send(.POST, path + "/members", ["user_ids": [chosen]])
                _ = try await options.send(.POST, path + "/owner", ["user_id": chosen])
            }
            Self.note(
                "'\(group.name)' goes to \(chosen ?? group.heir_id ?? "nobody, as it has no other member")")
            if chosen == nil, let standard = group.heir_id, (try? await isSuspended(standard)) == true {
                Self.note("\(standard) is suspended; name another owner with 'martlet group owner'")
            }
        }
        let path = target.path + (keepsImports ? "?keep_imports=1" : "")
        try await options.change(.DELETE, path, done: "erased \(target.user)")
    }

    /// Whether the groups keep what the user has imported.
    private func decideOnImports(asks: Bool) async throws -> Bool {
        var groups: [Imports.Group] = []
        do {
            groups = try options.decode(
                Imports.self, from: try await options.send(.GET, target.path + "/imports")
            ).groups
        } catch {
            // A node of an earlier release has no such list, and would ignore `keep_imports`.
            if keepImports || asks && !Self.isNotFound(error) { throw error }
        }
        for group in groups {
            Self.note("\(target.user) imported the history of '\(group.name)' (\(group.group_id))")
        }
        if groups.isEmpty { return keepImports }
        let keeps = try keepImports || asks && askAboutImports()
        Self.note(keeps ? "The imported history stays" : "The imported history is deleted too")
        return keeps
    }

    private func askAboutImports() throws -> Bool {
        while true {
            StandardStream.output.write("Leave the imported history to the members? yes or no: ")
            guard let line = readLine() else { throw CommandFailure(.failed, "stopped; nothing was changed") }
            switch line.trimmingCharacters(in: .whitespaces).lowercased() {
            case "y", "yes": return true
            case "n", "no": return false
            default: continue
            }
        }
    }

    /// `nil` leaves it to the group's own rule.
    private func ask(_ group: Owned.Group) async throws -> String? {
        let standard = group.heir_id.map { "\(group.heir_name ?? $0) (\($0))" } ?? "nobody"
        while true {
            StandardStream.output.write(
                "Who gets '\(group.name)'? User ID, or Enter for \(standard): ".printable)
            guard let line = readLine() else { throw CommandFailure(.failed, "stopped; nothing was changed") }
            let answer = line.trimmingCharacters(in: .whitespaces)
            if answer.isEmpty { return nil }
            do {
                try await check(answer)
                return answer
            } catch let failure as CommandFailure {
                Self.note(failure.description)
            }
        }
    }

    private func check(_ heir: String) async throws {
        guard !heir.isEmpty, heir != target.user else {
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

    private static func isNotFound(_ error: any Error) -> Bool {
        (error as? CommandFailure)?.description.hasSuffix("(not_found)") == true
    }

    private static func note(_ text: String) { StandardStream.error.write(text.printable + "\n") }
}
