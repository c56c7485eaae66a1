import Foundation

/// Reads settings one by one, and collects their problems.
struct ConfigurationReader {
    private let sources: ConfigurationSources
    private(set) var problems: [ConfigurationProblem] = []

    /// The settings that were found, in canonical form.
    private(set) var values: [String: SharedSettings.Value] = [:]

    init(_ sources: ConfigurationSources) { self.sources = sources }

    mutating func refuse(_ key: String, _ reason: String, source: String? = nil) {
        problems.append(
            ConfigurationProblem(
                source: source ?? sources.file ?? "configuration", key: key, reason: reason))
    }

    mutating func checkKeys() {
        let fileKeys = sources.valuesOfFile.filter { key, value in
            !(NodeConfigurationKeys.sections.contains(key) && (value == .unset || value == .list([])))
        }.keys.sorted()
        for (source, keys) in [(sources.file ?? "", fileKeys), ("flags", sources.keysOfFlags)] {
            for key in keys where !NodeConfigurationKeys.known.contains(key) {
                refuse(key, reason(forUnknown: key), source: source)
            }
        }
    }

    private func reason(forUnknown key: String) -> String {
        if let example = NodeConfigurationKeys.known.filter({ $0.hasPrefix(key + ".") }).min() {
            return
                "is a section, not a value; indent its keys below it (such as \(example)), with a space after each colon"
        }
        let suggestion = NodeConfigurationKeys.suggestion(for: key)
        return "unknown key" + (suggestion.map { "; did you mean \($0)?" } ?? "")
    }

    // MARK: Values

    mutating func text(_ key: String) -> String? { value(key) { $0 } }

    /// Names go into tables, metrics and shell commands: `[A-Za-z0-9._-]{1,64}`.
    mutating func name(_ key: String) -> String? {
        value(key, expecting: "1 to 64 characters of A-Z, a-z, 0-9, '.', '_' and '-'") { text in
            let isName =
                (1...64).contains(text.utf8.count)
                && text.utf8.allSatisfy { byte in
                    (48...57).contains(byte) || (65...90).contains(byte) || (97...122).contains(byte)
                        || [UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-")].contains(byte)
                }
            return isName ? text : nil
        }
    }

    mutating func address(_ key: String) -> HostPort? {
        value(key, expecting: "host:port, with IPv6 in brackets") { HostPort($0) }
    }

    /// A scheme, a host, and optionally a port and a path. Returned without trailing slashes.
    mutating func baseURL(_ key: String) -> String? {
        value(key, expecting: "a URL like https://example.org or https://example.org/chat, without a query") {
            var text = $0[...]
            while text.hasSuffix("/") { text.removeLast() }
            guard let scheme = ["http://", "https://"].first(where: { text.hasPrefix($0) }) else {
                return nil
            }
            let parts = text.dropFirst(scheme.count).split(separator: "/", omittingEmptySubsequences: false)
            guard let host = parts.first, HostPort(String(host)) != nil || HostPort("\(host):80") != nil,
                parts.dropFirst().allSatisfy(Self.isPathSegment)
            else { return nil }
            return String(text)
        }
    }

    private static func isPathSegment(_ text: Substring) -> Bool {
        text != "." && text != ".." && text.wholeMatch(of: /(?:[A-Za-z0-9._~\-]|%[0-9A-Fa-f]{2})+/) != nil
            && text.allSatisfy(\.isASCII)
    }

    mutating func webAddress(_ key: String) -> WebAddress? {
        value(key, expecting: "an http:// or https:// URL without a user name") { WebAddress($0) }
    }

    mutating func addresses(_ key: String) -> [HostPort] {
        do {
            guard let found = try sources.list(key) else { return [] }
            return found.value.compactMap { text in
                if let address = HostPort(text) { return address }
                refuse(key, "'\(text)' is not host:port, with IPv6 in brackets", source: found.source)
                return nil
            }
        } catch {
            problems.append(error)
            return []
        }
    }

    mutating func addressRanges(_ key: String) -> [AddressRange] {
        texts(key).compactMap { text in
            if let range = AddressRange(text) { return range }
            refuse(key, "'\(text)' is not an IP address or a range like 10.0.0.0/8")
            return nil
        }
    }

    mutating func texts(_ key: String) -> [String] {
        do {
            guard let texts = try sources.list(key)?.value else { return [] }
            values[key] = .list(texts)
            return texts
        } catch {
            problems.append(error)
            return []
        }
    }

    mutating func number(_ key: String, in range: ClosedRange<Int>) -> Int? {
        value(key, expecting: "a whole number from \(range.lowerBound) to \(range.upperBound)") { text in
            Int(text.filter { $0 != "_" }).flatMap { range.contains($0) ? $0 : nil }
        }
    }

    mutating func flag(_ key: String) -> Bool? {
        value(key, expecting: "true or false") { text in
            switch text.lowercased() {
            case "true", "yes", "on": true
            case "false", "no", "off": false
            default: nil
            }
        }
    }

    mutating func choice<Choice: RawRepresentable & CaseIterable>(_ key: String) -> Choice?
    where Choice.RawValue == String {
        let all = Choice.allCases.map(\.rawValue).joined(separator: ", ")
        return value(key, expecting: "one of \(all)") { text in
            // YAML 1.1 tools read `off` as a boolean and write it back as `false`.
            Choice(rawValue: text.lowercased() == "false" ? "off" : text.lowercased())
        }
    }

    /// A path; in a file it is relative to the file's directory.
    mutating func path(_ key: String) -> String? {
        let path = resolvedPath(key)
        values[key] = path.map { .file(path: $0) }
        return path
    }

    private mutating func resolvedPath(_ key: String) -> String? {
        do {
            guard let found = try sources.text(key) else { return nil }
            if found.source == ConfigurationSources.flagsName { return typedPath(found.value, key: key) }
            if found.value.hasPrefix("~/") { return (found.value as NSString).expandingTildeInPath }
            guard let file = sources.file, found.source == file, !found.value.hasPrefix("/") else {
                return found.value
            }
            let directory = TypedPath.parent(of: file)
            return (directory as NSString).appendingPathComponent(found.value)
        } catch {
            problems.append(error)
            return nil
        }
    }

    private mutating func typedPath(_ typed: String, key: String) -> String? {
        do { return try TypedPath.onThisHost.resolve(typed) } catch {
            refuse(
                key, "'\(String(typed.prefix(200)).printable)': \(error)",
                source: ConfigurationSources.flagsName)
            return typed
        }
    }

    private mutating func value<Value>(
        _ key: String, expecting: String = "text", _ parse: (String) -> Value?
    ) -> Value? {
        do {
            guard let found = try sources.text(key) else { return nil }
            if let value = parse(found.value) {
                let choice = (value as? any RawRepresentable).map { "\($0.rawValue)" }
                values[key] = .text(
                    (value as? any LosslessStringConvertible)?.description ?? choice ?? found.value)
                return value
            }
            refuse(key, "'\(found.value)' is not \(expecting)", source: found.source)
        } catch {
            problems.append(error)
        }
        return nil
    }
}
