import Chat
import Model
import NIOCore
import Vocabulary

/// Gives each active conversation, group and user an actor on the event loop of its partition.
///
/// That loop is also the executor of the `ShardActor`, so the partition calls these actors synchronously, without a hop.
/// It calls them through protocols, because the simulation runs the same code without actors.
///
/// The conformances are `@preconcurrency` (SE-0423): the methods stay isolated, and the compiler checks the executor on
/// each call through the protocol. A call from another thread traps, also in a release build. `assumeIsolated` makes the
/// same check, but takes more than twice as long because it allocates. The attribute does not check that arguments and
/// results are `Sendable`. They all are, so keep it that way.
package struct ActorHome: MachineHome {
    let loop: any EventLoop

    package func makeConversation(_ id: ConversationID, now: Tick) -> ConversationActor {
        ConversationActor(id, now: now, on: loop)
    }

    package func makeGroup(_ id: ConversationID, limits: Limits, now: Tick) -> GroupActor {
        GroupActor(id, limits: limits, now: now, on: loop)
    }

    package func makeUser(_ id: UserID, limits: Limits) -> UserActor {
        UserActor(id, limits: limits, on: loop)
    }
}
