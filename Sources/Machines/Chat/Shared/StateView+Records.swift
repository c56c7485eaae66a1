import Codec
import Vocabulary

/// Typed access to the tables. If a value cannot be decoded, the process must not continue: the store has verified
/// the bytes, so another version must have written them.
extension StateView {
    func record<Record: BinaryCodable>(_ key: [UInt8], _: Record.Type = Record.self) -> Record? {
        value(of: key).map { decoded(StatePair(key: key, value: $0)) }
    }

    func decoded<Record: BinaryCodable>(_ pair: StatePair) -> Record {
        decoded(pair) { (bytes) throws(DecodingFailure) in try Record(decoding: bytes) }
    }

    func decoded<T>(_ pair: StatePair, _ decode: ([UInt8]) throws(DecodingFailure) -> T) -> T {
        do { return try decode(pair.value) } catch { unreadable(pair.key, error) }
    }

    private func unreadable(_ key: [UInt8], _ failure: DecodingFailure) -> Never {
        var isOfNewerBuild = false
        if case .unknown = failure { isOfNewerBuild = true }
        unreadable(
            UnreadableRow(
                table: Tables.name(ofKey: key), key: key, reason: "\(failure)", isOfNewerBuild: isOfNewerBuild
            ))
    }
}
