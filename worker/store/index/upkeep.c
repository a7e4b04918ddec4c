/* SPDX-License-Identifier: MPL-2.0 */
/* Loads and saves the records of the table `meta` that describe the volumes and the
 * progress of background work. A checkpoint writes only the records that have changed.
 * Release 0.3.0 and earlier ignore the scrub and upkeep records. Outdated or missing
 * ones only cause work to be repeated. The locking rules of index.h apply. */
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "worker/store/index/index_private.h"

#define UPKEEP_KEY "upkeep"

enum {
    VOLUME_KEY = 5, /* a letter and the volume number */
    STAT_PACKED = 24,
    SCRUB_PACKED = 21,
    UPKEEP_PACKED = 34 + COPYKEY_LEN + 4,
};

const volume_stat_t *index_volumes (const index_t *self, size_t *n)
{
    *n = self->n_stats;
    return self->stats;
}

upkeep_t *index_upkeep (index_t *self)
{
    return &self->upkeep;
}

void index_touch (index_t *self)
{
    self->unsaved = true;
}

static void volume_key (char letter, uint32_t number, uint8_t key[VOLUME_KEY])
{
    key[0] = (uint8_t)letter;
    put_be32 (key + 1, number);
}

static uint32_t record_checksum (const void *key, size_t key_len, const uint8_t *value,
                                 size_t len)
{
    return digest_crc32c (digest_crc32c (0, key, key_len), value, len - 4);
}

/* Returns 1 if the record exists, has LEN bytes and is intact; 0 or an error. */
static int get_record (index_t *self, kv_txn_t *txn, const void *key, size_t key_len,
                       const uint8_t **value, size_t len, dfs_error_t *err)
{
    const void *found;
    size_t found_len;
    int rc = kv_get (self->kv, txn, INDEX_META, key, key_len, &found, &found_len, err);

    if (rc != 1)
        return rc;
    *value = found;
    return found_len == len &&
           get_le32 (*value + len - 4) == record_checksum (key, key_len, *value, len);
}

/* The last four bytes of VALUE receive the CRC. */
static int put_record (index_t *self, kv_txn_t *txn, const void *key, size_t key_len,
                       uint8_t *value, size_t len, dfs_error_t *err)
{
    put_le32 (value + len - 4, record_checksum (key, key_len, value, len));
    return kv_put (self->kv, txn, INDEX_META, key, key_len, value, len, err);
}

/* --- loading --- */

static int load_stats (index_t *self, kv_txn_t *txn, dfs_error_t *err)
{
    uint8_t first = 'v';
    MDB_val k = {.mv_size = 1, .mv_data = &first}, v;
    size_t cap = 0;
    int rc = kv_cursor_open (txn, INDEX_META, &self->cursor);

    if (rc != 0)
        return kv_fail (err, rc, "read volumes from the index");
    for (rc = kv_cursor_get (self->cursor, &k, &v, MDB_SET_RANGE); rc == 0;
         rc = kv_cursor_get (self->cursor, &k, &v, MDB_NEXT)) {
        const uint8_t *key = k.mv_data, *value = v.mv_data;

        if (k.mv_size != VOLUME_KEY || key[0] != 'v' || v.mv_size != STAT_PACKED)
            continue;
        ARRAY_GROW (self->stats, cap, self->n_stats);
        self->stats[self->n_stats++] =
            (volume_stat_t){.number = get_be32 (key + 1),
                            .end = get_le64 (value),
                            .live_bytes = get_le64 (value + 8),
                            .live_count = get_le64 (value + 16)};
    }
    kv_cursor_close (self->cursor);
    self->cursor = NULL;
    return rc == MDB_NOTFOUND ? DFS_OK
                              : kv_fail (err, rc, "read volumes from the index");
}

static int load_scrub (index_t *self, kv_txn_t *txn, volume_stat_t *stat,
                       dfs_error_t *err)
{
    uint8_t key[VOLUME_KEY];
    const uint8_t *value;

    volume_key ('s', stat->number, key);
    int rc = get_record (self, txn, key, sizeof key, &value, SCRUB_PACKED, err);
    if (rc == 1)
        stat->scrub = (volume_scrub_t){
            .at = get_le64 (value), .end = get_le64 (value + 8), .suspect = value[16]};
    return rc;
}

int index_upkeep_load (index_t *self, kv_txn_t *txn, dfs_error_t *err)
{
    const uint8_t *value;
    int rc = load_stats (self, txn, err);

    for (size_t i = 0; rc >= 0 && i < self->n_stats; i++)
        rc = load_scrub (self, txn, &self->stats[i], err);
    if (rc >= 0)
        rc = get_record (self, txn, UPKEEP_KEY, strlen (UPKEEP_KEY), &value,
                         UPKEEP_PACKED, err);
    if (rc != 1)
        return rc;
    self->upkeep = (upkeep_t){.audit_began = get_le64 (value),
                              .settled_seq = get_le64 (value + 8),
                              .token = get_le64 (value + 16),
                              .previous_token = get_le64 (value + 24),
                              .audit_state = value[32],
                              .audit_urgent = value[33]};
    copykey_unpack (value + 34, &self->upkeep.audit_after);
    return DFS_OK;
}

/* --- saving --- */

static int delete_volume (index_t *self, kv_txn_t *txn, uint32_t number,
                          dfs_error_t *err)
{
    uint8_t key[VOLUME_KEY];

    volume_key ('v', number, key);
    int rc = kv_del (self->kv, txn, INDEX_META, key, sizeof key, err);
    volume_key ('s', number, key);
    return rc < 0 ? rc : kv_del (self->kv, txn, INDEX_META, key, sizeof key, err);
}

/* OLD is what the table has for the volume, or NULL. */
static int write_volume (index_t *self, kv_txn_t *txn, const volume_stat_t *old,
                         const volume_stat_t *stat, dfs_error_t *err)
{
    uint8_t key[VOLUME_KEY], value[STAT_PACKED];
    int rc = DFS_OK;

    if (!old || old->end != stat->end || old->live_bytes != stat->live_bytes ||
        old->live_count != stat->live_count) {
        volume_key ('v', stat->number, key);
        put_le64 (value, stat->end);
        put_le64 (value + 8, stat->live_bytes);
        put_le64 (value + 16, stat->live_count);
        rc = kv_put (self->kv, txn, INDEX_META, key, sizeof key, value, STAT_PACKED,
                     err);
    }
    if (rc < 0 ||
        (old && old->scrub.at == stat->scrub.at && old->scrub.end == stat->scrub.end &&
         old->scrub.suspect == stat->scrub.suspect))
        return rc;
    volume_key ('s', stat->number, key);
    put_le64 (value, stat->scrub.at);
    put_le64 (value + 8, stat->scrub.end);
    value[16] = stat->scrub.suspect;
    return put_record (self, txn, key, sizeof key, value, SCRUB_PACKED, err);
}

static int write_volumes (index_t *self, kv_txn_t *txn, dfs_error_t *err)
{
    size_t old = 0, fresh = 0;
    int rc = DFS_OK;

    while (rc >= 0 && (old < self->n_stats || fresh < self->n_cold_stats)) {
        uint64_t was = old < self->n_stats ? self->stats[old].number : UINT64_MAX;
        uint64_t is =
            fresh < self->n_cold_stats ? self->cold_stats[fresh].number : UINT64_MAX;

        if (was < is)
            rc = delete_volume (self, txn, self->stats[old++].number, err);
        else
            rc = write_volume (self, txn, was == is ? &self->stats[old++] : NULL,
                               &self->cold_stats[fresh++], err);
    }
    return rc;
}

int index_upkeep_write (index_t *self, kv_txn_t *txn, dfs_error_t *err)
{
    const upkeep_t *upkeep = &self->cold_upkeep;
    uint8_t value[UPKEEP_PACKED];
    int rc = write_volumes (self, txn, err);

    if (rc < 0)
        return rc;
    put_le64 (value, upkeep->audit_began);
    put_le64 (value + 8, upkeep->settled_seq);
    put_le64 (value + 16, upkeep->token);
    put_le64 (value + 24, upkeep->previous_token);
    value[32] = upkeep->audit_state;
    value[33] = upkeep->audit_urgent;
    copykey_pack (&upkeep->audit_after, value + 34);
    return put_record (self, txn, UPKEEP_KEY, strlen (UPKEEP_KEY), value, sizeof value,
                       err);
}
