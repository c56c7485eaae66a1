// Compiling this file measures a machine's speed, and so defines the unit of costs.txt. Never change it.

public struct Entry: Codable, Hashable {
    public var index: UInt64
    public var author: String
    public var text: String?
    public var tags: [String: Int]
}

public enum Command: Codable, Hashable {
    case append(Entry)
    case remove(index: UInt64, reason: String)
    case replace([Entry], from: UInt64)
}

public actor Journal {
    private var entries: [UInt64: Entry] = [:]

    public func apply(_ commands: [Command]) async -> [String: [Entry]] {
        for command in Set(commands) {
            switch command {
            case .append(let entry): entries[entry.index] = entry
            case .remove(let index, _): entries[index] = nil
            case .replace(let new, let first):
                entries = entries.filter { $0.key < first }.merging(new.map { ($0.index, $0) }) { $1 }
            }
            await Task.yield()
        }
        return Dictionary(grouping: entries.values.sorted { $0.index < $1.index }, by: \.author)
    }
}
