/* SPDX-License-Identifier: MPL-2.0 */
/* Declares every counter of the cluster status, in one list for each producer.
 * doc/hacking.md explains how to add one. Names, keys and metrics never change.
 *
 * field   The name on the wire and for dfs_counter.
 * source  The value in the producer, or ELSEWHERE if other code sets the field.
 * member  BY_NAME for every new counter, which shows as null if a node omits it. Older
 *         ones show as 0, and are a MEMBER of the public struct, in dfs_storage_t
 *         (STORAGE), or copied by OTHER code. An OPTIONAL member shows as null.
 * key     The path in the JSON of the status or of the node, or "".
 * unit    A value of enum counter_unit, without its prefix.
 * help    The meaning, with literals in single quotes, or "" to share the previous one.
 * ...     The metric, if any, with the name and value of each label. The rows of one
 *         metric are adjacent. It is a gauge unless its name ends in _total. */
#ifndef MSGS_COUNTER_TABLE_H
#define MSGS_COUNTER_TABLE_H

#define ELSEWHERE COUNTER_UNSET

/* clang-format off */
/* Each row also declares its source as a member of core_status_t. */
#define CORE_COUNTERS(X) \
    X (sessions, sessions, MEMBER, "sessions", COUNT, \
       "The number of client sessions.") \
    X (chunks_under_replicated, under_replicated, MEMBER, "chunks_under_replicated", \
       COUNT, "The number of under-replicated chunks.", "dfs_chunks_short_of_copies") \
    X (chunks_surplus, surplus, MEMBER, "chunks_surplus", COUNT, \
       "The number of over-replicated chunks.") \
    X (chunks_moving, moves, MEMBER, "chunks_moving", COUNT, \
       "The number of chunks that must move because of a drain or failure domains.") \
    X (chunks_lost, lost, MEMBER, "chunks_lost", COUNT, \
       "The number of chunks that have no replica on a live worker. This includes " \
       "chunks that are only unavailable until a worker returns.", "dfs_chunks_lost") \
    X (repair_queued, repair_queued, MEMBER, "repair.queued", COUNT, \
       "The number of chunks that are queued for repair, without those that wait for " \
       "free space or for more workers.", "dfs_repair_queued_chunks") \
    X (repair_active, repair_active, MEMBER, "repair.active", COUNT, \
       "The number of running repairs.") \
    X (repair_waiting, repair_waiting, MEMBER, "repair.waiting", COUNT, \
       "The number of chunks that cannot be repaired at the moment.") \
    X (repair_no_room, waiting_room, MEMBER, "repair.no_room", COUNT, \
       "The waiting chunks for which no worker has enough free space.") \
    X (repair_bytes_per_second, repair_bytes_per_second, MEMBER, \
       "repair.bytes_per_second", BYTES, "The current throughput of repair.", \
       "dfs_repair_bytes_per_second") \
    X (repair_eta_seconds, repair_eta_seconds, OPTIONAL, "repair.eta_seconds", COUNT, \
       "The estimated remaining time of repair, if there is an estimate.") \
    X (repair_held_ns, repair_held_ns, MEMBER, "repair.held_seconds", SECONDS_LEFT, \
       "The remaining time for which repair is paused.") \
    X (repair_space, repair_space, BY_NAME, "", BYTES, \
       "The data that repair may still add to the workers that accept chunks.") \
    X (reclaim_waits, reclaim_waits, MEMBER, "reclaim.waits", FLAG, \
       "Whether reclaim waits for reports of workers, or because the leader is new.") \
    X (copies_trimmed, trimmed, MEMBER, "reclaim.copies_trimmed", COUNT, \
       "The number of surplus replicas that were deleted under the current leader.") \
    X (rebalancing, rebalancing, MEMBER, "rebalance.active", FLAG, \
       "Whether rebalancing is in progress.") \
    X (rebalance_moved, rebalance_moved, MEMBER, "rebalance.moved", COUNT, \
       "The number of replicas that rebalancing has moved.") \
    X (rebalance_looks, rebalance_looks, MEMBER, "", COUNT, \
       "The number of times that the leader has compared the workers' disk usage.") \
    X (fill_mean, fill_mean, MEMBER, "rebalance.fill_mean_permille", PERMILLE, \
       "The mean disk usage of the workers.") \
    X (fill_farthest, fill_farthest, MEMBER, "rebalance.fill_farthest_permille", \
       PERMILLE, "The largest deviation of a worker from the mean disk usage.") \
    X (carried_accepted, carried_accepted, BY_NAME, "carried.accepted", COUNT, \
       "The small chunks that the current leader has admitted to the metadata log.", \
       "dfs_carried_accepted_chunks_total") \
    X (reads, reads, MEMBER, "reads.pieces", COUNT, \
       "The pieces (chunks or ranges of chunks) that were read through any broker " \
       "under the current leader. Reads on followers appear after a few seconds.") \
    X (reads_hedged, reads_hedged, MEMBER, "reads.hedged", COUNT, \
       "The pieces that a second worker was asked for, because the first was slow.") \
    X (reads_stolen, reads_stolen, MEMBER, "reads.stolen", COUNT, \
       "The pieces that were reassigned from a busy worker to an idle one.") \
    X (coding_queued, coding_queued, STORAGE (coding.queued), "storage.coding.queued", \
       COUNT, "The number of chunks that are old enough to be converted.", \
       "dfs_conversion_queued_chunks", "to", "coded") \
    X (bucket_queued, bucket_queued, STORAGE (bucket.queued), \
       "storage.to_bucket.queued", COUNT, "", \
       "dfs_conversion_queued_chunks", "to", "bucket") \
    X (coding_running, coding_running, STORAGE (coding.running), \
       "storage.coding.active", COUNT, \
       "The number of chunks that are being converted.", \
       "dfs_conversion_active_chunks", "to", "coded") \
    X (bucket_running, bucket_running, STORAGE (bucket.running), \
       "storage.to_bucket.active", COUNT, "", \
       "dfs_conversion_active_chunks", "to", "bucket") \
    X (coding_done, coding_done, STORAGE (coding.done), "storage.coding.done", COUNT, \
       "The chunks that were converted under the current leader.", \
       "dfs_converted_chunks_total", "to", "coded") \
    X (bucket_done, bucket_done, STORAGE (bucket.done), "storage.to_bucket.done", \
       COUNT, "", "dfs_converted_chunks_total", "to", "bucket") \
    X (coding_bytes, coding_bytes, STORAGE (coding.bytes), \
       "storage.coding.bytes_done", BYTES, \
       "The uncompressed size of the chunks converted under the current leader.", \
       "dfs_converted_bytes_total", "to", "coded") \
    X (bucket_bytes, bucket_bytes, STORAGE (bucket.bytes), \
       "storage.to_bucket.bytes_done", BYTES, "", \
       "dfs_converted_bytes_total", "to", "bucket") \
    X (coding_no_domains, coding_no_domains, STORAGE (coding_no_domains), \
       "storage.coding.no_domains", COUNT, \
       "The chunks that cannot be converted for lack of failure domains " \
       "('no_domains'), free space ('no_space') or a usable bucket ('no_bucket').", \
       "dfs_conversion_blocked_chunks", "to", "coded", "reason", "no_domains") \
    X (coding_no_room, coding_no_room, STORAGE (coding_no_space), \
       "storage.coding.no_space", COUNT, "", \
       "dfs_conversion_blocked_chunks", "to", "coded", "reason", "no_space") \
    X (bucket_blocked, bucket_blocked, STORAGE (bucket_blocked), \
       "storage.to_bucket.blocked", COUNT, "", \
       "dfs_conversion_blocked_chunks", "to", "bucket", "reason", "no_bucket") \
    X (stripes_degraded, stripes_degraded, STORAGE (stripes_degraded), \
       "storage.stripes_degraded", COUNT, \
       "The number of erasure-coded chunks that lack a shard. They also count as " \
       "under-replicated.", "dfs_stripes_degraded")

/* fill_counters in broker/links/status/status.c evaluates these sources. */
#define CLUSTER_COUNTERS(X) \
    X (uptime_ns, self->now - self->started, MEMBER, "uptime_seconds", SECONDS, \
       "The uptime of the replying broker.") \
    X (files, totals->files, MEMBER, "files", COUNT, \
       "The number of files, noncurrent versions and delete markers.", "dfs_files") \
    X (directories, totals->directories, MEMBER, "directories", COUNT, \
       "The number of directories, and of keys with noncurrent versions or markers.") \
    X (chunks, totals->chunks, MEMBER, "chunks", COUNT, \
       "The number of unique chunks.", "dfs_chunks") \
    X (bytes_logical, totals->bytes_logical, MEMBER, "bytes_logical", BYTES, \
       "The sum of all file sizes.", "dfs_logical_bytes") \
    X (bytes_unique, totals->bytes_unique, MEMBER, "bytes_unique", BYTES, \
       "The data size after deduplication, without replication.", "dfs_unique_bytes") \
    X (bytes_stored, ELSEWHERE, MEMBER, "bytes_stored", BYTES, \
       "The disk space in use on live workers, without buckets.", "dfs_stored_bytes") \
    X (inline_bytes, totals->inline_bytes, MEMBER, "bytes_inline", BYTES, \
       "The size of the data that is stored inline in the metadata.") \
    X (carried_chunks, totals->carried_chunks, BY_NAME, "carried.chunks", COUNT, \
       "The number of small chunks that the brokers store until workers have them.", \
       "dfs_carried_chunks") \
    X (carried_bytes, totals->carried_bytes, BY_NAME, "carried.bytes", BYTES, \
       "The size of the chunks that the brokers store until workers have them.", \
       "dfs_carried_bytes") \
    X (history_bytes, totals->history_bytes, BY_NAME, "", BYTES, \
       "The size of the replaced and removed contents that history keeps.") \
    X (snapshot_bytes, totals->snapshot_bytes, BY_NAME, "", BYTES, \
       "The size of the contents that only snapshots keep.") \
    X (reader_holds, totals->reader_holds, BY_NAME, "", COUNT, \
       "The number of temporary snapshots for long reads.") \
    X (files_lost, ELSEWHERE, MEMBER, "files_lost", COUNT, \
       "The number of files and noncurrent versions that need lost chunks, as far as " \
       "the scan has progressed.", "dfs_files_lost") \
    X (files_lost_known, ELSEWHERE, MEMBER, "files_lost_known", FLAG, \
       "Whether the scan for lost files has covered all files.") \
    X (repair_no_worker, ELSEWHERE, MEMBER, "repair.no_worker", COUNT, \
       "The waiting chunks for which no further worker accepts new replicas.") \
    X (reclaim_held, mail->hold.held, MEMBER, "reclaim.held", FLAG, \
       "Whether reclaim is paused until an administrator resumes it.") \
    X (chunks_free, totals->free, MEMBER, "reclaim.chunks_free", COUNT, \
       "The number of unused chunks.") \
    X (chunks_condemned, totals->condemned, MEMBER, "reclaim.chunks_condemned", COUNT, \
       "The number of chunks that are marked for deletion.") \
    X (copies_dropping, totals->drops, MEMBER, "reclaim.copies_dropping", COUNT, \
       "The number of replicas whose deletion the workers have not yet confirmed.") \
    X (chunks_reclaimed, totals->reclaimed, MEMBER, "reclaim.chunks_dropped", COUNT, \
       "The number of chunks that were deleted since the broker started.") \
    X (bytes_reclaimed, totals->reclaimed_bytes, MEMBER, "reclaim.bytes_dropped", \
       BYTES, "The size of the chunks that were deleted since the broker started.") \
    X (rebalance_ended_ago_ns, ELSEWHERE, OPTIONAL, "rebalance.ended_ago_seconds", \
       SECONDS, "The time since the last rebalancing ended.") \
    X (bytes_moved_up, ELSEWHERE, STORAGE (bytes_moved_up), "storage.bytes_moved_up", \
       BYTES, \
       "The bytes that the live workers have moved up to 'ssd' or down to 'hdd' " \
       "since they started.", "dfs_tier_moved_bytes", "to", "ssd") \
    X (bytes_moved_down, ELSEWHERE, STORAGE (bytes_moved_down), \
       "storage.bytes_moved_down", BYTES, "", "dfs_tier_moved_bytes", "to", "hdd") \
    X (backups_scheduled, backups_scheduled, BY_NAME, \
       "backups.scheduled", COUNT, "The number of scheduled backups of the files.", \
       "dfs_backups_scheduled") \
    X (file_backup_age_ns, file_backup_age_ns, BY_NAME, "backups.age_seconds", \
       SECONDS, "The time since any of the scheduled backups last succeeded.", \
       "dfs_backup_age_seconds") \
    X (workers_uncounted, ELSEWHERE, STORAGE (workers_uncounted), \
       "storage.workers_uncounted", COUNT, \
       "The workers that the totals omit, because they are starting or too old.")

/* member_status in broker/links/status/status_brokers.c evaluates these sources. */
#define BROKER_COUNTERS(X) \
    X (voter, m->part == JOURNAL_VOTER, MEMBER, "voter", FLAG, \
       "Whether the broker counts toward the quorum.") \
    X (log_index, m->self ? journal->last_index : m->match, MEMBER, "log_index", \
       COUNT, "The last log entry that the broker is known to have.") \
    X (applied, m->self ? totals->applied : m->match, MEMBER, "applied", COUNT, \
       "The last entry that the replying broker has applied; 'log_index' for others.") \
    X (memory, m->self ? memory : COUNTER_UNSET, MEMBER, "memory", BYTES, \
       "The resident memory of the replying broker, and 0 for the others.") \
    X (term, m->self ? journal->term : COUNTER_UNSET, OPTIONAL, "term", COUNT, \
       "The Raft term. Only the replying broker has this value.") \
    X (heard_ago_ns, m->self ? COUNTER_UNSET : m->heard_ns, OPTIONAL, "heard_ago_ms", \
       MILLIS, "The time since its last message to the replying broker, if any.") \
    X (lag, ELSEWHERE, OTHER, "lag", COUNT, \
       "The number of metadata log entries that the broker has not acknowledged to " \
       "the leader.", "dfs_broker_lag_entries")

/* worker_status_of in broker/links/status/status.c evaluates these sources. */
#define WORKER_COUNTERS(X) \
    X (drained, w->drained, MEMBER, "drained", FLAG, \
       "Whether a drain is complete, so that the worker can be removed.") \
    X (heard_ago_ns, ELSEWHERE, MEMBER, "heard_ago_ms", MILLIS, \
       "The time since its last heartbeat.") \
    X (chunks, beat->chunks, MEMBER, "chunks", COUNT, \
       "The number of replicas and shards that it stores.") \
    X (copies, ELSEWHERE, MEMBER, "", COUNT, \
       "Its replicas, according to the brokers.") \
    X (bytes_used, beat->used, MEMBER, "bytes_used", BYTES, \
       "The disk space that replicas use, including quarantined replicas. It is 0 " \
       "for a bucket.", "dfs_worker_used_bytes") \
    X (bytes_free, ELSEWHERE, MEMBER, "bytes_free", BYTES, \
       "Its free disk space. It is 0 for a bucket.") \
    X (bytes_live, ELSEWHERE, MEMBER, "bytes_live", BYTES, \
       "The part of 'bytes_used' with live replicas. The rest shows as QUARANTINED.") \
    X (flaps, w->flaps, MEMBER, "flaps", COUNT, \
       "The number of times that it has recently disconnected and returned.") \
    X (damped_ns, w->damped_ns, MEMBER, "damped_ms", MILLIS, \
       "The remaining time in which it receives no new replicas because of flaps.")

/* send_heartbeat in worker/links/link_send.c evaluates these sources. */
#define HEARTBEAT_COUNTERS(X) \
    X (memory, load.memory, MEMBER, "memory", BYTES, "Its resident memory.") \
    X (cpu_permille, load.cpu_permille, MEMBER, "cpu_permille", PERMILLE, \
       "The CPU usage of its process, as a fraction of the cores that it may use.") \
    X (disk_permille, load.disk_permille, MEMBER, "disk_permille", PERMILLE, \
       "The fraction of the time in which its busiest disk is in use.", \
       "dfs_worker_disk_busy_ratio") \
    X (streams, flow.streams, MEMBER, "streams", COUNT, \
       "The number of streams through which clients read from it.") \
    X (bytes_in, flow.bytes_in, MEMBER, "bytes_in", BYTES, \
       "The chunk data that the worker has received from clients and from other " \
       "workers.", "dfs_worker_received_bytes_total") \
    X (bytes_out, flow.bytes_out, MEMBER, "bytes_out", BYTES, \
       "The chunk data that the worker has sent to clients and to other workers.", \
       "dfs_worker_sent_bytes_total") \
    X (bytes_sealed, flow.bytes_sealed, OTHER, "bytes_sealed", BYTES, \
       "The part of 'bytes_in' and 'bytes_out' under AES-GCM or ChaCha20-Poly1305.") \
    X (cache_hits, flow.cache_hits, MEMBER, "cache_hits", COUNT, \
       "The lookups in its cache that succeeded, and those that failed.") \
    X (cache_misses, flow.cache_misses, MEMBER, "cache_misses", COUNT, "") \
    X (scrub_passes, scrub.passes, MEMBER, "scrub_passes", COUNT, \
       "The number of its disks on which a requested scrub is running.") \
    X (scrubbed, scrub.chunks, MEMBER, "scrubbed", COUNT, \
       "The replicas that the worker's scrub has checked.") \
    X (scrub_damaged, scrub.damaged, MEMBER, "scrub_damaged", COUNT, \
       "The corrupt replicas that scrubs found.", "dfs_scrub_damaged_chunks_total")

/* The broker also repeats these fields of a heartbeat in the worker's status. */
#define RELAYED_COUNTERS(X) \
    HEARTBEAT_COUNTERS (X) \
    X (cipher) X (sealed_port) X (stream_lo) X (stream_hi) X (clock_ns)
/* clang-format on */

#endif
