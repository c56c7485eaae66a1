import ArgumentParser
import CommandKit
import Crypto
import Foundation
import Joining
import NodeConfig

struct Join: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Add this server to a cluster, with a token from 'martlet join-token'.",
        discussion: """
            Checks the version, the clock, and TCP and UDP in both directions. Only then does it use the token, fetch \
            the cluster's settings and secrets, and write the configuration. Without --config it also starts the \
            package's service. It never overwrites a configuration or data.
            """)

    @Argument(
        help:
            "The token, or - to read it from standard input. (default: standard input, if that is no terminal)"
    )
    var token: String?

    @Option(
        name: [.short, .long], path: .file,
        help: "The YAML file to create. (default: $MARTLET_CONFIG, or /etc/martlet/martlet.yaml)")
    var config: String?

    @Option(
        path: .directory, help: "A new or empty data directory; needs --config. (default: /var/lib/martlet)")
    var dataDir: String?

    @Option(
        help: ArgumentHelp(
            "Use port N for clients, N+1 for peers and N+2 for the admin port. (default: the member's client port, 8411 and 8412)",
            valueName: "n"))
    var basePort: Int?

    @Option(help: "The node's name. (default: the next of node2, node3, ...)")
    var name: String?

    @Option(help: "The node's failure domain, such as a rack.")
    var zone: String?

    @Option(
        help:
            "The IP address or name at which the members reach this server. (default: the one from which it reaches them)"
    )
    var address: String?

    @Option(path: .file, help: "This node's peer certificate in PEM, if the cluster cannot issue one.")
    var peerCert: String?

    @Option(path: .file, help: "The key of --peer-cert.")
    var peerKey: String?

    private var configurationFile: String { ConfiguredNode.file(config) ?? PackagedService.file }

    func validate() throws {
        guard (1...65_533).contains(basePort ?? 1) else {
            throw ValidationError("--base-port must be between 1 and 65533")
        }
        for (option, value) in [("--name", name), ("--zone", zone)] where value.map(JoinClaim.isName) == false
        {
            throw ValidationError("\(option) takes \(JoinClaim.nameSyntax)")
        }
        if let address, HostNetwork.host(in: address) == nil {
            throw ValidationError(
                "--address takes an IP address or a name without a port, not '\(address.printable)'")
        }
        guard (peerCert == nil) == (peerKey == nil) else {
            throw ValidationError("--peer-cert and --peer-key go together")
        }
    }

    func run() async throws {
        let ticket = try JoinTicket(in: readToken())
        let isOwnLayout = configurationFile != PackagedService.file
        if dataDir == nil, isOwnLayout {
            throw ValidationError(
                "\(configurationFile.printable) also needs a data directory; add --data-dir")
        }
        if dataDir != nil, config == nil, !isOwnLayout { throw ValidationError("--data-dir needs --config") }
        let target = try JoinTarget(
            configurationFile: configurationFile, dataDirectory: dataDir ?? "/var/lib/martlet")
        try target.check()

        let survey = try await JoinSurvey(ticket)
        let source =
            survey.members.first { peerCert != nil || $0.offer.canIssueCertificates } ?? survey.members[0]
        let plan = try await plan(survey, source: source)
        let (peerFiles, publicKey) = try peerCredentials(for: source.offer)
        try await survey.checkPaths(listen: plan.listen.peer, advertised: plan.advertisedPeer)
        say(
            "Checked the version, the clock, TCP and UDP with \(survey.members.map(\.label).joined(separator: ", "))."
        )
        for name in survey.absent {
            warn("\(name) is down or still starting, so the paths to it were not checked")
        }

        var grant = try await survey.claim(
            JoinClaim(name: name, address: plan.advertisedPeer, publicKey: publicKey), from: source)
        grant.settings.merge(peerFiles) { $1 }
        try await install(
            grant, plan, seeds: [plan.advertisedPeer] + survey.members.map(\.address), in: target)
        try await finish(grant.name, plan, folder: target.folder)
    }

    private func readToken() throws -> [UInt8] {
        if let token, token != "-" { return Array(token.utf8) }
        let isTerminal = isatty(STDIN_FILENO) == 1
        guard token != nil || !isTerminal else {
            throw ValidationError(
                "give the token that 'martlet join-token' prints on a member of the cluster")
        }
        var (input, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 4_096))
        while input.count <= JoinTicket.inputBytesMax, !(isTerminal && input.last == UInt8(ascii: "\n")) {
            let count = read(STDIN_FILENO, &buffer, buffer.count)
            guard count > 0 || count < 0 && errno == EINTR else { break }
            input += buffer.prefix(max(0, count))
        }
        guard !input.isEmpty else {
            throw ValidationError(
                "standard input has no token; 'martlet join-token' prints one on a member of the cluster")
        }
        return input
    }

    /// Chooses this server's addresses, and refuses those with which the node could not start or be reached.
    private func plan(_ survey: JoinSurvey, source: JoinSurvey.Member) async throws -> JoinPlan {
        guard let host = (address ?? survey.ownHost).flatMap(HostNetwork.host) else {
            throw CommandFailure(.failed, "cannot find this server's address; give it with --address")
        }
        let (offer, first) = (source.offer, survey.members[0])
        let plan = try JoinPlan(offer: offer, host: host, basePort: basePort)
        if let name, name == first.offer.name || first.offer.others.contains(where: { $0.name == name }) {
            throw CommandFailure(
                .failed, "the cluster has a member named \(name) already; choose another --name")
        }
        if plan.advertisedPeer.isLoopback, !first.address.isLoopback {
            throw CommandFailure(
                .failed, "other servers cannot reach \(host); give this server's address with --address")
        }
        if !plan.listen.peer.isLoopback,
            first.address.isLoopback || offer.peerAuthorities == nil && !offer.isInsecure
        {
            throw CommandFailure(
                .failed,
                "the peer port of \(first.label) is on loopback, so a node at \(host) cannot join. Run "
                    + "'sudo martlet open-peer-port' there, and create a new token")
        }
        if [plan.listen.peer.port, plan.listen.admin.port].contains(plan.listen.client.port) {
            throw CommandFailure(
                .failed,
                "port \(plan.listen.client.port) is needed twice; choose other ports with --base-port")
        }
        for address in [plan.listen.client, plan.listen.peer, plan.listen.admin]
        where await HostNetwork.isInUse(address) {
            throw JoinSurvey.cannotListen(on: address, nil)
        }
        return plan
    }

    /// - Returns: the files of `tls.peer` that come from this server, and the public key if it needs a certificate.
    private func peerCredentials(for offer: JoinOffer) throws -> ([String: JoinGrant.Value], publicKey: Data?)
    {
        guard let authorities = offer.peerAuthorities else {
            guard peerCert == nil else {
                throw CommandFailure(
                    .failed, "the cluster's peers do not use TLS; leave out --peer-cert and --peer-key")
            }
            return ([:], nil)
        }
        guard let peerCert, let peerKey else {
            guard offer.canIssueCertificates else {
                throw CommandFailure(
                    .failed,
                    "the cluster's peers use TLS, but no running member has the authority's key (tls.peer.ca_key). So this "
                        + "node needs two files: a certificate signed by that authority (tls.peer.cert), and its key "
                        + "(tls.peer.key). Run this command again with --peer-cert node.pem --peer-key node.key"
                )
            }
            let key = P256.Signing.PrivateKey()
            let text = key.pemRepresentation + "\n"
            return (["tls.peer.key": .file(contents: Data(text.utf8))], key.publicKey.derRepresentation)
        }
        let (certificate, key) = (try contents(of: peerCert), try contents(of: peerKey))
        if let problem = PEMText(certificate).problem(
            withKey: PEMText(key), authorities: PEMText(authorities.utf8), now: Date())
        {
            throw CommandFailure(
                .failed, "cannot use \(peerCert.printable) with \(peerKey.printable): \(problem)")
        }
        return (["tls.peer.cert": .file(contents: certificate), "tls.peer.key": .file(contents: key)], nil)
    }

    private func contents(of path: String) throws -> Data {
        do { return Data(try TextFile.contents(of: path)) } catch {
            throw CommandFailure(.failed, "\(path.printable): \(error)")
        }
    }

    private func install(_ grant: JoinGrant, _ plan: JoinPlan, seeds: [HostPort], in target: JoinTarget)
        async throws
    {
        var text = ConfigurationText()
        text.set("data_dir", to: target.dataDirectory)
        if let zone { text.set("node.zone", to: zone) }
        do {
            let files = try plan.apply(grant, seeds: seeds, to: &text, in: target.folder)
            for path in try await target.install(text.text, files: files) {
                say("Kept an earlier file as \(path).")
            }
        } catch {
            let reason = "\(error)".split(separator: "\n").map { String($0).printable }.joined(
                separator: "\n")
            throw CommandFailure(
                .failed,
                "\(reason)\nNothing was kept here, but the token is used up. Fix this, and create another.")
        }
    }

    private func finish(_ name: String, _ plan: JoinPlan, folder: NodeFolder) async throws {
        let file = folder.configurationFile
        say("Wrote \(file.printable) for \(name), with the peer address \(plan.advertisedPeer).")
        if [.copied, .certbot].contains(plan.offer.client.certificate) {
            say(
                "The certificate for clients is a copy. When it is renewed, replace the files that tls.client names here, too."
            )
        }
        if plan.offer.client.hasTrustedProxies {
            warn("limits.trusted_proxies is not copied; set it if a proxy is in front of this node")
        }
        guard folder.isPackaged, config == nil, SystemTool.path(of: "systemctl") != nil else {
            let user = folder.isPackaged ? "sudo -u \(PackagedService.user) " : ""
            return say("Start the node with: \(user)martlet node --config \(file.printable.shellQuoted)")
        }
        try await PackagedService(file: file).startJoined(waitsForClients: !plan.offer.isForming)
        say("\(name) has joined the cluster. 'martlet status' shows how its replicas arrive.")
    }

    private func say(_ text: String) {
        print(text)
        fflush(nil)
    }

    private func warn(_ text: String) { StandardStream.error.write("warning: \(text)\n") }
}
