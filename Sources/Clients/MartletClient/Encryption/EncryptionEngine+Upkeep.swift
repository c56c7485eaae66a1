import EncryptionRules

/// Background work: publishing keys, retrying commits, answering members, finding and expiring keys.
extension EncryptionEngine {
    struct Upkeep {
        var isClosed = false
        var isDue = false
        /// The conversations whose missing keys were sought since the device was unlocked.
        var searchedChats: Set<String> = []
        var seeksKeys = false
        var pause: Int?
        var task, timer: Task<Void, Never>?
        var expiry: (at: Int, task: Task<Void, Never>)?
        /// Notes from other members that this device has handled, and left for the account's other devices.
        var handledNotes: Set<String> = []
        /// The server's retention position in each conversation whose archived keys are still to be updated.
        var goneKeys: [String: Int] = [:]
        var mayFollowRetention = true
        let secretLock = AsyncLock()
    }

    private static let hour = 3_600_000

    /// Publishes the device's keys now if there is a connection, and otherwise later in the background.
    func start() async throws {
        try await load()
        scheduleExpiry(at: now)
        guard status.state == .connected else { return }
        do {
            try await checkAccount()
        } catch let error as ClientError where error.isTransient && device.isUnlocked {}
    }

    func close() async {
        upkeep.isClosed = true
        for task in [upkeep.task, upkeep.timer, upkeep.expiry?.task] { task?.cancel() }
        await closeStore()
    }

    func connected(_ welcome: Welcome) {
        // A restore can bring back what retention had removed.
        if clusterID != nil, clusterID != welcome.clusterID { upkeep.goneKeys = [:] }
        (connection, clusterID) = (randomID(), welcome.clusterID)
        changes += 1
        scheduleUpkeep(seeksKeys: true)
    }

    func accountChanged() {
        changes += 1
        scheduleUpkeep()
    }

    func scheduleUpkeep(seeksKeys: Bool = false) {
        (upkeep.isDue, upkeep.seeksKeys) = (true, upkeep.seeksKeys || seeksKeys)
        guard upkeep.task == nil, !upkeep.isClosed else { return }
        upkeep.timer?.cancel()
        upkeep.task = Task {
            var isComplete = true
            while upkeep.isDue, !upkeep.isClosed { isComplete = (try? await doUpkeep()) == true }
            upkeep.pause = isComplete && device.waiting.isEmpty ? nil : NotePlan.pause(after: upkeep.pause)
            upkeep.task = nil
            upkeep.timer = Task { [weak self, pause = upkeep.pause ?? Self.hour] in
                if (try? await Task.sleep(for: .milliseconds(pause))) != nil {
                    await self?.repeatUpkeep()
                }
            }
        }
    }

    func scheduleExpiry(at time: Int) {
        guard time < upkeep.expiry?.at ?? .max, !upkeep.isClosed else { return }
        upkeep.expiry?.task.cancel()
        let delay = min(max(time - now, 1_000), Self.hour)
        upkeep.expiry = (
            time,
            Task { [weak self] in
                if (try? await Task.sleep(for: .milliseconds(delay))) != nil {
                    await self?.removeExpiredKeys()
                }
            }
        )
    }

    /// Key packages age on a quiet connection too, so this also checks the account.
    private func repeatUpkeep() {
        checkedChanges = nil
        upkeep.mayFollowRetention = true
        scheduleUpkeep(seeksKeys: true)
    }

    private func removeExpiredKeys() async {
        upkeep.expiry = nil
        do {
            try await save()
            try await table.removeExpired(at: Int64(now))
            if let next = try await table.nextExpiry { scheduleExpiry(at: Int(next)) }
        } catch {
            scheduleExpiry(at: now + 10_000)
        }
    }

    /// Returns whether nothing is left to do. One conversation's failure does not hold up the others.
    private func doUpkeep() async throws -> Bool {
        let seeksKeys = upkeep.seeksKeys
        (upkeep.isDue, upkeep.seeksKeys) = (false, false)
        guard status.state == .connected else { return true }
        try await checkAccount()
        let isSecretSettled = (try? await continueReplacement()) != nil
        if options.encryption == .adaptive { _ = try await policy() }
        guard let unlocked else { return isSecretSettled }
        let areChoicesDone = await retryChoices()
        let areNotesDone = (try? await handleNotes(keyring: unlocked)) == true
        for id in device.waiting.keys {
            try? await withChat(id) { chat in
                // Asking another member may prompt their user, so the device first searches its own sources.
                if seeksKeys || !upkeep.searchedChats.contains(id) { try await reopenMissing(in: chat) }
                upkeep.searchedChats.insert(id)
                try await askForKeys(in: chat)
            }
        }
        for id in device.unannounced {
            // Taking the chat's lock waits until its first commit has succeeded or failed.
            try? await withChat(id) { _ in try await announceEncryption(of: id) }
        }
        try await deleteFromArchive(keyring: unlocked)
        try await archiveSharedKeysAgain(under: unlocked.secret)
        try await followRetention(keyring: unlocked)
        return areChoicesDone && isSecretSettled && areNotesDone && device.unannounced.isEmpty
    }
}
