import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

struct SweepWireTests {
    @Test func encodingsMatchTheGoldenFile() throws {
        let commands = [
            SweepCommand.begin(rows: 256, level: 10), .account(ann), .indexMarks,
            .namesChecked(next: [0x20, 1], level: 10), .namesChecked(next: nil, level: 10),
        ].map(Command.sweep)
        #expect(try Command.decode(Command.encode(commands)) == commands)
        let store = try TestStore.stepping(1)
        try store.apply(
            registering(laptop), acknowledging(5, in: club, on: laptop),
            tracked(bob, .create(GroupCreation(name: "club", members: [ann]))),
            send(ann, to: .group(club), "1"),
            send(bob, to: .group(club), "2"), changing(3, by: ann, .react("👍"), in: club), erasingAnn)
        func rows(_ tables: Tables.Table...) -> [(name: String, bytes: [UInt8])] {
            tables.flatMap { table in
                store.pairs(in: KeyRange(prefix: [table.rawValue])).map { ("\(table)", $0.key + $0.value) }
            }
        }
        var samples = commands.map { (name: "command", bytes: Command.encode([$0])) }
        samples += rows(.users, .positions, .stepRows, .indexProgress, .marksByUser, .memberSweeps)
        try store.apply(annsAccount(.erase))
        samples += rows(.accountSweeps)
        #expect(GoldenFile("sweeps", of: "feature level", 10).differences(samples) == [])
    }
}
