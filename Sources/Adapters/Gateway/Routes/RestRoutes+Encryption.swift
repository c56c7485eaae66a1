import ClientProtocol
import GatewayCore
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Model
import Requests
import Vocabulary

/// The delivery service of end-to-end encryption. It stores and orders MLS messages without reading them.
extension RestRoutes {
    func addEncryption(to router: Router<RestContext>) {
        addEncryptionLog(to: router)
        addEncryptionKeys(to: router)
        addKeyNotes(to: router)
        router.post("/v1/users/me/archive") { request, context in
            let body = try context.object()
            let (writes, isBulk) = try (body.archiveWrites(), body.optionalBool("bulk") == true)
            let user = try await context.chargedUser(request, more: writes.count / 4)
            let max =
                EncryptionLimits.archiveRecordsMax + (isBulk ? 0 : EncryptionLimits.archiveRecordsReserved)
            let kept = try await context.cluster.request(.writeArchive(writes, of: user, recordsMax: max))
            guard isBulk else { return Response(status: .noContent) }
            return Response.json(.ok, RestResponse.archiveRecords(kept))
        }
        router.post("/v1/users/me/archive/lookup") { request, context in
            let ids = try context.object().archiveIDs()
            let user = try await context.chargedUser(request, more: ids.count / 10)
            let records = try await context.cluster.request(.archiveRecords(ids, of: user))
            return Response.json(.ok, RestResponse.archiveRecords(records))
        }
        router.post("/v1/users/me/archive/delete") { request, context in
            let ids = try context.object().archiveIDs()
            let user = try await context.chargedUser(request, more: ids.count / 4)
            try await context.cluster.perform(.encryption(.write(.deleteFromArchive(user, ids: ids))))
            return Response(status: .noContent)
        }
    }

    private func addEncryptionLog(to router: Router<RestContext>) {
        router.get("/v1/conversations/:id/encryption") { request, context in
            let (id, after): (ConversationID, UInt64?) = try (
                context.identity("id"), request.position("after")
            )
            let withMembers = try request.flag("members")
            let user = try await context.chargedUser(request, more: withMembers ? 4 : 0)
            let page = try await context.cluster.request(
                .encryptionLog(of: id, after: after, withMembers: withMembers, for: user))
            return Response.json(.ok, RestResponse.encryptionPage(page))
        }
        router.get("/v1/conversations/:id/encryption/proofs") { request, context in
            let (id, after): (ConversationID, UInt64?) = try (
                context.identity("id"), request.position("after")
            )
            let user = try await context.chargedUser(request, more: 4)
            let page = try await context.cluster.request(.proofs(of: id, after: after ?? 0, for: user))
            return Response.json(.ok, RestResponse.encryptionPage(page))
        }
        router.get("/v1/conversations/:id/encryption/welcome") { request, context in
            let id: ConversationID = try context.identity("id")
            guard let position = try request.position("position") else {
                throw Refusal(
                    .missingField, "position is missing", details: [.init("field", .text("position"))])
            }
            let user = try await context.chargedUser(request, more: 4)
            let welcome = try await context.cluster.request(.welcome(to: id, at: position, for: user))
            return Response.json(.ok, RestResponse.handshake(welcome.message, position: welcome.position))
        }
        router.get("/v1/conversations/:id/encryption/group-info") { request, context in
            let id: ConversationID = try context.identity("id")
            let user = try await context.chargedUser(request, more: 4)
            let info = try await context.cluster.request(.groupInfo(of: id, for: user))
            return Response.json(.ok, RestResponse.handshake(info.message, position: info.position))
        }
        router.post("/v1/conversations/:id/encryption/commits") { request, context in
            let id: ConversationID = try context.identity("id")
            let user = try await context.chargedUser(request, more: 10)
            var commit = try context.object().commit(in: id, by: user)
            commit.isByDefault = commit.epoch == 0 && services.description.encryptsByDefault
            if let peer = commit.peer, try await context.cluster.request(.keyListing(of: peer)) == nil {
                throw Refusal(.recipientUnknown, "peer_id is not an existing user")
            }
            let position = try await context.cluster.request(.commit(commit))
            return Response.json(.ok, RestResponse.committed(at: position))
        }
        router.get("/v1/messages/:id/conversation") { request, context in
            let message: MessageID = try context.identity("id")
            let user = try await context.chargedUser(request)
            let id = try await context.cluster.request(.conversation(of: message, for: user))
            return Response.json(.ok, RestResponse.conversationID(id))
        }
    }

    private func addEncryptionKeys(to router: Router<RestContext>) {
        router.put("/v1/users/me/account-key") { request, context in
            let (key, replaced) = try context.object().accountKey()
            if replaced != nil { try context.authorizeForAllDevices() }
            let user = try await context.chargedUser(request, more: 10)
            let keys = try await context.cluster.request(.setAccountKey(key, of: user, replacing: replaced))
            return Response.json(.ok, RestResponse.ownKeys(keys))
        }
        router.put("/v1/users/me/devices/:id/key-packages") { request, context in
            let device = try context.device("id")
            try context.authorize(device)
            let body = try context.object()
            var upload = try body.keyPackageUpload()
            upload.isLasting = try body.optionalBool("lasting") ?? false
            let user = try await context.chargedUser(request, more: 10)
            let keys = try await context.cluster.request(.publish(upload, for: device, of: user))
            return Response.json(.ok, RestResponse.ownKeys(keys))
        }
        router.put("/v1/users/me/standby") { request, context in
            var upload = try context.object().keyPackageUpload()
            upload.isLasting = true
            let user = try await context.chargedUser(request, more: 10)
            let keys = try await context.cluster.request(.publish(upload, for: .standby, of: user))
            return Response.json(.ok, RestResponse.ownKeys(keys))
        }
        router.post("/v1/encryption/devices") { request, context in
            let users = try context.object().listedUsers()
            let viewer = try await context.chargedUser(request, more: users.count / 2)
            let cluster = context.cluster
            // A partial response would omit recipients, so one failed lookup fails the request.
            let listings = try await users.concurrentMap { try await cluster.request(.keyListing(of: $0)) }
                .compactMap(\.self)
            return Response.json(.ok, RestResponse.keyListings(listings, for: viewer))
        }
        router.post("/v1/encryption/key-packages") { request, context in
            let claims = try context.object().claimedDevices()
            let person = try await context.chargedUser(request, more: claims.count)
            let (cluster, limited) = (context.cluster, context.caller.isServer ? nil : person)
            let packages = try await claims.keys.sorted().concurrentMap { user in
                let packages = try await cluster.request(
                    .claimPackages(of: user, claims[user] ?? [], by: limited))
                return packages.map { (user, $0) }
            }.flatMap(\.self)
            return Response.json(.ok, RestResponse.keyPackages(packages))
        }
    }
}

extension Request {
    fileprivate func position(_ name: String) throws(Refusal) -> UInt64? {
        guard let text = uri.queryParameters[name[...]] else { return nil }
        guard let position = UInt64(text), position <= 1 << 53 else {
            throw Refusal(
                .invalidRequest, "\(name) must be a position in the encryption log",
                details: [.init("field", .text(name))])
        }
        return position
    }
}
