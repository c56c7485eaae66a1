import Codec
import Model
import Vocabulary

extension StateTransaction {
    mutating func apply(_ mark: LastSeenMark) {
        guard var record = user(mark.user), record.erased == nil, mark.at > record.lastSeen ?? .zero else {
            return
        }
        record.lastSeen = mark.at
        put(mark.user, record)
    }
}
