/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `usage`, which has a row of four numbers for each user. */
#include "broker/namespace/records/usage.h"

#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "msgs/features.h"

enum { FIELDS = 4 };

uint32_t usage_owner (const Dfs__RecInode *rec)
{
    return rec->has_born_ns && (rec->type == DFS__FILE_TYPE__FILE_REGULAR ||
                                rec->type == DFS__FILE_TYPE__FILE_SPECIAL)
               ? inode_owner (rec)
               : 0;
}

int usage_read (view_t *view, uint32_t user, usage_t *out, dfs_error_t *err)
{
    uint8_t key[4];
    const uint8_t *p;
    const void *value;
    size_t len;

    put32 (key, user);
    int rc = table_fetch (view, T_USAGE, key, sizeof key, &value, &len, err);
    *out = (usage_t){0};
    if (rc <= 0)
        return rc;
    if (len != 8 * (size_t)FIELDS)
        return broken (view, err, DFS_EDAMAGED,
                       "the usage record of a user is malformed", user);
    p = value;
    *out =
        (usage_t){get_be64 (p), get_be64 (p + 8), get_be64 (p + 16), get_be64 (p + 24)};
    return 0;
}

static bool has_quota (const usage_t *usage)
{
    return usage->quota_bytes || usage->quota_files;
}

static int write_row (op_t *op, uint32_t user, const usage_t *usage, dfs_error_t *err)
{
    uint8_t key[4], value[8 * (size_t)FIELDS], *p = value;
    unsigned records = op->records;

    put32 (key, user);
    p = put64 (put64 (p, usage->bytes), usage->files);
    put64 (put64 (p, usage->quota_bytes), usage->quota_files);
    int rc =
        table_store (op, T_USAGE, key, sizeof key, value, sizeof value, PUT_ANY, err);
    op->records = records; /* this row does not count toward the entry's limit */
    return rc;
}

static int adjust (op_t *op, uint32_t user, uint64_t bytes, uint64_t files,
                   dfs_error_t *err)
{
    usage_t usage;

    if (!user || (!bytes && !files) || namespace_level (op->ns) < FEATURE_TOTALS)
        return 0;
    int rc = usage_read (op->view, user, &usage, err);
    usage.bytes += bytes;
    usage.files += files;
    return rc < 0 ? rc : write_row (op, user, &usage, err);
}

int usage_change (op_t *op, const Dfs__RecInode *old, const Dfs__RecInode *new,
                  dfs_error_t *err)
{
    uint32_t from = old ? usage_owner (old) : 0, to = new ? usage_owner (new) : 0;

    if (from && from == to)
        return adjust (op, to, new->size - old->size, 0, err);
    int rc = from ? adjust (op, from, 0 - old->size, -1ULL, err) : 0;
    return rc < 0 || !to ? rc : adjust (op, to, new->size, 1, err);
}

int usage_set_quota (op_t *op, const Dfs__OpQuotaSet *request, dfs_error_t *err)
{
    const Dfs__User *user = principal_find (&op->ns->catalog, request->who);
    usage_t usage;

    if (!user || user->group || user->owner)
        return fail_reason (err, DFS_ENOENT, REASON_NO_USER_NAMED, request->who);
    int rc = usage_read (op->view, user->id, &usage, err);
    if (rc < 0)
        return rc;
    bool had_quota = has_quota (&usage);
    if (request->has_bytes)
        usage.quota_bytes = request->bytes;
    if (request->has_files)
        usage.quota_files = request->files;
    op->ns->counters[C_QUOTAS] += (uint64_t)has_quota (&usage) - (uint64_t)had_quota;
    return write_row (op, user->id, &usage, err);
}

int usage_describe (const usage_t *usage, arena_t *arena, Dfs__Below **out,
                    dfs_error_t *err)
{
    Dfs__Below *below = *out = arena_alloc (arena, sizeof *below);

    if (!below)
        return refuse (err, DFS_ENOMEM);
    dfs__below__init (below);
    set_field (below, bytes, usage->bytes);
    set_field (below, files, usage->files);
    below->has_quota_bytes = usage->quota_bytes != 0;
    below->quota_bytes = usage->quota_bytes;
    below->has_quota_files = usage->quota_files != 0;
    below->quota_files = usage->quota_files;
    return 0;
}
