/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the tables `locked` and `expiry` with the inodes from which they derive. */
#include <inttypes.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/fsck_checks.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/lifecycle/expiry.h"
#include "broker/namespace/records/inode.h"

static bool has_row (fsck_t *f, enum table table, const uint8_t *key, size_t len)
{
    const void *value;
    size_t value_len;

    return table_fetch (&f->view, table, key, len, &value, &value_len, NULL) > 0;
}

static void check_lock (fsck_t *f, uint64_t id, const Dfs__RecInode *rec)
{
    uint8_t key[LOCKED_KEY_LEN];
    tracked_t bucket;

    if (bucket_read (&f->view, f->scratch, rec->bucket, &bucket, NULL) <= 0 ||
        !bucket.rec->settings->object_lock || rec->marker || rec->orphan)
        fsck_fault (f,
                    "inode %" PRIu64 ": it has a lock, but is no version in a bucket "
                    "with object lock",
                    id);
    for (int by = LOCKED_BY_POLICY; by <= LOCKED_BY_LAST; by++)
        if (object_lock_row ((enum locked_by)by, id, rec, key) &&
            !has_row (f, T_LOCKED, key, sizeof key))
            fsck_fault (f, "locked: a row of inode %" PRIu64 " is missing", id);
}

/* A row may be early, and a running scan has yet to add some. */
static void check_due (fsck_t *f, uint64_t id)
{
    const uint64_t now = f->counters[C_TIME];
    expiry_plan_t plan;
    uint64_t queued;

    if (expiry_plan (&f->view, f->scratch, id, &plan, NULL) < 0 ||
        plan.due == EXPIRY_NEVER || plan.key.bucket.rec->expiry_job ||
        expiry_get (&f->view, id, &queued, NULL) < 0)
        return;
    /* A retry or the end of a lock may have been dated before log time went back. */
    if (f->counters[C_TRIAL_END] && queued != EXPIRY_NEVER)
        return;
    const uint64_t due = expiry_plan_time (&plan, now, f->counters[C_RUNNING]);
    if (queued > due && queued > now + EXPIRY_RETRY_NS)
        fsck_fault (f, "expiry: the row of inode %" PRIu64 " is late or missing", id);
}

static void check_inode (fsck_t *f, const uint8_t *key, size_t len, void *record)
{
    const Dfs__RecInode *rec = record;

    if (len != 8)
        return;
    arena_reset (f->scratch);
    if (rec->lock)
        check_lock (f, get_be64 (key), rec);
    if (rec->bucket && rec->type == DFS__FILE_TYPE__FILE_REGULAR)
        check_due (f, get_be64 (key));
}

static void check_locked_row (fsck_t *f, const uint8_t *key, size_t len, void *unused)
{
    const uint64_t id = len == LOCKED_KEY_LEN ? get_be64 (key + 24) : 0;
    uint8_t expected[LOCKED_KEY_LEN];
    Dfs__RecInode *rec;

    (void)unused;
    if (inode_read (&f->view, f->arena, id, &rec, NULL) <= 0 ||
        get_be64 (key) < LOCKED_BY_POLICY || get_be64 (key) > LOCKED_BY_LAST ||
        !object_lock_row ((enum locked_by)get_be64 (key), id, rec, expected) ||
        memcmp (key, expected, sizeof expected) != 0)
        fsck_fault (f, "locked: a row does not match the lock of inode %" PRIu64, id);
}

static void check_expiry_row (fsck_t *f, const uint8_t *key, size_t len, void *unused)
{
    uint8_t twin[EXPIRY_KEY_LEN];
    Dfs__RecInode *rec;

    (void)unused;
    if (len != EXPIRY_KEY_LEN) {
        fsck_fault (f, "expiry: a key has %zu bytes", len);
        return;
    }
    const bool by_time = get_be64 (key) == EXPIRY_BY_TIME;
    const uint64_t first = get_be64 (key + 8), second = get_be64 (key + 16);
    const uint64_t id = by_time ? second : first;

    put64 (put64 (put64 (twin, by_time ? EXPIRY_BY_INODE : EXPIRY_BY_TIME), second),
           first);
    if (!has_row (f, T_EXPIRY, twin, sizeof twin))
        fsck_fault (f, "expiry: inode %" PRIu64 " has only one of its two rows", id);
    if (inode_read (&f->view, f->arena, id, &rec, NULL) <= 0)
        fsck_fault (f, "expiry: inode %" PRIu64 " does not exist", id);
}

int fsck_expiry (fsck_t *f)
{
    int rc = fsck_each (f, T_LOCKED, NULL, check_locked_row);

    if (rc == 0)
        rc = fsck_each (f, T_EXPIRY, NULL, check_expiry_row);
    if (rc == 0 && table_size (&f->view, T_BUCKET) > 0)
        rc = fsck_each (f, T_INODE, &dfs__rec_inode__descriptor, check_inode);
    return rc;
}
