import Foundation

/// How much memory a node uses to avoid reads from its disk.
package struct CacheSizes: Hashable, Sendable {
    /// The state store's block cache, which also holds the Bloom filters for client message IDs.
    package var cacheBytes: Int

    /// The defaults are a small share, because the kernel's page cache holds the same blocks compressed.
    package init(memoryBytes: Int) {
        cacheBytes = min(max(memoryBytes / 100, min(memoryBytes / 6, 80 << 20)), 20 << 30)
    }

    /// The machine's memory, or the lowest limit among the process's control group and its parents.
    static func availableMemory(
        physical: Int = Int(clamping: ProcessInfo.processInfo.physicalMemory),
        read: (String) -> String? = { try? String(contentsOfFile: $0, encoding: .utf8) }
    ) -> Int {
        var limits = [physical]
        for line in (read("/proc/self/cgroup") ?? "").split(separator: "\n") {
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { continue }
            let isVersion2 = fields[1].isEmpty
            guard isVersion2 || fields[1].split(separator: ",").contains("memory") else { continue }
            let (root, file) =
                isVersion2
                ? ("/sys/fs/cgroup", "memory.max") : ("/sys/fs/cgroup/memory", "memory.limit_in_bytes")
            let groups = fields[2].split(separator: "/").map(String.init)
            for depth in 0...groups.count {
                let text = read(([root] + groups.prefix(depth) + [file]).joined(separator: "/"))
                if let limit = text.flatMap({ Int($0.trimmingCharacters(in: .whitespacesAndNewlines)) }) {
                    limits.append(limit)
                }
            }
        }
        return limits.min() ?? physical
    }
}

extension CacheSizes {
    init(from reader: inout ConfigurationReader) {
        self.init(memoryBytes: Self.availableMemory())
        cacheBytes = reader.number("limits.cache_bytes", in: 1 << 20...1 << 40) ?? cacheBytes
    }
}
