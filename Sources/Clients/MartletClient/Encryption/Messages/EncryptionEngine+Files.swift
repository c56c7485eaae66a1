import EncryptionRules
import Foundation

/// The keys of files.
extension EncryptionEngine {
    /// Returns `nil` for a file that was never encrypted. Throws once its key is deleted, because the server could
    /// then supply any content.
    func file(_ mediaID: String) async throws -> FileEntry? {
        try await load()
        if let known: KnownFile = try await table.get(mediaID) { return known.entry }
        guard try await table.get("file \(mediaID)", as: String.self) != nil else { return nil }
        throw ClientError.encryption("not_found", "the message with this file was deleted or has expired")
    }

    func keep(_ file: KnownFile, expiresAt: Int? = nil) async throws {
        let marker = "file \(file.entry.mediaID)"
        // An ID never gets other content, even after its message is deleted.
        guard try await table.get(marker) ?? file.entry.hash == file.entry.hash else { return }
        try await table.set(file.entry.hash, marker)
        try await table.set(file, file.entry.mediaID, expiresAt: expiresAt)
    }

    /// Stores the key of an upload or a copy. The server chose the ID, and must not reuse that of another file.
    func add(_ entry: FileEntry) async throws {
        guard try await file(entry.mediaID) ?? entry == entry else { throw ClientError.unexpectedResponse }
        try await keep(KnownFile(entry))
        try await save()
    }

    /// The ciphertext goes through a temporary file, so a repeated part never encrypts other bytes under its nonce.
    nonisolated func upload(_ file: FileUpload, progress: @Sendable (Double) async -> Void) async throws
        -> MediaFile
    {
        let url = FileManager.default.temporaryDirectory.appendingPathComponent("martlet-\(randomID())")
        let failure = ClientError(.storage, "cannot write \(url.path); check the folder and the free space")
        guard (try? Data().write(to: url)) != nil, let output = try? FileHandle(forWritingTo: url) else {
            throw failure
        }
        defer {
            try? output.close()
            try? FileManager.default.removeItem(at: url)
        }
        var random = SystemRandomNumberGenerator()
        var encryptor = FileEncryptor(using: &random)
        for offset in stride(from: 0, to: max(file.size, 1), by: FileEncryptor.chunkSize) {
            try Task.checkCancellation()
            let chunk = try file.read(FileEncryptor.chunkSize, at: offset)
            let sealed = try encryptor.seal(Array(chunk), isLast: offset + Int64(chunk.count) >= file.size)
            guard (try? output.write(contentsOf: sealed)) != nil else { throw failure }
        }
        let id = try await Uploader(api: api, store: clientStore)
            .upload(FileUpload(contentsOf: url, name: "encrypted"), resumeID: nil, progress: progress).mediaID
        try await add(encryptor.entry(mediaID: id, name: file.name, type: file.contentType))
        return MediaFile(mediaID: id, size: file.size, contentType: file.contentType, name: file.name)
    }
}

/// Decrypts a download that arrives in parts of any size. Use none of it before the last part has passed.
struct DecryptedDownload {
    private var decryptor: FileDecryptor
    private var rest = Data()

    init(_ entry: FileEntry) { decryptor = FileDecryptor(entry) }

    mutating func add(_ part: Data, isLast: Bool = false) throws -> Data {
        rest += part
        var plaintext = Data()
        do {
            while rest.count > FileDecryptor.chunkSize {
                plaintext += try decryptor.open(Array(rest.prefix(FileDecryptor.chunkSize)), isLast: false)
                rest = Data(rest.dropFirst(FileDecryptor.chunkSize))
            }
            return try isLast ? plaintext + decryptor.open(Array(rest), isLast: true) : plaintext
        } catch {
            throw ClientError.encryption("file_altered", "the downloaded file is not the one that was sent")
        }
    }
}
