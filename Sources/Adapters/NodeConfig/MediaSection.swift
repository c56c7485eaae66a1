/// The bucket for uploaded files.
package struct MediaSection: Hashable, Sendable {
    package var bucket: BucketSettings
    /// False keeps new files on the disks, while those in the bucket remain readable.
    package var takesUploads: Bool
    /// Disk space for chunks that were recently read or written.
    package var cacheBytes: Int

    static let keys = [
        "endpoint", "bucket", "region", "credentials_file", "profile", "addressing", "ca_file", "uploads",
        "cache_bytes",
    ].map { "media.s3.\($0)" }

    /// `nil` if `media.s3.bucket` is not set.
    init?(from reader: inout ConfigurationReader) {
        let isWanted = Self.keys.contains { reader.text($0) != nil }
        guard let name = reader.text("media.s3.bucket") else {
            if isWanted { reader.refuse("media.s3.bucket", "is required with the other keys of media.s3") }
            return nil
        }
        if !BucketSettings.isName(name) {
            reader.refuse("media.s3.bucket", "'\(name)' is not \(BucketSettings.nameSyntax)")
        }
        let region = reader.text("media.s3.region") ?? BucketSettings.defaultRegion
        if !BucketSettings.isRegion(region) {
            reader.refuse("media.s3.region", "'\(region)' is not the name of a region")
        }
        guard let file = reader.path("media.s3.credentials_file") else {
            reader.refuse(
                "media.s3.credentials_file", "is required: a file in the format of ~/.aws/credentials")
            return nil
        }
        bucket = BucketSettings(
            endpoint: Self.endpoint(&reader, bucket: name), name: name, region: region,
            credentials: .file(path: file, profile: reader.text("media.s3.profile") ?? "default"))
        bucket.addressing = reader.choice("media.s3.addressing") ?? .auto
        bucket.caFile = reader.path("media.s3.ca_file")
        takesUploads = reader.flag("media.s3.uploads") ?? true
        cacheBytes = reader.number("media.s3.cache_bytes", in: 0...1 << 40) ?? 1 << 30
    }

    private static func endpoint(_ reader: inout ConfigurationReader, bucket: String) -> String? {
        guard let text = reader.text("media.s3.endpoint") else { return nil }
        // The error does not quote the URL, which may contain a password.
        guard let endpoint = BucketSettings.endpoint(text), let url = WebAddress(endpoint) else {
            reader.refuse("media.s3.endpoint", "is not \(BucketSettings.endpointSyntax)")
            return nil
        }
        if let problem = BucketSettings.problem(ofEndpoint: endpoint, bucket: bucket) {
            reader.refuse("media.s3.endpoint", problem)
        }
        if !url.isEncrypted, !url.server.isLoopback, reader.flag("insecure") != true {
            reader.refuse(
                "media.s3.endpoint",
                "must use https, or anyone on the network could read the files; insecure: true allows http")
        }
        return endpoint
    }
}
