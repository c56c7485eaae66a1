import Model
import PeerFrames
import Testing
import Vocabulary

@testable import Chat

/// The lookups that precede an operation, and the registration of sessions with their leaders.
struct NodeHostTests {
    private final class View: HostView {
        var leader: NodeID? = NodeID(high: 0, low: 1)
        var users = UserCache()
        var leases = LeaseHolder()
        let partitionCount = 4
        func leader(of group: RaftGroupID) -> NodeID? { leader }
        func isReachable(_ node: NodeID) -> Bool { true }
        func withUsers<Result>(_ body: (inout UserCache) -> Result) -> Result { body(&users) }
        func withLeases<Result>(_ body: (inout LeaseHolder) -> Result) -> Result { body(&leases) }
    }

    private let view = View()
    private let one = NodeID(high: 0, low: 1)
    private var host = NodeHost(limits: Limits(), index: 0, bootEpoch: 1)
    private var now = Tick(10_000)
    private let session = AttachedSession(
        user: ann, device: phone, key: SessionKey(node: NodeID(high: 0, low: 1), number: 7))

    private mutating func perform(_ operation: Operation) -> UInt64 {
        let number = host.nextOperationID()
        host.perform(number, operation, now: now, view: view)
        return number
    }

    /// Takes the host's directives, by kind. Each sent operation has the ID to respond to.
    private mutating func take() -> (
        sent: [(number: UInt64, operation: Operation)], completed: [UInt64: OperationResponse],
        renewed: [UInt64]
    ) {
        var sent: [(UInt64, Operation)] = []
        var completed: [UInt64: OperationResponse] = [:]
        var renewed: [UInt64] = []
        for directive in host.takeDirectives() {
            switch directive {
            case .send(let number, _, _, let operation, _): sent.append((number, operation))
            case .complete(let number, let result): completed[number] = result
            case .renew(let session): renewed.append(session)
            case .lease: break
            case .readLocally(let number, _, let query): sent.append((number, .history(query)))
            }
        }
        return (sent, completed, renewed)
    }

    private mutating func respond(_ number: UInt64?, _ result: OperationResponse) throws {
        host.handleResponse(to: try #require(number), .result(result), from: one, now: now, view: view)
    }

    private mutating func pass(_ milliseconds: UInt64) {
        now = now + milliseconds
        host.tick(now: now, view: view)
    }

    private func send(_ id: String) -> Operation { .send(request(ann, to: .user(bob), id)) }

    /// The group still has the invite, because older releases did not revoke it.
    @Test(arguments: [GroupChange.join(secret(1)), .signUp(secret(1))])
    mutating func aDeletedAccountsInviteIsRefused(change: GroupChange) throws {
        let invite = GroupInvite(
            InviteOffer(secret: secret(1), lastsMilliseconds: nil, usesMax: nil), by: bob, at: .zero)
        let used = GroupChangeResponse(group: club, name: "", seq: Seq(1), members: [], invite: invite)
        let client = perform(.group(GroupRequest(group: club, actor: ann, change: change)))
        try respond(
            take().sent.first?.number,
            change == .join(secret(1)) ? .groupQueryResponse(.invites([invite])) : .group(used))
        let asked = take().sent
        #expect(asked.map(\.operation) == [.account(bob, AccountQuery.devices)])
        try respond(asked.first?.number, .refused(.accountErased))
        let end = take()
        #expect(end.sent.isEmpty && end.completed == [client: .refused(.inviterErased)])
    }

    @Test mutating func recipientIsLookedUpOnceAndSendsKeepTheirOrder() throws {
        let clients = [perform(send("1")), perform(send("2"))]
        let asked = take().sent
        #expect(asked.map(\.operation) == [view.existence(of: bob)])
        try respond(asked.first?.number, .usersExist([true]))
        let sent = take().sent
        #expect(sent.map(\.operation) == [send("1"), send("2")])
        try respond(sent.last?.number, .ok)
        #expect(take().completed == [clients[1]: .ok])
        _ = perform(send("3"))
        #expect(take().sent.map(\.operation) == [send("3")], "now it is known")
    }

    /// Only the conversation knows whether the send was stored before the recipient's account was deleted.
    @Test mutating func sendsToAnUnknownRecipientAreFlaggedAndStillReachTheConversation() throws {
        var request = request(ann, to: .user(bob), "1")
        request.recipientDevices = .claimed([DeviceID(unchecked: "phone")])
        let clients = [perform(send("1")), perform(.send(request)), perform(send("2"))]
        try respond(take().sent.first?.number, .usersExist([false]))
        let sent = take().sent
        #expect(sent.count == clients.count)
        for (_, operation) in sent {
            guard case .conversation(_, .write(.send(let request))) = operation else {
                return #expect(Bool(false), "\(operation)")
            }
            #expect(request.recipientDevices == .unknownRecipient)
        }
        // A device lookup that finds no such user also forwards the send.
        request.clientMessageID = ClientMessageID(unchecked: "3")
        _ = perform(.send(request))
        try respond(take().sent.first?.number, .refused(Refusal(.recipientUnknown, "")))
        #expect(take().sent.count == 1)
    }

    /// The recipient's partition has no leader, but the conversation's has one.
    @Test mutating func lookupOfPreviouslySeenRecipientTimesOutQuickly() {
        view.users.existing.insert(bob, now: now)
        pass(120_000)
        _ = perform(send("1"))
        #expect(take().sent.map(\.operation) == [view.existence(of: bob)])
        pass(150)
        #expect(take().sent.isEmpty)
        pass(50)
        #expect(take().sent.map(\.operation) == [send("1")])
    }

    @Test mutating func responseListsUsersWhoCannotBeAdded() throws {
        let create = GroupRequest(group: club, actor: ann, change: .create(name: "g", members: [bob, dan]))
        let client = perform(.group(create))
        for (number, operation) in take().sent {
            guard case .batch(_, .read(.mayAdd(_, let users))) = operation else {
                return #expect(Bool(false), "\(operation)")
            }
            try respond(number, .mayAdd(users.map { $0 == dan ? .notFound : .added }))
        }
        let changes = take().sent
        let allowed = GroupRequest(group: club, actor: ann, change: .create(name: "g", members: [bob]))
        #expect(changes.map(\.operation) == [.group(allowed)])
        let added = GroupChangeResponse.Member(user: bob, role: .member, result: .added)
        let result = GroupChangeResponse(group: club, name: "g", seq: Seq(1), members: [added])
        try respond(changes.first?.number, .group(result))
        guard case .group(let told)? = take().completed[client] else {
            return #expect(Bool(false), "no answer")
        }
        #expect(told.members == [added, .init(user: dan, role: .member, result: .notFound)])
    }

    @Test mutating func peopleLookupCompletesWithoutUnresponsivePartition() throws {
        let client = perform(
            .batch(nil, .read(.people(.profiles([ann, bob, cat, dan], allowsPartial: true)))))
        let asked = take().sent
        try respond(asked.first?.number, .people([]))
        pass(450)
        #expect(take().completed.isEmpty)
        pass(50)
        #expect(take().completed == [client: .people([])])
    }

    @Test mutating func staleReadFallsBackToLeader() {
        var query = HistoryQuery(
            conversation: annBob, user: ann, bound: .zero, order: .ascending, limit: 10)
        query.isStaleAllowed = true
        let client = perform(.history(query))
        #expect(take().sent.map(\.number) == [client])
        host.handleResponse(to: client, .notLeader(hint: nil), from: one, now: now, view: view)
        let asked = take().sent
        #expect(asked.map(\.operation) == [.history(query)] && asked.first?.number != client)
    }

    @Test mutating func sessionsAreRegisteredAgainIfTheLeaderChangesOrHasLostThem() throws {
        host.attach(session, view: view)
        pass(1)
        #expect(take().sent.isEmpty)
        host.receive(.differs(sessions: [view.group(of: ann)], watches: []), from: one, view: view)
        pass(1)
        let refresh = SessionRefresh(user: ann, device: phone, session: session.key, foreground: true)
        let asked = take().sent
        let expected = Operation.batch(view.partition(of: ann), .write(.refreshSessions([refresh])))
        #expect(asked.map(\.operation) == [expected])
        try respond(asked.first?.number, .unknownSessions([session.key]))
        #expect(take().renewed == [7])
        host.leaderChanged(of: view.group(of: ann), now: now, view: view)
        host.drainBacklog(now: now, view: view)
        #expect(take().renewed == [7], "a new leader knows of no sessions")
        host.detach(7, now: now, view: view)
        host.leaderChanged(of: view.group(of: ann), now: now, view: view)
        host.drainBacklog(now: now, view: view)
        #expect(take().renewed.isEmpty)
    }

    /// Pushes and registrations may have been lost with the previous link.
    @Test mutating func newLinksRefreshSessionsAtMostOnceASecond() {
        host.attach(session, view: view)
        pass(1)
        host.linkOpened(to: one, now: now, view: view)
        pass(50)
        host.linkOpened(to: one, now: now, view: view)
        pass(50)
        #expect(take().sent.count == 1)
        pass(1_000)
        #expect(take().sent.count == 1)
    }

    @Test mutating func presenceWatchesAreResentToNewLeader() throws {
        host.attach(session, view: view)
        let client = perform(
            .batch(
                nil,
                .write(
                    .subscribePresence(
                        PresenceSubscription(session: session.key, viewer: ann, users: [bob], isEnd: false))))
        )
        let sight = PresenceVisibility(lastSeen: .everyone, online: .everyone, isBlocking: false)
        try respond(take().sent.first?.number, .privacy(.sights([sight])))
        try respond(take().sent.first?.number, .ok)
        #expect(take().completed == [client: .ok])
        host.leaderChanged(of: view.group(of: bob), now: now, view: view)
        host.drainBacklog(now: now, view: view)
        let watch = PresenceWatch(session: session.key, viewer: ann, user: bob, sight: sight)
        let expected = Operation.batch(view.partition(of: bob), .write(.watchPresence([watch])))
        #expect(take().sent.map(\.operation) == [expected])
    }
}
