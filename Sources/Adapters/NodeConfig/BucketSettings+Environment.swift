import Foundation

extension BucketSettings {
    /// Reads the `AWS_*` variables, and the files that AWS's own tools read.
    package init(name: String, environment: [String: String]) throws(FileFailure) {
        let variables = environment.filter { !$0.value.isEmpty }
        let home = (variables["HOME"] ?? NSHomeDirectory()) + "/.aws"
        let profile = variables["AWS_PROFILE"] ?? "default"
        let configFile = variables["AWS_CONFIG_FILE"] ?? home + "/config"
        let config = (try? ProfileFile(path: configFile))?[profile]?.filter { !$0.value.isEmpty } ?? [:]

        let region =
            variables["AWS_REGION"] ?? variables["AWS_DEFAULT_REGION"] ?? config["region"]
            ?? Self.defaultRegion
        guard Self.isRegion(region) else {
            throw FileFailure(description: "AWS_REGION is not the name of a region")
        }
        let url = variables["AWS_ENDPOINT_URL_S3"] ?? variables["AWS_ENDPOINT_URL"] ?? config["endpoint_url"]
        let endpoint = url.flatMap(Self.endpoint)
        guard url == nil || endpoint != nil else {
            throw FileFailure(description: "AWS_ENDPOINT_URL is not \(Self.endpointSyntax)")
        }
        let files = [variables["AWS_SHARED_CREDENTIALS_FILE"] ?? home + "/credentials", configFile]
        self.init(
            endpoint: endpoint, name: name, region: region,
            credentials: try Self.credentials(variables, files: files, profile: profile))
        addressing = config["addressing_style"].flatMap(Addressing.init) ?? .auto
        caFile = (variables["AWS_CA_BUNDLE"] ?? config["ca_bundle"]).map(Self.absolute)
    }

    private static func credentials(
        _ variables: [String: String], files: [String], profile: String
    ) throws(FileFailure) -> CredentialSource {
        let (key, secret) = (variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"])
        if key != nil || secret != nil {
            guard
                let fixed = BucketCredentials(
                    accessKey: key, secretKey: secret, sessionToken: variables["AWS_SESSION_TOKEN"])
            else {
                throw FileFailure(
                    description:
                        "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must both be set, without white space")
            }
            return .fixed(fixed)
        }
        var reasons: [String] = []
        for path in files.map(absolute) {
            do throws(FileFailure) {
                _ = try BucketCredentials(file: path, profile: profile)
                return .file(path: path, profile: profile)
            } catch {
                reasons.append("\(path): \(error)")
            }
        }
        throw FileFailure(
            description:
                "no credentials for the bucket (\(reasons[0])); set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
        )
    }

    /// A node that finishes a restore may have another working directory.
    package static func absolute(_ path: String) -> String {
        let path = path.hasPrefix("~/") ? NSHomeDirectory() + path.dropFirst() : path
        return path.hasPrefix("/") ? path : FileManager.default.currentDirectoryPath + "/" + path
    }
}
