import Codec
import Vocabulary

/// Determines which partition a row belongs to.
enum RowOwner: Hashable {
    /// The placement hash of its conversation, user or file.
    case hash(UInt64)
    /// The row describes the whole partition, or its owner is unknown and a spare copy is harmless.
    case partition
    /// The row must exist only once in the cluster, so it goes to the first partition.
    case firstPartition
    /// The row is specific to one cluster, and a restored cluster derives its own.
    case nobody
}

extension Tables {
    /// `nil` if this is not the key of a known table.
    static func owner(of key: [UInt8]) -> RowOwner? {
        guard let table = key.first.flatMap(Table.init) else { return nil }
        let rest = key.dropFirst()
        switch table {
        case .conversations, .messages, .dedup, .members, .dirty, .changes, .messageMarks, .receiptTimes,
            .groupProfiles, .joinRequests, .invites, .flagsAhead, .chain, .seats, .earlierMessages,
            .groupOrigins,
            .groupRetentions, .voidSends, .reportParties, .hooks, .eventBacklog, .encryptionLog, .proofs,
            .welcomes,
            .groupInfos, .annotations, .annotationSummaries, .calls, .pastCalls, .sweeps:
            return conversationOwner(rest)
        case .expiries, .oldestMessages: return conversationOwner(rest.dropFirst(8))
        case .ownAnnotations: return conversationOwner(rest.suffix(24))
        case .botBacklog: return conversationOwner(rest.suffix(16))
        case .byMessage:
            var reader = ByteReader(rest)
            return (try? reader.u64BigEndian()).map { .hash($0 << 4) }
        case .users, .positions, .inbox, .inboxVersions, .activity, .privacy, .blocks, .flagsDue, .devices,
            .deviceKeys, .oneTimePrekeys, .keyFetches, .erasures, .pushOutbox, .profiles, .accounts, .signIns,
            .spellings, .newcomers, .fileBytes, .logins, .recoveries, .access, .providerSessions,
            .suspensions,
            .accountKeys, .mlsDevices, .keyPackages, .archive, .archiveSizes, .signedOutDevices, .keyNotes,
            .keyNoteData, .bots:
            return userOwner(rest.prefix { $0 != 0 })
        case .names, .providerNames: return rest.lastIndex(of: 0).map { userOwner(rest[($0 + 1)...]) }
        case .renewals: return userOwner(rest.dropFirst(8))
        case .files, .fileChunks, .fileWaste: return embeddedOwner(rest)
        case .filesDue, .reports, .reportTimes: return embeddedOwner(rest.suffix(16))
        case .leaderships, .restore, .fileRevision, .fileReleases, .aliases, .botNames, .eventRecording,
            .botRecording, .datesInDoubt:
            return .partition
        case .importListings, .importRecords, .personalAudit: return userOwner(rest.prefix { $0 != 0 })
        case .audit: return rest.count > 16 ? userOwner(rest.dropFirst(16)) : .firstPartition
        case .autoJoins: return .firstPartition
        case .marksByUser, .memberSweeps: return conversationOwner(rest)
        case .accountSweeps: return userOwner(rest.prefix { $0 != 0 })
        case .stepRows: return .partition
        // Merged partitions may have made different progress, so the new ones start again.
        case .indexProgress: return .nobody
        case .peopleIndex, .indexFeed, .indexQueue, .indexSources, .annotationIndex, .restoreStage,
            .fileCleanups, .pushTokens:
            return .nobody
        }
    }

    private static func conversationOwner(_ bytes: ArraySlice<UInt8>) -> RowOwner? {
        var reader = ByteReader(bytes)
        return (try? reader.identity(ConversationID.self)).map { .hash($0.placementHash) }
    }

    private static func userOwner(_ bytes: ArraySlice<UInt8>) -> RowOwner {
        .hash(UserID(unchecked: String(decoding: bytes, as: UTF8.self)).placementHash)
    }

    /// File and report IDs embed their owner's hash, in the same position as message IDs do.
    private static func embeddedOwner(_ bytes: ArraySlice<UInt8>) -> RowOwner? {
        var reader = ByteReader(bytes)
        return (try? reader.identity(MessageID.self)).map { .hash($0.hash60 << 4) }
    }
}
