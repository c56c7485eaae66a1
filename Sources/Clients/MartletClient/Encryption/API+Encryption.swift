import EncryptionRules
import NIOCore
import NIOHTTP1

/// A page of a conversation's encryption log, with the conversation's state. None of it is verified.
struct LogPage: Sendable {
    struct Entry: Sendable {
        let position: Int
        let epoch: Epoch
        let message: [UInt8]
        let hasWelcome: Bool
        /// `nil` for an application message.
        let commit: ListedCommit?
    }

    let fields: JSON
    let isEncrypted: Bool
    let epoch: Epoch
    let position: Int
    let entries: [Entry]
    let hasMore: Bool

    init(_ json: JSON, after start: Int) throws {
        isEncrypted = try json.required("encrypted", \.flag)
        epoch = try Epoch(logged: json)
        position = try json.required("position", \.count)
        hasMore = try json.required("has_more", \.flag)
        var last = start
        entries = try json.required("entries", \.array).map { item in
            let (position, epoch) = try (item.required("position", \.count), Epoch(logged: item))
            guard position > last, item["kind"] == "commit" || item["kind"] == "application" else {
                throw MalformedJSON()
            }
            last = position
            return Entry(
                position: position, epoch: epoch, message: item["message"].bytes ?? [],
                hasWelcome: item["welcome"] == true,
                commit: item["kind"] == "commit"
                    ? ListedCommit(
                        ending: epoch, afterSeq: item["after_seq"].count ?? 0, proofs: item["proofs"].text)
                    : nil)
        }
        guard !hasMore || !entries.isEmpty else { throw MalformedJSON() }
        var fields = json
        fields["entries"] = .null
        self.fields = fields
    }

    func view(peer: String?) -> GroupView {
        GroupView(
            epoch: epoch, isActive: fields["active"] == true, lastSeq: fields["last_seq"].count ?? 0,
            goneUpTo: fields["gone_up_to"].count ?? 0,
            memberIDs: peer.map { [$0] } ?? fields["member_ids"].array?.compactMap(\.exactText) ?? [])
    }
}

/// The REST routes for encryption. A proxy's or malformed response is an outage, and never "not found".
extension API {
    private static let commitsMax = 200_000

    func json<Value>(
        _ method: HTTPMethod, _ path: APIPath, query: APIRequest.Query = [:], body: JSON? = nil,
        read: (JSON) throws -> Value?
    ) async throws -> Value {
        var request = APIRequest(method, path, query: query)
        if let body {
            request.headers.add(name: "Content-Type", value: "application/json")
            request.body = ByteBuffer(bytes: body.canonical)
        }
        let response = try await call(request)
        guard let json = response.status == 204 ? [:] : JSON(parsing: Array(response.body.readableBytesView)),
            let value = try? read(json)
        else { throw ClientError.unexpectedResponse }
        return value
    }

    func limit(_ limit: ContentRules.Limit, for size: Int) async throws -> Int {
        try await transport.limits.limit(limit, for: size, via: transport)
    }

    @discardableResult
    func send(_ method: HTTPMethod, _ path: APIPath, _ body: JSON) async throws -> JSON {
        try await json(method, path, body: body) { $0 }
    }

    func log(of id: String, after position: Int?, withMembers: Bool = false) async throws -> LogPage {
        try await json(
            .GET, "/v1/conversations/\(id)/encryption",
            query: ["after": position, "members": withMembers ? 1 : nil]
        ) { try LogPage($0, after: position ?? 0) }
    }

    /// All commits with proofs, and the end of the log at that time.
    func commits(of id: String) async throws -> (entries: [LogPage.Entry], end: Int) {
        var entries: [LogPage.Entry] = []
        while entries.count < Self.commitsMax {
            let start = entries.last?.position ?? 0
            let page = try await json(
                .GET, "/v1/conversations/\(id)/encryption/proofs", query: ["after": start]
            ) {
                try LogPage($0, after: start)
            }
            entries += page.entries
            if !page.hasMore { return (entries, page.position) }
        }
        throw ClientError.unexpectedResponse
    }

    /// A welcome or the group info; `nil` if the server says that it has none.
    func publication(_ kind: String, of id: String, position: Int? = nil) async throws -> (
        message: [UInt8], position: Int
    )? {
        do {
            return try await json(
                .GET, "/v1/conversations/\(id)/encryption/\(kind)", query: ["position": position]
            ) {
                try ($0.required("message", \.bytes), $0.required("position", \.count))
            }
        } catch let error as ClientError where error.refusal?.code == "not_found" {
            return nil
        }
    }

    /// The user's keys and devices; `nil` if the response omits the user.
    func listing(of user: String) async throws -> JSON? {
        try await json(.POST, "/v1/encryption/devices", body: ["user_ids": [JSON(user)]]) {
            $0["users"].array
        }
        .first { $0["user_id"] == JSON(user) }
    }

    func claimPackages(of devices: [DeviceProof]) async throws -> [DeviceProof: [UInt8]] {
        let names = devices.map {
            ["user_id": $0.json["user_id"], "device_id": $0.json["device_id"]] as JSON
        }
        let claimed = try await json(.POST, "/v1/encryption/key-packages", body: ["devices": .array(names)]) {
            $0["key_packages"].array
        }
        return devices.reduce(into: [:]) { packages, device in
            packages[device] =
                claimed.first {
                    $0["user_id"].exactText == device.userID && $0["device_id"].exactText == device.deviceID
                }?["key_package"].bytes
        }
    }

    func archived(_ ids: [String]) async throws -> [ArchiveRecord] {
        var records: [ArchiveRecord] = []
        for batch in ids.batches(of: ArchiveRecord.batchSize) {
            records += try await json(
                .POST, "/v1/users/me/archive/lookup", body: ["ids": JSON(exact: Array(batch))]
            ) {
                $0["records"].list(limit: ArchiveRecord.batchSize, of: ArchiveRecord.init(json:))
            }
        }
        return records
    }

    /// Returns false if the archive is full.
    @discardableResult
    func archive(_ record: ArchiveRecord) async throws -> Bool {
        do {
            try await send(.POST, "/v1/users/me/archive", ["records": [record.json]])
            return true
        } catch let error as ClientError where error.refusal?.code == "storage_full" {
            return false
        }
    }

    /// Uploads message keys, and returns the existing records that prevented a write.
    func archive(keys records: [ArchiveRecord]) async throws -> [ArchiveRecord] {
        var kept: [ArchiveRecord] = []
        for batch in records.batches(of: ArchiveRecord.batchSize) {
            kept += try await json(
                .POST, "/v1/users/me/archive", body: ["bulk": true, "records": .array(batch.map(\.json))]
            ) {
                $0["records"].list(limit: ArchiveRecord.batchSize, of: ArchiveRecord.init(json:))
            }
        }
        return kept
    }

    func delete(_ ids: [String], from collection: String) async throws {
        for batch in ids.batches(of: ArchiveRecord.batchSize) {
            try await send(.POST, "/v1/users/me/\(collection)/delete", ["ids": JSON(exact: Array(batch))])
        }
    }

    /// The messages around a seq or an ID, oldest first, as the server sent them and without verification.
    func messages(of id: String, around place: String, limit: Int = 100) -> Paged<Message> {
        paged("messages") { cursor in
            APIRequest(
                .GET, "/v1/conversations/\(id)/messages",
                query: [
                    "order": "asc", "limit": limit, "cursor": cursor, "around": cursor == nil ? place : nil,
                ])
        }
    }
}
