/* SPDX-License-Identifier: MPL-2.0 */
/* Removes and renames by inode. The request lists the files that this handle has open,
 * so that a file that loses its last name stays readable until it is closed. Any thread
 * may call these functions. */
#include "client/lib/file/file.h"
#include "client/lib/session/at.h"

typedef struct kept {
    uint64_t inode; /* 0 if no file was kept */
    bool known;
} kept_t;

static void on_result (void *arg, const Dfs__OpResult *result)
{
    *(kept_t *)arg = (kept_t){result->kept, true};
}

/* Works like at_change, for an operation that removes a name of a file that may be open
 * in this handle. */
static int remove_name (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err)
{
    kept_t kept = {.known = false};
    int rc = at_check (dfs, err);

    if (rc < 0)
        return rc;
    rc = client_change_with (dfs, op, on_result, &kept, NULL, err);
    if (!kept.known || kept.inode != 0)
        file_mark_kept (dfs, kept.inode);
    return rc;
}

int dfs_at_remove (dfs_t *dfs, dfs_at_t at, bool directory, dfs_error_t *err)
{
    uint64_t keep[CHECK_KEEP_MAX];

    if (directory)
        return at_change (dfs, OP (rmdir, AT (path, at)), err);
    const int n = file_inodes_to_keep (dfs, at, keep, err);
    if (n < 0)
        return n;
    return remove_name (
        dfs, OP (unlink, AT (path, at), .keep = keep, .n_keep = (size_t)n), err);
}

int dfs_at_remove_version (dfs_t *dfs, dfs_at_t at, uint64_t version, dfs_error_t *err)
{
    return at_change (dfs, OP (unlink, AT (path, at), WITH (expected_version, version)),
                      err);
}

int dfs_at_rename (dfs_t *dfs, dfs_at_t from, dfs_at_t to, bool no_replace,
                   dfs_error_t *err)
{
    uint64_t keep[CHECK_KEEP_MAX];
    const int n = no_replace ? 0 : file_inodes_to_keep (dfs, to, keep, err);

    if (n < 0)
        return n;
    return remove_name (dfs,
                        OP (rename, AT (from, from), AT (to, to),
                            WITH (no_replace, no_replace), .keep = keep,
                            .n_keep = (size_t)n),
                        err);
}

int dfs_at_exchange (dfs_t *dfs, dfs_at_t a, dfs_at_t b, dfs_error_t *err)
{
    return at_change (dfs, OP (rename, AT (from, a), AT (to, b), WITH (exchange, true)),
                      err);
}
