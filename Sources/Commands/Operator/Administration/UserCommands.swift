import ArgumentParser
import MartletClient
import NIOHTTP1
import NodeConfig

struct UserCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "user",
        abstract: "Import, find, rename, suspend, reset, sign out, export and erase users.",
        subcommands: [
            List.self, Show.self, Suspend.self, Unsuspend.self, Reset.self, SignOut.self, EraseUser.self,
            ImportPeople.self, ExportUser.self,
            NameAdministrator.self, RenameUser.self,
        ])

    struct Target: ParsableArguments {
        @OptionGroup var options: AdminOptions
        @Argument(help: "User ID, as 'martlet user list' shows it.")
        var user: String

        var path: String { "/users/\(user.percentEncoded)" }

        func validate() throws {
            if user.isEmpty { throw ValidationError("the user ID is empty") }
        }
    }

    struct User: ListedItem {
        static let field = "users"
        static let columns = ["id", "name", "username", "state", "last seen", "media", "sign-on", "created"]

        var user_id: String
        var name: String
        var username: String?
        var suspended: Bool
        var suspended_reason: String?
        var single_sign_on: String?
        var provider_login: String?
        var provider_email: String?
        var admin: Bool?
        var created_at: ListedTime
        var online: Bool
        var last_seen: ListedTime?
        var media_bytes: Int
        var devices: [Device]?
        var groups: [Group]?

        var sortName: String? { name }
        var cells: [String] {
            [
                user_id, name, username ?? "-", state,
                last_seen?.text ?? "never", CopyProgress.size(media_bytes), signOn, created_at.text,
            ]
        }

        private var state: String {
            let isLapsed = single_sign_on == "lapsed"
            let state = suspended ? "suspended" : isLapsed ? "lapsed" : online ? "online" : "active"
            return admin == true ? state + ", admin" : state
        }

        private var signOn: String {
            let names = [provider_login, provider_email].compactMap { $0 }
            return names.isEmpty ? single_sign_on ?? "-" : names.joined(separator: " ")
        }
    }

    struct Device: ListedItem {
        static let field = "devices"
        static let columns = ["device", "name", "last seen"]

        var device_id: String
        var name: String
        var last_seen: ListedTime
        var connected: Bool

        var cells: [String] { [device_id, name, connected ? "connected" : last_seen.text] }
    }

    struct Group: ListedItem {
        static let field = "groups"
        static let columns = ["group", "name"]

        var group_id: String
        var name: String

        var sortName: String? { name }
        var cells: [String] { [group_id, name] }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List or search users.")
        @OptionGroup var options: AdminOptions
        @OptionGroup var paging: PageOptions
        @Argument(
            help:
                "The beginning of an ID, a username, words of a name, or the provider's login or e-mail address."
        )
        var query: String?

        @Option(help: "'created' lists the newest first, and 'storage' those with the most files.")
        var sort: String?

        func run() async throws {
            try await options.list("/users", query: query, sort: sort, paging, as: User.table)
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show a user with devices and groups.")
        @OptionGroup var target: Target

        func run() async throws {
            let text = try await target.options.get(target.path)
            if target.options.json { return print(text) }
            let user = try target.options.decode(User.self, from: text)
            print(User.table([user]))
            if let state = user.single_sign_on { print("\nsingle sign-on: \(state)") }
            if let reason = user.suspended_reason, !reason.isEmpty {
                print("\nsuspended: \(reason.printable)")
            }
            if let devices = user.devices, !devices.isEmpty { print("\n" + Device.table(devices)) }
            if let groups = user.groups, !groups.isEmpty { print("\n" + Group.table(Group.byName(groups))) }
        }
    }

    struct Suspend: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Disconnect a user and reject their tokens, sign-ins and invites. Messages stay.")
        @OptionGroup var target: Target
        @Option(help: "Stored with the user and in the audit log. The user does not see it.")
        var reason = ""

        func run() async throws {
            try await target.options.change(
                .POST, target.path + "/suspend", ["reason": reason], done: "suspended \(target.user)")
        }
    }

    struct Unsuspend: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "End a suspension.")
        @OptionGroup var target: Target

        func run() async throws {
            try await target.options.change(
                .POST, target.path + "/unsuspend", done: "unsuspended \(target.user)")
        }
    }

    struct Reset: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Print a link that signs in one device and asks for a new password. It is valid for a day.",
            discussion: warning)
        private static let warning =
            "A reset link does not open encrypted chats. Without a passkey, the recovery code or another device, "
            + "the person must start with new keys: earlier messages stay unreadable, their other devices become "
            + "locked, and their contacts are told. A passkey or the recovery code also signs in without a link."
        @OptionGroup var target: Target

        @Flag(help: "Also if the identity provider no longer confirms the user.")
        var force = false

        private struct Link: Decodable {
            var url: String
        }

        func run() async throws {
            let text = try await target.options.send(.POST, target.path + "/reset", ["force": force])
            print(target.options.json ? text : try target.options.decode(Link.self, from: text).url)
            StandardStream.error.write("Warning: \(Self.warning)\n")
        }
    }

    struct SignOut: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Sign one of a user's devices out.")
        @OptionGroup var target: Target
        @Argument(help: "Device ID, as 'martlet user show' shows it.")
        var device: String

        func run() async throws {
            try await target.options.change(
                .DELETE, target.path + "/devices/\(device.percentEncoded)", done: "signed out \(device)")
        }
    }
}
