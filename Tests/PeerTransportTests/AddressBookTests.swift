import Dispatch
import NIOConcurrencyHelpers
import NIOCore
import PeerFrames
import Testing
import Vocabulary

@testable import PeerTransport

private func addresses(_ texts: String...) -> [SocketAddress] {
    texts.compactMap { try? SocketAddress(ipAddress: $0, port: 0) }
}

private func at(_ milliseconds: Int64) -> NIODeadline { .uptimeNanoseconds(0) + .milliseconds(milliseconds) }

@Suite struct NameTableTests {
    private let home = addresses("127.0.0.1")

    @Test func aFailedLookupKeepsTheAddress() {
        var names = DNSCache()
        for found in [home, [], home] {
            _ = names.begin("a", ifOlderThan: .zero, now: at(0))
            let hasChanged = names.finish("a", found: found, now: at(0))
            #expect(!hasChanged)
            #expect(names.addresses(of: "a") == home)
            #expect(names.isFailing("a", now: at(0)) == found.isEmpty)
        }
    }

    @Test func aSlowLookupCountsAsFailingBeforeItEndsAndIsNotRepeated() {
        var names = DNSCache()
        let starts = [at(0), at(500)].map { names.begin("a", ifOlderThan: .zero, now: $0) }
        #expect(starts == [true, false])
        #expect(!names.isFailing("a", now: at(900)))
        #expect(names.isFailing("a", now: at(1_100)))
        _ = names.finish("a", found: home, now: at(1_200))
        #expect(names.isFailing("a", now: at(1_200)))
        #expect(names.addresses(of: "a") == home)
    }

    @Test func eachDNSRoundRechecksAllFailingHostsAndOneHealthyHost() {
        var names = DNSCache()
        func lookUp(_ host: String, _ time: Int64) {
            _ = names.begin(host, ifOlderThan: .zero, now: at(time))
            _ = names.finish(host, found: host == "bad" ? [] : home, now: at(time))
        }
        for (index, host) in ["former", "a", "b", "bad"].enumerated() { lookUp(host, Int64(index)) }
        var rounds: [[String]] = []
        for time: Int64 in [1_000, 2_000, 3_000, 5_000] {
            let due = names.dueChecks(among: ["a", "b", "bad"], now: at(time))
            for host in due { lookUp(host, time) }
            rounds.append(due)
        }
        #expect(rounds == [["bad", "a"], [], ["bad", "b"], ["bad", "a"]])
    }
}

@Suite(.timeLimit(.minutes(10))) struct AddressBookTests {
    @Test func knownAddressesAreDialledWhileLookupsHang() async throws {
        try await LinkRig.run { rig in
            let b = try await rig.listener(2)
            let outage = DispatchGroup()
            let book = AddressBook { _ in
                outage.wait()
                return addresses("::1", "127.0.0.2", b.address.host)
            }
            _ = await book.currentAddresses(of: "b")
            outage.enter()
            defer { outage.leave() }
            _ = book.check(["b"])
            let named = PeerAddress(host: "b", port: b.address.port)
            let a = rig.transport(1, addressBook: book)
            #expect(await rig.call(named, from: a) == .success(.refused("asked [1]")))
            let queries = PeerBulkConnection(to: b.node, over: a, on: rig.loop)
            let response = try await queries.request(.metadata([2]), at: named, timeout: .seconds(20)).get()
            #expect(response == .refused("asked [2]"))
            let datagram = book.datagramAddress(of: named, needsIPv4: true)
            #expect(datagram?.ipAddress == "127.0.0.2")
            #expect(datagram?.port == named.port)
        }
    }

    @Test func hungLookupsDoNotHoldUpAnotherName() async {
        let outage = DispatchGroup()
        outage.enter()
        defer { outage.leave() }
        let book = AddressBook { host in
            if host != "good" { outage.wait() }
            return addresses("127.0.0.1")
        }
        for number in 0..<100 { book.refresh("hung\(number)") {} }
        #expect(await book.currentAddresses(of: "good") == addresses("127.0.0.1"))
    }

    @Test func aLinkFollowsANameToItsNewAddress() async throws {
        let current = NIOLockedValueBox("127.0.0.2")
        let book = AddressBook { _ in addresses(current.withLockedValue { $0 }) }
        try await LinkRig.run { rig in
            let b = try await rig.listener(2)
            let (a, reports) = (rig.transport(1, addressBook: book), Reports())
            a.setDelegate(reports)
            a.connect(to: b.node, at: PeerAddress(host: "b", port: b.address.port))
            #expect(await reports.nextClosedPort() == b.node)
            #expect(a.linkStates()[b.node]?.isSending == false)
            current.withLockedValue { $0 = b.address.host }
            #expect(await reports.next() == .opened(b.node))
            let state = try #require(a.linkStates()[b.node])
            #expect(state.isSending && !state.isReceiving)
            #expect(state.connections == 1)
        }
    }

    @Test func theSystemResolverFindsLocalhost() async {
        let found = await AddressBook.shared.currentAddresses(of: "localhost")
        #expect(found.map { $0.ipAddress }.contains("127.0.0.1"))
    }
}
