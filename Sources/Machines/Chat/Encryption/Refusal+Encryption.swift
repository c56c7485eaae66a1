import Model
import Vocabulary

extension Refusal {
    static func staleEpoch(_ state: EncryptionState) -> Refusal {
        Refusal(
            .staleEpoch, "the conversation is in another epoch; read its encryption log and encrypt again",
            details: [
                RefusalDetail("generation", .number(Int64(clamping: state.generation))),
                RefusalDetail("epoch", .number(Int64(clamping: state.epoch))),
            ])
    }

    static let staleMembers = Refusal(
        .staleDevices,
        "member_epoch is out of date; update the MLS group to the current members and encrypt again")
    static let encryptionRequired = Refusal(
        .encryptionRequired, "this conversation is end-to-end encrypted and accepts no plaintext")
    static let badEnvelope = Refusal(.invalidRequest, "content is not an encrypted envelope")
    static let notEncryptedMessage = Refusal(
        .encryptionRequired, "a message from before encryption was turned on cannot be edited")
    static let hooksPreventEncryption = Refusal(
        .forbidden, "a group with webhooks cannot be encrypted; revoke them first")
    static let encryptionPreventsHooks = Refusal(
        .encryptionRequired, "an end-to-end encrypted group cannot have webhooks, because they post plaintext"
    )
    static let noSuchHandshake = Refusal(.notFound, "the conversation has no such welcome or group info")
    static let otherAccountKey = Refusal(
        .duplicateMismatch, "the account has another key; name it in replaces to replace it")
    static let tooManyNotes = Refusal(.storageFull, "too many notes wait for this user")

    static func archiveFull(_ max: Int) -> Refusal {
        Refusal(
            .storageFull, "the archive has its maximum of \(max) records",
            details: [RefusalDetail("max", .number(Int64(max)))])
    }
}
