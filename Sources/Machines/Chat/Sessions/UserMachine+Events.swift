import Model
import Vocabulary

extension UserMachine {
    /// An event that does not change positions, for the live sessions of one device or of all.
    package func tell(_ event: SessionPush.Event, on device: DeviceID?) -> [LivePush] {
        sessions.filter { device == nil || $0.device == device }.map { session in
            LivePush(
                node: session.key.node,
                addressee: SessionPush.Addressee(session: session.key.number, position: .start),
                event: event, place: 0)
        }
    }

    /// Somebody is typing. Only sessions in the foreground are told.
    package func typing(_ request: TypingRequest) -> [LivePush] {
        sessions.filter(\.foreground).map { session in
            LivePush(
                node: session.key.node,
                addressee: SessionPush.Addressee(session: session.key.number, position: .start),
                event: .typing(request), place: 0)
        }
    }
}
