/* SPDX-License-Identifier: MPL-2.0 */
/* The cache is direct-mapped, so its size is fixed. A process serves one mount. */
#include "client/mount/request/verdicts.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "client/mount/request/caller.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/history_reader.h"
#include "common/clock.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"

#define SLOTS      8192
#define MAX_AGE    (1 * SEC)  /* of a verdict, and of a name in the kernel */
#define GUARD_TIME (60 * SEC) /* a directory stays guarded after the last reason */
#define ALL        (DFS_CALLER_STAT | DFS_CALLER_READ | DFS_CALLER_CHANGE | DFS_CALLER_NAMES)

typedef struct slot {
    uint64_t key;      /* an inode, an access class, or the ID of a history node */
    uint64_t asked_at; /* monotonic */
    uint32_t uid;
    int bits;
} slot_t;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static slot_t slots[SLOTS];

/* --- the cache --- */

static uint64_t max_age (const mount_t *mount)
{
    return MIN (mount->cache_ns, MAX_AGE);
}

static void store (const request_t *request, uint32_t uid, uint64_t key, int bits)
{
    pthread_mutex_lock (&lock);
    slots[map_hash (map_hash (key) + uid) % SLOTS] =
        (slot_t){key, request->started_at, uid, bits};
    pthread_mutex_unlock (&lock);
}

/* Returns a current verdict that includes NEEDED, or 0. A verdict expires shortly
 * before the name cache does, so that one request renews both. */
static int recall (const request_t *request, uint32_t uid, uint64_t key, int needed)
{
    pthread_mutex_lock (&lock);
    const slot_t slot = slots[map_hash (map_hash (key) + uid) % SLOTS];
    pthread_mutex_unlock (&lock);
    return slot.key == key && slot.uid == uid && (slot.bits & needed) == needed &&
                   request->started_at <=
                       slot.asked_at + max_age (request->mount) / 8 * 7
               ? slot.bits
               : 0;
}

void verdicts_note_created (const request_t *request, uint64_t inode)
{
    store (request, request->uid, inode, ALL);
}

/* --- verdicts --- */

static bool is_old (const node_t *node)
{
    return node->origin.time_id != 0 && node->origin.time_id != TIME_ID_AT_DIR;
}

/* The kernel cannot check the modes that protect an old version today, so the brokers
 * get the groups of the caller for that. */
static int ask (request_t *request, dfs_t *dfs, uint32_t uid, dfs_at_t at,
                int64_t *access_class)
{
    const struct fuse_ctx *process = fuse_req_ctx (request->req);
    const uint64_t top = node_table_root (request->mount->nodes)->inode;
    dfs_caller_t caller = {.uid = uid, .top = at.inode == top && !*at.path};
    gid_t *gids = NULL;

    if (is_old (request->node) && uid == process->uid)
        caller.gids = gids = caller_groups (request->req, &caller.n_gids);
    const int bits = dfs_caller_access (dfs, at, &caller, access_class, &request->err);
    free (gids);
    if (bits >= 0 && dfs == request->mount->dfs)
        name_cache_note_reply (request->mount->name_cache, request->started_at);
    return bits;
}

/* Returns the verdict for NODE. ACCESS_CLASS is that of a directory, and otherwise 0.
 */
static int find (request_t *request, dfs_t *dfs, uint32_t uid, const node_t *node,
                 int64_t access_class, int needed)
{
    const uint64_t key = is_old (node) ? node->id : node->inode;
    const bool by_class =
        !is_old (node) && key != node_table_root (request->mount->nodes)->inode;
    int bits = recall (request, uid, key, needed);

    if (!bits && by_class && access_class > 0)
        bits = recall (request, uid, (uint64_t)access_class, needed);
    if (bits || (bits = ask (request, dfs, uid, at_name (node, ""), &access_class)) < 0)
        return bits;
    if (by_class && access_class && bits & DFS_CALLER_NAMES)
        store (request, uid, (uint64_t)access_class, bits);
    store (request, uid, key, bits);
    return bits;
}

/* Stops the kernel from caching the names of DIR if some caller may not see them. A
 * caller who passes through DIR waits until the names of the others have expired. */
static void guard (node_t *dir, int bits)
{
    if ((bits & (DFS_CALLER_NAMES | DFS_CALLER_BOUNDARY)) == DFS_CALLER_NAMES)
        return;
    dir->guarded_until = clock_mono () + GUARD_TIME;
    while (bits & DFS_CALLER_STAT && !(bits & DFS_CALLER_NAMES) &&
           clock_mono () < dir->names_cached_until)
        poll (NULL, 0, 10);
}

static int decide_with (request_t *request, dfs_t *dfs, uint32_t uid, int needed)
{
    node_t *node = request->node;
    const node_t dir = {.inode = node_table_directory (request->mount->nodes, node)};
    const int64_t access_class = dfs_access_class (dfs, dir.inode, &request->err);
    const bool directory = dir.inode == node->inode;
    int bits;

    node->enforced = access_class != 0;
    /* An old file may have moved into a tree with enforced modes. */
    if (access_class == 0 && (directory || !is_old (node)))
        return ALL;
    if (access_class < 0 && !is_path_error ((int)access_class))
        return (int)access_class;
    /* One verdict covers the attributes of all files in a directory. */
    if (!directory && needed == DFS_CALLER_STAT) {
        bits = find (request, dfs, uid, &dir, access_class, DFS_CALLER_NAMES);
        if (bits < 0 ? !is_path_error (bits) : bits & DFS_CALLER_NAMES)
            return bits;
    }
    bits = find (request, dfs, uid, node, directory ? access_class : 0, needed);
    if (directory && bits >= 0)
        guard (node, bits);
    /* The handlers deal with a deleted inode. Below level 5, only the key counts. */
    return bits == DFS_ESTALE || (bits == DFS_EVERSION && access_class <= 0) ? ALL
                                                                             : bits;
}

static int decide (request_t *request, uint32_t uid, int needed)
{
    dfs_t *dfs = request->mount->dfs;
    int rc = is_old (request->node)
                 ? history_reader_acquire (request, request->node->origin, &dfs)
                 : 0;

    if (rc < 0)
        return rc;
    rc = decide_with (request, dfs, uid, needed);
    history_reader_release (request, dfs);
    return rc;
}

int verdicts_require (request_t *request, uint32_t uid, int needed)
{
    /* The kernel caches no name in the history, so a lookup has just checked this. */
    const bool checked = needed == DFS_CALLER_STAT && is_old (request->node);
    const int bits = uid && !checked ? decide (request, uid, needed) : ALL;

    if (bits < 0 || needed & ALL & ~bits)
        return bits < 0 ? bits : DFS_EPERM;
    if (needed & DFS_CALLER_CHANGE && (!uid || request->node->enforced))
        dfs_set_author (fuse_req_ctx (request->req)->uid);
    return 0;
}

/* An exclusive lock has the conditions of a write, and its test changes nothing. */
int verdicts_require_commit (request_t *request)
{
    dfs_lock_t test = {.type = DFS_LOCK_WRITE};
    const int rc = request_check_removed (
        request, dfs_lock (request->mount->dfs, request->node->inode, &test, false,
                           true, &request->err));

    return rc == DFS_EPERM || rc == DFS_EROFS || file_error_is_temporary (rc) ? rc : 0;
}

/* Root needs a verdict too, because its lookups fill the kernel's cache. */
int verdicts_enter (request_t *request)
{
    if (!request->mount->shared || request->node->origin.time_id == TIME_ID_AT_DIR)
        return 1;
    const int bits = decide (request, request->uid, DFS_CALLER_NAMES);
    return bits < 0 ? bits : !request->uid || bits & DFS_CALLER_NAMES;
}

int verdicts_require_name (request_t *request, dfs_t *dfs, const char *name)
{
    const int bits =
        ask (request, dfs, request->uid, at_name (request->node, name), &(int64_t){0});

    if (bits < 0 && !is_path_error (bits))
        return bits;
    return bits > 0 && bits & DFS_CALLER_STAT ? 0 : DFS_EPERM;
}

/* --- the kernel's caches --- */

uint64_t verdicts_attr_max_age (const mount_t *mount, const node_t *node)
{
    return node->enforced ? max_age (mount) : mount->cache_ns;
}

uint64_t verdicts_attr_lifetime (const mount_t *mount, const node_t *node)
{
    return node->checks_walks || node->has_lost_handles
               ? 0
               : verdicts_attr_max_age (mount, node);
}

void verdicts_limit_entry (mount_t *mount, uint64_t dir, node_t *node,
                           struct fuse_entry_param *entry)
{
    node_t *parent = mount->shared ? node_table_find (mount->nodes, dir) : NULL;

    if (!parent)
        return;
    const uint64_t now = clock_mono ();
    const bool guarded = parent->enforced && now < parent->guarded_until;
    node->checks_walks = guarded && S_ISDIR (entry->attr.st_mode);
    if (parent->enforced) {
        const uint64_t name_ns = guarded && !node->checks_walks ? 0 : max_age (mount);

        node->enforced = true;
        entry->entry_timeout = MIN (entry->entry_timeout, seconds (name_ns));
        entry->attr_timeout =
            MIN (entry->attr_timeout, seconds (verdicts_attr_lifetime (mount, node)));
        if (!guarded && name_ns) /* the kernel starts later, and rounds up */
            parent->names_cached_until = now + name_ns + 100 * MS;
    }
    node_table_save (mount->nodes, node);
    node_table_put (mount->nodes, parent, 1);
}
