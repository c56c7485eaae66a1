import Codec
import Foundation
import TextEncoding

/// A site's response to an oEmbed request, in JSON or XML. Its `html` is never used.
struct OEmbed: Hashable, Sendable {
    private static let valueScalarsMax = 8_192
    private static let elementsMax = 64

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
        let xml = json == nil ? Self.elements(in: text) : [:]
        func field(_ name: String) -> String? {
            guard case .object(let object) = json else { return xml[name] }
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

    /// The texts of the root's children, which have no children of their own.
    private static func elements(in xml: [UInt8]) -> [String: String] {
        var (rest, elements) = (xml[...], [String: String]())
        func take(upTo end: String) -> String {
            let marker = Array(end.utf8)
            let index = rest.indices.first { rest[$0] == marker[0] && rest[$0...].starts(with: marker) }
            let taken = rest[..<(index ?? rest.endIndex)]
            rest = rest[taken.endIndex...].dropFirst(marker.count)
            return String(decoding: taken.prefix(valueScalarsMax), as: UTF8.self)
                .trimmingCharacters(in: .whitespacesAndNewlines)
        }
        _ = take(upTo: "<oembed")
        for _ in 0..<elementsMax where !rest.isEmpty {
            _ = take(upTo: "<")
            let tag = take(upTo: ">")
            guard tag.first?.isLetter == true, tag.last != "/" else { continue }
            let name = String(tag.prefix(32).prefix { !$0.isWhitespace })
            let text = take(upTo: "</\(name)>")
            let isVerbatim = text.hasPrefix("<![CDATA[") && text.hasSuffix("]]>")
            elements[name] =
                isVerbatim
                ? String(text.dropFirst(9).dropLast(3)) : HTMLText.unescaped(text, isAttribute: true)
        }
        return elements
    }
}
