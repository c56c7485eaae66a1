import Admin
import Consensus
import Model
import NodeConfig
import NodeCore
import Operations
import Vocabulary

extension NodeAdmin: MediaSource {
    func moveFiles(toBucket: Bool, from cursor: String?) async throws(AdminRefusal) -> MediaMoveStep {
        let running = try running()
        guard let upkeep = running.media.bucketCleaner else {
            throw .refused(
                "\(running.configuration.node.name) has no bucket: set media.s3 on all nodes, and restart them"
            )
        }
        guard running.state.isFormed else { throw .unavailable("the cluster is not ready yet") }
        let relocation = FileRelocation(
            toBucket: toBucket, partitionCount: running.state.partitionCount, cluster: running.clusterAccess,
            files: running.media.files, upkeep: upkeep,
            pace: BackupThrottle(bytesPerSecond: running.configuration.thresholds.moveBytesPerSecond))
        if toBucket { try running.media.files.owner?.refuseIfDisplaced() }
        return try await mappingErrors {
            try await running.media.files.identity.refuseIfWrong()
            let agreement = running.media.files.agreement
            if toBucket, cursor ?? "0" == "0" { try Self.refuse(await agreement.objections()) }
            let step = try await relocation.step(from: FileCursor(cursor))
            // A member that has joined or restarted since the first step may be unable to read the moved files.
            if toBucket, step.nextCursor == nil {
                try Self.refuse(await agreement.objections(countsSilence: false))
            }
            return step
        }
    }

    private static func refuse(_ objections: [String]) throws(AdminRefusal) {
        guard !objections.isEmpty else { return }
        throw .refused(
            objections.joined(separator: "; ")
                + ". All nodes must be running with the same media.s3.bucket and media.s3.endpoint")
    }

    func mediaView() async throws(AdminRefusal) -> MediaView {
        let repair = try fileRepair()
        var view = MediaView(bucket: repair.files.owner?.ownership.rawValue)
        if let problem = repair.files.identity.problem {
            view.problem = MediaView.Problem(summary: problem.summary, advice: problem.advice)
            return view
        }
        do {
            view.missing = try await repair.sample().map(\.description)
        } catch {
            view.failure = (error as? Refusal)?.message ?? "\(error)"
        }
        return view
    }

    func takeOverBucket(isForced: Bool, acceptsMissing: Bool) async throws(AdminRefusal) {
        let running = try running()
        guard let owner = running.media.files.owner else {
            throw .refused(
                "\(running.configuration.node.name) has no bucket, so there is nothing to take over")
        }
        guard running.state.isFormed else { throw .unavailable("the cluster is not ready yet") }
        try await mappingErrors {
            try await owner.takeOver(isForced: isForced, acceptsMissing: acceptsMissing)
        }
    }

    func checkFiles(from cursor: String?, isQuick: Bool) async throws(AdminRefusal) -> MediaCheckStep {
        try await mappingErrors { try await fileRepair().check(from: FileCursor(cursor), isQuick: isQuick) }
    }

    func putBack(_ bytes: [UInt8], into file: MediaID) async throws(AdminRefusal) -> Bool {
        try await mappingErrors { try await fileRepair().putBack(bytes, into: file) }
    }

    private func fileRepair() throws(AdminRefusal) -> FileRepair {
        let running = try running()
        guard running.state.isFormed else { throw .unavailable("the cluster is not ready yet") }
        return FileRepair(
            partitionCount: running.state.partitionCount, cluster: running.clusterAccess,
            files: running.media.files,
            pace: BackupThrottle(bytesPerSecond: running.configuration.thresholds.moveBytesPerSecond))
    }

    private func mappingErrors<Result>(_ body: () async throws -> Result) async throws(AdminRefusal) -> Result
    {
        do {
            return try await body()
        } catch let refusal as AdminRefusal {
            throw refusal
        } catch {
            throw .unavailable(
                "\((error as? Refusal)?.message ?? "\(error)"); the node's log may have details")
        }
    }
}
