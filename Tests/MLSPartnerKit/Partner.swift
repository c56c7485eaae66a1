import Foundation
import MartletMLS

/// One device, driven by Tests/process/encryption/mls_partners.py with the protocol of Tests/mls/member.js. Each line of
/// input is a JSON array of an operation and its arguments. Bytes are hexadecimal.
@main
struct Partner {
    private let seed: [UInt8]
    private let now = Int64(Date().timeIntervalSince1970)
    private var random = SystemRandomNumberGenerator()
    private var bundles: [MLSKeyBundle] = []
    private var group: MLSGroup?

    private init() { seed = random.bytes(32) }

    static func main() throws {
        var partner = Partner()
        while let line = readLine() {
            let response: [String: Any]
            do {
                let request: [Any] = try cast(JSONSerialization.jsonObject(with: Data(line.utf8)))
                response = [
                    "result": try partner.perform(cast(request[0]), Array(request.dropFirst())) ?? NSNull()
                ]
            } catch {
                response = ["error": "\(error)"]
            }
            FileHandle.standardOutput.write(try JSONSerialization.data(withJSONObject: response) + [0x0a])
        }
    }

    private mutating func perform(_ operation: String, _ arguments: [Any]) throws -> Any? {
        switch operation {
        case "keyPackage":
            let bundle = try MLSKeyBundle(
                seed: seed, lastResort: cast(arguments[0]), now: now, using: &random)
            bundles.append(bundle)
            return hex(bundle.keyPackage.message)
        case "importKeyPackage":
            let parts = try arguments.map(bytes)
            bundles.append(
                try MLSKeyBundle(message: parts[0], initPrivateKey: parts[1], leafPrivateKey: parts[2]))
        case "create":
            group = try MLSGroup(groupID: random.bytes(16), seed: seed, now: now, using: &random)
        case "join":
            let welcome = try MLSWelcome(message: bytes(arguments[0]))
            guard let bundle = bundles.first(where: { welcome.references.contains($0.keyPackage.reference) })
            else { throw MLSError.notWelcomed }
            group = try MLSGroup.join(welcome, as: bundle).group
        case "joinExternally":
            let commit = try MLSGroup.joinExternally(
                MLSGroupInfo(message: bytes(arguments[0])), seed: seed, using: &random)
            group = commit.next
            return hex(commit.message)
        case "describe":
            return group.map { ["epoch": Int($0.epoch), "leafIndex": $0.ownIndex] }
        default:
            guard let stored = group else { throw MLSError.groupEnded }
            var loaded = try MLSGroup(epochState: stored.epochState, messageState: stored.messageState)
            defer { group = loaded.hasEnded ? nil : loaded }
            return try perform(operation, arguments, in: &loaded)
        }
        return nil
    }

    private mutating func perform(_ operation: String, _ arguments: [Any], in group: inout MLSGroup) throws
        -> Any?
    {
        switch operation {
        case "commit":
            let packages = try (cast(arguments[0]) as [Any]).map {
                try MLSValidPackage(message: bytes($0), now: now)
            }
            let commit = try group.commit(
                adding: packages, removing: cast(arguments[1]),
                updatePath: arguments.count < 3 || cast(arguments[2]), seed: seed, using: &random)
            group = commit.next
            return [hex(commit.message), hex(commit.welcome ?? [])]
        case "encrypt":
            return hex(try group.encrypt(bytes(arguments[0]), seed: seed, using: &random))
        case "receive":
            guard case .application(let data, _) = try group.process(bytes(arguments[0])) else { return nil }
            return hex(data)
        case "judge":
            var copy = group
            return try arguments.map(bytes).map { message in
                do {
                    _ = try copy.process(message)
                    return "accepted"
                } catch let error as MLSError {
                    return "\(error)"
                }
            }
        case "groupInfo":
            return hex(try group.groupInfo(seed: seed))
        case "exportSecret":
            return hex(group.exportSecret(label: try cast(arguments[0]), context: []))
        default:
            throw BadRequest()
        }
    }
}

private struct BadRequest: Error {}

private func cast<Value>(_ value: Any) throws -> Value {
    guard let value = value as? Value else { throw BadRequest() }
    return value
}

private func bytes(_ hex: Any) throws -> [UInt8] {
    let digits = try (cast(hex) as String).utf8.map { $0 & 0xf + 9 * ($0 >> 6) }
    return stride(from: 1, to: digits.count, by: 2).map { digits[$0 - 1] << 4 | digits[$0] }
}

private func hex(_ bytes: [UInt8]) -> String {
    bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
}
