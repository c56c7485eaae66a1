import Admin
import CommandKit
import Foundation
import MartletClient
import NIOCore
import NIOHTTP1
import NodeConfig

extension AdminOptions {
    /// Runs an import, and prints its progress. Returns the JSON text of the result.
    func sendImport(_ fields: [String: Any]) async throws -> String {
        let body = String(decoding: try JSONSerialization.data(withJSONObject: fields), as: UTF8.self)
        // Gets the secret first, or the node would refuse the request during the large upload.
        let (endpoint, token) = (try endpoint(), try await secret())
        var reader = ImportStreamReader()
        var response: RESTConnection.Response
        do {
            let connection = try await RESTConnection.connect(to: endpoint, timeout: .seconds(120))
            defer { connection.close() }
            response = try await connection.call(.POST, "/users?progress=1", token: token, json: body) {
                reader.take($0)
            }
        } catch {
            throw CommandFailure(
                .unavailable, "the import was interrupted; run it again to complete it: \(error)")
        }
        // An import that is refused at once has no progress lines.
        if let status = reader.status {
            response.status = status
            response.body.moveReaderIndex(forwardBy: reader.byteCount)
        }
        guard response.status == 200 else { throw Self.failure(response, from: endpoint) }
        return response.text
    }
}

/// Parses the progress lines of an `ImportStream`, until the line with the final status.
private struct ImportStreamReader {
    private(set) var status: Int?
    private(set) var byteCount = 0
    private var pending: [UInt8] = []
    private var nextReport = ContinuousClock.now

    mutating func take(_ part: ByteBuffer) {
        for byte in part.readableBytesView {
            if status != nil { return }
            byteCount += 1
            pending.append(byte)
            guard byte == UInt8(ascii: "\n") else { continue }
            let line = try? JSONDecoder().decode(ImportStream.Line.self, from: Data(pending))
            (status, pending) = (line?.status, [])
            guard let progress = line?.progress, progress.total > 0, .now >= nextReport else { continue }
            nextReport = .now + .seconds(2.5)
            StandardStream.error.write("\(progress.step.printable): \(progress.done) of \(progress.total)\n")
        }
    }
}
