/* SPDX-License-Identifier: MPL-2.0 */
/* Copies, verifies and releases the moves of a batch. move.h describes the steps, the
 * threads and the invariants. */
#include "worker/store/maintenance/move.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"
#include "worker/store/write/append.h"

#define BATCH_MOVES 256
#define BATCH_BYTES (32 * MIB)
#define DROP_WAIT   (3 * SEC) /* for the acknowledgment, counted from the seal */
#define DROP_POLL   (2 * MS)

enum move_state {
    MOVE_PLANNED,   /* the target has no record of the copy */
    MOVE_CANCELLED, /* a drop arrived before the target had a record */
    MOVE_SEALED,    /* the target has queued or committed the record */
    MOVE_RELEASED,  /* the source has queued its `gone` record */
    MOVE_ENDED,     /* the move was completed or abandoned */
};

typedef struct move {
    copykey_t key;
    uint64_t bytes;
    disk_t *from;
    disk_t *to;
    enum move_state state;
    uint64_t sealed_at; /* by clock_mono */
    uint64_t seq;       /* of the target's `stored` change; 0: not known yet */
} move_t;

struct moves {
    store_t *store;
    pthread_mutex_t lock; /* guards the list, and the state and seq of its moves */
    move_t list[BATCH_MOVES];
    size_t n;
    uint64_t bytes; /* planned since the batch was last empty */
};

moves_t *moves_new (store_t *store)
{
    moves_t *self = memory_zalloc (sizeof *self);
    self->store = store;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void moves_destroy (moves_t **self_p)
{
    if (!*self_p)
        return;
    pthread_mutex_destroy (&(*self_p)->lock);
    free (*self_p);
    *self_p = NULL;
}

size_t moves_count (const moves_t *self)
{
    return self->n;
}

bool moves_full (const moves_t *self)
{
    return self->n == BATCH_MOVES || self->bytes >= BATCH_BYTES;
}

static move_t *find_move (moves_t *self, const copykey_t *key)
{
    for (size_t i = 0; i < self->n; i++)
        if (copykey_cmp (&self->list[i].key, key) == 0)
            return &self->list[i];
    return NULL;
}

void moves_plan (moves_t *self, const copykey_t *key, uint64_t bytes, disk_t *from,
                 disk_t *to)
{
    assert (!moves_full (self));
    pthread_mutex_lock (&self->lock);
    if (!find_move (self, key)) {
        self->list[self->n++] =
            (move_t){.key = *key, .bytes = bytes, .from = from, .to = to};
        self->bytes += bytes;
    }
    pthread_mutex_unlock (&self->lock);
}

int moves_siblings (const moves_t *self, const copykey_t *key, const disk_t *disk)
{
    copykey_t sibling = *key;
    int change = 0;

    for (const move_t *move = self->list; move < self->list + self->n; move++) {
        sibling.part = move->key.part;
        if (sibling.part > 0 && sibling.part != key->part &&
            copykey_cmp (&move->key, &sibling) == 0)
            change += (move->to == disk) - (move->from == disk);
    }
    return change;
}

static void end_move (moves_t *self, move_t *move)
{
    pthread_mutex_lock (&self->lock);
    move->state = MOVE_ENDED;
    pthread_mutex_unlock (&self->lock);
}

static void remove_ended (moves_t *self)
{
    size_t kept = 0;

    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n; i++)
        if (self->list[i].state != MOVE_ENDED)
            self->list[kept++] = self->list[i];
    self->n = kept;
    if (kept == 0)
        self->bytes = 0;
    pthread_mutex_unlock (&self->lock);
}

void moves_forget_disk (moves_t *self, const disk_t *disk)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->list[i].from == disk || self->list[i].to == disk)
            end_move (self, &self->list[i]);
    remove_ended (self);
}

/* --- step 1: copy --- */

/* Queues the record of the new copy, unless a drop has cancelled the move. A small
 * chunk has a PAYLOAD. A large one has an extent in VOLUME, which the target takes on
 * success. */
static int seal_copy (moves_t *self, move_t *move, const record_t *rec,
                      const uint32_t *crcs, const void *payload, volume_t *volume,
                      dfs_error_t *err)
{
    disk_t *to = move->to;
    size_t len = record_head_len (rec) + record_payload (rec);

    pthread_mutex_lock (&self->lock);
    pthread_mutex_lock (&to->lock);
    int rc = move->state == MOVE_PLANNED ? DFS_OK : DFS_ECANCELED;
    if (rc == DFS_OK && !volume)
        rc = disk_room (to, len, false, err);
    if (rc == DFS_OK)
        rc = commit_wait_room (to, len, err);
    if (rc == DFS_OK) {
        batch_add (&to->fill, rec, crcs, payload)->volume = volume;
        move->state = MOVE_SEALED;
        move->sealed_at = clock_mono ();
    }
    pthread_mutex_unlock (&to->lock);
    pthread_mutex_unlock (&self->lock);
    return rc;
}

static int copy_packed (moves_t *self, move_t *move, store_chunk_t *chunk,
                        const record_t *rec, dfs_error_t *err)
{
    uint8_t *data = memory_alloc (rec->stored_len + 1);
    uint32_t crc = 0;

    int rc = disk_read_chunk (chunk, 0, data, rec->stored_len, &crc, true, err);
    if (rc == DFS_OK)
        rc = seal_copy (self, move, rec, &crc, data, NULL, err);
    free (data);
    return rc;
}

static int copy_extent (moves_t *self, move_t *move, store_chunk_t *chunk,
                        record_t *rec, dfs_error_t *err)
{
    disk_t *to = move->to;
    extent_place_t place = {0};
    int rc = reserve_extent (to, rec, &place, err);

    if (rc < 0)
        return rc;
    rc = disk_copy_extent (to, chunk, place.volume, place.offset, err);
    rec->type = RECORD_SEAL;
    rec->place_volume = place.volume->number;
    rec->place_offset = place.offset;
    if (rc == DFS_OK)
        rc = seal_copy (self, move, rec, chunk_crcs (chunk), NULL, place.volume, err);
    pthread_mutex_lock (&to->lock);
    to->promised -= place.promised;
    if (rc < 0)
        reserve_free (to, rec, &place);
    pthread_mutex_unlock (&to->lock);
    return rc;
}

static int copy_chunk (moves_t *self, move_t *move, dfs_error_t *err)
{
    entry_t existing;
    int rc;

    /* An existing copy is used even after a drop, which may have kept both copies. */
    if (disk_lookup (move->to, &move->key, &existing, NULL) == 1) {
        pthread_mutex_lock (&self->lock);
        move->state = MOVE_SEALED;
        move->sealed_at = clock_mono ();
        pthread_mutex_unlock (&self->lock);
        return DFS_OK;
    }
    store_chunk_t *chunk = disk_open_chunk (move->from, &move->key, &rc, err);
    if (!chunk)
        return rc;
    const entry_t *entry = &chunk->entry;
    record_t rec = {.type = RECORD_CHUNK,
                    .encoding = entry->encoding,
                    .flags = entry->flags,
                    .key = move->key,
                    .stored_len = entry->stored_len,
                    .true_len = entry->true_len,
                    .stripe = entry->stripe,
                    .birth = entry->birth,
                    .n_crcs = (uint32_t)chunk_blocks (entry->stored_len)};
    rc = entry->seal_volume ? copy_extent (self, move, chunk, &rec, err)
                            : copy_packed (self, move, chunk, &rec, err);
    store_close_chunk (&chunk);
    return rc;
}

/* Notes the change number of the new copy, whose batch has ended. */
static int find_copy (moves_t *self, move_t *move, dfs_error_t *err)
{
    entry_t entry;
    int rc = disk_lookup (move->to, &move->key, &entry, err);

    if (rc < 0)
        return rc;
    if (rc == 0)
        return disk_lookup (move->from, &move->key, &entry, NULL) == 0
                   ? DFS_ENOENT
                   : fail (err, DFS_EIO, "disk %s did not store the copy",
                           move->to->dir);
    pthread_mutex_lock (&self->lock);
    move->seq = entry.seq;
    pthread_mutex_unlock (&self->lock);
    return DFS_OK;
}

static int verify_copy (moves_t *self, move_t *move, dfs_error_t *err)
{
    uint64_t bytes = 0;
    int rc = disk_verify (move->to, &move->key, &bytes, err);

    (void)self;
    /* The source may have matched its CRCs without matching its SHA-256. */
    if (rc == DFS_EDAMAGED)
        disk_verify (move->from, &move->key, &bytes, NULL);
    return rc;
}

/* Applies STEP to every move, and ends the moves for which it fails. *RESULT and *ERR
 * receive the last failure. A chunk that was dropped meanwhile is not a failure. */
static void for_each_move (moves_t *self,
                           int (*step) (moves_t *self, move_t *move, dfs_error_t *err),
                           int *result, dfs_error_t *err)
{
    for (size_t i = 0; i < self->n; i++) {
        dfs_error_t cause = {0};
        char text[COPYKEY_TEXT];
        int rc = step (self, &self->list[i], &cause);

        if (rc < 0)
            end_move (self, &self->list[i]);
        if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ECANCELED)
            *result = fail (err, rc, "cannot move chunk %s from %s to %s: %s",
                            copykey_text (&self->list[i].key, text),
                            self->list[i].from->dir, self->list[i].to->dir, cause.text);
    }
    remove_ended (self);
}

/* Waits for the queued records of the disks that the batch uses. */
static void drain_disks (moves_t *self)
{
    for (size_t d = 0; d < self->store->n; d++) {
        disk_t *disk = self->store->disks[d];
        size_t i = 0;

        while (i < self->n && self->list[i].from != disk && self->list[i].to != disk)
            i++;
        if (i < self->n)
            commit_drain (disk);
    }
}

int moves_copy (moves_t *self, dfs_error_t *err)
{
    int result = DFS_OK;

    for_each_move (self, copy_chunk, &result, err);
    drain_disks (self);
    for_each_move (self, find_copy, &result, err);
    for_each_move (self, verify_copy, &result, err);
    if (self->n > 0)
        log_info ("move_copied", "chunks=%zu", self->n);
    return result;
}

/* --- step 3: release --- */

/* Reads the entry of KEY on a disk that can queue a record at once. The birth includes
 * a renewal that is not durable yet. Locked. */
static int find_for_record (disk_t *disk, const copykey_t *key, entry_t *entry,
                            dfs_error_t *err)
{
    int rc = commit_wait_room (disk, RECORD_HEAD_MIN, err);

    if (rc == DFS_OK)
        rc = disk_find (disk, key, entry, err);
    if (rc != 1)
        return rc < 0 ? rc : DFS_ENOENT;
    entry->birth = disk_newest_birth (disk, key, entry);
    return DFS_OK;
}

/* Gives the new copy the birth and the read history of SOURCE. */
static int update_target (move_t *move, const entry_t *source, dfs_error_t *err)
{
    disk_t *to = move->to;
    entry_t entry;

    pthread_mutex_lock (&to->lock);
    int rc = find_for_record (to, &move->key, &entry, err);
    if (rc == DFS_OK)
        disk_set_history (to, &move->key,
                          read_history_merge (entry.history, source->history));
    if (rc == DFS_OK && entry.birth < source->birth)
        rc = commit_note (to, RECORD_RENEWED, &move->key, &entry, source->birth, 0,
                          NULL, err);
    pthread_mutex_unlock (&to->lock);
    return rc;
}

/* Removes the copy on the target, because a shard of another stripe has replaced its
 * source. */
static int discard_target (move_t *move, dfs_error_t *err)
{
    entry_t entry;

    pthread_mutex_lock (&move->to->lock);
    int rc = find_for_record (move->to, &move->key, &entry, err);
    if (rc == DFS_OK && entry.seq == move->seq)
        rc = commit_release (move->to, &move->key, &entry, err);
    pthread_mutex_unlock (&move->to->lock);
    return rc < 0 ? rc : DFS_ECANCELED;
}

/* Queues the source's `gone` record if the leader knows a copy on the target that is at
 * least as new. The caller holds the lock of the batch, which keeps drops out. */
static int try_release (moves_t *self, move_t *move, dfs_error_t *err)
{
    disk_t *from = move->from, *to = move->to;
    entry_t source, target;

    pthread_mutex_lock (&to->lock);
    int rc = disk_writable (to, err);
    if (rc == DFS_OK)
        rc = disk_find (to, &move->key, &target, err);
    pthread_mutex_unlock (&to->lock);
    if (rc != 1)
        return rc < 0 ? rc : DFS_ENOENT;
    if (target.seq != move->seq)
        return fail (err, DFS_ECONFLICT, "the verified copy was replaced");
    if (atomic_load (&to->acknowledged) < target.last_seq)
        return DFS_OK;
    pthread_mutex_lock (&from->lock);
    rc = find_for_record (from, &move->key, &source, err);
    if (rc == DFS_OK && source.birth > target.birth &&
        disk_newest_stripe (from, &move->key, &source) != target.stripe.id) {
        pthread_mutex_unlock (&from->lock);
        return discard_target (move, err);
    }
    if (rc == DFS_OK && source.birth <= target.birth) {
        atomic_fetch_add (&self->store->releases, 1);
        rc = commit_release (from, &move->key, &source, err);
        if (rc == DFS_OK)
            move->state = MOVE_RELEASED;
    }
    pthread_mutex_unlock (&from->lock);
    return rc < 0 ? rc : update_target (move, &source, err);
}

static int release_source (moves_t *self, move_t *move, dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    int rc = try_release (self, move, err);
    pthread_mutex_unlock (&self->lock);
    return rc;
}

/* Ends a released move after the batch with its `gone` record has ended. */
static int count_release (moves_t *self, move_t *move, dfs_error_t *err)
{
    disk_t *from = move->from;
    char text[COPYKEY_TEXT];
    entry_t entry;

    if (move->state != MOVE_RELEASED)
        return DFS_OK;
    if (disk_lookup (from, &move->key, &entry, NULL) != 0)
        return fail (err, DFS_EIO, "the old copy is still there");
    if (from->disk_class != move->to->disk_class)
        atomic_fetch_add (&from->moved_bytes, move->bytes);
    log_debug ("chunk_moved", "chunk=%s from=%s to=%s", copykey_text (&move->key, text),
               from->dir, move->to->dir);
    end_move (self, move);
    return DFS_OK;
}

int moves_release (moves_t *self, dfs_error_t *err)
{
    int result = DFS_OK;
    size_t released = 0;
    uint64_t bytes[DISK_CLASSES] = {0};

    for_each_move (self, release_source, &result, err);
    for (size_t i = 0; i < self->n; i++)
        if (self->list[i].state == MOVE_RELEASED) {
            released++;
            bytes[self->list[i].to->disk_class] += self->list[i].bytes;
        }
    if (released > 0)
        log_info ("move_released", "chunks=%zu down=%" PRIu64 " up=%" PRIu64, released,
                  bytes[DISK_HDD], bytes[DISK_SSD]);
    drain_disks (self);
    for_each_move (self, count_release, &result, err);
    return result;
}

/* --- drops --- */

static bool is_unacknowledged (const move_t *move)
{
    return move && move->state == MOVE_SEALED &&
           (move->seq == 0 || atomic_load (&move->to->acknowledged) < move->seq);
}

int moves_begin_drop (moves_t *self, const copykey_t *key, dfs_error_t *err)
{
    if (!self)
        return DFS_OK;
    pthread_mutex_lock (&self->lock);
    move_t *move = find_move (self, key);
    while (is_unacknowledged (move)) {
        bool overdue = clock_mono () > move->sealed_at + DROP_WAIT;

        pthread_mutex_unlock (&self->lock);
        if (overdue)
            return fail (err, DFS_EAGAIN,
                         "the replica is moving to another disk, and the leader has "
                         "not acknowledged the new copy yet");
        nanosleep (&(struct timespec){.tv_nsec = DROP_POLL}, NULL);
        pthread_mutex_lock (&self->lock);
        move = find_move (self, key);
    }
    if (move && move->state == MOVE_PLANNED)
        move->state = MOVE_CANCELLED;
    return DFS_OK;
}

void moves_end_drop (moves_t *self)
{
    if (self)
        pthread_mutex_unlock (&self->lock);
}
