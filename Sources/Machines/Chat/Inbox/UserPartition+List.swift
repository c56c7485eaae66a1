import Model
import Vocabulary

extension UserPartition {
    func list<View: StateView>(
        _ query: ConversationsQuery, of user: UserID, filter: ExpiryFilter?, reader: ChatReader<View>
    ) -> OperationResponse {
        var page = reader.conversations(query, pending: inbox.rows(of: user))
        for index in page.rows.indices { filter?.hidePreview(of: &page.rows[index]) }
        return .conversations(page)
    }
}
