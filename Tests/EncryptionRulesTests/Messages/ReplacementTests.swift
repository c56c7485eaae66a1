import Foundation
import MartletMLS
import Testing

@testable import EncryptionRules

struct ReplacementTests {
    var random = Sample.Random()
    let old: AccountSecret
    var next: Replacement

    init() throws {
        old = try Sample.secret()
        next = try Replacement(
            previous: Keyring(secret: old), listedKey: old.accountKey, userID: old.userID,
            signOuts: ["stolen"],
            using: &random)
    }

    @Test func theServersKeyDecidesWhetherToPublishAdoptOrAbandonANewSecret() {
        let steps = [nil, old.accountKey, next.secret.accountKey, "another"].map(next.step(listedKey:))
        #expect(steps == [.publish, .publish, .adopt, .abandon])
    }

    @Test func aReplacedSecretCannotUnlockTheDevice() throws {
        let keyring = try #require(Keyring(json: Keyring.adopting(next, previous: Keyring(secret: old)).json))
        #expect(
            keyring.archiveKeys == [next.secret.archiveKey, old.archiveKey]
                && keyring.sealable == [old.archiveKey])
        #expect(keyring.formerAccountKeys == [old.accountKey])
        let listed = [nil, old.accountKey, next.secret.accountKey, "another"]
        #expect(listed.map(keyring.mayPublish(over:)) == [true, true, false, false])
        #expect(throws: Keyring.Failure.replaced) { try unlock(keyring, with: old) }
    }

    @Test mutating func anEnteredSecretIsNotPublishedOverAnOldKey() throws {
        let entered = try AccountSecret(userID: old.userID, using: &random)
        let keyring = try unlock(Keyring.adopting(next, previous: Keyring(secret: old)), with: entered)
        #expect(keyring.sealable.isEmpty && !keyring.mayPublish(over: old.accountKey))
    }

    @Test mutating func enteringAReplacedSecretThatIsListedAgainPublishesTheCurrentOne() throws {
        let (current, unknown) = (next.secret, try AccountSecret(userID: old.userID, using: &random))
        var keyring = try unlock(Keyring(secret: old), with: current)
        let entries = [(unknown, unknown), (old, unknown), (current, current), (old, old)]
        let noted = entries.map { keyring.noteRestored($0, listedKey: $1.accountKey) }
        #expect(noted == [false, false, false, true])
        #expect(keyring.secret == current && keyring.overwritten == [old.accountKey])
    }

    @Test mutating func anEnteredSecretKeepsItsBackupForPublishingItAgain() throws {
        let backup = try AccountBackup(secret: next.secret, earlier: next.earlier, using: &random)
        var keyring = try Keyring.unlocking(
            with: next.secret, previous: nil, listedKey: next.secret.accountKey, backup: backup, records: [])
        keyring.learn(backup: AccountBackup(text: nil), records: [])
        #expect(keyring.sealable == [old.archiveKey])
    }

    @Test func anAbandonedSecretCannotUnlockTheDevice() {
        var keyring = Keyring(secret: old)
        keyring.abandon(next)
        #expect(throws: Keyring.Failure.replaced) { try unlock(keyring, with: next.secret) }
    }

    @Test mutating func newSecretIsSharedOnlyWithAnUnrevokedDevicesOwnKeyPackage() throws {
        let bundles = try (1...2).map {
            try MLSKeyBundle(
                seed: Array(repeating: UInt8($0), count: 32), lastResort: false, now: 1_000_000,
                using: &random)
        }
        let keys = bundles.map { Base64URL.encode($0.keyPackage.signatureKey) }
        for (heir, bundle) in [(0, 1), (1, 1), (0, 0), (0, 0)] {
            next.share(
                with: keys[heir], package: bundles[bundle].keyPackage.message, old: old,
                revokedKeys: [keys[1]],
                now: 1_000_000_000)
        }
        #expect(next.heirKeys == [keys[0]] && next.parcels.count == 1)
        let (data, label) = (Base64URL.decode(next.parcels[0].data), "martlet succession")
        let opened = try Suite.decrypt(
            privateKey: bundles[0].initPrivateKey, label: label,
            context: Suite.expandWithLabel(old.bytes, label: label, context: Array(keys[0].utf8)),
            kem: Array(data[32..<64]), ciphertext: Array(data[64...]))
        #expect(opened == next.secret.bytes + Base64URL.decode(keys[1]))
        #expect(try JSONDecoder().decode(Replacement.self, from: JSONEncoder().encode(next)) == next)
    }

    @Test func deviceLinkCodesParseAndDamagedOnesAreRejected() throws {
        let key = Base64URL.encode(try Suite.encryptionKey(privateKey: Array(repeating: 7, count: 32)))
        let damaged = [
            "", "keys", "-#key=\(key)", "AB#key=", "AB#key=\(key.dropLast())", "AB#\(key)", "ABkey=\(key)",
            "AB%23key%3D\(key)", old.recoveryCode.text,
        ]
        #expect(damaged.compactMap(DeviceLink.init(text:)).isEmpty)
        let link = try #require(DeviceLink(text: " AB10-CD#key=\(key)\n"))
        #expect(link.code == "AB10-CD" && link.parcel(with: old) != nil)
        #expect(
            ["ablo cd", "", "AB10", "AB10-CD#key=\(key)"].map(link.isConfirmed(by:)) == [
                true, false, false, false,
            ])
        #expect(DeviceLink(text: "keys#key=\(key)")?.isConfirmed(by: "keys") == false)
        let page = "https://chat.example/chat/"
        #expect(DeviceLink(text: "\(page)?link=AB10-CD#key=\(key)") == link)
        let others = ["?link=", "?invite=AB10#key=\(key)", "#?link=AB10", "?link=AB10%23key%3D\(key)"]
        #expect(others.compactMap { DeviceLink(text: page + $0) }.isEmpty)
        #expect(DeviceLink(text: "AB10-CD")?.parcel(with: old) == nil)
    }

    private func unlock(_ keyring: Keyring, with secret: AccountSecret) throws -> Keyring {
        try Keyring.unlocking(
            with: secret, previous: keyring, listedKey: secret.accountKey, backup: AccountBackup(text: nil),
            records: [])
    }
}
