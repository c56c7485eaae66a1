import Codec
import Consensus
import GoldenKit
import Operations
import Testing
import Vocabulary

@Suite struct AccountKeyTests {
    private var state = ClusterMetadata(nodes: 1, partitions: 1)

    init() { _ = state.apply(.keepAccountKey(key(0))) }

    private func key(_ byte: UInt8) -> [UInt8] { Array(repeating: byte, count: 32) }

    private func rotation(_ generation: UInt8, until end: Int64?) -> MetadataCommand {
        .rotateAccountKey(
            AccountKeyRotation(
                key: key(generation), replaces: UInt32(generation - 1), at: Timestamp(0),
                graceEnd: end.map { Timestamp($0) }))
    }

    @Test mutating func formerKeysVerifyUntilTheyAreRetiredOrEverybodyIsSignedOut() throws {
        let steps: [(MetadataCommand, [UInt8])] = [
            (rotation(1, until: 100), [1, 0]), (rotation(2, until: 200), [2, 1, 0]),
            (.retireAccountKey(generation: 0), [2, 1]), (.retireAccountKey(generation: 2), [2, 1]),
            (rotation(3, until: nil), [3]),
        ]
        for (command, valid) in steps {
            _ = state.apply(command)
            #expect(state.apply(command) == .unchanged)
            #expect(state.accountKeys?.all == valid.map(key) && state.accountKey == key(0))
            #expect(try MetadataCommand(decoding: command.encoded()) == command)
            #expect(try ClusterMetadata(decoding: state.encoded()) == state)
        }
    }

    @Test mutating func rotationIsRefusedIfStaleOrOverTheKeyLimit() {
        for generation in 1...UInt8(AccountKeys.formerMax) {
            _ = state.apply(rotation(generation, until: 100))
        }
        #expect(state.apply(rotation(1, until: 100)) == .refused(.stale))
        #expect(state.apply(rotation(9, until: 100)) == .refused(.tooManyKeys))
        _ = state.apply(rotation(9, until: nil))
        #expect(state.accountKeys?.all == [key(9)])
    }

    @Test mutating func formerKeyExpiresOnlyByProvenTime() throws {
        _ = state.apply(rotation(1, until: 100))
        let keys = try #require(state.accountKeys)
        let expired = [nil, 99, 100].map { (time: Int64?) in
            keys.expired(ErasureHorizon(provenTime: time.map { Timestamp($0) })).count
        }
        #expect(expired == [0, 0, 1])
        #expect([49, 50].map { keys.halfSpent(now: Timestamp($0)).count } == [0, 1])
    }

    @Test mutating func commandAndStateEncodingsAreStable() throws {
        let former = AccountKeys.Former(
            generation: 0, key: key(0), replacedAt: Timestamp(1), retiresAt: Timestamp(50))
        let restored = AccountKeys(current: key(1), generation: 1, former: [former])
        var samples: [(String, [UInt8])] = []
        for command in [
            MetadataCommand.restoreAccountKeys(restored), rotation(2, until: 100),
            .retireAccountKey(generation: 0), rotation(3, until: nil),
        ] {
            _ = state.apply(command)
            #expect(try MetadataCommand(decoding: command.encoded()) == command)
            #expect(try ClusterMetadata(decoding: state.encoded()) == state)
            samples += [("command", command.encoded()), ("state", state.encoded())]
        }
        let file = GoldenFile("account-keys", of: "feature level", 9)
        #expect(file.differences(samples) == [])
    }
}
