import Codec
import Vocabulary

/// Compares two nodes' wall clocks. The response echoes the request's time, to measure the round trip.
package enum ClockFrame: Hashable, Sendable {
    /// `sent` is the requester's monotonic clock.
    case request(sent: Tick)
    /// The responder's wall clock and, if it knows them, the members' agreed time and its proven time.
    case response(sent: Tick, wall: Timestamp, agreed: Timestamp?, proven: Timestamp? = nil)
}

extension ClockFrame: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .request(let sent): writer.write(tag: 0, sent.raw)
        case .response(let sent, let wall, let agreed, nil): writer.write(tag: 1, sent.raw, wall, agreed)
        case .response(let sent, let wall, let agreed, let proven?):
            writer.write(tag: 2, sent.raw, wall, agreed, proven)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 0: self = try .request(sent: Tick(reader.read()))
        case 1: self = try .response(sent: Tick(reader.read()), wall: reader.read(), agreed: reader.read())
        case 2:
            self = try .response(
                sent: Tick(reader.read()), wall: reader.read(), agreed: reader.read(),
                proven: reader.read(Timestamp.self))
        case let tag: throw .unknown(field: "clock frame", value: UInt64(tag))
        }
    }
}
