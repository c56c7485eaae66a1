import ArgumentParser
import Backup
import CommandKit
import Foundation

/// Names a backup.
struct BackupOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp(
            "A directory, or s3://BUCKET/PREFIX.",
            discussion:
                "A bucket is reached with the AWS_* variables, such as AWS_ENDPOINT_URL, or the files in ~/.aws."
        ),
        completion: .directory)
    var backup: String

    @Option(
        path: .file, help: "File with the backup's encryption key, at least 32 bytes. Required for a bucket.")
    var keyFile: String?

    func address() throws -> BackupAddress {
        try BackupAddress(backup, keyFile: keyFile, environment: ProcessInfo.processInfo.environment)
    }

    func open<Result>(for access: BackupAccess, _ body: (BackupFolder) async throws -> Result) async throws
        -> Result
    {
        try await BackupFolder.open(address(), for: access, body)
    }
}
