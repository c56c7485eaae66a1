import GatewayCore
import Logging
import NodeConfig

/// Sets up token verification, and keeps the identity provider's keys up to date.
struct NodeTokens: Sendable {
    private let configuration: NodeConfiguration
    private let secrets: [[UInt8]]
    private let provider: ProviderKeys?
    private let logger: Logger

    init(_ configuration: NodeConfiguration, _ credentials: NodeCredentials, logger: Logger) {
        self.configuration = configuration
        self.logger = logger
        secrets = credentials.secrets.hs256Secrets
        var download: ProviderKeys.Download?
        if let source = credentials.keySetDownload { download = { try await source.document() } }
        provider =
            configuration.auth.hasProvider
            ? ProviderKeys(file: credentials.keySet, download: download, logger: logger) : nil
    }

    func verifier(accountKey: @escaping @Sendable () -> [UInt8]?) -> TokenVerifier {
        let auth = configuration.auth
        return TokenVerifier(
            secrets: secrets,
            rules: ClaimRules(audience: auth.audience, issuer: auth.issuer, userClaim: auth.userClaim),
            provider: provider, accountKey: accountKey)
    }

    /// With `auth.jwks_url`, runs until the task is cancelled.
    func keepFresh() async throws { try await provider?.keepFresh() }

    /// Reads `auth.jwks_file` again, and starts a fetch of `auth.jwks_url`. If either fails, its keys stay.
    func reload() async {
        guard let provider else { return }
        Task { await provider.fetch() }
        guard let path = configuration.auth.jwksFile else { return }
        do {
            provider.replace(file: try await KeySet(TextFile.utf8(try TextFile.contents(of: path))))
        } catch {
            logger.error(
                "cannot reload auth.jwks_file; keeping the current keys", metadata: ["error": "\(error)"])
        }
    }
}
