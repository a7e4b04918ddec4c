/* SPDX-License-Identifier: MPL-2.0 */
/* Checks, sets and reports quotas. The checks return immediately if the counter
 * C_QUOTAS shows that the cluster has no quotas. */
#include "broker/namespace/quota/quota.h"

#include <stdio.h>
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/usage.h"
#include "common/units.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

enum { QUOTAS_LISTED = 64, QUOTAS_SCANNED = 4096 };

/* Returns the number of inodes of all types in the totals N. */
static uint64_t entries (const uint64_t n[])
{
    return n[D_FILES] + n[D_DIRECTORIES] + n[D_OTHERS] + n[D_VERSIONS] + n[D_MARKERS];
}

static uint64_t bytes_of (const uint64_t n[])
{
    return n[D_BYTES] + n[D_VERSION_BYTES];
}

bool quota_exceeds (uint64_t limit, uint64_t used, uint64_t by)
{
    return limit && (int64_t)by > 0 && (used > limit || by > limit - used);
}

static uint64_t quota_left (uint64_t limit, uint64_t used)
{
    return limit > used ? limit - used : 0;
}

static int refuse_quota (const dirstat_t *row, const sums_t *by, dfs_error_t *err)
{
    uint64_t limit = row->n[D_QUOTA_BYTES], used = bytes_of (row->n);

    if (quota_exceeds (limit, used, bytes_of (by->n)))
        return fail_reason (err, DFS_EQUOTA, REASON_DIRECTORY_BYTE_QUOTA, limit,
                            quota_left (limit, used), bytes_of (by->n));
    limit = row->n[D_QUOTA_FILES];
    return fail_reason (err, DFS_EQUOTA, REASON_DIRECTORY_FILE_QUOTA, limit,
                        quota_left (limit, entries (row->n)), entries (by->n));
}

static bool row_exceeds (const dirstat_t *row, const sums_t *by)
{
    return quota_exceeds (row->n[D_QUOTA_BYTES], bytes_of (row->n), bytes_of (by->n)) ||
           quota_exceeds (row->n[D_QUOTA_FILES], entries (row->n), entries (by->n));
}

int quota_check_dir_only (op_t *op, uint64_t dir, const sums_t *by, dfs_error_t *err)
{
    dirstat_t row;
    int rc = op->ns->counters[C_QUOTAS] ? dirstat_read (op->view, dir, &row, err) : 0;

    return rc <= 0 ? rc : row_exceeds (&row, by) ? refuse_quota (&row, by, err) : 0;
}

bool quota_is_exceeded (const dirstat_t *row)
{
    const dirstat_t limits = {.n[D_QUOTA_BYTES] = row->n[D_QUOTA_BYTES],
                              .n[D_QUOTA_FILES] = row->n[D_QUOTA_FILES]};
    sums_t used;

    memcpy (used.n, row->n, sizeof used.n);
    return row_exceeds (&limits, &used);
}

int quota_check (op_t *op, uint64_t dir, uint64_t from, const sums_t *by,
                 dfs_error_t *err)
{
    if (!op->ns->counters[C_QUOTAS])
        return 0;
    while (dir) {
        dirstat_t row;
        arena_reset (op->ns->item);
        int rc = dirstat_read_with_parent (op->view, op->ns->item, dir, &row, err);
        if (rc < 0)
            return rc;
        if (row_exceeds (&row, by)) {
            rc = dirstat_is_within (op->view, op->ns->item, from, dir, err);
            return rc != 0 ? (rc < 0 ? rc : 0) : refuse_quota (&row, by, err);
        }
        dir = row.n[D_PARENT];
    }
    return 0;
}

int quota_check_user (op_t *op, uint32_t user, const sums_t *by, dfs_error_t *err)
{
    usage_t usage;

    if (!op->ns->counters[C_QUOTAS] || !user)
        return 0;
    int rc = usage_read (op->view, user, &usage, err);
    if (rc < 0)
        return rc;
    if (quota_exceeds (usage.quota_bytes, usage.bytes, by->n[D_BYTES]))
        return fail_reason (err, DFS_EQUOTA, REASON_USER_BYTE_QUOTA,
                            principal_name (&op->ns->catalog, user), usage.quota_bytes,
                            quota_left (usage.quota_bytes, usage.bytes),
                            by->n[D_BYTES]);
    return quota_exceeds (usage.quota_files, usage.files,
                          by->n[D_FILES] + by->n[D_OTHERS])
               ? fail_reason (err, DFS_EQUOTA, REASON_USER_FILE_QUOTA,
                              principal_name (&op->ns->catalog, user),
                              usage.quota_files)
               : 0;
}

int quota_subtract_replaced (op_t *op, const place_t *at, sums_t *by, dfs_error_t *err)
{
    Dfs__RecInode *old;

    if (!op->ns->counters[C_QUOTAS] || !at->inode)
        return 0;
    int rc = inode_must (op->view, op->scratch, at->inode, &old, err);
    if (rc < 0 || old->nlink != 1 || old->parent != at->parent)
        return rc;
    sums_t less = sums_of (old);
    if (old->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
        dirstat_t row;
        rc = dirstat_read (op->view, at->inode, &row, err);
        for (int i = 0; i < D_SUMS; i++)
            less.n[i] += row.n[i];
    }
    sums_subtract (by, &less);
    return rc < 0 ? rc : 0;
}

int quota_check_new_for (op_t *op, const place_t *at, const sums_t *growth,
                         uint32_t owner, dfs_error_t *err)
{
    sums_t by = *growth;

    if (!op->ns->counters[C_QUOTAS])
        return 0;
    /* Each component after the missing parent adds one directory. */
    for (size_t i = 0; i < at->rest_len; i++)
        by.n[D_DIRECTORIES] += at->rest[i] != '/' && (i == 0 || at->rest[i - 1] == '/');
    int rc = quota_subtract_replaced (op, at, &by, err);
    if (rc == 0)
        rc = quota_check (op, at->parent, 0, &by, err);
    return rc < 0 ? rc : quota_check_user (op, owner, growth, err);
}

int quota_check_new (op_t *op, const place_t *at, const sums_t *growth,
                     dfs_error_t *err)
{
    return quota_check_new_for (op, at, growth, principal_creator (op), err);
}

/* An orphan counts in no directory, but may grow only to a SIZE that would fit into its
 * last one. */
static int check_orphan (op_t *op, const Dfs__RecInode *rec, uint64_t size,
                         dfs_error_t *err)
{
    const uint64_t dirs[] = {rec->last_parent, rec->last_scope};
    const sums_t whole = {.n[D_BYTES] = size};

    for (size_t i = 0; i < 2 && size > rec->size; i++) {
        Dfs__RecInode *dir;
        int rc = inode_read (op->view, op->scratch, dirs[i], &dir, err);
        if (rc != 0)
            return rc < 0 ? rc : quota_check (op, dirs[i], 0, &whole, err);
    }
    return 0;
}

int quota_check_size (op_t *op, const Dfs__RecInode *rec, uint64_t size,
                      dfs_error_t *err)
{
    const sums_t by = {.n[D_BYTES] = size - rec->size};

    int rc = rec->orphan && rec->last_parent
                 ? check_orphan (op, rec, size, err)
                 : quota_check (op, rec->parent, 0, &by, err);
    return rc < 0 ? rc : quota_check_user (op, usage_owner (rec), &by, err);
}

int op_quota_set (op_t *op, const Dfs__OpQuotaSet *request, dfs_error_t *err)
{
    place_t at;
    dirstat_t row;
    Dfs__RecInode *rec;

    if (request->bytes > INT64_MAX || request->files > INT64_MAX)
        return fail_reason (err, DFS_EINVAL, REASON_QUOTA_TOO_LARGE);
    if (request->who)
        return usage_set_quota (op, request, err);
    int rc =
        walk_existing (op->view, op->scratch, WHERE (request), WALK_FOLLOW, &at, err);
    if (rc < 0)
        return rc;
    if (at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return fail_reason (err, DFS_ENOTDIR, REASON_QUOTA_NOT_DIRECTORY);
    if (op->ns->counters[C_COUNTING])
        return fail_reason (err, DFS_EAGAIN, REASON_STILL_COUNTING);
    rc = inode_must (op->view, op->scratch, at.inode, &rec, err);
    if (rc == 0)
        rc = dirstat_read_with_parent (op->view, op->scratch, at.inode, &row, err);
    if (rc < 0)
        return rc;
    if (request->has_bytes)
        row.n[D_QUOTA_BYTES] = request->bytes;
    if (request->has_files)
        row.n[D_QUOTA_FILES] = request->files;
    set_field (op->result, version, op->index);
    set_field (op->result, inode, at.inode);
    inode_touch (op, at.inode);
    return dirstat_write (op, at.inode, &row, err);
}

/* --- reporting quotas --- */

static void describe_usage (const dirstat_t *row, Dfs__Below *out)
{
    dfs__below__init (out);
    set_field (out, bytes, row->n[D_BYTES]);
    set_field (out, chunks, row->n[D_CHUNKS]);
    set_field (out, files, row->n[D_FILES]);
    set_field (out, directories, row->n[D_DIRECTORIES]);
    set_field (out, others, row->n[D_OTHERS]);
    message_tell (out, versions, row->n[D_VERSIONS]);
    message_tell (out, version_bytes, row->n[D_VERSION_BYTES]);
    message_tell (out, markers, row->n[D_MARKERS]);
    message_tell (out, buckets, row->n[D_BUCKETS]);
    out->has_quota_bytes = row->n[D_QUOTA_BYTES] != 0;
    out->quota_bytes = row->n[D_QUOTA_BYTES];
    out->has_quota_files = row->n[D_QUOTA_FILES] != 0;
    out->quota_files = row->n[D_QUOTA_FILES];
}

int quota_dir_usage (view_t *view, uint64_t dir, arena_t *arena, Dfs__Below **out,
                     dfs_error_t *err)
{
    dirstat_t row;
    int rc = dirstat_read (view, dir, &row, err);

    if (rc < 0)
        return rc;
    *out = arena_alloc (arena, sizeof **out);
    if (!*out)
        return refuse (err, DFS_ENOMEM);
    describe_usage (&row, *out);
    return 0;
}

int quota_list (view_t *view, arena_t *scratch, uint64_t dir, arena_t *arena,
                Dfs__Attr *out, dfs_error_t *err)
{
    out->quotas = arena_alloc (arena, QUOTAS_LISTED * sizeof *out->quotas);
    if (!out->quotas)
        return refuse (err, DFS_ENOMEM);
    while (dir && out->n_quotas < QUOTAS_LISTED) {
        dirstat_t row;
        int rc = dirstat_read_with_parent (view, scratch, dir, &row, err);
        if (rc < 0)
            return rc;
        if (row.n[D_QUOTA_BYTES] || row.n[D_QUOTA_FILES]) {
            Dfs__Quota *quota = arena_alloc (arena, sizeof *quota);
            Dfs__Below *below = arena_alloc (arena, sizeof *below);
            if (!quota || !below)
                return refuse (err, DFS_ENOMEM);
            dfs__quota__init (quota);
            describe_usage (&row, below);
            below->bytes += below->version_bytes;
            below->files += below->versions + below->markers;
            quota->inode = dir;
            quota->below = below;
            out->quotas[out->n_quotas++] = quota;
        }
        dir = row.n[D_PARENT];
    }
    return 0;
}

int quota_list_user (view_t *view, uint32_t user, arena_t *arena, Dfs__Attr *out,
                     dfs_error_t *err)
{
    usage_t usage;
    int rc = usage_read (view, user, &usage, err);

    if (rc < 0 || out->n_quotas == QUOTAS_LISTED ||
        (!usage.quota_bytes && !usage.quota_files))
        return rc;
    Dfs__Quota *quota = arena_alloc (arena, sizeof *quota);
    if (!quota)
        return refuse (err, DFS_ENOMEM);
    dfs__quota__init (quota);
    out->quotas[out->n_quotas++] = quota;
    return usage_describe (&usage, arena, &quota->below, err);
}

/* --- warnings about quotas that are nearly used up --- */

/* Returns USED as a percentage of LIMIT, or 0 if that is below 90 or there is no
 * limit. */
static unsigned percent_if_nearly_full (uint64_t limit, uint64_t used)
{
    double part = limit ? (double)used / (double)limit : 0;

    return part < 0.9 ? 0 : part > 99 ? 9900 : (unsigned)(part * 100);
}

/* Formats a warning such as "/photos has used 93 % of its quota of 2.00 TiB". Returns
 * false if neither quota is nearly used up. */
static bool format_warning (const char *name, uint64_t bytes, uint64_t quota_bytes,
                            uint64_t files, uint64_t quota_files,
                            char out[NAMESPACE_QUOTA_TEXT])
{
    unsigned percent = percent_if_nearly_full (quota_bytes, bytes),
             files_percent = percent_if_nearly_full (quota_files, files);
    char size[32];

    if (percent)
        snprintf (out, NAMESPACE_QUOTA_TEXT, "%.200s has used %u %% of its quota of %s",
                  name, percent, units_format_size (size, sizeof size, quota_bytes));
    else if (files_percent)
        snprintf (out, NAMESPACE_QUOTA_TEXT,
                  "%.200s has used %u %% of its quota of %llu files", name,
                  files_percent, (unsigned long long)quota_files);
    return percent || files_percent;
}

static bool format_dir_warning (namespace_t *self, uint32_t asker, uint64_t dir,
                                char out[NAMESPACE_QUOTA_TEXT])
{
    char shown[1100];
    ProtobufCBinaryData path;
    dirstat_t row;

    if (dirstat_read (&self->view, dir, &row, NULL) <= 0 ||
        !(percent_if_nearly_full (row.n[D_QUOTA_BYTES], bytes_of (row.n)) ||
          percent_if_nearly_full (row.n[D_QUOTA_FILES], entries (row.n))))
        return false;
    arena_reset (self->scratch);
    if (access_decide (&self->view, self->scratch, SUBJECT (asker), INSIDE (dir),
                       ACCESS_READ_IN, NULL, NULL) <= 0 ||
        dir_path_get (self, self->leaf, dir, &path, NULL) < 0)
        return false;
    return format_warning (path_escape (path.data, path.len, shown, sizeof shown),
                           bytes_of (row.n), row.n[D_QUOTA_BYTES], entries (row.n),
                           row.n[D_QUOTA_FILES], out);
}

size_t namespace_quotas_used (namespace_t *self, uint32_t asker,
                              char (*out)[NAMESPACE_QUOTA_TEXT], size_t max)
{
    const catalog_t *catalog = &self->catalog;
    uint8_t key[KEY_MAX];
    size_t n = 0, len = 0;
    MDB_val k, v;

    if (!self->counters[C_QUOTAS] || state_begin (self, NULL) < 0)
        return 0;
    for (int i = 0; i < QUOTAS_SCANNED && n < max; i++) {
        if (table_seek (&self->view, T_QUOTA, key, len, &k, &v, NULL) <= 0)
            break;
        uint64_t dir = get_be64 (k.mv_data);
        len = key_id (key, dir + 1);
        arena_reset (self->leaf);
        n += format_dir_warning (self, asker, dir, out[n]);
    }
    for (size_t i = 0; i < catalog->n_users && n < max; i++) {
        const Dfs__User *user = catalog->users[i];
        usage_t usage;
        if ((user->id == asker || principal_is_admin (catalog, asker)) &&
            !user->removed && usage_read (&self->view, user->id, &usage, NULL) == 0)
            n += format_warning (user->name, usage.bytes, usage.quota_bytes,
                                 usage.files, usage.quota_files, out[n]);
    }
    return n;
}
