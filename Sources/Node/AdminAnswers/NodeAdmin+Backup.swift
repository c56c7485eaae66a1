import Admin
import Backup

extension NodeAdmin: BackupSource {
    private func reader() throws(AdminRefusal) -> NodeBackup {
        NodeBackup(running: try running(), logger: logger)
    }

    func identity() throws(AdminRefusal) -> BackupIdentity { try reader().identity() }

    func overview() async throws(AdminRefusal) -> BackupOverview { try await reader().overview() }

    func record(_ claim: BackupClaim) throws(AdminRefusal) -> BackupClaim { try reader().record(claim) }

    func note(_ backup: FinishedBackup) throws(AdminRefusal) { try reader().note(backup) }

    func sendChanges(_ request: ChangesRequest, to sink: BackupSink) async throws {
        try await reader().sendChanges(request, to: sink)
    }

    func sendMedia(_ request: MediaRequest, to sink: BackupSink) async throws {
        try await reader().sendMedia(request, to: sink)
    }

    func sendRows(of partition: Int, _ request: RowsRequest, to sink: BackupSink) async throws {
        try await reader().sendRows(of: partition, request, to: sink)
    }
}
