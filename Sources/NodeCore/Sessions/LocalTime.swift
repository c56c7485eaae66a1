import Foundation
import Model
import Vocabulary

extension QuietHours {
    /// Whether it is quiet time where the user lives. If the system does not know the time zone, it never is.
    func isOn(at time: Timestamp) -> Bool {
        guard let zone = TimeZone(identifier: timeZone) else { return false }
        let seconds = Double(time.milliseconds) / 1_000
        let offset = zone.secondsFromGMT(for: Date(timeIntervalSince1970: seconds))
        let minute = (Int(seconds.rounded(.down)) + offset) / 60 % 1_440
        return contains(minute: minute)
    }
}
