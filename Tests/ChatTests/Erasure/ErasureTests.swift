import Model
import Testing
import Vocabulary

@testable import Chat

@Suite struct ErasureTests {
    private func erase(_ cluster: TestCluster, _ user: UserID) -> OperationResponse? {
        cluster.call(.account(user, .erase))
    }

    private func history(_ cluster: TestCluster, _ conversation: ConversationID, _ user: UserID)
        -> [MessageRecord]
    {
        let query = HistoryQuery(
            conversation: conversation, user: user, bound: nil, order: .ascending, limit: 200)
        guard case .history(let page)? = cluster.call(.history(query)) else { return [] }
        return page.messages
    }

    private func code(_ result: OperationResponse?) -> RefusalCode? {
        guard case .refused(let refusal)? = result else { return nil }
        return refusal.code
    }

    /// A cluster in which Ann and Bob have a direct chat, and a group with Cat that Ann owns.
    private func clusterWithChats(level: UInt32 = FeatureLevel.supported) -> (
        TestCluster, TestDevice, TestDevice
    ) {
        let cluster = TestCluster()
        cluster.now.featureLevel = level
        let anns = TestDevice(cluster, ann, phone)
        let bobs = TestDevice(cluster, bob, phone)
        for device in [anns, bobs] {
            device.connect()
            cluster.settle()
        }
        _ = cluster.call(.user(cat, .write(.ensure)))
        _ = cluster.send(ann, to: .user(bob), "1", "mine 1")
        _ = cluster.send(bob, to: .user(ann), "2", "his")
        _ = cluster.send(ann, to: .user(bob), "3", "mine 2")
        _ = cluster.call(
            .group(
                GroupRequest(
                    group: club, actor: ann,
                    change: .create(
                        GroupCreation(name: "club", members: [bob, cat])))))
        _ = cluster.send(ann, to: .group(club), "4", "mine 3")
        cluster.advance(3_000)
        return (cluster, anns, bobs)
    }

    /// The commands were proposed before the erasure, and are applied after it.
    @Test func settingsAndBlocksAfterErasureAreRefused() throws {
        let (cluster, _, _) = clusterWithChats()
        _ = erase(cluster, ann)
        cluster.advance(5_000)
        let store = cluster.store(of: ann)
        let before = store.content
        var settings = SettingsChange()
        settings.readReceipts = false
        let block = BlockCommand(user: ann, peer: bob, isBlocked: true, blocksMax: 10, at: Timestamp(1))
        for command in [PrivacyCommand.change(ann, settings), .block(block)] {
            guard case .privacy(let outcome)? = try store.apply(.privacy(command)).first,
                case .failure(let refusal) = outcome.result
            else {
                Issue.record("not refused: \(command)")
                continue
            }
            #expect(refusal.code == .gone)
        }
        #expect(store.content == before)
    }

    @Test func erasureRemovesOnlyTheUsersOwnMessages() {
        let (cluster, anns, bobs) = clusterWithChats()
        #expect(erase(cluster, ann) == .account(.done))
        #expect(anns.closeCode == 4003)
        cluster.advance(5_000)
        let direct = history(cluster, annBob, bob)
        #expect(direct.map(\.content) == ["", "his", ""])
        #expect(direct.map { $0.amendments.deletedAt != nil } == [true, false, true])
        let group = history(cluster, club, bob).filter { $0.type != .system }
        #expect(group.map(\.content) == [""])
        // Bob's inbox shows the erasure too, and his device got live updates.
        let rows = cluster.rows(of: bob)
        #expect(rows.first { $0.conversation == annBob }?.title == "Deleted user")
        #expect(rows.allSatisfy { !$0.preview.contains("mine") })
        #expect(bobs.updates.count { $0.change == .deleted(.everyone) } == 3)
        #expect(cluster.store(of: ann).reader.erasures(limit: 10).isEmpty)
    }

    @Test func erasureLeavesGroupsAndPassesOnOwnership() {
        let (cluster, _, _) = clusterWithChats()
        _ = erase(cluster, ann)
        cluster.advance(5_000)
        let members = cluster.store(of: club).reader.members(of: club).filter(\.isMember)
        #expect(members.map(\.user) == [bob, cat])
        #expect(members.contains { $0.role == .owner })
    }

    @Test func requestsByOrForAnErasedUserAreRefused() {
        let (cluster, anns, _) = clusterWithChats()
        _ = erase(cluster, ann)
        cluster.advance(5_000)
        #expect(code(cluster.send(bob, to: .user(ann), "5")) == .gone)
        #expect(code(cluster.send(ann, to: .user(bob), "6")) == .gone)
        #expect(code(cluster.send(ann, to: .group(club), "7")) == .notMember)
        #expect(code(cluster.call(.user(ann, .write(.ensure)))) == .gone)
        #expect(cluster.call(ann, .read(.usersExist([ann]))) == .usersExist([false]))
        #expect(code(cluster.call(.account(ann, .devices))) == .gone)
        #expect(
            code(cluster.call(.account(ann, .takeKeys(KeyFetchID(high: 1, low: 1))))) == .gone)
        anns.connect()
        cluster.settle()
        anns.finishOpening()
        #expect(anns.refusal?.code == .gone)
        #expect(cluster.store(of: ann).reader.devices(of: ann).isEmpty)
        #expect(erase(cluster, ann) == .account(.done))
    }

    @Test func erasureRemovesAllPushState() {
        let (cluster, anns, _) = clusterWithChats()
        let push = PushRegistration(target: .fcm(token: "secret"), content: .full, registeredAt: Timestamp(1))
        #expect(cluster.call(.account(ann, .setPush(phone, push))) == .account(.done))
        let quiet = QuietHours(startMinute: 1, endMinute: 2, timeZone: "UTC")
        var change = SettingsChange()
        change.quietHours = .hours(quiet)
        _ = cluster.call(.privacy(ann, .settings(change)))
        anns.disconnect()
        _ = cluster.send(bob, to: .user(ann), "8", "wake up")
        cluster.rest()
        #expect(!cluster.store(of: ann).reader.pushOutbox(after: nil, limit: 9).keys.isEmpty)
        _ = erase(cluster, ann)
        cluster.advance(5_000)
        let store = cluster.store(of: ann)
        #expect(store.reader.pushOutbox(after: nil, limit: 9).keys.isEmpty)
        #expect(store.reader.view.pairs(in: Tables.pushOutbox(ann)).isEmpty)
        #expect(store.reader.pushRegistrations(of: ann).isEmpty)
        #expect(store.reader.view.deviceDetails(ann, phone) == nil)
        #expect(store.reader.settings(of: ann).quietHours == nil)
        // A later message to the erased account creates no outbox row.
        _ = cluster.send(cat, to: .user(ann), "9", "are you there?")
        cluster.advance(5_000)
        #expect(store.reader.view.pairs(in: Tables.pushOutbox(ann)).isEmpty)
    }

    @Test func aNewLeaderFinishesAnErasure() {
        let (cluster, _, _) = clusterWithChats()
        let token = cluster.submit(.account(ann, .erase))
        cluster.settle()
        #expect(cluster.results[token] == .account(.done))
        #expect(cluster.store(of: ann).reader.erasures(limit: 10).count == 2)
        for place in cluster.partitions.indices { cluster.failover(place) }
        cluster.advance(30_000)
        #expect(cluster.store(of: ann).reader.erasures(limit: 10).isEmpty)
        #expect(history(cluster, annBob, bob).map(\.content) == ["", "his", ""])
    }

    /// At level 9 the steps go through all seqs. Later they go through the user's 66 messages.
    @Test(arguments: [9, 10] as [UInt32]) func longConversationsAreErasedInSteps(level: UInt32) {
        let starts: [UInt64] = level == 9 ? [1, 65, 129] : [1, 2]
        let (cluster, _, _) = clusterWithChats(level: level)
        for number in 0..<ChatRules.erasureStep * 2 {
            let (sender, other) = number % 2 == 0 ? (ann, bob) : (bob, ann)
            _ = cluster.send(sender, to: .user(other), "n\(number)", "text \(number)")
        }
        cluster.advance(3_000)
        cluster.proposed = []
        _ = erase(cluster, ann)
        cluster.advance(5_000)
        let steps = cluster.proposed.compactMap { command -> EraseMemberRequest? in
            guard case .eraseMember(let command) = command else { return nil }
            return command.request
        }
        #expect(steps.filter { $0.conversation == annBob }.map(\.from) == starts.map { Seq($0) })
        #expect(history(cluster, annBob, bob).allSatisfy { ($0.sender == ann) == $0.content.isEmpty })
    }

    @Test func erasureRemovesReactions() {
        let (cluster, _, _) = clusterWithChats()
        guard let his = history(cluster, annBob, bob).first(where: { $0.sender == bob }) else {
            Issue.record("no message")
            return
        }
        let react = MessageChangeRequest(message: his.messageID, actor: ann, change: .react("👍"))
        _ = cluster.call(.changeMessage(react))
        #expect(history(cluster, annBob, bob)[1].reactions.count == 1)
        _ = erase(cluster, ann)
        cluster.advance(5_000)
        #expect(history(cluster, annBob, bob)[1].reactions.isEmpty)
    }

    /// A node that does not know of the erasure yet may let somebody add the user.
    @Test func anErasedUserAddedToAGroupIsRemovedAgain() {
        let (cluster, _, _) = clusterWithChats()
        _ = erase(cluster, ann)
        cluster.advance(30_000)
        func isMember() -> Bool {
            cluster.store(of: club).reader.members(of: club).contains { $0.user == ann && $0.isMember }
        }
        #expect(!isMember())
        for _ in 0..<2 {
            _ = cluster.call(.group(GroupRequest(group: club, actor: bob, change: .add([ann]))))
            #expect(isMember())
            cluster.advance(30_000)
            #expect(!isMember())
        }
        #expect(cluster.store(of: ann).reader.erasures(limit: 10).isEmpty)
    }

    @Test func erasureDropsPendingPrivacyUpdates() {
        let (cluster, _, _) = clusterWithChats()
        var change = SettingsChange()
        change.readReceipts = false
        cluster.lossPercent = 100
        _ = cluster.call(.privacy(ann, .settings(change)))
        #expect(!cluster.store(of: ann).reader.flagsDue().isEmpty)
        _ = erase(cluster, ann)
        cluster.lossPercent = 0
        cluster.advance(30_000)
        #expect(cluster.store(of: ann).reader.flagsDue().isEmpty)
    }

    /// A former member is not notified of deletions, so their inbox row must not quote a message.
    @Test func aFormerMembersInboxHasNoPreviewOfErasedMessages() {
        let (cluster, _, _) = clusterWithChats()
        #expect(cluster.rows(of: bob).first { $0.conversation == club }?.preview == "mine 3")
        _ = cluster.call(.group(GroupRequest(group: club, actor: bob, change: .leave)))
        cluster.advance(3_000)
        _ = erase(cluster, ann)
        cluster.advance(5_000)
        let row = cluster.rows(of: bob).first { $0.conversation == club }
        #expect(row?.isMember == false && row?.preview == "")
    }

    /// The group's first inbox row arrives after the member has written, left and deleted the account.
    @Test func aLateInboxRowOfALeftGroupStillTriggersErasure() {
        let cluster = TestCluster()
        for user in [ann, bob] { _ = cluster.call(.user(user, .write(.ensure))) }
        cluster.lossPercent = 100
        let creation = GroupCreation(name: "club", members: [ann])
        _ = cluster.call(.group(GroupRequest(group: club, actor: bob, change: .create(creation))))
        _ = cluster.send(ann, to: .group(club), "1", "mine")
        _ = cluster.call(.group(GroupRequest(group: club, actor: ann, change: .leave)))
        #expect(cluster.store(of: ann).reader.inboxRow(ann, club) == nil)
        _ = erase(cluster, ann)
        cluster.lossPercent = 0
        cluster.advance(30_000)
        #expect(!history(cluster, club, bob).map(\.content).contains("mine"))
        #expect(cluster.store(of: ann).reader.erasures(limit: 10).isEmpty)
    }

    @Test func erasureCoversADirectChatWhoseInboxRowArrivesLate() {
        let cluster = TestCluster()
        for user in [ann, bob] { _ = cluster.call(.user(user, .write(.ensure))) }
        _ = cluster.send(ann, to: .user(bob), "1", "mine")
        #expect(cluster.store(of: ann).reader.inboxRow(ann, annBob) == nil)
        _ = erase(cluster, ann)
        cluster.advance(30_000)
        #expect(history(cluster, annBob, bob).map(\.content) == [""])
        #expect(cluster.store(of: ann).reader.erasures(limit: 10).isEmpty)
        #expect(code(cluster.send(bob, to: .user(ann), "2")) == .gone)
    }
}
