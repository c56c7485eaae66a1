import Foundation
import Testing

@testable import MartletMLS

/// Swift Testing has a `Suite` too.
typealias CipherSuite = MartletMLS.Suite

/// A value in the MLS working group's test vectors. A missing field, or one of another type, fails the test.
@dynamicMemberLookup
struct Vector {
    private let value: Any?

    private static let folder =
        ProcessInfo.processInfo.environment["MLS_VECTORS"].map { URL(fileURLWithPath: $0) }
        ?? URL(fileURLWithPath: "../shared/vectors/mls")

    static var available: ConditionTrait {
        .enabled(
            if: FileManager.default.fileExists(atPath: folder.path),
            "Set MLS_VECTORS to test-vectors of mlswg/mls-implementations")
    }

    /// The file's entries for suite 1.
    static func load(_ name: String) throws -> [Vector] {
        let data = try Data(contentsOf: folder.appendingPathComponent(name + ".json"))
        let entries = Vector(value: try JSONSerialization.jsonObject(with: data)).list.filter {
            $0["cipher_suite"].value == nil || $0.cipher_suite.int == 1
        }
        try #require(!entries.isEmpty)
        return entries
    }

    subscript(name: String) -> Vector { Vector(value: fields[name]) }
    subscript(dynamicMember name: String) -> Vector { self[name] }

    var fields: [String: Any] { cast(or: [:]) }
    var list: [Vector] { cast(or: [Any]()).map { Vector(value: $0) } }
    var text: String { cast(or: "") }
    var int: Int { cast(or: 0) }
    var unlessNull: Vector? { value is NSNull ? nil : self }

    var bytes: [UInt8] {
        let digits = text.utf8.map { $0 & 0xf + 9 * ($0 >> 6) }
        return stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
    }

    func groupContext(treeHash: [UInt8]) -> GroupContext {
        GroupContext(
            groupID: self.group_id.bytes, epoch: UInt64(self.epoch.int), treeHash: treeHash,
            confirmedTranscriptHash: self.confirmed_transcript_hash.bytes, extensions: [])
    }

    private func cast<Value>(or fallback: Value) -> Value {
        if let value = value as? Value { return value }
        Issue.record("Expected \(Value.self) in a test vector")
        return fallback
    }
}

func expectEqual<Value: Equatable>(
    _ actual: Value, _ expected: Value, at location: SourceLocation = #_sourceLocation
) {
    #expect(actual == expected, sourceLocation: location)
}

func expectError<Value>(
    _ error: MLSError, _ operation: @autoclosure () throws -> Value,
    at location: SourceLocation = #_sourceLocation
) {
    #expect(throws: error, sourceLocation: location) { _ = try operation() }
}
