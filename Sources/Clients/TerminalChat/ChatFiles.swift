import CommandKit
import Foundation
import MartletClient
import NodeConfig

/// The files that the terminal chat sends and saves.
enum ChatFiles {
    /// A message with the file at this path.
    static func draft(_ path: String, caption: String? = nil, id: String?) throws -> Draft {
        let url = URL(fileURLWithPath: try TypedPath.onThisHost.expandingHome(path))
        return try .file(FileUpload(contentsOf: url), caption: caption, clientMessageID: id)
    }

    /// Downloads a file to a new place and returns its path; an existing file stays as it is.
    static func download(_ mediaID: String, as name: String, to wish: String?, with client: MartletClient)
        async throws -> String
    {
        var place = URL(fileURLWithPath: try TypedPath.onThisHost.expandingHome(wish ?? "."))
        var isFolder: ObjCBool = false
        if FileManager.default.fileExists(atPath: place.path, isDirectory: &isFolder), isFolder.boolValue {
            place.appendPathComponent(Self.safe(name))
        }
        let (base, suffix) = (place.deletingPathExtension().path, place.pathExtension)
        var count = 1
        while FileManager.default.fileExists(atPath: place.path) {
            count += 1
            place = URL(fileURLWithPath: "\(base) (\(count))" + (suffix.isEmpty ? "" : "." + suffix))
        }
        guard FileManager.default.createFile(atPath: place.path, contents: nil) else {
            throw CommandFailure(.failed, "cannot write \(place.path)")
        }
        do {
            try await client.download(mediaID, to: place)
        } catch {
            try? FileManager.default.removeItem(at: place)
            throw error
        }
        return place.path
    }

    /// Why something failed, in words.
    static func reason(_ error: any Error) -> String {
        switch error {
        case let error as ClientError: error.message
        case let error as CommandFailure: error.description
        case let error as FileFailure: error.description
        default: error.localizedDescription
        }
    }

    /// A stranger's name for a file, as one in the folder that was asked for.
    static func safe(_ name: String) -> String {
        let plain = TerminalText.clean(name).replacingOccurrences(of: "/", with: "_")
            .trimmingCharacters(in: CharacterSet(charactersIn: ". "))
        // File systems allow 255 bytes. The end is kept for its extension, with room for " (2)".
        var end = plain.suffix(100)
        while end.utf8.count > 240 { end = end.dropFirst() }
        return end.isEmpty ? "file" : String(end)
    }
}
