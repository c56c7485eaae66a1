import Model
import Vocabulary

extension RestCluster {
    /// Asks many partitions at once. The result may be partial.
    ///
    /// - Parameter patienceMilliseconds: how long to wait for partitions without a leader.
    func survey(_ question: SurveyQuestion, patienceMilliseconds: UInt64 = 500) async throws(Refusal)
        -> Survey
    {
        if let read = question.batchRead { try checkFeatureLevel(for: .batch(nil, .read(read))) }
        let survey = await services.cluster.survey(
            question, patienceMilliseconds: patienceMilliseconds, on: loop)
        if let refusal = survey.refusal { throw refusal }
        return survey
    }

    /// Like `survey`, but fails unless every partition responds.
    func completeSurvey(_ question: SurveyQuestion) async throws(Refusal) -> Survey {
        let survey = try await survey(question, patienceMilliseconds: services.limits.sendHoldMilliseconds)
        guard !survey.isPartial else {
            throw Refusal(
                .unavailable, "A partition has no leader; retry later.", retryAfterMilliseconds: 1_000)
        }
        return survey
    }

    /// Empty until the cluster is upgraded. With `isPartial`, some conversations could not be read and are left out.
    func details(of ids: [ConversationID], for user: UserID) async -> (
        found: [ConversationID: ConversationDetails], isPartial: Bool
    ) {
        guard !ids.isEmpty, allows(.release3) else { return ([:], false) }
        guard let survey = try? await survey(.details(ids, for: user)) else { return ([:], true) }
        var details: [ConversationID: ConversationDetails] = [:]
        for case .details(let found) in survey.findings {
            for each in found { details[each.conversation] = each }
        }
        return (details, survey.isPartial)
    }

    /// Those of the users whose accounts were deleted. Users whose partition does not respond are left out.
    func deleted(among users: [UserID]) async -> [UserID] {
        await withTaskGroup(of: UserID?.self) { tasks in
            for user in users {
                tasks.addTask {
                    // A user's partition refuses to list the devices of a deleted account.
                    do throws(Refusal) {
                        _ = try await perform(.account(user, AccountQuery.devices))
                        return nil
                    } catch {
                        return error.code == .gone ? user : nil
                    }
                }
            }
            return await tasks.reduce(into: [UserID]()) { if let user = $1 { $0.append(user) } }.sorted()
        }
    }
}
