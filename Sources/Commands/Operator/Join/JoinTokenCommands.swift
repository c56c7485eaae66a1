import Admin
import ArgumentParser
import Foundation
import Joining
import MartletClient
import NIOHTTP1
import NodeConfig

struct JoinTokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join-token",
        abstract: "Create, list and revoke tokens with which servers join the cluster.",
        discussion: """
            Without a subcommand it creates a token, and prints the command for the new server. A token works once, \
            and for an hour. Whoever has it gets all of the cluster's secrets.
            """,
        subcommands: [Create.self, List.self, Revoke.self], defaultSubcommand: Create.self)

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Create a token for one new server.")
        @OptionGroup var options: AdminOptions

        /// Standard output has only the command, so that it can be piped to `martlet join`.
        func run() async throws {
            let text = try await options.send(.POST, "/join-tokens")
            let made = try options.decode(NewJoinTokenView.self, from: text)
            let isLoopback = HostPort(made.peerAddress)?.isLoopback == true
            if !options.json, !isLoopback, isatty(STDOUT_FILENO) == 1 {
                StandardStream.error.write(
                    "Run this as root on the new server. It works once, within an hour.\n")
            }
            print(options.json ? text : "martlet join \(made.token.printable)")
            guard isLoopback else { return }
            fflush(nil)
            let isLocal = HostPort(host: try options.endpoint().host, port: 0).isLoopback
            let command = OpenPeerPort.command(
                address: isLocal ? OpenPeerPort.onlyPrivateAddress : nil, configurationFile: made.configFile)
            StandardStream.error.write(
                "warning: the peer port is on loopback (\(made.peerAddress.printable)), so only nodes on the same host can "
                    + "use this token. For another server, open the port on this server's private address, and create a "
                    + "new token:\n    \(command)\n")
        }
    }

    struct List: AsyncParsableCommand {
        private struct Token: ListedItem {
            static let field = "tokens"
            static let columns = ["id", "expires"]

            var id: String
            var expires_at: ListedTime

            var cells: [String] { [id, expires_at.text] }
        }

        static let configuration = CommandConfiguration(abstract: "List the tokens that can still be used.")
        @OptionGroup var options: AdminOptions

        func run() async throws {
            let text = try await options.send(.GET, "/join-tokens")
            if options.json { return print(text) }
            let tokens = try options.decode(Page.self, from: text).tokens
            print(tokens.isEmpty ? "no join tokens" : Token.table(tokens))
        }

        private struct Page: Decodable {
            var tokens: [Token]
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Revoke a token.")
        @OptionGroup var options: AdminOptions
        @Argument(help: "The token, or its ID.")
        var token: String

        /// The token itself never goes into a path, which would be logged.
        func run() async throws {
            var id = token.trimmingCharacters(in: .whitespacesAndNewlines)
            if id.wholeMatch(of: #/[0-9A-Za-z]{1,20}/#) == nil {
                id = try JoinTicket(in: Array(token.utf8)).id
            }
            try await options.change(.DELETE, "/join-tokens/\(id)", done: "revoked the join token \(id)")
        }
    }
}
