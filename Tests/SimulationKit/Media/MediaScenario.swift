import Chat
import Consensus
import Model
import PeerProtocol
import Storage
import Vocabulary

/// Uploads, messages and deletions in a partition that moves between five nodes. The nodes crash often, and
/// their disks lose, corrupt and half-write chunks.
///
/// The log is a single sequence, because other simulations test Raft. File state, chunk quorums, disk audits
/// and the steps of a move are the production code.
package enum MediaScenario: String, CaseIterable, Sendable {
    case files = "media-files"

    /// Runs the scenario. `happened` is true if enough files were sent, nodes killed and replicas moved.
    package func run(seed: UInt64) -> (result: SimulationResult, happened: Bool) {
        let world = MediaWorld(seed: seed)
        for _ in 0..<4_000 where world.violations.isEmpty { world.step() }
        world.settle()
        let result = SimulationResult(
            seed: seed, violations: world.violations, hash: world.digest.raw, milliseconds: 0,
            messages: world.sent, sends: world.sent, reads: 0, faults: [:], history: [])
        return (result, world.sent > 20 && world.kills > 20 && world.partition.movesDone > 5)
    }
}

/// The chunks on one disk. Killing the node loses those that are not synced.
struct SimulatedChunks {
    struct Copy {
        var isDurable: Bool
        var isDamaged = false
    }

    var isRunning = true
    var files: [MediaID: [ChunkHash: Copy]] = [:]

    /// Whether the chunk is present and would pass its hash check.
    func has(_ chunk: ChunkHash, of media: MediaID) -> Bool {
        guard let copy = files[media]?[chunk] else { return false }
        return !copy.isDamaged
    }

    mutating func kill() {
        isRunning = false
        files = files.mapValues { $0.filter(\.value.isDurable) }.filter { !$0.value.isEmpty }
    }
}

final class MediaWorld {
    private struct Upload {
        var file: MediaFile
        var chunks: [MediaChunk]
        var name: Int
    }

    private static let group = RaftGroupID(PartitionID(0))
    private let people = ["ann", "bob", "cat"].map { UserID(unchecked: $0) }
    var random: SeededGenerator
    private let store = InMemoryStateStore()
    private var index = LogIndex(0)
    private var now = Timestamp(1_700_000_000_000)
    let nodes = (1...5).map { NodeID(high: 0, low: $0) }
    var partition: MovingPartition
    var handover: (replicas: [Replica], progress: MediaHandover)?
    var disks: [NodeID: SimulatedChunks] = [:]
    private var uploads: [Upload] = []
    /// Sends in flight, which may arrive arbitrarily late.
    private var sends: [SendCommand] = []
    /// The files of every stored message.
    private var messages: [MessageID: (sender: UserID, conversation: ConversationID, media: [MediaID])] = [:]
    private(set) var violations: [String] = []
    private(set) var sent = 0
    private(set) var kills = 0
    /// Whether this run may shrink the replica set to one or two nodes.
    let narrows: Bool
    var digest: StateDigest { store.digest(group: Self.group, generation: 0) }

    init(seed: UInt64) {
        random = SeededGenerator(seed: seed)
        narrows = seed.isMultiple(of: 2)
        partition = MovingPartition(nodes: nodes)
        for node in nodes { disks[node] = SimulatedChunks() }
        _ = apply(.ensureUsers(people, at: now))
    }

    private var reader: ChatReader<InMemoryStateView> {
        ChatReader(store.view(group: Self.group, generation: 0))
    }

    private func apply(_ command: Command) -> CommandOutcome {
        var transaction = StateTransaction(
            base: store.view(group: Self.group, generation: 0), digest: digest)
        let outcome = ChatMachine().apply(command, in: &transaction)
        index = index.next
        do {
            try store.write(transaction.changes, group: Self.group, generation: 0, applied: index)
        } catch {
            violations.append("\(error)")
        }
        return outcome
    }

    /// Returns `nil` if the change is refused or has no response.
    private func change(_ change: MediaChange) -> MediaResponse? {
        guard case .media(let outcome) = apply(.media(MediaCommand(change: change, at: now))) else {
            return nil
        }
        return try? outcome.get()
    }

    func ask(_ query: MediaQuery) -> MediaResponse? {
        guard case .media(let response) = reader.hidingNothing.respond(to: query, now: now) else {
            return nil
        }
        return response
    }

    func step() {
        now = now.advanced(by: random.next() % 30_000)
        switch random.next() % 120 {
        case 0..<12: begin()
        case 12..<40: upload()
        case 40..<52: claim()
        case 52..<64: deliver()
        case 64..<70: delete()
        case 70..<78: runPendingWork()
        case 78..<90: audit(pick(nodes))
        case 90..<100: fault()
        default: move()
        }
        check()
    }

    func pick<T>(_ values: [T]) -> T { values[Int(random.next() % UInt64(values.count))] }

    // MARK: Clients

    private func begin() {
        let count = Int(random.next() % 4) + 1
        let chunks = (0..<count).compactMap { place -> MediaChunk? in
            let bytes = (0..<32).map { _ in UInt8(truncatingIfNeeded: random.next()) }
            // The last chunk is shorter.
            return ChunkHash(bytes).map {
                MediaChunk(hash: $0, size: place + 1 < count ? MediaChunk.sizeMax : 99)
            }
        }
        let file = NewUpload(
            owner: pick(people), salt: random.next(), size: chunks.reduce(0) { $0 + $1.size },
            type: "image/png", name: nil, bytesPerUser: 1 << 40)
        if case .file(let file, _)? = change(.begin(file)) {
            uploads.append(Upload(file: file, chunks: chunks, name: uploads.count))
        }
    }

    /// Writes the next chunk of a random upload to the replicas, and commits it if a quorum confirms it.
    private func upload() {
        guard
            let place = uploads.indices.filter({ !uploads[$0].file.isComplete }).randomElement(using: &random)
        else { return }
        let upload = uploads[place]
        let chunk = upload.chunks[upload.file.received / MediaChunk.sizeMax]
        var quorum = ChunkQuorum(partition.assignment)
        for node in quorum.nodes {
            // Some replicas write the chunk, but die before they sync or confirm it.
            let isDurable = !random.chance(percent: 15)
            let responses = isDurable && !random.chance(percent: 10)
            guard disks[node]?.isRunning == true else {
                _ = quorum.recordResponse(from: node, isStored: false)
                continue
            }
            if disks[node]?.has(chunk.hash, of: upload.file.id) != true || isDurable {
                disks[node]?.files[upload.file.id, default: [:]][chunk.hash] = .init(isDurable: isDurable)
            }
            _ = quorum.recordResponse(from: node, isStored: responses)
        }
        guard quorum.verdict == .reached else { return }
        let part = MediaAppend(
            id: upload.file.id, owner: upload.file.owner, offset: upload.file.received, chunks: [chunk])
        switch change(.append(part)) {
        case .file(let file, _)?: uploads[place].file = file
        // The upload has expired.
        default: uploads.remove(at: place)
        }
    }

    /// Claims one or two complete files for a message. Its send may arrive late, or never.
    private func claim() {
        guard let first = uploads.filter(\.file.isComplete).randomElement(using: &random) else { return }
        let owner = first.file.owner
        let others = uploads.filter { $0.file.isComplete && $0.file.owner == owner && $0.name != first.name }
        let files = [first] + others.prefix(random.chance(percent: 30) ? 1 : 0)
        var request = SendRequest(
            sender: owner, device: nil,
            clientMessageID: ClientMessageID(unchecked: "m\(random.next() % 200)"),
            recipient: .user(pick(people)), type: .file, content: "{}", clientTimestamp: nil)
        request.media = files.map(\.file.id)
        let conversation = ConversationID.conversation(of: owner, with: request.recipient)
        let message = MediaMessage(
            conversation: conversation, clientMessageID: request.clientMessageID, claim: 0)
        guard case .claimed(let number)? = change(.claim(request.media, by: owner, for: message)) else {
            return
        }
        request.claim = number
        if random.chance(percent: 15) { return }
        sends.append(
            SendCommand(conversation: conversation, request: request, digest: request.payloadDigest, at: now))
    }

    private func deliver() {
        guard !sends.isEmpty else { return }
        let place = Int(random.next() % UInt64(sends.count))
        // A router's retry can deliver a send twice.
        let send = random.chance(percent: 10) ? sends[place] : sends.remove(at: place)
        guard case .message(let outcome) = apply(.sendMessage(send)),
            case .success(let stored) = outcome.result,
            !stored.duplicate
        else { return }
        sent += 1
        messages[stored.messageID] = (send.request.sender, send.conversation, send.request.media)
    }

    private func delete() {
        let ids = messages.keys.sorted()
        guard !ids.isEmpty else { return }
        let id = pick(ids)
        guard let message = messages.removeValue(forKey: id) else { return }
        let request = MessageChangeRequest(message: id, actor: message.sender, change: .deleteForEveryone)
        _ = apply(
            .changeMessage(
                MessageChangeCommand(
                    conversation: message.conversation, request: request, editWindowMilliseconds: .max >> 1,
                    deleteWindowMilliseconds: .max >> 1, at: now)))
    }

    // MARK: Nodes

    /// Runs the pending work that the log records. Some steps are skipped, as if the leader had died.
    private func runPendingWork() {
        guard case .pendingWork(let requests)? = ask(.pendingWork) else { return }
        if requests.hasExpired { _ = change(.expire(reader.expiredFiles(at: now))) }
        if !requests.releases.isEmpty {
            _ = change(.release(requests.releases))
            if !random.chance(percent: 20) { _ = change(.released(requests.releases)) }
        }
        for claim in requests.claims where !random.chance(percent: 20) {
            guard case .isThere(let isThere)? = change(.void(claim.file, claim.message, by: claim.owner))
            else {
                continue
            }
            if random.chance(percent: 20) { continue }
            _ = change(.settle([claim.file], by: claim.owner, for: claim.message, isThere: isThere))
        }
    }

    private func audit(_ node: NodeID) {
        guard let disk = disks[node], disk.isRunning else { return }
        let assignment = partition.assignment
        guard assignment.nodes.contains(node) else {
            // An incoming replica gets its files from the leader.
            return assignment.nodesAfterMove.contains(node) ? () : clear(node)
        }
        var audit = ReplicaAudit(files: Array(disk.files.keys))
        // The cluster can change between the listing of the disk and the leader's response.
        if random.chance(percent: 50) { random.chance(percent: 50) ? upload() : runPendingWork() }
        while case .inventory(let page)? = ask(.inventory(after: audit.after)) {
            let directives = audit.compare(page) { media in
                Set((disks[node]?.files[media] ?? [:]).filter { !$0.value.isDamaged }.keys)
            }
            for order in directives { carryOut(order, on: node) }
            if !page.hasMore { break }
        }
    }

    private func carryOut(_ order: ReplicaAudit.Directive, on node: NodeID) {
        switch order {
        case .fetch(let media, let chunk):
            guard isSomewhere(chunk.hash, of: media) else { return }
            disks[node]?.files[media, default: [:]][chunk.hash] = .init(isDurable: true)
        case .release(let media): disks[node]?.files[media] = nil
        case .trim(let media, let chunk): disks[node]?.files[media]?[chunk] = nil
        }
    }

    func isSomewhere(_ chunk: ChunkHash, of media: MediaID) -> Bool {
        nodes.contains { disks[$0]?.isRunning == true && disks[$0]?.has(chunk, of: media) == true }
    }

    /// Kills or restarts a node, or corrupts or wipes a disk whose chunks all have other copies.
    private func fault() {
        let node = pick(nodes)
        guard disks[node]?.isRunning == true else {
            disks[node]?.isRunning = true
            return
        }
        if random.chance(percent: 60) {
            kills += 1
            disks[node]?.kill()
        } else if isSafeWithout(node) {
            if random.chance(percent: 30) {
                disks[node]?.files = [:]
            } else if let media = disks[node]?.files.keys.sorted().randomElement(using: &random),
                let chunk = disks[node]?.files[media]?.keys.sorted().randomElement(using: &random)
            {
                disks[node]?.files[media]?[chunk]?.isDamaged = true
            }
        }
    }

    /// Whether every chunk has a safe copy on another node, in both the old and the new replica set of a
    /// move. Guarantee G2 covers only the loss of a minority.
    private func isSafeWithout(_ node: NodeID) -> Bool {
        let halves = [partition.assignment.nodes, partition.assignment.nodesAfterMove]
        return inventory().allSatisfy { item in
            item.chunks.allSatisfy { chunk in
                halves.allSatisfy { half in
                    half.contains { $0 != node && isSafe(chunk.hash, of: item.id, on: $0) }
                }
            }
        }
    }

    func isSafe(_ chunk: ChunkHash, of media: MediaID, on node: NodeID) -> Bool {
        let copy = disks[node]?.files[media]?[chunk]
        return copy?.isDurable == true && copy?.isDamaged == false
    }

    func inventory() -> [MediaInventory.Item] {
        var items: [MediaInventory.Item] = []
        while case .inventory(let page)? = ask(.inventory(after: items.last?.id)) {
            items += page.items
            if !page.hasMore { break }
        }
        return items
    }

    // MARK: Invariants

    private func check() {
        let items = Dictionary(inventory().map { ($0.id, $0) }) { first, _ in first }
        for (id, message) in messages.sorted(by: { $0.key < $1.key }) {
            for media in message.media {
                guard let item = items[media], item.isComplete else {
                    violations.append("message \(id) has the file \(media), which the log has not")
                    return
                }
                for chunk in item.chunks
                where !nodes.contains(where: { isSafe(chunk.hash, of: media, on: $0) }) {
                    violations.append(
                        "message \(id) has the file \(media), and no disk has its chunk \(chunk.hash)")
                    return
                }
            }
        }
    }

    /// Runs all nodes without new work, and checks that exactly the replicas have the referenced files.
    func settle() {
        (uploads, sends) = ([], [])
        for node in nodes { disks[node]?.isRunning = true }
        for _ in 0..<40 where violations.isEmpty {
            now = now.advanced(by: 6 * 3_600_000)
            runPendingWork()
            finishMove()
            for node in nodes { audit(node) }
            check()
        }
        let used = Set(messages.values.flatMap(\.media))
        let items = inventory()
        for item in items where !used.contains(item.id) {
            violations.append("nothing has the file \(item.id)")
        }
        let wanted = items.reduce(into: [MediaID: Set<ChunkHash>]()) {
            $0[$1.id] = Set($1.chunks.map(\.hash))
        }
        for node in nodes {
            let here = (disks[node]?.files ?? [:]).mapValues { Set($0.filter { !$0.value.isDamaged }.keys) }
                .filter { !$0.value.isEmpty }
            let isReplica = partition.assignment.nodes.contains(node)
            if here != (isReplica ? wanted : [:]) {
                violations.append("node \(node) has not the chunks that it should have")
            }
        }
    }
}
