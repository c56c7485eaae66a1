import Codec
import Vocabulary

/// Parts of a snapshot transfer (rule R5). `transfer` is unique for each sending process.
package enum SnapshotFrame: Hashable, Sendable {
    case end(transfer: UInt64, chunks: UInt32, digest: StateDigest)
    /// The receiver has stored all chunks below `received`.
    case progress(transfer: UInt64, received: UInt32)
    case finished(transfer: UInt64, installed: Bool)
    /// A compressed chunk. `number` counts from 0.
    case packed(transfer: UInt64, group: RaftGroupID, number: UInt32, rows: PackedRows)
    /// Asks whether the first `chunks` chunks have arrived, and with `hasEnded` also the end frame.
    case query(SnapshotOffer, attempt: UInt32, chunks: UInt32, hasEnded: Bool)
    /// The response to `query` if something was lost: the receiver needs everything from chunk `received` on.
    case rewind(transfer: UInt64, received: UInt32, attempt: UInt32)
    /// The first frame of a transfer, from a leader that has all entries after `logStart`.
    case offer(SnapshotOffer, logStart: LogIndex)
    /// A response to `offer`: an earlier leader's snapshot at `index` is still arriving, and suffices.
    case inProgress(transfer: UInt64, index: LogIndex, bytes: UInt64)
    /// A chunk that is a piece of a table file.
    case table(transfer: UInt64, group: RaftGroupID, number: UInt32, TablePiece)
}

/// Consecutive bytes of one of the state store's table files, which the receiver adopts without reading its rows.
package struct TablePiece: Hashable, Sendable {
    package var bytes: [UInt8]
    /// The file is complete. The next piece begins another.
    package var isLast: Bool

    package init(bytes: [UInt8], isLast: Bool) {
        self.bytes = bytes
        self.isLast = isLast
    }
}

/// Describes a snapshot transfer and its target replica.
package struct SnapshotOffer: Hashable, Sendable {
    package var transfer: UInt64
    package var group: RaftGroupID
    package var to: ReplicaID
    package var term: Term
    package var point: SnapshotPoint

    package init(transfer: UInt64, group: RaftGroupID, to: ReplicaID, term: Term, point: SnapshotPoint) {
        self.transfer = transfer
        self.group = group
        self.to = to
        self.term = term
        self.point = point
    }

    /// The generation of the group's state that the receiver writes the snapshot into. Keys in table files
    /// contain it, so both sides derive it from the transfer's number, which starts at random. Zero is
    /// reserved for a replica's first state, and values from 2^30 on for the backlog.
    package var generation: UInt32 { UInt32(transfer % (1 << 30 - 1)) + 1 }
}

/// An encoded list of rows. `bytes` is an LZ4 block, or uncompressed if its length equals `plainCount`.
package struct PackedRows: Hashable, Sendable {
    package var plainCount: Int
    package var bytes: [UInt8]

    package init(plainCount: Int, bytes: [UInt8]) {
        self.plainCount = plainCount
        self.bytes = bytes
    }
}

extension SnapshotFrame: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .end(let transfer, let chunks, let digest): writer.write(tag: 2, transfer, chunks, digest)
        case .progress(let transfer, let received): writer.write(tag: 3, transfer, received)
        case .finished(let transfer, let installed): writer.write(tag: 4, transfer, installed)
        case .packed(let transfer, let group, let number, let rows):
            writer.write(tag: 200, transfer, group, number)
            writer.varint(rows.plainCount)
            writer.blob(rows.bytes)
        case .query(let offer, let attempt, let chunks, let hasEnded):
            writer.write(tag: 201, offer.transfer, offer.group, offer.to, offer.term, offer.point)
            writer.write(attempt, chunks, hasEnded)
        case .rewind(let transfer, let received, let attempt):
            writer.write(tag: 202, transfer, received, attempt)
        case .offer(let offer, let logStart):
            writer.write(tag: 203, offer.transfer, offer.group, offer.to, offer.term, offer.point, logStart)
        case .inProgress(let transfer, let index, let bytes): writer.write(tag: 204, transfer, index, bytes)
        case .table(let transfer, let group, let number, let piece):
            writer.write(tag: 205, transfer, group, number, piece.isLast)
            writer.blob(piece.bytes)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 2: self = try .end(transfer: reader.read(), chunks: reader.read(), digest: reader.read())
        case 3: self = try .progress(transfer: reader.read(), received: reader.read())
        case 4: self = try .finished(transfer: reader.read(), installed: reader.read())
        case 200:
            self = try .packed(
                transfer: reader.read(), group: reader.read(), number: reader.read(),
                rows: PackedRows(
                    plainCount: reader.length(max: PeerProtocol.frameBytesMax), bytes: reader.blob()))
        case 201:
            let offer = try SnapshotOffer(
                transfer: reader.read(), group: reader.read(), to: reader.read(), term: reader.read(),
                point: reader.read())
            self = try .query(offer, attempt: reader.read(), chunks: reader.read(), hasEnded: reader.read())
        case 202: self = try .rewind(transfer: reader.read(), received: reader.read(), attempt: reader.read())
        case 203:
            let offer = try SnapshotOffer(
                transfer: reader.read(), group: reader.read(), to: reader.read(), term: reader.read(),
                point: reader.read())
            self = try .offer(offer, logStart: reader.read())
        case 204: self = try .inProgress(transfer: reader.read(), index: reader.read(), bytes: reader.read())
        case 205:
            let (transfer, group, number, isLast): (UInt64, RaftGroupID, UInt32, Bool) = try (
                reader.read(), reader.read(), reader.read(), reader.read()
            )
            self = try .table(
                transfer: transfer, group: group, number: number,
                TablePiece(bytes: reader.blob(), isLast: isLast))
        case let tag: throw .unknown(field: "snapshot frame", value: UInt64(tag))
        }
    }
}
