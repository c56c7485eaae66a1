import Model
import Vocabulary

/// The refusals of the chat state. They are expected answers, not errors.
extension Refusal {
    static let noSuchRecipient = Refusal(.recipientUnknown, "no such recipient")
    static let noSuchConversation = Refusal(.notFound, "no such conversation")
    static let noSuchMessage = Refusal(.notFound, "no such message")
    static let noSuchReply = Refusal(.notFound, "no such message to reply to")
    static let noSuchMember = Refusal(.notFound, "no such member")
    static let notMember = Refusal(.notMember, "not a member of this conversation")
    static let accountErased = Refusal(.gone, "this account was deleted")
    static let userExists = Refusal(.userExists, "this user id is taken")
    static let otherSide = Refusal(
        .forbidden,
        "this token's issuer does not own the user: backend tokens are valid only for a backend's users, and Martlet's own only for accounts that signed up"
    )
    static let signedOut = Refusal(.unauthenticated, "this device is signed out")
    static let refreshTokenStolen = Refusal(
        .unauthenticated,
        "this refresh token was already replaced and may have been stolen, so the device was signed out; sign in again"
    )
    static let wrongCredentials = Refusal(.wrongCredentials, "the user id or the password is wrong")
    static let noSuchLink = Refusal(.notFound, "no device is waiting with this link code")
    static let linkOver = Refusal(.gone, "this device link has expired; request a new code")
    static let noSuchUser = Refusal(.notFound, "no such user")
    static let deviceRevoked = Refusal(.forbidden, "this device was revoked")
    static let tokenRevoked = Refusal(.unauthenticated, "this token's device was revoked; sign in again")
    static let noSuchDevice = Refusal(.notFound, "no such device")
    static let tooManyPins = Refusal(
        .invalidRequest, "at most \(ChatRules.pinsMax) conversations can be pinned",
        details: [RefusalDetail("max", .number(Int64(ChatRules.pinsMax)))])
    static let tooManyPrekeys = Refusal(
        .invalidRequest, "a device can store at most \(ChatRules.oneTimePrekeysMax) one-time prekeys",
        details: [RefusalDetail("max", .number(Int64(ChatRules.oneTimePrekeysMax)))])
    static let adminsOnly = Refusal(.forbidden, "only an owner or admin may do this")
    static let ownerStays = Refusal(.forbidden, "the owner cannot be removed")
    static let ownerRoleStays = Refusal(
        .forbidden, "the owner's role cannot be changed; make another member the owner first")
    static let ownerOnly = Refusal(.forbidden, "only the owner may do this")
    static let mayNotAdd = Refusal(.forbidden, "only an owner or admin may add members to this group")
    static let mayNotEdit = Refusal(.forbidden, "only an owner or admin may edit this group")
    static let sendRestricted = Refusal(
        .groupSendRestricted, "only an owner or admin may send messages to this group")
    static let groupClosed = Refusal(.gone, "this group was deleted")
    static let groupIDTaken = Refusal(.forbidden, "this group ID is taken")
    static let requestMismatch = Refusal(
        .duplicateMismatch,
        "this request_id already created a group from a different body; use a new request_id")
    static let groupEmpty = Refusal(.gone, "this invite has ended because the group has no members left")
    static let inviterErased = Refusal(
        .gone, "this invite has ended because its creator deleted their account; ask for a new one")
    static let removedFromGroup = Refusal(
        .forbidden, "you were removed from this group and cannot use its invites; ask an admin to add you")
    static let requesterRemoved = Refusal(
        .forbidden,
        "this user was removed from the group; add them as a member instead, or reject the request")
    static let noSuchInvite = Refusal(.notFound, "no such invite")
    static let inviteOver = Refusal(
        .gone, "this invite has expired or reached its use limit; ask for a new one")
    static let noSuchRequest = Refusal(.notFound, "this user has no pending join request")
    static let blocked = Refusal(.blocked, "one of you has blocked the other")
    static let duplicateMismatch = Refusal(
        .duplicateMismatch, "this client_message_id was already used with a different payload; use a new ID")

    static func missing(_ field: String) -> Refusal {
        Refusal(
            .missingField, "\(field) is missing", details: [RefusalDetail("field", .text(field))])
    }

    static func tooManyBlocks(max: Int) -> Refusal {
        Refusal(
            .invalidRequest, "a user can block at most \(max) others",
            details: [RefusalDetail("max", .number(Int64(max)))])
    }

    static func tooManyMembers(max: Int) -> Refusal {
        Refusal(
            .invalidRequest, "a group can have at most \(max) members",
            details: [RefusalDetail("max", .number(Int64(max)))])
    }

    static let tooManyInvites = Refusal(
        .invalidRequest, "a group can have at most \(ChatRules.groupInvitesMax) invites; revoke some",
        details: [RefusalDetail("max", .number(Int64(ChatRules.groupInvitesMax)))])
    static let tooManyRequests = Refusal(
        .invalidRequest,
        "this group has too many pending join requests; retry after an admin has reviewed them",
        details: [RefusalDetail("max", .number(Int64(ChatRules.groupRequestsMax)))])
}

/// Refusals about uploaded files.
extension Refusal {
    /// The same for every reason, so that nobody learns whether another user's file exists.
    static let mediaUnknown = Refusal(
        .mediaUnknown, "the file does not exist, or you do not have access to it")
    static let mediaInUse = Refusal(
        .forbidden, "the file is in use by a message or profile; delete that to delete the file")

    static func mediaQuota(_ max: Int) -> Refusal {
        mediaFull("your files exceed the quota of \(max) bytes; delete some", max)
    }

    static func mediaWaste(_ max: Int) -> Refusal {
        mediaFull("your unfinished uploads have too many short or corrupt chunks; finish or delete them", max)
    }

    private static func mediaFull(_ reason: String, _ max: Int) -> Refusal {
        Refusal(
            .storageFull, reason,
            details: [
                RefusalDetail("limit", .text("media_bytes_per_user")),
                RefusalDetail("max", .number(Int64(max))),
            ])
    }
}

/// Refusals to change a message.
extension Refusal {
    static let systemMessage = Refusal(.forbidden, "system messages cannot be changed")
    static let notOwnMessage = Refusal(.forbidden, "only the message's sender may do this")
    static let messageGone = Refusal(.gone, "the message was deleted")
    static let onlyTextIsEdited = Refusal(
        .invalidRequest,
        "only text messages can be edited; for an image, video or file, send caption instead of content")

    /// Members who have left may be mentioned, because the sender may not know it yet.
    static func noSuchMention(_ user: UserID) -> Refusal {
        Refusal(
            .invalidRequest,
            "\(user) cannot be mentioned: this user has never been a member of the conversation",
            details: [RefusalDetail("field", .text("mentions"))])
    }

    static func windowOver(_ word: String, milliseconds: UInt64) -> Refusal {
        Refusal(
            .forbidden, "the time limit to \(word) this message has passed",
            details: [RefusalDetail("max", .number(Int64(clamping: milliseconds)))])
    }
}
