import Foundation
import NodeConfig
import ObjectStorage

/// The doctor's check of the bucket for files: it tries every request that a node makes.
enum BucketCheck {
    static func finding(_ settings: BucketSettings) async -> Finding {
        do {
            let time = try await ContinuousClock().measure {
                try await probe(Bucket(settings, patience: .short))
            }
            let milliseconds = Int(time / .milliseconds(1))
            return .ok(
                "bucket",
                "\(settings.name) stored, read, copied, listed and deleted an object in \(milliseconds) ms")
        } catch {
            return .failed(
                "bucket", "\(error)",
                "Check media.s3. The credentials need s3:PutObject, s3:GetObject, s3:DeleteObject and s3:ListBucket."
            )
        }
    }

    private static func probe(_ bucket: Bucket) async throws {
        let folder = "doctor/\(UUID().uuidString)/"
        let (first, second, bytes) = (folder + "1", folder + "2", Array(folder.utf8))
        try await bucket.put(first, bytes)
        var failure: (any Error)?
        do {
            try require(await bucket.copy(first, to: second), "copied")
            try require(await bucket.get(second, bytesMax: bytes.count) == bytes, "read back")
            try require(await bucket.objects(folder).map(\.key) == [first, second], "listed")
        } catch {
            failure = error
        }
        for key in [first, second] { try await bucket.delete(key) }
        if let failure { throw failure }
        try require(await bucket.get(first, bytesMax: bytes.count) == nil, "deleted")
    }

    private static func require(_ isRight: Bool, _ verb: String) throws {
        if !isRight { throw BucketFailure(.invalid, "a test object could not be \(verb)") }
    }
}
