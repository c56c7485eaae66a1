/// Why an operation failed. The texts are for logs and hold no secret.
package enum MLSError: Error, Equatable, Sendable {
    /// The bytes are not an encoding of what was expected.
    case malformed(String)
    /// A version, suite or feature that this implementation lacks.
    case unsupported(String)
    /// A validity rule of RFC 9420 is broken.
    case invalid(String)
    case limitExceeded(String)
    case badSignature
    case decryptionFailed
    case wrongGroup
    case wrongEpoch
    /// The message's key was used before, or is too old to have been kept.
    case keyDeleted
    /// A member cannot process its own commit. It adopts the state that it got when it made the commit.
    case ownCommit
    /// The welcome does not name the key package.
    case notWelcomed
    /// The member was removed, or a ReInit ended the group.
    case groupEnded
}

func require(_ condition: Bool, _ error: @autoclosure () -> MLSError) throws {
    if !condition { throw error() }
}
