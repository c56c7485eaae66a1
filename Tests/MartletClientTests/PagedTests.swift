import NIOConcurrencyHelpers
import Testing

@testable import MartletClient

@Suite struct PagedTests {
    /// Two pages. The second is partial at the first attempt.
    private func list(retryTime: Duration) -> Paged<Int> {
        let attempts = NIOLockedValueBox([Page(items: [3], isPartial: true), Page(items: [2, 3])])
        return Paged(retryTime: retryTime) { cursor in
            cursor == nil
                ? Page(items: [1], nextCursor: "next") : attempts.withLockedValue { $0.removeFirst() }
        }
    }

    @Test func aPartialPageIsFetchedAgain() async throws {
        #expect(try await list(retryTime: .seconds(600)).collect() == [1, 2, 3])
    }

    @Test func aPageThatStaysPartialThrows() async {
        let error = await #expect(throws: ClientError.self) { try await list(retryTime: .zero).collect() }
        #expect(error?.code == .unavailable)
    }

    @Test func pagesReportThatTheyArePartial() async throws {
        var flags: [Bool] = []
        for try await page in list(retryTime: .zero).pages { flags.append(page.isPartial) }
        #expect(flags == [false, true])
    }
}
