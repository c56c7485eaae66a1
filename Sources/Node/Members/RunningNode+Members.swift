import Consensus
import Foundation
import NIOCore
import NodeCore
import Operations
import PeerFrames
import PeerTransport
import Vocabulary

/// Asks the leader of group 0 for the epoch of the metadata. It is sent as JSON in `ControlRequest.members`.
struct EpochRequest: Codable {
    var confirmEpoch = true

    /// Responds to another member; `nil` if the bytes are another kind of request.
    static func respond(to bytes: [UInt8], on running: RunningNode?) async -> ControlResponse? {
        guard (try? JSONDecoder().decode(Self.self, from: Data(bytes))) != nil else { return nil }
        guard let epoch = await running?.readCommittedMetadata()?.epoch,
            let response = try? JSONEncoder().encode(epoch.raw)
        else { return .notLeader(hint: nil) }
        return .members(Array(response))
    }
}

extension RunningNode {
    private static let confirmationTimeout = Duration.seconds(15)

    /// Sends a request as JSON in `ControlRequest.members`. Returns `nil` if the member does not respond.
    func ask(_ member: NodeID, _ request: some Encodable, timeout: TimeAmount = .seconds(2)) async
        -> ControlResponse?
    {
        guard let address = members.directory.entries[member].flatMap({ PeerAddress($0.address) }),
            let bytes = try? JSONEncoder().encode(request)
        else { return nil }
        let call = ports.transport.call(
            .members(Array(bytes)), at: address, expecting: member, on: shards[0].loop, timeout: timeout)
        return try? await call.get().response
    }

    /// The metadata with every change that was committed before this call; `nil` if group 0 has no leader, or this
    /// node lags behind it.
    func confirmedMetadata() async -> ClusterMetadata? {
        let deadline = ContinuousClock.now + Self.confirmationTimeout
        var epoch: Epoch?
        repeat {
            if epoch == nil { epoch = await confirmedEpoch() }
            let metadata = state.metadata
            if let epoch, metadata.epoch >= epoch { return metadata }
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { break }
        } while .now < deadline
        return nil
    }

    private func confirmedEpoch() async -> Epoch? {
        guard let leader = ports.leaders.leader(of: .metadata) else { return nil }
        if leader == node { return await readCommittedMetadata()?.epoch }
        let response = await ask(leader, EpochRequest())
        // Nodes of 0.6.0 refuse the request. While one of them leads, the feature level cannot rise.
        if case .refused? = response, state.featureLevel < FeatureLevel.boundedWork { return .zero }
        return response?.decoded(UInt64.self).map { Epoch($0) }
    }
}

extension ControlResponse {
    /// The JSON in a response to `RunningNode.ask`.
    func decoded<Value: Decodable>(_ type: Value.Type) -> Value? {
        guard case .members(let bytes) = self else { return nil }
        return try? JSONDecoder().decode(type, from: Data(bytes))
    }
}
