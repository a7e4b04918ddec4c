/* SPDX-License-Identifier: MPL-2.0 */
/* The table's mutex is acquired before the lock of the file table. Only the I/O thread
 * changes the token, and frees a range that is being released. */
#include "client/lib/file/lock_table.h"

#include <stdlib.h>

#include "client/lib/file/file.h"
#include "client/lib/file/pending_change.h"
#include "common/clock.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/transport/envelope.h"

#define PING_INTERVAL (5 * SEC)
/* Below format level 6 the brokers issue no token, and the client must give up its
 * locks before their 30 seconds have passed. */
#define LEASE_TIMEOUT (20 * SEC)
#define ROOT_INODE    1

enum state {
    HELD,
    UNLOCKED, /* the owner's unlock is unconfirmed, so commits still carry the token */
    DISOWNED, /* the lock was lost, or its request has failed */
};

/* A byte range on which the brokers may have a lock of an owner. */
typedef struct lock_range {
    change_t release; /* must be first */
    TAILQ_ENTRY (lock_range) link;
    uint64_t inode, owner, from, to;
    bool flock;
    bool removed; /* the inode no longer exists */
    enum state state;
} range_t;

struct lock_table {
    pthread_mutex_t mutex; /* guards RANGES and TOKEN */
    TAILQ_HEAD (, lock_range) ranges;
    uint64_t token;
    atomic_ullong losses;
    atomic_bool unsent; /* a release may be waiting for the I/O thread */
    /* The remaining members belong to the I/O thread. */
    op_t
        op; /* of the releases and checks; it is not in the loop, and never times out */
    uint64_t checked_token; /* of the check in flight, or 0 */
    uint64_t turned_at, pinged_at, welcomes;
};

struct lock_table *lock_table_new (void)
{
    struct lock_table *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->mutex, NULL);
    TAILQ_INIT (&self->ranges);
    return self;
}

static void remove_range (struct lock_table *self, range_t *range)
{
    TAILQ_REMOVE (&self->ranges, range, link);
    free (range);
}

void lock_table_destroy (struct lock_table **self_p)
{
    struct lock_table *self = *self_p;

    while (!TAILQ_EMPTY (&self->ranges))
        remove_range (self, TAILQ_FIRST (&self->ranges));
    pthread_mutex_destroy (&self->mutex);
    free (self);
    *self_p = NULL;
}

void lock_to_message (const dfs_lock_t *lock, Dfs__Lock *out)
{
    dfs__lock__init (out);
    out->type = (Dfs__LockType)lock->type;
    out->owner = lock->owner;
    message_set (out, offset, lock->offset);
    message_set (out, length, lock->length);
    message_set (out, pid, lock->pid);
    message_set (out, flock, lock->flock);
}

/* --- the ranges; callers of the static functions hold the mutex --- */

static range_t range_of (uint64_t inode, const dfs_lock_t *lock)
{
    return (range_t){.inode = inode,
                     .owner = lock->owner,
                     .from = lock->offset,
                     .to = lock->length ? lock->offset + lock->length : UINT64_MAX,
                     .flock = lock->flock};
}

static bool same_owner (const range_t *a, const range_t *b)
{
    return a->inode == b->inode && a->owner == b->owner && a->flock == b->flock;
}

static bool holds_part (const range_t *range, const range_t *of)
{
    return range->state == HELD && same_owner (range, of) && range->from < of->to &&
           range->to > of->from;
}

static void add_range (struct lock_table *self, range_t value, uint64_t from,
                       uint64_t to)
{
    if (from >= to)
        return;
    range_t *range = memory_alloc (sizeof *range);
    *range = value;
    range->from = from;
    range->to = to;
    TAILQ_INSERT_TAIL (&self->ranges, range, link);
}

/* Removes CUT from the ranges that its owner holds. Returns true if there were any. */
static bool cut_range (struct lock_table *self, const range_t *cut)
{
    bool any = false;

    for (range_t *range = TAILQ_FIRST (&self->ranges), *next; range; range = next) {
        next = TAILQ_NEXT (range, link);
        if (!holds_part (range, cut))
            continue;
        add_range (self, *range, range->from, cut->from);
        add_range (self, *range, cut->to, range->to);
        remove_range (self, range);
        any = true;
    }
    return any;
}

/* Follows the token of a result. The caller does not hold the mutex. */
static void set_token (dfs_t *dfs, uint64_t token)
{
    if (dfs->locks->token && token != dfs->locks->token)
        lock_table_lose (dfs, dfs->locks->token);
    pthread_mutex_lock (&dfs->locks->mutex);
    dfs->locks->token = token;
    pthread_mutex_unlock (&dfs->locks->mutex);
}

uint64_t lock_table_losses (const dfs_t *dfs)
{
    return dfs->locks->losses;
}

bool lock_table_record (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock,
                        uint64_t token, uint64_t losses)
{
    struct lock_table *self = dfs->locks;
    const range_t range = range_of (inode, lock);

    if (losses == self->losses)
        set_token (dfs, token);
    pthread_mutex_lock (&self->mutex);
    const bool valid = losses == self->losses || lock->type == DFS_LOCK_NONE;
    if (valid)
        cut_range (self, &range);
    if (valid && lock->type != DFS_LOCK_NONE)
        add_range (self, range, range.from, range.to);
    pthread_mutex_unlock (&self->mutex);
    return valid;
}

void lock_table_undo (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock)
{
    struct lock_table *self = dfs->locks;
    range_t range = range_of (inode, lock);

    pthread_mutex_lock (&self->mutex);
    range.state = !cut_range (self, &range)     ? DISOWNED
                  : lock->type == DFS_LOCK_NONE ? UNLOCKED
                                                : HELD;
    add_range (self, range, range.from, range.to);
    pthread_mutex_unlock (&self->mutex);
    self->unsent = true;
    client_hold (dfs);
}

void lock_release_later (dfs_t *dfs, uint64_t inode, uint64_t owner, bool flock)
{
    lock_table_undo (
        dfs, inode,
        &(dfs_lock_t){.type = DFS_LOCK_NONE, .owner = owner, .flock = flock});
}

/* Looks for a range of the owner of LOCK, or without LOCK for any range. */
static bool has_range (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock, bool held,
                       bool outside)
{
    const range_t wanted = range_of (inode, lock ? lock : &(dfs_lock_t){0});
    const range_t *range;

    pthread_mutex_lock (&dfs->locks->mutex);
    TAILQ_FOREACH (range, &dfs->locks->ranges, link)
    if ((range->state == HELD) == held && (!lock || same_owner (range, &wanted)) &&
        (!outside || range->from < wanted.from || range->to > wanted.to))
        break;
    pthread_mutex_unlock (&dfs->locks->mutex);
    return range != NULL;
}

bool lock_is_held (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock)
{
    return has_range (dfs, inode, lock, true, false);
}

bool lock_holds_outside (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock)
{
    return has_range (dfs, inode, lock, true, true);
}

bool lock_table_is_releasing (dfs_t *dfs, uint64_t inode, const dfs_lock_t *lock)
{
    return has_range (dfs, inode, lock, false, false);
}

uint64_t lock_table_token (dfs_t *dfs, uint64_t inode)
{
    const range_t *range;

    pthread_mutex_lock (&dfs->locks->mutex);
    TAILQ_FOREACH (range, &dfs->locks->ranges, link)
    if (range->inode == inode && range->state != DISOWNED)
        break;
    const uint64_t token = range ? dfs->locks->token : 0;
    pthread_mutex_unlock (&dfs->locks->mutex);
    return token;
}

uint64_t *lock_table_inodes (dfs_t *dfs, size_t *n)
{
    uint64_t *inodes = NULL;
    size_t cap = 0;
    const range_t *range;

    *n = 0;
    pthread_mutex_lock (&dfs->locks->mutex);
    TAILQ_FOREACH (range, &dfs->locks->ranges, link)
    {
        ARRAY_GROW (inodes, cap, *n);
        inodes[(*n)++] = range->inode;
    }
    pthread_mutex_unlock (&dfs->locks->mutex);
    return inodes;
}

void lock_table_handover (dfs_t *dfs, handover_t *state)
{
    struct lock_table *self = dfs->locks;

    pthread_mutex_lock (&self->mutex);
    for (range_t *next = TAILQ_FIRST (&self->ranges);
         handover_number (state, next != NULL);) {
        range_t range = next ? *next : (range_t){0};
        HANDOVER (state, FIELD (range.inode), FIELD (range.owner), FIELD (range.from),
                  FIELD (range.to), FIELD (range.flock));
        next = TAILQ_NEXT (&range, link);
        if (state->loading)
            add_range (self, range, range.from, range.to);
    }
    if (state->version >= 2)
        HANDOVER (state, FIELD (self->token));
    state->lock_token = self->token;
    pthread_mutex_unlock (&self->mutex);
}

/* --- losing the locks --- */

/* The brokers may still have some of the ranges, so all of them are released. */
void lock_table_lose (dfs_t *dfs, uint64_t token)
{
    struct lock_table *self = dfs->locks;
    dfs_file_t *file;
    range_t *range;

    if (token != self->token)
        return;
    map_t *lost = map_new (0);
    pthread_mutex_lock (&self->mutex);
    self->losses++;
    TAILQ_FOREACH (range, &self->ranges, link)
    if (range->state != DISOWNED) {
        range->state = DISOWNED;
        map_put (lost, range->inode, range);
    }
    const size_t n = map_count (lost);
    pthread_mutex_lock (&dfs->files->lock);
    for (file = TAILQ_FIRST (&dfs->files->open); n && file;
         file = TAILQ_NEXT (file, link))
        if (map_get (lost, file->inode))
            file->locks_lost = true;
    pthread_mutex_unlock (&dfs->files->lock);
    pthread_mutex_unlock (&self->mutex);
    map_destroy (&lost, NULL);
    if (n == 0)
        return;
    self->unsent = true;
    pending_change_fail_lost (dfs);
    client_log (dfs, LOG_ERROR, "locks_lost files=%zu", n);
}

void lock_table_mark_lost (dfs_t *dfs)
{
    lock_table_lose (dfs, dfs->locks->token);
    set_token (dfs, 0);
}

/* --- the work of the I/O thread --- */

static void build_release (change_t *change, arena_t *arena, Dfs__Op *op)
{
    range_t *range = (range_t *)change;
    const dfs_lock_t lock = {.type = DFS_LOCK_NONE,
                             .owner = range->owner,
                             .offset = range->from,
                             .length =
                                 range->to == UINT64_MAX ? 0 : range->to - range->from,
                             .flock = range->flock};

    if (range->removed) {
        op->op_case = DFS__OP__OP_RELEASE;
        op->release = message_new (arena, op_release);
        op->release->inodes = &range->inode;
        op->release->n_inodes = 1;
        return;
    }
    op->op_case = DFS__OP__OP_LOCK;
    op->lock = message_new (arena, op_lock);
    op->lock->inode = range->inode;
    op->lock->lock = message_new (arena, lock);
    lock_to_message (&lock, op->lock->lock);
}

/* After an error that can pass, the release is repeated with the next ping. */
static void on_released (change_t *change, int code, const Dfs__OpResult *result,
                         const dfs_error_t *err)
{
    range_t *range = (range_t *)change;
    dfs_t *dfs = change->op->dfs;
    struct lock_table *self = dfs->locks;

    (void)err;
    if (code == 0 && result->lock_token > self->token)
        set_token (dfs, result->lock_token);
    pthread_mutex_lock (&self->mutex);
    if (code == DFS_ESTALE && !range->removed)
        self->unsent = range->removed = true;
    else if (!error_full (code) && !file_error_is_temporary (code))
        remove_range (self, range);
    pthread_mutex_unlock (&self->mutex);
}

static void send_releases (dfs_t *dfs)
{
    range_t *range;

    pthread_mutex_lock (&dfs->locks->mutex);
    TAILQ_FOREACH (range, &dfs->locks->ranges, link)
    if (range->state != HELD && !range->release.id) {
        range->release = (change_t){.build = build_release, .done = on_released};
        changes_add (dfs->changes, &dfs->locks->op, &range->release);
    }
    pthread_mutex_unlock (&dfs->locks->mutex);
}

/* A follower can report a lower token, because it has not applied the grant yet. */
static void on_checked (void *arg, int code, const Dfs__Envelope *reply,
                        const dfs_error_t *err)
{
    dfs_t *dfs = ((op_t *)arg)->dfs;
    const uint64_t token = dfs->locks->checked_token;

    (void)err;
    dfs->locks->checked_token = 0;
    if (code == 0 && reply->body_case == DFS__ENVELOPE__BODY_STAT_REPLY &&
        reply->stat_reply->lock_token > token)
        lock_table_lose (dfs, token);
}

/* The reply to any lock test has the token. A test of an unlock needs no permission. */
static void check_token (dfs_t *dfs)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Stat body = DFS__STAT__INIT;
    Dfs__Lock nothing;

    lock_to_message (&(dfs_lock_t){.type = DFS_LOCK_NONE}, &nothing);
    body.paths = &(ProtobufCBinaryData){0, (uint8_t[]){0}};
    body.path_bases = &(uint64_t){ROOT_INODE};
    body.n_paths = body.n_path_bases = 1;
    body.lock = &nothing;
    envelope_put (&env, &body.base);
    dfs->locks->checked_token = dfs->locks->token;
    requests_send (dfs->requests, &dfs->locks->op, &env, 0, on_checked,
                   &dfs->locks->op);
}

static void send_ping (dfs_t *dfs)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    zmq_msg_t msg;

    env.version = ENVELOPE_VERSION;
    envelope_put (&env, &MESSAGE (Ping, ping)->base);
    zmq_msg_init_size (&msg, dfs__envelope__get_packed_size (&env));
    dfs__envelope__pack (&env, zmq_msg_data (&msg));
    if (conn_send (dfs->conn, &msg) < 0)
        zmq_msg_close (&msg);
}

void lock_table_keep_alive (dfs_t *dfs)
{
    struct lock_table *self = dfs->locks;
    const uint64_t now = clock_boot (), previous = self->turned_at;
    const bool due =
        conn_up (dfs->conn) && (now - self->pinged_at >= PING_INTERVAL ||
                                self->welcomes != conn_welcomes (dfs->conn));

    self->op.dfs = dfs;
    self->turned_at = now;
    if (!self->token && ((previous && now - previous >= LEASE_TIMEOUT) ||
                         clock_mono () - conn_heard (dfs->conn) >= LEASE_TIMEOUT))
        lock_table_lose (dfs, 0);
    if (atomic_exchange (&self->unsent, false) || due)
        send_releases (dfs);
    if (!due)
        return;
    self->pinged_at = now;
    self->welcomes = conn_welcomes (dfs->conn);
    send_ping (dfs);
    if (self->token && !self->checked_token && lock_is_held (dfs, 0, NULL))
        check_token (dfs);
}
