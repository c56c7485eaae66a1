/// What a provider means by an error response to a refresh token. Anything that is not clearly about the token or its
/// user means nothing, so that an outage or a wrong configuration signs nobody out.
enum RefreshRejection: Hashable, Sendable {
    /// The session is over.
    case ended
    /// Dex keeps one token for each user, and responds alike to a revoked one and to one that a later sign-in replaced.
    case endedOrReplaced

    /// `invalid_grant` is the standard (RFC 6749, section 5.2). Ory sends `token_inactive`, and Microsoft Entra the rest.
    private static let codes = [
        "invalid_grant", "token_inactive", "interaction_required", "consent_required",
    ]
    private static let clientCodes = ["invalid_client", "server_error", "temporarily_unavailable"]
    /// From Zitadel, Auth0 and Keycloak, which send them with other codes.
    private static let phrases = ["usernotactive", "userisblocked", "nolongerhasrequestedconsent"]

    init?(_ failure: ProviderFailure) {
        guard !failure.isTransient, let code = failure.code, !Self.clientCodes.contains(code) else {
            return nil
        }
        // Only the letters count, because Zitadel writes `Errors.OIDCSession.RefreshTokenInvalid`.
        let text = (failure.explanation ?? "").lowercased().filter(\.isLetter)
        func mentions(_ words: [String]) -> Bool { words.contains { text.contains($0) } }
        let blamesToken =
            mentions(["refreshtoken"]) && mentions(["invalid", "expired", "revoked"])
            && !mentions(["missing", "parameter", "granttype"])
        if code == "invalid_request", mentions(["claimedbyanotherclient"]) {
            self = .endedOrReplaced
        } else if Self.codes.contains(code) || blamesToken || mentions(Self.phrases) {
            self = .ended
        } else {
            return nil
        }
    }
}
