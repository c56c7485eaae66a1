import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

/// The entries, frames and rows of annotations and extras.
struct AnnotationWireTests {
    private var samples: [(name: String, bytes: [UInt8])] = []

    private mutating func add<Value: BinaryCodable & Equatable>(_ name: String, _ value: Value) throws {
        let decoded = try Value(decoding: value.encoded())
        #expect(decoded == value)
        samples.append((name, value.encoded()))
    }

    @Test mutating func encodingsMatchTheGoldenFile() throws {
        var poll = request(ann, to: .user(bob), "1")
        poll.extras = #"{"poll":1}"#
        poll.isForwarded = true
        try add("send request", poll)
        let store = TestStore()
        var commands: [Command] = [
            .sendMessage(
                SendCommand(conversation: annBob, request: poll, digest: poll.payloadDigest, at: Timestamp(1))
            )
        ]
        let changes: [MessageChangeRequest.Change] = [
            .annotating("vote", "a"), .annotating("vote", nil), .annotating("private.star", "1"),
            .annotating("close", "1", closes: "vote"),
        ]
        commands += changes.map { changing(1, by: ann, $0) }
        for command in commands {
            #expect(try Command.decode(Command.encode([command])) == [command])
            samples.append(("command", Command.encode([command])))
            if let outcome = try store.apply(command)[0].messageChange {
                try add("update", outcome.result.get())
            }
        }
        let query = AnnotationQuery(
            user: ann, kind: AnnotationKind(unchecked: "close"), conversation: annBob,
            before: SearchPosition(time: Timestamp(9)), limit: 5)
        try add("survey question", SurveyQuery.annotated(query))
        for pin in [MessageChangeRequest.Change.unpin(in: annBob), .pin(in: annBob)] {
            try store.apply(changing(1, by: ann, pin))
            let found = AnnotationFinder(query).find(in: [store.reader])
            #expect(found.hits.first?.message.annotations.count == 2)
            try add("survey finding", SurveyFinding.messages(found))
        }
        for table in [Tables.Table.messages, .changes, .annotations, .annotationSummaries, .ownAnnotations] {
            for row in store.pairs(in: KeyRange(prefix: [table.rawValue])) {
                samples.append(("stored key", row.key))
                if !row.value.isEmpty { samples.append(("stored value", row.value)) }
            }
        }
        let file = GoldenFile("annotations", of: "feature level", 6)
        let differences = file.differences(samples)
        #expect(differences == [])
    }
}
