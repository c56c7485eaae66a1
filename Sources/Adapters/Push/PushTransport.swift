import AsyncHTTPClient
import Foundation
import NIOCore
import NIOHTTP1
import NIOSSL
import SocketErrors

/// One HTTP client for all providers. It keeps connections open, and uses HTTP/2 if the provider offers it.
package final class PushTransport: Sendable {
    private let client: HTTPClient

    /// An answer. Only the first 16 KiB of its body are kept.
    struct Answer: Sendable {
        var status: Int
        var headers: HTTPHeaders
        var body: Data

        /// `Retry-After` (seconds or a date, RFC 9110, section 10.2.3) in milliseconds, from a second to a day; `nil`
        /// if the provider sent none.
        func retryAfterMilliseconds(now: Date) -> UInt64? {
            guard let text = headers.first(name: "retry-after") else { return nil }
            let seconds = UInt64(text).map { Double($0) } ?? Self.date(text)?.timeIntervalSince(now)
            return seconds.map { UInt64(min(max($0, 1), 86_400) * 1_000) }
        }

        private static func date(_ text: String) -> Date? {
            let formatter = DateFormatter()
            formatter.locale = Locale(identifier: "en_US_POSIX")
            formatter.timeZone = TimeZone(secondsFromGMT: 0)
            formatter.dateFormat = "EEE, dd MMM yyyy HH:mm:ss 'GMT'"
            return formatter.date(from: text)
        }

        /// The status and the provider's explanation. Apple sends a JSON `reason`, Mozilla a JSON `message`, Google
        /// plain text and Microsoft a header.
        var reason: String {
            let isJSON = (try? JSONSerialization.jsonObject(with: body)) != nil
            let explanation =
                text("reason") ?? text("message") ?? text("error")
                ?? headers.first(name: "x-wns-error-description")
                ?? (isJSON ? "" : String(decoding: body, as: UTF8.self))
            let line = Self.line(explanation)
            return line.isEmpty ? "status \(status)" : "status \(status): \(line)"
        }

        /// A provider's text as one line of at most 200 characters, for logs and terminals.
        static func line(_ text: String) -> String {
            let words = text.unicodeScalars.prefix(1_000).split {
                $0.properties.isWhitespace || $0.properties.generalCategory == .control
            }
            return String(
                words.map { String(String.UnicodeScalarView($0)) }.joined(separator: " ").prefix(200))
        }

        /// A text in the JSON body, by its path.
        func text(_ path: String...) -> String? {
            var value = try? JSONSerialization.jsonObject(with: body)
            for key in path { value = (value as? [String: Any])?[key] }
            return value as? String
        }
    }

    /// - Parameter connectionsMax: HTTP/1 connections to each host.
    package init(trustedCertificates: String?, connectionsMax: Int = 8) throws {
        var tls = TLSConfiguration.makeClientConfiguration()
        if let trustedCertificates {
            tls.additionalTrustRoots = [
                .certificates(try NIOSSLCertificate.fromPEMBytes(Array(trustedCertificates.utf8)))
            ]
        }
        var configuration = HTTPClient.Configuration(
            tlsConfiguration: tls, redirectConfiguration: .disallow,
            timeout: .init(connect: .seconds(5), read: .seconds(15)))
        configuration.httpVersion = .automatic
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = connectionsMax
        // The outbox decides when to try again.
        configuration.connectionPool.retryConnectionEstablishment = false
        client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration)
    }

    package func shutdown() async { try? await client.shutdown() }

    func post(
        _ url: String, headers: [(String, String)], body: [UInt8]
    ) async throws -> Answer {
        do {
            let request = try HTTPClient.Request(
                url: url, method: .POST, headers: HTTPHeaders(headers), body: .bytes(body))
            // A delegate stays on the connection's event loop. The async interface changes threads several times.
            let task = client.execute(
                request: request, delegate: ResponseCollector(), deadline: .now() + .seconds(20))
            return try await withTaskCancellationHandler {
                try await task.get()
            } onCancel: {
                task.cancel()
            }
        } catch let truncated as ResponseCollector.Truncated {
            return truncated.answer
        } catch {
            throw Self.failure(error, url: url)
        }
    }

    private static func failure(_ error: any Error, url: String) -> ConnectionFailure {
        let parts = URLComponents(string: url)
        let isSecure = parts?.scheme != "http"
        let address = "\(parts?.host ?? url):\(parts?.port ?? (isSecure ? 443 : 80))"
        let causes: [(HTTPClientError, ConnectionFailure.Cause)] = [
            (.connectTimeout, .connectTimeout), (.getConnectionFromPoolTimeout, .connectTimeout),
            (.tlsHandshakeTimeout, .responseTimeout), (.readTimeout, .responseTimeout),
            (.deadlineExceeded, .responseTimeout), (.remoteConnectionClosed, .closed),
        ]
        guard let cause = causes.first(where: { $0.0 == error as? HTTPClientError })?.1 else {
            return ConnectionFailure(classifying: error, address: address, isSecure: isSecure)
        }
        return ConnectionFailure(cause, address: address, isSecure: isSecure)
    }
}
