import Foundation
import NodeConfig
import Vocabulary

extension DataDirectory {
    /// Throws if a node that runs as the current user could not open the directory. Takes no lock and writes nothing,
    /// so it can be used while the node runs.
    package static func check(_ configuration: NodeConfiguration) throws(ConfigurationFailure) {
        let path = configuration.dataDirectory
        var existing = path.hasPrefix("/") ? path : "\(FileManager.default.currentDirectoryPath)/\(path)"
        while existing.count > 1, !FileManager.default.fileExists(atPath: existing) {
            existing = TypedPath.parent(of: existing)
        }
        guard TextFile.isDirectory(existing) else {
            throw configuration.failure(key: "data_dir", reason: "\(existing) is not a directory")
        }
        guard FileManager.default.isWritableFile(atPath: existing) else {
            throw configuration.failure(
                key: "data_dir", reason: "the current user cannot write to \(existing)")
        }
        guard let data = FileManager.default.contents(atPath: "\(path)/\(formatName)"),
            let found = try? JSONDecoder().decode(Int.self, from: data),
            !(DataFormat.oldest...DataFormat.current).contains(found)
        else { return }
        let failure: DataDirectoryFailure =
            found > DataFormat.current
            ? .newerFormat(path: path, found: found, known: DataFormat.current)
            : .olderFormat(path: path, found: found, known: DataFormat.oldest)
        throw configuration.failure(key: "data_dir", reason: failure.description)
    }
}
