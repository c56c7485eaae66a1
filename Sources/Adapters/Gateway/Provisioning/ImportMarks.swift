import Codec
import Model
import Sealing
import Vocabulary

/// Makes the keyed hashes that recognise a person in later imports, so that no address or directory ID is stored.
struct ImportMarks: Sendable {
    let key: [UInt8]

    func mark(_ text: String) -> [UInt8] {
        Array(HMACSHA256.code(for: Array("martlet import mark\n\(text)".utf8), key: key).prefix(16))
    }

    /// "Smit, Jon" and "Jon Smit" have the same mark.
    func mark(name: String) -> [UInt8] {
        mark(ImportRow.comparable(name.split(separator: ",", maxSplits: 1).reversed().joined(separator: " ")))
    }

    /// The entry of the cluster's index that leads from this identity to an account.
    func alias(_ identity: String) -> UserID { .alias(hashing: "import\n" + Base64.url(mark(identity))) }

    /// An address or an ID remains if the row has none.
    func record(of row: ImportRow, after old: ImportRecord? = nil) -> ImportRecord {
        var record = old ?? ImportRecord(name: [])
        record.name = mark(name: row.name)
        record.isDeclaredNew = row.account == .new
        if row.email != nil { record.email = mark(row.identity) }
        if let id = row.directoryID {
            (record.directoryID, record.directoryIDKind) = (mark(id.identity), id.kind)
        }
        return record
    }
}
