import Admin
import Consensus
import Foundation
import NIOConcurrencyHelpers
import NodeCore
import Operations
import Vocabulary

/// Coordinates the runs of `martlet compact` that were started on this node, step by step across all members.
final class ClusterCompactions: Sendable {
    private static let runningMax = 4
    private static let keptMax = 16
    /// A member is skipped after not responding for this long, which is enough for a restart.
    private static let responseTimeout = Duration.seconds(15)

    private let views = NIOLockedValueBox<[CompactionView]>([])

    func start(_ running: RunningNode) throws(AdminRefusal) -> CompactionView {
        if let problem = running.soleMemberDiskProblem { throw .unavailable(problem) }
        let coverage = CompactionCoverage(running.state.metadata)
        let members = coverage.members
        guard members.contains(where: { $0.node == running.node }) else {
            throw .unavailable(
                running.disk.blockage
                    ?? "this node does not know the cluster's members; see 'martlet status', or ask another node"
            )
        }
        let view = CompactionView(
            id: UUID().uuidString.lowercased(), nodes: members.map { CompactionView.Node(name: $0.name) })
        let isAdmitted = views.withLockedValue { views in
            guard views.count(where: { $0.state == .running }) < Self.runningMax else { return false }
            if views.count >= Self.keptMax, let old = views.firstIndex(where: { $0.state != .running }) {
                views.remove(at: old)
            }
            views.append(view)
            return true
        }
        guard isAdmitted else {
            throw .unavailable(
                "\(Self.runningMax) compactions are under way already; try again when they have ended")
        }
        Task { await coordinate(view.id, coverage, running: running) }
        return view
    }

    func view(_ id: String) throws(AdminRefusal) -> CompactionView {
        guard let view = views.withLockedValue({ $0.first { $0.id == id } }) else {
            throw .notFound("this node knows no such compaction; if it has restarted, start a new one")
        }
        return view
    }

    /// One member's part in a run.
    private struct Participant: Sendable {
        var node: NodeID
        /// Its index in the view.
        var place: Int
        /// Gossip may not have found a member that has just joined.
        var isNew: Bool
    }

    /// Repeats the steps until no member or replica has arrived that they may have missed (rule B7).
    private func coordinate(_ id: String, _ coverage: CompactionCoverage, running: RunningNode) async {
        var coverage = coverage
        var nodes = coverage.members.map(\.node)
        var participants = coverage.members.enumerated().map {
            Participant(node: $1.node, place: $0, isNew: $1.state == .joining)
        }
        func report(_ problem: String, of some: Set<NodeID>) {
            update(id) { view in
                for (place, node) in nodes.enumerated() where some.contains(node) {
                    view.nodes[place].problems.append(problem)
                }
            }
        }
        while true {
            participants = await runPass(coverage.pass, of: id, on: participants, running: running)
            guard let metadata = await running.confirmedMetadata() else {
                report(
                    "it cannot confirm who the members are now; check that a majority of them is up",
                    of: [running.node])
                break
            }
            let verdict = coverage.passEnded(metadata)
            for member in coverage.members where !nodes.contains(member.node) {
                participants.append(Participant(node: member.node, place: nodes.count, isNew: true))
                nodes.append(member.node)
                update(id) { $0.nodes.append(CompactionView.Node(name: member.name)) }
            }
            if case .missed(let missed) = verdict {
                report(
                    "it was still receiving partitions; wait until 'martlet status' shows no moves",
                    of: missed)
            }
            if verdict != .anotherPass { break }
        }
        update(id) { view in
            for place in view.nodes.indices {
                view.nodes[place].state = view.nodes[place].problems.isEmpty ? .done : .incomplete
                view.freedBytes += view.nodes[place].freedBytes
            }
            view.state = view.nodes.allSatisfy { $0.state == .done } ? .done : .incomplete
        }
    }

    /// Returns the members that took part in every step.
    private func runPass(_ pass: Int, of id: String, on members: [Participant], running: RunningNode) async
        -> [Participant]
    {
        var members = members
        // This pass finds an earlier one's problems again if they remain.
        update(id) { view in for member in members { view.nodes[member.place].problems = [] } }
        for step in CompactionStepRequest.Step.allCases {
            let request = CompactionStepRequest(compaction: "\(id)/\(pass)", step: step)
            members = await withTaskGroup(of: Participant?.self) { [members] tasks in
                for member in members {
                    tasks.addTask {
                        await self.runStep(request, of: id, on: member, running: running) ? member : nil
                    }
                }
                return await tasks.reduce(into: []) { if let member = $1 { $0.append(member) } }
            }
        }
        return members
    }

    /// Polls the member until it has finished the step. Returns false if it cannot take part.
    private func runStep(
        _ request: CompactionStepRequest, of id: String, on member: Participant, running: RunningNode
    ) async -> Bool {
        let place = member.place
        func giveUp(_ reason: String) -> Bool {
            update(id) {
                $0.nodes[place].activity = nil
                $0.nodes[place].problems.append(reason)
            }
            return false
        }
        var (lastResponse, pause) = (ContinuousClock.now, Duration.milliseconds(10))
        while true {
            if let status = await request.send(to: member.node, from: running) {
                lastResponse = .now
                update(id) { $0.nodes[place].add(status) }
                if status.state != .running { return true }
            } else if .now > lastResponse + Self.responseTimeout
                || !member.isNew && !running.members.alive.contains(member.node)
            {
                return giveUp("it does not respond; start it, or wipe its disk if it is lost for good")
            }
            try? await Task.sleep(for: pause)
            pause = min(pause * 2, .milliseconds(500))
        }
    }

    private func update(_ id: String, _ change: (inout CompactionView) -> Void) {
        views.withLockedValue { views in
            if let place = views.firstIndex(where: { $0.id == id }) { change(&views[place]) }
        }
    }
}

extension CompactionView.Node {
    fileprivate mutating func add(_ step: Self) {
        activity = step.activity
        guard step.state != .running else { return }
        (bytesBefore, bytesAfter) = (bytesBefore ?? step.bytesBefore, step.bytesAfter)
        problems += step.problems
        notes += step.notes.filter { !notes.contains($0) }
    }
}

extension NodeAdmin: CompactionSource {
    func startCompaction() throws(AdminRefusal) -> CompactionView {
        let running = try running()
        return try running.compactor.runs.start(running)
    }

    func compaction(_ id: String) throws(AdminRefusal) -> CompactionView {
        try running().compactor.runs.view(id)
    }
}
