/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the path at fault with further lookups after the failure. */
#include "client/cli/util/error_path.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/tool/tool.h"
#include "common/memory.h"

int path_is_directory (dfs_t *dfs, const char *path, bool follow, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    struct stat local;

    if (!dfs)
        return (follow ? stat : lstat) (path, &local) < 0 ? fail_errno (err, "%s", path)
                                                          : S_ISDIR (local.st_mode);
    int rc = dfs_stat (dfs, path, follow, &st, err);
    if (rc == 0)
        rc = st.type == DFS_DIRECTORY;
    dfs_stat_clear (&st);
    return rc;
}

/* Truncates PATH to its first ancestor that is missing or is not a directory, and sets
 * ERR accordingly. Returns false if all ancestors are directories. */
static bool find_bad_ancestor (dfs_t *dfs, char *path, dfs_error_t *err)
{
    for (char *end = path; (end = strchr (end + 1, '/'));) {
        *end = 0;
        const int rc = path_is_directory (dfs, path, true, NULL);
        if (rc <= 0) {
            fail (err, rc == 0 ? DFS_ENOTDIR : DFS_ENOENT, "%s",
                  rc == 0 ? "not a directory" : "no such directory");
            return true;
        }
        *end = '/';
    }
    return false;
}

int error_path_report (dfs_t *dfs, const char *from, const char *to,
                       const dfs_error_t *err)
{
    dfs_error_t why = {.code = err->code};
    if (err->code == DFS_EEXIST || err->code == DFS_ENOTEMPTY ||
        err->code == DFS_EISDIR)
        return tool_fail (to, &why);
    if (err->code == DFS_EQUOTA)
        return tool_fail (to, err);
    if ((err->code != DFS_ENOENT && err->code != DFS_ENOTDIR) ||
        (from && path_is_directory (dfs, from, false, NULL) < 0))
        return tool_fail (from ? from : to, err);
    char *path = memory_strdup (to);
    if (find_bad_ancestor (dfs, path, &why) || (from && err->code == DFS_ENOTDIR))
        tool_fail (path, &why);
    else
        tool_fail (from ? from : to, err);
    free (path);
    return dfs_error_status (err->code);
}
