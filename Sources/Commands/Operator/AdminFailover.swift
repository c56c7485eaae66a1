import CommandKit
import MartletClient
import NodeConfig

/// Lets a long command continue on another member if it loses the node that it talks to (rule B7).
struct AdminFailover {
    /// For the node in use.
    private(set) var options: AdminOptions
    private let memberIDs: Set<String>
    /// The admin ports that have not been tried yet.
    private var spare: [String]

    /// Learns the members now, because the node cannot be asked once it is lost.
    init(_ options: AdminOptions) async {
        self.options = options
        let members = await Self.members(options).filter { $0.state != "left" }
        memberIDs = Set(members.map(\.nodeID))
        spare = members.map(\.admin)
    }

    private static func members(_ options: AdminOptions) async -> [Status.Cluster.Member] {
        (try? options.decode(Status.Cluster.self, from: await options.get("/cluster")))?.members ?? []
    }

    /// Changes to a member that responds. Throws `failure` if none is left.
    mutating func moveOn(after failure: CommandFailure) async throws {
        let lost = try options.endpoint()
        var other = options
        // An explicit address turns off $MARTLET_CONFIG, which may supply the token and the CA.
        other.config = ConfiguredNode.file(options.config, explicit: options.admin)
        while let address = spare.popLast() {
            other.admin = (lost.isSecure ? "https://" : "http://") + address
            // A loopback address may lead to a node of another cluster.
            guard await Self.members(other).contains(where: { memberIDs.contains($0.nodeID) }) else {
                continue
            }
            StandardStream.error.write("warning: \(failure)\ncontinuing on \(address.printable)\n")
            options = other
            return
        }
        throw failure
    }
}
