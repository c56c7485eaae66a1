import Codec
import Model
import Vocabulary

/// The body of an outgoing event, in the layout that Standard Webhooks recommends.
package enum EventBody {
    /// `data` is the frame that a member's WebSocket gets for the event.
    ///
    /// - Parameter date: the event's timestamp in ISO 8601.
    package static func json(_ event: OutgoingEvent, date: String) -> [UInt8] {
        var json = JSONWriter()
        json.beginObject()
        json.field("type", type(of: event))
        json.field("timestamp", date)
        let data =
            switch event {
            case .message(let message): ServerFrame.message(message)
            case .update(let update): ServerFrame.update(update)
            case .read(let status): ServerFrame.status(status)
            }
        return json.bytes + ",\"data\":".utf8 + data + "}".utf8
    }

    private static func type(of event: OutgoingEvent) -> String {
        guard case .message(let message) = event, message.type == .system else {
            return event.type.names.joined()
        }
        guard case .object(let content)? = try? JSONReader.parse(Array(message.content.utf8)),
            case .string(let name)? = content["event"]
        else { return "group.changed" }
        return "group.\(name)"
    }
}
