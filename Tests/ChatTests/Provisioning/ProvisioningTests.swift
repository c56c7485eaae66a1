import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

/// The encodings of imported people, the operator's groups, and administrators.
struct ProvisioningTests {
    private let person = UserID(unchecked: "7kq2mzx9c4tb")
    private let team = ConversationID.group(high: 1, low: 2)
    private let offer = WelcomeOffer(digest: [1, 2], expires: Timestamp(2_000_000))
    private let device = NewDevice(id: DeviceID(unchecked: "d"), name: "", devicesMax: 10, address: 0)
    private let names = ProviderNames(login: "Ann", email: "Ann@example.org", isEmailVerified: true)

    private var changes: [ProvisionChange] {
        let proof = SignOnProof(identity: bob, token: [7], renewAt: Timestamp(9), ageMaxMilliseconds: 8)
        let signUp = SignUp(
            id: SignUpID(high: 1, low: 2), profile: ProfileChange(name: "Dan"), password: nil, device: device)
        return [
            .createPerson(person, ProfileChange(name: "Ann"), offer),
            .createPerson(cat, ProfileChange(name: "Cat"), offer),
            .welcome(person, digest: offer.digest, device, proof: proof, name: "Ann"),
            .welcome(person, digest: nil, device, proof: nil, name: nil),
            .createGroup(team, name: "Team", owner: person),
            .addMembers(team, [cat], readmits: true, membersMax: 9), .setAutoJoin(team, true),
            .setRetention(team, milliseconds: nil), .setRetention(team, milliseconds: 0),
            .setRetention(team, milliseconds: 86_400_000), .joined(dan),
            .createNewcomer(dan, .signUp(signUp)),
        ]
    }

    private var writes: [Operation] {
        var audit = AuditEntry(
            microseconds: 1, nonce: 2, action: "a", target: "t", detail: "d", source: "s", node: "n")
        audit.actor = ann
        let roles: [Operation] = [RoleChange.grantByInvite, .revoke].map {
            .admin(.write(.setRole(person, $0), nil))
        }
        let offer = InviteOffer(secret: invite.secret, lastsMilliseconds: nil, usesMax: 1)
        return changes.map { .provision($0, audit: nil) } + roles + [
            .admin(.write(.setRole(person, .grant), audit)), .login(person, .setProviderNames(names)),
            .group(
                GroupRequest(group: invite.group, actor: .administratorInvite, change: .offerSignUp(offer))),
        ]
    }

    private var invite: InviteCode {
        InviteCode(
            group: .group(high: 3, low: 4), secret: InviteSecret(raw: UInt128ID(high: 5, low: 6)))
    }

    private var reads: [Operation] {
        [
            .provision(.person(cat)), .provision(.group(team, candidates: [cat, dan])),
            .provision(.autoJoinGroups), .access(of: person), .access(of: person, on: device.id),
            .admin(.read(.invite(invite))),
        ]
    }

    @Test func encodingsMatchTheGoldenFile() throws {
        let cluster = TestCluster()
        // A later level would add the entry that `SweepWireTests` covers.
        cluster.now.featureLevel = 9
        var samples: [(name: String, bytes: [UInt8])] = []
        for operation in writes + reads {
            var writer = ByteWriter()
            operation.write(into: &writer)
            var reader = ByteReader(writer.bytes)
            #expect(
                try Operation(for: try #require(operation.partition(count: 4)), from: &reader) == operation)
            samples.append(("operation", writer.bytes))
            let result = try #require(cluster.call(operation))
            if case .refused(let refusal) = result { Issue.record("\(operation): \(refusal)") }
            #expect(try OperationResponse(decoding: result.encoded()) == result)
            samples.append(("result", result.encoded()))
        }
        for command in cluster.proposed {
            #expect(try Command.decode(Command.encode([command])) == [command])
            samples.append(("command", Command.encode([command])))
        }
        let tables: [Tables.Table] = [
            .autoJoins, .newcomers, .groupRetentions, .groupProfiles, .invites, .accounts, .logins, .access,
            .providerNames, .audit,
        ]
        let rows = cluster.partitions.flatMap(\.store.content).map { $0.key + $0.value }
        for table in tables {
            let own = rows.filter { $0[0] == table.rawValue }.sorted { $0.lexicographicallyPrecedes($1) }
            #expect(!own.isEmpty, "\(table) has no sample")
            samples += own.map { ("row", $0) }
        }
        #expect(GoldenFile("provisioning", of: "data format", DataFormat.current).differences(samples) == [])
    }
}
