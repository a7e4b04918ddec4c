/* SPDX-License-Identifier: MPL-2.0 */
/* What the files of this directory share: the namespace object, the view that look-ups
 * read through, and the operation being applied. Not for anybody else.
 *
 * Two kinds of failure: a refusal (a negative code; nothing was changed) and a broken
 * namespace (disk error, damaged record: `broken` is set and nothing more is applied).
 * An operation checks everything first and changes records only afterwards. */
#ifndef BROKER_NAMESPACE_DB_STATE_H
#define BROKER_NAMESPACE_DB_STATE_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "broker/namespace/db/record_scan.h"
#include "broker/namespace/db/tentative.h"
#include "broker/namespace/db/uncommitted.h"
#include "broker/namespace/namespace.h"
#include "common/hash/digest.h"
#include "common/kv.h"
#include "msgs/config/cluster.h"
#include "msgs/reason.h"
#include "msgs/record.pb-c.h"

enum table {
    T_META,
    T_INODE,       /* inode */
    T_DENTRY,      /* parent inode, name */
    T_PAGE,        /* page id */
    T_PAGE_REFS,   /* page id */
    T_REAP,        /* id of a page without references that is still there */
    T_CHUNK,       /* packed copy key */
    T_INLINE,      /* digest */
    T_POLICY,      /* id u32 */
    T_MEMBER,      /* id u32 */
    T_USER,        /* id u32 */
    T_UPLOAD,      /* session, upload */
    T_STAGED,      /* session, upload, page number u32 */
    T_SESSION,     /* session */
    T_REQUEST,     /* session, request */
    T_JOB,         /* job */
    T_PAST_INODE,  /* inode, ~index */
    T_PAST_DENTRY, /* parent inode, name, 0, ~index */
    T_PAST_LOG,    /* index, table u8, key of the past record without ~index: level 1 */
    T_FREE,        /* index, packed copy key: nothing refers to the chunk */
    T_CONDEMNED,   /* index, packed copy key */
    T_DROP,        /* packed copy key, worker u32: counts as gone */
    T_HELD,        /* session, inode: it is an orphan of the session, or locked by it */
    T_LOCK,        /* inode, session */
    T_MOMENT,      /* second */
    T_DUE,      /* policy u32, index, table u8, key of the past record without ~index */
    T_WHOLE,    /* policy u32 */
    T_SNAPSHOT, /* index, name */
    T_KEPT,     /* index of a snapshot, index, table u8, key as in due */
    T_DIRSTAT,  /* inode of a directory */
    T_LINK,     /* inode of a file with several names, directory */
    T_ACL,      /* inode of a directory; 0 */
    T_AUDIT,    /* index */
    T_QUOTA,    /* inode of a directory that has one */
    T_USAGE,    /* user u32 */
    T_COPIED,   /* root of a tree that is restored, inode of then */
    T_SUCCESSOR,    /* inode of a directory */
    T_DIRKEY,       /* ID of a directory key */
    T_INLINE_DATA,  /* slot */
    T_POLICY_BELOW, /* inode of a directory, policy u32 */
    T_ERASURE,      /* job */
    T_PUBLIC,       /* inode of a directory */
    T_BUCKET,       /* inode of a directory */
    T_ALIAS,        /* inode of a hidden directory, alias of a version in it */
    T_LOCKED,       /* an index of the versions that carry a lock */
    T_EXPIRY,       /* when lifecycle rules apply to inodes */
    T_FILE_LINK,    /* 0 or an inode, key of a download link */
    T_CARRIED,      /* packed copy key */
    T_EVENT_QUEUE,  /* name of a target */
    T_EVENT,        /* ID of a queue, sequence number */
    T_TERM,         /* last log index, incarnation, term */
    T_HEIR,         /* inode, kind u8, and more: see heir_table.c */
    T_COUNT,
};
extern const char *const table_names[T_COUNT];

enum counter {
    C_TIME, /* log time of the last entry */
    C_NEXT_INODE,
    C_NEXT_PAGE,
    C_NEXT_JOB,
    C_FILES,
    C_DIRECTORIES,
    C_SYMLINKS,
    C_BYTES_LOGICAL,
    C_CHUNKS,
    C_CHUNK_BYTES,
    C_INLINE,
    C_INLINE_BYTES,
    C_PAST,
    C_JOBS,
    C_SESSIONS,
    C_CATALOG, /* log index of the last change of policies or users */
    C_PAGES,
    C_UPLOADS,
    C_DROPS,     /* rows of drop */
    C_CONDEMNED, /* rows of condemned */
    C_FORGOTTEN, /* highest index of a condemnation whose record is gone */
    C_RUNNING,   /* log time without its pauses, since level 2 */
    C_THINNED,   /* rows of moment before this second are one a minute */
    C_COUNTING,  /* job that counts what was there before level 2; 0: all is counted */
    C_QUOTAS,    /* directories that have one */
    C_HISTORY_BYTES,  /* of RecPast.bytes in due... */
    C_KEPT_BYTES,     /* ...and in kept */
    C_RESTORE_JOB,    /* the running JOB_ROLLBACK, or 0 */
    C_RESTORE_ROOT,   /* the inode whose tree it blocks, or 0 */
    C_RESTORE_INDEX,  /* the log index of its first change, or 0 */
    C_FIRST_TRACKED,  /* older directories have no rows in policy_below */
    C_VERSION_NUMBER, /* the last one that was generated */
    C_UNCONFIRMED,    /* the sum of the forward leaps that have not lasted yet */
    C_ON_TRIAL,       /* the part of that sum which is confirmed... */
    C_TRIAL_END,      /* ...at this running time; 0 before running time is measured */
    C_LEAP_FROM,      /* the log time before the last forward leap */
    C_CARRIED,
    C_CARRIED_BYTES,
    C_CLEARED, /* log index of the last entry with clear_traces */
    C_ERASED,  /* log time of the first erasure since then, or 0 */
    C_COUNT,
};

enum limits {
    ROOT_INODE = 1,
    ENTRY_RECORDS = 10000, /* records an entry may write */
    PAGE_EXTENTS = 512,
    PAGE_CHILDREN = 64,
    PAGE_LEVELS = 12,
    COMMIT_EXTENTS = 8192, /* in one entry; more are staged */
    REMAKE_EXTENTS = 4096, /* counted again under another policy by one entry */
    UPLOAD_PAGES = 8000,
    UPLOADS_PER_SESSION = 256,
    UPLOAD_INLINE_PAGES = 1024, /* rows cleared at once; more by a job */
    INLINE_PER_ENTRY = 512,
    INLINE_MAX = CLUSTER_INLINE_MAX,
    CHUNK_MAX = 64 * 1024 * 1024,
    TARGET_MAX = 4096,
    XATTRS_MAX = 64 * 1024, /* names and values of an inode */
    WRITE_RANGES = 512,     /* in one entry */
    SYMLINKS_MAX = 40,
    DEPTH_MAX = 4096,
    REQUESTS_KEPT = 4096, /* request numbers of a session whose results are kept */
    POLICIES_MAX = 1024,
    MEMBERS_MAX = 4096,
    USERS_MAX = 16384,
    MISSING_MAX = 1024,
    KEY_MAX = 320,
    RECLAIM_ITEMS = 1024, /* chunks or copies in one entry about reclaim */
    HASH_RING = 16384,
    SESSIONS_LOOKED = 4096, /* in one search for idle ones */
    JOBS_LOOKED = 64,       /* in one search for one that the leader goes on with */
    REMOVE_AT_ONCE = 2000,  /* records that rm -r writes before it leaves a job */
    DIRS_CALLED = 256,      /* whose names are remembered */
    WAYS_KEPT = 4096,
};
#define SESSION_GUARD_NS (60ULL * 1000000000) /* an expiry never hits younger ones */
#define TOMBSTONE_NS     (24ULL * 3600 * 1000000000)
#define PAUSE_NS         (3600ULL * 1000000000) /* running time stands still behind that */

/* Policies and users by id, for attributes: few, kept in memory. */
typedef struct catalog {
    uint64_t index; /* of the last change it has */
    Dfs__Policy **policies;
    size_t n_policies;
    Dfs__User **users;
    size_t n_users, cap_users;
    struct map *by_posix_id; /* the users with a UID, and the groups with a GID */
    size_t n_old;            /* users in ARENA that are there in a newer form */
    arena_t *arena;
} catalog_t;

/* The least right of USER at DIR and below it. */
typedef struct least {
    uint32_t user;
    uint64_t epoch, dir;
    int right;
} least_t;

/* The directories that lead to what USER may read. */
typedef struct ways {
    uint32_t user;
    uint64_t epoch;
    uint64_t *dirs; /* sorted */
    size_t n;
    least_t least; /* for itself */
} ways_t;

typedef struct view {
    kv_t *kv;
    kv_txn_t *txn;
    kv_cursor_t **cursors; /* one per table, kept as long as TXN; NULL for readers */
    uint64_t at; /* 0: now; else names and inodes as they were after that log index */
    uint64_t at_ns; /* its log time; 0: not known */
    bool at_coarse; /* AT_NS may be up to a minute too early, instead of a second */
    uint32_t asker; /* a walk goes no way that this user may not see; 0: any */
    bool broken;    /* a failure that is not the caller's */
    bool counted;   /* dirstat has all that there is */
    uint32_t level; /* the format level in force */
    bool changing;  /* an operation other than a restore is being applied */
    uint64_t restore_root, restore_index; /* the counters of these names */
    ways_t *ways;        /* as they were found last, for a question; else NULL */
    uint64_t ways_epoch; /* another one when they may have changed */
    catalog_t *catalog;
    const Dfs__SessionToken *token;     /* narrows the key that asks, or NULL */
    const struct checked_path *checked; /* op->checked, while OP is applied (walk.h) */
    tentative_t *observer;              /* see namespace_observe */
} view_t;

typedef struct hash_slot {
    uint64_t index;
    uint8_t hash[16];
} hash_slot_t;

/* What a directory was called when it was last asked for. */
typedef struct dir_called {
    uint64_t dir;
    size_t len;
    char name[256];
} dir_called_t;

/* The state of undo.c. */
typedef struct undo {
    uint8_t *data;
    size_t len, cap; /* LEN is 0 if the operation has written nothing */
    uint64_t counters[C_COUNT];
} undo_t;

enum { LOCK_RELEASES = 1024 };

typedef struct lock_release {
    uint64_t session, index;
    uint64_t foreign; /* the index of the last change by another session */
} lock_release_t;

struct namespace_reader;

struct namespace
{
    view_t view; /* txn: the open write transaction */
    kv_cursor_t
        *cursors[T_COUNT]; /* made on demand, ended by LMDB with the transaction */
    char *dir;
    uint64_t applied;
    uint64_t term;
    uint64_t durable;
    bool dirty;
    bool seeded;
    unsigned __int128 sum;
    record_scan_t scan;
    uncommitted_t uncommitted;
    undo_t undo;
    uint64_t rolled_back;             /* the last entry whose operation was undone */
    uint64_t counters[C_COUNT];       /* those that the level lacks are 0 */
    atomic_uint level;                /* in force */
    dir_called_t called[DIRS_CALLED]; /* by number, modulo that */
    ways_t ways[WAYS_KEPT];           /* by user, likewise */
    Dfs__RecSeed *seed;               /* from seed_arena */
    arena_t *seed_arena;
    arena_t *scratch; /* reset at each entry and look-up */
    arena_t *item;    /* of one inline content at a time */
    arena_t *leaf;    /* of one page at a time, when many go */
    uint8_t *pack;    /* buffer for packing */
    size_t pack_cap;
    digest_t *digest;
    uint8_t acl_key[32];     /* verifies older public ACLs; not part of the state */
    hash_slot_t *ring;       /* hashes after recent entries, by index mod HASH_RING */
    namespace_check_t check; /* not taken yet */
    uint32_t asker;          /* of look-ups; 0: the broker itself */
    uint64_t then, then_ns; /* the moment that was asked about last, and its log time */
    bool then_coarse;       /* see at_coarse in view_t */
    uint64_t altered;       /* last entry that changed what is told of the past */
    uint64_t last_job;      /* that had a step; not part of the state */
    uint64_t job_step_ns, job_futile_ns; /* likewise; see namespace_totals_t */
    uint64_t ways_durable;               /* view.ways_epoch at the last commit */
    catalog_t catalog;
    bool directory;            /* the last entry was about members, users, policies */
    bool directory_asked;      /* a client asked for it by itself */
    unsigned lock_effects;     /* enum lock_effect: what the last entry has written */
    reclaim_effect_t *effects; /* of the last entry */
    size_t n_effects;
    size_t cap_effects;
    copykey_t *changed_chunks; /* by the last entry */
    size_t n_changed_chunks, cap_changed_chunks;
    namespace_touched_t touched; /* by the last entry */
    struct changed *changed;     /* names that entries changed lately */
    struct changed *changed_versions;
    struct event_watches *watches; /* of event_watch.c; not part of the state */
    struct move_progress *moves;   /* of move_check.c; not part of the state */
    /* The last changes of write locks and of all locks, by a hash of the inode, since
     * the entry LOADED. They are not part of the state. */
    lock_release_t lock_releases[LOCK_RELEASES][2];
    uint64_t loaded;
    uint64_t reclaimed; /* chunks, since it was opened: not part of the state */
    uint64_t reclaimed_bytes;
    pthread_mutex_t lock; /* over readers */
    struct namespace_reader *readers;
};

/* The operation being applied. */
typedef struct op {
    namespace_t *ns;
    view_t *view;
    uint64_t index;
    uint64_t time;
    const Dfs__Fence *late; /* the entry's fence, if its time has passed */
    uint64_t session;
    uint32_t user;     /* who does it */
    uint32_t asker;    /* whose session it is: the same, or who speaks for a program */
    uint32_t caller;   /* the user whose UID a mount has passed, or 0 */
    uint64_t previous; /* as in OpResult */
    uint32_t caller_uid;   /* the local user who limits the permissions; 0: none */
    uint32_t *caller_gids; /* the groups of that user, as in Entry */
    size_t n_caller_gids;
    bool copies;      /* as in Request */
    bool not_owner;   /* modes are enforced, and the file belongs to another user */
    unsigned records; /* written so far */
    unsigned limit;
    const struct checked_path
        *checked; /* the paths that access_check_op has resolved */
    arena_t *scratch;
    Dfs__OpResult *result;
    Dfs__InlineData **inl; /* contents that came with it */
    size_t n_inl;
    struct chunk_drops *drops;     /* gathered (chunk.h), or NULL */
    const struct place *from, *to; /* a name that moves, where the other end matters */
    const uint64_t *keep; /* files that the session has open: their last names may go,
                             not they */
    size_t n_keep;
    bool shares;   /* a version that is replaced shares its content with the next one */
    bool untold;   /* nobody can have the inodes that are changed */
    bool detached; /* what goes hangs nowhere: no directory above counts it */
    bool uncounted;    /* the name that went last was not counted yet (dirstat.h) */
    uint32_t assigned; /* the policy that a commit gave to an existing file, or 0 */
    struct acl_change *acl_change; /* for the audit log (access/access.h), or NULL */
    uint32_t generations; /* of the key of the extents; 0: they are not encrypted */
    bool proves;   /* who asks may not read all: what is there already is no content */
    bool bypassed; /* it has overridden a lock in governance mode */
    bool released; /* it has released a legal hold */
    unsigned transfers; /* enum transfer_effect: what access_transfer has decided */
    struct expiry_note *notes; /* what may change in `expiry` (expiry_table.h) */
} op_t;

/* Returns the confirmed time of OP, which decides all deletions by date. */
static inline uint64_t op_confirmed (const op_t *op)
{
    return namespace_confirmed (op->ns, op->time);
}

/* Reads the identity that the seed entry left. */
int state_load_seed (namespace_t *ns, dfs_error_t *err);
/* Reads the state record through any view. Returns 1, 0 or a negative code. */
int state_read (view_t *view, arena_t *arena, Dfs__RecState **out, dfs_error_t *err);
/* Begins the write transaction where there is none: it belongs to the thread that does.
 */
int state_begin (namespace_t *ns, dfs_error_t *err);
/* Copies into VIEW what walks need of the N COUNTERS of a state at LEVEL. */
void view_follow (view_t *view, uint32_t level, const uint64_t *counters, size_t n);

/* Marks the view as broken and returns CODE. */
int broken (view_t *view, dfs_error_t *err, int code, const char *what, uint64_t id);

/* Fails with CODE, and the reason that says only what CODE means. */
int refuse (dfs_error_t *err, int code);
/* Makes WHY the result of the operation. */
void op_set_refusal (op_t *op, int code, const dfs_error_t *why);

#define set_field(msg, field, val)                                                     \
    do {                                                                               \
        (msg)->has_##field = 1;                                                        \
        (msg)->field = (val);                                                          \
    } while (0)

#endif
