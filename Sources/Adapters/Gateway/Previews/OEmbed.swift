import Codec
import Foundation
import TextEncoding

/// A site's response to an oEmbed request, in JSON or XML. Its `html` is never used.
struct OEmbed: Hashable, Sendable {
    private static let valueScalarsMax = 8_192

    let title: String?
    let author: String?
    /// Not in the specification, but many sites send it.
    let description: String?
    /// URLs, the best first.
    let pictures: [String]

    init(_ document: WebResponse.Document) {
        let encoding =
            PageEncoding.certain(document.bytes, contentType: document.contentType)
            ?? PageEncoding.declared(in: document.bytes, meta: nil, isXML: true) ?? .utf8
        let text = Array(encoding.decode(document.bytes).utf8)
        let json = try? JSONReader.parse(text)
        func field(_ name: String) -> String? {
            guard case .object(let object) = json else { return Self.element(name, in: text) }
            guard case .string(let value) = object[name] else { return nil }
            return String(String.UnicodeScalarView(value.unicodeScalars.prefix(Self.valueScalarsMax)))
        }
        // WordPress and others send their texts as HTML.
        func line(_ name: String) -> String? {
            field(name).flatMap {
                HTMLText.line(
                    HTMLText.unescaped($0, isAttribute: true), scalarsMax: PageSummary.descriptionScalarsMax)
            }
        }
        title = line("title").flatMap { HTMLText.line($0, scalarsMax: PageSummary.titleScalarsMax) }
        author = line("author_name")
        description = line("description")
        pictures = [field("thumbnail_url"), field("type") == "photo" ? field("url") : nil].compactMap(\.self)
    }

    /// The endpoint that a `Link` header announces.
    static func endpoint(inLinkHeader header: String) -> String? {
        for link in header.split(separator: "<") {
            let parts = link.split(separator: ">", maxSplits: 1)
            if parts.count == 2, parts[1].lowercased().contains("+oembed") { return String(parts[0]) }
        }
        return nil
    }

    private static func element(_ name: String, in xml: [UInt8]) -> String? {
        guard let root = xml.firstRange(of: "<oembed".utf8),
            let start = xml[root.upperBound...].firstRange(of: "<\(name)>".utf8)?.upperBound,
            let end = xml[start...].firstRange(of: "</\(name)>".utf8)?.lowerBound
        else { return nil }
        let text = String(decoding: xml[start..<end].prefix(valueScalarsMax), as: UTF8.self)
            .trimmingCharacters(in: .whitespacesAndNewlines)
        guard text.hasPrefix("<![CDATA["), text.hasSuffix("]]>") else {
            return HTMLText.unescaped(text, isAttribute: true)
        }
        return String(text.dropFirst("<![CDATA[".count).dropLast("]]>".count))
    }
}
