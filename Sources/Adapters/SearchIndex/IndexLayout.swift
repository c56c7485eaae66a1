import Chat
import Codec
import Vocabulary

/// The tables of the index.
///
/// Each conversation has small segments in our own format. A deletion rewrites one segment, whatever the size of the
/// history, and a lookup reads about 4 KB for each word and segment, never from other people's conversations. A
/// conversation takes at least 1 KB.
///
/// FTS5 does not fit: in SQLite 3.40, it deletes by adding markers that repeat the deleted words, so only rebuilding a
/// table removes them. With 64 tables, one deletion took 0.7 s at two million messages. Tables of a fixed size would
/// make starts and searches grow with the history instead.
///
/// Rows are verified when they are read, so a start reads almost no segments. Any damage rebuilds the whole index,
/// because SQLite cannot safely free damaged pages.
enum IndexLayout {
    /// An index with another version is rebuilt.
    static let version = "3.\(SearchText.version).\(SearchDocument.version)"
    static let pageBytes = 1_024

    /// See `IndexedConversation` and `Segment`. Only `pieces` contains text.
    static let schema = """
        CREATE TABLE stamp(text BLOB);
        CREATE TABLE conversations(id PRIMARY KEY, part, data) WITHOUT ROWID;
        CREATE INDEX conversations_by_partition ON conversations(part);
        CREATE TABLE segments(conversation, last, data, PRIMARY KEY(conversation, last)) WITHOUT ROWID;
        CREATE TABLE pieces(id INTEGER PRIMARY KEY, filler, data);
        """

    /// A value for a `data` column. SQLite has no checksums, so each value has one, which also covers its row's key.
    static func sealed(key: [UInt8], _ write: (inout ByteWriter) -> Void) -> [UInt8] {
        var content = ByteWriter()
        write(&content)
        var writer = ByteWriter(capacity: content.bytes.count + 12)
        writer.u64(checksum(key, content.bytes))
        writer.blob(content.bytes)
        return writer.bytes
    }

    /// Verifies and decodes the result of `sealed`. Padding after it is ignored.
    static func unsealed<Value>(
        _ data: [UInt8], key: [UInt8], _ read: (inout ByteReader) throws -> Value
    ) throws(IndexFailure) -> Value {
        var reader = ByteReader(data)
        if let stored = try? reader.u64(), let content = try? reader.blob(max: data.count),
            stored == checksum(key, content)
        {
            reader = ByteReader(content)
            if let value = try? read(&reader) { return value }
        }
        throw IndexFailure("a row is damaged")
    }

    private static func checksum(_ key: [UInt8], _ content: [UInt8]) -> UInt64 {
        var digest = StateDigest.zero
        digest.add(key, content)
        return digest.raw
    }
}
