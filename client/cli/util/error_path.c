/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the path at fault with further lookups after the failure. */
#include "client/cli/util/error_path.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/tool/tool.h"
#include "common/memory.h"

bool error_path_is_target (int code)
{
    return code == DFS_EEXIST || code == DFS_ENOTEMPTY || code == DFS_EISDIR;
}

static bool path_exists (dfs_t *dfs, const char *path)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, NULL);
    dfs_stat_clear (&st);
    return rc == 0;
}

/* PATH is a local path if DFS is NULL. */
static bool is_directory (dfs_t *dfs, const char *path, bool *exists)
{
    struct stat local;
    dfs_stat_t st = {0};
    *exists =
        dfs ? dfs_stat (dfs, path, true, &st, NULL) == 0 : stat (path, &local) == 0;
    bool directory =
        *exists && (dfs ? st.type == DFS_DIRECTORY : S_ISDIR (local.st_mode));
    dfs_stat_clear (&st);
    return directory;
}

/* Truncates PATH to its first ancestor that is missing or is not a directory, and sets
 * ERR accordingly. Returns false if all ancestors are directories. */
static bool find_bad_ancestor (dfs_t *dfs, char *path, dfs_error_t *err)
{
    for (char *end = path; (end = strchr (end + 1, '/'));) {
        bool exists;
        *end = 0;
        if (!is_directory (dfs, path, &exists)) {
            fail (err, exists ? DFS_ENOTDIR : DFS_ENOENT, "%s",
                  exists ? "not a directory" : "no such directory");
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
    if (error_path_is_target (err->code))
        return tool_fail (to, &why);
    if (err->code == DFS_EQUOTA)
        return tool_fail (to, err);
    if ((err->code != DFS_ENOENT && err->code != DFS_ENOTDIR) ||
        (from && !path_exists (dfs, from)))
        return tool_fail (from ? from : to, err);
    char *path = memory_strdup (to);
    if (find_bad_ancestor (dfs, path, &why) || (from && err->code == DFS_ENOTDIR))
        tool_fail (path, &why);
    else
        tool_fail (from ? from : to, err);
    free (path);
    return dfs_error_status (err->code);
}
