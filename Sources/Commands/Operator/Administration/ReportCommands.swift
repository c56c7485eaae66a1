import ArgumentParser
import MartletClient
import NIOHTTP1
import NodeConfig

struct ReportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report", abstract: "Review the messages that users have reported.",
        subcommands: [List.self, Resolve.self])

    struct Report: ListedItem {
        static let field = "reports"
        static let columns = [
            "report", "time", "group", "sender", "message", "reporter", "reason", "unverified text",
            "unverified picture",
        ]

        var report_id: String
        var reported_at: ListedTime
        var group_name: String?
        var sender_id: String
        var content: String
        var reporter_id: String
        var reason: String
        var unverified_text: String?
        var unverified_picture: String?

        var cells: [String] {
            [
                report_id, reported_at.text, group_name ?? "", sender_id, content, reporter_id, reason,
                unverified_text ?? "", unverified_picture == nil ? "" : "shown in the console",
            ]
        }

        /// One field on each line, because messages are too long for a table.
        var paragraph: String {
            zip(Self.columns, cells).filter { !$1.isEmpty }.map { "\($0): \($1.printable)" }.joined(
                separator: "\n")
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List open reports, newest first.")
        @OptionGroup var options: AdminOptions
        @OptionGroup var paging: PageOptions

        func run() async throws {
            try await options.list("/reports", paging) { (reports: [Report]) in
                reports.map(\.paragraph).joined(separator: "\n\n")
            }
        }
    }

    struct Resolve: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Dismiss a report, delete its message for everyone, or suspend the sender.")

        enum Action: String, CaseIterable, ExpressibleByArgument {
            case dismiss, delete, suspend
        }

        @OptionGroup var options: AdminOptions
        @Argument(help: "Report ID.")
        var report: String
        @Argument(help: "What to do.")
        var action: Action

        func run() async throws {
            try await options.change(
                .POST, "/reports/\(report.percentEncoded)/resolve", ["action": action.rawValue],
                done: "resolved the report")
        }
    }
}
