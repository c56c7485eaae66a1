extension Tables {
    /// The first byte of every key of a partition's chat state. Bytes are allocated here and nowhere else, so the
    /// compiler rejects one that is taken. They are stored: never change or reuse one.
    ///
    /// Each comment gives the rest of the key, with lengths in bytes, and then the value.
    enum Table: UInt8, CaseIterable {
        /// conversation (16) -> `ConversationRecord`: kind, pair or name, head, rev, ...
        case conversations = 0x01
        /// hash60 (8) -> the conversations with that hash, 16 bytes each: in practice one
        case byMessage = 0x02
        /// conversation (16), seq (8) -> `StoredMessage`
        case messages = 0x03
        /// conversation (16), length of sender (1), sender, client message id -> seq, payload digest
        case dedup = 0x04
        /// conversation (16), user -> `ConversationMember`; only for groups
        case members = 0x05
        /// conversation (16) -> nothing: some target partition may be missing the latest rev
        case dirty = 0x06
        /// conversation (16), rev (8) -> what changed at that rev: kind, seq, user
        case changes = 0x07
        /// conversation (16), seq (8), user -> `MessageMark`: the user's reaction, or "deleted for me"
        case messageMarks = 0x08
        /// conversation (16), user, 0, delivered or read (1), watermark (8) -> when the watermark was reached
        case receiptTimes = 0x09
        /// time (8), conversation (16), seq (8) -> nothing
        case expiries = 0x0A
        /// conversation (16) -> `GroupProfile`
        case groupProfiles = 0x0B
        /// conversation (16), user -> when the user asked to join
        case joinRequests = 0x0C
        /// conversation (16), secret (16) -> `GroupInvite`
        case invites = 0x0D
        /// conversation (16), user -> `MemberFlags` of a direct conversation that does not exist yet
        case flagsAhead = 0x0E
        /// conversation (16), seq (8) -> `ChainRecord`: content hash and chain value
        case chain = 0x0F
        /// user -> `UserRecord`: created, inbox version, last seen, devices
        case users = 0x10
        /// user, 0, conversation (16) -> `PositionsRecord`: the positions of the user's devices
        case positions = 0x11
        /// user, 0, conversation (16) -> the inbox row
        case inbox = 0x12
        /// user, 0, version (8) -> conversation (16)
        case inboxVersions = 0x13
        /// user, 0, pinned (1), last activity (8), conversation (16) -> nothing
        case activity = 0x14
        /// user -> `PrivacyRecord`: settings, version, number of blocks
        case privacy = 0x15
        /// user, 0, blocked user -> when it was blocked
        case blocks = 0x16
        /// user, 0, conversation (16) or zero for all -> the privacy version to send to the conversation, and
        /// its other user
        case flagsDue = 0x17
        /// user, 0, device -> `DeviceDetails`: name, push registration
        case devices = 0x18
        /// user, 0, device -> `DeviceKeysRecord`
        case deviceKeys = 0x19
        /// user, 0, device, 0, id (4) -> the key
        case oneTimePrekeys = 0x1A
        /// user, 0, fetch (16) -> `KeyFetchRecord`: the keys that a fetch returned
        case keyFetches = 0x1B
        /// user, 0, conversation (16) -> nothing: the conversation may still hold the erased user's messages
        case erasures = 0x1C
        /// nothing -> the rows of one step, from `SweepCommand.begin`
        case stepRows = 0xDE
        /// `LocalIndex` (1) -> `IndexProgress`
        case indexProgress = 0xDF
        /// conversation (16), user, 0, seq (8), the annotation's kind or nothing for a reaction -> nothing
        case marksByUser = 0xE0
        /// user, 0 -> the key at which the removal of the erased user's rows continues
        case accountSweeps = 0xE1
        /// conversation (16), user -> `MemberSweep`
        case memberSweeps = 0xE2
        /// user, 0, conversation (16) -> `PushOutboxRecord`: messages that may need a notification
        case pushOutbox = 0x1F
        /// user -> `ProfileRecord`: name, about, avatar
        case profiles = 0x20
        /// search term of the user's name, 0, user -> nothing
        case names = 0x21
        /// user -> `AccountRecord`: the user signed up here
        case accounts = 0x22
        /// user, 0, device -> `SignInRecord`: its refresh tokens
        case signIns = 0x23
        /// conversation (16), secret (16), user -> nothing: the user signed up by this invite
        case seats = 0x24
        /// user in lower case -> the only spelling of this id that may sign up
        case spellings = 0x25
        /// `PeopleIndex.Kind` (1), length of the prefix that selects the partition (1), text, 0, user -> the
        /// whole name's key
        case peopleIndex = 0x26
        /// nothing -> `IndexFeedRecord`; exists while changes are queued for the cluster-wide indexes
        case indexFeed = 0x27
        /// generation (8), number (8) -> `IndexChange`
        case indexQueue = 0x28
        /// partition (4) -> the last `IndexPosition` that was stored from its queue
        case indexSources = 0x29
        /// like `ownAnnotations`, but on the user's partition
        case annotationIndex = 0x2A
        /// `PushTokenRow` (1), the rest of that row's key: the index of push tokens
        case pushTokens = 0x2B
        /// nothing -> the latest `Leadership`; its start (8) -> an earlier one
        case leaderships = 0x2C
        /// time of its oldest message (8), conversation (16) -> nothing; only if it has messages
        case oldestMessages = 0x30
        /// conversation (16), seq (8), head (8) at the edit -> member epoch, then the message before the edit
        case earlierMessages = 0x31
        /// conversation (16) -> `GroupOrigin`
        case groupOrigins = 0x32
        /// conversation (16) -> milliseconds for which the group keeps messages, zero for ever
        case groupRetentions = 0x33
        /// conversation (16) -> nothing: every new person joins this group; on the first partition
        case autoJoins = 0x35
        /// user -> nothing: the person may not have joined the `autoJoins` groups yet
        case newcomers = 0x3A
        /// user -> `ImportListing`
        case importListings = 0x3B
        /// user -> `ImportRecord`
        case importRecords = 0x3C
        /// nothing -> `RestoreStage`, if the partition was restored through its log
        case restoreStage = 0x3E
        /// nothing -> the number of the latest restore
        case restore = 0x3F
        /// media (16) -> `MediaFile`; on the owner's partition, like the other file tables unless noted
        case files = 0x40
        /// media (16), number (4) -> `MediaChunk`
        case fileChunks = 0x41
        /// user -> bytes of all of the user's files
        case fileBytes = 0x42
        /// time (8), media (16) -> nothing: the file is due for a check at that time
        case filesDue = 0x43
        /// nothing -> a counter that increases with every change of `files`
        case fileRevision = 0x44
        /// media (16) -> nothing: the file's message is gone, and its owner's partition must be notified; on
        /// the conversation's partition
        case fileReleases = 0x45
        /// conversation (16), length of sender (1), sender, client message id -> `VoidSend`; on the
        /// conversation's partition
        case voidSends = 0x46
        /// media (16) -> bytes of disk space that its unfinished upload has wasted
        case fileWaste = 0x47
        /// media (16), stay (4) -> nothing: the bucket may have objects that the file does not need
        case fileCleanups = 0x48
        /// user -> `LoginRecord`
        case logins = 0x82
        /// SHA-256 of the alias, so that no username outlives its account -> `AliasClaim`
        case aliases = 0x83
        /// time (8), user -> nothing: the user's single sign-on must be renewed then
        case renewals = 0x84
        /// user -> `RecoveryRecord`
        case recoveries = 0x85
        /// user -> `AccessRecord`
        case access = 0x86
        /// the provider's login or e-mail address in lower case, 0, user -> nothing
        case providerNames = 0x88
        /// user -> `ProviderSessionsRecord`
        case providerSessions = 0x89
        /// user -> `Suspension`
        case suspensions = 0x8C
        /// microseconds (8), nonce (8), the user of a personal entry -> `AuditEntry`, on the partition that it changed
        case audit = 0x8D
        /// report (16) -> `Report`, on the partition of its conversation
        case reports = 0x8E
        /// time (8), report (16) -> nothing
        case reportTimes = 0x8F
        /// conversation (16), user, 0, `ReportRole` (1), report (16) -> nothing
        case reportParties = 0x90
        /// user, 0, microseconds (8), nonce (8) -> nothing; indexes the audit entries that contain the user's
        /// name
        case personalAudit = 0x91
        /// conversation (16), hook (16) -> `Hook`
        case hooks = 0xA0
        /// hook (16) -> its name; kept after a revocation, for the hook's old messages
        case botNames = 0xA1
        /// nothing -> nothing; exists while new messages are added to `eventBacklog`
        case eventRecording = 0xA2
        /// conversation (16) -> the last seq that the backend has accepted; later ones are pending
        case eventBacklog = 0xA3
        /// user, 0 -> `BotRecord`
        case bots = 0xA4
        /// nothing -> nothing; exists once the partition records events for bots
        case botRecording = 0xA5
        /// bot, 0, conversation (16) -> `EventCursor`; on the conversation's partition
        case botBacklog = 0xA6
        /// conversation (16), position (8) -> `EncryptionEntry`
        case encryptionLog = 0xB4
        /// conversation (16), position (8) -> a commit's `EncryptionEntry` without its message
        case proofs = 0xB5
        /// conversation (16), position (8) -> the commit's MLS welcome
        case welcomes = 0xB6
        /// conversation (16) -> the MLS group info of the current epoch
        case groupInfos = 0xB7
        /// user, 0 -> `AccountKey`
        case accountKeys = 0xB8
        /// user, 0, device -> `MLSDeviceRecord`
        case mlsDevices = 0xB9
        /// user, 0, device -> the one-time key packages, oldest first
        case keyPackages = 0xBA
        /// user, 0, id -> the encrypted record
        case archive = 0xBB
        /// user, 0 -> the number of records
        case archiveSizes = 0xBC
        /// user, 0 -> `[SignedOutDevice]`, oldest first
        case signedOutDevices = 0xBD
        /// user, 0, id -> `KeyNote` without its data
        case keyNotes = 0xC0
        /// user, 0, id -> the data of that note
        case keyNoteData = 0xC1
        /// conversation (16), seq (8), private (1), user, 0, kind -> `AnnotationRecord`
        case annotations = 0xD0
        /// conversation (16), seq (8) -> `AnnotationSummary`
        case annotationSummaries = 0xD1
        /// user, 0, kind, 0, the message's time (8), conversation (16), seq (8) -> nothing; on the conversation's
        /// partition
        case ownAnnotations = 0xD2
        /// conversation (16) -> `CallRecord`, while a call lasts
        case calls = 0xD8
        /// conversation (16) -> `PastCalls`
        case pastCalls = 0xD9
        /// `RedateCommand.Doubt` (1) -> a date that was written without a proven clock
        case datesInDoubt = 0xDA
        /// conversation (16) -> the key in `receiptTimes` at which the sweep after retention continues, if begun
        case sweeps = 0xDB
    }
}
