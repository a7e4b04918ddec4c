/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/transfer/change.h"
#include "client/cli/transfer/modes.h"
#include "client/tool/tool.h"

enum kind { CHANGE_MKDIR, CHANGE_ATTRIBUTES, CHANGE_SYMLINK };

typedef struct change {
    enum kind kind;
    int *status;
    char *path;
    char *other; /* target of a symlink */
    uint32_t mode;
    uint64_t mtime_ns;
    bool replace;
} change_t;

static int set_directory (dfs_t *dfs, const change_t *c, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    uint32_t mode = c->mode;

    if (mode != UINT32_MAX) {
        int rc = dfs_stat (dfs, c->path, false, &st, err);
        if (rc < 0 && rc != DFS_EPERM)
            return rc;
        mode = modes_for_directory (mode, st.mode);
        dfs_stat_clear (&st);
    }
    return dfs_setattr (dfs, c->path, mode, c->mtime_ns, err);
}

static int change_run (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    change_t *c = arg;
    int rc;

    switch (c->kind) {
    case CHANGE_MKDIR:
        return dfs_mkdir (dfs, c->path, c->mode, true, err);
    case CHANGE_ATTRIBUTES:
        return set_directory (dfs, c, err);
    case CHANGE_SYMLINK:
        break;
    }
    rc = dfs_symlink (dfs, c->other, c->path, c->replace, err);
    if (rc == 0 && c->mtime_ns != UINT64_MAX)
        rc = dfs_setattr (dfs, c->path, UINT32_MAX, c->mtime_ns, err);
    return rc;
}

static void change_done (void *arg, int code, const dfs_error_t *err)
{
    change_t *c = arg;

    if (code < 0)
        tool_worst (c->status, tool_fail (c->path, err));
    free (c->path);
    free (c->other);
    free (c);
}

static void add (dfs_t *dfs, const change_t *what, const char *path, const char *other)
{
    change_t *c = malloc (sizeof *c);
    assert (c);
    *c = *what;
    c->path = strdup (path);
    c->other = other ? strdup (other) : NULL;
    assert (c->path && (c->other || !other));
    tool_start (dfs, change_run, c, change_done);
}

void change_mkdir (dfs_t *dfs, int *status, const char *path, uint32_t mode)
{
    change_t c = {.kind = CHANGE_MKDIR, .status = status, .mode = mode};
    add (dfs, &c, path, NULL);
}

void change_attributes (dfs_t *dfs, int *status, const char *path, uint32_t mode,
                        uint64_t mtime_ns)
{
    change_t c = {.kind = CHANGE_ATTRIBUTES,
                  .status = status,
                  .mode = mode,
                  .mtime_ns = mtime_ns};
    add (dfs, &c, path, NULL);
}

void change_symlink (dfs_t *dfs, int *status, const char *target, const char *path,
                     uint64_t mtime_ns, bool replace)
{
    change_t c = {.kind = CHANGE_SYMLINK,
                  .status = status,
                  .mtime_ns = mtime_ns,
                  .replace = replace};
    add (dfs, &c, path, target);
}
