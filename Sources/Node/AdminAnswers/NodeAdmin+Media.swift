import Admin
import Model
import NodeConfig
import Vocabulary

extension NodeAdmin: MediaSource {
    func moveFiles(toBucket: Bool, from cursor: String?) async throws(AdminRefusal) -> MediaMoveStep {
        let running = try running()
        guard let upkeep = running.media.bucketUpkeep else {
            throw .refused(
                "\(running.configuration.node.name) has no bucket: set media.s3 on all nodes, and restart them"
            )
        }
        guard running.state.isFormed else { throw .unavailable("the cluster is not ready yet") }
        guard await FeatureSwitch(state: running.state, ports: running.ports).enable(.release5) else {
            throw .refused("some nodes run an older release: upgrade all of them first")
        }
        let relocation = FileRelocation(
            toBucket: toBucket, partitionCount: running.state.partitionCount, cluster: running.clusterAccess,
            files: running.media.files, upkeep: upkeep,
            pace: BackupPace(bytesPerSecond: running.configuration.thresholds.moveBytesPerSecond))
        do {
            if toBucket, cursor ?? "0" == "0" {
                let objections = try await running.media.files.agreement.objections()
                guard objections.isEmpty else {
                    throw AdminRefusal.refused(
                        objections.joined(separator: "; ")
                            + ". All nodes must be running with the same media.s3.bucket and media.s3.endpoint"
                    )
                }
            }
            return try await relocation.step(from: cursor)
        } catch let refusal as AdminRefusal {
            throw refusal
        } catch {
            throw .unavailable(
                "\((error as? Refusal)?.message ?? "\(error)"); the node's log may have details")
        }
    }
}
