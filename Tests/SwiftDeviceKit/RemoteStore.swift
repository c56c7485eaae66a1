import EncryptionRules
import Foundation
import MartletClient

/// A store that the test keeps, so that it can fail any access, and copy all values at one moment.
///
/// It prints `{access, store, key, data}`, and waits for `{access, value}` or `{access, failure}`.
actor RemoteStore: ClientStore {
    private struct Failure: Error {
        let reason: String
    }

    private var accesses = 0
    private var waiting: [Int: CheckedContinuation<JSON, Never>] = [:]

    func data(forKey key: String) async throws -> Data? {
        try await ask("read", key).text.flatMap { Data(base64Encoded: $0) }
    }

    func setData(_ data: Data?, forKey key: String) async throws { _ = try await ask("write", key, data) }

    func keys() async throws -> [String] { try await ask("list").array?.compactMap(\.text) ?? [] }

    func complete(_ response: JSON) {
        waiting.removeValue(forKey: response["access"].count ?? 0)?.resume(returning: response)
    }

    private func ask(_ action: JSON, _ key: String? = nil, _ data: Data? = nil) async throws -> JSON {
        let response = await withCheckedContinuation { continuation in
            accesses += 1
            waiting[accesses] = continuation
            emit([
                "access": JSON(accesses), "store": action, "key": JSON(key),
                "data": JSON(data?.base64EncodedString()),
            ])
        }
        if let reason = response["failure"].text { throw Failure(reason: reason) }
        return response["value"]
    }
}
