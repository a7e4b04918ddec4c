/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/replicas/locations_disks.h"

/* --- where they are --- */

/* The array of disks moves when it grows, so the maps hold a position plus one. */
static void *entry_of (const locations_t *self, const disk_t *disk)
{
    return (void *)(uintptr_t)(disk - self->disks + 1);
}

static disk_t *disk_of (const locations_t *self, const void *entry)
{
    return entry ? &self->disks[(uintptr_t)entry - 1] : NULL;
}

typedef struct store_key {
    const locations_t *locations;
    uint32_t worker;
    const uint8_t *store;
} store_key_t;

static bool is_store (const void *entry, const void *key)
{
    const store_key_t *wanted = key;
    const disk_t *d = disk_of (wanted->locations, entry);

    return d->worker == wanted->worker && memcmp (d->store, wanted->store, 16) == 0;
}

static uint64_t hash_store (uint32_t worker, const uint8_t store[16])
{
    uint64_t parts[2];

    memcpy (parts, store, sizeof parts);
    return map_hash (parts[0] ^ parts[1] ^ (uint64_t)worker << 32);
}

static void index_all (locations_t *self)
{
    map_destroy (&self->by_store, NULL);
    map_destroy (&self->by_number, NULL);
    self->by_store = map_new_keyed (is_store);
    self->by_number = map_new (0);
    for (size_t i = 0; i < self->n_disks; i++) {
        const disk_t *d = &self->disks[i];
        map_add (self->by_store, hash_store (d->worker, d->store), entry_of (self, d));
        map_put (self->by_number, d->number, entry_of (self, d));
    }
}

void disks_renumber (locations_t *self, disk_t *disk, uint32_t number)
{
    map_remove (self->by_number, disk->number);
    disk->number = number;
    map_put (self->by_number, number, entry_of (self, disk));
}

void disks_free (locations_t *self)
{
    free (self->disks);
    free (self->dead);
    map_destroy (&self->by_store, NULL);
    map_destroy (&self->by_number, NULL);
}

disk_t *disks_find (locations_t *self, uint32_t worker, const uint8_t store[16])
{
    const store_key_t key = {self, worker, store};

    return disk_of (self, map_find (self->by_store, hash_store (worker, store), &key));
}

const disk_t *disks_live (const locations_t *self, uint32_t number)
{
    return disk_of (self, map_get (self->by_number, number));
}

/* --- what becomes of them --- */

uint32_t disks_number (locations_t *self)
{
    return self->next++;
}

int disks_bury (locations_t *self, uint32_t number, uint32_t worker, dfs_error_t *err)
{
    self->dead = realloc (self->dead, (self->n_dead + 1) * sizeof *self->dead);
    assert (self->dead);
    self->dead[self->n_dead++] = (dead_t){number, worker};
    uint8_t key[4], value[4];
    put_be32 (key, number);
    put_be32 (value, worker);
    return kv_put (self->kv, self->txn, L_DEAD, key, 4, value, 4, err);
}

int disks_renew (locations_t *self, disk_t **disk, uint32_t worker,
                 const uint8_t store[16], uint64_t incarnation, dfs_error_t *err)
{
    disk_t *d = *disk;
    if (d) {
        int rc = disks_bury (self, d->number, worker, err);
        if (rc == 0 && d->pending)
            rc = disks_bury (self, d->pending, worker, err);
        if (rc < 0)
            return rc;
        map_remove (self->by_number, d->number);
    } else {
        self->disks = realloc (self->disks, (self->n_disks + 1) * sizeof *d);
        assert (self->disks);
        d = &self->disks[self->n_disks++];
    }
    bool known = *disk != NULL;
    *d = (disk_t){.worker = worker, .incarnation = incarnation, .dirty = true};
    memcpy (d->store, store, 16);
    if (!known)
        map_add (self->by_store, hash_store (worker, store), entry_of (self, d));
    disks_renumber (self, d, disks_number (self));
    *disk = d;
    return 0;
}

static void key_disk (const disk_t *disk, uint8_t key[20])
{
    put_be32 (key, disk->worker);
    memcpy (key + 4, disk->store, 16);
}

static bool named (const disk_t *disk, const locations_store_t *stores, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (disk->incarnation == stores[i].incarnation &&
            memcmp (disk->store, stores[i].id, sizeof stores[i].id) == 0)
            return true;
    return false;
}

int disks_forget (locations_t *self, uint32_t worker, const locations_store_t *except,
                  size_t n, dfs_error_t *err)
{
    for (size_t i = 0; i < self->n_disks;) {
        disk_t *d = &self->disks[i];
        if (d->worker != worker || named (d, except, n)) {
            i++;
            continue;
        }
        uint8_t key[20];
        key_disk (d, key);
        int rc = disks_bury (self, d->number, worker, err);
        if (rc == 0 && d->pending)
            rc = disks_bury (self, d->pending, worker, err);
        if (rc == 0)
            rc = kv_del (self->kv, self->txn, L_DISK, key, sizeof key, err);
        if (rc < 0)
            return rc;
        *d = self->disks[--self->n_disks];
        index_all (self);
    }
    return 0;
}

int disks_buried (const locations_t *self, uint32_t worker)
{
    for (size_t i = 0; i < self->n_dead; i++)
        if (self->dead[i].worker == worker)
            return 1;
    return 0;
}

/* Removes at most *MAX records of NUMBER; 1 when it has none left. */
static int clear_number (locations_t *self, uint32_t number, size_t *max,
                         dfs_error_t *err)
{
    uint8_t prefix[4], copy[COPY_KEY];
    put_be32 (prefix, number);
    MDB_cursor *cursor;
    int rc = mdb_cursor_open (self->txn, kv_dbi (self->kv, L_ON_DISK), &cursor);
    if (rc != 0)
        return kv_fail (err, rc, "locations");
    MDB_val k = {.mv_size = 4, .mv_data = prefix}, v;
    rc = mdb_cursor_get (cursor, &k, &v, MDB_SET_RANGE);
    bool mine = false;
    for (; rc == 0; rc = mdb_cursor_get (cursor, &k, &v, MDB_NEXT)) {
        mine = k.mv_size == COPY_KEY && memcmp (k.mv_data, prefix, 4) == 0;
        if (!mine || *max == 0)
            break;
        memcpy (copy, (const uint8_t *)k.mv_data + 4, COPYKEY_LEN);
        memcpy (copy + COPYKEY_LEN, prefix, 4);
        MDB_val c = {.mv_size = COPY_KEY, .mv_data = copy};
        rc = mdb_del (self->txn, kv_dbi (self->kv, L_COPY), &c, NULL);
        if (rc == 0 || rc == MDB_NOTFOUND)
            rc = mdb_cursor_del (cursor, 0);
        if (rc != 0)
            break;
        (*max)--;
        mine = false;
    }
    mdb_cursor_close (cursor);
    if (rc != 0 && rc != MDB_NOTFOUND)
        return kv_fail (err, rc, "locations");
    return !mine;
}

int disks_clear (locations_t *self, size_t max, dfs_error_t *err)
{
    while (self->n_dead && max) {
        uint32_t number = self->dead[self->n_dead - 1].number;
        int rc = clear_number (self, number, &max, err);
        if (rc <= 0)
            return rc;
        uint8_t key[4];
        put_be32 (key, number);
        rc = kv_del (self->kv, self->txn, L_DEAD, key, 4, err);
        if (rc < 0)
            return rc;
        self->n_dead--;
    }
    return 0;
}

int disks_write (locations_t *self, dfs_error_t *err)
{
    int rc = kv_put (self->kv, self->txn, L_META, "next", 4, &self->next,
                     sizeof self->next, err);
    for (size_t i = 0; rc == 0 && i < self->n_disks; i++) {
        disk_t *d = &self->disks[i];
        if (!d->dirty)
            continue;
        uint8_t key[20];
        key_disk (d, key);
        d->dirty = false;
        rc = kv_put (self->kv, self->txn, L_DISK, key, sizeof key, d, sizeof *d, err);
    }
    return rc;
}

int disks_read (locations_t *self, dfs_error_t *err)
{
    const void *value;
    size_t len;
    self->next = 1;
    int rc = kv_get (self->kv, self->txn, L_META, "next", 4, &value, &len, err);
    if (rc > 0 && len == sizeof self->next)
        memcpy (&self->next, value, len);
    MDB_cursor *cursor;
    MDB_val k, v;
    if (rc < 0)
        return rc;
    rc = mdb_cursor_open (self->txn, kv_dbi (self->kv, L_DEAD), &cursor);
    if (rc != 0)
        return kv_fail (err, rc, "locations");
    while ((rc = mdb_cursor_get (cursor, &k, &v, MDB_NEXT)) == 0 && k.mv_size == 4 &&
           v.mv_size == 4) {
        self->dead = realloc (self->dead, (self->n_dead + 1) * sizeof *self->dead);
        assert (self->dead);
        self->dead[self->n_dead++] =
            (dead_t){get_be32 (k.mv_data), get_be32 (v.mv_data)};
    }
    mdb_cursor_close (cursor);
    if (rc == MDB_NOTFOUND)
        rc = mdb_cursor_open (self->txn, kv_dbi (self->kv, L_DISK), &cursor);
    if (rc != 0)
        return kv_fail (err, rc, "locations");
    while ((rc = mdb_cursor_get (cursor, &k, &v, MDB_NEXT)) == 0 &&
           v.mv_size == sizeof (disk_t)) {
        self->disks = realloc (self->disks, (self->n_disks + 1) * sizeof *self->disks);
        assert (self->disks);
        memcpy (&self->disks[self->n_disks++], v.mv_data, sizeof (disk_t));
    }
    mdb_cursor_close (cursor);
    if (rc != MDB_NOTFOUND)
        return fail (err, DFS_EDAMAGED,
                     "the table of chunk locations has a malformed record");
    return 0;
}

int disks_load (locations_t *self, dfs_error_t *err)
{
    int rc = disks_read (self, err);
    if (rc < 0)
        return rc;
    for (size_t i = 0; i < self->n_disks; i++) { /* inventories that broke off */
        disk_t *d = &self->disks[i];
        if (d->pending && (rc = disks_bury (self, d->pending, d->worker, err)) < 0)
            return rc;
        if (d->pending)
            d->dirty = true;
        d->pending = 0;
    }
    index_all (self);
    return 0;
}
