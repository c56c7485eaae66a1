/// Bugs that the simulator can plant, one at a time, to see whether its checks catch them (`tools/mutants`,
/// docs/testing.md). Only the development build contains them (Package.swift).
///
/// Public, because the compiler does not inline `package` functions into other modules.
public enum Mutant: String, CaseIterable, Sendable {
    // Bugs in replication.
    case ackBeforeFsync = "ACK_BEFORE_FSYNC"
    case leaderCountsUnsynced = "LEADER_COUNTS_UNSYNCED"
    case voteNotPersisted = "VOTE_NOT_PERSISTED"
    case voteBeforeFsync = "VOTE_BEFORE_FSYNC"
    case candidacyBeforeFsync = "CANDIDACY_BEFORE_FSYNC"
    case voteIgnoresLog = "VOTE_IGNORES_LOG"
    case commitOldTerm = "COMMIT_OLD_TERM"
    case applyBeyondDurable = "APPLY_BEYOND_DURABLE"
    case fsyncByIndex = "FSYNC_BY_INDEX"
    case noNoop = "NO_NOOP"
    case appendTruncates = "APPEND_TRUNCATES"
    case heartbeatCommitsAll = "HEARTBEAT_COMMITS_ALL"
    case prevoteOff = "PREVOTE_OFF"
    case stickinessOff = "STICKINESS_OFF"
    case checkQuorumOff = "CHECKQUORUM_OFF"
    case learnerRefusesVote = "LEARNER_REFUSES_VOTE"
    case staleReplicaAccepted = "STALE_REPLICA_ACCEPTED"
    // Bugs in reads.
    case readRoundReused = "READ_ROUND_REUSED"
    case readBeforeNoop = "READ_BEFORE_NOOP"
    // Bugs in Raft configuration changes.
    case twoConfigChanges = "TWO_CONFIG_CHANGES"
    case learnerCounted = "LEARNER_COUNTED"
    case jointNewOnly = "JOINT_NEW_ONLY"
    // Bugs in the log and snapshots.
    case compactUnpersisted = "COMPACT_UNPERSISTED"
    case snapshotNotRecorded = "SNAPSHOT_NOT_RECORDED"
    case divergenceByLeader = "DIVERGENCE_BY_LEADER"
    case corruptionTruncated = "CORRUPTION_TRUNCATED"
    case checksumIgnored = "CHECKSUM_IGNORED"
    case segmentDroppedEarly = "SEGMENT_DROPPED_EARLY"
    case logEndIgnored = "LOG_END_IGNORED"
    case tailTrusted = "TAIL_TRUSTED"
    // Bugs in group 0.
    case abortAfterJoint = "ABORT_AFTER_JOINT"
    case finishEarly = "FINISH_EARLY"
    case replicaReused = "REPLICA_ID_REUSED"
    case oldMetadataBuries = "OLD_METADATA_BURIES"
    case burialForgotten = "BURIAL_FORGOTTEN"
    case filesLeftBehind = "FILES_LEFT_BEHIND"
    // Bugs in gossip.
    case noRefutation = "NO_REFUTATION"
    case oldIncarnationWins = "OLD_INCARNATION_WINS"
    // Bugs in the replicated chat state machine.
    case dedupOnlyAtPropose = "DEDUP_ONLY_AT_PROPOSE"
    case dedupByClock = "DEDUP_BY_CLOCK"
    case seqAtPropose = "SEQ_AT_PROPOSE"
    case sendWithoutMembership = "SEND_WITHOUT_MEMBERSHIP"
    case receiptsOverwrite = "RECEIPTS_OVERWRITE"
    case readNotDelivered = "READ_NOT_DELIVERED"
    case removedSeesOn = "REMOVED_SEES_ON"
    case ownSendUnread = "OWN_SEND_UNREAD"
    case systemCounted = "SYSTEM_COUNTED"
    case membershipWithoutEpoch = "MEMBERSHIP_WITHOUT_EPOCH"
    case inboxVersionKept = "INBOX_VERSION_KEPT"
    case archiveKept = "ARCHIVE_KEPT"
    case pendingRowIgnored = "PENDING_ROW_IGNORED"
    case settingsNotShown = "SETTINGS_NOT_SHOWN"
    case typingPastBlock = "TYPING_PAST_BLOCK"
    case presencePastBlock = "PRESENCE_PAST_BLOCK"
    case presenceChangeLost = "PRESENCE_CHANGE_LOST"
    // Bugs in rejoining a group.
    case earlierPeriodForgotten = "EARLIER_PERIOD_FORGOTTEN"
    case removedJoinsByLink = "REMOVED_JOINS_BY_LINK"
    // Bugs in the operator's retention.
    case goneNotTold = "GONE_NOT_TOLD"
    case goneStillUnread = "GONE_STILL_UNREAD"
    // Bugs in pinned messages.
    case pinOutlivesMessage = "PIN_OUTLIVES_MESSAGE"
    // Bugs in annotations.
    case annotationPastClosing = "ANNOTATION_PAST_CLOSING"
    case privateAnnotationCaughtUp = "PRIVATE_ANNOTATION_CAUGHT_UP"
    // Bugs in calls.
    case secondCall = "SECOND_CALL"
    case secondSeat = "SECOND_SEAT"
    // Bugs in erasing an account.
    case erasureKeepsReactions = "ERASURE_KEEPS_REACTIONS"
    case erasureOneStep = "ERASURE_ONE_STEP"
    case erasureInOneEntry = "ERASURE_IN_ONE_ENTRY"
    case erasureMissesLateRows = "ERASURE_MISSES_LATE_ROWS"
    // Bugs in accounts.
    case signUpForgotten = "SIGN_UP_FORGOTTEN"
    case refreshOnce = "REFRESH_ONCE"
    // Bugs in sign-up and usernames.
    case usernameErrorIgnored = "USERNAME_ERROR_IGNORED"
    case accountBeforeClaim = "ACCOUNT_BEFORE_CLAIM"
    case reservationIgnored = "RESERVATION_IGNORED"
    case lostClaimIgnored = "LOST_CLAIM_IGNORED"
    case spellingNotReserved = "SPELLING_NOT_RESERVED"
    // Bugs in bots.
    case botKeepsToken = "BOT_KEEPS_TOKEN"
    case botSignsIn = "BOT_SIGNS_IN"
    case botMissesRemoval = "BOT_MISSES_REMOVAL"
    case botLoopUnchecked = "BOT_LOOP_UNCHECKED"
    // Bugs in push notifications.
    case pushNotResumed = "PUSH_NOT_RESUMED"
    case pushToldForgotten = "PUSH_TOLD_FORGOTTEN"
    case pushPositionIgnored = "PUSH_POSITION_IGNORED"
    case pushMuted = "PUSH_MUTED"
    // Bugs in fan-out.
    case outboxForgotten = "OUTBOX_FORGOTTEN"
    case outboxScalar = "OUTBOX_SCALAR"
    case resendSkipped = "RESEND_SKIPPED"
    case rowsAckedEarly = "ROWS_ACKED_EARLY"
    case rosterStale = "ROSTER_STALE"
    case snapshotStale = "SNAPSHOT_STALE"
    case lostBodyForgotten = "LOST_BODY_FORGOTTEN"
    // Bugs in routers and sessions.
    case pipelineReorders = "PIPELINE_REORDERS"
    case timeoutRefuses = "TIMEOUT_REFUSES"
    case renewalForgotten = "RENEWAL_FORGOTTEN"
    case leaseIgnoresChecksum = "LEASE_IGNORES_CHECKSUM"
    case liveOverGap = "LIVE_OVER_GAP"
    case catchUpRepeats = "CATCH_UP_REPEATS"
    case cursorAhead = "CURSOR_AHEAD"
    case versionAhead = "VERSION_AHEAD"
    case versionWaitsForAllChats = "VERSION_WAITS_FOR_ALL_CHATS"
    case requestIDReused = "REQUEST_ID_REUSED"
    // Bugs in the hosts.
    case sendsSwapped = "SENDS_SWAPPED"
    case respondToMisdirected = "ANSWER_MISDIRECTED"
    case leadershipEndMissed = "LEADERSHIP_END_MISSED"
    case ridersDropped = "RIDERS_DROPPED"
    case refusedIndexRowsDropped = "REFUSED_INDEX_ROWS_DROPPED"
    // Bugs in the shard.
    case stalePlanProposed = "STALE_PLAN_PROPOSED"
    case settledPlanKept = "SETTLED_PLAN_KEPT"
    case changedPartitionSkipped = "CHANGED_PARTITION_SKIPPED"
    case leadsBeforeTermOpens = "LEADS_BEFORE_TERM_OPENS"
    case readBeforeApply = "READ_BEFORE_APPLY"
    case stateRemovedEarly = "STATE_REMOVED_EARLY"
    case snapshotDigestKept = "SNAPSHOT_DIGEST_KEPT"
    case copyEndsWithTerm = "COPY_ENDS_WITH_TERM"
    case followerKeepsNoBacklog = "FOLLOWER_KEEPS_NO_BACKLOG"
    // Bugs in overload handling.
    case turnUnbounded = "TURN_UNBOUNDED"
    case overloadKeepsStream = "OVERLOAD_KEEPS_STREAM"
    case refusedSendOvertaken = "REFUSED_SEND_OVERTAKEN"
    case rateLimitOvertaken = "RATE_LIMIT_OVERTAKEN"
    // Bugs in the handling of lasting faults (rules V1 to V8).
    case noHealing = "NO_HEALING"
    case linksFromGossip = "LINKS_FROM_GOSSIP"
    case slowNodeLeads = "SLOW_NODE_LEADS"
    case noProbation = "NO_PROBATION"
    case cutLinkIgnored = "CUT_LINK_IGNORED"
    case clientsKept = "CLIENTS_KEPT"
    case dropNotTold = "DROP_NOT_TOLD"
    case sharedSlownessBlamed = "SHARED_SLOWNESS_BLAMED"
    case distanceBlamed = "DISTANCE_BLAMED"
    case majoritySetAside = "MAJORITY_SET_ASIDE"
    // Bugs in long-term operation (rules Y1 to Y12).
    case addressesForgotten = "ADDRESSES_FORGOTTEN"
    case ownRetentionCounts = "OWN_RETENTION_COUNTS"
    case removedNodeHeard = "REMOVED_NODE_HEARD"
    case narrowingLeavesFiles = "NARROWING_LEAVES_FILES"
    case clockIsBelieved = "CLOCK_IS_BELIEVED"
    case earlyDatesKept = "EARLY_DATES_KEPT"
    case expiredShown = "EXPIRED_SHOWN"

    #if MUTANTS
    /// The bug that is planted in this process. Only the simulator sets it, before its first run.
    @exclusivity(unchecked) public nonisolated(unsafe) static var active: Mutant?

    @inlinable
    public static func plants(_ bug: Mutant) -> Bool { active == bug }
    #else
    /// Whether this process has the bug. False at compile time, except in the development build.
    @inlinable
    public static func plants(_ bug: Mutant) -> Bool { false }
    #endif
}
