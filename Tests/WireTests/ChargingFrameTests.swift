import Codec
import GoldenKit
import Model
import PeerFrames
import PeerProtocol
import Testing
import Vocabulary

@Suite struct ChargingFrameTests {
    private static func info(after user: UserID?) -> PeerFrame {
        let query = InfoQuery(
            message: MessageID(high: 1, low: 1), user: UserID(unchecked: "ann"),
            page: InfoQuery.Page(after: user, limit: 256))
        return .request(
            id: 7, streamPosition: StreamPosition(stream: 1, position: 4), partition: PartitionID(3),
            .messageInfo(query))
    }

    @Test func framesRoundTripAndMatchGoldenFile() throws {
        let frames: [PeerFrame] = [
            Self.info(after: nil), Self.info(after: UserID(unchecked: "bob")),
            .response(id: 7, .rowsRead(300)),
            .controlResponse(id: 8, .meteredSurvey(SurveyResponse(partitions: [PartitionID(3)]), rows: 300)),
        ]
        var bodies: [[UInt8]] = []
        for frame in frames {
            var writer = ByteWriter()
            frame.encode(into: &writer)
            #expect(try PeerFrame(body: writer.bytes[4...]) == frame)
            bodies.append(Array(writer.bytes[4...]))
        }
        let golden = GoldenFile("charging", of: "peer protocol", Int(PeerProtocol.current))
        #expect(golden.differences("frame", bodies) == [])
    }
}
