import AsyncHTTPClient
import Foundation
import NIOCore
import NIOHTTP1
import NIOSSL
import NodeConfig
import SocketErrors

/// Sends requests and lets time pass, so that tests can replace both.
package protocol BucketTransport: Sendable {
    func send(_ request: BucketRequest, timeout: Duration) async throws(BucketFailure) -> BucketResponse
    func pause(_ duration: Duration) async
}

/// Keeps its connections open, and follows no redirect.
final class HTTPBucketTransport: BucketTransport {
    private static let errorBytesMax = 64 << 10

    private let client: HTTPClient

    init(caFile: String?) throws(BucketFailure) {
        var tls = TLSConfiguration.makeClientConfiguration()
        if let caFile {
            let bytes = TextFile.utf8((try? TextFile.contents(of: caFile)) ?? [])
            guard let certificates = try? NIOSSLCertificate.fromPEMBytes(bytes), !certificates.isEmpty else {
                throw BucketFailure(.invalid, "\(caFile) is not a readable PEM file with CA certificates")
            }
            tls.additionalTrustRoots = [.certificates(certificates)]
        }
        var configuration = HTTPClient.Configuration(
            tlsConfiguration: tls, redirectConfiguration: .disallow,
            timeout: .init(connect: .seconds(5), read: .seconds(20)))
        configuration.httpVersion = .http1Only
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 64
        // Amazon S3 closes a connection after about 20 idle seconds.
        configuration.connectionPool.idleTimeout = .seconds(10)
        configuration.connectionPool.retryConnectionEstablishment = false
        client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
    }

    deinit { client.shutdown(queue: .global()) { _ in } }

    func pause(_ duration: Duration) async { try? await Task.sleep(for: duration) }

    func send(_ request: BucketRequest, timeout: Duration) async throws(BucketFailure) -> BucketResponse {
        var outgoing = HTTPClientRequest(url: request.url)
        outgoing.method = HTTPMethod(rawValue: request.method)
        for (name, value) in request.headers { outgoing.headers.add(name: name, value: value) }
        if !request.body.isEmpty { outgoing.body = .bytes(ByteBuffer(bytes: request.body)) }
        let deadline = NIODeadline.now() + TimeAmount(timeout)
        do {
            let response = try await client.execute(outgoing, deadline: deadline)
            let bytesMax = response.status.code < 300 ? request.responseBytesMax : Self.errorBytesMax
            var body: [UInt8] = []
            for try await part in response.body {
                part.withUnsafeReadableBytes { body.append(contentsOf: $0) }
                if body.count > bytesMax { break }
                // A large object may take longer than the timeout, as long as it keeps a minimum rate.
                guard .now() < deadline + TimeAmount(Bucket.transferTime(body.count)) else {
                    throw HTTPClientError.deadlineExceeded
                }
            }
            let headers = Dictionary(response.headers.map { ($0.name.lowercased(), $0.value) }) { first, _ in
                first
            }
            return BucketResponse(status: Int(response.status.code), headers: headers, body: body)
        } catch {
            throw Self.failure(error, request)
        }
    }

    private static func failure(_ error: any Error, _ request: BucketRequest) -> BucketFailure {
        let causes: [(HTTPClientError, ConnectionFailure.Cause)] = [
            (.connectTimeout, .connectTimeout), (.getConnectionFromPoolTimeout, .connectTimeout),
            (.tlsHandshakeTimeout, .responseTimeout), (.readTimeout, .responseTimeout),
            (.deadlineExceeded, .responseTimeout), (.remoteConnectionClosed, .closed),
        ]
        let cause =
            causes.first { $0.0 == error as? HTTPClientError }?.1 ?? ConnectionFailure.Cause(error)
            ?? .other("\(error)")
        let failure = ConnectionFailure(cause, address: request.host, isSecure: request.scheme == "https")
        let isLasting = [.untrustedCertificate, .wrongCertificateName].contains(cause)
        return BucketFailure(isLasting ? .invalid : .unavailable, failure.description)
    }
}
