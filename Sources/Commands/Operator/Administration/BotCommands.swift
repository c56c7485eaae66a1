import ArgumentParser
import CommandKit
import Foundation
import MartletClient
import NIOHTTP1
import NodeConfig
import Vocabulary

struct BotCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bot", abstract: "Create and manage bot accounts.",
        discussion: "To suspend or erase a bot, use 'martlet user' with its ID.",
        subcommands: [Create.self, List.self, Change.self, Token.self, Revoke.self])

    struct Target: ParsableArguments {
        @Argument(help: "The bot's name or ID.")
        var bot: String

        @OptionGroup var options: AdminOptions

        var path: String { "/bots/" + bot.percentEncoded }
    }

    struct Events: ParsableArguments {
        @Option(
            help: "Where the events of the bot's conversations are posted. An empty value turns that off.")
        var url: String?

        @Option(
            help: ArgumentHelp(
                "The events to post, separated by commas: \(EventTypes.expectation). "
                    + "(default for a new bot: \(EventTypes.standard.names.joined(separator: ",")))"))
        var types: String?

        var fields: [String: Any] {
            var fields: [String: Any] = [:]
            if let url { fields["url"] = url }
            if let types { fields["types"] = types.split { $0 == "," || $0 == " " }.map(String.init) }
            return fields
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a bot and print its token.",
            discussion:
                "The token goes to standard output. The bot's ID and the secret that signs its events go to "
                + "standard error, or into the object that --json prints.")

        @Argument(help: "The name that people see and search for.")
        var name: String

        @OptionGroup var events: Events
        @OptionGroup var options: AdminOptions

        func run() async throws {
            let fields = events.fields.merging(["name": name]) { $1 }
            try Bot.printCredentials(try await options.send(.POST, "/bots", fields), options)
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the bots, with failed deliveries and loops.")

        @OptionGroup var options: AdminOptions

        private struct Response: Decodable {
            var bots: [Bot]
        }

        func run() async throws {
            let text = try await options.send(.GET, "/bots")
            if options.json { return print(text) }
            let bots = try options.decode(Response.self, from: text).bots
            print(bots.isEmpty ? "no bots" : Bot.table(Bot.byName(bots)))
            let problems = Bot.byName(bots).flatMap(\.problems)
            if !problems.isEmpty { print("\n" + problems.joined(separator: "\n")) }
        }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Change a bot's URL, or the events that it gets.")

        @OptionGroup var target: Target
        @OptionGroup var events: Events

        func validate() throws {
            if events.fields.isEmpty { throw ValidationError("give --url or --types") }
        }

        func run() async throws {
            let text = try await target.options.send(.PATCH, target.path, events.fields)
            print(target.options.json ? text : Bot.table([try target.options.decode(Bot.self, from: text)]))
        }
    }

    struct Token: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Give a bot a new token and a new secret. The earlier ones stop working.")

        @OptionGroup var target: Target

        func run() async throws {
            try Bot.printCredentials(
                try await target.options.send(.POST, target.path + "/token"), target.options)
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Revoke a bot's token. It gets no events until it has a new one.")

        @OptionGroup var target: Target

        func run() async throws {
            try await target.options.change(
                .DELETE, target.path + "/token", done: "the token of \(target.bot) is revoked")
        }
    }
}

private struct Bot: ListedItem {
    struct Incident: Decodable {
        var conversation_id: String
        var at: ListedTime
        var reason: String

        var text: String { "\(at.text) in conversation \(conversation_id): \(reason.printable)" }
    }

    var user_id: String
    var name: String
    var url: String?
    var types: [String]
    var state: String
    var token: String?
    var secret: String?
    var delivery: String?
    var failing_conversations: Int?
    var failure: Incident?
    var skipped_events: Int?
    var last_skip: Incident?
    var last_loop: Incident?

    static let field = "bots"
    static let columns = ["id", "name", "state", "url", "events"]
    var cells: [String] {
        let state = delivery == "failing" ? "failing" : state
        return [user_id, name, state, url ?? "-", url == nil ? "-" : types.joined(separator: ",")]
    }
    var sortName: String? { name }

    var problems: [String] {
        let (chats, events) = (failing_conversations ?? 0, skipped_events ?? 0)
        let lines: [String?] = [
            failure.map { "deliveries fail in \(chats) chat\(chats == 1 ? "" : "s"), since \($0.text)" },
            last_skip.map { "skipped \(events) rejected event\(events == 1 ? "" : "s"), last at \($0.text)" },
            last_loop.map { "a loop was stopped at \($0.text)" },
        ]
        return lines.compactMap { $0.map { "\(user_id): \($0)" } }
    }

    static func printCredentials(_ text: String, _ options: AdminOptions) throws {
        if options.json { return print(text) }
        let bot = try options.decode(Bot.self, from: text)
        StandardStream.error.write(
            """
            \(bot.name.printable) has the ID \(bot.user_id). Its secret and token are not shown again.
            Secret that signs its events: \(bot.secret ?? "")
            Token:

            """)
        print(bot.token ?? "")
    }
}
