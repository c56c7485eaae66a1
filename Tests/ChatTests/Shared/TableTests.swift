import Model
import Testing
import Vocabulary

@testable import Chat

/// All tables of a partition share one key space, in which only the first byte keeps them apart.
struct TableTests {
    /// These bytes are on disks. Add new tables, but never change or remove an entry.
    private let stored: [Tables.Table: UInt8] = [
        .conversations: 0x01, .byMessage: 0x02, .messages: 0x03, .dedup: 0x04, .members: 0x05, .dirty: 0x06,
        .changes: 0x07, .messageMarks: 0x08, .receiptTimes: 0x09, .expiries: 0x0A, .groupProfiles: 0x0B,
        .joinRequests: 0x0C, .invites: 0x0D, .flagsAhead: 0x0E, .chain: 0x0F, .users: 0x10, .positions: 0x11,
        .inbox: 0x12, .inboxVersions: 0x13, .activity: 0x14, .privacy: 0x15, .blocks: 0x16, .flagsDue: 0x17,
        .devices: 0x18, .deviceKeys: 0x19, .oneTimePrekeys: 0x1A, .keyFetches: 0x1B, .erasures: 0x1C,
        .pushOutbox: 0x1F, .profiles: 0x20, .names: 0x21, .accounts: 0x22, .signIns: 0x23, .seats: 0x24,
        .spellings: 0x25, .oldestMessages: 0x30, .earlierMessages: 0x31, .groupOrigins: 0x32, .restore: 0x3F,
        .leaderships: 0x2C, .groupRetentions: 0x33, .autoJoins: 0x35, .newcomers: 0x3A,
        .files: 0x40, .fileChunks: 0x41, .fileBytes: 0x42, .filesDue: 0x43, .fileRevision: 0x44,
        .fileReleases: 0x45, .voidSends: 0x46, .fileWaste: 0x47, .logins: 0x82, .aliases: 0x83,
        .renewals: 0x84, .recoveries: 0x85, .suspensions: 0x8C, .audit: 0x8D, .reports: 0x8E,
        .reportTimes: 0x8F,
        .access: 0x86, .providerNames: 0x88, .providerSessions: 0x89,
        .reportParties: 0x90, .hooks: 0xA0, .botNames: 0xA1, .eventRecording: 0xA2, .eventBacklog: 0xA3,
        .encryptionLog: 0xB4, .proofs: 0xB5, .welcomes: 0xB6, .groupInfos: 0xB7, .accountKeys: 0xB8,
        .mlsDevices: 0xB9, .keyPackages: 0xBA, .archive: 0xBB, .archiveSizes: 0xBC, .signedOutDevices: 0xBD,
        .keyNotes: 0xC0, .keyNoteData: 0xC1,
        .annotations: 0xD0, .annotationSummaries: 0xD1, .ownAnnotations: 0xD2,
        .calls: 0xD8, .pastCalls: 0xD9, .datesInDoubt: 0xDA, .sweeps: 0xDB,
        .bots: 0xA4, .botRecording: 0xA5, .botBacklog: 0xA6,
        .peopleIndex: 0x26, .indexFeed: 0x27, .indexQueue: 0x28, .indexSources: 0x29, .annotationIndex: 0x2A,
        .stepRows: 0xDE, .indexProgress: 0xDF, .marksByUser: 0xE0, .accountSweeps: 0xE1, .memberSweeps: 0xE2,
        .restoreStage: 0x3E, .fileCleanups: 0x48, .pushTokens: 0x2B,
        .importListings: 0x3B, .importRecords: 0x3C, .personalAudit: 0x91,
    ]

    @Test func everyTableKeepsItsByte() {
        for table in Tables.Table.allCases { #expect(stored[table] == table.rawValue, "\(table)") }
    }

    /// The compiler rejects two cases with one byte, but not a key that is built with another table's byte.
    @Test func noTwoTablesShareAByte() {
        let owners = Dictionary(grouping: Tables.Table.allCases) { key(in: $0)[0] }
        for (byte, tables) in owners { #expect(tables.map(\.rawValue) == [byte], "\(tables)") }
    }

    @Test func everyTablesKeyIdentifiesTheUserOrConversationThatOwnsTheRow() {
        var counts: [String: Int] = [:]
        for table in Tables.Table.allCases {
            guard case .hash(let hash)? = Tables.owner(of: key(in: table)) else {
                #expect(Tables.owner(of: key(in: table)) != nil, "\(table)")
                continue
            }
            let owner = [("ann", ann.placementHash), ("club", club.placementHash)].first {
                $0.1 >> 4 == hash >> 4
            }
            counts[owner?.0 ?? "\(table)", default: 0] += 1
        }
        #expect(counts == ["ann": 45, "club": 39])
    }

    @Test func tableNameIsDerivedFromTheKey() {
        #expect(Tables.name(ofKey: key(in: .members)) == "members (0x05)")
        #expect(Tables.name(ofKey: key(in: .restore)) == "restore (0x3F)")
        #expect(Tables.name(ofKey: [0xFF]) == "unknown (0xFF)")
    }

    /// A key or key prefix, built by the table's own feature.
    private func key(in table: Tables.Table) -> [UInt8] {
        let id = UInt128ID(high: 1, low: 2)
        let (seq, secret) = (Seq(1), InviteSecret(raw: id))
        let media = MediaID(hash60: ann.placementHash >> 4, salt: 8)
        let sendID = ClientMessageID(unchecked: "1")
        let entry = AuditEntry(
            microseconds: 1, nonce: 2, action: "", target: "", detail: "", source: "", node: "")
        let report = Report(
            id: ReportID(raw: MessageID(conversation: club, seq: seq).raw),
            request: NewReport(message: MessageID(raw: id), reporter: ann, reason: "", disclosedText: nil),
            at: .zero, conversation: club, groupName: nil, sender: bob, sentAt: .zero, type: .text,
            content: "", isTruncated: false)
        return switch table {
        case .conversations: Tables.conversation(club)
        case .byMessage: Tables.byMessage(hash60: club.placementHash >> 4)
        case .messages: Tables.message(club, seq)
        case .dedup: Tables.dedup(club, ann, sendID)
        case .members: Tables.member(club, ann)
        case .dirty: Tables.dirty(club)
        case .changes: Tables.change(club, Rev(1))
        case .messageMarks: Tables.messageMark(club, seq, ann)
        case .annotations: Tables.annotations(club, seq).lower
        case .calls: Tables.call(club)
        case .pastCalls: Tables.pastCalls(club)
        case .annotationSummaries: Tables.annotationSummary(club, seq)
        case .ownAnnotations:
            Tables.ownAnnotation(
                ann, AnnotationKind(unchecked: "vote"),
                SearchPosition(time: .zero, conversation: club, seq: seq))
        case .annotationIndex: Tables.annotationIndex(key(in: .ownAnnotations))
        case .peopleIndex: PeopleIndex.prefix(.name, "ann")
        case .pushTokens: PushTokenRow.claim(ann, phone).key
        case .indexFeed: Tables.indexFeed
        case .indexQueue: Tables.indexChange(.zero)
        case .indexSources: Tables.indexSource(PartitionID(1))
        case .restoreStage: Tables.restoreStage
        case .fileCleanups: Tables.fileCleanup(FileObjects(media, stay: 0))
        case .receiptTimes: Tables.receiptTime(club, ann, .read, seq)
        case .expiries: Tables.expiry(.zero, club, seq)
        case .groupProfiles: Tables.groupProfile(club)
        case .joinRequests: Tables.joinRequest(club, ann)
        case .invites: Tables.invite(club, secret)
        case .flagsAhead: Tables.flagsAhead(club, ann)
        case .chain: Tables.chain(club, seq)
        case .users: Tables.user(ann)
        case .positions: Tables.positions(ann, club)
        case .inbox: Tables.inbox(ann, club)
        case .inboxVersions: Tables.inboxVersion(ann, .zero)
        case .activity: Tables.pinned(ann).lower
        case .privacy: Tables.privacy(ann)
        case .blocks: Tables.block(ann, bob)
        case .flagsDue: Tables.flagsDue(ann, club)
        case .devices: Tables.device(ann, phone)
        case .deviceKeys: Tables.deviceKeys(ann, phone)
        case .oneTimePrekeys: Tables.oneTimePrekey(ann, phone, 1)
        case .keyFetches: Tables.keyFetch(ann, KeyFetchID(raw: id))
        case .erasures: Tables.erasure(ann, club)
        case .stepRows: Tables.stepRows
        case .indexProgress: Tables.indexProgress(.marks)
        case .marksByUser: Tables.markByUser(club, ann, seq, nil)
        case .accountSweeps: Tables.accountSweep(ann)
        case .memberSweeps: Tables.memberSweep(club, ann)
        case .pushOutbox: Tables.pushOutbox(ann, club)
        case .profiles: Tables.profile(ann)
        case .names: Tables.name("lee", ann)
        case .accounts: Tables.account(ann)
        case .signIns: Tables.signIn(ann, phone)
        case .seats: Tables.seat(club, secret, ann)
        case .spellings: Tables.spelling(ann)
        case .oldestMessages: Tables.oldestMessage(.zero, club)
        case .earlierMessages: Tables.earlierMessage(club, seq, head: seq)
        case .groupOrigins: Tables.groupOrigin(club)
        case .groupRetentions: Tables.groupRetention(club)
        case .autoJoins: Tables.autoJoin(club)
        case .newcomers: Tables.newcomer(ann)
        case .leaderships: Tables.endedLeadership(since: .zero)
        case .restore: Tables.restore
        case .files: Tables.file(media)
        case .fileChunks: Tables.fileChunk(media, 0)
        case .fileBytes: Tables.fileBytes(ann)
        case .filesDue: Tables.fileDue(.zero, media)
        case .fileRevision: Tables.fileRevision
        case .fileReleases: Tables.fileRelease(media)
        case .voidSends: Tables.voidSends(club).lower
        case .fileWaste: Tables.fileWaste(media)
        case .logins: Tables.login(ann)
        case .recoveries: Tables.recovery(ann)
        case .aliases: Tables.alias(ann)
        case .renewals: Tables.renewal(.zero, ann)
        case .suspensions: Tables.suspension(ann)
        case .access: Tables.access(ann)
        case .providerNames: Tables.providerName("lee", ann)
        case .providerSessions: Tables.providerSessions(ann)
        case .audit: Tables.audit(entry)
        case .personalAudit: Tables.personalAudit(of: ann).lower + Tables.audit(entry).dropFirst()
        case .importListings: Tables.importListing(ann)
        case .importRecords: Tables.importRecord(ann)
        case .reports: Tables.report(report.id)
        case .reportTimes: Tables.indexes(of: report)[0]
        case .reportParties: Tables.indexes(of: report)[1]
        case .hooks: Tables.hook(club, HookID(raw: id))
        case .botNames: Tables.botName(HookID(raw: id))
        case .eventRecording: Tables.eventRecording
        case .eventBacklog: Tables.eventBacklog(club, of: nil)
        case .bots: Tables.bot(ann)
        case .botRecording: Tables.botRecording
        case .datesInDoubt: Tables.datesInDoubt(.late)
        case .sweeps: Tables.sweep(club)
        case .botBacklog: Tables.eventBacklog(club, of: ann)
        case .encryptionLog, .proofs, .welcomes, .groupInfos: Tables.encryption(table, club)
        case .accountKeys, .mlsDevices, .keyPackages, .archive, .archiveSizes, .signedOutDevices, .keyNotes,
            .keyNoteData:
            Tables.encryption(table, ann)
        }
    }
}
