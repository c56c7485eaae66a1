import CommandKit
import Foundation
import Node
import NodeConfig

/// The user whose data directory root is about to use. A node that runs as that user cannot open what root writes there.
struct DataOwner {
    let name: String
    private let directory: String
    /// As the package and a node leave it. A container's volume often belongs to a user who runs no node.
    private let isPrivate: Bool

    /// `nil` unless this process runs as root, and the directory belongs to another user.
    init?(of directory: String) {
        guard geteuid() == 0, TextFile.isDirectory(directory),
            let found = DataDirectory.ownership(of: directory), found.user != 0
        else { return nil }
        name = getpwuid(found.user).map { String(cString: $0.pointee.pw_name) } ?? "#\(found.user)"
        self.directory = directory
        isPrivate = found.mode & 0o007 == 0
    }

    /// Call this before a command writes to a data directory.
    static func refuseRoot(in directory: String) throws {
        guard let owner = DataOwner(of: directory), !owner.hasNodeOfRoot else { return }
        guard owner.isPrivate else {
            StandardStream.error.write(
                "warning: \(directory) belongs to \(owner.name), but the new files will belong to root; if the node "
                    + "runs as \(owner.name), change their owner with 'chown -R'\n")
            return
        }
        throw CommandFailure(
            .failed,
            "\(directory) belongs to \(owner.name), whose node could not open files that root writes there. Run this "
                + "command with 'sudo -u \(owner.name)', and add -E to keep variables such as AWS_ACCESS_KEY_ID"
        )
    }

    private var hasNodeOfRoot: Bool {
        DataDirectory.ownership(of: directory + "/IDENTITY")?.user == 0
    }
}
