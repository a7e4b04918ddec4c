/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/transfer/descend.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/paths.h"
#include "common/error.h"

static void remember (char **place, const char *rel)
{
    free (*place);
    *place = strdup (rel);
    assert (*place);
}

static int look (dfs_t *dfs, const char *path, bool named, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, named, &st, err);
    if (rc == 0 && st.type == DFS_SYMLINK)
        rc = fail (err, DFS_ENOTDIR, PATH_IS_SYMLINK);
    else if (rc == 0 && st.type != DFS_DIRECTORY)
        rc = fail (err, DFS_ENOTDIR, "not a directory");
    dfs_stat_clear (&st);
    return rc;
}

enum descent descend (descend_t *self, dfs_t *dfs, const char *rel, const char *path,
                      bool named, dfs_error_t *err)
{
    if (self->fresh && path_is_within (rel, self->fresh))
        return DESCENT_FRESH;
    int rc = look (dfs, path, named, err);
    if (rc == 0)
        return DESCENT_THERE;
    remember (rc == DFS_ENOENT ? &self->fresh : &self->refused, rel);
    return rc == DFS_ENOENT ? DESCENT_FRESH : DESCENT_REFUSED;
}

void descend_refuse (descend_t *self, const char *rel)
{
    remember (&self->refused, rel);
}

bool descend_skips (const descend_t *self, const char *rel)
{
    return self->refused && path_is_within (rel, self->refused);
}

void descend_clear (descend_t *self)
{
    free (self->fresh);
    free (self->refused);
    *self = (descend_t){0};
}
