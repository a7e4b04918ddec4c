/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the tables `dirstat`, `link`, `quota` and `usage`. A depth-first walk from the
 * root adds up the totals of each directory, and compares them with the directory's
 * `dirstat` row. The check runs on the thread of the offline fsck and changes nothing.
 *
 * The check is skipped while the backfill job is still counting existing files. The
 * totals of nameless trees are not compared. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/fsck_checks.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/usage.h"
#include "broker/namespace/versions/bucket.h"
#include "common/memory.h"
#include "msgs/features.h"

typedef struct level {
    uint8_t name[KEY_MAX]; /* dentry key of the name that was visited last */
    size_t len;
    sums_t sums;
    bool hidden; /* the directory is in a version tree */
} level_t;

typedef struct count {
    fsck_t *f;
    level_t *levels;
    size_t n, cap;
} count_t;

static void descend (count_t *c, uint64_t dir, bool hidden)
{
    tracked_t bucket;

    if (c->n == c->cap) {
        c->cap = c->cap ? 2 * c->cap : 64;
        level_t *more = memory_realloc (c->levels, c->cap * sizeof *more);
        c->levels = more;
    }
    level_t *level = &c->levels[c->n++];
    level->len = key_id (level->name, dir);
    level->sums = (sums_t){{0}};
    level->hidden = hidden;
    arena_reset (c->f->scratch);
    if (hidden || bucket_read (&c->f->view, c->f->scratch, dir, &bucket, NULL) <= 0)
        return;
    level->sums.n[D_BUCKETS] = 1;
    level->sums.n[D_LOCKED_BUCKETS] = bucket.rec->settings->object_lock != 0;
    if (bucket.rec->version_tree)
        descend (c, bucket.rec->version_tree, true);
}

/* Compares the `dirstat` row of DIR with the totals that the walk has FOUND. */
static void compare (fsck_t *f, uint64_t dir, const sums_t *found)
{
    static const char *const names[D_SUMS] = {
        "bytes",         "chunks",   "files",   "directories", "other entries",
        "version bytes", "versions", "markers", "buckets",     "locked buckets"};
    uint8_t key[KEY_MAX];
    dirstat_t row;
    int rc = dirstat_read (&f->view, dir, &row, NULL);

    if (rc > 0)
        tally_add (f->map, TALLY_DIRSTAT, key, key_id (key, dir), 1);
    for (int i = 0; rc >= 0 && i < D_SUMS; i++)
        if (row.n[i] != found->n[i])
            fsck_fault (f,
                        "dirstat %" PRIu64 ": %" PRIu64 " %s recorded, but %" PRIu64
                        " found",
                        dir, row.n[i], names[i], found->n[i]);
}

/* Returns the amounts that one name of file ID adds to the totals of DIR. A file with
 * several names counts once, in its recorded parent. */
static sums_t file_sums (fsck_t *f, uint64_t id, uint64_t dir)
{
    static const sums_t nothing;
    Dfs__RecInode *rec;
    uint8_t key[KEY_MAX];

    arena_reset (f->scratch);
    if (inode_read (&f->view, f->scratch, id, &rec, NULL) <= 0)
        return nothing; /* another check reports the missing inode */
    if (rec->nlink <= 1) {
        if (rec->parent != dir)
            fsck_fault (f,
                        "inode %" PRIu64 ": found in directory %" PRIu64
                        ", but its recorded parent is %" PRIu64,
                        id, dir, rec->parent);
        return sums_of (rec);
    }
    tally_add (f->map, TALLY_NAMES, key, key_pair (key, id, dir), 1);
    if (rec->parent != dir || tally_get (f->map, TALLY_COUNTED, key, 8))
        return nothing;
    tally_add (f->map, TALLY_COUNTED, key, 8, 1);
    return sums_of (rec);
}

/* Visits the next name of the innermost directory, or checks and leaves that directory
 * if it has no more names. */
static int step (count_t *c)
{
    fsck_t *f = c->f;
    level_t *level = &c->levels[c->n - 1];
    uint64_t dir = get_be64 (level->name);
    MDB_val k, v;

    level->name[level->len] = 0;
    int rc =
        table_seek (&f->view, T_DENTRY, level->name, level->len + 1, &k, &v, f->err);
    if (rc < 0)
        return rc;
    if (rc == 0 || k.mv_size <= 8 || k.mv_size > 8 + 255 ||
        memcmp (k.mv_data, level->name, 8) != 0) {
        sums_t found = level->sums;
        compare (f, dir, &found);
        found.n[D_DIRECTORIES] += !level->hidden;
        if (--c->n)
            sums_add (&c->levels[c->n - 1].sums, &found);
        return 0;
    }
    level->len = k.mv_size;
    memcpy (level->name, k.mv_data, level->len);
    arena_reset (f->arena);
    Dfs__RecDentry *dentry =
        dfs__rec_dentry__unpack (arena_allocator (f->arena), v.mv_size, v.mv_data);
    if (dentry && dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        descend (c, dentry->inode, level->hidden);
    else if (dentry) {
        const sums_t sums = file_sums (f, dentry->inode, dir);
        sums_add (&level->sums, &sums);
    }
    return 0;
}

static void check_row (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    dirstat_t row;
    (void)rec;
    if (len != 8 || dirstat_read (&f->view, get_be64 (key), &row, NULL) < 0) {
        fsck_fault (f, "dirstat: a record is malformed");
        return;
    }
    f->counted[C_QUOTAS] += row.n[D_QUOTA_BYTES] || row.n[D_QUOTA_FILES];
    /* The walk misses nameless trees, which exist only while a job owns them. */
    if (!tally_get (f->map, TALLY_DIRSTAT, key, 8) && !f->counters[C_JOBS])
        fsck_fault (f, "dirstat %" PRIu64 ": the directory does not exist",
                    get_be64 (key));
}

static void check_link (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const void *value;
    size_t size;
    (void)rec;
    if (len != 16 ||
        table_fetch (&f->view, T_LINK, key, len, &value, &size, NULL) <= 0 ||
        size != 8) {
        fsck_fault (f, "link: a record is malformed");
        return;
    }
    uint64_t found = tally_get (f->map, TALLY_NAMES, key, len);
    if (found != get_be64 (value) && !f->counters[C_JOBS])
        fsck_fault (f,
                    "link: inode %" PRIu64 ": %" PRIu64 " names in directory %" PRIu64
                    " recorded, but %" PRIu64 " found",
                    get_be64 (key), get_be64 (value), get_be64 (key + 8), found);
}

static void check_usage (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    usage_t usage = {0};
    (void)rec;
    if (len != 4 || usage_read (&f->view, get_be32 (key), &usage, NULL) < 0) {
        fsck_fault (f, "usage: a record is malformed");
        return;
    }
    uint64_t bytes = tally_get (f->map, TALLY_USAGE, key, len);
    uint64_t files = tally_get (f->map, TALLY_OWNED, key, len);
    f->counted[C_QUOTAS] += usage.quota_bytes || usage.quota_files;
    if (usage.bytes != bytes || usage.files != files)
        fsck_fault (f,
                    "usage: %" PRIu64 " bytes in %" PRIu64
                    " files recorded for user %" PRIu32 ", but %" PRIu64
                    " bytes in %" PRIu64 " files found",
                    usage.bytes, usage.files, get_be32 (key), bytes, files);
}

int fsck_dirstat (fsck_t *f)
{
    count_t c = {.f = f};
    int rc = 0;

    if (f->counters[C_COUNTING] || !table_exists (&f->view, T_DIRSTAT) ||
        f->level < FEATURE_TOTALS) {
        f->counted[C_QUOTAS] = f->counters[C_QUOTAS];
        return 0;
    }
    descend (&c, ROOT_INODE, false);
    while (rc == 0 && c.n)
        rc = step (&c);
    free (c.levels);
    if (rc == 0)
        rc = fsck_each (f, T_DIRSTAT, NULL, check_row);
    if (table_size (&f->view, T_QUOTA) != f->counted[C_QUOTAS])
        fsck_fault (f, "quota: %zu quotas recorded, but %" PRIu64 " found",
                    table_size (&f->view, T_QUOTA), f->counted[C_QUOTAS]);
    if (rc == 0)
        rc = fsck_each (f, T_USAGE, NULL, check_usage);
    return rc < 0 ? rc : fsck_each (f, T_LINK, NULL, check_link);
}
