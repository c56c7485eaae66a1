import Model
import Vocabulary

/// Proposes changes to a partition's files and serves queries about them, on its leader.
package struct MediaMachine: Sendable {
    private let sizes: Sizes

    package init(sizes: Sizes = .usual) { self.sizes = sizes }

    package func handle<View: StateView>(
        _ token: UInt64, _ request: FileRequest, now: Moment, filter: ExpiryFilter,
        reader: ChatReader<View>
    ) -> [ChatDirective] {
        switch request {
        case .read(let query):
            return [.respond(token, reader.hiding(filter).respond(to: query, now: now.wall, sizes: sizes))]
        case .write(.expire):
            let expired = now.horizon.provenTime.map { reader.expiredFiles(at: $0, sizes: sizes) } ?? []
            return expired.isEmpty ? [.respond(token, .ok)] : propose(token, .expire(expired), now)
        case .write(.void(let media, let message, let sender))
        where reader.has(media, in: message, by: sender):
            return [.respond(token, .media(.isThere(true)))]
        case .write(let change): return propose(token, change, now)
        }
    }

    private func propose(_ token: UInt64, _ change: MediaChange, _ now: Moment) -> [ChatDirective] {
        [.propose(.media(MediaCommand(change: change, at: now.wall)), for: [token])]
    }

    package func applied(_ outcome: CommandOutcome, for tokens: [UInt64]) -> [ChatDirective] {
        guard case .media(let outcome) = outcome else { return [] }
        let result: OperationResponse
        switch outcome {
        case .success(let response?): result = .media(response)
        case .success(nil): result = .ok
        case .failure(let refusal): result = .refused(refusal)
        }
        return tokens.map { ChatDirective.respond($0, result) }
    }
}
