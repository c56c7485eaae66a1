import Codec
import Vocabulary

/// A place in a partition's queue of index changes.
package struct IndexPosition: Hashable, Comparable, Sendable {
    /// Increases when the indexes are rebuilt, because a recovery may reuse the numbers of lost entries.
    package var generation: UInt64
    package var number: UInt64

    package static let zero = IndexPosition(generation: 0, number: 0)

    package init(generation: UInt64, number: UInt64) {
        self.generation = generation
        self.number = number
    }

    package var next: IndexPosition { IndexPosition(generation: generation, number: number &+ 1) }

    package static func < (a: Self, b: Self) -> Bool { (a.generation, a.number) < (b.generation, b.number) }
}

/// A write to a row of a cluster-wide index. The key determines the partition that stores the row.
package struct IndexChange: Hashable, Sendable {
    package var position: IndexPosition
    package var key: [UInt8]
    /// `nil` removes the row.
    package var value: [UInt8]?

    package init(position: IndexPosition, key: [UInt8], value: [UInt8]?) {
        self.position = position
        self.key = key
        self.value = value
    }
}

/// Maintains the cluster-wide indexes.
package enum IndexCommand: Hashable, Sendable {
    /// Starts queuing changes, and backfills another batch of existing rows. The response is `incomplete`
    /// until all of those are indexed, and then `ok`.
    case build(generation: UInt64)
    /// Changes from another partition's queue, in their order.
    case store([IndexChange], from: PartitionID)
    /// Removes the changes before this position from the queue.
    case delivered(before: IndexPosition)
    /// Backfills another batch of push tokens. The response is `incomplete` until all are queued, and then
    /// `ok`.
    case buildPushTokens
}

extension IndexCommand: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .build(let generation): writer.write(tag: 1, generation)
        case .store(let changes, let source): writer.write(tag: 2, changes, source)
        case .delivered(let position): writer.write(tag: 3, position)
        case .buildPushTokens: writer.write(tag: 4)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 1: self = try .build(generation: reader.read())
        case 2: self = try .store(reader.read(), from: reader.read())
        case 3: self = try .delivered(before: reader.read())
        case 4: self = .buildPushTokens
        case let tag: throw .unknown(field: "index command", value: UInt64(tag))
        }
    }
}

extension IndexPosition: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(generation, number) }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(generation: reader.read(), number: reader.read())
    }
}

extension IndexChange: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(position, key, value) }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(position: reader.read(), key: reader.read(), value: reader.read())
    }
}
