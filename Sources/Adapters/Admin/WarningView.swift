/// Something that will become a fault unless somebody acts.
package struct WarningView: Codable, Hashable, Sendable {
    package var kind: String
    package var summary: String
    /// What to do.
    package var advice: String

    package init(kind: String, summary: String, advice: String) {
        self.kind = kind
        self.summary = summary
        self.advice = advice
    }
}
