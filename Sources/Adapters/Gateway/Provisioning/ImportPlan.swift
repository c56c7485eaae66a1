import Codec
import Model
import Vocabulary

/// What an import changes. Each step can be repeated, so the next run completes one that was interrupted.
struct ImportPlan: Sendable {
    struct Person: Sendable {
        /// The raw value is the word in the response.
        enum State: String, Sendable {
            case new
            /// Has not signed in yet.
            case waiting
            /// Has not signed in, and gets a new link because the last one is over.
            case renewed
            case active, suspended
        }

        var row: ImportRow
        var user: UserID
        var state: State
        /// `nil` if there is no link to show.
        var link: (secret: WelcomeLink, expires: Timestamp)?
        /// A sync has suspended the person, who is listed again.
        var returns = false
        /// What earlier imports have stored, and what this one stores.
        var listing: ImportListing?
        var nextListing: ImportListing?
        /// The groups of the row.
        var listed: [ImportListing.Group] = []
        var lacksUsername = false
        var problem: String?

        var getsLink: Bool { state == .new || state == .renewed }
    }

    struct Group: Sendable {
        var id: ConversationID
        var name: String
        /// The first line that needs the group.
        var line: Int
        var isNew: Bool
        /// No row names it: it adds every new person.
        var isOptional = false
        var isEncrypted = false
        /// Of an existing group. Any member can create a group of any name.
        var creator: UserID?
        /// Those to add. The first one owns a new group.
        var members: [UserID] = []
        /// Those whom a sync has taken out, and who are listed again.
        var returning: [UserID] = []
    }

    var people: [Person]
    var groups: [Group]
    /// `nil` unless this is a sync.
    var departures: ImportDepartures?

    func carryOut(_ cluster: RestCluster, usernames: Usernames, audit: AuditEntry) async throws {
        do {
            _ = try await people.concurrentMap { person -> Bool in
                if person.returns {
                    let entry = audit.step("user.unsuspend", person.user.text, "listed in the import again")
                    _ = try await cluster.perform(.admin(.write(.unsuspend(person.user), entry)))
                }
                if person.getsLink, let link = person.link {
                    let change = ProvisionChange.createPerson(
                        person.user, ProfileChange(name: person.row.name).indexed,
                        WelcomeOffer(digest: link.secret.digest, expires: link.expires))
                    let entry = audit.step(
                        "user.import", person.user.text, person.state == .renewed ? "new link" : "")
                    _ = try await cluster.perform(.provision(change, audit: entry))
                }
                if person.lacksUsername { try await usernames.set(person.row.username, for: person.user) }
                return true
            }
            _ = try await groups.concurrentMap { group -> Bool in
                try await Self.fill(group, cluster, audit)
                return true
            }
            try await departures?.carryOut(cluster, audit: audit)
            // Last, so that the next run still knows which groups an interrupted one has to follow.
            _ = try await people.concurrentMap { person -> Bool in
                guard let next = person.nextListing, next != person.listing else { return false }
                // These entries tell a sync who has been imported.
                let entry =
                    person.listing == nil && !person.getsLink
                    ? audit.step("user.import", person.user.text, "existing account") : nil
                _ = try await cluster.perform(.provision(.setListing(person.user, next), audit: entry))
                return true
            }
        } catch var refusal as Refusal {
            refusal.message = "the import was interrupted; run it again to complete it: " + refusal.message
            throw refusal
        }
    }

    private static func fill(_ group: Group, _ cluster: RestCluster, _ audit: AuditEntry) async throws {
        var members = group.members
        if group.isNew, !members.isEmpty {
            let owner = members.removeFirst()
            let change = ProvisionChange.createGroup(group.id, name: group.name, owner: owner)
            let entry = audit.step("group.create", group.id.description, owner.text)
            _ = try await cluster.perform(.provision(change, audit: entry))
        }
        for (users, readmits) in [(members, false), (group.returning, true)] where !users.isEmpty {
            let change = ProvisionChange.addMembers(
                group.id, users, readmits: readmits, membersMax: cluster.services.limits.groupMembersMax)
            let entry = audit.step("group.add_members", group.id.description, "\(users.count) by import")
            _ = try await cluster.perform(.provision(change, audit: entry))
        }
    }

    /// A dry run shows no links, and no IDs of what does not exist yet.
    func json(base: String, isDryRun: Bool) -> [UInt8] {
        var json = JSONWriter()
        json.beginObject()
        json.field("dry_run", isDryRun)
        json.key("people")
        json.beginArray()
        for person in people {
            json.beginObject()
            json.field("line", person.row.line)
            json.field("name", person.row.name)
            if let username = person.row.username { json.field("username", username.text) }
            if let email = person.row.email { json.field("email", email) }
            if !isDryRun || person.state != .new { json.field("user_id", person.user) }
            json.field("status", person.state.rawValue)
            if person.returns { json.field("unsuspended", true) }
            if !isDryRun, let link = person.link {
                json.field("url", link.secret.url(base: base))
                json.field("expires_at", link.expires)
            }
            json.endObject()
        }
        json.endArray()
        json.key("groups")
        json.beginArray()
        for group in groups {
            json.beginObject()
            if !isDryRun || !group.isNew { json.field("group_id", group.id) }
            json.field("name", group.name)
            json.field("new", group.isNew)
            if let creator = group.creator { json.field("created_by", creator) }
            json.field("added", group.members.count + group.returning.count)
            json.field("encrypted", group.isEncrypted)
            json.endObject()
        }
        json.endArray()
        departures?.write(into: &json)
        json.endObject()
        return json.bytes
    }
}
