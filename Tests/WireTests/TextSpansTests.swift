import Codec
import Foundation
import Testing

/// The cases of Tests/web/formatting.test.js, so that the server and the web client agree on links.
struct TextSpansTests {
    private static let root = URL(fileURLWithPath: FileManager.default.currentDirectoryPath)

    @Test func linksMatchCasesSharedWithWebClient() throws {
        let data = try Data(contentsOf: Self.root.appendingPathComponent("Tests/web/link-cases.json"))
        let cases = try #require(try JSONSerialization.jsonObject(with: data) as? [[Any]])
        for each in cases {
            let text = try #require(each[0] as? String)
            #expect(TextSpans.links(in: text) == each[1] as? [String])
        }
    }
}
