import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

struct CommandCodecTests {
    private var all: [Command] { earlier + attendance + [call, retentionKeepingCommits] }

    /// Commands that the stored-records test does not apply, so that its golden file stays the same.
    private var later: [Command] { redateSteps + [.inboxBatch([], dropsIndexes: true)] + ageErasures }

    private var ageErasures: [Command] {
        let work: [AgeErasure.Work] = [
            .retention([.init(conversation: club, before: Timestamp(9))]), .sweep([club]),
            .timers(ExpiryCommand(at: Timestamp(9), places: [.init(conversation: club, seq: Seq(3))])),
        ]
        return work.map { .eraseByAge(AgeErasure($0, rowsMax: 1_024, bytesMax: 4_096)) }
    }

    private var redateSteps: [Command] {
        let steps: [RedateCommand.Step] = [.open(.early), .postdate(since: Timestamp(4)), .close(.late)]
        return steps.map { .redate(RedateCommand(at: Timestamp(5), step: $0)) }
    }

    private var retentionKeepingCommits: Command {
        var command = RetentionCommand(before: Timestamp(9), conversations: [], step: 32)
        command.keepsCommits = true
        return .retention(command)
    }

    /// `CallTests` covers the other kinds of call commands.
    private var call: Command {
        .call(CallCommand(conversation: club, call: CallID(unchecked: "c"), change: .review, at: .zero))
    }

    private var earlier: [Command] {
        var full = request(ann, to: .group(club), "x", "text \u{1F980}")
        full.clientTimestamp = Timestamp(-5)
        full.replyTo = MessageID(conversation: club, seq: Seq(2))
        full.mentions = [bob, cat]
        full.expiresInMilliseconds = 86_400_000
        let row = InboxRow(
            conversation: annBob, kind: .direct, peer: bob, title: "", head: Seq(4), rev: Rev(9),
            lastAt: Timestamp(7), preview: "p", headOrdinal: Ordinal(4), markOrdinal: Ordinal(1),
            read: Seq(1),
            memberEpoch: 1, isMember: true, version: .zero)
        let ack = DeviceAck(
            user: ann, device: phone, conversation: annBob,
            position: ConversationPosition(seq: Seq(3), rev: Rev(8)))
        var settings = GroupSettingsEdit()
        settings.send = .admins
        settings.approveJoins = true
        settings.history = .last(20)
        return [
            send(ann, to: .user(bob), "1"),
            .sendMessage(SendCommand(conversation: club, request: full, digest: 77, at: Timestamp(5))),
            receipt(bob, annBob, delivered: 3, read: 2),
            change(ann, .create(name: "n", members: [bob])), change(ann, .add([cat])),
            change(ann, .remove(cat)),
            change(bob, .leave), change(ann, .rename("m")),
            change(ann, .setRole(bob, .admin)), change(ann, .close),
            change(ann, .edit(GroupEdit(description: "d", settings: settings))),
            change(
                ann,
                .create(GroupCreation(name: "n", description: "d", settings: settings, members: [bob]))),
            change(ann, .invite(InviteOffer(secret: secret(3), lastsMilliseconds: 9, usesMax: 2))),
            change(ann, .revokeInvites(secret(3))), change(ann, .revokeInvites(nil)),
            change(dan, .join(secret(3))), change(ann, .decide(dan, admits: true)),
            .fanoutProgress([FanoutMark(conversation: club, rev: Rev(3))]),
            .ensureUsers([ann, bob], at: Timestamp(1)),
            .registerDevice(RegisterDevice(user: ann, device: phone, devicesMax: 10, at: Timestamp(2))),
            .inboxBatch([InboxUpdate(user: ann, row: row)]),
            .deviceAcks(
                DeviceAckBatch(
                    at: Timestamp(3), acks: [ack],
                    versions: [DeviceVersion(user: ann, device: phone, version: InboxVersion(4))])),
            .lastSeen([LastSeenMark(user: ann, at: Timestamp(4))]),
            changing(1, by: ann, .edit("é")), changing(1, by: ann, .deleteForEveryone),
            changing(1, by: ann, .deleteForMe), changing(1, by: ann, .react("👍")),
            changing(1, by: ann, .unreact),
            .setDisappearing(
                DisappearingRequest(conversation: club, actor: ann, milliseconds: 86_400_000),
                at: Timestamp(8)),
            .expireMessages(
                ExpiryCommand(at: Timestamp(9), places: [.init(conversation: club, seq: Seq(3))])),
            .account(
                AccountCommand(
                    user: ann, change: .renameDevice(phone, name: "p"), at: Timestamp(6), token: 7)),
            .pushed([
                PushedMark(
                    user: ann, conversation: annBob, through: Seq(4), shown: Seq(3), isCleared: true)
            ]),
        ] + privacy
    }

    private var privacy: [Command] {
        var change = SettingsChange()
        change.lastSeen = .contacts
        change.online = .nobody
        change.groupAdd = .everyone
        change.readReceipts = false
        change.quietHours = .hours(QuietHours(startMinute: 1_320, endMinute: 0, timeZone: "Europe/Berlin"))
        var ended = SettingsChange()
        ended.quietHours = SettingsChange.Quiet.none
        return [
            .privacy(.change(ann, change)), .privacy(.change(ann, ended)),
            .privacy(.change(ann, SettingsChange())),
            .privacy(
                .block(BlockCommand(user: ann, peer: bob, isBlocked: true, blocksMax: 9, at: Timestamp(1)))),
            .privacy(
                .flagsDelivered([
                    FlagsMark(user: ann, conversation: annBob, version: 7),
                    FlagsMark(user: ann, conversation: nil, version: 8),
                ])),
            .memberFlags([
                MemberFlagsUpdate(
                    conversation: annBob, user: ann,
                    flags: MemberFlags(version: 300, isBlocking: true, hidesReads: true))
            ]),
            .account(
                AccountCommand(
                    user: ann,
                    change: .setPush(
                        phone,
                        PushRegistration(
                            target: .webpush(endpoint: "https://p", p256dh: [4], auth: [5]), content: .sender,
                            registeredAt: Timestamp(6))), at: Timestamp(6), token: 7)),
            .account(
                AccountCommand(
                    user: ann,
                    change: .uploadKeys(
                        phone,
                        KeyUpload(
                            identityKey: "aWQ",
                            signedPrekey: Prekey(id: 1, publicKey: "c3A", signature: "cw"),
                            oneTimePrekeys: [
                                Prekey(id: 1, publicKey: "b25l"), Prekey(id: 2, publicKey: "dHdv"),
                            ])),
                    at: Timestamp(6), token: 7)),
            .account(
                AccountCommand(
                    user: ann, change: .takeKeys(KeyFetchID(high: 1, low: 2)), at: Timestamp(6), token: 8)),
            .account(
                AccountCommand(
                    user: ann,
                    change: .settings(
                        club, RowSettingsChange(mute: .until(Timestamp(9)), pinned: true), pending: nil),
                    at: Timestamp(6), token: 9)),
            .eraseMember(
                EraseMemberCommand(
                    request: EraseMemberRequest(user: bob, conversation: club, from: Seq(1)),
                    at: Timestamp(7),
                    token: 10)),
            .account(AccountCommand(user: bob, change: .erase, at: Timestamp(7), token: 11)),
            .clear(ClearCommand(request: ClearRequest(conversation: club, user: bob, upTo: nil), token: 12)),
            .retention(RetentionCommand(before: Timestamp(9), conversations: [club, annBob], step: 32)),
            // This user is in no conversation, so the erasure leaves the golden stored records unchanged.
            .eraseMember(
                EraseMemberCommand(
                    request: EraseMemberRequest(
                        user: UserID(unchecked: "importer"), conversation: club, from: Seq(65),
                        keepsImports: true),
                    at: Timestamp(7))),
        ] + ofSecondRelease
    }

    private var ofSecondRelease: [Command] {
        guard case .changeMessage(var forMembers) = changing(1, by: ann, .unreact) else { return [] }
        forMembers.isSeenByMembersOnly = true
        let place = ExpiryCommand.Place(conversation: annBob, seq: Seq(1))
        return [
            .changeMessage(forMembers), changing(1, by: ann, .pin(in: annBob)),
            changing(1, by: ann, .unpin(in: annBob)),
            .account(
                AccountCommand(user: cat, change: .revokeTokens(phone), at: Timestamp(6), token: 7)),
            .redate(RedateCommand(at: Timestamp(9), conversations: [club], expiries: [place])),
        ] + ofAccounts
    }

    private var ofAccounts: [Command] {
        let eve = UserID(unchecked: "eve")
        let profile = ProfileChange(name: "Eve Ö", words: ["eve o", "o"], about: "a", avatar: "v")
        let password = PasswordHash(salt: [1, 2], hash: [3, 4])
        let device = NewDevice(id: phone, name: "Phone", devicesMax: 10, address: 77)
        let changes: [AccountChange] = [
            .signUp(
                SignUp(id: SignUpID(high: 1, low: 2), profile: profile, password: password, device: device)),
            .setProfile(ProfileChange(about: "")), .refresh(phone, number: 1),
            .signIn(NewDevice(id: laptop, name: "", devicesMax: 10, address: 0)),
            .setPassword(PasswordHash(salt: [5], hash: [6]), replacing: password),
            .setPassword(password, replacing: nil),
        ]
        let claim = AccountCommand(user: dan, change: .claim, at: Timestamp(6), token: 7)
        return changes.map {
            .account(AccountCommand(user: eve, change: $0, at: Timestamp(6), token: 7))
        } + [.account(claim)] + laterSamples
    }

    private var laterSamples: [Command] { media + rejoins }

    /// Bob is removed twice, from a separate group, so that the other stored records stay the same.
    private var rejoins: [Command] {
        var creation = GroupCreation(name: "again", members: [bob])
        creation.idempotency = GroupCreation.Idempotency(
            digest: creation.digest,
            skipped: [GroupChangeResponse.Member(user: cat, role: .member, result: .notFound)])
        let changes: [GroupChange] = [.create(creation), .remove(bob), .add([bob]), .remove(bob)]
        return changes.map { tracked(ann, $0, group: .group(of: ann, requestID: "r1")) }
    }

    /// Presence commands from two successive leaders, for users that no other sample has.
    private var attendance: [Command] {
        let marks = ["stayer", "leaver"].map { LastSeenMark(user: UserID(unchecked: $0), at: Timestamp(12)) }
        return [
            .ensureUsers(marks.map(\.user), at: Timestamp(11)),
            .attendance(
                PresenceChanges(since: Timestamp(11), until: Timestamp(70), online: marks, offline: [])),
            .attendance(
                PresenceChanges(since: Timestamp(20), until: Timestamp(80), online: [], offline: [marks[1]])),
        ]
    }

    /// Two files: one is attached to a message, and one stays unattached.
    private var media: [Command] {
        guard let hash = ChunkHash((0..<32).map { UInt8($0) }) else { return [] }
        let files = [UInt64(4), 8].map { MediaID(hash60: ann.placementHash >> 4, salt: $0) }
        let message = MediaMessage(
            conversation: annBob, clientMessageID: ClientMessageID(unchecked: "film"), claim: 5)
        var request = request(ann, to: .user(bob), "film", "{}")
        request.type = .video
        request.media = [files[0]]
        request.claim = 5
        let changes: [MediaChange] =
            [4, 8].map {
                .begin(
                    NewUpload(
                        owner: ann, salt: $0, size: 7, type: "video/mp4", name: "é", bytesPerUser: 1 << 31))
            } + [
                .append(
                    MediaAppend(
                        id: files[0], owner: ann, offset: 0, chunks: [MediaChunk(hash: hash, size: 7)],
                        isEnd: true, hash: hash)),
                .claim([files[0]], by: ann, for: message),
                .settle([files[0]], by: ann, for: message, isThere: true), .remove(files[1], by: bob),
                .release([files[1]]), .expire([files[1]]), .void(files[1], message, by: ann),
                .released(files), .waste(files[0], by: ann, bytes: 7, bytesPerUser: 1 << 31),
            ]
        return changes.map { .media(MediaCommand(change: $0, at: Timestamp(9))) } + [
            .sendMessage(
                SendCommand(
                    conversation: annBob, request: request, digest: request.payloadDigest, at: Timestamp(10))),
            .webhook(.eventsDelivered([])),
            .admin(AdminCommand(.audit, audit: nil, at: Timestamp(10))),
            .encryption(.claim(ann, [], by: nil), at: Timestamp(10)),
            // This send is refused, so that the golden stored records stay the same.
            send(ann, to: .group(ConversationID(high: 9, low: 9)), "checked", checkedThrough: Seq(300)),
        ]
    }

    @Test func everyCommandRoundTrips() throws {
        #expect(try Command.decode(Command.encode(all + later)) == all + later)
        #expect(try Command.decode(Command.encode([])) == [])
    }

    /// Existing logs must stay readable, so these bytes never change.
    @Test func commandEncodingsMatchGoldenFile() {
        let bytes = (all + later).map { Command.encode([$0]) }
        #expect(
            GoldenFile("commands", of: "data format", DataFormat.current).differences("command", bytes) == [])
        // `GrowthWireTests`, `UnreadTotalTests`, `KeyMessageTests` and `SweepWireTests` cover the kinds listed by number.
        let sampled = Set(bytes.map { $0[2] } + [10, 22, 93, 94, 121, 181, 240, 241])
        for kind in UInt8.min...UInt8.max where !sampled.contains(kind) {
            #expect(
                throws: DecodingFailure.unknown(field: "command", value: UInt64(kind)),
                "kind \(kind) has no sample"
            ) { try Command.decode([1, 1, kind]) }
        }
    }

    /// Existing stores must stay readable, so the records that these commands write never change.
    @Test func storedRecordsMatchGoldenFile() throws {
        let store = TestStore()
        for command in all { try store.apply(command) }
        let records = store.content.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        #expect(
            GoldenFile("stored-records", of: "data format", DataFormat.current).differences(
                records.map {
                    (name: $0.key.map { String($0, radix: 16) }.joined(separator: "."), bytes: $0.value)
                })
                == [])
    }

    @Test func anUnknownKindHaltsInsteadOfBeingSkipped() {
        #expect(throws: DecodingFailure.unknown(field: "command", value: 255)) {
            try Command.decode([1, 1, 255])
        }
        #expect(throws: DecodingFailure.unknown(field: "bundle format", value: 9)) {
            try Command.decode([9, 0])
        }
    }

    @Test func malformedCommandsFailToDecodeWithoutTrapping() {
        let bytes = Command.encode(all)
        for count in 0..<bytes.count {
            #expect(throws: DecodingFailure.self) { try Command.decode(Array(bytes.prefix(count))) }
        }
        #expect(throws: DecodingFailure.trailingBytes) { try Command.decode(bytes + [0]) }
        var generator = SeededGenerator(seed: 3)
        for _ in 0..<2_000 {
            var broken = bytes
            broken[Int(generator.next() % UInt64(bytes.count))] = UInt8(truncatingIfNeeded: generator.next())
            _ = try? Command.decode(broken)
        }
    }

    @Test func receiptCommandKeepsItsEncoding() {
        let bytes = Command.encode([
            receipt(bob, ConversationID(high: 1, low: 2), delivered: 3, read: 2, at: 1)
        ])
        #expect(
            bytes == [1, 1, 2, 2, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2, 3, 98, 111, 98, 3, 2])
    }
}
