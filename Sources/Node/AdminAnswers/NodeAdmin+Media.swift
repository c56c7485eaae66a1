import Admin
import Model
import NodeConfig
import Vocabulary

extension NodeAdmin: MediaSource {
    func moveFiles(toBucket: Bool, from cursor: String?) async throws(AdminRefusal) -> MediaMoveStep {
        let running = try running()
        guard let upkeep = running.media.bucketUpkeep else {
            throw .refused("this node has no bucket: set media.s3 on all nodes, and restart them")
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
            return try await relocation.step(from: cursor)
        } catch let refusal as AdminRefusal {
            throw refusal
        } catch {
            throw .unavailable(
                "\((error as? Refusal)?.message ?? "\(error)"); the node's log may have details")
        }
    }
}
