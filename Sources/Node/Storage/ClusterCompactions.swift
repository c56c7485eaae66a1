import Admin
import Consensus
import Foundation
import NIOConcurrencyHelpers
import NodeCore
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
        let members = running.state.metadata.membersByNumber.filter { $0.state != .left }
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
        Task { await coordinate(view.id, members: members, running: running) }
        return view
    }

    func view(_ id: String) throws(AdminRefusal) -> CompactionView {
        guard let view = views.withLockedValue({ $0.first { $0.id == id } }) else {
            throw .notFound("this node knows no such compaction; if it has restarted, start a new one")
        }
        return view
    }

    private func coordinate(_ id: String, members: [ClusterMember], running: RunningNode) async {
        var places = Array(members.indices)
        for step in CompactionStepRequest.Step.allCases {
            let request = CompactionStepRequest(compaction: id, step: step)
            places = await withTaskGroup(of: Int?.self) { tasks in
                for place in places {
                    tasks.addTask {
                        await self.runStep(request, on: members[place], at: place, running: running)
                            ? place : nil
                    }
                }
                return await tasks.reduce(into: []) { if let place = $1 { $0.append(place) } }
            }
        }
        update(id) { view in
            for place in view.nodes.indices {
                view.nodes[place].state = view.nodes[place].problems.isEmpty ? .done : .incomplete
                view.freedBytes += view.nodes[place].freedBytes
            }
            view.state = view.nodes.allSatisfy { $0.state == .done } ? .done : .incomplete
        }
    }

    /// Polls the member until it has finished the step. Returns false if it cannot take part.
    private func runStep(
        _ request: CompactionStepRequest, on member: ClusterMember, at place: Int, running: RunningNode
    ) async -> Bool {
        func giveUp(_ reason: String) -> Bool {
            update(request.compaction) {
                $0.nodes[place].activity = nil
                $0.nodes[place].problems.append(reason)
            }
            return false
        }
        var (lastResponse, pause) = (ContinuousClock.now, Duration.milliseconds(10))
        while true {
            if let status = await request.send(to: member.node, from: running) {
                lastResponse = .now
                update(request.compaction) { $0.nodes[place].add(status) }
                if status.state != .running { return true }
            } else if .now > lastResponse + Self.responseTimeout
                || !running.members.alive.contains(member.node)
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
        notes += step.notes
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
