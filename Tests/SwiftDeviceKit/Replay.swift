import EncryptionRules

/// Repeats the JavaScript reducer's calls, for Tests/process/encryption/reducers.py.
///
/// Each input line is `{state, me, event, result}`. It prints the calls whose result differs, and then the number of
/// events of each type.
enum Replay {
    static func run() throws {
        var counts: [String: Int] = [:]
        while let line = readLine() {
            guard let call = JSON(parsing: line) else { throw MalformedJSON() }
            counts[try call["event"].required("type", \.text), default: 0] += 1
            let found = (try? differences(in: call)) ?? ["error": "Swift cannot read the state or the event"]
            if found != [:] { emit([found, call]) }
        }
        emit(.object(counts.mapValues { JSON($0) }))
    }

    /// Compares JSON, so that a field which Swift does not know is a difference too.
    private static func differences(in call: JSON) throws -> JSON {
        var state = try GroupState(json: withTimes(call["state"]))
        try state.apply(StateEvent(json: call["event"]), me: call.required("me", \.exactText))
        let (swift, javaScript) = (withoutDefaults(state.json), withoutDefaults(withTimes(call["result"])))
        var found: JSON = [:]
        guard swift != javaScript else { return found }
        for name in [swift, javaScript].flatMap({ ($0.object ?? [:]).keys })
        where swift[name] != javaScript[name] {
            found[name] = ["swift": swift[name], "javascript": javaScript[name]]
        }
        return found
    }

    /// JavaScript leaves these fields out while they are 0.
    private static func withTimes(_ state: JSON) -> JSON {
        var state = state
        for name in ["timer_at", "history_at", "removed_at"] where state[name].isNull { state[name] = 0 }
        if !state["awaited"].isNull { state["awaited"]["state"] = withTimes(state["awaited"]["state"]) }
        return state
    }

    private static func withoutDefaults(_ json: JSON) -> JSON {
        if let items = json.array { return .array(items.map(withoutDefaults)) }
        guard let fields = json.object else { return json }
        let defaults: [JSON] = [.null, false, []]
        return .object(fields.filter { !defaults.contains($0.value) }.mapValues(withoutDefaults))
    }
}
