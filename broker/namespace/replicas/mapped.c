/* SPDX-License-Identifier: MPL-2.0 */
/* Every call into LMDB that may read the map is a step, which runs under a guard. A
 * step copies its result, so that callers never read the map themselves. */
#include "broker/namespace/replicas/mapped.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "common/bytes.h"
#include "common/guard.h"
#include "common/kv.h"
#include "common/memory.h"
#include "common/units.h"

#define CHECKSUM    4         /* bytes at the start of each value */
#define RESERVE_MAX (8 * MIB) /* the reserve grows with the file up to this size */
#define RESERVE_MIN MIB       /* a commit needs at least this reserve */

struct mapped {
    kv_t *kv;
    kv_txn_t *txn;
    size_t n_tables;
    kv_cursor_t *cursors[MAPPED_TABLES];
    enum mapped_mode mode;
    dfs_error_t failure;
    /* The arguments of the running step, which it replaces with its result. */
    size_t table;
    size_t key_len, len;
    uint8_t key[MAPPED_KEY_MAX];
    uint8_t value[CHECKSUM + MAPPED_VALUE_MAX];
    bool exact; /* the record that was found has the requested key */
};

/* Returns 0, MDB_NOTFOUND or another LMDB code. */
typedef int (step_f) (mapped_t *self);

mapped_t *mapped_failed (const dfs_error_t *why)
{
    mapped_t *self = memory_zalloc (sizeof *self);

    self->n_tables = MAPPED_TABLES;
    self->failure = *why;
    return self;
}

int mapped_failure (const mapped_t *self, dfs_error_t *err)
{
    if (self->failure.code < 0 && err)
        *err = self->failure;
    return self->failure.code;
}

int mapped_damaged (mapped_t *self, const char *what, dfs_error_t *err)
{
    if (self->failure.code == DFS_OK)
        fail (&self->failure, DFS_EDAMAGED, "the location table is damaged: %s", what);
    return mapped_failure (self, err);
}

/* Returns 1 if STEP succeeds, 0 if it finds no record, or a negative code. */
static int run (mapped_t *self, step_f *step, dfs_error_t *err)
{
    guard_t guard;

    if (self->failure.code < 0)
        return mapped_failure (self, err);
    if (sigsetjmp (*guard_begin (&guard), 0)) {
        guard_end (&guard);
        return mapped_damaged (self, "a page is missing or malformed", err);
    }
    const int rc = step (self);
    guard_end (&guard);
    if (rc == 0 || rc == MDB_NOTFOUND)
        return self->failure.code < 0 ? mapped_failure (self, err) : rc == 0;
    if (rc < 0 && rc != MDB_MAP_FULL)
        return mapped_damaged (self, mdb_strerror (rc), err);
    kv_fail_write (self->kv, &self->failure, rc, "the location table");
    return mapped_failure (self, err);
}

/* --- opening and committing --- */

static int step_begin (mapped_t *self)
{
    const bool write = self->mode == MAPPED_WRITE;
    int rc = 0;

    self->txn = kv_begin (self->kv, write, &self->failure);
    for (size_t i = 0; self->txn && rc == 0 && i < self->n_tables; i++)
        rc = kv_has (self->kv, i) ? kv_cursor_open (self->txn, i, &self->cursors[i])
                                  : MDB_INCOMPATIBLE;
    return rc;
}

mapped_t *mapped_open (const char *dir, const char *const *tables, size_t n,
                       enum mapped_mode mode, dfs_error_t *err)
{
    mapped_t *self = memory_zalloc (sizeof *self);

    assert (n <= MAPPED_TABLES);
    self->n_tables = n;
    self->mode = mode;
    self->kv = kv_open (dir, tables, n, KV_MAP_DISK,
                        mode == MAPPED_WRITE ? 0 : KV_READONLY, &self->failure);
    if (run (self, step_begin, err) < 0)
        mapped_close (&self);
    return self;
}

void mapped_close (mapped_t **self_p)
{
    mapped_t *self = *self_p;

    *self_p = NULL;
    if (!self)
        return;
    kv_abort (&self->txn);
    kv_close (&self->kv);
    free (self);
}

static uint64_t free_space (const mapped_t *self)
{
    struct statvfs fs;
    const int fd = kv_fd (self->kv);

    return fstatvfs (fd, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize : 0;
}

bool mapped_reserve (mapped_t *self)
{
    if (self->failure.code < 0)
        return false;
    const uint64_t dirty = kv_dirty_bytes (self->kv);
    const uint64_t wanted = 2 * RESERVE_MIN + kv_size (self->kv);
    const uint64_t left =
        kv_ahead (self->kv, wanted < RESERVE_MAX ? wanted : RESERVE_MAX);

    return left >= RESERVE_MIN && (left >= dirty || left + free_space (self) >= dirty);
}

uint64_t mapped_dirty_bytes (const mapped_t *self)
{
    return kv_dirty_bytes (self->kv);
}

static int step_commit (mapped_t *self)
{
    return kv_commit (self->kv, &self->txn, &self->failure) < 0 ? 0 : step_begin (self);
}

int mapped_commit (mapped_t *self, dfs_error_t *err)
{
    const int rc = run (self, step_commit, err);

    return rc < 0 ? rc : DFS_OK;
}

/* --- records --- */

static uint32_t checksum (size_t table, const MDB_val *key, const void *value,
                          size_t len)
{
    return (uint32_t)XXH3_64bits_withSeed (
        value, len, XXH3_64bits (key->mv_data, key->mv_size) + table);
}

static size_t header_len (const mapped_t *self)
{
    return self->mode == MAPPED_READ_PLAIN ? 0 : CHECKSUM;
}

static bool is_intact (const mapped_t *self, const MDB_val *key, const MDB_val *value)
{
    const uint8_t *bytes = value->mv_data;
    const size_t header = header_len (self);

    if (key->mv_size > MAPPED_KEY_MAX || value->mv_size < header ||
        value->mv_size > MAPPED_VALUE_MAX + header)
        return false;
    return header == 0 ||
           get_le32 (bytes) ==
               checksum (self->table, key, bytes + header, value->mv_size - header);
}

static int compare (const MDB_val *a, const MDB_val *b)
{
    const size_t len = a->mv_size < b->mv_size ? a->mv_size : b->mv_size;
    const int order = memcmp (a->mv_data, b->mv_data, len);

    return order ? order : (a->mv_size > len) - (b->mv_size > len);
}

/* A search in a damaged page finds nothing, just like a search for a missing key. The
 * absence of a key is therefore believed only if both of its neighbors are intact. */
static int step_seek (mapped_t *self)
{
    kv_cursor_t *cursor = self->cursors[self->table];
    const MDB_val wanted = {.mv_size = self->key_len, .mv_data = self->key};
    MDB_val key = wanted, value = {0}, left, left_value;
    const int rc = kv_cursor_get (cursor, &key, &value, MDB_SET_RANGE);

    if (rc != 0 && rc != MDB_NOTFOUND)
        return rc;
    if (rc == 0 && (!is_intact (self, &key, &value) || compare (&key, &wanted) < 0))
        return MDB_CORRUPTED;
    self->exact = rc == 0 && compare (&key, &wanted) == 0;
    if (!self->exact) {
        const int before =
            kv_cursor_get (cursor, &left, &left_value, rc == 0 ? MDB_PREV : MDB_LAST);

        if (before != 0 && before != MDB_NOTFOUND)
            return before;
        if (before == 0 &&
            (!is_intact (self, &left, &left_value) || compare (&left, &wanted) >= 0))
            return MDB_CORRUPTED;
    }
    if (rc == 0) {
        self->key_len = key.mv_size;
        self->len = value.mv_size;
        memcpy (self->key, key.mv_data, key.mv_size);
        memcpy (self->value, value.mv_data, value.mv_size);
    }
    return rc;
}

static void set_key (mapped_t *self, size_t table, const void *key, size_t key_len)
{
    assert (table < self->n_tables && key_len > 0 && key_len <= MAPPED_KEY_MAX);
    self->table = table;
    self->key_len = key_len;
    memmove (self->key, key, key_len);
}

int mapped_seek (mapped_t *self, size_t table, const void *key, size_t key_len,
                 mapped_record_t *out, dfs_error_t *err)
{
    set_key (self, table, key, key_len);
    const int rc = run (self, step_seek, err);

    if (rc > 0)
        *out = (mapped_record_t){.key = self->key,
                                 .key_len = self->key_len,
                                 .value = self->value + header_len (self),
                                 .len = self->len - header_len (self)};
    return rc;
}

int mapped_get (mapped_t *self, size_t table, const void *key, size_t key_len,
                mapped_record_t *out, dfs_error_t *err)
{
    const int rc = mapped_seek (self, table, key, key_len, out, err);

    return rc > 0 ? self->exact : rc;
}

static int step_put (mapped_t *self)
{
    kv_cursor_t *cursor = self->cursors[self->table];
    MDB_val key = {.mv_size = self->key_len, .mv_data = self->key};
    MDB_val value = {.mv_size = self->len, .mv_data = self->value};

    put_le32 (self->value, checksum (self->table, &key, self->value + CHECKSUM,
                                     self->len - CHECKSUM));
    return kv_cursor_put (cursor, &key, &value, 0);
}

int mapped_put (mapped_t *self, size_t table, const void *key, size_t key_len,
                const void *value, size_t len, dfs_error_t *err)
{
    assert (len <= MAPPED_VALUE_MAX);
    set_key (self, table, key, key_len);
    memmove (self->value + CHECKSUM, value, len);
    self->len = CHECKSUM + len;
    const int rc = run (self, step_put, err);

    return rc < 0 ? rc : rc == 0 ? mapped_damaged (self, "a write has failed", err) : 0;
}

static int step_delete (mapped_t *self)
{
    return kv_cursor_del (self->cursors[self->table]);
}

int mapped_delete (mapped_t *self, size_t table, const void *key, size_t key_len,
                   dfs_error_t *err)
{
    mapped_record_t record;
    int rc = mapped_get (self, table, key, key_len, &record, err);

    if (rc > 0)
        rc = run (self, step_delete, err);
    return rc < 0    ? rc
           : rc == 0 ? mapped_damaged (self, "a record is missing", err)
                     : 0;
}

static int step_count (mapped_t *self)
{
    MDB_stat stat = {0};
    const int rc = kv_stat (self->txn, self->table, &stat);

    self->len = stat.ms_entries;
    return rc;
}

uint64_t mapped_count (mapped_t *self, size_t table)
{
    self->table = table;
    return run (self, step_count, NULL) > 0 ? self->len : 0;
}
