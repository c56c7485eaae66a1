import Codec

/// Why a hook's payload was rejected: Slack's error code, and a reason that names the field.
package struct SlackFailure: Error, Hashable, Sendable {
    package var code: String
    package var reason: String

    package init(code: String = "invalid_payload", _ reason: String) {
        self.code = code
        self.reason = reason
    }
}

/// The JSON of a Slack or Mattermost webhook, flattened to text. Fields that only style or redirect the message, such as
/// `channel`, `username` and `color`, are ignored, and so are unknown fields and blocks. Images become links.
package struct SlackPayload: Hashable, Sendable {
    /// Never empty.
    package let text: String
    package let mentions: HookMentions

    package init(_ payload: JSONObject) throws(SlackFailure) {
        switch payload["text"] {
        case .array?, .object?: throw SlackFailure("text must be a string")
        default: break
        }
        var flattener = Flattener()
        var lines = try Self.list("blocks", of: payload).flatMap { flattener.lines(ofBlock: $0) }.nonBlank
        let summary =
            payload["mrkdwn"] == .bool(false)
            ? SlackMarkup.unescaped(payload.literal("text")) : flattener.markup("text", of: payload)
        // If there are blocks, `text` is only a summary for notifications, and Slack hides it too.
        if lines.isEmpty { lines = [summary] }
        let attachments = try Self.list("attachments", of: payload).map {
            flattener.lines(ofAttachment: $0).joined(separator: "\n")
        }
        lines = (lines + [attachments.nonBlank.joined(separator: "\n\n")]).nonBlank
        if lines.isEmpty { lines = [flattener.markup("fallback", of: payload)].nonBlank }
        guard !lines.isEmpty else {
            throw SlackFailure(code: "no_text", "text is missing or empty, and so are attachments and blocks")
        }
        text = lines.joined(separator: "\n")
        mentions = flattener.converter.mentions
    }

    /// The text as messages of at most `scalarsMax` characters. A part ends after a line break or a space if its second
    /// half has one. A code block that is cut is closed, and opened again in the next part.
    package func parts(scalarsMax: Int) -> [String] {
        let source = TextSpans(text)
        let count = source.scalars.count
        if count <= scalarsMax { return [text] }
        let blocks = scalarsMax < 64 ? [] : source.all.filter { source.has("```", at: $0.lowerBound) }
        // Leaves room to close and reopen a code block, and to avoid cutting through its backticks.
        let room = blocks.isEmpty ? scalarsMax : scalarsMax - 16
        var parts: [String] = []
        var (start, opening) = (0, "")
        while start < count {
            var end = min(start + room, count)
            if end < count {
                let half = source.scalars[(start + room / 2)..<end]
                end = (half.lastIndex(of: "\n") ?? half.lastIndex(of: " ")).map { $0 + 1 } ?? end
            }
            var fence = ""
            if let block = blocks.first(where: { $0.lowerBound < end && end < $0.upperBound }) {
                if block.upperBound - end <= 5 {
                    end = block.upperBound
                } else if end - block.lowerBound <= 5 {
                    end = block.lowerBound
                } else {
                    fence = source[block.lowerBound + 3] == "`" ? "````" : "```"
                }
            }
            parts.append(opening + source.text(start..<end) + fence)
            (start, opening) = (end, fence.isEmpty ? "" : fence + "\n")
        }
        return parts
    }

    /// An array of objects. Like Slack, this also accepts a string with the array's JSON.
    private static func list(_ name: String, of payload: JSONObject) throws(SlackFailure) -> [JSONObject] {
        var value = payload[name] ?? .null
        if case .string(let json) = value {
            let parsed = try? JSONReader.parse(Array(json.utf8), valuesMax: JSONReader.requestValuesMax)
            value = json.isEmpty ? .null : parsed ?? value
        }
        if value == .null { return [] }
        guard case .array(let elements) = value, elements.allSatisfy({ $0.object != nil || $0 == .null })
        else {
            throw SlackFailure(code: "invalid_\(name)", "\(name) must be an array of objects")
        }
        return elements.compactMap(\.object)
    }
}

/// Turns the parts of a payload into lines, and collects their mentions.
private struct Flattener {
    var converter = SlackMarkup()

    mutating func markup(_ name: String, of object: JSONObject) -> String {
        converter.convert(object.literal(name))
    }

    // MARK: Attachments

    mutating func lines(ofAttachment attachment: JSONObject) -> [String] {
        var lines = [markup("pretext", of: attachment)]
        for (name, url) in [("author_name", "author_link"), ("title", "title_link")] {
            let label = markup(name, of: attachment)
            if !label.isEmpty { lines.append(SlackMarkup.link(label, to: attachment.literal(url))) }
        }
        lines.append(text("text", of: attachment))
        for field in attachment.objects("fields") {
            let (title, value) = (text("title", of: field), text("value", of: field))
            lines.append([title, value].nonBlank.joined(separator: title.hasSuffix(":") ? " " : ": "))
        }
        for block in attachment.objects("blocks") { lines += self.lines(ofBlock: block) }
        if lines.nonBlank.isEmpty { lines = [markup("fallback", of: attachment)] }
        lines += attachment.objects("actions").map { line(ofElement: $0) }
        let image = SlackMarkup.link("", to: attachment.literal("image_url"))
        return (lines + [image, markup("footer", of: attachment)]).nonBlank
    }

    // MARK: Blocks

    mutating func lines(ofBlock block: JSONObject) -> [String] {
        let elements = block.objects("elements")
        switch block.literal("type") {
        case "context": return [elements.map { text(of: $0) }.nonBlank.joined(separator: " ")]
        case "actions": return elements.map { line(ofElement: $0) }
        case "rich_text": return elements.map { richText($0) }
        case "image":
            let title = text("title", of: block)
            return [
                SlackMarkup.link(
                    title.isEmpty ? block.literal("alt_text") : title, to: block.literal("image_url"))
            ]
        case "video": return [SlackMarkup.link(text("title", of: block), to: block.literal("video_url"))]
        case "table":
            return (block["rows"]?.elements ?? []).map { row in
                row.elements.compactMap(\.object).map { richText($0) }.joined(separator: " | ")
            }
        default:
            var lines = [text("text", of: block)]
            lines += block.objects("fields").map { text(of: $0) }
            if let accessory = block["accessory"]?.object { lines.append(line(ofElement: accessory)) }
            return lines
        }
    }

    /// Only link buttons are shown. Other controls need a Slack app behind them.
    private mutating func line(ofElement element: JSONObject) -> String {
        let url = element.literal("url")
        return url.isEmpty ? "" : SlackMarkup.link(text("text", of: element), to: url)
    }

    /// A field that holds a text object or a string.
    private mutating func text(_ name: String, of object: JSONObject) -> String {
        guard let inner = object[name]?.object, inner["text"] != nil else { return markup(name, of: object) }
        return text(of: inner)
    }

    private mutating func text(of object: JSONObject) -> String {
        guard object.literal("type") == "plain_text" else { return markup("text", of: object) }
        return SlackMarkup.literal(object.literal("text"), hasEmoji: object["emoji"] != .bool(false))
    }

    /// Rich text has no markup. The JSON reader limits the depth of the recursion.
    private mutating func richText(_ element: JSONObject) -> String {
        let children = element.objects("elements").map { richText($0) }
        switch element.literal("type") {
        case "link": return SlackMarkup.link(element.literal("text"), to: element.literal("url"))
        case "emoji": return EmojiShortcodes.replaced(in: ":\(element.literal("name")):")
        case "user":
            converter.mention(element.literal("user_id"))
            return "@" + element.literal("user_id")
        case "usergroup": return "@" + element.literal("usergroup_id")
        case "channel": return "#" + element.literal("channel_id")
        case "broadcast":
            converter.mentionEveryone()
            return "@" + element.literal("range")
        case "date": return element.literal("fallback")
        case "rich_text_quote": return "> " + children.joined()
        case "rich_text_preformatted": return "```\n\(children.joined())\n```"
        case "rich_text_list":
            let isOrdered = element.literal("style") == "ordered"
            return children.enumerated().map { (isOrdered ? "\($0 + 1). " : "• ") + $1 }.joined(
                separator: "\n")
        default: return Self.styled(element.literal("text"), element["style"]?.object) + children.joined()
        }
    }

    private static func styled(_ text: String, _ style: JSONObject?) -> String {
        let words = text.drop(while: \.isWhitespace)
        guard let style, let last = words.lastIndex(where: { !$0.isWhitespace }) else { return text }
        var inner = String(words[...last])
        for (name, marker) in [("code", "`"), ("strike", "~"), ("italic", "_"), ("bold", "*")]
        where style[name] == .bool(true) && !inner.contains(marker) && !inner.contains("\n") {
            if name == "code" || MarkdownEmphasis.canEmphasize(inner) { inner = marker + inner + marker }
        }
        return String(text[..<words.startIndex]) + inner + words[last...].dropFirst()
    }
}

extension JSONValue {
    fileprivate var object: JSONObject? { if case .object(let object) = self { object } else { nil } }
    fileprivate var elements: [JSONValue] { if case .array(let elements) = self { elements } else { [] } }

    /// Senders often put numbers, lists and objects where Slack documents strings.
    fileprivate var literal: String {
        switch self {
        case .string(let text): text
        case .integer(let number): String(number)
        case .number(let number): String(number)
        case .bool(let flag): String(flag)
        case .array(let elements): elements.map(\.literal).joined(separator: ", ")
        case .object(let object):
            object.members.map { "\($0.name): \($0.value.literal)" }.joined(separator: ", ")
        case .null: ""
        }
    }
}

extension JSONObject {
    fileprivate func literal(_ name: String) -> String { self[name]?.literal ?? "" }

    fileprivate func objects(_ name: String) -> [JSONObject] {
        self[name]?.elements.compactMap(\.object) ?? []
    }
}

extension [String] {
    fileprivate var nonBlank: [String] {
        filter { $0.unicodeScalars.contains { !$0.properties.isWhitespace } }
    }
}
