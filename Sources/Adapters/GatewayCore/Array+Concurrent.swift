extension Array where Element: Sendable {
    package func batches(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0...].prefix(size)) }
    }

    /// Like `map`, with up to 64 calls at a time.
    package func concurrentMap<Value: Sendable>(
        _ transform: @escaping @Sendable (Element) async throws -> Value
    )
        async throws -> [Value]
    {
        try await withThrowingTaskGroup(of: (Int, Value).self, returning: [Value].self) { tasks in
            var values: [(Int, Value)] = []
            for (index, element) in self.enumerated() {
                if index >= 64, let value = try await tasks.next() { values.append(value) }
                tasks.addTask { (index, try await transform(element)) }
            }
            while let value = try await tasks.next() { values.append(value) }
            return values.sorted { $0.0 < $1.0 }.map { $0.1 }
        }
    }
}
