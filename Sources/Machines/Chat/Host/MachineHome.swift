/// Where the machines of a partition live: together in memory, or each in its own actor on the partition's event
/// loop. The code of the partition is the same in both cases.
package protocol MachineHome: Sendable {
    associatedtype Conversation: MachineCell<ConversationMachine>
    associatedtype Group: MachineCell<GroupMachine>
    associatedtype User: MachineCell<UserMachine>

    func house(_ machine: ConversationMachine) -> Conversation
    func house(_ machine: GroupMachine) -> Group
    func house(_ machine: UserMachine) -> User
}

/// Holds one machine. Runs synchronously on the caller's event loop.
package protocol MachineCell<Machine>: Sendable {
    associatedtype Machine: Sendable

    mutating func change<Result: Sendable>(_ body: (inout Machine) -> Result) -> Result
    func read<Result: Sendable>(_ body: (Machine) -> Result) -> Result
}

/// Keeps all machines together in memory.
package struct MachinesInPlace: MachineHome {
    package struct Cell<Machine: Sendable>: MachineCell {
        private var machine: Machine

        init(_ machine: Machine) { self.machine = machine }

        package mutating func change<Result: Sendable>(_ body: (inout Machine) -> Result) -> Result {
            body(&machine)
        }

        package func read<Result: Sendable>(_ body: (Machine) -> Result) -> Result { body(machine) }
    }

    package init() {}

    package func house(_ machine: ConversationMachine) -> Cell<ConversationMachine> { Cell(machine) }
    package func house(_ machine: GroupMachine) -> Cell<GroupMachine> { Cell(machine) }
    package func house(_ machine: UserMachine) -> Cell<UserMachine> { Cell(machine) }
}
