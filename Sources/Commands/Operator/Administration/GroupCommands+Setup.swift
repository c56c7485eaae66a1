import Admin
import ArgumentParser
import CommandKit
import Foundation
import NIOHTTP1
import NodeConfig

/// Creating groups, adding members, and the settings that only an operator has.
extension GroupCommand {
    static let unencryptedNote =
        "The group is not end-to-end encrypted, because the server cannot admit readers. If a member turns encryption "
        + "on, people whom you add later wait until a member lets them in."
    static let encryptedNote =
        "The group is end-to-end encrypted. People whom the server adds can read it only after a member lets them in."

    fileprivate struct Outcome: Decodable {
        var group_id: String?
        var encrypted: Bool
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a group and print its ID.", discussion: GroupCommand.unencryptedNote)
        @OptionGroup var options: AdminOptions
        @Argument(help: "The group's name.")
        var name: String
        @Option(help: "The owner's user ID.")
        var owner: String
        @Flag(help: "Add every person who signs up or is imported from now on.")
        var autoJoin = false
        @Flag(help: "Create it even if an open group has this name.")
        var force = false

        func run() async throws {
            let text = try await options.send(
                .POST, "/groups", ["name": name, "owner_id": owner, "auto_join": autoJoin, "force": force])
            print(options.json ? text : try options.decode(Outcome.self, from: text).group_id ?? "")
            StandardStream.error.write(GroupCommand.unencryptedNote + "\n")
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Add people to a group.")
        @OptionGroup var target: Target
        @Argument(help: "Up to 1000 user IDs.")
        var users: [String]

        func run() async throws {
            let text = try await target.options.send(.POST, target.path + "/members", ["user_ids": users])
            try target.confirm(
                text, users.count == 1 ? "\(users[0]) is a member" : "all \(users.count) people are members")
        }
    }

    struct Rename: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Change a group's name.")
        @OptionGroup var target: Target
        @Argument(help: "The new name.")
        var name: String

        func run() async throws {
            try await target.options.change(.PATCH, target.path, ["name": name], done: "renamed the group")
        }
    }

    struct AnnouncementOnly: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Let only a group's owner and admins write, or everybody again.")
        @OptionGroup var target: Target
        @Argument(help: "on or off.")
        var state: AutoJoin.Switch

        func run() async throws {
            let text = try await target.options.send(.PATCH, target.path, ["announcement_only": state == .on])
            try target.confirm(text, "announcement-only is \(state.rawValue)", addsPeople: false)
        }
    }

    struct AutoJoin: AsyncParsableCommand {
        enum Switch: String, CaseIterable, ExpressibleByArgument { case on, off }

        static let configuration = CommandConfiguration(
            abstract: "Add every new person to a group, or stop that.")
        @OptionGroup var target: Target
        @Argument(help: "on or off.")
        var state: Switch

        func run() async throws {
            let text = try await target.options.send(.PATCH, target.path, ["auto_join": state == .on])
            try target.confirm(text, "auto-join is \(state.rawValue)", addsPeople: state == .on)
        }
    }

    struct Retention: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Set how long a group keeps its messages. Older ones are deleted at once, for good.")
        @OptionGroup var target: Target
        @Argument(help: "Such as 90d or 12h; 'forever'; or 'default' for the cluster's limits.retention_ms.")
        var period: String
        @Flag(help: "Do not ask.")
        var yes = false
        @Flag(help: "Only say how many messages the period would delete.")
        var dryRun = false

        /// No "m": it could be meant as months, and would delete nearly everything.
        private static let units: [Character: Int] = ["s": 1_000, "h": 3_600_000, "d": 86_400_000]

        func run() async throws {
            let (milliseconds, options) = (try milliseconds(), target.options)
            if dryRun {
                let text = try await forecast(milliseconds).get()
                return print(
                    options.json ? text : "would delete \(try figures(in: text)); nothing was changed")
            }
            if milliseconds != 0 { try await announce(milliseconds) }
            let text = try await options.send(.PATCH, target.path, ["retention_ms": milliseconds ?? NSNull()])
            try target.confirm(text, "retention: \(period)", addsPeople: false)
        }

        /// Parses the retention period: zero for "forever", and `nil` for the cluster's default.
        private func milliseconds() throws -> Int? {
            if period == "default" { return nil }
            if period == "forever" { return 0 }
            guard let suffix = period.last, let unit = Self.units[suffix], let count = Int(period.dropLast()),
                (1...1_000_000).contains(count)
            else {
                throw ValidationError(
                    "the period must be days (90d), hours (12h), seconds (30s), 'forever' or 'default', not '\(period)'"
                )
            }
            return count * unit
        }

        /// Throws if the group is unreachable. Returns a failure if only the forecast fails.
        private func forecast(_ milliseconds: Int?) async throws -> Result<String, any Error> {
            do {
                return .success(try await RetentionPreview.forecast(for: target, milliseconds: milliseconds))
            } catch {
                _ = try await target.options.get(target.path)
                return .failure(error)
            }
        }

        private func figures(in text: String) throws -> String {
            try target.options.decode(RetentionForecastView.self, from: text).figures(
                withConversations: false)
        }

        private func announce(_ milliseconds: Int?) async throws {
            let amount =
                switch try await forecast(milliseconds) {
                case .success(let text): try figures(in: text)
                case .failure(let error): "an unknown number of messages (\(error))"
                }
            guard milliseconds != nil, !yes, !target.options.json, isatty(0) == 1, isatty(1) == 1 else {
                StandardStream.error.write("this deletes \(amount)\n")
                return
            }
            StandardStream.output.write(
                "This deletes \(amount). Delete all messages older than \(period), for good? [y/N] ")
            guard ["y", "yes"].contains(readLine()?.lowercased() ?? "") else {
                throw CommandFailure(.failed, "stopped; nothing was changed")
            }
        }

        static func text(_ milliseconds: Int) -> String {
            if milliseconds == 0 { return "forever" }
            for suffix in "dhs" {
                if let unit = units[suffix], milliseconds % unit == 0 {
                    return "\(milliseconds / unit)\(suffix)"
                }
            }
            return "\(milliseconds) ms"
        }
    }
}

extension GroupCommand.Target {
    fileprivate func confirm(_ response: String, _ done: String, addsPeople: Bool = true) throws {
        print(options.json ? response : done.printable)
        if addsPeople, try options.decode(GroupCommand.Outcome.self, from: response).encrypted {
            StandardStream.error.write(GroupCommand.encryptedNote + "\n")
        }
    }
}
