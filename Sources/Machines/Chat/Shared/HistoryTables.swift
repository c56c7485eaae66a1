extension ChatMachine {
    /// The first bytes of the tables that grow with every message and rarely change. A backup reads only their changes.
    /// `HistoryRepair` must be able to handle the loss of any of their rows. Write new rows with `add`: after `set`, a
    /// backup has to search its pieces for an earlier value.
    package static let historyTables = [
        Tables.Table.messages, .dedup, .receiptTimes, .chain, .encryptionLog, .welcomes, .archive,
    ].map(\.rawValue)
}
