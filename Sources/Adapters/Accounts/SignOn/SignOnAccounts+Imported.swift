import GatewayCore
import Model
import Requests
import Vocabulary

extension SignOnAccounts {
    /// Attaches an identity to the account that an import has made for the person, and signs in to it. The account is
    /// found by its link, or by an e-mail address that the provider has verified.
    ///
    /// `nil` if this is an ordinary sign-in.
    func signInImported(_ person: IdentityProvider.Person, _ device: NewDevice, by link: WelcomeLink?)
        async throws(Refusal) -> (UserID, SignInGrant)?
    {
        guard cluster.allows(.release4), link != nil || person.verifiedEmail != nil else { return nil }
        let current = try await cluster.request(.claim(to: person.identity))
        if let owner = current?.user, try await identity(of: owner) == person.identity {
            guard let link, link.user != owner else { return nil }
            throw Refusal(.userExists, "this identity already has another account; sign in without the link")
        }
        guard let user = try await awaited(person, link) else { return nil }
        let claim = AliasClaim(user: user, at: GatewayClock.wall)
        guard try await cluster.request(.swap(person.identity, from: current, to: claim)) == claim else {
            throw Self.busy
        }
        let grant = try await cluster.welcome(
            user, digest: link?.digest, device, proof: proof(person), name: person.name)
        return (user, grant)
    }

    private func awaited(_ person: IdentityProvider.Person, _ link: WelcomeLink?) async throws(Refusal)
        -> UserID?
    {
        if let link {
            guard try await cluster.request(.personStatus(link.user)).offer?.digest == link.digest else {
                throw Refusal.resetLinkOver
            }
            return link.user
        }
        guard let email = person.verifiedEmail else { return nil }
        let identity = ImportMarks.identity(email: email)
        let found = try await cluster.holder(of: identity)
        guard found.status.offer != nil else { return nil }
        // The person may have a new address, and somebody else the old one.
        let current = try await cluster.importRecord(of: found.user)?.email
        let mark = ImportMarks(key: try cluster.accountKey()).mark(identity)
        return current == nil || current == mark ? found.user : nil
    }
}
