// SPDX-License-Identifier: MPL-2.0
// The shapes of what the gateway answers: those of `dfs-client --json`.

/**
 * A name in a directory. `ref` is its path, percent-encoded byte for byte; `below` the bytes in a folder, where
 * the brokers know them. `encrypted` marks a folder that has its own key. `written_at` is the cluster's time
 * of the last write, whereas a client can set `mtime`. A folder has `sharing` if it has permissions of its own.
 * @typedef {{name: string, path: string, ref: string, type: string, size: number,
 *   mtime: string, version: number, target?: string, below?: number, encrypted?: boolean, media_type?: string,
 *   sharing?: "shared" | "private", removed?: string | null, written_at?: string | null}} Entry
 *
 * The first batch of a folder. `right` is the user's permission.
 * @typedef {{ref: string, entries: any[], more: boolean, right: string, may_manage?: boolean, quotas: import("./quotas.js").Quota[], encryption?: string,
 *   bucket?: import("./buckets.js").Bucket, stamp?: string}} Listing
 *
 * An entry that an action has left out.
 * @typedef {{ref: string, text: string}} Problem
 *
 * A name that was deleted. The point in time `at` has it, and `snapshot` is the time of that snapshot.
 * @typedef {Entry & {removed_by: string, removed_later: boolean, inode: number, at: number, snapshot: string | null}} Removed
 *
 * What happened to a file; `now`: it has this content.
 * @typedef {{version: number, time: string | null, user: string, what: string, size?: number,
 *   path?: string, now: boolean}} Change
 *
 * @typedef {{name: string, role: string, endpoint: string}} Broker
 *
 * @typedef {{name: string, state: string, location: string, endpoint: string, condition: string, trouble: string | null,
 *   chunks: number, bytes_used: number, bytes_free: number, drained: boolean,
 *   heard_ago_ms: number, disk_permille: number, bucket: boolean,
 *   bytes_by_tier: {ssd: number, hdd: number, bucket: number}}} Worker
 *
 * @typedef {{count: number, bytes_data: number, bytes_stored: number, bytes_saved: number}} Usage
 *
 * @typedef {{queued: number, active: number, done: number, bytes_done: number, blocked: number}} Conversion
 *
 * @typedef {Usage & {tiers: Record<string, {forms: Record<string, Usage>}>, stripes_degraded: number,
 *   coding: Conversion & {no_domains: number, no_space: number}, to_bucket: Conversion}} Storage
 *
 * @typedef {{code: string, severity: string, objects: string[], since: string | null, text: string,
 *   remedy: string, muted_until: string | null}} Condition
 *
 * @typedef {{state: string, conditions: Condition[]}} Health
 *
 * @typedef {Health & {cluster: string, brokers: Broker[], workers: Worker[], files: number,
 *   bytes_logical: number, lost_files: string[], replicas: number, storage: Storage, bytes_unique: number,
 *   chunks_under_replicated: number, chunks_lost: number, chunks_moving: number,
 *   backups: {scheduled: number | null, age_seconds: number | null},
 *   repair: {active: number, waiting: number, no_room: number, bytes_per_second: number, eta_seconds: number | null, held: boolean}}} Status
 *
 * The predicted effect of a failure.
 * @typedef {{unreadable_chunks: number, unreadable_bytes: number, degraded_chunks: number, exposed_chunks: number,
 *   unplaceable_chunks: number, repair_replicas: number, repair_shards: number, repair_bytes: number,
 *   workers_left: number, bytes_free: number, sample: number | null, min_replicas: number,
 *   single_copy_policies: string[]}} Loss
 *
 * A key of access; its secret is there only when it was made just now.
 * @typedef {{name: string, id: string, owner?: string, dir: string, read_only: boolean, adds: boolean, manages: boolean,
 *   grants: {permission: string, dir: string, prefix: string, s3?: string}[], expires: string | null, secret?: string}} Key
 *
 * @typedef {{at: number, written: number, read: number, broker_ms: number | null, request_ms: number | null}} Speed
 */

export {};
