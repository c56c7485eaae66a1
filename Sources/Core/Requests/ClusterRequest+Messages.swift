import Model
import Vocabulary

extension ClusterRequest {
    package static func send(_ request: SendRequest) -> ClusterRequest<SendResponse> {
        .init(.send(request)) { if case .sent(let sent) = $0 { sent } else { nil } }
    }

    package static func history(_ query: HistoryQuery) -> ClusterRequest<HistoryPage> {
        .init(.history(query)) { if case .history(let page) = $0 { page } else { nil } }
    }

    package static func changeMessage(_ request: MessageChangeRequest) -> ClusterRequest<UpdateEvent> {
        .init(.changeMessage(request)) { if case .messageChanged(let event) = $0 { event } else { nil } }
    }

    package static func messageInfo(_ query: InfoQuery) -> ClusterRequest<MessageInfo> {
        .init(.messageInfo(query)) { if case .messageInfo(let info) = $0 { info } else { nil } }
    }

    /// The conversation of a message that the user may see.
    package static func conversationID(of message: MessageID, for user: UserID)
        -> ClusterRequest<ConversationID>
    {
        .init(.message(message, .read(.conversation(by: user)))) {
            if case .conversationID(let id) = $0 { id } else { nil }
        }
    }

    package static func report(_ report: NewReport) -> ClusterRequest<ReportID> {
        .init(.admin(.write(.report(report), nil))) {
            if case .admin(.reported(let id)) = $0 { id } else { nil }
        }
    }

    package static func conversations(_ query: ConversationsQuery) -> ClusterRequest<ConversationsPage> {
        .init(.conversations(query)) { if case .conversations(let page) = $0 { page } else { nil } }
    }

    package static func row(_ id: ConversationID, of user: UserID) -> ClusterRequest<InboxRow> {
        .init(.account(user, .row(id))) { if case .account(.row(let row)) = $0 { row } else { nil } }
    }

    /// The user's next inbox row, in the order of conversation IDs; `nil` after the last.
    package static func row(after id: ConversationID?, of user: UserID) -> ClusterRequest<InboxRow?> {
        .init(.account(user, .rows(after: id, limit: 1))) {
            if case .account(.rows(let page)) = $0 { .some(page.rows.first) } else { nil }
        }
    }

    package static func changeRow(_ id: ConversationID, of user: UserID, _ change: RowSettingsChange)
        -> ClusterRequest<InboxRow>
    {
        .init(.account(user, .settings(id, change, pending: nil))) {
            if case .account(.row(let row)) = $0 { row } else { nil }
        }
    }

    /// The settings that all members share; `nil` unless the user is a member.
    package static func settings(of id: ConversationID, for user: UserID)
        -> ClusterRequest<ConversationSettings?>
    {
        ClusterRequest<ConversationSettings>(.conversation(id, .read(.settings(by: user)))) {
            if case .conversationSettings(let settings) = $0 { settings } else { nil }
        }.absent(on: .notMember, .notFound, .gone)
    }
}
