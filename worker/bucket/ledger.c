/* SPDX-License-Identifier: MPL-2.0 */
/* Implements ledger.h, for any thread. The tables have the numbers of a disk's index,
 * so that both share the code for the change sequence. Each value ends with a CRC32C.
 */
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/daemon/recheck.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/frames/cells.h"
#include "worker/bucket/ledger.h"
#include "worker/store/index/changes.h"
#include "worker/store/index/index.h"

#define MAP_SIZE    (256 * GIB)
#define SUMMARY_KEY "summary-1"
#define SUMMARY_LEN offsetof (ledger_summary_t, digest)
#define DIGEST_KEY  "digest"

/* Release 0.4.0 does not update this record, so the record names its last change. */
typedef struct saved_digest {
    uint64_t next_seq;
    uint64_t digest;
} saved_digest_t;

/* The table STANDBY lists the keys of those rows. Release 0.3.0 does not maintain it.
 */
enum { STANDBY = INDEX_QUARANTINE + 1 };
enum { ROW_KEY = COPYKEY_LEN + 8, VALUE_MAX = 512 };

struct ledger {
    const store_config_t *config;
    kv_t *kv;

    char path[PATH_MAX];
    uint64_t inode; /* of the database file */
    atomic_bool damaged;
    pthread_mutex_t lock; /* guards the next field, and is never held for I/O */
    ledger_summary_t committed;

    pthread_mutex_t writer; /* guards the rest, which is the open update */
    kv_txn_t *txn;
    ledger_summary_t draft;
    change_log_t changes;
    dfs_error_t failure;
};

static const char *const tables[] = {[INDEX_CHUNKS] = "objects",
                                     [INDEX_CHANGES] = "changes",
                                     [INDEX_META] = "meta",
                                     [INDEX_QUARANTINE] = "quarantine",
                                     [STANDBY] = "standby"};

/* Returns the failure WHY with a code that says nothing about a chunk. */
static int index_failure (ledger_t *self, const dfs_error_t *why, dfs_error_t *err)
{
    if (why->code == DFS_EDAMAGED)
        self->damaged = true;
    return fail (err, error_full (why->code) ? DFS_ENOSPC : DFS_EUNAVAIL,
                 "the local index failed: %s", why->text);
}

/* --- values --- */

static int put_value (ledger_t *self, size_t table, const void *key, size_t key_len,
                      const void *value, size_t len)
{
    uint8_t packed[VALUE_MAX];

    _Static_assert(sizeof (row_t) + 4 <= VALUE_MAX, "a row fits");
    _Static_assert(sizeof (ledger_summary_t) + 4 <= VALUE_MAX, "the summary fits");
    memcpy (packed, value, len);
    put_le32 (packed + len, digest_crc32c (0, packed, len));
    return kv_put (self->kv, self->txn, table, key, key_len, packed, len + 4,
                   &self->failure);
}

static int unpack_value (const void *packed, size_t packed_len, void *value, size_t len,
                         dfs_error_t *err)
{
    if (packed_len != len + 4 ||
        get_le32 ((const uint8_t *)packed + len) != digest_crc32c (0, packed, len))
        return fail (err, DFS_EDAMAGED, "a record is damaged");
    memcpy (value, packed, len);
    return 1;
}

static void pack_key (const object_t *object, uint8_t key[ROW_KEY])
{
    copykey_pack (&object->key, key);
    put_be64 (key + COPYKEY_LEN, object->id);
}

/* Reads the first row of TABLE at or after the key K, which may be empty. */
static int read_row (ledger_t *self, kv_txn_t *txn, size_t table, MDB_val k, row_t *row,
                     dfs_error_t *err)
{
    kv_cursor_t *cursor;
    MDB_val v;
    int rc = kv_cursor_open (txn, table, &cursor);

    if (rc == 0) {
        rc = kv_cursor_get (cursor, &k, &v, k.mv_size ? MDB_SET_RANGE : MDB_FIRST);
        kv_cursor_close (cursor);
    }
    if (rc != 0)
        return rc == MDB_NOTFOUND ? 0 : kv_fail_write (self->kv, err, rc, "read a row");
    return unpack_value (v.mv_data, v.mv_size, row, sizeof *row, err);
}

/* Reads the first row at or after FROM, or only after it if SKIP is set. */
static int seek_row (ledger_t *self, kv_txn_t *txn, const object_t *from, bool skip,
                     row_t *row, dfs_error_t *err)
{
    uint8_t key[ROW_KEY + 1] = {0};

    pack_key (from, key);
    return read_row (self, txn, INDEX_CHUNKS, (MDB_val){ROW_KEY + skip, key}, row, err);
}

static int step_in_key (ledger_t *self, kv_txn_t *txn, const copykey_t *key, row_t *row,
                        dfs_error_t *err)
{
    object_t from = {.key = *key, .id = row->state ? row->object.id : 0};
    int rc = seek_row (self, txn, &from, row->state != 0, row, err);

    return rc == 1 ? copykey_cmp (&row->object.key, key) == 0 : rc;
}

/* --- opening --- */

/* Loads the digest, or computes it from the rows. Returns 1 or an error. */
static int load_digest (ledger_t *self, kv_txn_t *txn, dfs_error_t *err)
{
    ledger_summary_t *summary = &self->committed;
    saved_digest_t saved = {0};
    row_t row = {0};
    const void *value;
    size_t len;
    int rc = kv_get (self->kv, txn, INDEX_META, DIGEST_KEY, sizeof DIGEST_KEY, &value,
                     &len, err);

    if (rc == 1)
        rc = unpack_value (value, len, &saved, sizeof saved, err);
    summary->digest = saved.digest;
    if (rc < 0 || saved.next_seq == summary->next_seq)
        return rc;
    summary->digest = 0;
    while ((rc = seek_row (self, txn, &row.object, row.state != 0, &row, err)) == 1)
        if (row.state == ROW_LIVE)
            summary->digest += copykey_summand (&row.object.key, row.object.birth);
    return rc < 0 ? rc : 1;
}

/* Returns 1 if the index has a summary, 0 if it is empty, or an error. */
static int load (ledger_t *self, const char *path, const uint8_t disk_id[16],
                 dfs_error_t *err)
{
    ledger_summary_t *summary = &self->committed;
    const void *value;
    size_t len;

    self->kv = kv_open (path, tables, sizeof tables / sizeof *tables, MAP_SIZE, 0, err);
    kv_txn_t *txn = self->kv ? kv_begin (self->kv, false, err) : NULL;
    if (!txn)
        return err->code;
    int rc = kv_get (self->kv, txn, INDEX_META, SUMMARY_KEY, sizeof SUMMARY_KEY, &value,
                     &len, err);
    if (rc == 1)
        rc = unpack_value (value, len, summary, SUMMARY_LEN, err);
    if (rc == 1)
        rc = load_digest (self, txn, err);
    kv_abort (&txn);
    if (rc == 1 && memcmp (summary->disk_id, disk_id, sizeof summary->disk_id) != 0)
        return fail (err, DFS_EDAMAGED, "the index belongs to another disk label");
    return rc;
}

ledger_t *ledger_open (const store_config_t *config, const uint8_t disk_id[16],
                       bool wipe, dfs_error_t *err)
{
    ledger_t *self = memory_zalloc (sizeof *self);
    char *path = self->path;
    dfs_error_t why = {0};

    self->config = config;
    pthread_mutex_init (&self->lock, NULL);
    pthread_mutex_init (&self->writer, NULL);
    snprintf (path, sizeof self->path, "%s/bucket-index", config->dirs[0]);
    int rc = wipe ? 0 : load (self, path, disk_id, &why);
    if (rc == DFS_EDAMAGED || rc == DFS_EVERSION) {
        log_error ("index_damaged", "disk=%s err=\"%s\" action=rebuild",
                   config->dirs[0], why.text);
        rc = 0;
    }
    if (rc == 0) {
        kv_close (&self->kv);
        rc = index_wipe (path, &why);
        if (rc == DFS_OK)
            rc = load (self, path, disk_id, &why);
        /* LMDB does not sync the directory entries of its files. */
        if (rc == DFS_OK)
            rc = io_sync_dir (path, &why);
        if (rc == DFS_OK)
            rc = io_sync_dir (config->dirs[0], &why);
        self->committed = (ledger_summary_t){
            .incarnation = rng_secret_u64 () >> 1 | 1, .first_seq = 1, .next_seq = 1};
        memcpy (self->committed.disk_id, disk_id, sizeof self->committed.disk_id);
    }
    self->inode = recheck_inode (path, "data.mdb");
    if (rc < 0) {
        fail (err, rc, "the local index failed: %s", why.text);
        ledger_close (&self);
    }
    return self;
}

void ledger_close (ledger_t **self_p)
{
    ledger_t *self = *self_p;

    if (!self)
        return;
    kv_close (&self->kv);
    if (self->damaged) {
        log_error ("index_damaged", "path=%s action=rebuild", self->path);
        index_wipe (self->path, NULL);
    }
    change_log_free (&self->changes);
    pthread_mutex_destroy (&self->lock);
    pthread_mutex_destroy (&self->writer);
    free (self);
    *self_p = NULL;
}

int ledger_check (ledger_t *self, dfs_error_t *err)
{
    const uint64_t inode = recheck_inode (self->path, "data.mdb");

    if (inode ? inode != self->inode : errno == ENOENT)
        self->damaged = true;
    return self->damaged ? fail (err, DFS_EUNAVAIL, "it is damaged, or was deleted")
                         : DFS_OK;
}

bool ledger_damaged (const ledger_t *self)
{
    return self->damaged;
}

/* --- reading --- */

ledger_summary_t ledger_summary (ledger_t *self)
{
    pthread_mutex_lock (&self->lock);
    ledger_summary_t summary = self->committed;
    pthread_mutex_unlock (&self->lock);
    return summary;
}

int ledger_next (ledger_t *self, const object_t *after, row_t *row, dfs_error_t *err)
{
    dfs_error_t why;
    kv_txn_t *txn = kv_begin (self->kv, false, &why);
    int rc = txn ? seek_row (self, txn, after ? after : &(object_t){0}, after != NULL,
                             row, &why)
                 : why.code;

    kv_abort (&txn);
    return rc < 0 ? index_failure (self, &why, err) : rc;
}

static int seek_standby (ledger_t *self, kv_txn_t *txn, const object_t *after,
                         row_t *row, dfs_error_t *err)
{
    uint8_t key[ROW_KEY + 1] = {0};
    MDB_val k = {.mv_size = sizeof key, .mv_data = key}, v;
    MDB_cursor_op op = after ? MDB_SET_RANGE : MDB_FIRST;
    kv_cursor_t *cursor;
    int found = 0, rc = kv_cursor_open (txn, STANDBY, &cursor);

    if (rc != 0)
        return kv_fail (err, rc, "read the standby objects");
    if (after)
        pack_key (after, key);
    for (; found == 0 && (rc = kv_cursor_get (cursor, &k, &v, op)) == 0;
         op = MDB_NEXT) {
        const void *value;
        size_t len;

        found = kv_get (self->kv, txn, INDEX_CHUNKS, k.mv_data, k.mv_size, &value, &len,
                        err);
        if (found == 1)
            found = unpack_value (value, len, row, sizeof *row, err);
        if (found == 1)
            found = row->state == ROW_STANDBY;
    }
    kv_cursor_close (cursor);
    return rc == 0 || rc == MDB_NOTFOUND
               ? found
               : kv_fail (err, rc, "read the standby objects");
}

int ledger_next_standby (ledger_t *self, const object_t *after, row_t *row,
                         dfs_error_t *err)
{
    dfs_error_t why;
    kv_txn_t *txn = kv_begin (self->kv, false, &why);
    int rc = txn ? seek_standby (self, txn, after, row, &why) : why.code;

    kv_abort (&txn);
    return rc < 0 ? index_failure (self, &why, err) : rc;
}

int ledger_find (ledger_t *self, const copykey_t *key, row_t *row, dfs_error_t *err)
{
    dfs_error_t why;
    kv_txn_t *txn = kv_begin (self->kv, false, &why);
    int rc = txn ? 1 : why.code;

    row->state = 0;
    while (rc == 1 && row->state != ROW_LIVE)
        rc = step_in_key (self, txn, key, row, &why);
    kv_abort (&txn);
    return rc < 0 ? index_failure (self, &why, err) : rc;
}

int ledger_oldest (ledger_t *self, row_t *row, dfs_error_t *err)
{
    dfs_error_t why;
    kv_txn_t *txn = kv_begin (self->kv, false, &why);
    int rc = txn ? read_row (self, txn, INDEX_QUARANTINE, (MDB_val){0}, row, &why)
                 : why.code;

    kv_abort (&txn);
    return rc < 0 ? index_failure (self, &why, err) : rc;
}

int ledger_changes (ledger_t *self, uint64_t first, store_change_t *out, size_t max,
                    dfs_error_t *err)
{
    dfs_error_t why;
    kv_txn_t *txn = kv_begin (self->kv, false, &why);
    int rc = txn ? changes_read (self->kv, txn, first, out, max, &why) : why.code;

    kv_abort (&txn);
    if (first < ledger_summary (self).first_seq)
        return fail (err, DFS_ESTALE, "the requested changes are no longer kept");
    return rc < 0 ? index_failure (self, &why, err) : rc;
}

/* --- updating --- */

static bool has_failed (const ledger_t *self)
{
    return self->failure.code < 0;
}

ledger_summary_t *ledger_begin (ledger_t *self)
{
    pthread_mutex_lock (&self->writer);
    self->failure.code = DFS_OK;
    self->changes.n = 0;
    self->draft = ledger_summary (self);
    self->txn = kv_begin (self->kv, true, &self->failure);
    return &self->draft;
}

int ledger_commit (ledger_t *self, dfs_error_t *err)
{
    const store_config_t *config = self->config;
    dfs_error_t *why = &self->failure;
    ledger_summary_t *draft = &self->draft;
    const saved_digest_t saved = {draft->next_seq, draft->digest};
    uint64_t replicas = 0;

    for (size_t form = 0; form < FORMS; form++)
        replicas += draft->usage[form].copies;
    draft->first_seq = changes_keep_from (draft->first_seq, draft->next_seq, replicas,
                                          config->changes_min);
    if (!has_failed (self) &&
        changes_write (self->kv, self->txn, &self->changes, draft->first_seq, why) ==
            DFS_OK &&
        put_value (self, INDEX_META, SUMMARY_KEY, sizeof SUMMARY_KEY, &self->draft,
                   SUMMARY_LEN) == DFS_OK &&
        put_value (self, INDEX_META, DIGEST_KEY, sizeof DIGEST_KEY, &saved,
                   sizeof saved) == DFS_OK &&
        kv_commit (self->kv, &self->txn, why) == DFS_OK &&
        ledger_check (self, why) == DFS_OK) {
        pthread_mutex_lock (&self->lock);
        self->committed = self->draft;
        pthread_mutex_unlock (&self->lock);
        /* The brokers get the changes of a rebuild when they ask for them. */
        if (self->changes.n > 0 && self->draft.complete && config->changed)
            config->changed (0, self->changes.v, self->changes.n, config->arg);
    }
    kv_abort (&self->txn);
    int rc = has_failed (self) ? index_failure (self, why, err) : DFS_OK;
    pthread_mutex_unlock (&self->writer);
    return rc;
}

bool ledger_get (ledger_t *self, const object_t *object, row_t *row)
{
    object_t wanted = *object;

    return !has_failed (self) &&
           seek_row (self, self->txn, &wanted, false, row, &self->failure) == 1 &&
           row->object.id == wanted.id &&
           copykey_cmp (&row->object.key, &wanted.key) == 0;
}

bool ledger_each (ledger_t *self, const copykey_t *key, row_t *row)
{
    return !has_failed (self) &&
           step_in_key (self, self->txn, key, row, &self->failure) == 1;
}

/* Adds ROW to the summary and the quarantine table, or removes it from them. */
static void account (ledger_t *self, const row_t *row, bool add)
{
    const object_t *object = &row->object;
    uint64_t sign = add ? 1 : UINT64_MAX;
    uint8_t key[8 + ROW_KEY];

    self->draft.bytes += sign * object_size (object);
    if (row->state == ROW_LIVE) {
        int form = object->encoding == ENCODING_PLAIN ? FORM_PLAIN : FORM_COMPRESSED;

        self->draft.digest += sign * copykey_summand (&object->key, object->birth);
        form_usage_add (
            &self->draft.usage[form],
            &(form_usage_t){sign, sign * object->true_len, sign * object->stored_len});
    } else if (row->state == ROW_STANDBY) {
        self->draft.standby += sign;
        pack_key (object, key);
        if (add && !has_failed (self))
            kv_put (self->kv, self->txn, STANDBY, key, ROW_KEY, "", 0, &self->failure);
        else if (!has_failed (self))
            kv_del (self->kv, self->txn, STANDBY, key, ROW_KEY, &self->failure);
    } else if (!has_failed (self)) {
        put_be64 (key, row->since);
        pack_key (object, key + 8);
        if (add)
            put_value (self, INDEX_QUARANTINE, key, sizeof key, row, sizeof *row);
        else
            kv_del (self->kv, self->txn, INDEX_QUARANTINE, key, sizeof key,
                    &self->failure);
    }
}

void ledger_remove (ledger_t *self, const row_t *row)
{
    uint8_t key[ROW_KEY];
    row_t old;

    if (!ledger_get (self, &row->object, &old))
        return;
    pack_key (&row->object, key);
    kv_del (self->kv, self->txn, INDEX_CHUNKS, key, sizeof key, &self->failure);
    account (self, &old, false);
}

void ledger_put (ledger_t *self, const row_t *row)
{
    uint8_t key[ROW_KEY];
    row_t old;

    if (ledger_get (self, &row->object, &old))
        account (self, &old, false);
    account (self, row, true);
    pack_key (&row->object, key);
    if (!has_failed (self))
        put_value (self, INDEX_CHUNKS, key, sizeof key, row, sizeof *row);
}

uint64_t ledger_report (ledger_t *self, int kind, const object_t *object,
                        uint64_t upload)
{
    store_change_t change = {.seq = self->draft.next_seq++,
                             .kind = kind,
                             .key = object->key,
                             .birth = object->birth,
                             .length = object->true_len,
                             .upload = upload,
                             .stored_len = object->stored_len,
                             .encoding = object->encoding};

    change_log_add (&self->changes, &change);
    return change.seq;
}
