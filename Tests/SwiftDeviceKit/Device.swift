import EncryptionRules
import Foundation
import MartletClient
import NIOCore
import Synchronization

/// One client of the Swift SDK, driven by Tests/process/encryption/swift_device.py or Tests/life/swift-client.js.
///
/// Each input line is a JSON command with an `id` and an `op`. Each output line is `{id, value}`, `{id, error}`,
/// `{update}`, or a request of `RemoteStore`. `SwiftDeviceKit replay` runs `Replay` instead.
@main actor Device {
    private static let dateError = Atomic<Int64>(0)

    private let remoteStore = RemoteStore()
    private var client: MartletClient?
    private var signOn: SingleSignOn?
    private var tokenRequests: [CheckedContinuation<String?, Never>] = []

    static func main() async throws {
        if CommandLine.arguments.dropFirst() == ["replay"] { return try Replay.run() }
        let device = Device()
        let lines = AsyncStream<String> { sink in
            Thread.detachNewThread {
                while let line = readLine() { sink.yield(line) }
                sink.finish()
            }
        }
        for await line in lines {
            guard let command = JSON(parsing: line) else { throw MalformedJSON() }
            if let error = command["date_error"].number { dateError.store(Int64(error), ordering: .relaxed) }
            if !command["access"].isNull { await device.remoteStore.complete(command) }
            // Not awaited: a later command may be what lets this one finish.
            if !command["op"].isNull { Task { await device.respond(to: Command(fields: command)) } }
        }
    }

    private func respond(to command: Command) async {
        do {
            emit(["id": command["id"], "value": try await run(command)])
        } catch {
            emit(["id": command["id"], "error": JSON(error: error)])
        }
    }

    private func run(_ command: Command) async throws -> JSON {
        switch command.op {
        case "connect":
            let client = try await MartletClient.connect(options(command))
            self.client = client
            return ["user_id": JSON(client.userID), "device_id": JSON(client.deviceID)]
        case "listen": listen(to: try connected())
        case "token":
            if !tokenRequests.isEmpty { tokenRequests.removeFirst().resume(returning: command["token"].text) }
        case "open_store": return JSON(encoding: try await FileStore(path: command.text("store")).keys())
        case "open_push": return try await command.openPush()
        case "start_sign_on": return try await startSignOn(command)
        case "asks_for_another_attempt":
            return JSON(try startedSignOn().response(from: command.callback()).asksForAnotherAttempt)
        case "link_sign_on":
            let client = try connected()
            try await client.linkSingleSignOn(startedSignOn().response(from: command.callback()))
            return JSON(try await client.account().hasSingleSignOn)
        default: return try await command.run(on: connected())
        }
        return .null
    }

    private func connected() throws -> MartletClient {
        guard let client else { throw ClientError(.invalid, "connect first") }
        return client
    }

    private func listen(to client: MartletClient) {
        Task { for await state in client.states { emit(["update": JSON(state: state)]) } }
        Task {
            for await update in client.updates {
                if let json = JSON(update: update, of: client) { emit(["update": json]) }
            }
        }
    }

    private func startSignOn(_ command: Command) async throws -> JSON {
        if command["callback"].isNull {
            signOn = try await SingleSignOn(endpoints: command.endpoints)
        } else {
            signOn = try await SingleSignOn(
                endpoints: command.endpoints, redirectURI: command.callback(), reauthenticate: client != nil)
        }
        return JSON(encoding: signOn?.url)
    }

    private func startedSignOn() throws -> SingleSignOn {
        guard let signOn else { throw ClientError(.invalid, "no sign-in was started") }
        return signOn
    }

    /// The test replies with the command `token`.
    private func askForToken() async throws -> String {
        let token: String? = await withCheckedContinuation { request in
            tokenRequests.append(request)
            emit(["update": ["type": "token"]])
        }
        guard let token else { throw ClientError(.unavailable, "the backend is down") }
        return token
    }

    private func options(_ command: Command) throws -> MartletClient.Options {
        var options = MartletClient.Options(
            endpoints: command.endpoints,
            authentication: try authentication(command))
        if let path = command["store"].text { options.store = try FileStore(path: path) }
        if command["remote_store"] == true { options.store = remoteStore }
        if let mode = try command.fields.optional(
            "encryption", { $0.text.flatMap(EncryptionMode.init(rawValue:)) })
        {
            options.encryption = mode
        }
        if command["patient"] == true { options.offlineStartDelay = nil }
        options.replacesLostKeys = command["replace_lost_keys"] == true
        if command["sdk_defaults"] == true { return options }
        // The URLs may be those of a test's proxy, which the client must not go around.
        options.learnsNodes = false
        options.backoffLongest = .seconds(1)
        if let time = command["retry_ms"].count { options.requestRetryTime = .milliseconds(Int64(time)) }
        options.clock = {
            Int64(Date().timeIntervalSince1970 * 1_000) + Self.dateError.load(ordering: .relaxed)
        }
        return options
    }

    private func authentication(_ command: Command) throws -> Authentication {
        let (username, password) = (command["username"].text, command["password"].text)
        if let name = command["name"].text {
            return .signUp(name: name, username: username, password: password)
        }
        if let code = command["recovery_code"].text { return .recoveryCode(code, username: username) }
        if let password {
            return .password(username: try username ?? command.text("user_id"), password: password)
        }
        if let token = command["token"].text { return .token(token) }
        if let token = command["provided_token"].text { return .tokenProvider { token } }
        if let link = command["reset"].text { return .resetLink(link) }
        if !command["callback"].isNull {
            return .singleSignOn(try startedSignOn().response(from: command.callback()))
        }
        if command["provider"] == true { return .tokenProvider { try await self.askForToken() } }
        if command["link"] == true {
            return .link { emit(["update": ["type": "link", "code": JSON($0.code)]]) }
        }
        return .storedSession
    }
}

private let output = Mutex(FileHandle.standardOutput)

func emit(_ json: JSON) {
    let line = Data(json.canonical + [UInt8(ascii: "\n")])
    output.withLock { $0.write(line) }
}
