import Hummingbird

/// One step of `martlet media move`, which takes a few seconds unless a file is large.
package struct MediaMoveStep: Codable, Hashable, Sendable {
    /// Where the next step begins; `nil` at the end.
    package var nextCursor: String?
    package var partitionsDone = 0
    package var partitions = 0
    package var moved = 0
    package var bytes = 0
    /// Uploads in progress, which finish where they began.
    package var unfinished = 0
    /// The IDs of files of which a chunk is missing or unreachable.
    package var failed: [String] = []
    /// Where this node stores new files: `s3` or `local`.
    package var uploads = ""

    package init() {}

    private enum CodingKeys: String, CodingKey {
        case partitions, moved, bytes, unfinished, failed, uploads
        case nextCursor = "next_cursor"
        case partitionsDone = "partitions_done"
    }
}

package protocol MediaSource: Sendable {
    func moveFiles(toBucket: Bool, from cursor: String?) async throws(AdminRefusal) -> MediaMoveStep
}

extension AdminRoutes {
    func addMedia(to router: Router<AdminContext>) {
        guard let media = source as? any MediaSource else { return }
        router.post("/media/move") { request, _ in
            let query = request.uri.queryParameters
            guard let target = query["to"], target == "s3" || target == "local" else {
                throw AdminRefusal.invalid("to must be 's3' or 'local'")
            }
            return AdminAnswer.json(
                try await media.moveFiles(toBucket: target == "s3", from: query["cursor"].map { String($0) }))
        }
    }
}
