import Codec
import Model
import Vocabulary

extension PeerResponse: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .result(let result): writer.write(tag: 0, result)
        case .notLeader(let hint): writer.write(tag: 1, hint)
        case .interrupted(let hint): writer.write(tag: 2, hint)
        case .overloaded: writer.write(tag: 3)
        case .rowsRead(let rows): writer.write(tag: 15, rows)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 0: self = try .result(reader.read())
        case 1: self = try .notLeader(hint: reader.read())
        case 2: self = try .interrupted(hint: reader.read())
        case 3: self = .overloaded
        case 15: self = try .rowsRead(reader.read())
        case let tag: throw .unknown(field: "peer answer", value: UInt64(tag))
        }
    }
}

extension ControlRequest: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .fullSync(let bytes): writer.write(tag: 0, bytes)
        case .join(let request): writer.write(tag: 1, request)
        case .metadata(let command): writer.write(tag: 2, command)
        case .transfer(let partition, let node): writer.write(tag: 150, partition, node)
        case .indexes(let partitions): writer.write(tag: 151, partitions)
        case .survey(let request): writer.write(tag: 170, request)
        case .drain(let isDraining): writer.write(tag: 152, isDraining)
        case .members(let bytes): writer.write(tag: 153, bytes)
        case .chunk(let request): writer.write(tag: 230, request)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 0: self = try .fullSync(reader.read())
        case 1: self = try .join(reader.read())
        case 2: self = try .metadata(reader.read())
        case 150: self = try .transfer(reader.read(), to: reader.read())
        case 151: self = try .indexes(reader.read())
        case 152: self = try .drain(reader.read())
        case 153: self = try .members(reader.read())
        case 170: self = try .survey(reader.read())
        case 230: self = try .chunk(reader.read())
        case let tag: throw .unknown(field: "control request", value: UInt64(tag))
        }
    }
}

extension ControlResponse: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        switch self {
        case .fullSync(let bytes): writer.write(tag: 0, bytes)
        case .joined(let response): writer.write(tag: 1, response)
        case .committed: writer.write(tag: 2)
        case .notLeader(let hint): writer.write(tag: 3, hint)
        case .refused(let reason): writer.write(tag: 4, reason)
        case .indexes(let indexes): writer.write(tag: 151, indexes)
        case .members(let bytes): writer.write(tag: 153, bytes)
        case .survey(let response): writer.write(tag: 170, response)
        case .meteredSurvey(let response, let rows): writer.write(tag: 182, response, rows)
        case .chunk(let response): writer.write(tag: 230, response)
        }
    }

    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        switch try reader.u8() {
        case 0: self = try .fullSync(reader.read())
        case 1: self = try .joined(reader.read())
        case 2: self = .committed
        case 3: self = try .notLeader(hint: reader.read())
        case 4: self = try .refused(reader.read())
        case 151: self = try .indexes(reader.read())
        case 170: self = try .survey(reader.read())
        case 182: self = try .meteredSurvey(reader.read(), rows: reader.read())
        case 230: self = try .chunk(reader.read())
        case 153: self = try .members(reader.read())
        case let tag: throw .unknown(field: "control answer", value: UInt64(tag))
        }
    }
}

extension JoinRequest: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(node, name, zone, weight, featureMax) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            node: reader.read(), name: reader.text(max: 256), zone: reader.text(max: 256),
            weight: reader.read(), featureMax: reader.read())
    }
}

extension JoinResponse: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(cluster, number, metadataReplica) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(cluster: reader.read(), number: reader.read(), metadataReplica: reader.read())
    }
}

extension ConfirmedIndex: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(partition, index) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(partition: reader.read(), index: reader.read())
    }
}
