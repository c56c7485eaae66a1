import NIOCore

extension FrameText {
    /// A `send` of text, or of `files` that were uploaded; `timestamp` is the device's, in milliseconds since 1970.
    static func send(
        to recipient: Recipient, text: String, files: [String] = [], clientMessageID: String,
        ref: String? = nil, timestamp: Int64
    ) -> ByteBuffer {
        var out = ByteBufferAllocator().buffer(capacity: text.utf8.count + 224)
        out.writeStaticString(#"{"type":"send","#)
        if let ref { out.writeMember("\"ref\":", ref) }
        out.writeMember("\"client_message_id\":", clientMessageID)
        switch recipient {
        case .user(let user):
            out.writeMember("\"recipient_id\":", user)
            out.writeStaticString(#""recipient_type":"user","#)
        case .group(let group):
            out.writeMember("\"recipient_id\":", group)
            out.writeStaticString(#""recipient_type":"group","#)
        }
        out.writeStaticString(#""timestamp":"#)
        out.writeDecimal(timestamp)
        if files.isEmpty {
            out.writeStaticString(#","message_type":"text","content":"#)
        } else {
            out.writeStaticString(#","media":"#)
            out.writeTexts(files)
            out.writeStaticString(#","message_type":"file","content":"#)
        }
        out.writeJSONString(text)
        out.writeStaticString("}")
        return out
    }

    /// Marks a `send` that must not overtake the unanswered ones before it (guarantee G5).
    static func following(_ frame: ByteBuffer) -> ByteBuffer {
        guard frame.readableBytesView.last == UInt8(ascii: "}") else { return frame }
        var out = frame
        out.moveWriterIndex(to: out.writerIndex - 1)
        out.writeStaticString(#","follows":true}"#)
        return out
    }
}
