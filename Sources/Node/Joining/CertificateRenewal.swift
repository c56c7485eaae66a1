import Foundation
import Joining
import Logging
import NodeConfig
import PortSecurity

/// Renews this node's peer certificate with `tls.peer.ca_key`. It needs no other node, so it also works after the
/// certificate has expired.
struct CertificateRenewal: Sendable {
    private static let checkInterval = Duration.seconds(5)
    private static let retryInterval = Duration.seconds(600)

    let tls: NodeConfiguration.TLSSection
    let security: NodeSecurity
    let logger: Logger

    func run() async throws {
        while true {
            try await Task.sleep(for: Self.checkInterval)
            if !renewIfDue() { try await Task.sleep(for: Self.retryInterval) }
        }
    }

    /// - Returns: false if a renewal was due and failed.
    @discardableResult
    func renewIfDue() -> Bool {
        guard tls.peerAuthorityKey != nil, let path = tls.peer?.certificate,
            let validity = security.peer?.certificates.first?.validity,
            PeerAuthority.isDue(validity, now: Date())
        else { return true }
        do {
            guard let text = try PeerAuthority(tls)?.renew(PEMText(path: path), now: Date()) else {
                return false
            }
            try replace(path, with: text)
            try security.peer?.reload()
            if tls.client?.certificate == path { try security.client?.reload() }
            logger.notice("renewed the peer certificate", metadata: ["file.path": "\(path)"])
            return true
        } catch {
            logger.warning("cannot renew the peer certificate", metadata: ["error": "\(error)"])
            return false
        }
    }

    /// The key stays the same, so there is only one file to replace, and a crash leaves the old or the new one.
    private func replace(_ link: String, with text: String) throws(JoinFailure) {
        let path = URL(fileURLWithPath: link).resolvingSymlinksInPath().path
        let (draft, bytes) = (path + ".new", Array(text.utf8))
        let mode = (try? FileManager.default.attributesOfItem(atPath: path))?[.posixPermissions] as? Int
        unlink(draft)
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        defer {
            if descriptor >= 0 { close(descriptor) }
            unlink(draft)
        }
        guard descriptor >= 0, let mode, fchmod(descriptor, mode_t(mode & 0o777)) == 0,
            write(descriptor, bytes, bytes.count) == bytes.count, fsync(descriptor) == 0,
            rename(draft, path) == 0
        else {
            throw JoinFailure(
                .failed,
                "cannot replace \(path): \(String(cString: strerror(errno))). The node must be able to write to its "
                    + "folder; under systemd, that is /etc/martlet/peer or one in ReadWritePaths=")
        }
    }
}
