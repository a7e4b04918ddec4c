/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: cluster administration. These functions report the health of a cluster and
 * the location of data, and manage its workers, brokers and policies. The rules of
 * dfs.h for threads, errors and ownership also apply here. */
#ifndef DFS_ADMIN_H
#define DFS_ADMIN_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- status and health: dfs_status(3) --- */

/* One broker, as the replying broker sees it. */
typedef struct dfs_broker_info {
    char name[64], endpoint[128], role[16];
    uint64_t log_index, applied, memory;
    uint64_t lag; /* log entries that it has not acknowledged to the leader */
    /* since its last message; 0: the replying broker, or no message yet */
    uint64_t heard_ago_ns;
    uint64_t term; /* set only for the replying broker */
    bool voter;    /* false: it is new or has lost its data, and has no vote yet */
} dfs_broker_info_t;

/* One worker, mostly as of its last heartbeat. */
typedef struct dfs_worker_info {
    uint32_t id;
    char name[64], endpoint[128], state[16], condition[16], location[256];
    uint64_t chunks, bytes_used, bytes_free, memory, bytes_in, bytes_out;
    uint64_t cache_hits, cache_misses, heard_ago_ns;
    uint32_t cpu_permille, disk_permille, streams;
    bool drained;          /* the drain is complete, so the worker can be removed */
    uint32_t scrub_passes; /* disks on which a requested scrub is running */
    uint64_t scrubbed, scrub_damaged; /* chunks since the worker started */
    char trouble[208];                /* describes a disk problem; empty: none */
    /* the part of bytes_used in current replicas; the rest is quarantined or not freed
     * yet */
    uint64_t bytes_live;
    uint32_t flaps;     /* recent disconnects and returns */
    uint64_t damped_ns; /* remaining time in which flapping bars it from new replicas */
    /* replicas according to the brokers; CHUNKS is from its last heartbeat */
    uint64_t copies;
} dfs_worker_info_t;

/* A violated placement rule. The replicas of a chunk should be in different failure
 * domains at each level of the workers' locations. */
typedef struct dfs_unmet {
    uint32_t level;    /* 1: the first component of a location */
    char example[256]; /* a failure domain at that level */
    uint64_t chunks; /* chunks with two replicas in one domain, although others exist */
} dfs_unmet_t;

/* The state of the cluster, as one broker sees it. */
typedef struct dfs_status {
    char cluster[64], health[16], epoch[32], security[16];
    dfs_broker_info_t *brokers;
    size_t n_brokers;
    dfs_worker_info_t *workers;
    size_t n_workers;
    char **notes;
    size_t n_notes;
    uint64_t files, directories, chunks, bytes_logical, bytes_unique, bytes_stored;
    uint64_t chunks_under_replicated, chunks_lost, chunks_surplus;
    uint64_t repair_queued, repair_active, repair_bytes_per_second, repair_eta_seconds;
    /* the uptime of the replying broker; its clients; content in the metadata */
    uint64_t uptime_ns, sessions, inline_bytes;
    uint32_t replicas, min_replicas;
    uint64_t chunk_size;
    uint64_t chunks_moving; /* replicas to move for drains and failure domains */
    /* The pieces that were read since this broker became the leader. Hedged reads were
     * also sent to a second worker because the first was slow. Stolen reads were moved
     * from a busy worker to an idle one. */
    uint64_t reads, reads_hedged, reads_stolen;
    bool reclaim_held, reclaim_waits; /* for an administrator; for information */
    char reclaim_why[160];
    uint64_t chunks_free, chunks_condemned; /* unreferenced; marked for deletion */
    /* since the broker started; the size counts one replica of each chunk */
    uint64_t chunks_reclaimed, bytes_reclaimed;
    /* deleted replicas that their workers have not confirmed */
    uint64_t copies_dropping;
    uint64_t copies_trimmed; /* surplus replicas deleted under this leader */
    bool rebalancing;
    uint64_t rebalance_moved;
    /* the mean utilization, and the largest deviation from it, in thousandths */
    uint32_t fill_mean, fill_farthest;
    /* files that need lost chunks; partial until FILES_LOST_KNOWN */
    uint64_t files_lost;
    bool files_lost_known;
    char **lost_files; /* the paths of the first of these files */
    size_t n_lost_files;
    /* The chunks that cannot be repaired now. Of these, REPAIR_NO_WORKER have no
     * further worker that accepts new replicas, and REPAIR_NO_ROOM have none with
     * enough free space. */
    uint64_t repair_waiting, repair_no_worker, repair_no_room;
    /* The outcome of the last rebalance: 0 if none has ended, 1 if every worker was
     * near the mean, or 2 if failure domains and chunks allowed no further
     * improvement. */
    uint32_t rebalance_end;
    /* the time since then, and how often the leader has checked the utilization */
    uint64_t rebalance_ended_ago_ns, rebalance_looks;
    char fill_farthest_worker[64];
    bool repair_eta_known;   /* false: repair_eta_seconds is 0 and meaningless */
    uint64_t repair_held_ns; /* remaining pause of repair; 0: not paused */
    dfs_unmet_t *unmet;      /* violated placement rules */
    size_t n_unmet;
} dfs_status_t;
/* Fills *STATUS. The caller must release its arrays with dfs_status_clear. */
int dfs_status (dfs_t *dfs, dfs_status_t *status, dfs_error_t *err);
/* Frees the arrays in STATUS, and sets it to zero. */
void dfs_status_clear (dfs_status_t *status);
/* Reads the counter NAME of STATUS. The manual's page on JSON output lists the names.
 * For a name such as "worker.chunks" or "broker.lag", NODE is the position in the array
 * of workers or brokers, and otherwise 0. Returns false, and sets *VALUE to 0, if the
 * name or the node is unknown, or if the cluster has not reported a value. */
bool dfs_counter (const dfs_status_t *status, const char *name, size_t node,
                  uint64_t *value);

/* The values are the exit codes of monitoring plugins. */
enum dfs_severity {
    DFS_SEVERITY_OK,
    DFS_SEVERITY_WARNING,
    DFS_SEVERITY_CRITICAL,
    DFS_SEVERITY_UNKNOWN, /* something could not be checked */
};
/* A fault of the cluster, or advice if the severity is DFS_SEVERITY_OK. Escape the
 * strings before you display them. */
typedef struct dfs_condition {
    const char *code; /* such as "WORKER_DEAD"; never changes */
    const char *text, *remedy;
    const char *const *objects; /* the affected nodes, hosts, policies or paths */
    size_t n_objects;
    uint64_t since_ns;       /* when it began; 0: not known */
    uint64_t muted_until_ns; /* 0: not muted */
    enum dfs_severity severity;
    bool blocks_restart; /* it is not safe to stop a node */
    bool restricted;     /* it names paths, if the user may read everything */
    uint64_t reserved[4];
} dfs_condition_t;
/* The verdict of the brokers, and the conditions from which it follows. */
typedef struct dfs_health {
    enum dfs_severity state;           /* of the worst condition that is not muted */
    const char *summary;               /* one line */
    const dfs_condition_t *conditions; /* the most severe first */
    size_t n_conditions;
    size_t first_note; /* the notes before this one repeat the conditions */
} dfs_health_t;
/* Returns the conditions in STATUS. The result is valid until dfs_status_clear. */
const dfs_health_t *dfs_status_health (const dfs_status_t *status);
/* Fills STATUS with only the condition CLUSTER_UNREACHABLE, so that a monitor can
 * display a failure of dfs_status like any other fault. SINCE_NS may be 0 for now. */
void dfs_status_unreachable (dfs_status_t *status, const char *cluster, const char *why,
                             uint64_t since_ns);
/* Returns "ok", "warning", "critical" or "unknown". */
const char *dfs_severity_name (enum dfs_severity severity);

/* --- mutes: dfs_mute(3) --- */

typedef struct dfs_mute {
    const char *code;
    const char *object; /* NULL: all objects */
    uint64_t until_ns;
} dfs_mute_t;
/* Mutes the condition CODE for OBJECT, or for all objects if that is NULL. A duration
 * of 0 ends the mute. Requires an administrator. */
int dfs_mute (dfs_t *dfs, const char *code, const char *object, uint64_t duration_ns,
              dfs_error_t *err);
/* Calls EACH for every mute that has not expired. */
int dfs_mutes (dfs_t *dfs, int (*each) (const dfs_mute_t *mute, void *arg), void *arg,
               dfs_error_t *err);

/* --- stored data: dfs_status(3) --- */

enum dfs_tier { DFS_TIER_SSD, DFS_TIER_HDD, DFS_TIER_BUCKET };
enum dfs_form { DFS_FORM_PLAIN, DFS_FORM_COMPRESSED, DFS_FORM_SHARD };
#define DFS_TIERS_MAX 4 /* rows and columns without a name are zero */
#define DFS_FORMS_MAX 4
typedef struct dfs_form_usage {
    uint64_t copies;       /* replicas or shards */
    uint64_t true_bytes;   /* their size before compression, without parity */
    uint64_t stored_bytes; /* their size on disk, without headers */
} dfs_form_usage_t;
/* The progress of converting cold chunks, in chunks. */
typedef struct dfs_conversion {
    uint64_t queued, running;
    uint64_t done, bytes; /* since this broker became the leader */
} dfs_conversion_t;
/* The live data on the workers that are not dead, by tier and stored form, as of their
 * last heartbeats. A chunk counts in both tiers while it moves. */
typedef struct dfs_storage {
    dfs_form_usage_t usage[DFS_TIERS_MAX][DFS_FORMS_MAX];
    uint64_t bytes_moved_down, bytes_moved_up; /* since each worker started */
    uint64_t workers_uncounted;                /* they have not reported their usage */
    dfs_conversion_t coding, bucket; /* to erasure-coded stripes; to a bucket */
    /* Chunks that stay replicated, because too few failure domains accept shards, the
     * workers are nearly full, or no bucket accepts chunks. */
    uint64_t coding_no_domains, coding_no_space, bucket_blocked;
    uint64_t stripes_degraded; /* they lack a shard, and count as under-replicated */
    /* the bytes that repair may still add; UINT64_MAX: the leader has no fill limit */
    uint64_t repair_space;
    /* the age of the newest metadata backup on a worker; UINT64_MAX: not known */
    uint64_t backup_age_ns;
    uint64_t reserved[6];
} dfs_storage_t;
/* Fills *STORAGE. */
int dfs_storage (dfs_t *dfs, dfs_storage_t *storage, dfs_error_t *err);

/* The live data on one worker, as of its last heartbeat. */
typedef struct dfs_worker_storage {
    bool bucket; /* the worker has an S3 bucket instead of disks */
    dfs_form_usage_t usage[DFS_TIERS_MAX][DFS_FORMS_MAX];
} dfs_worker_storage_t;
/* Returns the result of dfs_storage from a STATUS that dfs_status has filled, without
 * another request. The result is valid until dfs_status_clear. */
const dfs_storage_t *dfs_status_storage (const dfs_status_t *status);
/* Works like dfs_status_storage for one WORKER of STATUS. */
const dfs_worker_storage_t *dfs_worker_storage (const dfs_status_t *status,
                                                const dfs_worker_info_t *worker);
/* A usable disk, as of the last heartbeat of its worker. */
typedef struct dfs_disk {
    enum dfs_tier tier;
    uint64_t capacity, used;
} dfs_disk_t;
/* Returns the disk with the given INDEX, from 0, of one WORKER of STATUS, or NULL after
 * the last one. The result is valid until dfs_status_clear. */
const dfs_disk_t *dfs_worker_disk (const dfs_status_t *status,
                                   const dfs_worker_info_t *worker, size_t index);

/* The readable chunks that files, history or snapshots refer to, and the predicted
 * effect of a failure on them. Sizes are before compression, unless noted. */
typedef struct dfs_census {
    /* Each chunk counts as coded, in a bucket or replicated, in this order. REPLICAS
     * belong to the replicated chunks. */
    uint64_t replicated_chunks, replicas, coded_chunks, bucket_chunks;
    /* replicated chunks whose stored size is outside the range that can be coded */
    uint64_t small_chunks, small_bytes, large_chunks, large_bytes;
    uint64_t unreadable_chunks, unreadable_bytes; /* after the failure */
    /* Degraded chunks lose a replica or shard, but stay readable. Of these, the exposed
     * ones may not survive the loss of another worker, and the remaining workers are
     * too few to meet the policy of the unplaceable ones. */
    uint64_t degraded_chunks, exposed_chunks, unplaceable_chunks;
    /* the losses of the degraded chunks, and their stored size */
    uint64_t repair_replicas, repair_shards, repair_bytes;
    uint64_t workers_left, bytes_free; /* the remaining workers that accept chunks */
    uint64_t sample; /* not 0: the counts are extrapolated from so many chunks */
    uint64_t reserved[8];
} dfs_census_t;
/* Counts the chunks of the cluster, and predicts the effect of N simultaneous FAILURES.
 * Each names a worker ("w2"), one of its usable disks ("w2:1") or a failure domain
 * ("dc1/rack2"). An unknown name returns DFS_ENOENT. The function stops after about
 * MAX_CHUNKS and extrapolates, unless that is 0. It changes nothing. */
int dfs_census (dfs_t *dfs, const char *const *failures, size_t n, uint64_t max_chunks,
                dfs_census_t *census, dfs_error_t *err);

/* --- chunks and replicas: dfs_status(3) --- */

/* A replica, with the ID, name, location and state of its worker. */
typedef struct dfs_replica {
    uint32_t worker;
    char name[64], location[256], state[16];
    /* last successful verification, by the worker's clock; 0: never, or the worker did
     * not reply */
    uint64_t verified_at_ns;
    /* DFS_OK, DFS_ENOENT (missing) or DFS_EUNAVAIL; after dfs_verify also DFS_EDAMAGED
     * or another read error */
    int code;
} dfs_replica_t;
typedef struct dfs_chunk_info {
    uint64_t index, offset, size; /* its position from 0, and its range in the file */
    char id[88];
    bool inlined; /* the data is in the metadata instead of on workers */
    const dfs_replica_t *replicas;
    size_t n_replicas;
} dfs_chunk_info_t;
/* Receives one chunk from dfs_locate or dfs_verify. */
typedef int (dfs_chunk_f) (const dfs_chunk_info_t *chunk, void *arg);
/* Calls EACH for every chunk of a file, in file order, with its replicas and the time
 * at which each was last verified. For an erasure-coded chunk, each worker that has
 * shards appears as one replica. If too few shards remain, only the failed ones appear.
 */
int dfs_locate (dfs_t *dfs, const char *path, dfs_chunk_f *each, void *arg,
                dfs_error_t *err);
/* Works like dfs_locate, but first makes the workers rehash every replica. A damaged or
 * missing replica does not make the call fail, so check the CODE of each replica. */
int dfs_verify (dfs_t *dfs, const char *path, dfs_chunk_f *each, void *arg,
                dfs_error_t *err);

#define DFS_BUCKET_REPLICAS 2 /* an object in a bucket counts as so many replicas */
/* The stored form of one replica or shard. */
typedef struct dfs_stored {
    enum dfs_form form;
    bool compressed; /* also set for the shards of a compressed chunk */
    bool bucket;
    uint32_t shard; /* the index of a shard; those below data_shards hold data */
    uint64_t bytes; /* 0: unknown, as for a damaged one */
    /* 1: an administrator has accepted that the shards tolerate fewer failures. */
    uint64_t accepted;
    uint64_t reserved[3];
} dfs_stored_t;
typedef struct dfs_layout {
    dfs_chunk_info_t chunk;     /* REPLICAS has a row for each replica and each shard */
    const dfs_stored_t *stored; /* for each of these rows */
    uint32_t data_shards, parity_shards; /* of the shards' code; 0: there is no shard */
} dfs_layout_t;
/* Receives one chunk from dfs_layout. */
typedef int (dfs_layout_f) (const dfs_layout_t *layout, void *arg);
/* Works like dfs_locate, or like dfs_verify if VERIFY is set, but reports each shard
 * and the stored forms. The shards of a chunk belong to one stripe. */
int dfs_layout (dfs_t *dfs, const char *path, bool verify, dfs_layout_f *each,
                void *arg, dfs_error_t *err);

/* --- policies: dfs_admin(3) --- */

/* A named set of replication and retention settings. Every file and directory has
 * exactly one policy. dfs_past(3) describes further retention settings. */
typedef struct dfs_policy {
    uint32_t id;   /* 1: the cluster's default */
    char name[64]; /* unique */
    /* The replicas of each chunk, from 1 to 8, and the fewest with which a write
     * succeeds while workers are dead. */
    uint32_t replicas, min_replicas;
    uint64_t chunk_size, history_ns; /* in bytes; the retention period */
    bool removing; /* a removal is in progress, so the policy cannot be assigned */
} dfs_policy_t;

/* Returns all policies, sorted by ID. The caller frees *POLICIES. */
int dfs_policies (dfs_t *dfs, dfs_policy_t **policies, size_t *n, dfs_error_t *err);
/* Creates a policy if its ID is 0, and otherwise updates it. It writes all settings, so
 * start an update from the result of dfs_policies. The cluster then brings every file
 * of the policy to the new replica count. Creating a policy whose name is taken returns
 * DFS_EEXIST, unless the settings are identical. */
int dfs_policy_set (dfs_t *dfs, const dfs_policy_t *policy, dfs_error_t *err);
/* Removes a policy. While any file, old version or variant uses the policy, the
 * function returns DFS_EINUSE, with the counts in the text. The ID is never reused. */
int dfs_policy_remove (dfs_t *dfs, uint32_t policy, dfs_error_t *err);
/* Assigns POLICY to a file, or to a directory and to the entries that are created in it
 * from now on. Its existing entries keep their policies. */
int dfs_policy_assign (dfs_t *dfs, const char *path, uint32_t policy, dfs_error_t *err);

/* The form in which workers store the chunks of a policy. */
typedef struct dfs_policy_storage {
    bool compress; /* new chunks are compressed if that saves at least an eighth */
    /* The erasure code of cold chunks: 2 to 12 data shards and 1 to 4 parity shards. If
     * both are 0, chunks stay replicated. */
    uint32_t data_shards, parity_shards;
    uint64_t code_after_ns; /* a chunk is cold after so long; 0: at commit */
    /* If BUCKET is set, chunks that were unused for BUCKET_AFTER_NS move to a worker
     * with an S3 bucket. */
    bool bucket;
    uint64_t bucket_after_ns;
} dfs_policy_storage_t;

/* Reads the storage settings of POLICY. A variant has those of its base. */
int dfs_policy_storage (dfs_t *dfs, uint32_t policy, dfs_policy_storage_t *storage,
                        dfs_error_t *err);
/* Works like dfs_policy_set, and sets the storage settings in the same step. If STORAGE
 * is NULL, a policy keeps its settings, and a new one takes those of the default
 * policy. */
int dfs_policy_set_storage (dfs_t *dfs, const dfs_policy_t *policy,
                            const dfs_policy_storage_t *storage, dfs_error_t *err);

/* The settings that dfs_policy_update changes. */
enum {
    DFS_POLICY_REPLICAS = 1,
    DFS_POLICY_MIN_REPLICAS = 2,
    DFS_POLICY_CHUNK_SIZE = 4,
    DFS_POLICY_COMPRESS = 8,
    DFS_POLICY_CODE = 16,
    DFS_POLICY_CODE_AFTER = 32,
    DFS_POLICY_BUCKET = 64,
    /* Lets the code replace the replicas even if it tolerates fewer failures, or
     * withdraws that. Both need STORAGE. */
    DFS_POLICY_ACCEPT_LOWER_TOLERANCE = 128,
    DFS_POLICY_REFUSE_LOWER_TOLERANCE = 256
};
/* Works like dfs_policy_set_storage, but an existing policy keeps the settings that are
 * not in CHANGES, even if they have changed since the caller read them. The caller must
 * still fill in all settings, because older brokers store them all. */
int dfs_policy_update (dfs_t *dfs, const dfs_policy_t *policy,
                       const dfs_policy_storage_t *storage, unsigned changes,
                       dfs_error_t *err);
/* Reads the highest replica count for which a lower fault tolerance of the code of
 * POLICY is accepted, or 0. */
int dfs_policy_accepted (dfs_t *dfs, uint32_t policy, uint32_t *replicas,
                         dfs_error_t *err);

/* Finds or creates the variant of POLICY with that many REPLICAS, and stores its ID in
 * *VARIANT. A variant shares the history, the snapshots and the lock of POLICY. */
int dfs_policy_variant (dfs_t *dfs, uint32_t policy, uint32_t replicas,
                        uint32_t *variant, dfs_error_t *err);

/* --- workers: dfs_admin(3) --- */

/* Starts to move all replicas off WORKER, or cancels that if DRAIN is false. The drain
 * is complete when the status of the worker says so. */
int dfs_worker_drain (dfs_t *dfs, const char *worker, bool drain, dfs_error_t *err);
/* Makes repair wait for WORKER during the next DURATION_NS, however it stops. The limit
 * is 7 days, and 0 ends the maintenance. */
int dfs_worker_maintenance (dfs_t *dfs, const char *worker, uint64_t duration_ns,
                            dfs_error_t *err);
/* Removes a drained or dead worker. Returns DFS_EINUSE while data depends on it. */
int dfs_worker_remove (dfs_t *dfs, const char *worker, dfs_error_t *err);
/* Removes a dead worker. Chunks that have replicas only on that worker are lost. */
int dfs_worker_abandon (dfs_t *dfs, const char *worker, dfs_error_t *err);
/* Starts to even out the utilization of the workers. */
int dfs_rebalance (dfs_t *dfs, dfs_error_t *err);
/* Starts a scrub of all replicas on WORKER, or on every worker if WORKER is NULL, and
 * returns at once. *WORKERS, if not NULL, receives the number of workers that were
 * asked. */
int dfs_scrub (dfs_t *dfs, const char *worker, unsigned *workers, dfs_error_t *err);
/* Ends a pause of repair, and the waits for stopped workers. */
int dfs_repair_resume (dfs_t *dfs, dfs_error_t *err);

/* --- reclaim: dfs_admin(3) --- */

/* Ends a pause of reclaim. The workers may then also delete chunks that the metadata
 * has no record of. */
int dfs_reclaim_resume (dfs_t *dfs, dfs_error_t *err);
/* Removes the deletion mark from all chunks, and pauses reclaim. */
int dfs_reclaim_undo (dfs_t *dfs, dfs_error_t *err);

typedef struct dfs_reclaim_copy {
    uint32_t worker;
    /* The log index at which the replica was written or last renewed. A deletion mark
     * applies only to replicas that are older than the mark. */
    uint64_t birth;
    bool damaged;
    bool dropped; /* counts as deleted, but the worker has not confirmed that */
} dfs_reclaim_copy_t;
typedef struct dfs_reclaim_chunk {
    char id[88];
    bool recorded; /* the namespace has a record of the chunk */
    uint64_t refs, length;
    /* log indexes of the last unreference and of the deletion mark; 0: none */
    uint64_t freed, condemned;
    uint64_t since_ago_ns; /* since it was freed or marked; valid if has_since */
    uint64_t drop_in_ns;   /* remaining grace period of a marked chunk; 0: over */
    bool has_since;
    const dfs_reclaim_copy_t *copies;
    size_t n_copies;
} dfs_reclaim_chunk_t;
/* Calls EACH with the reclaim state of N chunks, at most 256. An ID has 64 hexadecimal
 * digits. If N is 1, a prefix of at least 8 digits is enough, and an ambiguous prefix
 * returns DFS_EINVAL. */
int dfs_reclaim_explain (dfs_t *dfs, const char *const *ids, size_t n,
                         int (*each) (const dfs_reclaim_chunk_t *chunk, void *arg),
                         void *arg, dfs_error_t *err);

/* --- brokers: dfs_admin(3) --- */

/* Transfers the leadership to BROKER, and waits until BROKER leads. */
int dfs_broker_transfer (dfs_t *dfs, const char *broker, dfs_error_t *err);
/* Readmits a broker that has lost its data and runs on a newly labeled directory. The
 * broker receives all metadata, and then takes over the vote of its predecessor. While
 * it waits, the function calls EACH (may be NULL) about once a second. A result other
 * than 0 ends the wait, but the replacement continues. */
int dfs_broker_replace (dfs_t *dfs, const char *broker, int (*each) (void *arg),
                        void *arg, dfs_error_t *err);
/* Takes the vote of BROKER away, and stops sending it the log. It must not be the
 * leader, and a majority of the other voters must be reachable. Removing a nonmember
 * succeeds. */
int dfs_broker_remove (dfs_t *dfs, const char *broker, dfs_error_t *err);

/* --- versions and format levels: dfs_admin(3) --- */

/* The software that one node has reported to the brokers. */
typedef struct dfs_program {
    const char *node;
    const char *version; /* such as "0.2.0"; "": not reported yet */
    uint32_t level;      /* the highest format level it supports; 0: not reported yet */
    bool broker;
    /* CIPHER is the cipher that a worker uses for chunk data with peers that support
     * it: "aes-256-gcm" or "chacha20-poly1305". It is "curve" if the worker uses only
     * CURVE, and "none" for a broker or without security. BYTES_SEALED counts the bytes
     * that used this cipher since the worker started. The other bytes used CURVE. */
    const char *cipher;
    uint64_t bytes_sealed;
} dfs_program_t;
/* NOW is the current format level. NEXT is the highest level
 * that all nodes support, or 0 if the broker cannot determine it, for example because a
 * node is unreachable. */
typedef struct dfs_level {
    uint32_t now, next;
    uint64_t reserved[8];
} dfs_level_t;
/* Fills *LEVEL, and calls EACH for every node. Both may be NULL. The function returns 0
 * even if EACH stops the iteration. */
int dfs_programs (dfs_t *dfs, dfs_level_t *level,
                  int (*each) (const dfs_program_t *program, void *arg), void *arg,
                  dfs_error_t *err);
/* Raises the format level, which cannot be undone. It does nothing if the cluster has
 * reached LEVEL. The text of DFS_EVERSION names the nodes that do not support LEVEL or
 * are unreachable. */
int dfs_upgrade (dfs_t *dfs, uint32_t level, dfs_error_t *err);
/* --- shutdowns: dfs_watch(3) --- */

/* Has the servers wait for a program that buffers writes, as they do for a mount. The
 * function registers the handle under the name PATH, and blocks until a server asks for
 * a flush. It then updates *ROUND, which starts at 0. The program commits its files,
 * and calls the function again with that round and the number of UNCOMMITTED files. To
 * gain time, it passes the previous round every few seconds instead. */
int dfs_flush_wait (dfs_t *dfs, const char *path, uint32_t uncommitted, uint64_t *round,
                    dfs_error_t *err);
/* Returns true if an operation has been without progress for two seconds, at any time
 * since the previous call. */
bool dfs_was_stalled (dfs_t *dfs);
/* Lowers the timeout of the handle to NS nanoseconds. From then on, operations fail at
 * once if no leader has been reachable for that long. */
void dfs_fail_fast (dfs_t *dfs, uint64_t ns);
/* Works like dfs_file_close, and logs PATH (may be NULL) if changes are lost. */
void dfs_file_close_named (dfs_file_t **self_p, const char *path);

#ifdef __cplusplus
}
#endif
#endif
