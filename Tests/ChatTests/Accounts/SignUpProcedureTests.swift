import Model
import Registration
import Requests
import Testing
import Vocabulary

@testable import Chat

/// Interrupts a sign-up at each of its steps, against real partitions.
@Suite(.serialized) struct SignUpProcedureTests {
    private typealias Outcome = Result<NewAccount, Refusal>

    private final class Run<Value: Sendable> {
        private let cluster: TestCluster
        private var machine: RegistrationMachine<Value>
        private(set) var result: Result<Value, Refusal>?
        private(set) var operations: [Operation] = []
        private(set) var hasHashed = false

        init(_ cluster: TestCluster, _ procedure: @escaping RegistrationMachine<Value>.Procedure) {
            self.cluster = cluster
            machine = RegistrationMachine(seed: 1, procedure)
        }

        /// - Parameter isCutOff: operations are applied, but all responses are lost.
        @discardableResult
        func advance(_ steps: Int = 100, isCutOff: Bool = false) -> Result<Value, Refusal>? {
            for _ in 0..<steps where result == nil {
                switch machine.next(now: cluster.now.wall) {
                case .perform(let operation):
                    operations.append(operation)
                    let response = perform(operation)
                    machine.performed(isCutOff ? .refused(Refusal(.unknown, "lost")) : response)
                case .search(let query):
                    machine.searched(.success(isCutOff ? .part([]) : .whole(people(.find(query)))))
                case .hashPassword:
                    hasHashed = true
                    machine.hashed(.success(nil))
                case .finish(let finished): result = finished
                }
            }
            return result
        }

        private func perform(_ operation: Operation) -> OperationResponse {
            if case .batch(nil, .read(.people(let request))) = operation { return .people(people(request)) }
            return cluster.call(operation) ?? .refused(.unexpectedResult)
        }

        private func people(_ request: PeopleRequest) -> [UserProfile] {
            cluster.partitions.flatMap { partition -> [UserProfile] in
                if case .people(let people) = partition.store.reader.respond(to: request) {
                    people
                } else {
                    []
                }
            }
        }
    }

    private struct Server {
        let cluster = TestCluster()

        func invite(_ number: UInt64) -> InviteCode {
            let code = InviteCode(
                group: .group(high: 7, low: number),
                secret: InviteSecret(raw: UInt128ID(high: 1, low: number)))
            let offer = InviteOffer(secret: code.secret, lastsMilliseconds: nil, usesMax: 1)
            _ = cluster.call(
                .group(GroupRequest(group: code.group, actor: .operator, change: .offerSignUp(offer))))
            return code
        }

        func signUp(_ requestID: String, as username: String, id: String? = nil, invite: InviteCode? = nil)
            -> Run<NewAccount>
        {
            let device = NewDevice(id: phone, name: "", devicesMax: 2, address: 0)
            var request = SignUpRequest(
                requestID: requestID, profile: ProfileChange(name: "Somebody").indexed, device: device)
            request.username = Username(username)
            request.userID = id.map { UserID(unchecked: $0) }
            request.invite = invite?.description
            let policy = SignUpPolicy(
                allowsGroupLinks: true, allowsFriendInvites: true, hasSingleSignOn: false, groupMembersMax: 9)
            return Run(cluster) { [request] cluster throws(Refusal) in
                try SignUpProcedure(request, policy: policy, cluster: cluster).run()
            }
        }

        /// The username of each account; "-" if it has none.
        var usernames: [String] {
            let query = PeopleQuery(viewer: PeopleQuery.nobody, text: "somebody", id: "", limit: 9)
            return cluster.partitions.flatMap { partition -> [String] in
                guard case .people(let people) = partition.store.reader.respond(to: .find(query)) else {
                    return []
                }
                return people.map { $0.username ?? "-" }
            }.sorted()
        }

        func expireClaims() { cluster.now.wall = cluster.now.wall.advanced(by: 31_000) }
    }

    private static let steps = 0...18

    private func status(_ outcome: Outcome?) -> Int {
        switch outcome {
        case .success: 201
        case .failure(let refusal): refusal.code.status
        case nil: 0
        }
    }

    @Test(arguments: steps) func aRetryCompletesAfterAnOutage(step: Int) {
        let server = Server()
        let invite = server.invite(1)
        let first = server.signUp("a", as: "kim", invite: invite)
        if first.advance(step) == nil { #expect(step < Self.steps.upperBound, "some steps are not tested") }
        let response = status(first.advance(isCutOff: true))
        #expect(response >= 500 || response == 201 && server.usernames == ["kim"])
        #expect(status(server.signUp("a", as: "kim", invite: invite).advance()) == 201)
        #expect(server.usernames == ["kim"])
    }

    @Test(.slow, arguments: steps) func losingAUsernameRaceLeavesNoAccountOrUsedInvite(step: Int) {
        for rivalStep in Self.steps {
            let server = Server()
            let invites = [server.invite(1), server.invite(2)]
            let runs = zip(["a", "b"], invites).map { server.signUp($0, as: "kim", invite: $1) }
            runs[0].advance(step)
            runs[1].advance(rivalStep)
            let statuses = runs.map { status($0.advance()) }
            #expect(statuses.sorted() == [201, 409])
            #expect(server.usernames == ["kim"])
            let unused = invites[statuses[0] == 409 ? 0 : 1]
            #expect(status(server.signUp("c", as: "lee", invite: unused).advance()) == 201)
        }
    }

    @Test(.slow, arguments: steps) func onlyOneOfTwoSignUpsGetsAUsernameWhoseReservationExpired(step: Int) {
        for rivalStep in Self.steps {
            let server = Server()
            let runs = ["a", "b"].map { server.signUp($0, as: "kim") }
            runs[0].advance(step)
            server.expireClaims()
            runs[1].advance(rivalStep)
            let statuses = runs.map { status($0.advance()) }
            #expect(statuses.sorted() == [201, 409])
            // If the loser's account was already created, a retry with its request ID still returns it.
            for case .failure(let refusal)? in runs.map(\.result) {
                #expect(refusal.message.contains("same request_id") == server.usernames.contains("-"))
            }
            #expect(status(server.signUp(statuses[0] == 409 ? "a" : "b", as: "lee").advance()) == 201)
            #expect(server.usernames == ["kim", "lee"])
        }
    }

    @Test(arguments: steps) func signUpWithAUsedUpInviteReleasesItsUsername(step: Int) {
        let server = Server()
        let invite = server.invite(1)
        let slow = server.signUp("a", as: "kim", invite: invite)
        slow.advance(step)
        server.signUp("b", as: "lee", invite: invite).advance()
        let free = status(slow.advance()) == 201 ? "lee" : "kim"
        #expect(status(server.signUp("c", as: free).advance()) == 201)
        #expect(server.usernames == ["kim", "lee"])
    }

    @Test(arguments: ["kim", "Kim"]) func aUsernameMayEqualItsOwnersID(id: String) {
        let server = Server()
        #expect(status(server.signUp("a", as: "KIM", id: id).advance()) == 201)
        #expect(server.usernames == ["KIM"])
    }

    @Test func retriedSignUpNeverChangesTheUsername() throws {
        let server = Server()
        let account = try #require(server.signUp("a", as: "kim").advance()).get()
        #expect(status(server.signUp("a", as: "lee").advance()) == 409)
        Run<Void>(server.cluster) { cluster throws(Refusal) in
            try UsernameProcedures(cluster: cluster).set(Username("roe"), for: account.user)
        }.advance()
        #expect(server.signUp("a", as: "kim").advance() == .success(account))
        #expect(server.usernames == ["roe"])
    }

    @Test func accountLookupDuringAnOutageIsMarkedPartial() throws {
        let server = Server()
        let account = try #require(server.signUp("a", as: "kim", id: "Lee").advance()).get()
        for (typed, isFound) in [("Lee", true), ("KIM", true), ("lee", false)] {
            let run = Run<Partial<UserID?>>(server.cluster) { cluster throws(Refusal) in
                try SpellingProcedures(cluster: cluster).account(id: UserID(typed), username: Username(typed))
            }
            run.advance(1, isCutOff: true)
            #expect(run.advance() == .success(.part(isFound ? account.user : nil)))
        }
    }

    @Test func anInvalidInviteCostsNoPasswordHashAndReservesNoName() {
        let server = Server()
        let used = server.invite(1)
        server.signUp("a", as: "lee", invite: used).advance()
        let madeUp = InviteCode(group: .group(high: 8, low: 8), secret: used.secret)
        for (invite, expected) in [(used, 410), (madeUp, 404)] {
            let run = server.signUp("b", as: "kim", invite: invite)
            #expect(status(run.advance()) == expected)
            #expect(!run.hasHashed && !run.operations.contains(.login(UserID(unchecked: "kim"), .alias)))
        }
    }

}
