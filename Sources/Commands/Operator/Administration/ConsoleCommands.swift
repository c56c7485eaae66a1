import ArgumentParser
import MartletClient

struct OpenConsole: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "console", abstract: "Print an address that opens the web console signed in.",
        discussion:
            "The address contains the admin token, or the node's admin.cookie, which changes when the node restarts."
    )

    @OptionGroup var options: AdminOptions

    func run() async throws {
        let secret = try await options.secret() ?? ""
        let endpoint = try options.endpoint()
        let url = "\(endpoint.isSecure ? "https" : "http")://\(endpoint)/#token=\(secret.percentEncoded)"
        if options.json { return try CommandJSON.show(["url": url]) }
        print(url)
    }
}

struct ShowAudit: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "audit", abstract: "List administrative changes, renames and erasures, newest first.")

    struct Entry: ListedItem {
        static let field = "entries"
        static let columns = ["time", "action", "target", "actor", "source", "node", "detail"]

        var time: ListedTime
        var action: String
        var target: String
        var detail: String
        var actor: String?
        var source: String
        var node: String

        var cells: [String] {
            let nobody = ["backend", "identity provider"].contains(source) ? "-" : "(operator)"
            return [time.text, action, target, self.actor ?? nobody, source, node, detail]
        }
    }

    @OptionGroup var options: AdminOptions
    @OptionGroup var paging: PageOptions
    @Argument(help: "The beginning of an action, such as user.rename, or the ID of a target or an actor.")
    var query: String?

    func run() async throws { try await options.list("/audit", query: query, paging, as: Entry.table) }
}
