import Foundation
import NodeConfig

extension NodeConfiguration {
    /// Whether this node may have peers, so that changing `tls.peer` could cut it off. Works on a stopped
    /// node too.
    package var mayHavePeers: Bool {
        let path = "\(dataDirectory)/\(MemberFile.name)"
        guard let data = FileManager.default.contents(atPath: path) else {
            // Seeds alone would miss the first node.
            return EarlierDirectory.hasMetPeers(dataDirectory: dataDirectory)
                || cluster.expectNodes ?? 1 > 1 || seeds.contains { $0 != advertise.peer }
        }
        return (try? JSONSerialization.jsonObject(with: data) as? [String: Any])?.isEmpty != true
    }
}
