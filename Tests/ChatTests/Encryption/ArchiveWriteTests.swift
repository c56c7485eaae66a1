import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

struct ArchiveWriteTests {
    private let cluster = TestCluster(partitions: 1)

    init() { _ = cluster.call(.user(ann, .write(.ensure))) }

    private func record(_ id: UInt8, _ data: UInt8...) -> ArchiveRecord {
        ArchiveRecord(id: [id], data: data)
    }

    private func write(_ writes: ArchiveWrite..., max: Int = 10) -> OperationResponse? {
        cluster.call(.encryption(.write(.writeArchive(ann, writes, recordsMax: max))))
    }

    private var stored: OperationResponse? {
        cluster.call(.encryption(.read(.archive(of: ann, ids: [[1], [2], [3]]))))
    }

    private func records(_ records: ArchiveRecord...) -> OperationResponse { .encryption(.records(records)) }

    @Test func aRecordIsReplacedOnlyIfItIsTheOneThatTheClientHasSeen() {
        #expect(write(ArchiveWrite(record(1, 7, 8))) == records())
        #expect(write(ArchiveWrite(record(1, 9)), ArchiveWrite(record(2, 9))) == records(record(1, 7, 8)))
        #expect(write(ArchiveWrite(record(1, 9), replaces: [8])) == records(record(1, 7, 8)))
        // The second write is a retry.
        for _ in 1...2 { #expect(write(ArchiveWrite(record(1, 9), replaces: [7])) == records()) }
        #expect(stored == records(record(1, 9), record(2, 9)))
    }

    @Test func aFullArchiveRejectsTheWholeBatchButAllowsReplacements() {
        #expect(write(ArchiveWrite(record(1, 7)), ArchiveWrite(record(1, 7)), max: 2) == records())
        #expect(
            write(ArchiveWrite(record(2, 7)), ArchiveWrite(record(3, 7)), max: 2) == .refused(.archiveFull(2))
        )
        #expect(write(ArchiveWrite(record(2, 7)), max: 2) == records())
        #expect(write(ArchiveWrite(record(1, 8), replaces: [7]), max: 1) == records())
        #expect(stored == records(record(1, 8), record(2, 7)))
    }

    @Test func encodingsMatchTheGoldenFile() throws {
        let writes = [ArchiveWrite(record(1, 2)), ArchiveWrite(record(3, 4), replaces: [5])]
        let change = EncryptionChange.writeArchive(ann, writes, recordsMax: 9)
        let (step, result) = (RestoreStep.beginRecovery(id: 7), RestoreProgress(number: RestoreNumber(2)))
        #expect(try EncryptionChange(decoding: change.encoded()) == change)
        #expect(try RestoreStep(decoding: step.encoded()) == step)
        #expect(
            try OperationResponse(decoding: OperationResponse.restored(result).encoded()) == .restored(result)
        )
        let samples: [(name: String, bytes: [UInt8])] = [
            ("encryption change", change.encoded()), ("restore step", step.encoded()),
            ("result", OperationResponse.restored(result).encoded()),
        ]
        let file = GoldenFile("archive-and-recovery", of: "feature level", 8)
        #expect(file.differences(samples) == [])
    }
}
