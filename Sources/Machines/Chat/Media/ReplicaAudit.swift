import Model
import Vocabulary

/// Compares the chunks on one node's disk with what the partition's leader says that replicas should have.
///
/// What is on the disk must be listed before the leader is asked. A file exists in the log before the first chunk of it
/// is on any disk, so a file that the leader does not know any more is gone for good, and its chunks can go. A file
/// that has moved to the bucket may come back, so the caller must not release one that it was told to hold meanwhile.
package struct ReplicaAudit: Sendable {
    package enum Order: Hashable, Sendable {
        /// Get the chunk from another replica.
        case fetch(MediaID, MediaChunk)
        /// Remove all of a file.
        case release(MediaID)
        /// Remove a chunk that was uploaded and took no part in the file after all.
        case trim(MediaID, ChunkHash)
    }

    /// Ascending.
    private var files: ArraySlice<MediaID>
    /// How far the pages have come.
    package private(set) var after: MediaID?

    /// - Parameter files: those that have chunks on this disk.
    package init(files: [MediaID]) { self.files = files.sorted()[...] }

    /// Takes the next page of the leader's inventory.
    ///
    /// - Parameter chunks: what the disk has of a file.
    package mutating func compare(_ page: MediaInventory, chunks: (MediaID) -> Set<ChunkHash>) -> [Order] {
        var orders: [Order] = []
        for item in page.items {
            while let file = files.first, file < item.id { orders.append(.release(files.removeFirst())) }
            if files.first == item.id { files.removeFirst() }
            let here = chunks(item.id)
            if item.isComplete, item.chunks.isEmpty {
                if !here.isEmpty { orders.append(.release(item.id)) }
                continue
            }
            let wanted = Set(item.chunks.map(\.hash))
            for chunk in item.chunks where !here.contains(chunk.hash) {
                orders.append(.fetch(item.id, chunk))
            }
            // Those of an upload that goes on may be recorded yet.
            if item.isComplete {
                orders += here.subtracting(wanted).sorted().map { .trim(item.id, $0) }
            }
        }
        after = page.items.last?.id ?? after
        if !page.hasMore {
            orders += files.map { .release($0) }
            files = []
        }
        return orders
    }
}
