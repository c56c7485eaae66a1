import Vocabulary

/// An uploaded file, or one that is being uploaded, as its owner's partition stores it.
package struct MediaFile: Hashable, Sendable {
    package var id: MediaID
    package var owner: UserID
    /// The size of the complete file, and how many bytes have arrived: those are durable at `location`.
    package var size: Int
    package var received = 0
    /// The media type that the client gave, such as `image/png`.
    package var type: String
    package var name: String?
    /// The hash of the whole file, if the node that took the upload has seen all of it.
    package var hash: ChunkHash?
    package var use = Use.nothing
    /// When an unused file is removed. For a claimed file: when its conversation is asked whether the message exists.
    package var expires: Timestamp?
    package var location = FileLocation.disks

    package enum Use: Hashable, Sendable {
        case nothing
        case message(MediaMessage)
        /// The picture of its owner's profile.
        case profile
    }

    package init(id: MediaID, owner: UserID, size: Int, type: String, name: String?) {
        self.id = id
        self.owner = owner
        self.size = size
        self.type = type
        self.name = name
    }

    package var isComplete: Bool { received == size }
}

/// The message that a file belongs to. It is named by what is known before the message is stored; its sender is the
/// file's owner.
package struct MediaMessage: Hashable, Sendable {
    package var conversation: ConversationID
    package var clientMessageID: ClientMessageID
    /// The owner's partition counts its claims, so that the conversation can tell attempts to send apart.
    package var claim: UInt64
    /// The conversation has confirmed that the message exists.
    package var isConfirmed = false

    package init(conversation: ConversationID, clientMessageID: ClientMessageID, claim: UInt64) {
        self.conversation = conversation
        self.clientMessageID = clientMessageID
        self.claim = claim
    }
}

/// Determines the partition that an operation on files goes to.
package enum MediaPlace: Hashable, Sendable {
    /// The partition of the files' owner.
    case owner(UserID)
    case file(MediaID)
    /// The partition of a conversation whose messages contain the files.
    case conversation(ConversationID)
    case partition(PartitionID)
}

package enum FileRequest: Hashable, Sendable {
    case read(MediaQuery)
    case write(MediaChange)
}

package enum MediaQuery: Hashable, Sendable {
    /// A file, with some of its chunks from this one on.
    case find(MediaID, chunk: Int, limit: Int)
    /// Whether the user may see the message that contains the file.
    case isShown(MediaID, of: UserID, in: MediaMessage, to: UserID)
    /// A page of the files that every replica should have, ordered by id.
    case inventory(after: MediaID?)
    /// What the leader must ask or tell other partitions. The answer also shows whether the inventory has changed.
    case errands
    /// The conversations in which a page of the user's files carries an import. It does not raise the feature level, so its
    /// sender checks that every node supports `Feature.release5`.
    case imports(of: UserID, after: MediaID?)
    /// A page of the partition's files, wherever they are, ordered by id.
    case stored(after: MediaID?)
    /// Some of the objects that are queued for a cleanup.
    case cleanups
}

package enum MediaChange: Hashable, Sendable {
    // On the owner's partition.
    case begin(MediaBeginning)
    case append(MediaAppend)
    /// Counts bytes that are on disks in vain: a chunk that an upload has to write again, or a part that was refused.
    /// They go when the upload ends.
    case waste(MediaID, by: UserID, bytes: Int, bytesPerUser: Int)
    case remove(MediaID, by: UserID)
    /// Reserves files for a message before it is proposed.
    case claim([MediaID], by: UserID, for: MediaMessage)
    /// The conversation's answer to whether the message of a claim exists.
    case settle([MediaID], by: UserID, for: MediaMessage, isThere: Bool)
    /// The message that contained the files has been deleted.
    case release([MediaID])
    /// Removes files that were unused for too long. A request without ids means all of them.
    case expire([MediaID])
    /// The file's bytes are durable at the location that follows this one. Does nothing if the file is elsewhere by now.
    case advance(MediaID, from: FileLocation)
    /// Queues objects for a cleanup, and ensures that no move comes to rely on them. Those that a file uses stay.
    case discard([FileObjects])
    /// These cleanups are done.
    case cleaned([FileCleanup])

    // On the conversation's partition. Asks whether the message contains the file. If it does not, the message can no
    // longer be stored.
    case void(MediaID, MediaMessage, by: UserID)
    /// The owners' partitions have removed these files.
    case released([MediaID])
}

/// A new upload. The limits are part of the log entry, so that replicas with other settings apply it alike.
package struct MediaBeginning: Hashable, Sendable {
    package var owner: UserID
    /// Drawn at random for each upload, so that repeating the request does not create a second file.
    package var salt: UInt64
    package var size: Int
    package var type: String
    package var name: String?
    package var bytesPerUser: Int
    /// The tag of `MediaChange.begin` carries it.
    package var isInBucket = false

    package init(owner: UserID, salt: UInt64, size: Int, type: String, name: String?, bytesPerUser: Int) {
        self.owner = owner
        self.salt = salt
        self.size = size
        self.type = type
        self.name = name
        self.bytesPerUser = bytesPerUser
    }
}

/// Chunks that are durable at the file's location.
package struct MediaAppend: Hashable, Sendable {
    package var id: MediaID
    package var owner: UserID
    /// Where the upload stood before. The first new chunk replaces the last, incomplete one and contains its bytes.
    package var offset: Int
    package var chunks: [MediaChunk]
    /// The upload is complete, even if more bytes were announced.
    package var isEnd: Bool
    package var hash: ChunkHash?

    package init(
        id: MediaID, owner: UserID, offset: Int, chunks: [MediaChunk], isEnd: Bool = false,
        hash: ChunkHash? = nil
    ) {
        self.id = id
        self.owner = owner
        self.offset = offset
        self.chunks = chunks
        self.isEnd = isEnd
        self.hash = hash
    }
}

package enum MediaAnswer: Hashable, Sendable {
    case file(MediaFile, chunks: [MediaChunk])
    /// The answer to `claim`: its number.
    case claimed(UInt64)
    /// The answer to `isShown` and `void`.
    case isThere(Bool)
    case inventory(MediaInventory)
    case errands(MediaErrands)
    /// `next` is `nil` on the last page.
    case imports([ConversationID], next: MediaID?)
    case stored([StoredFile], hasMore: Bool)
    case cleanups([FileObjects])
}

/// A page of the files that every replica should have.
package struct MediaInventory: Hashable, Sendable {
    package struct Item: Hashable, Sendable {
        package var id: MediaID
        package var isComplete: Bool
        /// `image`, `video`, `audio`, `text`, `application` or `other`.
        package var kind: String
        package var chunks: [MediaChunk]

        package init(id: MediaID, isComplete: Bool, kind: String, chunks: [MediaChunk]) {
            self.id = id
            self.isComplete = isComplete
            self.kind = kind
            self.chunks = chunks
        }
    }
    /// Rises with every file that is added, extended or removed.
    package var revision: UInt64
    package var items: [Item]
    package var hasMore: Bool

    package init(revision: UInt64, items: [Item], hasMore: Bool) {
        self.revision = revision
        self.items = items
        self.hasMore = hasMore
    }
}

/// What the leader of a partition must ask or tell other partitions. Each is safe to repeat.
package struct MediaErrands: Hashable, Sendable {
    package struct Claim: Hashable, Sendable {
        package var file: MediaID
        package var owner: UserID
        package var message: MediaMessage

        package init(file: MediaID, owner: UserID, message: MediaMessage) {
            self.file = file
            self.owner = owner
            self.message = message
        }
    }
    /// Rises with every file that is added, extended or removed.
    package var revision: UInt64
    /// Files whose messages were deleted here. The partitions of their owners should remove them.
    package var releases: [MediaID]
    /// Claims that their conversation has not confirmed for a while.
    package var claims: [Claim]
    /// Some files were unused for too long.
    package var hasExpired: Bool

    /// There is nothing to do.
    package var isEmpty: Bool { releases.isEmpty && claims.isEmpty && !hasExpired }

    package init(revision: UInt64, releases: [MediaID], claims: [Claim], hasExpired: Bool) {
        self.revision = revision
        self.releases = releases
        self.claims = claims
        self.hasExpired = hasExpired
    }
}
