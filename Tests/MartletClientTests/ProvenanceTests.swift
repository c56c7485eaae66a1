import Foundation
import Testing

@testable import MartletClient

@Suite struct ProvenanceTests {
    private struct Case: Decodable {
        var `is`: String
        var status: Int
        var cluster, code, message: String?
        var isFirstRun: Bool?
    }

    /// martlet.js is tested against the same table.
    @Test func proxyResponseIsNotMistakenForAClusterResponse() throws {
        let table = URL(fileURLWithPath: "Tests/web/provenance-cases.json")
        for row in try JSONDecoder().decode([Case].self, from: Data(contentsOf: table)) {
            let evidence = Provenance.Evidence(
                status: row.status, cluster: row.cluster,
                refusal: row.code.map { Refusal(status: row.status, code: $0, message: row.message ?? "no") },
                knownCluster: row.isFirstRun == true ? nil : "known")
            #expect(Provenance(evidence).rawValue == row.is, "\(row)")
        }
    }

    @Test func closeCodeIsTrustedOnlyIfItsReasonTextIsOneThatANodeSends() {
        #expect(Provenance.isNodesClose(code: 4003, reason: "revoked", lastError: nil))
        #expect(Provenance.isNodesClose(code: 4003, reason: "forbidden", lastError: "forbidden"))
        #expect(!Provenance.isNodesClose(code: 4003, reason: "forbidden", lastError: nil))
        #expect(!Provenance.isNodesClose(code: 4001, reason: "", lastError: nil))
    }
}
