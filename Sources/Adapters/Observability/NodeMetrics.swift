/// All metrics of one node, which the admin port exports.
///
/// Gauges that must be sampled, such as queue depths and sizes, are set just before `text` is read.
package struct NodeMetrics: Sendable {
    /// This and `sendToDeliver` are message latencies, in microseconds.
    package let sendToCommit = Histogram.microseconds()
    package let sendToDeliver = Histogram.microseconds()

    package let fsync = Histogram.microseconds()
    package let walBatchBytes = Histogram.sizes()
    package let walBatchItems = Histogram.sizes()
    package let walBytesWritten = Counter()
    package let walBytes = Gauge()

    package let commits = Counter()
    /// Entries applied by all replicas on this node. Not exported.
    package let appliedEntries = Counter()
    package let elections = Counter()
    package let leaders = Gauge()
    package let replicas = Gauge()
    /// The most entries by which a follower lags, among the partitions that this node leads.
    package let replicationLag = Gauge()
    package let partitionsBelowReplicationFactor = Gauge()
    package let partitionsUnavailable = Gauge()
    package let survivableNodeFailures = Gauge()
    package let survivesZoneLoss = LabelledCounter()
    package let moves = Gauge()
    package let moving = MoveMetrics()
    package let peerFrames = LabelledCounter()

    package let suspicions = Counter()
    package let falseAlarms = Counter()
    /// The counters of the gossip machine and its socket, by event.
    package let gossip = LabelledCounter()
    package let localHealth = Gauge()

    package let connections = Gauge()
    package let sessions = Gauge()
    /// Connections that were closed because of a limit, by limit.
    package let connectionsRefused = LabelledCounter()
    package let framesIn = Counter()
    package let framesOut = Counter()
    package let sent = Counter()
    package let delivered = Counter()
    package let refusals = LabelledCounter()
    package let deduplicated = Counter()
    package let erased = LabelledCounter()
    /// Milliseconds from a commit until its inbox rows are updated.
    package let inboxLag = Gauge()

    /// Push attempts, labelled with the provider and the result, separated by a space.
    package let pushes = LabelledCounter()

    package let eventAttempts = LabelledCounter()
    package let botEvents = LabelledCounter()
    package let eventBacklog = Gauge()
    package let eventLagSeconds = Gauge()

    /// Bytes of files whose partitions are held here, by kind.
    package let mediaBytes = LabelledCounter()
    package let mediaMissing = Gauge()
    package let mediaRepairs = Counter()
    package let mediaCompared = Counter()
    package let bucketErrors = Counter()
    package let mediaNotFound = Counter()
    package let bucketDeletionsStopped = Gauge()

    package let searchBacklog = Gauge()
    package let searchStaleVolumes = Gauge()

    /// The depth of each queue, by its name.
    package let queueDepths = LabelledCounter()
    package let queueLimits = LabelledCounter()

    /// Live actors, by kind.
    package let actors = LabelledCounter()
    /// For each turn of an event loop, in microseconds: its CPU time, and the elapsed time of its tasks.
    package let loopTurnCPU = Histogram.microseconds()
    package let loopTasks = Histogram.microseconds()
    package let storeBytes = Gauge()
    package let storeMemoryBytes = Gauge()
    package let storeOperations = LabelledCounter()
    package let databaseOperations = LabelledCounter()
    package let residentBytes = Gauge()
    package let diskFreeBytes = Gauge()
    package let uptimeSeconds = Gauge()
    /// This and `backupAgeSeconds` are negative while unknown.
    package let diskUsedBytes = Gauge()
    package let backupAgeSeconds = Gauge()

    package init() {
        diskUsedBytes.set(-1)
        backupAgeSeconds.set(-1)
    }

    /// Everything as Prometheus text, families in a fixed order.
    package var text: String {
        var text = PrometheusText()
        writeMessages(&text)
        writeReplication(&text)
        writeClients(&text)
        writeFiles(&text)
        writeProcess(&text)
        return text.output
    }

    private func writeMessages(_ text: inout PrometheusText) {
        text.seconds(
            "send_to_commit_seconds", "Time from a partition's leader taking up a send to its answer.",
            sendToCommit)
        text.seconds(
            "send_to_deliver_seconds",
            "Time from a message's timestamp to its arrival at the node of a connected device, also the sender's.",
            sendToDeliver)
        text.seconds("fsync_seconds", "Time to write and sync one write-ahead log batch.", fsync)
        text.histogram("wal_batch_bytes", "Bytes of one write-ahead log batch.", walBatchBytes)
        text.histogram("wal_batch_items", "Items of one write-ahead log batch.", walBatchItems)
        text.counter("wal_written_bytes_total", "Bytes written to the write-ahead log.", walBytesWritten)
        text.gauge("wal_bytes", "Bytes of all log segments.", walBytes)
        text.counter("commits_total", "Entries committed by partitions led here.", commits)
    }

    private func writeReplication(_ text: inout PrometheusText) {
        text.counter("elections_total", "Leaderships won here, by election or transfer.", elections)
        text.gauge("leaders", "Partitions led here.", leaders)
        text.gauge("replicas", "Partition replicas held here.", replicas)
        text.gauge(
            "replication_lag_entries", "Entries the slowest follower of a partition led here is behind.",
            replicationLag)
        text.gauge(
            "partitions_below_replication_factor", "Partitions with too few live replicas.",
            partitionsBelowReplicationFactor)
        text.gauge("partitions_unavailable", "Partitions without a quorum.", partitionsUnavailable)
        text.gauge(
            "survivable_node_failures", "Further node failures that every group survives.",
            survivableNodeFailures)
        text.gauges(
            "survives_zone_loss", "1 if every group survives the loss of the zone.", label: "zone",
            survivesZoneLoss)
        text.gauge("moves", "Partition moves in flight.", moves)
        moving.write(&text)
        text.counters(
            "peer_frames_sent_total",
            "Frames queued for other nodes: raft, upkeep (heartbeats, clocks and leases), or other.",
            label: "kind", peerFrames)
        text.counter(
            "gossip_suspicions_total", "Suspicions of members, raised here or heard from others.", suspicions)
        text.counter(
            "gossip_false_alarms_total", "Suspected or dead members that turned out to be alive.", falseAlarms
        )
        text.counters("gossip_events_total", "Gossip events by type.", label: "event", gossip)
        text.gauge(
            "gossip_local_health", "Multiplier of this node's gossip timeouts; 1 is healthy.", localHealth)
    }

    private func writeClients(_ text: inout PrometheusText) {
        text.gauge("connections", "Open client connections.", connections)
        text.gauge("sessions", "Live device sessions.", sessions)
        text.gauges(
            "actors", "Live actors: connections, conversations, groups or users.", label: "kind", actors)
        text.counters(
            "connections_refused_total",
            "Client connections closed for a limit: total, address, slow (no token, body or reading in time), or bytes (stalled while others waited for memory).",
            label: "reason", connectionsRefused)
        text.counter("frames_in_total", "WebSocket text frames from clients.", framesIn)
        text.counter(
            "frames_out_total", "Frames to clients, over WebSockets, event streams and long polls.", framesOut
        )
        text.counter("messages_sent_total", "New messages committed by partitions led here.", sent)
        text.counter(
            "messages_delivered_total", "Messages written to sessions of this node, live or in a catch-up.",
            delivered)
        text.counters(
            "messages_erased_total", "Messages that this node has erased by age, as leader.", label: "reason",
            erased)
        text.counters("refusals_total", "Refusals by code.", label: "code", refusals)
        text.pairs(
            "push_total", "Push notifications by provider and result.", labels: ("provider", "result"), pushes
        )
        text.counters("events_total", "Attempts to send an event, by result.", label: "result", eventAttempts)
        text.counters(
            "bot_events_total", "Attempts to send an event to a bot, and skipped events.", label: "result",
            botEvents)
        text.gauge("events_backlog", "Pending events of the partitions led here, at least.", eventBacklog)
        text.gauge("events_lag_seconds", "Age of the oldest pending event.", eventLagSeconds)
        text.counter("deduplicated_total", "Retried sends that returned the original result.", deduplicated)
        text.gauge(
            "inbox_lag_milliseconds",
            "Time from the newest message's timestamp to the arrival of its inbox rows.", inboxLag)
        text.gauge("search_backlog_conversations", "Conversations that wait to be indexed.", searchBacklog)
        text.gauge(
            "search_stale_volumes", "Parts of the search index that still contain deleted text.",
            searchStaleVolumes)
        text.gauges("queue_depth", "Entries or bytes waiting.", label: "queue", queueDepths)
        text.gauges("queue_limit", "Capacity of the queue.", label: "queue", queueLimits)
    }

    private func writeFiles(_ text: inout PrometheusText) {
        text.gauges("media_bytes", "Bytes of uploaded files held here.", label: "kind", mediaBytes)
        text.gauge(
            "media_missing_chunks", "Chunks of files that this replica still has to fetch.", mediaMissing)
        text.counter(
            "media_repaired_chunks_total", "Missing or damaged chunks fetched from another node.",
            mediaRepairs)
        text.counter(
            "media_compared_files_total", "Files whose chunks were compared with the leader's list.",
            mediaCompared)
        text.counter(
            "media_bucket_errors_total", "Requests to the bucket for files that failed after their retries.",
            bucketErrors)
        text.counter(
            "media_missing_total", "Reads of a file whose bytes are missing or damaged in every copy.",
            mediaNotFound)
        text.gauge(
            "media_deletions_stopped", "1 while this node cannot prove that its cluster owns the bucket.",
            bucketDeletionsStopped)
    }

    private func writeProcess(_ text: inout PrometheusText) {
        text.seconds("event_loop_turn_cpu_seconds", "CPU time of one turn of an event loop.", loopTurnCPU)
        text.seconds(
            "event_loop_tasks_seconds", "Elapsed time of the tasks of one turn, including waits.", loopTasks)
        text.gauge("store_bytes", "Bytes of the state store on disk.", storeBytes)
        text.gauge("store_memory_bytes", "Memory of the state store.", storeMemoryBytes)
        text.counters(
            "store_operations_total", "Rows read, scanned and written, and scans, in the state store.",
            label: "operation", storeOperations)
        text.counters(
            "rocksdb_operations_total",
            "Row reads and writes of the state store that reached RocksDB, and prefetched pages.",
            label: "operation", databaseOperations)
        text.gauge("memory_resident_bytes", "Resident memory of the process.", residentBytes)
        text.gauge("disk_free_bytes", "Free bytes where the data directory is.", diskFreeBytes)
        text.gaugeIfKnown("disk_used_bytes", "Bytes that the whole data directory takes.", diskUsedBytes)
        text.gaugeIfKnown(
            "backup_age_seconds", "Seconds since the last finished backup began.", backupAgeSeconds)
        text.gauge("uptime_seconds", "Seconds since the process started.", uptimeSeconds)
    }
}
