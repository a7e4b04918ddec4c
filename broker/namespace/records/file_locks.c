/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `lock`, which has one row for each inode and session. */
#include "broker/namespace/records/file_locks.h"

#include <string.h>
#include <sys/param.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/open_files.h"
#include "common/map.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

enum {
    LOCKS_MAX = 1024,   /* locks of one session on one inode */
    HOLDERS_MAX = 4096, /* in one reply */
};

static uint64_t end_of (const Dfs__Lock *lock)
{
    return lock->length ? lock->offset + lock->length : UINT64_MAX;
}

static bool overlaps (const Dfs__Lock *a, const Dfs__Lock *b)
{
    return a->flock == b->flock && a->offset < end_of (b) && b->offset < end_of (a);
}

/* Sets *OUT to the locks of SESSION on inode ID, which may be none. */
static int read_locks (view_t *view, arena_t *arena, uint64_t id, uint64_t session,
                       const Dfs__RecLocks **out, dfs_error_t *err)
{
    static const Dfs__RecLocks none = DFS__REC_LOCKS__INIT;
    uint8_t key[KEY_MAX];
    const int rc = table_read (view, T_LOCK, key, key_pair (key, id, session),
                               &dfs__rec_locks__descriptor, arena, out, err);

    if (rc == 0)
        *out = &none;
    return rc;
}

/* Advances *SESSION, which starts as 0, to the next session with locks on inode ID.
 * Returns 1 and sets *OUT, 0 at the end, or a negative code. */
static int next_holder (view_t *view, arena_t *arena, uint64_t id, uint64_t *session,
                        const Dfs__RecLocks **out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const size_t len = key_pair (key, id, *session + 1);
    MDB_val k, v;
    const int rc =
        *session == UINT64_MAX ? 0 : table_seek (view, T_LOCK, key, len, &k, &v, err);

    if (rc <= 0 || k.mv_size != len || memcmp (k.mv_data, key, 8) != 0)
        return rc < 0 ? rc : 0;
    *session = get_be64 ((const uint8_t *)k.mv_data + 8);
    return read_locks (view, arena, id, *session, out, err);
}

/* Sets *OUT to the record of the session ID, which is empty if there is none. */
static int read_session (view_t *view, arena_t *arena, uint64_t id,
                         const Dfs__RecSession **out, dfs_error_t *err)
{
    static const Dfs__RecSession none = DFS__REC_SESSION__INIT;
    uint8_t key[KEY_MAX];
    const int rc = table_read (view, T_SESSION, key, key_id (key, id),
                               &dfs__rec_session__descriptor, arena, out, err);

    if (rc == 0)
        *out = &none;
    return rc;
}

/* --- the last releases --- */

static lock_release_t *release_of (namespace_t *ns, uint64_t id, bool any_type)
{
    return &ns->lock_releases[map_hash (id) % LOCK_RELEASES][any_type];
}

/* Records that the locks OLD of SESSION on inode ID are changing. */
static void note_change (op_t *op, uint64_t session, uint64_t id,
                         const Dfs__RecLocks *old)
{
    inode_touch (op, id);
    for (size_t i = 0; i < 2 * old->n_locks; i++) {
        lock_release_t *last = release_of (op->ns, id, i % 2);

        if (i % 2 == 0 && old->locks[i / 2]->type != DFS__LOCK_TYPE__LOCK_WRITE)
            continue;
        *last = (lock_release_t){.session = session,
                                 .index = op->index,
                                 .foreign = last->session == session ? last->foreign
                                                                     : last->index};
    }
}

static uint64_t last_foreign (const lock_release_t *last, uint64_t session)
{
    return last->session == session ? last->foreign : last->index;
}

void file_locks_pass_releases (op_t *op, uint64_t source, uint64_t target)
{
    for (int any_type = 0; any_type < 2; any_type++) {
        const lock_release_t *from = release_of (op->ns, source, any_type);
        lock_release_t *to = release_of (op->ns, target, any_type);
        lock_release_t later = from->index > to->index ? *from : *to;

        later.foreign =
            MAX (last_foreign (from, later.session), last_foreign (to, later.session));
        *to = later;
    }
}

void file_locks_note_move (op_t *op, uint64_t dir)
{
    for (int any_type = 0; any_type < 2; any_type++)
        *release_of (op->ns, dir, any_type) =
            (lock_release_t){.index = op->index, .foreign = op->index};
}

int file_locks_note_leaving (op_t *op, arena_t *arena, uint64_t dir, uint64_t id,
                             dfs_error_t *err)
{
    const Dfs__RecLocks *held;
    uint64_t session = 0;
    int rc = 0;

    while (table_size (op->view, T_LOCK) > 0 &&
           (rc = next_holder (op->view, arena, id, &session, &held, err)) > 0) {
        note_change (op, session, id, held);
        arena_reset (arena);
    }
    file_locks_pass_releases (op, id, dir);
    return rc;
}

uint64_t file_locks_released (namespace_t *ns, uint64_t session,
                              const Dfs__OpLock *granted, uint64_t dir)
{
    const bool any_type = granted->lock->type == DFS__LOCK_TYPE__LOCK_WRITE;
    const uint64_t of_file =
        last_foreign (release_of (ns, granted->inode, any_type), session);
    const uint64_t of_dir = last_foreign (release_of (ns, dir, any_type), session);

    return MAX (ns->loaded, MAX (of_file, of_dir));
}

/* --- changes --- */

int file_locks_find_removed (op_t *op, uint64_t id, uint64_t *at, dfs_error_t *err)
{
    view_t then = *op->view;
    Dfs__RecInode *rec;
    uint64_t end = 0;
    int rc = then.level < FEATURE_LOCK_FENCING
                 ? 0
                 : inode_latest (op->view, op->scratch, id, &rec, &end, err);

    if (rc <= 0 || !end || rec->type != DFS__FILE_TYPE__FILE_REGULAR)
        return MIN (rc, 0);
    then.at = end - 1;
    rc = inode_read (&then, op->scratch, id, &rec, err);
    op->view->broken |= then.broken;
    if (rc > 0)
        *at = then.at;
    return rc;
}

/* Finds a lock of another owner on inode ID that conflicts with WANTED. Returns 1 and
 * sets *OUT, 0 if there is no conflict, or a negative code. */
static int find_conflict (op_t *op, uint64_t id, const Dfs__Lock *wanted,
                          Dfs__Lock **out, dfs_error_t *err)
{
    const Dfs__RecLocks *rec;
    uint64_t session = 0;
    int rc;

    while ((rc = next_holder (op->view, op->scratch, id, &session, &rec, err)) > 0)
        for (size_t i = 0; i < rec->n_locks; i++) {
            Dfs__Lock *lock = *out = rec->locks[i];
            bool own = session == op->session && lock->owner == wanted->owner;
            if (!own && overlaps (lock, wanted) &&
                (lock->type == DFS__LOCK_TYPE__LOCK_WRITE ||
                 wanted->type == DFS__LOCK_TYPE__LOCK_WRITE))
                return 1;
        }
    return rc;
}

static int add_range (op_t *op, const Dfs__Lock *lock, uint64_t from, uint64_t to,
                      Dfs__RecLocks *out, dfs_error_t *err)
{
    if (from >= to)
        return 0;
    Dfs__Lock *part = arena_dup (op->scratch, lock, sizeof *lock);
    if (!part)
        return refuse (err, DFS_ENOMEM);
    set_field (part, offset, from);
    set_field (part, length, to == UINT64_MAX ? 0 : to - from);
    out->locks[out->n_locks++] = part;
    return 0;
}

/* Computes in OUT the locks that result from applying SET to OLD. Within its range, SET
 * replaces the locks of the same owner and kind (flock or byte range). */
static int set_lock (op_t *op, const Dfs__RecLocks *old, const Dfs__Lock *set,
                     Dfs__RecLocks *out, dfs_error_t *err)
{
    uint64_t from = set->offset, to = end_of (set);
    int rc = 0;
    out->locks = arena_alloc (op->scratch, (2 * old->n_locks + 1) * sizeof *out->locks);
    if (!out->locks)
        return refuse (err, DFS_ENOMEM);
    for (size_t i = 0; rc == 0 && i < old->n_locks; i++) {
        const Dfs__Lock *lock = old->locks[i];
        uint64_t start = lock->offset, end = end_of (lock);
        bool own = lock->owner == set->owner && lock->flock == set->flock;
        if (own && lock->type == set->type && start <= to && end >= from) {
            from = start < from ? start : from; /* merge the two locks */
            to = end > to ? end : to;
        } else if (!own || !overlaps (lock, set))
            rc = add_range (op, lock, start, end, out, err);
        else {
            rc = add_range (op, lock, start, from, out, err);
            if (rc == 0)
                rc = add_range (op, lock, to, end, out, err);
        }
    }
    if (rc == 0 && set->type != DFS__LOCK_TYPE__LOCK_NONE)
        rc = add_range (op, set, from, to, out, err);
    if (rc == 0 && out->n_locks > LOCKS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_FILE_LOCK_LIMIT);
    return rc;
}

int file_locks_remove (op_t *op, uint64_t session, uint64_t id, dfs_error_t *err)
{
    const Dfs__RecLocks *old;
    uint8_t key[KEY_MAX];
    const int rc = read_locks (op->view, op->scratch, id, session, &old, err);

    if (rc <= 0)
        return rc;
    note_change (op, session, id, old);
    return table_del (op, T_LOCK, key, key_pair (key, id, session), err);
}

/* Replaces the locks OLD of SESSION on inode ID by LOCKS. */
static int write_locks (op_t *op, uint64_t session, uint64_t id,
                        const Dfs__RecLocks *old, const Dfs__RecLocks *locks,
                        dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    if (!locks->n_locks)
        return old->n_locks ? open_files_unlock (op, session, id, err) : 0;
    note_change (op, session, id, old);
    int rc = table_write (op, T_LOCK, key, key_pair (key, id, session), &locks->base,
                          PUT_ANY, err);
    return rc < 0 ? rc : open_files_hold (op, session, id, err);
}

/* Moves the locks of one owner from the session of a process that has crashed. OWN has
 * the locks of the new session. The move can be repeated. */
static int adopt (op_t *op, const Dfs__OpLock *request, const Dfs__RecLocks *own,
                  dfs_error_t *err)
{
    Dfs__RecLocks kept = DFS__REC_LOCKS__INIT, locks = DFS__REC_LOCKS__INIT;
    const uint64_t former = request->former_session, id = request->inode;
    const Dfs__RecSession *session;
    const Dfs__RecLocks *old;
    bool found = false;
    int rc = read_session (op->view, op->scratch, former, &session, err);

    if (rc < 0 || (rc = read_locks (op->view, op->scratch, id, former, &old, err)) < 0)
        return rc;
    if (own->n_locks + old->n_locks > LOCKS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_FILE_LOCK_LIMIT);
    for (size_t i = 0; i < own->n_locks + old->n_locks; i++) {
        const bool is_own = i < own->n_locks;
        Dfs__Lock *lock = is_own ? own->locks[i] : old->locks[i - own->n_locks];
        const bool matches =
            lock->owner == request->lock->owner && lock->flock == request->lock->flock;
        Dfs__RecLocks *to = is_own || matches ? &locks : &kept;

        found |= matches;
        message_add (op->scratch, to, locks, lock);
    }
    if (!found || former == op->session || session->user != op->asker ||
        !session->lock_token || session->lock_token != request->former_token)
        return fail_reason (err, DFS_ESTALE, REASON_FILE_LOCKS_LOST);
    rc = write_locks (op, former, id, old, &kept, err);
    return rc < 0 ? rc : write_locks (op, op->session, id, own, &locks, err);
}

int op_lock (op_t *op, const Dfs__OpLock *request, dfs_error_t *err)
{
    const bool adopts = request->has_former_session;
    Dfs__RecLocks locks = DFS__REC_LOCKS__INIT;
    const Dfs__RecLocks *old;
    Dfs__RecInode *rec;
    if (!op->session)
        return fail_reason (err, DFS_EINVAL, REASON_FILE_LOCK_NO_SESSION);
    int rc = inode_read (op->view, op->scratch, request->inode, &rec, err);
    if (rc == 0)
        rc = file_locks_find_removed (op, request->inode, &(uint64_t){0}, err);
    if (rc == 0)
        return refuse (err, DFS_ESTALE);
    if (rc > 0)
        rc = adopts || request->lock->type == DFS__LOCK_TYPE__LOCK_NONE
                 ? 0
                 : find_conflict (op, request->inode, request->lock, &op->result->lock,
                                  err);
    if (rc > 0)
        return fail_reason (err, DFS_EINUSE, REASON_FILE_LOCKED);
    op->result->lock = NULL;
    if (rc < 0 || request->test)
        return rc;
    rc = read_locks (op->view, op->scratch, request->inode, op->session, &old, err);
    if (rc >= 0 && adopts)
        return adopt (op, request, old, err);
    if (rc >= 0)
        rc = set_lock (op, old, request->lock, &locks, err);
    return rc < 0 ? rc
                  : write_locks (op, op->session, request->inode, old, &locks, err);
}

/* --- reads --- */

int file_locks_check_token (op_t *op, uint64_t token, dfs_error_t *err)
{
    const Dfs__RecSession *session;
    const int rc = read_session (op->view, op->scratch, op->session, &session, err);

    if (rc >= 0 && session->lock_token != token)
        return fail_reason (err, DFS_ESTALE, REASON_FILE_LOCKS_LOST);
    return MIN (rc, 0);
}

int file_locks_check_fence (op_t *op, const Dfs__Fence *fence, dfs_error_t *err)
{
    const Dfs__RecLocks *held;
    const uint64_t id = fence->session;
    int rc = id ? read_locks (op->view, op->scratch, fence->inode, id, &held, err) : 1;

    op->late = fence->time_ns && fence->time_ns < op->time ? fence : NULL;
    return rc == 0 ? fail_reason (err, DFS_ESTALE, REASON_ROLE_LOST) : MIN (rc, 0);
}

int namespace_lock_token (namespace_t *ns, uint64_t id, uint64_t *out, dfs_error_t *err)
{
    const Dfs__RecSession *session;
    const int rc = read_session (&ns->view, ns->scratch, id, &session, err);

    if (rc >= 0)
        *out = session->lock_token ? session->lock_token : ns->applied + 1;
    return MIN (rc, 0);
}

int namespace_lock_holders (namespace_t *ns, uint64_t id, arena_t *arena,
                            Dfs__StatReply *reply, dfs_error_t *err)
{
    const Dfs__RecSession *rec;
    const Dfs__RecLocks *locks;
    uint64_t session = 0;
    int rc;

    if (ns->view.broken || state_begin (ns, err) < 0)
        return refuse (err, DFS_EAGAIN);
    while ((rc = next_holder (&ns->view, arena, id, &session, &locks, err)) > 0 &&
           (rc = read_session (&ns->view, arena, session, &rec, err)) >= 0) {
        const Dfs__User *user = catalog_user (&ns->catalog, rec->user);

        if (reply->n_lock_holders + locks->n_locks > HOLDERS_MAX) {
            message_set (reply, more_lock_holders, true);
            return 0;
        }
        for (size_t i = 0; i < locks->n_locks; i++) {
            Dfs__LockHolder *row = message_add (arena, reply, lock_holders,
                                                message_new (arena, lock_holder));
            row->lock = locks->locks[i];
            row->session = session;
            row->user =
                user ? arena_dup (arena, user->name, strlen (user->name)) : NULL;
        }
    }
    return rc;
}
