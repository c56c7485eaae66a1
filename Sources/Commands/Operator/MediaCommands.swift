import ArgumentParser
import CommandKit
import MartletClient
import NIOCore
import NodeConfig

struct MediaCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "media", abstract: "Manage the storage of uploaded files.",
        subcommands: [MoveMedia.self, RepairMedia.self, TakeOverMedia.self]
    )
}

struct MoveMedia: AsyncParsableCommand {
    enum Target: String, ExpressibleByArgument, CaseIterable { case s3, local }

    static let configuration = CommandConfiguration(
        commandName: "move", abstract: "Move all uploaded files to the bucket, or back to the nodes' disks.",
        discussion: """
            All nodes must be up, with the same bucket. Files stay readable meanwhile. To resume after an interruption, \
            run the command again.
            """)

    @OptionGroup var options: AdminOptions

    @Option(help: "Where the files go.")
    var to: Target

    private struct Step: Decodable {
        var next_cursor: String?
        var partitions_done, partitions, moved, bytes, unfinished: Int
        var failed: [String]
        var missing: [String]
        var uploads: String
    }

    private struct Summary: Encodable {
        var moved = 0
        var bytes = 0
        var unfinished = 0
        var failed: [String] = []
        var missing: [String] = []

        /// Why the move is not complete, and what to do.
        var gaps: [String] {
            var gaps: [String] = []
            if let first = failed.first {
                gaps.append(
                    "files with a missing or unreachable part were not moved: \(failed.count), such as \(first). "
                        + "Check that all nodes are up, or use 'martlet media repair', and run the command again"
                )
            }
            if let first = missing.first {
                gaps.append(
                    "the bucket lacks files that were stored in it: \(missing.count), such as \(first). "
                        + "Copy their objects from an earlier bucket, or use 'martlet media repair'")
            }
            if unfinished > 0 {
                gaps.append(
                    "uploads in progress were not moved: \(unfinished). They finish or expire within a day; "
                        + "run this command again then")
            }
            return gaps
        }
    }

    func run() async throws {
        var summary = Summary()
        var step = try await step(from: "0")
        let progress = CopyProgress("partitions", of: step.partitions, isSilent: options.json)
        var done = 0
        while true {
            progress.add(bytes: step.bytes, done: step.partitions_done - done)
            done = step.partitions_done
            summary.moved += step.moved
            summary.bytes += step.bytes
            summary.unfinished += step.unfinished
            summary.failed += step.failed
            summary.missing += step.missing
            guard let cursor = step.next_cursor else { break }
            step = try await self.step(from: cursor)
        }
        progress.finish()
        try report(summary, uploads: step.uploads)
    }

    private func step(from cursor: String) async throws -> Step {
        do {
            // The timeout is long, because a step copies whole files of up to 8 GB.
            return try options.decode(
                Step.self,
                from: await options.post("/media/move?to=\(to.rawValue)&cursor=\(cursor)", timeout: .hours(2))
            )
        } catch let failure as CommandFailure where cursor != "0" || failure.exit == .tryAgain {
            throw CommandFailure(failure.exit, "\(failure)\nRun the command again to resume.")
        }
    }

    private func report(_ summary: Summary, uploads: String) throws {
        if options.json {
            try CommandJSON.show(summary)
        } else {
            print(
                "moved \(summary.moved) files, \(CopyProgress.size(summary.bytes)), to \(to == .s3 ? "the bucket" : "the nodes' disks")"
            )
        }
        _ = StandardStream.flushPrinted()
        if uploads != to.rawValue {
            StandardStream.error.write(
                "note: new files still go to \(to == .s3 ? "the disks" : "the bucket"); set media.s3.uploads to \(to == .s3) "
                    + "on all nodes, and run this command again\n")
        }
        let gaps = summary.gaps
        if !gaps.isEmpty { throw CommandFailure(.failed, gaps.joined(separator: "\n")) }
    }
}
