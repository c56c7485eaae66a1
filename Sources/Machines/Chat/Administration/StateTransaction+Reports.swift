import Codec
import Model
import Sealing
import Vocabulary

extension ChatRules {
    /// The most open reports by one user in one conversation.
    package static let reportsMax = 100
}

/// Reports of messages. A report exists until it is resolved, or its reporter or the message's sender is erased.
extension StateTransaction {
    /// Reporting a message again returns the open report unchanged.
    mutating func file(_ request: NewReport, at: Timestamp) -> Result<ReportID, Refusal> {
        let id = ReportID(request)
        if report(id) != nil { return .success(id) }
        guard let message = ChatReader(self).message(request.message, for: request.reporter),
            let record = conversation(message.conversation)
        else { return .failure(.noSuchMessage) }
        if message.type == .system { return .failure(.systemMessageReported) }
        if message.amendments.deletedAt != nil { return .failure(.messageGone) }
        let own = Tables.reports(in: message.conversation, request.reporter, as: .reporter)
        guard pairs(in: own, limit: ChatRules.reportsMax).count < ChatRules.reportsMax else {
            return .failure(.tooManyReports)
        }
        let content = message.content.prefix(bytes: NewReport.textBytesMax)
        let report = Report(
            id: id, request: request, at: at, conversation: message.conversation,
            groupName: record.kind == .group ? record.name : nil, sender: message.sender,
            sentAt: message.timestamp, type: message.type, content: content,
            isTruncated: content.utf8.count < message.content.utf8.count)
        set(Tables.report(id), report.encoded())
        for key in Tables.indexes(of: report) { set(key, []) }
        return .success(id)
    }

    /// Deleting the message also resolves its other reports.
    mutating func resolve(_ id: ReportID, _ deletesMessage: Bool, at: Timestamp) -> CommandOutcome {
        guard let report = report(id) else { return .refused(.noSuchReport) }
        remove(report)
        guard deletesMessage else { return .admin(.ok) }
        let messageID = report.request.message
        for other in reports(in: report.conversation, report.sender, as: .sender)
        where other.request.message == messageID {
            remove(other)
        }
        // Retention may have removed the message.
        guard let record = conversation(report.conversation),
            let message = message(report.conversation, messageID.seq, hash60: record.hash60)
        else { return .admin(.ok) }
        let actor = ConversationMember(
            user: .operator, role: .admin, joinedSeq: message.seq, joinedEpoch: 0, markOrdinal: .zero)
        var place = ChangeTarget(id: report.conversation, record: record, member: actor, message: message)
        let changed = delete(&place, .everyone, at: at)
        return .messageChanged(
            MessageChangeOutcome(
                conversation: report.conversation,
                request: MessageChangeRequest(
                    message: messageID, actor: .operator, change: .deleteForEveryone),
                result: .success(changed.event), change: changed.change))
    }

    /// Removes the reports that contain text of an erased user, at most `limit`. Returns their number.
    @discardableResult
    mutating func removeReports(of user: UserID, in conversation: ConversationID, limit: Int) -> Int {
        var count = 0
        for role in Tables.ReportRole.allCases where count < limit {
            for report in reports(in: conversation, user, as: role, limit: limit - count) {
                remove(report)
                count += 1
            }
        }
        return count
    }

    private func reports(
        in conversation: ConversationID, _ user: UserID, as role: Tables.ReportRole, limit: Int = .max
    )
        -> [Report]
    {
        pairs(in: Tables.reports(in: conversation, user, as: role), limit: limit).compactMap {
            report(atEndOf: $0.key)
        }
    }

    private mutating func remove(_ report: Report) {
        for key in [Tables.report(report.id)] + Tables.indexes(of: report) { remove(key) }
    }
}

extension ReportID {
    fileprivate init(_ report: NewReport) {
        let hash = SHA256.hash(report.message.encoded() + report.reporter.text.utf8)
        self.init(high: report.message.raw.high, low: hash.prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
    }
}

extension String {
    /// At most this many bytes, ending with a whole scalar.
    fileprivate func prefix(bytes count: Int) -> String {
        let bytes = Array(utf8.prefix(count + 1))
        guard bytes.count > count else { return self }
        return String(decoding: bytes[..<(bytes.lastIndex { $0 & 0xC0 != 0x80 } ?? 0)], as: UTF8.self)
    }
}

extension Refusal {
    fileprivate static let systemMessageReported = Refusal(.forbidden, "system messages cannot be reported")
    fileprivate static let tooManyReports = Refusal(
        .invalidRequest,
        "you have \(ChatRules.reportsMax) open reports in this conversation; wait until the operator has reviewed them",
        details: [RefusalDetail("max", .number(Int64(ChatRules.reportsMax)))])
}
