import Foundation
import Testing

@testable import NodeConfig

@Suite struct ConfigurationPageTests {
    /// A table row that starts with a backtick documents the keys in its first cell.
    @Test func listsExactlyTheKeysThatANodeAccepts() throws {
        let page = URL(fileURLWithPath: "docs/configuration.md")
        let rows = try String(contentsOf: page, encoding: .utf8).components(separatedBy: "\n")
        let padding = CharacterSet(charactersIn: " `")
        var documented: Set<String> = []
        for row in rows where row.hasPrefix("| `") {
            for name in row.components(separatedBy: "|")[1].components(separatedBy: ",") {
                let key = name.trimmingCharacters(in: padding)
                let isNew = documented.insert(key).inserted
                #expect(isNew, "\(key) is listed twice")
            }
        }

        let undocumented = NodeConfigurationKeys.known.subtracting(documented).sorted()
        let unknown = documented.subtracting(NodeConfigurationKeys.known).sorted()
        #expect(undocumented.isEmpty, "Add these keys to docs/configuration.md")
        #expect(unknown.isEmpty, "Remove these keys from docs/configuration.md")
    }
}
