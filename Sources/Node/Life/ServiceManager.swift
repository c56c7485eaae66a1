import Foundation

/// systemd, if it runs this process as a service of `Type=notify`.
struct ServiceManager {
    private let socketPath: String

    init?() {
        guard let path = ProcessInfo.processInfo.environment["NOTIFY_SOCKET"] else { return nil }
        socketPath = path
    }

    /// Ends `systemctl start`. Until then, systemd holds back reloads.
    ///
    /// - Returns: whether the message was sent.
    func reportStarted() -> Bool {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        var name = Array(socketPath.utf8)
        guard !name.isEmpty, name.count <= MemoryLayout.size(ofValue: address.sun_path) else { return false }
        // "@" stands for the abstract namespace.
        if name[0] == UInt8(ascii: "@") { name[0] = 0 }
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        let (message, length) = ("READY=1", socklen_t(MemoryLayout<sa_family_t>.size + name.count))
        return withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                sendto(descriptor, message, message.utf8.count, 0, $0, length) >= 0
            }
        }
    }
}
