import ClientProtocol
import Codec
import Model
import Testing

/// Rule B5: a request over a limit is refused before its tree is built.
struct RequestValuesTests {
    private func body(_ name: String, count: Int, of element: String = "0") -> [UInt8] {
        Array("{\"\(name)\":[\(repeatElement(element, count: count).joined(separator: ","))]}".utf8)
    }

    private let people = BodyObject.LongList("people", countMax: 3, valuesPerElement: 10)

    @Test func everyParserOfRequestsStopsAtTheLimit() {
        let bytes = body("user_ids", count: JSONReader.requestValuesMax + 1)
        let refusals = [
            #expect(throws: Refusal.self) { try ClientFields(bytes) },
            #expect(throws: Refusal.self) { try BodyObject(bytes) },
            #expect(throws: Refusal.self) { try BodyObject(bytes, list: people) },
            #expect(throws: Refusal.self) { try SettingsChange(body: bytes) },
        ]
        for refusal in refusals {
            #expect(refusal?.code == .invalidRequest && refusal?.message.contains("80000") == true)
        }
    }

    @Test func theLargestGroupFitsAndUnknownFieldsDoNotCount() throws {
        _ = try ClientFields(body("member_ids", count: 65_536))
        _ = try ClientFields(body("unknown", count: JSONReader.requestValuesMax + 1))
    }

    @Test func aLongListIsCountedFirst() throws {
        #expect(try BodyObject(body("people", count: 3, of: "{}"), list: people).names == ["people"])
        for text in [#"{"people":[1,[2,3],{},4]}"#, #"{"p\u0065ople":[1,2,3,4],"people":[]}"#] {
            let refusal = #expect(throws: Refusal.self) { try BodyObject(Array(text.utf8), list: people) }
            #expect(refusal?.message == "people has more than 3 elements")
        }
    }

    @Test func aLongListRaisesTheLimitByItsLength() throws {
        let list = BodyObject.LongList("people", countMax: 100_000, valuesPerElement: 2)
        _ = try BodyObject(body("people", count: 50_000, of: #"{"a":1}"#), list: list)
    }
}
