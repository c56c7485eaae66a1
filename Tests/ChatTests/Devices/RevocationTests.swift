import Codec
import GoldenKit
import Model
import Testing
import Vocabulary

@testable import Chat

/// A revoked token stays revoked, even if its device never connected or many revocations follow.
@Suite struct RevocationTests {
    private let store = TestStore()

    init() throws { try store.apply(.ensureUsers([ann], at: Timestamp(1))) }

    @discardableResult
    private func revoke(_ device: String, at: Int64) throws -> Refusal? {
        let change = AccountChange.revokeTokens(DeviceID(unchecked: device))
        let command = AccountCommand(user: ann, change: change, at: Timestamp(at), token: 0)
        guard case .account(let outcome)? = try store.apply(.account(command)).first,
            case .failure(let refusal) = outcome.result
        else { return nil }
        return refusal
    }

    private func register(_ device: String, at: Int64, devicesMax: Int = 10) throws {
        let device = DeviceID(unchecked: device)
        try store.apply(
            .registerDevice(
                RegisterDevice(user: ann, device: device, devicesMax: devicesMax, at: Timestamp(at))))
    }

    private func isValid(_ device: String, issued: Int64) throws -> Bool {
        let record = try #require(store.reader.user(ann))
        return !record.isRevoked(DeviceID(unchecked: device), issued: Timestamp(issued))
    }

    @Test func revokingADeviceThatNeverConnectedInvalidatesItsToken() throws {
        #expect(try isValid("ghost", issued: 100))
        #expect(try revoke("ghost", at: 200)?.code == .notFound, "there is no such device")
        #expect(try !isValid("ghost", issued: 100))
        #expect(try isValid("ghost", issued: 201) && isValid("phone", issued: 100))
    }

    @Test func revokedTokenStaysInvalidAfterManyOtherDevicesAreRevoked() throws {
        try register("stolen", at: 100)
        try register("phone", at: 110)
        try revoke("stolen", at: 1_000)
        for number in 1...100 { try revoke("other\(number)", at: 1_000 + Int64(number)) }
        #expect(try !isValid("stolen", issued: 50))
        #expect(try isValid("phone", issued: 50), "who is there goes on")
        // The device ID comes back with a new token, and the old token stays invalid.
        #expect(try isValid("stolen", issued: 2_000))
        try register("stolen", at: 2_001)
        #expect(try isValid("stolen", issued: 2_000) && !isValid("stolen", issued: 50))
        // The old token also stays invalid after the device is evicted.
        for number in 1...10 { try register("new\(number)", at: 3_000 + Int64(number)) }
        #expect(store.reader.user(ann)?.device(DeviceID(unchecked: "stolen")) == nil)
        #expect(try !isValid("stolen", issued: 50))
    }

    @Test func revokedTokensStayInvalidAfterTheDeviceRegistersAgain() throws {
        try register("stolen", at: 100)
        try revoke("stolen", at: 1_000)
        try register("stolen", at: 1_500)
        for number in 1...40 { try revoke("other\(number)", at: 2_000 + Int64(number)) }
        #expect(try !isValid("stolen", issued: 50) && isValid("stolen", issued: 1_400))
    }

    @Test func deviceRemovalEncodingsMatchTheGoldenFile() throws {
        var record = UserRecord()
        record.revoke(laptop, at: Timestamp(1))
        record.revoke(phone, at: Timestamp(2), isRemoval: true)
        let change = AccountChange.removeDevice(phone)
        #expect(try UserRecord(decoding: record.encoded()) == record)
        #expect(try AccountChange(decoding: change.encoded()) == change)
        let file = GoldenFile("removed-devices", of: "data format", DataFormat.current)
        #expect(file.differences([("change", change.encoded()), ("user", record.encoded())]) == [])
    }

    @Test func revokingADeviceProposesItsRemoval() {
        let cluster = TestCluster()
        _ = cluster.call(.user(ann, .write(.ensure)))
        _ = cluster.call(.account(ann, .revokeDevice(phone)))
        guard case .account(let command)? = cluster.proposed.last else {
            Issue.record("nothing is proposed")
            return
        }
        #expect(command.change == .removeDevice(phone))
    }
}
