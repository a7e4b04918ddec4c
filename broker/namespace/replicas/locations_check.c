/* SPDX-License-Identifier: MPL-2.0 */
/* Verifies a location table that was not closed cleanly. If the disk disappeared before
 * the kernel wrote some pages, the file still has older versions of those pages, which
 * are well formed but stale. The check therefore recounts and rehashes the records of
 * each store, and has LMDB account for all pages.
 *
 * The check only reads. It runs in a short-lived child process (see locations_open.c),
 * whose exit frees its resources. */
#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "broker/namespace/replicas/locations_disks.h"

#define MAP_SIZE (1ULL << 38)

void disks_tally (tally_t *tally, const uint8_t key[COPY_KEY], const copy_t *copy,
                  int sign)
{
    uint64_t sum =
        XXH3_64bits_withSeed (key, COPY_KEY, XXH3_64bits (copy, sizeof *copy));
    tally->copies += (uint64_t)(int64_t)sign;
    tally->bytes += sign > 0 ? copy->stored : -(uint64_t)copy->stored;
    tally->sum += sign > 0 ? sum : -sum;
}

typedef struct check {
    kv_t *kv;
    MDB_txn *txn;
    locations_t found; /* the stores as the table records them */
    tally_t *now;      /* the recomputed tallies, one for each store */
    tally_t *coming;
} check_t;

/* Returns the tally for the replicas with store NUMBER, or NULL if the number is dead
 * or unknown. Sets *KNOWN to false if the table does not have that number. */
static tally_t *tally_of (check_t *self, uint32_t number, bool *known)
{
    *known = true;
    for (size_t i = 0; i < self->found.n_disks; i++) {
        if (self->found.disks[i].number == number)
            return &self->now[i];
        if (self->found.disks[i].pending == number)
            return &self->coming[i];
    }
    for (size_t i = 0; i < self->found.n_dead; i++)
        if (self->found.dead[i].number == number)
            return NULL;
    *known = false;
    return NULL;
}

static bool count_copies (check_t *self)
{
    MDB_cursor *cursor;
    MDB_val k, v;
    MDB_stat copies, on_disk;
    uint32_t last = 0;
    tally_t *tally = NULL;
    bool known = false;
    if (mdb_cursor_open (self->txn, kv_dbi (self->kv, L_COPY), &cursor) != 0)
        return false;
    int rc;
    while ((rc = mdb_cursor_get (cursor, &k, &v, MDB_NEXT)) == 0) {
        copy_t copy;
        if (k.mv_size != COPY_KEY || v.mv_size != sizeof copy)
            return false;
        memcpy (&copy, v.mv_data, sizeof copy);
        uint32_t number = get_be32 ((const uint8_t *)k.mv_data + COPYKEY_LEN);
        if (!known || number != last)
            tally = tally_of (self, number, &known);
        if (!known)
            return false;
        last = number;
        if (tally)
            disks_tally (tally, k.mv_data, &copy, 1);
    }
    return rc == MDB_NOTFOUND &&
           mdb_stat (self->txn, kv_dbi (self->kv, L_COPY), &copies) == 0 &&
           mdb_stat (self->txn, kv_dbi (self->kv, L_ON_DISK), &on_disk) == 0 &&
           copies.ms_entries == on_disk.ms_entries;
}

static bool same_tally (const tally_t *a, const tally_t *b)
{
    return a->copies == b->copies && a->bytes == b->bytes && a->sum == b->sum;
}

/* A compacting copy reads every page, and fails if a page is neither in use nor
 * free. */
static bool pages_are_valid (check_t *self)
{
    int fd = open ("/dev/null", O_WRONLY | O_CLOEXEC);
    return fd >= 0 && mdb_env_copyfd2 (kv_env (self->kv), fd, MDB_CP_COMPACT) == 0;
}

bool disks_whole (const char *path)
{
    check_t self = {0};
    self.kv = kv_open (path, locations_tables, L_COUNT, MAP_SIZE, KV_READONLY, NULL);
    self.txn = self.kv ? kv_begin (self.kv, false, NULL) : NULL;
    if (!self.txn)
        return false;
    self.found.kv = self.kv;
    self.found.txn = self.txn;
    if (disks_read (&self.found, NULL) < 0)
        return false;
    self.now = calloc (self.found.n_disks + 1, sizeof *self.now);
    self.coming = calloc (self.found.n_disks + 1, sizeof *self.coming);
    assert (self.now && self.coming);
    if (!count_copies (&self))
        return false;
    for (size_t i = 0; i < self.found.n_disks; i++) {
        const disk_t *d = &self.found.disks[i];
        if (!same_tally (&d->now, &self.now[i]) ||
            (d->pending && !same_tally (&d->coming, &self.coming[i])))
            return false;
    }
    bool intact = pages_are_valid (&self);
    kv_abort (&self.txn);
    kv_close (&self.kv);
    return intact;
}
