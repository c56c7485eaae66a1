import Model
import Vocabulary

extension ProvisionQuery {
    func partition(count: Int) -> PartitionID {
        switch self {
        case .person(let user), .listing(let user), .importRecord(let user): .of(user, count: count)
        case .group(let group, _): .of(group, count: count)
        case .autoJoinGroups: PartitionID(0)
        }
    }
}

extension ProvisionChange {
    func partition(count: Int) -> PartitionID {
        switch self {
        case .createPerson(let user, _, _), .welcome(let user, _, _, _, _), .createNewcomer(let user, _),
            .joined(let user), .setListing(let user, _), .setImportRecord(let user, _):
            .of(user, count: count)
        case .createGroup(let group, _, _), .addMembers(let group, _, _, _), .setRetention(let group, _):
            .of(group, count: count)
        case .setAutoJoin: PartitionID(0)
        }
    }
}
