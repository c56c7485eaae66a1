/// A dictionary that keeps at least the 5,000 values that were set last, and at most twice as many.
struct RecentValues<Value> {
    private var recent: [String: Value] = [:]
    private var older: [String: Value] = [:]

    subscript(key: String) -> Value? {
        get { recent[key] ?? older[key] }
        set {
            if recent.count >= 5_000 { (older, recent) = (recent, [:]) }
            older[key] = nil
            recent[key] = newValue
        }
    }
}
