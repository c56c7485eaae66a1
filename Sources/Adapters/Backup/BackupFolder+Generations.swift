import Foundation
import NodeConfig

/// Each finished run is a generation. `manifest.json` is the newest, where releases without generations expect it. The
/// earlier ones are `generations/NUMBER.json`, numbered in the order of their runs, so that a wrong clock expires nothing.
extension BackupFolder {
    package static let keepRange = 1...1_000
    private static let earlier = "generations"
    private static let keepFile = "keep"
    private static let successorsFile = "successors"
    private static let successorsMax = 100

    private static func generationFile(_ number: UInt32) -> String {
        let digits = String(number)
        return "\(earlier)/\(String(repeating: "0", count: max(0, 6 - digits.count)))\(digits).json"
    }

    /// Oldest first.
    private func earlierNumbers() async throws -> [UInt32] {
        try await storage.files(in: Self.earlier).compactMap { file -> UInt32? in
            guard let number = UInt32(file.dropFirst(Self.earlier.count + 1).dropLast(".json".count)),
                number < UInt32.max
            else { return nil }
            return Self.generationFile(number) == file ? number : nil
        }.sorted()
    }

    /// The manifests' files, oldest first. The last one may be missing.
    func rootFiles() async throws -> [String] {
        try await earlierNumbers().map { Self.generationFile($0) } + [BackupManifest.fileName]
    }

    /// Reads the generations one at a time, oldest first, because a manifest names every uploaded file.
    ///
    /// - Returns: why the others cannot be read.
    package func readGenerations(_ take: (BackupManifest) async throws -> Void) async throws
        -> [BackupFailure]
    {
        var known: [String: Listing] = [:]
        return try await readRoots { try await take(expand($0, known: &known)) }
    }

    private func readRoots(_ take: (BackupManifest) async throws -> Void) async throws -> [BackupFailure] {
        var failures: [BackupFailure] = []
        var last = ""
        for file in try await rootFiles() {
            var found: BackupManifest?
            do { found = try await readRoot(file) } catch let failure as BackupFailure {
                failures.append(failure)
            }
            // A run that died while it finished has left the newest generation twice.
            guard let manifest = found, manifest.sha256 != last else { continue }
            last = manifest.sha256
            try await take(manifest)
        }
        return failures
    }

    /// The last generation that was begun at or before `time`; without a time, the newest. See its `damage`.
    package func generation(at time: BackupTime?) async throws -> BackupManifest {
        var known: [String: Listing] = [:]
        if let time, let root = try await root(at: time) { return try await expand(root, known: &known) }
        guard let manifest = try await readManifest() else {
            if try await earlierNumbers().isEmpty {
                let isEmpty = try await storage.files(in: "pieces").isEmpty
                if isEmpty {
                    throw BackupFailure(.storageCorrupt, "there is no backup at \(path); check the address")
                }
            }
            throw BackupFailure.damaged(
                "\(path) contains no \(BackupManifest.fileName); finish the backup with 'martlet backup'")
        }
        return manifest
    }

    /// The generation with this checksum.
    package func generation(sha256: String) async throws -> BackupManifest {
        var found: BackupManifest?
        let failures = try await readRoots { if $0.sha256 == sha256 { found = $0 } }
        guard let found else {
            throw failures.first ?? .failed("\(path) no longer has the generation that is being restored")
        }
        var known: [String: Listing] = [:]
        return try await expand(found, known: &known)
    }

    /// The readable generations whose runs followed that of `manifest`, oldest first, without their partitions' lists.
    package func generations(after manifest: BackupManifest) async throws -> [BackupManifest] {
        var roots: [BackupManifest] = []
        _ = try await readRoots { roots.append($0) }
        return Array(roots.drop { $0.sha256 != manifest.sha256 }.dropFirst())
    }

    /// `nil` if there are no generations.
    private func root(at time: BackupTime) async throws -> BackupManifest? {
        var found: (manifest: BackupManifest, begun: BackupTime)?
        var times: [String] = []
        let failures = try await readRoots { manifest in
            times.append(manifest.time)
            guard let begun = BackupTime(manifest.time), begun <= time else { return }
            if let known = found, begun < known.begun { return }
            found = (manifest, begun)
        }
        guard let oldest = times.min() else {
            if let failure = failures.first { throw failure }
            return nil
        }
        for failure in failures {
            StandardStream.error.write("warning: a generation was skipped; \(failure.description)\n")
        }
        guard let chosen = found else {
            throw BackupFailure.failed(
                "\(path) has no generation from that time or before; the oldest is from \(oldest). See 'martlet backup list'."
            )
        }
        return chosen.manifest
    }

    // MARK: Finishing a run

    /// Ends a run: from now on this is the newest generation, and pieces that no generation needs are removed.
    ///
    /// - Parameters:
    ///   - keep: how many generations stay, from now on.
    ///   - previous: the generation that the run began with.
    package func finish(
        _ manifest: inout BackupManifest, keep: Int? = nil, after previous: BackupManifest? = nil
    ) async throws {
        let root = try await writeListings(of: &manifest, damaged: Set((previous?.damage ?? [:]).keys))
        try await settle()
        // Throws the reason. A manifest must never name a piece that cannot be restored.
        for name in manifest.files where try await !isIntact(name) { _ = try await read(name) }
        try await addGeneration(root, keep: keep)
        await storage.clearJournal()
        // A cache in front of a bucket may still return the previous manifest.
        if let needed = try await neededPieces(), needed.isSuperset(of: manifest.files) {
            try await keepOnly(needed)
        }
    }

    /// How many generations stay: as many as the last run with `--keep` said. If that is unknown, as many as there are.
    package func keptCount() async throws -> Int {
        if let count = try await text(of: Self.keepFile).flatMap({ Int($0) }), Self.keepRange.contains(count)
        {
            return count
        }
        return try await earlierNumbers().count + 1
    }

    /// Makes `root` the newest generation, and removes the oldest ones beyond `keep`.
    private func addGeneration(_ root: BackupManifest, keep: Int?) async throws {
        if let keep { try await replace(Self.keepFile, Array("\(keep)\n".utf8)) }
        let count = try await keptCount()
        var numbers = try await earlierNumbers()
        if count > 1, let newest = try await contents(of: BackupManifest.fileName) {
            var before: [UInt8]?
            if let last = numbers.last { before = try? await contents(of: Self.generationFile(last)) }
            if before != newest {
                let number = (numbers.last ?? 0) + 1
                try await replace(Self.generationFile(number), newest)
                numbers.append(number)
            }
        }
        try await replace(BackupManifest.fileName, Array(try root.sealed()))
        try await storage.remove(numbers.dropLast(max(0, count - 1)).map { Self.generationFile($0) })
    }

    /// The pieces of all generations; `nil`, after a warning, if it is not certain which those are.
    private func neededPieces() async throws -> Set<String>? {
        var needed: Set<String> = []
        var damage: [String: BackupFailure] = [:]
        let unreadable = try await readGenerations { manifest in
            needed.formUnion(manifest.files)
            damage.merge(manifest.damage) { first, _ in first }
        }
        for failure in unreadable {
            StandardStream.error.write(
                "warning: \(failure.description). No data is removed from \(path) until that file expires or you delete it.\n"
            )
        }
        for failure in damage.values {
            StandardStream.error.write(
                "warning: \(failure.description). No data is removed from \(path) until the generations with that file expire.\n"
            )
        }
        return unreadable.isEmpty && damage.isEmpty ? needed : nil
    }

    // MARK: Whose backup this is

    private func successors() async throws -> [String] {
        try await (text(of: Self.successorsFile) ?? "").split(separator: "\n").map { String($0) }
    }

    /// Lets a cluster that was restored from here add generations, so that a scheduled backup continues. Does nothing if the
    /// backup is read-only.
    package func noteSuccessor(_ clusterID: String) async {
        guard let known = try? await successors() else { return }
        let lines = (known + [clusterID]).suffix(Self.successorsMax)
        try? await replace(Self.successorsFile, Array((lines.joined(separator: "\n") + "\n").utf8))
    }

    /// Throws if the generations are of another cluster than this one or the one that it was restored from.
    package func requireOwner(_ clusterID: String, named name: String) async throws {
        if try await successors().contains(clusterID) { return }
        var owners: [(id: String, name: String)] = []
        _ = try await readRoots { owners.append((id: $0.clusterID, name: $0.cluster)) }
        guard let owner = owners.last, !owners.contains(where: { $0.id == clusterID }) else { return }
        throw BackupFailure.failed(
            """
            \(path) is a backup of the cluster '\(owner.name)' (\(owner.id)), but this cluster is \
            '\(name)' (\(clusterID)); use a different directory
            """)
    }
}
