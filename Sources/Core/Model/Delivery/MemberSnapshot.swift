import Codec
import Vocabulary

/// Asks the leader of a large group for its members in one users' partition.
package struct MemberQuery: Hashable, Sendable {
    package var conversation: ConversationID
    /// The users' partition that asks.
    package var partition: PartitionID
    /// The answer must be of this member epoch or a later one.
    package var epoch: UInt64

    package init(conversation: ConversationID, partition: PartitionID, epoch: UInt64) {
        self.conversation = conversation
        self.partition = partition
        self.epoch = epoch
    }
}

/// The members of a group in one users' partition, at a member epoch.
package struct MemberSnapshot: Hashable, Sendable {
    package struct Entry: Hashable, Sendable {
        package var user: UserID
        package var joinedSeq: Seq
        package init(user: UserID, joinedSeq: Seq) {
            self.user = user
            self.joinedSeq = joinedSeq
        }
    }
    package var conversation: ConversationID
    package var partition: PartitionID
    package var epoch: UInt64
    package var members: [Entry]

    package init(conversation: ConversationID, partition: PartitionID, epoch: UInt64, members: [Entry]) {
        self.conversation = conversation
        self.partition = partition
        self.epoch = epoch
        self.members = members
    }
}

extension MemberQuery: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(conversation, partition, epoch) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(conversation: reader.read(), partition: reader.read(), epoch: reader.read())
    }
}

extension MemberSnapshot: BinaryCodable {
    package func write(into writer: inout ByteWriter) {
        writer.write(conversation, partition, epoch, members)
    }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(
            conversation: reader.read(), partition: reader.read(), epoch: reader.read(),
            members: reader.read())
    }
}

extension MemberSnapshot.Entry: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(user, joinedSeq) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(user: reader.read(), joinedSeq: reader.read())
    }
}
