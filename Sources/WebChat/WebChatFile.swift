import CDecompression

/// A file of the web chat, compiled into the binary. `tools/bundle-pages` generates the list, `WebChatFile.all`.
package struct WebChatFile: Sendable {
    /// The URL path without the leading slash, such as `martlet.js`.
    package let name: String
    let byteCount: Int
    /// The gzipped bytes, one per Unicode scalar. An array literal would take minutes to compile.
    let gzipLiteral: String

    package var bytes: [UInt8] {
        let input = gzipBytes
        var output = [UInt8](repeating: 0, count: byteCount)
        var (inputLeft, outputLeft) = (input.count, byteCount)
        guard let decoder = martlet_decoder_create(.gzipOrZlib) else { fatalError("out of memory") }
        defer { martlet_decoder_destroy(decoder) }
        let progress = martlet_decoder_run(decoder, input, &inputLeft, &output, &outputLeft)
        precondition(progress == .finished && outputLeft == 0, "the embedded file \(name) is damaged")
        return output
    }

    /// `nil` if compression does not make the file smaller.
    package var gzipped: [UInt8]? {
        let gzipped = gzipBytes
        return gzipped.count < byteCount ? gzipped : nil
    }

    package static func named(_ name: String) -> WebChatFile? { all.first { $0.name == name } }

    /// Every start decodes megabytes, for which `unicodeScalars` is too slow. In UTF-8, a scalar from 0x80 to 0xFF is a
    /// lead byte with its two high bits, and a continuation byte with the other six.
    private var gzipBytes: [UInt8] {
        var literal = gzipLiteral
        return literal.withUTF8 { utf8 in
            [UInt8](unsafeUninitializedCapacity: utf8.count) { bytes, count in
                var previous: UInt8 = 0
                for unit in utf8 {
                    bytes[count] = unit < 0x80 ? unit : previous << 6 | unit & 0x3F
                    count += unit < 0xC0 ? 1 : 0
                    previous = unit
                }
            }
        }
    }
}
