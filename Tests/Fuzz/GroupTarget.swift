/// The mutations of MartletMLSTests, guided by coverage.
struct GroupTarget: FuzzTarget {
    private let mutations = Result { try MLSMutations() }

    func run(_ input: FuzzBytes) {
        var input = input
        do {
            _ = try mutations.get().run(input.take(65))
        } catch {
            fatalError("\(error)")
        }
    }
}
