import Model
import Vocabulary

extension AdminRequest {
    var isWrite: Bool { if case .write = self { true } else { false } }

    func partition(count: Int) -> PartitionID {
        switch self {
        case .read(.standing(let user)), .read(.user(let user)), .write(.suspend(let user, _), _),
            .write(.unsuspend(let user), _), .write(.account(let user, _), _),
            .write(.personal(let user, _), _):
            .of(user, count: count)
        case .read(.group(let group, _, _)), .write(.closeGroup(let group), _),
            .write(.setOwner(let group, _), _), .write(.removeMember(let group, _), _),
            .write(.revokeHook(let group, _), _), .write(.editGroup(let group, _), _):
            .of(group, count: count)
        case .read(.report(let report)), .write(.resolve(let report, _), _):
            .of(MessageID(raw: report.raw), count: count)
        case .write(.revokeInvite(let code), _): .of(code.group, count: count)
        case .read(.invite(let code)): .of(code.group, count: count)
        case .read(.access(let user, _)), .write(.setRole(let user, _), _): .of(user, count: count)
        case .write(.report(let report), _): .of(report.message, count: count)
        case .read(.provision(let query)): query.partition(count: count)
        case .write(.provision(let change), _): change.partition(count: count)
        case .read(.bot(let user)): .of(user, count: count)
        case .write(.bot(let change), _): change.partition(count: count)
        case .write(.audit, _): PartitionID(0)
        }
    }
}
