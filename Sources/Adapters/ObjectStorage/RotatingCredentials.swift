import NodeConfig
import Synchronization

/// The current credentials of a bucket. A file is read again once a second, so that keys can be rotated without a restart.
final class RotatingCredentials: Sendable {
    private let source: BucketSettings.CredentialSource
    private let state: Mutex<(credentials: BucketCredentials, readAt: ContinuousClock.Instant)>

    init(_ source: BucketSettings.CredentialSource) throws(BucketFailure) {
        self.source = source
        state = Mutex((try Self.read(source), .now))
    }

    /// If the file is missing or incomplete, as while it is being replaced, the last credentials remain.
    func current(isForced: Bool = false) -> BucketCredentials {
        state.withLock { state in
            if isForced || .now - state.readAt > .seconds(1) {
                state = ((try? Self.read(source)) ?? state.credentials, .now)
            }
            return state.credentials
        }
    }

    private static func read(_ source: BucketSettings.CredentialSource) throws(BucketFailure)
        -> BucketCredentials
    {
        switch source {
        case .fixed(let credentials): return credentials
        case .file(let path, let profile):
            do { return try BucketCredentials(file: path, profile: profile) } catch {
                throw BucketFailure(.denied, "\(path): \(error)")
            }
        }
    }
}
