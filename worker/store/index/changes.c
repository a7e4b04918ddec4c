/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "worker/store/index/changes.h"

#define CHANGE_PACKED 59 /* of an uncompressed replica */
#define CHANGE_LONG   76 /* with the stored length, the encoding and the stripe label */
#define PRUNE_STEP    20000 /* deletions in one update, beyond its additions */
#define KEPT_MIN      65536
#define KEPT_MAX      1000000

void change_log_add (change_log_t *self, const store_change_t *change)
{
    if (self->n == self->cap) {
        self->cap = self->cap ? 2 * self->cap : 64;
        self->v = realloc (self->v, self->cap * sizeof *self->v);
        assert (self->v);
    }
    self->v[self->n++] = *change;
}

size_t change_log_copy (const change_log_t *self, uint64_t first, store_change_t *out,
                        size_t max)
{
    if (self->n == 0 || first < self->v[0].seq || first - self->v[0].seq >= self->n)
        return 0;
    size_t at = (size_t)(first - self->v[0].seq);
    size_t n = self->n - at < max ? self->n - at : max;
    memcpy (out, self->v + at, n * sizeof *out);
    return n;
}

void change_log_free (change_log_t *self)
{
    free (self->v);
    *self = (change_log_t){0};
}

static uint32_t value_crc (const uint8_t *value, size_t len, uint64_t seq)
{
    return digest_crc32c (digest_crc32c (0, value, len - 4), &seq, sizeof seq);
}

static size_t pack (const store_change_t *change, uint8_t out[CHANGE_LONG])
{
    size_t len = change->encoding || change->key.part ? CHANGE_LONG : CHANGE_PACKED;

    out[0] = (uint8_t)change->kind;
    copykey_pack (&change->key, out + 1);
    put_le64 (out + 39, change->birth);
    put_le64 (out + 47, change->length);
    if (len == CHANGE_LONG) {
        put_le32 (out + 55, change->stored_len);
        out[59] = change->encoding;
        put_le64 (out + 60, change->stripe.id);
        put_le32 (out + 68, change->stripe.length);
    }
    put_le32 (out + len - 4, value_crc (out, len, change->seq));
    return len;
}

static int unpack (const MDB_val *k, const MDB_val *v, store_change_t *change,
                   dfs_error_t *err)
{
    const uint8_t *p = v->mv_data;
    size_t len = v->mv_size;
    if (k->mv_size != 8 || (len != CHANGE_PACKED && len != CHANGE_LONG))
        return fail (err, DFS_EDAMAGED, "a change record in the index is damaged");
    *change = (store_change_t){.seq = get_be64 (k->mv_data), .kind = p[0]};
    copykey_unpack (p + 1, &change->key);
    change->birth = get_le64 (p + 39);
    change->length = get_le64 (p + 47);
    change->stored_len = (uint32_t)change->length;
    if (len == CHANGE_LONG) {
        change->stored_len = get_le32 (p + 55);
        change->encoding = p[59];
        change->stripe = (stripe_label_t){get_le64 (p + 60), get_le32 (p + 68)};
    }
    if (get_le32 (p + len - 4) != value_crc (p, len, change->seq))
        return fail (err, DFS_EDAMAGED, "a change record in the index is damaged");
    return DFS_OK;
}

/* A broker acknowledges changes before they are durable in its own table, so only
 * their number limits their retention. A replay of more changes than replicas would
 * cost more than an inventory. */
uint64_t changes_keep_from (uint64_t first, uint64_t next, uint64_t replicas,
                            uint64_t minimum)
{
    uint64_t kept = minimum ? minimum : KEPT_MIN;

    if (replicas > kept)
        kept = replicas < KEPT_MAX ? replicas : KEPT_MAX;
    return next > first + kept ? next - kept : first;
}

static int prune (kv_t *kv, kv_txn_t *txn, uint64_t first, size_t max, dfs_error_t *err)
{
    kv_cursor_t *cur;
    int rc = kv_cursor_open (txn, INDEX_CHANGES, &cur);
    if (rc != 0)
        return kv_fail_write (kv, err, rc, "prune the change records of the index");
    MDB_val k, v;
    for (size_t i = 0; i < max; i++) {
        rc = kv_cursor_get (cur, &k, &v, MDB_FIRST);
        uint64_t seq = rc == 0 && k.mv_size == 8 ? get_be64 (k.mv_data) : 0;
        if (rc != 0 || seq >= first)
            break;
        rc = kv_cursor_del (cur);
        if (rc != 0)
            break;
    }
    kv_cursor_close (cur);
    if (rc != 0 && rc != MDB_NOTFOUND)
        return kv_fail_write (kv, err, rc, "prune the change records of the index");
    return DFS_OK;
}

int changes_write (kv_t *kv, kv_txn_t *txn, const change_log_t *log, uint64_t first,
                   dfs_error_t *err)
{
    for (size_t i = 0; i < log->n; i++) {
        uint64_t key;
        uint8_t value[CHANGE_LONG];
        put_be64 (&key, log->v[i].seq);
        size_t len = pack (&log->v[i], value);
        int rc = kv_put (kv, txn, INDEX_CHANGES, &key, sizeof key, value, len, err);
        if (rc < 0)
            return rc;
    }
    return prune (kv, txn, first, log->n + PRUNE_STEP, err);
}

int changes_first (kv_t *kv, kv_txn_t *txn, uint64_t next, uint64_t *first,
                   dfs_error_t *err)
{
    kv_cursor_t *cur;
    int rc = kv_cursor_open (txn, INDEX_CHANGES, &cur);
    if (rc != 0)
        return kv_fail_write (kv, err, rc, "read the change records of the index");
    MDB_val k, v;
    store_change_t change = {.seq = next};
    rc = kv_cursor_get (cur, &k, &v, MDB_FIRST);
    int code = rc == 0 ? unpack (&k, &v, &change, err) : DFS_OK;
    kv_cursor_close (cur);
    if (rc != 0 && rc != MDB_NOTFOUND)
        return kv_fail_write (kv, err, rc, "read the change records of the index");
    *first = change.seq;
    return code;
}

int changes_last_gap (kv_t *kv, kv_txn_t *txn, uint64_t next, uint64_t *first,
                      dfs_error_t *err)
{
    kv_cursor_t *cur;
    int rc = kv_cursor_open (txn, INDEX_CHANGES, &cur);
    if (rc != 0)
        return kv_fail_write (kv, err, rc, "read the change records of the index");
    MDB_val k, v;
    rc = kv_cursor_get (cur, &k, &v, MDB_LAST);
    while (rc == 0) {
        uint64_t seq = k.mv_size == 8 ? get_be64 (k.mv_data) : 0;
        if (seq + 1 != next)
            break;
        next--;
        rc = kv_cursor_get (cur, &k, &v, MDB_PREV);
    }
    kv_cursor_close (cur);
    if (rc != 0 && rc != MDB_NOTFOUND)
        return kv_fail_write (kv, err, rc, "read the change records of the index");
    *first = next;
    return DFS_OK;
}

int changes_read (kv_t *kv, kv_txn_t *txn, uint64_t first, store_change_t *out,
                  size_t max, dfs_error_t *err)
{
    kv_cursor_t *cur;
    int rc = kv_cursor_open (txn, INDEX_CHANGES, &cur);
    if (rc != 0)
        return kv_fail_write (kv, err, rc, "read the change records of the index");
    uint64_t key;
    put_be64 (&key, first);
    MDB_val k = {.mv_size = sizeof key, .mv_data = &key};
    MDB_val v;
    int n = 0;
    int code = DFS_OK;
    rc = kv_cursor_get (cur, &k, &v, MDB_SET_RANGE);
    while (rc == 0 && n < (int)max) {
        code = unpack (&k, &v, &out[n], err);
        if (code < 0 || out[n].seq != first + (uint64_t)n)
            break;
        n++;
        rc = kv_cursor_get (cur, &k, &v, MDB_NEXT);
    }
    kv_cursor_close (cur);
    if (rc != 0 && rc != MDB_NOTFOUND)
        return kv_fail_write (kv, err, rc, "read the change records of the index");
    return code < 0 ? code : n;
}
