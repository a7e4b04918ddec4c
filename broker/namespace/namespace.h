/* SPDX-License-Identifier: MPL-2.0 */
/* The namespace: a deterministic state machine over LMDB tables. Entries go in by
 * namespace_apply in log order; point look-ups see everything applied so far; listings
 * read a committed snapshot. Plain structs and packed protobuf at the border, no
 * sockets.
 *
 * Threads: a namespace_t belongs to one thread (which holds its open write
 * transaction); another one may open it, and close it after a commit. A
 * namespace_reader_t belongs to another one and sees what namespace_commit made durable
 * or at least visible. */
#ifndef BROKER_NAMESPACE_NAMESPACE_H
#define BROKER_NAMESPACE_NAMESPACE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "broker/namespace/log_clock.h"
#include "broker/namespace/reclaim_rows.h"
#include "common/arena.h"
#include "common/error.h"
#include "msgs/control.pb-c.h"
#include "msgs/copykey.h"
#include "msgs/record.pb-c.h"

typedef struct namespace namespace_t;
typedef struct namespace_reader namespace_reader_t;

/* A chunk that may be lost. The entry with that index in the page counts it as lost. An
 * index beyond the entries stands for the file in which the page ends. */
typedef struct namespace_suspect {
    copykey_t key;
    size_t entry;
} namespace_suspect_t;

/* The chunks that a listing of lost files looks for, and those that it has found. */
typedef struct namespace_lost {
    bool any;        /* any chunk may be lost */
    copykey_t *keys; /* otherwise only these; the reader sorts them */
    size_t n_keys;
    namespace_suspect_t *suspects; /* the owner of the struct frees both arrays */
    size_t n_suspects, cap_suspects;
} namespace_lost_t;

/* Opens or makes DIR/namespace (LMDB). */
namespace_t *namespace_open (const char *dir, dfs_error_t *err);
/* Commits and closes. */
void namespace_close (namespace_t **self_p);
/* Closes without committing: what a crash leaves. */
void namespace_abandon (namespace_t **self_p);

/* Writes what is committed to the file PATH, durably; *INDEX is its applied index. Any
 * thread, while the namespace is open. */
int namespace_copy (namespace_t *self, const char *path, uint64_t *index,
                    dfs_error_t *err);
/* The same, but a long copy fails with DFS_ECANCELED when *CANCEL becomes nonzero. */
int namespace_copy_unless (namespace_t *self, const char *path,
                           const _Atomic int *cancel, uint64_t *index,
                           dfs_error_t *err);
/* The same for the namespace in DIR, which another process may have open. */
int namespace_copy_from (const char *dir, const char *path, uint64_t *index,
                         dfs_error_t *err);
/* Applied index of such a file, and the cluster it is of (zeros before the seed; may be
 * NULL); DFS_EDAMAGED, DFS_EVERSION. */
int namespace_file_index (const char *path, uint64_t *index, uint8_t cluster_id[16],
                          dfs_error_t *err);
/* Makes the file PATH (taken, on the same file system) the namespace of DIR, which is
 * not open: after a crash it is the one before or this one. */
int namespace_put (const char *dir, const char *path, dfs_error_t *err);

typedef struct namespace_summary {
    uint32_t incarnation; /* 0: not initialized */
    uint64_t applied, time_ns, term;
} namespace_summary_t;
/* Describes the namespace in DIR, which another process may have open. */
int namespace_inspect (const char *dir, namespace_summary_t *out, dfs_error_t *err);

/* The log that made it is lost: it goes on at INDEX, which is higher than all that log
 * can have had, as another INCARNATION, with reclaim paused. Commits. */
int namespace_renew (namespace_t *self, uint64_t index, uint32_t incarnation,
                     dfs_error_t *err);

/* Verifies again the pages that were read since the last call. The owner calls this
 * before it passes results on. Returns DFS_OK or DFS_EDAMAGED. */
int namespace_confirm (namespace_t *self, dfs_error_t *err);
/* Adds the log INDEX and the remedy to ERR, an error of namespace_apply. */
int namespace_entry_failed (uint64_t index, dfs_error_t *err);

/* Index and term of the last entry applied; of the last one durable on disk. */
uint64_t namespace_applied (const namespace_t *self);
uint64_t namespace_term (const namespace_t *self);
uint64_t namespace_durable (const namespace_t *self);
bool namespace_seeded (const namespace_t *self);
/* The level in force (msgs/level.h), up to the last entry applied; any thread. */
uint32_t namespace_level (const namespace_t *self);

/* Applies the entry at INDEX (must be applied + 1); DATA is a packed Dfs__Entry. What
 * the entry asked for may be refused: that is in *RESULT (allocated from ARENA), and
 * the function still returns 0. A negative return means that this broker cannot go on
 * (disk error, damage: DFS_EDAMAGED, entry version it does not know). LEN 0 is an entry
 * of the journal's own: it only moves the index. */
int namespace_apply (namespace_t *self, uint64_t index, uint64_t term, const void *data,
                     size_t len, arena_t *arena, Dfs__OpResult **result,
                     dfs_error_t *err);
/* Estimates the bytes that the next commit will write. */
uint64_t namespace_dirty_bytes (const namespace_t *self);
/* Commits the open transaction with full sync. Afterwards namespace_durable = applied.
 */
int namespace_commit (namespace_t *self, dfs_error_t *err);
/* As kv_ahead: bytes by which commits may still grow its file. */
uint64_t namespace_ahead (namespace_t *self, uint64_t want);
/* As kv_damage. Any thread may call this function. */
int namespace_damage (const namespace_t *self, dfs_error_t *err);
/* Returns true if an error has made the namespace unusable until it is reopened. */
bool namespace_broken (const namespace_t *self);
/* As kv_size. */
uint64_t namespace_size (const namespace_t *self);
/* True when there is something to commit. */
bool namespace_dirty (const namespace_t *self);
/* Sum over all records, 16 bytes. */
void namespace_hash (const namespace_t *self, uint8_t hash[16]);
/* What an entry said of that sum after an earlier one, beside what it was here. */
typedef struct namespace_check {
    uint64_t index;
    uint8_t own[16];
    uint8_t said[16];
} namespace_check_t;
/* The last one applied, once; false: none since it was last asked for. */
bool namespace_checked (namespace_t *self, namespace_check_t *out);

/* --- point look-ups: see what is applied, before its commit as well --- */

/* A path as a client sent it (normalised by who walks it): from the root, or, where
 * BASE is not 0, from that inode. */
typedef struct where {
    uint64_t base;
    const void *path;
    size_t len;
} where_t;

/* Whose questions the next look-ups are: what they may not see is DFS_EPERM. 0: the
 * broker's own. */
void namespace_ask_as (namespace_t *self, uint32_t user);
/* Narrows the next lookups of the parent key of TOKEN, which is borrowed or NULL. */
void namespace_use_token (namespace_t *self, const Dfs__SessionToken *token);
/* Reports the following reads and writes to OBSERVER, which may be NULL. The entries
 * that are applied meanwhile count as tentative. */
struct tentative;
void namespace_observe (namespace_t *self, struct tentative *observer);

enum stat_how {
    STAT_FOLLOW = 1,         /* a symlink at the end */
    STAT_XATTRS = 2,         /* extended attributes, too: they may be long */
    STAT_SMALL_XATTRS = 128, /* extended attributes, if they are small */
    STAT_QUOTAS = 4,         /* those that hold there */
    STAT_OPEN = 8,           /* it is to be read */
    STAT_BUCKET = 16,        /* the settings of the enclosing tracked bucket */
};
/* Fills ATTR from ARENA. HOW: enum stat_how. */
int namespace_stat (namespace_t *self, const where_t *where, unsigned how,
                    arena_t *arena, Dfs__Attr **attr, dfs_error_t *err);
/* The same as it was after log index AT (0: now). DFS_EPRUNED: what was there then is
 * not kept any more, or nobody can tell whether something was. */
int namespace_stat_at (namespace_t *self, uint64_t at, const where_t *where,
                       unsigned how, arena_t *arena, Dfs__Attr **attr,
                       dfs_error_t *err);
/* Returns DFS_ESTALE unless the inode of ATTR, a result of namespace_stat, has a name
 * below the directory TOP. Adds the parent of a directory to ATTR. */
int namespace_check_below (namespace_t *self, uint64_t top, Dfs__Attr *attr,
                           dfs_error_t *err);
/* Adds the access of the caller in ASK to ATTR, the result of its lookup of WHERE. */
int namespace_stat_caller (namespace_t *self, const Dfs__Stat *ask,
                           const where_t *where, Dfs__Attr *attr, dfs_error_t *err);
/* Replaces the user quota in ATTR of a directory by that of the local user UID, if new
 * files of that user count for it. */
int namespace_caller_quota (namespace_t *self, uint32_t uid, arena_t *arena,
                            Dfs__Attr *attr, dfs_error_t *err);
/* Works like namespace_stat for the version ID of the object WHERE. An empty ID selects
 * the newest version or delete marker. */
int namespace_stat_version (namespace_t *self, const where_t *where,
                            const ProtobufCBinaryData *id, unsigned how, arena_t *arena,
                            Dfs__Attr **attr, dfs_error_t *err);
/* Returns DFS_EVERSION if USER is an access key, its gateway knows only the format
 * LEVEL and would misreport versions, and WHERE lies in a versioned bucket. */
int namespace_check_gateway (namespace_t *self, uint32_t user, uint32_t level,
                             const where_t *where, dfs_error_t *err);
/* As namespace_stat of INODE. If the file was removed, or has a later generation than
 * GENERATION, ATTR is its last state before that change, with nlink 0. DFS_ESTALE: the
 * history no longer has that state. */
int namespace_stat_generation (namespace_t *self, uint64_t inode, uint64_t generation,
                               unsigned how, arena_t *arena, Dfs__Attr **attr,
                               dfs_error_t *err);
/* Tells OUT which names in directory DIR entries after log index AFTER have changed, if
 * all are known, who asks may read there, and they fit into *ROOM bytes, which get
 * fewer. */
int namespace_changed (namespace_t *self, uint64_t dir, uint64_t after, size_t *room,
                       arena_t *arena, Dfs__StatResult *out, dfs_error_t *err);
/* Works like namespace_changed for the versions of the tracked bucket DIR. */
int namespace_changed_versions (namespace_t *self, uint64_t dir, uint64_t after,
                                size_t *room, arena_t *arena, Dfs__StatResult *out,
                                dfs_error_t *err);
/* The log index that ASKED means at log time NOW_NS. DFS_EPRUNED: nobody knows any
 * more.
 */
int namespace_moment (namespace_t *self, const Dfs__Moment *asked, uint64_t now_ns,
                      Dfs__MomentReply *out, dfs_error_t *err);
/* A page of the snapshots, by index, from ARENA. */
int namespace_snapshots (namespace_t *self, const Dfs__Snapshots *ask, arena_t *arena,
                         Dfs__SnapshotsReply *out, dfs_error_t *err);
/* There is one whose time is over at log time NOW: its NAME. */
bool namespace_snapshot_ended (namespace_t *self, uint64_t now, char name[256]);
/* Counts the temporary snapshots of readers. */
uint64_t namespace_reader_holds (namespace_t *self);
/* A moment that a rule wants kept and nobody has kept yet. */
typedef struct namespace_boundary {
    char name[256];
    uint32_t policy;
    uint64_t time_ns, index; /* 0: there is none */
} namespace_boundary_t;
void namespace_boundary (namespace_t *self, uint64_t now, namespace_boundary_t *out);
/* Extents of INODE at VERSION (current, or still held by the past) from file offset
 * OFFSET on, at most MAX; *MORE when there are others. DFS_ESTALE when that version is
 * gone. */
int namespace_extents (namespace_t *self, uint64_t inode, uint64_t version,
                       uint64_t offset, size_t max, arena_t *arena,
                       Dfs__Extent ***extents, size_t *n, bool *more, dfs_error_t *err);
/* Inline bytes by digest; borrowed until the next apply. 1, 0 or negative. */
int namespace_inline (namespace_t *self, const uint8_t digest[32], const void **data,
                      size_t *len, dfs_error_t *err);

/* Finds the bytes of a carried chunk, which are borrowed until the next lookup. Returns
 * 1, 0 or a negative code. */
int namespace_carried (namespace_t *self, const copykey_t *key, const void **data,
                       size_t *len, dfs_error_t *err);
/* Lists up to MAX carried chunks after AFTER, which may be NULL. Returns their number.
 */
int namespace_carried_rows (namespace_t *self, const copykey_t *after,
                            reclaim_row_t *out, size_t max, dfs_error_t *err);
uint64_t namespace_carried_bytes (const namespace_t *self);
/* Return the counters C_CLEARED and C_ERASED. The second is 0 while pages of extents
 * wait for their deletion, because they can still refer to erased content. */
uint64_t namespace_cleared (const namespace_t *self);
uint64_t namespace_erased (namespace_t *self);
/* Opens the committed database again for kv_wipe_begin. Abandon SELF on failure. */
int namespace_begin_wipe (namespace_t *self, dfs_error_t *err);

typedef struct chunk_facts {
    uint64_t refs;
    uint64_t length;
    uint32_t replicas;  /* strictest policy that refers to it */
    uint64_t condemned; /* log index, 0: not */
    uint64_t freed;     /* log index from which nothing refers to it */
    uint64_t carried;   /* these two: as in RecChunk */
    uint32_t carried_replicas;
    chunk_code_t code;
    /* The referring policies. Only namespace_chunk sets them, until the next lookup. */
    uint32_t *policies;
    size_t n_policies;
} chunk_facts_t;
/* 1 with FACTS (refs 0: it waits to be reclaimed), 0 no record. */
int namespace_chunk (namespace_t *self, const copykey_t *key, chunk_facts_t *facts,
                     dfs_error_t *err);

/* Sets the replicas and the code of FACTS from its policies. */
void namespace_combine_policies (const namespace_t *self, chunk_facts_t *facts);
/* Finds the first chunk with a record after AFTER, or the first of all if that is NULL.
 * Returns 1, 0 if there is none, or a negative code. */
int namespace_next_chunk (namespace_t *self, const copykey_t *after, copykey_t *out,
                          dfs_error_t *err);
/* Lists the chunks whose record or drop limits the last entry has written, until the
 * next namespace_apply. A chunk may occur repeatedly. Returns the length. */
size_t namespace_changed_chunks (const namespace_t *self, const copykey_t **out);

/* Log time since which the chunk of FACTS is free or condemned; 0: it is neither. */
uint64_t namespace_chunk_since (namespace_t *self, const copykey_t *key,
                                const chunk_facts_t *facts);
/* Chunks that have a record and whose digests are from FROM to TO, at most MAX, in OUT;
 * returns their number. */
int namespace_chunks_between (namespace_t *self, const uint8_t from[32],
                              const uint8_t to[32], copykey_t *out, size_t max,
                              dfs_error_t *err);
/* Returns the running time that an entry with the log time NOW would have. */
uint64_t namespace_running (const namespace_t *self, uint64_t now);
/* Returns the last log index at the log time TIME_NS, or 0 if that is unknown. */
uint64_t namespace_index_at (namespace_t *self, uint64_t time_ns);
/* Copies of KEY on WORKER born before this log index count as gone; 0: none does. */
uint64_t namespace_drop_limit (namespace_t *self, const copykey_t *key,
                               uint32_t worker);

/* Rows of LIST, one of reclaim, behind AFTER (NULL: from the start) into OUT, at most
 * MAX; returns their number. */
int namespace_reclaim_rows (namespace_t *self, enum chunk_list list,
                            const reclaim_row_t *after, reclaim_row_t *out, size_t max,
                            dfs_error_t *err);
typedef struct reclaim_hold {
    bool held;
    uint64_t index;  /* since when it is held, or when it was last resumed */
    uint32_t reason; /* its number; 0: unknown */
    char why[160];   /* the current wording */
} reclaim_hold_t;
/* The highest condemnation of a chunk that was forgotten: a copy born before it, of a
 * chunk without a record, does not count. */
uint64_t namespace_forgotten (const namespace_t *self);
/* Rows of LIST_FREE. */
uint64_t namespace_free_chunks (namespace_t *self);
void namespace_reclaim_hold (namespace_t *self, reclaim_hold_t *out);

/* Inodes that the last entry changed for who may know them, among them the directories
 * of names that came or went. */
#define TOUCHED_MAX 256
typedef struct namespace_touched {
    uint64_t session; /* that asked for it; 0: none */
    bool all;         /* there are more than are told */
    size_t n;
    uint64_t inodes[TOUCHED_MAX];
} namespace_touched_t;
const namespace_touched_t *namespace_touched (const namespace_t *self);
/* Removes those of the N changed INODES that USER must not learn of, and returns the
 * number that remain. */
size_t namespace_filter_touched (namespace_t *self, uint32_t user, uint64_t *inodes,
                                 size_t n);
/* The last entry may have changed members, users or policies. */
bool namespace_directory (const namespace_t *self);
/* A client asked for that, not the leader for it. */
bool namespace_directory_asked (const namespace_t *self);
/* What the last entry did that routing and placement must know at once, in order; valid
 * until the next namespace_apply. Returns the number. */
size_t namespace_effects (const namespace_t *self, const reclaim_effect_t **out);

/* The strictest policy id → policy; members; users. Returns 1, 0, negative. */
int namespace_policy (namespace_t *self, uint32_t id, arena_t *arena, Dfs__Policy **out,
                      dfs_error_t *err);
/* All members and users, n of them, from ARENA. */
int namespace_members (namespace_t *self, arena_t *arena, Dfs__Member ***out, size_t *n,
                       dfs_error_t *err);
int namespace_users (namespace_t *self, arena_t *arena, Dfs__User ***out, size_t *n,
                     dfs_error_t *err);
/* What is said of rights at one directory, and what they come to. */
int namespace_rights (namespace_t *self, const Dfs__Rights *ask, uint32_t asker,
                      arena_t *arena, Dfs__RightsReply *out, dfs_error_t *err);
/* Serves a Rights request with `deleted_after`: one page of the shares of deleted
 * directories. It is empty unless ASKER is an administrator. */
int namespace_deleted_shares (namespace_t *self, const Dfs__Rights *request,
                              uint32_t asker, arena_t *arena, Dfs__RightsReply *out,
                              dfs_error_t *err);
/* Serves a Rights request with `explain` at the log time NOW: one page of the
 * principals that can access the path, or the row of request->who. msgs/access.h has
 * the values. */
int namespace_who (namespace_t *self, const Dfs__Rights *request, uint32_t asker,
                   uint64_t now, arena_t *arena, Dfs__RightsReply *out,
                   dfs_error_t *err);
/* What administrators did, by index; for them. */
int namespace_audit (namespace_t *self, const Dfs__Audit *ask, uint32_t asker,
                     arena_t *arena, Dfs__AuditReply *out, dfs_error_t *err);
/* Serves an Account request. Sessions and invitations that end before NOW are omitted.
 */
int namespace_account (namespace_t *self, const Dfs__Account *request, uint32_t asker,
                       uint64_t now, arena_t *arena, Dfs__AccountReply *out,
                       dfs_error_t *err);
/* USER may read everything: to them it is no secret which contents there are. */
bool namespace_reads_all (namespace_t *self, uint32_t user);
/* OUT[i]: the same of each of the N USERS, who are all there are, by id. */
void namespace_read_all (namespace_t *self, Dfs__User *const *users, size_t n,
                         bool *out);
/* Log index at which somebody last lost a right; 0: never. */
uint64_t namespace_rights_lost (namespace_t *self);
/* Returns true if KEY belongs to a download link whose owner may no longer read its
 * directory. */
bool namespace_download_link_ended (namespace_t *self, const Dfs__User *key);
/* A page of the users that are asked for, from ARENA, as ASKER may see them. */
int namespace_people (namespace_t *self, const Dfs__Users *ask, uint32_t asker,
                      arena_t *arena, Dfs__UsersReply *out, dfs_error_t *err);
/* Clients of release 2 assume that a key never has a lower ID than its owner. They see
 * a key that was transferred to a newer user as its own owner. */
void namespace_people_for_old_client (Dfs__UsersReply *reply);
/* Serves Users.credentials. KEY protects the secrets of access keys. */
int namespace_credentials (namespace_t *ns, const Dfs__Users *request,
                           const uint8_t key[32], uint32_t asker, uint64_t now,
                           arena_t *arena, Dfs__UsersReply *out, dfs_error_t *err);
/* Serves Users.may_write and Users.may_list. Returns 0, DFS_EPERM or another code. */
int namespace_may (namespace_t *self, const Dfs__Users *request, uint32_t asker,
                   dfs_error_t *err);

/* What a gateway must know of the program with key of access ID: the directory that it
 * reaches, the right that holds in all of that, and its secret, which follows from KEY.
 * DFS_ENOENT: there is none, or not for ASKER.
 * LEVEL is the highest format level that the asker's program knows. */
int namespace_access (namespace_t *self, const char *id, const uint8_t key[32],
                      uint32_t asker, uint32_t level, arena_t *arena,
                      Dfs__UsersReply *out, dfs_error_t *err);

/* Replies to Users.web_link. KEY is as for namespace_access. */
int namespace_web_link (namespace_t *self, const Dfs__Users *request,
                        const uint8_t key[32], uint32_t asker, arena_t *arena,
                        Dfs__UsersReply *out, dfs_error_t *err);
/* Lists the public ACL and the download links of a path, as far as ASKER sees them. */
int namespace_outside (namespace_t *self, const Dfs__Rights *request, uint32_t asker,
                       arena_t *arena, Dfs__RightsReply *out, dfs_error_t *err);
/* Sets the key from which the secrets of access keys derive. */
void namespace_set_acl_key (namespace_t *self, const uint8_t key[32]);
/* Returns to a gateway the identity under which it may run an unauthenticated REQUEST,
 * or DFS_EPERM if no public grant allows that request. */
int namespace_public (namespace_t *self, const Dfs__PublicRequest *request,
                      uint32_t asker, arena_t *arena, Dfs__UsersReply *out,
                      dfs_error_t *err);
/* Returns the settings (path_xattr_is_setting) of PATH to a gateway, which needs them
 * for requests that have no access key. A missing path has none. */
int namespace_settings (namespace_t *self, const ProtobufCBinaryData *path,
                        uint32_t asker, arena_t *arena, Dfs__UsersReply *out,
                        dfs_error_t *err);

enum namespace_encryption {
    ENCRYPTED_NOWHERE,
    ENCRYPTED_IN_PLACES,
    ENCRYPTED_EVERYWHERE, /* the root directory has a key */
};
enum namespace_encryption namespace_encryption (namespace_t *self);
typedef struct namespace_destination {
    uint64_t key_id;           /* 0: the path is not encrypted */
    const Dfs__Policy *policy; /* borrowed until the next change; may be NULL */
    bool compress;             /* POLICY asks for compression */
} namespace_destination_t;
/* Finds the key and the policy that a file gets at WHERE, which need not exist yet.
 * REQUEST has the options of the lookup. The user of namespace_ask_as needs read
 * permission. */
int namespace_destination (namespace_t *self, const where_t *where,
                           const Dfs__KeyLookup *request, namespace_destination_t *out,
                           dfs_error_t *err);
/* Returns the master key and recovery key in force, borrowed until the next change. */
const Dfs__ClusterKeys *namespace_cluster_keys (const namespace_t *self);
/* Returns the ID of the valid cluster-hmac, or 0 before the first rotation. */
uint64_t namespace_hmac_id (const namespace_t *self);
/* Copies the record of the cluster's own settings, with its lists in ARENA. */
int namespace_seed (namespace_t *self, arena_t *arena, Dfs__RecSeed *out,
                    dfs_error_t *err);
/* Reads the directory key with the lowest ID above AFTER, which is borrowed until the
 * next lookup. Returns 1, 0 if there is none, or a negative code. */
int namespace_next_key (namespace_t *self, uint64_t after, Dfs__DirKey **out,
                        dfs_error_t *err);
/* Reads the key ID of an inode into ARENA. Returns DFS_ENOKEY if it was shredded. */
int namespace_key (namespace_t *self, uint64_t id, arena_t *arena, Dfs__DirKey **out,
                   dfs_error_t *err);

/* Quotas of which 90 % are used, in words for ASKER, at most MAX. */
#define NAMESPACE_QUOTA_TEXT 320
size_t namespace_quotas_used (namespace_t *self, uint32_t asker,
                              char (*out)[NAMESPACE_QUOTA_TEXT], size_t max);

/* All policies, in order of their ids. */
int namespace_policies (namespace_t *self, arena_t *arena, Dfs__Policy ***out,
                        size_t *n, dfs_error_t *err);

/* A place in a table; len 0: its beginning. */
typedef struct namespace_place {
    uint8_t key[320];
    size_t len;
} namespace_place_t;

/* What is under a policy. Zeroed but for `policy` at the start. */
typedef struct policy_use {
    uint32_t policy;
    uint64_t removing; /* log index of the entry that began to remove it, or 0 */
    uint64_t files, directories, past, uploads, chunks; /* past: kept by history */
    uint64_t versions;                                  /* noncurrent, or markers */
    unsigned table;                                     /* how far it was looked */
    namespace_place_t at;
} policy_use_t;

typedef struct namespace_totals {
    uint64_t files;
    uint64_t directories;
    uint64_t symlinks;
    uint64_t bytes_logical; /* sum of file sizes */
    uint64_t chunks;        /* records with references */
    uint64_t bytes_unique;  /* of chunks and inline contents */
    uint64_t inline_bytes;
    uint64_t carried_chunks, carried_bytes;
    uint64_t past_records;
    uint64_t
        history_bytes; /* of replaced and removed contents, as files have them... */
    uint64_t snapshot_bytes; /* ...and those that only snapshots keep */
    uint64_t reader_holds;   /* from namespace_reader_holds */
    uint64_t jobs;           /* open ones */
    uint64_t job_step_ns;    /* log time of the last step of any job */
    uint64_t job_futile_ns;  /* of the last step that failed or changed nothing */
    uint64_t sessions;
    uint64_t condemned; /* chunks */
    uint64_t drops;     /* copies not confirmed gone */
    uint64_t free;      /* chunks that nothing refers to and that are not condemned */
    uint64_t reclaimed; /* chunks given back since the namespace was opened... */
    uint64_t reclaimed_bytes; /* ...and the length of each, once */
} namespace_totals_t;
void namespace_totals (const namespace_t *self, namespace_totals_t *out);

/* Checks the packed entry of a restore against the rule of FEATURE_RESTORE_READERS, and
 * changes nothing. Returns 0 if the entry may be the next one in the log. */
int namespace_preview (namespace_t *self, const void *data, size_t len,
                       dfs_error_t *err);
/* Decides the lock test ENTRY, which is not in the log. *CONFLICT becomes the
 * conflicting lock, and stays unchanged if there is none. */
int namespace_test_lock (namespace_t *self, const Dfs__Entry *entry,
                         Dfs__Lock *conflict, dfs_error_t *err);
/* Sets *OUT to StatReply.lock_token for the session ID, after namespace_test_lock. */
int namespace_lock_token (namespace_t *self, uint64_t id, uint64_t *out,
                          dfs_error_t *err);
/* Adds the locks on inode ID to REPLY. */
int namespace_lock_holders (namespace_t *self, uint64_t id, arena_t *arena,
                            Dfs__StatReply *reply, dfs_error_t *err);
/* What was decided for REQUEST of SESSION and is remembered: 1 and *RESULT in ARENA, 0
 * none, negative. */
int namespace_remembered (namespace_t *self, uint64_t session, uint64_t request,
                          arena_t *arena, Dfs__OpResult **result, dfs_error_t *err);
/* Returns 1 if SESSION has no record at the log time NOW, or may lose it within an
 * hour. Returns 0 otherwise, or a negative code. */
int namespace_forgot_session (namespace_t *self, uint64_t session, uint64_t now,
                              dfs_error_t *err);
/* Returns the tag of the last entry's incarnation and term, or 0 if the format level
 * cannot settle by it. */
uint32_t namespace_epoch_tag (const namespace_t *self);
/* Returns 1 if the entry INDEX was applied and had that TAG, 0, or a negative code. */
int namespace_has_entry (namespace_t *self, uint32_t tag, uint64_t index,
                         dfs_error_t *err);
/* Work the leader should propose at log time NOW: an open job (id > 0) or 0. */
uint64_t namespace_next_job (namespace_t *self, uint64_t now);
/* Answers the JobState request of USER for the job ID. */
int namespace_job_state (namespace_t *self, uint64_t id, uint32_t user, arena_t *arena,
                         Dfs__JobStateReply *out, dfs_error_t *err);
/* Answers the request Events at the log time NOW. */
int namespace_events (namespace_t *self, const Dfs__Events *request, uint64_t now,
                      arena_t *arena, Dfs__EventsReply *out, dfs_error_t *err);
/* Sessions that have locks, at most MAX, from *AT on; it is where to go on then.
 * SERVES marks those with a lock of FILE_SERVER_OWNER. */
size_t namespace_lockers (namespace_t *self, namespace_place_t *at, uint64_t *out,
                          bool *serves, size_t max);
/* Sessions whose last entry is older than TIME_NS, at most MAX, from number *FROM on;
 * it is where to go on then, 0 at the end. Few enough are looked at for a look-up. */
size_t namespace_idle_sessions (namespace_t *self, uint64_t time_ns, uint64_t *from,
                                uint64_t *out, size_t max);
/* Time at which the oldest past record was overwritten, UINT64_MAX when there is none.
 */
uint64_t namespace_oldest_past (namespace_t *self);
/* Whether something of the past, from *AT on, is older than the history of its policy
 * at NOW: an OpPrune from *AT takes it away. What a policy keeps beyond that goes while
 * all of history is more than DOWN_TO bytes. Else *AT is where to go on: few enough are
 * looked at for a look-up. */
bool namespace_prune_due (namespace_t *self, uint64_t now, uint64_t down_to,
                          namespace_place_t *at);
/* Returns true if an OpExpire at the log time NOW would have work. */
bool namespace_expiry_due (namespace_t *self, uint64_t now);
/* Some policy keeps its past for longer than history, while there is room. */
bool namespace_keeps_more (const namespace_t *self);
/* Longest content that is taken inline now; 0 when their budget is nearly used up. */
uint64_t namespace_inline_max (const namespace_t *self);
/* Some directory has a quota. */
bool namespace_has_quotas (const namespace_t *self);
/* Some name may lead to another cluster. */
bool namespace_leads (const namespace_t *self);
/* Log time of the last entry. */
uint64_t namespace_time (const namespace_t *self);
log_clock_t namespace_clock (const namespace_t *self);
/* Returns the log time TIME without the unconfirmed leaps. */
uint64_t namespace_confirmed (const namespace_t *self, uint64_t time);
void namespace_identity (const namespace_t *self, uint8_t cluster_id[16],
                         uint32_t *incarnation);

/* --- listings, on a thread of their own --- */

/* Readers are destroyed before their namespace is closed. */
namespace_reader_t *namespace_reader_new (namespace_t *self, dfs_error_t *err);
void namespace_reader_destroy (namespace_reader_t **self_p);
/* Index that a listing started now would see. */
uint64_t namespace_reader_index (namespace_reader_t *self);
/* One page of a listing (control.proto List → Listing), from ARENA, packed size bounded
 * to 900 KiB. Names come in byte order; recursive listings are depth first and give
 * paths relative to the listed directory. A cursor goes on at its name: at the index
 * asked for, or, when that is not kept any more, not at all (DFS_ESTALE); without an
 * index at what is there now. */
/* Sets the chunks that listings of lost files look for. LOST is borrowed, and may be
 * NULL. */
void namespace_reader_lost (namespace_reader_t *self, namespace_lost_t *lost);
/* ASKER: 0 for the broker itself. */
void namespace_reader_ask_as (namespace_reader_t *self, uint32_t asker);
/* Works like namespace_use_token. */
void namespace_reader_use_token (namespace_reader_t *self,
                                 const Dfs__SessionToken *token);
int namespace_list (namespace_reader_t *self, const Dfs__List *asked, arena_t *arena,
                    Dfs__Listing **out, dfs_error_t *err);
/* What happened to a path (control.proto History → HistoryReply), from ARENA. */
int namespace_history (namespace_reader_t *self, const Dfs__History *asked,
                       arena_t *arena, Dfs__HistoryReply **out, dfs_error_t *err);
/* What is committed, for namespace_stat_at of a moment, namespace_extents and
 * namespace_inline alone, until namespace_reader_end. NULL: there is none. */
namespace_t *namespace_reader_begin (namespace_reader_t *self, dfs_error_t *err);
void namespace_reader_end (namespace_reader_t *self);
/* Asked of the owner: readers say of the moment after log index AT what it would say.
 * It is committed, and so is each change of who may see it and of what is kept of the
 * past. */
bool namespace_readers_know (const namespace_t *self, uint64_t at);
/* Returns false if an uncommitted move or mode may protect an old file from USER. */
bool namespace_access_committed (namespace_t *self, uint32_t user);
/* Returns true if a reader would give USER the same listing as after a commit. Only the
 * owner of the namespace may call this function. */
bool namespace_listing_committed (namespace_t *self, const Dfs__List *asked,
                                  uint32_t user);
/* Lists a small directory for USER in one page, with the uncommitted changes. Only the
 * owner may call this function. Returns 1, 0 if a reader is needed, or an error. */
int namespace_list_small (namespace_t *self, const Dfs__List *asked, uint32_t user,
                          arena_t *arena, Dfs__Listing **out, dfs_error_t *err);
/* Every chunk with references, in key order after AFTER (NULL: from the start): for
 * repair and statistics, with what is not committed yet. Returns the number filled. */
typedef struct chunk_row {
    copykey_t key;
    chunk_facts_t facts;
} chunk_row_t;
int namespace_chunks (namespace_t *self, const copykey_t *after, chunk_row_t *out,
                      size_t max, dfs_error_t *err);

/* Counts on in USE, at most MAX records; 1: call it again. What was put under the
 * policy since it began is not counted, unless that could only come from what is. */
int namespace_policy_use (namespace_reader_t *self, policy_use_t *use, size_t max,
                          dfs_error_t *err);

#endif
