import Model
import NIOConcurrencyHelpers
import Testing
import Vocabulary

/// Permissions and audit entries for renaming and erasing, and the succession of group owners.
@Suite struct ManagedAccountTests {
    private static let ann = UserID(unchecked: "ann")

    private func status(
        _ rig: GatewayRig, _ method: String, _ path: String, _ body: String = "", scope: String? = nil
    ) async throws -> Int {
        let token = try await rig.token(scope: scope)
        return try await RawClient.connect(rig.port) {
            try await $0.request(method, path, token: token, body: body).status
        }
    }

    private func audited(_ rig: GatewayRig) -> [(change: AdminChange, entry: AuditEntry)] {
        rig.cluster.operations.compactMap {
            if case .admin(.write(let change, let entry?)) = $0 { (change, entry) } else { nil }
        }
    }

    @Test func renamesAndErasuresAreAudited() async throws {
        try await GatewayRig.run { rig throws in
            rig.cluster.state.withLockedValue {
                $0.stub = { if case .user(_, .write(.account)) = $0 { .account(.done) } else { nil } }
            }
            #expect(try await status(rig, "PATCH", "/v1/users/me", #"{"name":"The \"Boss\""}"#) == 200)
            #expect(try await status(rig, "DELETE", "/v1/users/me") == 200)
            let entries = audited(rig).map { [$0.entry.action, $0.entry.detail] }
            #expect(entries == [["user.rename", "\"ANN\" to \"The \"\"Boss\"\"\""], ["user.erase", ""]])
        }
    }

    @Test func onlyBackendsRenameOrEraseManagedAccounts() async throws {
        try await GatewayRig.run(isManaged: true) { rig throws in
            rig.cluster.state.withLockedValue {
                $0.stub = { if case .user(_, .write(.account)) = $0 { .account(.done) } else { nil } }
            }
            #expect(try await status(rig, "PATCH", "/v1/users/me", #"{"name":"Boss","about":"x"}"#) == 403)
            #expect(try await status(rig, "DELETE", "/v1/users/me") == 403)
            #expect(try await status(rig, "DELETE", "/v1/users/ann?keep_imports=1") == 403)
            let refused = audited(rig)
            #expect(
                refused.map(\.entry.action) == [
                    "user.rename_refused", "user.erase_refused", "user.erase_refused",
                ])
            #expect(refused.allSatisfy { $0.change == .personal(Self.ann, .setProfile(ProfileChange())) })

            #expect(try await status(rig, "PATCH", "/v1/users/me", #"{"name":"ANN","about":"x"}"#) == 200)
            #expect(
                rig.cluster.operations.contains(.account(Self.ann, .setProfile(ProfileChange(about: "x")))))
            #expect(
                try await status(rig, "PATCH", "/v1/users/me", #"{"name":"Boss"}"#, scope: "server") == 200)
            #expect(try await status(rig, "DELETE", "/v1/users/bob", scope: "server") == 200)
        }
    }

    @Test(arguments: [
        (["suspended", "awaited", "able"], "able"), (["erased", "suspended", "awaited"], "awaited"),
        (["able", "suspended"], nil), (Array(repeating: "awaited", count: 40) + ["able"], "able"),
    ])
    func leavingOwnerTransfersTheGroupToAnActiveMember(_ line: [String], _ heir: String?) async throws {
        let group = ConversationID.group(high: 1, low: 2)
        try await GatewayRig.run { rig throws in
            rig.cluster.state.withLockedValue { $0.stub = { Self.respond($0, line) } }
            #expect(try await status(rig, "POST", "/v1/groups/\(group)/leave") == 200)
            let changes = rig.cluster.operations.compactMap {
                if case .conversation(_, .write(.group(let request))) = $0 { request.change } else { nil }
            }
            #expect(changes == (heir.map { [.setRole(UserID(unchecked: $0), .owner)] } ?? []) + [.leave])
        }
    }

    /// Each user's ID names the status that the stub reports for it.
    private static func respond(_ operation: Operation, _ line: [String]) -> OperationResponse? {
        switch operation {
        case .admin(.read(.provision(.group(let id, _)))):
            var status = GroupStatus(
                summary: GroupSummary(
                    group: id, name: "", creator: ann, createdAt: .zero, memberCount: line.count + 1,
                    lastActivity: .zero, isClosed: false))
            (status.owner, status.heirs) = (ann, line.map { UserID(unchecked: $0) })
            return .admin(.provision(.group(status)))
        case .admin(.read(.provision(.person(let user)))):
            var status = PersonStatus()
            if user.text != "erased" {
                status.profile = UserProfile(user: user, name: "", about: nil, avatar: nil, version: 1)
            }
            status.isSuspended = user.text == "suspended"
            if user.text == "awaited" { status.offer = WelcomeOffer(digest: [], expires: .zero) }
            return .admin(.provision(.person(status)))
        default: return nil
        }
    }
}
