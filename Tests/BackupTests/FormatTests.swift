import Codec
import Foundation
import PeerProtocol
import Testing
import Vocabulary

@testable import Backup

struct FormatTests {
    private func row(_ number: Int, _ text: String = "value") -> StatePair {
        StatePair(key: [3] + Array(String(format: "%06d", number).utf8), value: Array(text.utf8))
    }

    private func pieces(_ rows: [StatePair]) -> [[UInt8]] {
        var cutter = RowCutter(bytesMin: 2_000, bytesMax: 100_000)
        return rows.compactMap { cutter.add($0) } + [cutter.finish()].compactMap(\.self)
    }

    @Test func rowsComeBackInTheirOrder() throws {
        let rows = (0..<5_000).map { row($0) }
        let read = try pieces(rows).flatMap { try RowCutter.rows($0) }
        #expect(read == rows)
    }

    @Test func aNewRowChangesOnePiece() {
        let rows = (0..<20_000).map { row($0 * 2) }
        let before = pieces(rows)
        #expect(before.count > 20)
        let after = pieces((rows + [row(10_001)]).sorted { $0.key.lexicographicallyPrecedes($1.key) })
        #expect(Set(after).subtracting(before).count <= 2)
    }

    @Test func aPieceIsReadAsWhatItIs() throws {
        let content = Array(String(repeating: "martlet ", count: 1_000).utf8)
        let packed = BackupPiece.pack(.rows, content)
        #expect(packed.count < content.count / 10)
        #expect(try BackupPiece.unpack(.rows, packed) == content)
        #expect(try BackupPiece.unpack(.settings, BackupPiece.pack(.settings, [1])) == [1])
        #expect(throws: DecodingFailure.self) { try BackupPiece.unpack(.changes, packed) }
        #expect(throws: DecodingFailure.self) { try BackupPiece.unpack(.rows, Array(packed.dropLast())) }
    }

    @Test func blocksComeInAnyParts() throws {
        let entries = [
            LogEntry(index: LogIndex(8), term: Term(2), payload: .empty),
            LogEntry(index: LogIndex(9), term: Term(2), payload: .command([1, 2, 3])),
        ]
        let state = StateMark(index: LogIndex(9), digest: StateDigest(77))
        let changes = PartitionChanges(
            partition: PartitionID(4), after: LogIndex(7), state: state, entries: entries)
        #expect(changes.commands.map(\.index) == [LogIndex(9)])
        let blocks: [BackupBlock] = [
            .piece([1, 2]), .known("ab"), .changes(changes), .outdated(PartitionID(5)),
            .end(PartitionID(4), state), .failed("why"),
            .file(BackupManifest.Media(partition: 4, mediaID: "m", hashes: ["ab", "cd"])),
        ]
        let bytes = blocks.flatMap(\.bytes)
        for size in [1, 7, bytes.count] {
            var parser = BackupBlock.Parser()
            var read: [BackupBlock] = []
            for start in stride(from: 0, to: bytes.count, by: size) {
                parser.add(bytes[start..<min(start + size, bytes.count)])
                while let block = try parser.next() { read.append(block) }
            }
            #expect(read == blocks)
            #expect(parser.isEmpty)
        }
    }

    private static func manifest(_ hashes: [String] = []) -> BackupManifest {
        let state = StateMark(index: LogIndex(9), digest: StateDigest(77))
        return BackupManifest(
            cluster: "local", clusterID: "c", time: Date(timeIntervalSince1970: 1_000), version: "1",
            partitions: [
                BackupManifest.Partition(
                    partition: PartitionID(0), state: state, rows: state, node: "n", bytes: 1, hashes: hashes)
            ],
            changes: [], settings: BackupManifest.File(hash: String(repeating: "a", count: 64), bytes: 1))
    }

    @Test func everyChangedByteOfTheManifestShows() throws {
        let data = try Self.manifest().sealed()
        let read = try BackupManifest(sealed: data)
        #expect(read.partitions[0].state == StateMark(index: LogIndex(9), digest: StateDigest(77)))
        #expect(read.begun == Date(timeIntervalSince1970: 1_000))
        for place in data.indices {
            var changed = data
            changed[place] ^= 1
            #expect(throws: BackupFailure.self) { try BackupManifest(sealed: changed) }
        }
    }

    // MARK: The directory

    private func withFolder(_ body: (String) throws -> Void) throws {
        let path = NSTemporaryDirectory() + "backup-test-\(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: path) }
        try body(path)
    }

    @Test func aRunEndsWithTheManifestAndNothingBesideIt() throws {
        try withFolder { path in
            var name = ""
            do {
                let folder = try BackupFolder(path: path, isNew: true)
                let old = try folder.write([1, 2, 3])
                name = try folder.write([4, 5, 6])
                try folder.settle()
                try folder.note(Self.manifest([old]).partitions[0], of: "c")
                #expect(folder.readUnfinished(of: "c").map(\.hashes) == [[old]])
                #expect(folder.readUnfinished(of: "another").isEmpty)
                var manifest = Self.manifest([name])
                manifest.settings.hash = name
                try folder.finish(manifest)
                #expect(!folder.has(old))
                #expect(folder.readUnfinished(of: "c").isEmpty)
            }
            let folder = try BackupFolder(path: path, isNew: false)
            #expect(try folder.requireManifest().partitions[0].hashes == [name])
            #expect(try folder.read(name) == [4, 5, 6])
            let files = FileManager.default
            for (file, mode) in [
                ("", 0o700), ("/manifest.json", 0o600), ("/pieces/\(name.prefix(2))/\(name)", 0o600),
            ] {
                let found = try files.attributesOfItem(atPath: path + file)[.posixPermissions] as? Int
                #expect(found == mode, "\(file)")
            }
        }
    }

    @Test func damagedAndMissingPiecesAreRefused() throws {
        try withFolder { path in
            let folder = try BackupFolder(path: path, isNew: true)
            let name = try folder.write([1, 2, 3])
            try folder.settle()
            let file = "\(path)/pieces/\(name.prefix(2))/\(name)"
            try Data([1, 2, 2]).write(to: URL(fileURLWithPath: file))
            #expect(throws: BackupFailure.self) { try folder.read(name) }
            try FileManager.default.removeItem(atPath: file)
            #expect(throws: BackupFailure.self) { try folder.read(name) }
            #expect(throws: BackupFailure.self) { try folder.requireManifest() }
        }
    }

    @Test func aDamagedPieceIsWrittenAgainAndNeverFinishesARun() throws {
        try withFolder { path in
            let name = BackupPiece.name(of: [1, 2, 3])
            do {
                let folder = try BackupFolder(path: path, isNew: true)
                _ = try folder.write([1, 2, 3])
                try folder.settle()
            }
            try Data([1]).write(to: URL(fileURLWithPath: "\(path)/pieces/\(name.prefix(2))/\(name)"))
            let folder = try BackupFolder(path: path, isNew: true)
            var manifest = Self.manifest([name])
            manifest.settings.hash = name
            #expect(throws: BackupFailure.self) { try folder.finish(manifest) }
            _ = try folder.write([1, 2, 3])
            try folder.finish(manifest)
            #expect(try folder.read(name) == [1, 2, 3])
        }
    }

    @Test func aDamagedNoteOfAnInterruptedRunIsIgnored() throws {
        try withFolder { path in
            let folder = try BackupFolder(path: path, isNew: true)
            try folder.note(Self.manifest(["abc"]).partitions[0], of: "c")
            let text = try String(contentsOfFile: path + "/unfinished", encoding: .utf8)
            try text.replacing("\"index\":", with: "\"index\":1").write(
                toFile: path + "/unfinished", atomically: false, encoding: .utf8)
            #expect(folder.readUnfinished(of: "c").isEmpty)
        }
    }

    @Test func oneProcessAtATimeWrites() throws {
        try withFolder { path in
            let folder = try BackupFolder(path: path, isNew: true)
            #expect(throws: BackupFailure.self) { try BackupFolder(path: path, isNew: true) }
            #expect(folder.drawRestoreNumber(after: 0).number == 1)
            #expect(folder.drawRestoreNumber(after: 0).number == 2)
            #expect(folder.drawRestoreNumber(after: 5).number == 6)
        }
    }
}
