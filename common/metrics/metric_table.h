/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the Prometheus metrics, except those of msgs/counter_table.h. A file defines
 * the macro X and then includes this table. Each row has these columns:
 *
 * - The table of doc/reference/metrics.md that lists the metric.
 * - The name. Programs depend on it and on the labels, so they never change.
 * - The type: gauge, counter or histogram.
 * - The meaning, for the line HELP and for the manual. Literals are in single quotes.
 * - The names of the labels, if there are any. */

X (health, dfs_condition, gauge,
   "1 for each current health condition. The severity is 'ok', 'warning', 'critical' "
   "or 'unknown', and 'muted' is 'true' or 'false'. Commas separate the objects. Paths "
   "are omitted, so conditions that differ only in their paths share one series. "
   "Advice has the severity 'ok' and counts as muted, so that rules for faults ignore "
   "it.",
   "code", "severity", "objects", "muted")
X (health, dfs_cluster_state, gauge,
   "The exit status of 'dfs-client status --check': 0 for OK, 1 for warning, 2 for "
   "critical and 3 for unknown. Muted conditions do not count.")
X (health, dfs_cluster_health, gauge,
   "1 for the current health state, and 0 for the others. The states are 'ok', "
   "'degraded' and 'critical'.",
   "state")

X (storage, dfs_storage_objects, gauge, "The number of live replicas and shards.",
   "tier", "form")
X (storage, dfs_storage_data_bytes, gauge,
   "The size of the live replicas and shards, without compression and parity.", "tier",
   "form")
X (storage, dfs_storage_stored_bytes, gauge,
   "The stored size of the live replicas and shards.", "tier", "form")
X (storage, dfs_storage_saved_bytes, gauge,
   "The space saved, compared with uncompressed replicas of the same data.", "tier",
   "form")

X (brokers, dfs_broker_up, gauge,
   "1 if the broker is in contact with the cluster, otherwise 0.", "broker")
X (brokers, dfs_broker_leads, gauge, "1 if the broker is the leader, otherwise 0.",
   "broker")

X (workers, dfs_worker_state, gauge,
   "1 for the current state of the worker, and 0 for the others. The states are "
   "'joining', 'up', 'suspect', 'dead', 'draining' and 'removed'.",
   "worker", "state")
X (workers, dfs_worker_free_bytes, gauge,
   "The space that is available for new replicas. It is 0 unless the worker is 'up' "
   "and its disk condition is 'ok'.",
   "worker")

X (gateway, dfs_http_requests_total, counter,
   "The HTTP requests that the gateway has completed.", "door", "operation", "code")
X (gateway, dfs_http_request_duration_seconds, histogram,
   "The latency of HTTP requests, from the request line to the end of processing.",
   "door", "operation", "code")

X (node, dfs_journal_sync_duration_seconds, histogram,
   "The time that a broker takes to write a batch of metadata log entries to disk.")
X (node, dfs_commit_duration_seconds, histogram,
   "The time from a broker's proposal of a log entry until a quorum of brokers has "
   "stored it.")
X (node, dfs_store_sync_duration_seconds, histogram,
   "The time that a worker takes to sync the chunks of a volume file to disk.")

X (mount, dfs_mount_requests_total, counter,
   "The FUSE requests that the mount has received from the kernel.")
X (mount, dfs_mount_request_seconds_total, counter,
   "The total time spent serving FUSE requests.")
X (mount, dfs_mount_failures_total, counter,
   "The FUSE requests that failed with 'EIO'.")
X (mount, dfs_mount_read_bytes_total, counter, "The bytes that applications have read.")
X (mount, dfs_mount_written_bytes_total, counter,
   "The bytes that applications have written.")
X (mount, dfs_mount_names_known_total, counter,
   "The lookups that the mount served from its cache, without a request to a broker.")
X (mount, dfs_mount_changes_received_total, counter,
   "The changed files and directories that the leader has reported to the mount.")

X (process, dfs_build_info, gauge,
   "Always 1. The label holds the dfs version of the program.", "version")
X (process, process_cpu_seconds_total, counter, "The user and system CPU time.")
X (process, process_resident_memory_bytes, gauge, "The resident memory size.")
X (process, process_open_fds, gauge, "The number of open file descriptors.")
X (process, process_start_time_seconds, gauge,
   "The start time of the process, in seconds since the Unix epoch.")
