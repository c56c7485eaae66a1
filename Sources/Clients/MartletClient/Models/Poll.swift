import EncryptionRules
import Foundation

/// A poll and its votes.
public struct Poll: Hashable, Sendable {
    static let voteKind = "vote"
    static let closingKind = "close"

    /// What is asked.
    public let question: String
    /// The answers to choose from.
    public let options: [String]
    /// Whether a user can choose several options.
    public let allowsMultiple: Bool
    /// For each option, the users who chose it, in the order of their votes.
    public private(set) var voters: [[String]]
    /// How many votes are malformed or cannot be decrypted, and therefore not counted.
    public private(set) var unreadableCount = 0
    /// Who closed the poll; `nil` while it is open.
    public private(set) var closedBy: String?

    /// For each option, how many users chose it.
    public var counts: [Int] { voters.map(\.count) }
    /// How many users have voted.
    public var voterCount: Int { Set(voters.joined()).count }
    /// Whether it takes no more votes.
    public var isClosed: Bool { closedBy != nil }

    /// The indexes of the options that a user has chosen.
    public func choices(of userID: String) -> [Int] { voters.indices.filter { voters[$0].contains(userID) } }

    /// `nil` if a limit is broken.
    fileprivate init?(question: String, options: [String], allowsMultiple: Bool) {
        guard (1...300).contains(question.unicodeScalars.count), (2...12).contains(options.count),
            options.allSatisfy({ (1...100).contains($0.unicodeScalars.count) })
        else { return nil }
        self.question = question
        self.options = options
        self.allowsMultiple = allowsMultiple
        voters = options.map { _ in [] }
    }

    /// An encrypted vote names this hash, so that an edit cannot change what the vote means.
    var digest: String {
        PollVote.pollHash(question: question, options: options, allowsMultiple: allowsMultiple)
    }

    func accepts(_ choices: [Int]) -> Bool {
        choices.allSatisfy(options.indices.contains) && Set(choices).count == choices.count
            && (allowsMultiple || choices.count <= 1)
    }

    fileprivate mutating func count(_ annotations: [Message.Annotation], protection: Message.Protection) {
        let digest = protection == .plaintext ? nil : digest
        struct Vote: Decodable { var options: [Int] }
        for annotation in annotations.sorted(by: { $0.order < $1.order }) {
            if annotation.closes == Self.voteKind {
                closedBy = annotation.userID
                return
            }
            guard annotation.kind == Self.voteKind, let value = annotation.value else { continue }
            guard let vote = try? JSONDecoder().decode(Vote.self, from: Data(value.utf8)),
                accepts(vote.options),
                digest.map({ PollVote.options(in: value, pollHash: $0) == vote.options }) != false
                    || protection == .beforeEncryption && JSON(parsing: value)?["poll"].isNull == true
            else {
                unreadableCount += 1
                continue
            }
            for index in vote.options { voters[index].append(annotation.userID) }
        }
    }
}

extension Message {
    /// The message's poll; `nil` if it has none or a malformed one. Each call counts the votes again.
    public var poll: Poll? {
        guard messageType == "text", let fields = extras["poll"],
            case .string(let question)? = fields["question"],
            case .array(let values)? = fields["options"],
            case .bool(let allowsMultiple) = fields["multiple"] ?? false
        else { return nil }
        let options = values.compactMap { if case .string(let text) = $0 { text } else { nil } }
        guard options.count == values.count else { return nil }
        var poll = Poll(question: question, options: options, allowsMultiple: allowsMultiple)
        poll?.count(annotations, protection: protection)
        return poll
    }
}

extension Draft {
    /// A poll. Clients that do not know polls show it as a text.
    ///
    /// Throws ``ClientError/Code/invalid`` unless the question has 1 to 300 characters and there are 2 to 12 different
    /// options of 1 to 100 characters.
    public static func poll(
        question: String, options: [String], allowsMultiple: Bool = false, clientMessageID: String? = nil
    ) throws -> Draft {
        let question = question.trimmingCharacters(in: .whitespacesAndNewlines)
        let options = options.map { $0.trimmingCharacters(in: .whitespacesAndNewlines) }
        guard Poll(question: question, options: options, allowsMultiple: allowsMultiple) != nil,
            Set(options).count == options.count
        else {
            throw ClientError(
                .invalid,
                "a poll needs a question of 1 to 300 characters and 2 to 12 different options of 1 to 100")
        }
        let lines = ["📊 \(question)"] + options.enumerated().map { "\($0 + 1). \($1)" }
        var draft = Draft(content: lines.joined(separator: "\n"), clientMessageID: clientMessageID)
        draft.extras["poll"] = [
            "question": .string(question), "options": .array(options.map(ExtraValue.string)),
            "multiple": .bool(allowsMultiple),
        ]
        return draft
    }
}
