import Model
import Vocabulary

/// Tells the state store which changes are erasures, after which it must rewrite its files.
extension ChatMachine {
    /// Tables that change with ordinary use and hold no text. Removing or replacing a row of any other table
    /// counts as an erasure. The rewrite that follows purges old rows of all tables.
    package static let routineTables: [UInt8] = [
        Tables.Table.conversations, .byMessage, .dedup, .members, .dirty, .changes, .receiptTimes, .expiries,
        .flagsAhead, .chain, .users, .positions, .inboxVersions, .activity, .flagsDue, .oneTimePrekeys,
        .keyFetches, .pushOutbox, .signIns, .indexFeed, .indexSources, .leaderships, .oldestMessages, .files,
        .fileBytes, .filesDue, .fileRevision, .renewals, .eventBacklog, .botBacklog, .groupInfos,
        .keyPackages,
        .archiveSizes, .annotationSummaries, .calls, .pastCalls, .sweeps,
        .stepRows, .indexProgress, .marksByUser, .accountSweeps, .memberSweeps,
    ].map(\.rawValue)

    /// The inbox table, whose old rows may contain previews of messages that another partition has deleted.
    package static let quotingTable = Tables.Table.inbox.rawValue
}
