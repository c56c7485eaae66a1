import ArgumentParser
import MartletClient
import NIOHTTP1

struct GroupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "group",
        abstract: "Create, find, rename, hand over and close groups, and change their members.",
        subcommands: [
            List.self, Show.self, Create.self, Add.self, Rename.self, AnnouncementOnly.self, AutoJoin.self,
            Retention.self, Owner.self,
            Remove.self,
            RevokeHook.self, Close.self,
        ])

    struct Target: ParsableArguments {
        @OptionGroup var options: AdminOptions
        @Argument(help: "Group ID, as 'martlet group list' shows it.")
        var group: String

        var path: String { "/groups/\(group.percentEncoded)" }

        func validate() throws {
            if group.isEmpty { throw ValidationError("the group ID is empty") }
        }
    }

    struct Group: ListedItem {
        static let field = "groups"
        static let columns = ["id", "name", "members", "state", "last activity"]

        var group_id: String
        var name: String
        var member_count: Int
        var closed: Bool
        var last_activity: ListedTime
        var hooks: [Hook]?
        var auto_join: Bool?
        var announcement_only: Bool?
        var retention_ms: Int?

        var sortName: String? { name }
        var cells: [String] {
            [group_id, name, String(member_count), closed ? "closed" : "open", last_activity.text]
        }
    }

    struct Hook: ListedItem {
        static let field = "hooks"
        static let columns = ["webhook", "name", "created by"]

        var hook_id: String
        var name: String
        var created_by: String

        var cells: [String] { [hook_id, name, created_by] }
    }

    struct Member: ListedItem {
        static let field = "members"
        static let columns = ["member", "name", "role"]

        var user_id: String
        var name: String
        var role: String

        var sortName: String? { name }
        var cells: [String] { [user_id, name, role] }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List or search groups.")
        @OptionGroup var options: AdminOptions
        @OptionGroup var paging: PageOptions
        @Argument(help: "Parts of a name, or an ID.")
        var query: String?

        func run() async throws { try await options.list("/groups", query: query, paging, as: Group.table) }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show a group with its members.")
        @OptionGroup var target: Target
        @OptionGroup var paging: PageOptions

        func run() async throws {
            let options = target.options
            if !options.json {
                let group = try options.decode(
                    Group.self, from: try await options.get(target.path + "?limit=1"))
                print(Group.table([group]) + "\n")
                if group.announcement_only == true { print("Only its admins can write.\n") }
                if group.auto_join == true { print("Every new person joins this group.\n") }
                if let period = group.retention_ms { print("retention: \(Retention.text(period))\n") }
                if let hooks = group.hooks, !hooks.isEmpty { print(Hook.table(hooks) + "\n") }
            }
            try await options.list(target.path, paging, as: Member.table)
        }
    }

    struct Owner: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a member the owner. The previous owner becomes an admin.")
        @OptionGroup var target: Target
        @Argument(help: "The member's user ID.")
        var user: String

        func run() async throws {
            try await target.options.change(
                .POST, target.path + "/owner", ["user_id": user], done: "\(user) owns the group")
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Remove a member, even the owner.")
        @OptionGroup var target: Target
        @Argument(help: "The member's user ID.")
        var user: String

        func run() async throws {
            try await target.options.change(
                .DELETE, target.path + "/members/\(user.percentEncoded)", done: "removed \(user)")
        }
    }

    struct RevokeHook: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Revoke an incoming webhook. Its messages stay.")
        @OptionGroup var target: Target
        @Argument(help: "Webhook ID, as 'martlet group show' shows it.")
        var hook: String

        func run() async throws {
            try await target.options.change(
                .DELETE, target.path + "/hooks/\(hook.percentEncoded)", done: "revoked the webhook")
        }
    }

    struct Close: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Close a group permanently. Members can still read it.", aliases: ["delete"])
        @OptionGroup var target: Target

        func run() async throws {
            try await target.options.change(.DELETE, target.path, done: "closed the group")
        }
    }
}
