import Codec
import Vocabulary

/// The secret of an invite: 128 random bits, drawn by the node that takes the request.
package struct InviteSecret: Hashable, Sendable, Comparable {
    package var raw: UInt128ID
    package init(raw: UInt128ID) { self.raw = raw }
    package static func < (a: Self, b: Self) -> Bool { a.raw < b.raw }
}

/// A request for an invite.
package struct InviteOffer: Hashable, Sendable {
    package var secret: InviteSecret
    /// `nil`: the invite does not expire.
    package var lastsMilliseconds: UInt64?
    /// `nil`: any number of people can use it.
    package var usesMax: UInt64?

    package init(secret: InviteSecret, lastsMilliseconds: UInt64?, usesMax: UInt64?) {
        self.secret = secret
        self.lastsMilliseconds = lastsMilliseconds
        self.usesMax = usesMax
    }
}

/// An invite with its current state.
package struct GroupInvite: Hashable, Sendable {
    package var secret: InviteSecret
    package var creator: UserID
    package var createdAt: Timestamp
    package var expiresAt: Timestamp?
    package var usesMax: UInt64?
    package var uses: UInt64 = 0

    package init(_ offer: InviteOffer, by creator: UserID, at: Timestamp) {
        secret = offer.secret
        self.creator = creator
        createdAt = at
        expiresAt = offer.lastsMilliseconds.map { at.advanced(by: $0) }
        usesMax = offer.usesMax
    }

    /// Whether the invite has expired or been used up.
    package func isOver(at: Timestamp) -> Bool {
        if let expiresAt, expiresAt <= at { return true }
        if let usesMax, uses >= usesMax { return true }
        return false
    }
}

/// An invite as people pass it on: base64url of the group's id, which leads to its partition, and the secret.
package struct InviteCode: Hashable, Sendable, CustomStringConvertible {
    package var group: ConversationID
    package var secret: InviteSecret

    package init(group: ConversationID, secret: InviteSecret) {
        self.group = group
        self.secret = secret
    }

    /// `nil` if the text is not an invite code.
    package init?(_ text: String) {
        guard text.utf8.count == 43, let bytes = Base64.decode(canonicalURL: text), bytes.count == 32 else {
            return nil
        }
        var reader = ByteReader(bytes)
        guard let group = try? reader.read(ConversationID.self),
            let secret = try? reader.read(InviteSecret.self)
        else { return nil }
        self.init(group: group, secret: secret)
    }

    package var description: String {
        var writer = ByteWriter(capacity: 32)
        writer.write(group, secret)
        return Base64.url(writer.bytes)
    }
}
