import ArgumentParser
import NIOHTTP1
import NodeConfig

struct NameAdministrator: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "admin", abstract: "Make a user an administrator, or end that.",
        discussion:
            "Administrators manage people, groups, invites and reports at /admin on the client port. "
            + "Their account must have a password, a passkey or single sign-on.")

    @OptionGroup var target: UserCommand.Target

    @Flag(help: "Take the role away. This takes effect at once.")
    var revoke = false

    private struct Outcome: Decodable {
        var url: String?
    }

    func run() async throws {
        let done =
            revoke
            ? "\(target.user) is not an administrator"
            : "\(target.user) is an administrator, and can open /admin with a secured account"
        let text = try await target.options.send(revoke ? .DELETE : .POST, target.path + "/admin")
        if target.options.json { return print(text) }
        print(done.printable)
        if let url = try target.options.decode(Outcome.self, from: text).url {
            print(
                "They have not signed in yet, and their earlier link has ended. Give them this one:\n\(url)")
        }
    }
}
