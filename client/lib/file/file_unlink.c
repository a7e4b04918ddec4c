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
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = call_change (&call, op, on_result, &kept, err);
    call_end (&call);
    if (!kept.known || kept.inode != 0)
        file_mark_kept (dfs, kept.inode);
    return rc;
}

int dfs_at_remove (dfs_t *dfs, dfs_at_t at, bool directory, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRmdir rmdir = DFS__OP_RMDIR__INIT;
    Dfs__OpUnlink unlink = DFS__OP_UNLINK__INIT;
    uint64_t keep[CHECK_KEEP_MAX];

    if (directory) {
        AT_PUT (rmdir, path, at);
        op.op_case = DFS__OP__OP_RMDIR;
        op.rmdir = &rmdir;
        return at_change (dfs, &op, at, NULL, err);
    }
    AT_PUT (unlink, path, at);
    int n = file_inodes_to_keep (dfs, at, keep, err);
    if (n < 0)
        return n;
    unlink.keep = keep;
    unlink.n_keep = (size_t)n;
    op.op_case = DFS__OP__OP_UNLINK;
    op.unlink = &unlink;
    return remove_name (dfs, &op, err);
}

int dfs_at_remove_version (dfs_t *dfs, dfs_at_t at, uint64_t version, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUnlink unlink = DFS__OP_UNLINK__INIT;

    AT_PUT (unlink, path, at);
    unlink.has_expected_version = true;
    unlink.expected_version = version;
    op.op_case = DFS__OP__OP_UNLINK;
    op.unlink = &unlink;
    return at_change (dfs, &op, at, NULL, err);
}

int dfs_at_rename (dfs_t *dfs, dfs_at_t from, dfs_at_t to, bool no_replace,
                   dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRename body = DFS__OP_RENAME__INIT;
    uint64_t keep[CHECK_KEEP_MAX];

    AT_PUT (body, from, from);
    AT_PUT (body, to, to);
    body.has_no_replace = true;
    body.no_replace = no_replace;
    int n = no_replace ? 0 : file_inodes_to_keep (dfs, to, keep, err);
    if (n < 0)
        return n;
    body.keep = keep;
    body.n_keep = (size_t)n;
    op.op_case = DFS__OP__OP_RENAME;
    op.rename = &body;
    return remove_name (dfs, &op, err);
}

int dfs_at_exchange (dfs_t *dfs, dfs_at_t a, dfs_at_t b, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRename body = DFS__OP_RENAME__INIT;

    AT_PUT (body, from, a);
    AT_PUT (body, to, b);
    body.has_exchange = body.exchange = true;
    op.op_case = DFS__OP__OP_RENAME;
    op.rename = &body;
    return at_change (dfs, &op, a, NULL, err);
}
