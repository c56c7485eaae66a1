import ArgumentParser
import CommandKit
import Foundation
import NodeConfig

/// The node that the package's systemd unit runs.
struct PackagedService {
    static let file = "/etc/martlet/martlet.yaml"
    static let offsiteFile = "/etc/martlet/restic.env"
    static let user = "martlet"
    private static let readySeconds = 90

    let node: NodeConfiguration
    let admin: AdminOptions

    init(file: String) throws {
        node = try NodeConfiguration.load(file: file)
        // The manual's private authority signs the certificates of both the peer port and the admin port.
        let tls = node.tls
        let authority = tls.admin.flatMap { $0.authority ?? tls.peer?.authority }
        admin = try AdminOptions.parse(["--config=\(file)"] + (authority.map { ["--ca=\($0)"] } ?? []))
    }

    /// Forms a cluster unless there is one, and leaves the node running with the present configuration.
    ///
    /// - Returns: whether the cluster is new.
    func start(isChanged: Bool) async throws -> Bool {
        struct Running: Decodable {
            var uptime_ms: Double
        }
        let running = try? await admin.decode(Running.self, from: admin.get("/node"))
        var isNew = false
        if running == nil, node.seeds.isEmpty, node.cluster.expectNodes == nil {
            // A service that was started without a cluster keeps restarting, and would lock the directory.
            try SystemTool.require(["systemctl", "stop", "martlet"])
            isNew = try form()
        }
        // An earlier run may have been interrupted between writing the file and restarting.
        let isStale = (SetupFile.age(of: Self.file) ?? 0) < (running?.uptime_ms ?? .infinity) / 1_000
        try SystemTool.require(["systemctl", "enable", "martlet"])
        if isChanged || isStale { try SystemTool.require(["systemctl", "restart", "martlet"]) }
        if let reason = try await admin.obstacle(after: Self.readySeconds) {
            throw CommandFailure(
                .unavailable,
                "the node is not ready after \(Self.readySeconds) s: \(reason)\nRead 'journalctl -u martlet', and "
                    + "run this command again.")
        }
        return isNew
    }

    private func form() throws -> Bool {
        let program = Bundle.main.executablePath ?? "martlet"
        let outcome = SystemTool.run([
            "runuser", "-u", Self.user, "--", program, "init", "--config", Self.file,
        ])
        guard outcome.succeeded || outcome.output.contains("already belongs to a cluster") else {
            throw CommandFailure(.failed, "cannot create the cluster:\n\(outcome.output)")
        }
        return outcome.succeeded
    }
}
