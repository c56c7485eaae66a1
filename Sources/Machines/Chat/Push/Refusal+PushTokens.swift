import Model
import Vocabulary

extension Refusal {
    static let pushTokenUnconfirmed = Refusal(
        .unavailable, "The partition that tracks this push token is not responding; register again.",
        retryAfterMilliseconds: 2_000)
}
