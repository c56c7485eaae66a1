import Foundation

/// Marks a data directory whose node must never run again (rule Y4). Otherwise a copy that was refused could start while
/// the original reboots, and take its identity.
extension DataDirectory {
    package static let fencedName = "FENCED"

    /// Why the cluster has refused this copy; `nil` if it has not.
    package func fencingReason() -> String? {
        guard FileManager.default.fileExists(atPath: path + "/" + Self.fencedName) else { return nil }
        guard let mark = try? read([String: String].self, named: Self.fencedName) else {
            return "the cluster has refused it before"
        }
        // An earlier release leaves the file behind when it rebuilds the node.
        return mark["node_id"] == (try? readIdentity()?.nodeID) ? mark["reason"] : nil
    }

    /// Records a failure that is final.
    package func record(_ failure: NodeFailure) {
        switch failure {
        case .removed: note(hasLeft: true)
        case .fenced(let reason):
            // On a full disk, an empty file may still fit.
            let mark = ["node_id": (try? readIdentity()?.nodeID) ?? "", "reason": reason]
            if (try? write(mark, named: Self.fencedName)) == nil {
                _ = FileManager.default.createFile(atPath: path + "/" + Self.fencedName, contents: nil)
            }
        default: break
        }
    }

    /// Throws if the directory holds a node that was removed or fenced off. Removes the marks if that node is gone.
    package func refuseIfExcluded() throws {
        guard try readIdentity() != nil else {
            try? FileManager.default.removeItem(atPath: path + "/" + Self.fencedName)
            return note(hasLeft: false)
        }
        if let reason = fencingReason() { throw NodeFailure.fenced(reason) }
        if FileManager.default.fileExists(atPath: path + "/left") { throw NodeFailure.removed }
    }
}
