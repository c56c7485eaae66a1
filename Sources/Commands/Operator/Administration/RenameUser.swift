import ArgumentParser
import NIOHTTP1

struct RenameUser: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rename", abstract: "Change a user's name or username.",
        discussion: "People can change both themselves, unless accounts.self_rename is false.")

    @OptionGroup var target: UserCommand.Target
    @Argument(help: "The new name, up to 64 characters.")
    var name: String?
    @Option(help: "The new username, with which the person signs in. An empty one removes it.")
    var username: String?

    func validate() throws {
        if name == nil, username == nil { throw ValidationError("give a new name, or --username") }
    }

    func run() async throws {
        let fields = ["name": name, "username": username].compactMapValues(\.self)
        try await target.options.change(.PATCH, target.path, fields, done: "renamed \(target.user)")
    }
}
