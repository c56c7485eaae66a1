import EncryptionRules
import Foundation
import NIOCore
import NIOHTTP1

extension MartletClient {
    private static let downloadPartBytes: Int64 = 4 << 20

    /// Uploads a file in parts, through node failures. Use the result in ``Draft/files`` or as an avatar.
    ///
    /// - Parameters:
    ///   - file: What to upload.
    ///   - resumeID: An upload of the same file under the same ID continues where it was cancelled or interrupted. With
    ///     a store, that also holds after a restart.
    ///   - progress: Receives the uploaded fraction, from 0 to 1, after each part.
    public func upload(
        _ file: FileUpload, resumeID: String? = nil, progress: (@Sendable (Double) -> Void)? = nil
    ) async throws -> MediaFile {
        try await Uploader(api: api, store: store).upload(file, resumeID: resumeID) { progress?($0) }
    }

    /// Uploads a file for a conversation, and encrypts it if that is encrypted. An encrypted upload ignores `resumeID`.
    public func upload(
        _ file: FileUpload, to recipient: Recipient, resumeID: String? = nil,
        progress: (@Sendable (Double) -> Void)? = nil
    ) async throws -> MediaFile {
        if let engine, try await engine.encrypts(to: recipient) {
            return try await engine.upload(file) { progress?($0) }
        }
        if engine == nil, try await isEncrypted(recipient) { throw ClientError.encryptionRequired }
        return try await upload(file, resumeID: resumeID, progress: progress)
    }

    /// Downloads a file into memory. `progress` receives the downloaded fraction after each part.
    public func download(_ mediaID: String, progress: (@Sendable (Double) -> Void)? = nil) async throws
        -> Data
    {
        var data = Data()
        try await download(mediaID, progress: progress) { data.append($0) }
        return data
    }

    /// Downloads a file to disk in parts. A file at `destination` is replaced only when the download is complete.
    public func download(
        _ mediaID: String, to destination: URL, progress: (@Sendable (Double) -> Void)? = nil
    ) async throws {
        let temporary = destination.deletingLastPathComponent().appendingPathComponent(
            ".martlet-\(randomID())")
        let failure = ClientError(
            .storage, "cannot write \(destination.path); check the folder and the free space")
        guard destination.isFileURL, (try? Data().write(to: temporary)) != nil,
            let file = try? FileHandle(forWritingTo: temporary)
        else { throw failure }
        defer {
            try? file.close()
            unlink(temporary.path)
        }
        try await download(mediaID, progress: progress) { part in
            do { try file.write(contentsOf: part) } catch { throw failure }
        }
        guard rename(temporary.path, destination.path) == 0 else { throw failure }
    }

    /// Returns an address for a player or an image view, which needs no token and is valid for six hours.
    public func link(to mediaID: String) async throws -> MediaLink {
        guard try await engine?.file(mediaID) == nil else {
            throw ClientError.unsupported("link to an encrypted file")
        }
        return try await api.call(.GET, "/v1/media/\(mediaID)/link").read { fields in
            // Uses only the URL's path, because the node may not know its public address or path prefix.
            let given: String = try fields["url"]
            let path = given.ranges(of: "/v1/media/").last.map { given[$0.lowerBound...] }
            guard let path, let url = URL(string: endpoint.baseURL + path) else {
                throw ClientError(.unavailable, "the node returned an invalid link")
            }
            return MediaLink(url: url, expiresAt: try fields["expires_at"])
        }
    }

    /// Returns a new ID for a file that the user can see, without copying the data. Each ID can be used only once.
    public func copyFile(_ mediaID: String) async throws -> MediaFile {
        let copy: MediaFile = try await api.call(.POST, "/v1/media/\(mediaID)/copy").decoded()
        if var entry = try await engine?.file(mediaID) {
            entry.mediaID = copy.mediaID
            try await engine?.add(entry)
        }
        return copy
    }

    private func download(
        _ mediaID: String, progress: (@Sendable (Double) -> Void)?, take: (Data) throws -> Void
    ) async throws {
        var decrypted = try await engine?.file(mediaID).map(DecryptedDownload.init)
        try await downloadParts(mediaID, progress: progress) { try take(decrypted?.add($0) ?? $0) }
        if let last = try decrypted?.add(Data(), isLast: true) { try take(last) }
    }

    /// Each part is a request of its own, so a failed node costs at most one part.
    private func downloadParts(
        _ mediaID: String, progress: (@Sendable (Double) -> Void)?, take: (Data) throws -> Void
    ) async throws {
        var offset: Int64 = 0
        while true {
            var request = APIRequest(.GET, "/v1/media/\(mediaID)")
            request.headers.add(
                name: "Range", value: "bytes=\(offset)-\(offset + Self.downloadPartBytes - 1)")
            let response = try await api.call(request)
            // A proxy may ignore the range and send the whole file.
            let part = response.status == 206 ? response.data : response.data.dropFirst(Int(offset))
            try take(part)
            offset += Int64(part.count)
            let total = response.headers.first(name: "Content-Range")?.split(separator: "/").last.flatMap {
                Int64($0)
            }
            guard let total, offset < total else {
                progress?(1)
                return
            }
            guard !part.isEmpty else { throw ClientError(.unavailable, "the node sent an incomplete file") }
            progress?(Double(offset) / Double(total))
        }
    }
}
