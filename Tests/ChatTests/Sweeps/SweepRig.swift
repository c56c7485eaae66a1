import Model
import Vocabulary

@testable import Chat

extension TestStore {
    /// All keys except those of the partition's own step size and index progress.
    var ownedKeys: [[UInt8]] {
        content.keys.filter { ![Tables.Table.stepRows, .indexProgress].map(\.rawValue).contains($0[0]) }
    }

    /// A partition that works in steps of `rows`, in which Ann has a phone.
    static func stepping(_ rows: Int) throws -> TestStore {
        let store = TestStore()
        try store.apply(.sweep(.begin(rows: rows, level: 10)), registering(phone))
        return store
    }

    /// Applies a command, and counts the rows that it reads and writes.
    func measure(_ command: Command) -> (rows: Int, outcome: CommandOutcome) {
        let counter = RowCounter(self)
        var transaction = StateTransaction(base: counter)
        let outcome = ChatMachine().apply(command, in: &transaction)
        write(transaction.changes)
        return (counter.rows + transaction.changes.writes.sorted.count, outcome)
    }

    /// Gives Ann groups, each with an inbox row and a position of her phone.
    func addChats(_ count: Int) throws {
        let ids = (1...count).map { ConversationID(high: 7, low: UInt64($0)) }
        let rows = ids.map {
            InboxRow(
                conversation: $0, kind: .group, peer: nil, title: "secret", head: Seq(1), rev: Rev(1),
                lastAt: Timestamp(1_000), preview: "secret", headOrdinal: Ordinal(1), markOrdinal: .zero,
                read: .zero, memberEpoch: 1, isMember: true, version: .zero)
        }
        try apply(.inboxBatch(rows.map { InboxUpdate(user: ann, row: $0) }))
        try apply(all: ids.map { acknowledging(1, in: $0, on: phone) })
    }
}

func registering(_ device: DeviceID) -> Command {
    .registerDevice(RegisterDevice(user: ann, device: device, devicesMax: 10, at: Timestamp(1)))
}

func acknowledging(_ seq: UInt64, in id: ConversationID, on device: DeviceID) -> Command {
    let position = ConversationPosition(seq: Seq(seq), rev: Rev(seq))
    let ack = DeviceAck(user: ann, device: device, conversation: id, position: position)
    return .deviceAcks(DeviceAckBatch(at: Timestamp(1), acks: [ack], versions: []))
}

func annsAccount(_ change: AccountChange) -> Command {
    .account(AccountCommand(user: ann, change: change, at: Timestamp(9_000)))
}

/// The first step of erasing Ann from the club, as a new leader would ask for it.
let erasingAnn: Command = {
    let request = EraseMemberRequest(user: ann, conversation: club, from: Seq(1))
    var command = EraseMemberCommand(request: request, at: Timestamp(9_000))
    command.marksMember = true
    return .eraseMember(command)
}()
