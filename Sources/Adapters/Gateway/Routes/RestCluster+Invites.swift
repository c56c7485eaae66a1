import Model
import NodeConfig
import Vocabulary

extension RestCluster {
    /// Throws if a group's link may not create an account: because of `accounts.member_invites`, or because its creator is
    /// suspended. Runs before the sign-up is counted, so that a refusal does not use the invite up.
    func admitSignUp(of user: UserID, by code: InviteCode) async throws(Refusal) {
        if services.accounts.signUp != .open, !services.accounts.allowsMemberInvites,
            try await ask(code, .description, by: user) != nil
        {
            throw Refusal(
                .signUpClosed,
                "group links do not create accounts on this server; "
                    + (services.accounts.provider == nil
                        ? "ask the operator for an invite" : "use single sign-on, then open the link again"))
        }
        guard allows(.release3),
            case .groupAnswer(.invites(let invites))? = try await ask(code, .invite(code.secret), by: user),
            let creator = invites.first?.creator
        else { return }
        do throws(Refusal) {
            _ = try await perform(.standing(of: creator))
        } catch {
            if error.code == .suspended { throw Refusal.inviterSuspended }
            // The sign-up reports an erased creator itself.
            if error.code != .gone { throw error }
        }
    }

    /// `nil` if the code belongs to no group, like an operator's invite.
    private func ask(_ code: InviteCode, _ subject: GroupQuery.Subject, by user: UserID) async throws(Refusal)
        -> OperationResult?
    {
        do throws(Refusal) {
            return try await perform(
                .groupQuery(GroupQuery(group: code.group, actor: user, subject: subject)))
        } catch {
            if error.code == .notFound { return nil }
            if error.code == .notMember { return .refused(error) }
            throw error
        }
    }
}
