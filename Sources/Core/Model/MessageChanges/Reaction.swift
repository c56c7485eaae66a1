import Codec
import Vocabulary

/// All users who reacted to a message with one emoji, ordered by id.
package struct Reaction: Hashable, Sendable {
    package var emoji: String
    package var users: [UserID]
    package init(emoji: String, users: [UserID]) {
        self.emoji = emoji
        self.users = users
    }
}

extension Reaction {
    /// Joins reactions that differ only in variation selectors. Earlier releases stored each emoji as it was sent.
    static func merged(_ reactions: [Reaction]) -> [Reaction] {
        var merged: [Reaction] = []
        var places: [String: Int] = [:]
        for reaction in reactions {
            let emoji = Emoji.fullyQualified(reaction.emoji)
            if let place = places[emoji] {
                merged[place].users = (merged[place].users + reaction.users).sorted()
            } else {
                places[emoji] = merged.count
                merged.append(Reaction(emoji: emoji, users: reaction.users))
            }
        }
        return merged
    }
}

extension Reaction: BinaryCodable {
    package func write(into writer: inout ByteWriter) { writer.write(emoji, users) }
    package init(from reader: inout ByteReader) throws(DecodingFailure) {
        try self.init(emoji: reader.read(), users: reader.read())
    }
}

extension JSONWriter {
    package mutating func reactions(_ reactions: [Reaction]) {
        key("reactions")
        beginArray()
        for reaction in Reaction.merged(reactions) {
            beginObject()
            field("emoji", reaction.emoji)
            texts("user_ids", reaction.users)
            endObject()
        }
        endArray()
    }
}
