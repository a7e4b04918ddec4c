/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/tree/tree.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"
#include "msgs/path.h"

#define LINKS_MAX 40 /* as the kernel follows */

/* Returns the type of the root's entry whose name is the first component of OPERAND. */
static enum dfs_type top_type (const char *operand)
{
    static char asked[NAME_MAX_LEN + 2];
    static enum dfs_type type;
    char path[sizeof asked];
    dfs_error_t err = {0};
    dfs_stat_t st = {0};

    snprintf (path, sizeof path, "/%.*s", (int)strcspn (operand, "/"), operand);
    if (strcmp (asked, path) == 0)
        return type;
    strcpy (asked, path); /* the fallback to a mirror resolves the operands again */
    dfs_t *dfs = tool_open_now ();
    int rc = dfs_stat (dfs, path, true, &st, &err);
    if (rc == DFS_EUNAVAIL || rc == DFS_ETIMEOUT)
        exit (tool_fail (NULL, &err));
    type = rc == 0 ? st.type : DFS_NONE;
    dfs_stat_clear (&st);
    dfs_close (&dfs);
    return type;
}

size_t path_prefix_length (const char *operand)
{
    return strncmp (operand, "dfs:///", 7) == 0  ? 6
           : strncmp (operand, "dfs://", 6) == 0 ? 5
                                                 : strncmp (operand, ":/", 2) == 0;
}

/* Returns true if OPERAND begins with the name of a remote cluster and a colon. */
static bool names_remote_cluster (const char *operand)
{
    dfs_error_t err = {0};
    char *name = memory_strndup (operand, strcspn (operand, ":/"));
    char *config = *name && operand[strlen (name)] == ':'
                       ? cluster_find (tool_common.config, &err)
                       : NULL;
    char *known = config ? cluster_known (config, name) : NULL;
    const bool exists = known && access (known, F_OK) == 0;

    free (known);
    free (config);
    free (name);
    return exists;
}

const char *path_without_colon (const char *operand)
{
    const size_t len =
        names_remote_cluster (operand) ? 0 : path_prefix_length (operand);

    return len && top_type (operand) != DFS_DIRECTORY ? operand + len : operand;
}

static bool is_url (const char *operand)
{
    const size_t len = strcspn (operand, ":/");

    return len > 0 && strncmp (operand + len, "://", 3) == 0;
}

char *path_remote (const char *operand)
{
    dfs_error_t err = {0};
    operand = path_without_colon (operand);
    char *given = path_join (*operand == '/' ? "" : "/", operand);
    char *out = malloc (PATH_MAX_LEN + 1);
    assert (out);
    const char *from = *operand == '/' ? operand : given;
    if (*operand == 0)
        fail (&err, DFS_EINVAL, "empty path");
    else if (is_url (operand) && top_type (operand) != DFS_DIRECTORY)
        fail (&err, DFS_EINVAL,
              "this is a URL: name a path in the cluster, such as /a");
    else if (names_remote_cluster (operand) && top_type (operand) == DFS_NONE)
        fail (&err, DFS_EINVAL,
              "this names another cluster: use 'cp' or 'sync' with CLUSTER:/PATH, or "
              "begin a path in this cluster with a slash");
    if (err.code < 0 || path_normalise (from, strlen (from), out, &err) < 0) {
        const int status = tool_fail (operand, &err);
        if (*operand == '.')
            tool_error (operand, "note: this operand is a path in the cluster; 'get' "
                                 "downloads to a local path, and 'put' uploads one");
        exit (status);
    }
    if (*operand == ':' && operand[1] && operand[1] != '/' && !tool_common.quiet)
        tool_error (operand,
                    "warning: the colon is part of this name; for the path "
                    "without it, write /%s",
                    operand + 1);
    free (given);
    return out;
}

char **path_remotes (char *const *operands, int n)
{
    char **paths = memory_zalloc (((size_t)n + 1) * sizeof *paths);
    for (int i = 0; i < n; i++)
        paths[i] = path_remote (operands[i]);
    return paths;
}

void path_free (char **paths, int n)
{
    for (int i = 0; i < n; i++)
        free (paths[i]);
    free (paths);
}

char *path_source (const char *operand, const char **name)
{
    size_t len = strlen (operand);
    while (len && operand[len - 1] == '/')
        len--;
    bool content =
        len && operand[len - 1] == '.' && (len == 1 || operand[len - 2] == '/');
    char *dir = content ? strndup (operand, len - 1) : strdup (operand);
    assert (dir);
    char *path = path_remote (content && !*dir ? "/" : dir);
    free (dir);
    *name = content ? path + strlen (path) : path_last (path);
    return path;
}

bool path_means_directory (const char *operand)
{
    size_t len = strlen (operand);
    return len > 0 && operand[len - 1] == '/';
}

int path_check (dfs_t *dfs, const char *operand, const char *path, bool follow,
                dfs_error_t *err)
{
    dfs_stat_t st = {0};
    if (!path_means_directory (operand) || strcmp (path, "/") == 0)
        return 0;
    int rc = dfs_stat (dfs, path, follow, &st, err);
    if (rc == 0 && st.type != DFS_DIRECTORY)
        rc = fail (err, DFS_ENOTDIR, "%s: not a directory", path);
    dfs_stat_clear (&st);
    return rc;
}

char *path_join (const char *dir, const char *name)
{
    return tree_join (*dir || !*name ? dir : "/", name);
}

const char *path_last (const char *path)
{
    const char *slash = strrchr (path, '/');
    return slash ? slash + 1 : path;
}

char *path_above (const char *path)
{
    size_t len = (size_t)(path_last (path) - path);
    char *above = strndup (path, len > 1 ? len - 1 : 1);
    assert (above);
    return above;
}

int path_make_parents (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    char *above = path_above (path);
    dfs_stat_t st = {0};
    int rc = 0;
    if (dfs_stat (dfs, above, true, &st, NULL) == DFS_ENOENT)
        rc = path_make (dfs, above, DFS_MODE_UMASK (0777, io_umask ()) | 0300, err);
    dfs_stat_clear (&st);
    free (above);
    return rc;
}

int path_make (dfs_t *dfs, const char *path, uint32_t mode, dfs_error_t *err)
{
    const int rc = path_make_parents (dfs, path, err);

    return rc < 0 ? rc : dfs_mkdir (dfs, path, mode, true, err);
}

char *path_local_name (const char *operand)
{
    size_t len = strlen (operand);
    while (len && operand[len - 1] == '/')
        len--;
    size_t from = len;
    while (from && operand[from - 1] != '/')
        from--;
    char *name = strndup (operand + from, len - from);
    assert (name);
    if (strcmp (name, ".") == 0 || strcmp (name, "..") == 0)
        *name = 0;
    return name;
}

static int refuse_target (const char *operand, bool exists, bool many, dfs_error_t *err)
{
    return exists
               ? fail (
                     err, DFS_ENOTDIR, "%s: not a directory%s", operand,
                     many
                         ? "; with several sources, the destination must be a directory"
                         : "")
               : fail (err, DFS_ENOENT, "%s: no such directory", operand);
}

int target_remote (dfs_t *dfs, const char *operand, bool many, target_t *target,
                   dfs_error_t *err)
{
    memset (target, 0, sizeof *target);
    target->path = path_remote (operand);
    bool needed = many || path_means_directory (operand);
    if (strcmp (target->path, "/") == 0) {
        target->exists = target->into = true;
        return 0;
    }
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, target->path, true, &st, err);
    if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR)
        return rc;
    if (rc == 0) {
        target->exists = true;
        target->into = st.type == DFS_DIRECTORY;
        dfs_stat_clear (&st);
    }
    if (needed && !target->into)
        return refuse_target (operand, target->exists, many, err);
    return 0;
}

int target_local (const char *operand, bool many, target_t *target, dfs_error_t *err)
{
    struct stat st;
    memset (target, 0, sizeof *target);
    target->path = strdup (operand);
    assert (target->path);
    if (stat (operand, &st) == 0) {
        target->exists = true;
        target->into = S_ISDIR (st.st_mode);
    } else if (errno == ENOTDIR && path_means_directory (operand))
        target->exists = true; /* what is named there, or on the way, is none */
    else if (errno != ENOENT && errno != ENOTDIR)
        return fail_errno (err, "%s", operand);
    if ((many || path_means_directory (operand)) && !target->into)
        return refuse_target (operand, target->exists, many, err);
    return 0;
}

char *path_real (const char *path, bool follow)
{
    char target[PATH_MAX], *at = strdup (path);
    ssize_t n;
    assert (at);
    /* What a link names may not be there yet, so realpath (3) only knows its directory.
     */
    for (int i = 0;
         follow && i < LINKS_MAX && (n = readlink (at, target, sizeof target - 1)) > 0;
         i++) {
        target[n] = 0;
        char *dir = strndup (at, (size_t)(path_last (at) - at));
        assert (dir);
        free (at);
        at = path_join (*target == '/' ? "" : dir, target);
        free (dir);
    }
    char *dir = strndup (at, (size_t)(path_last (at) - at));
    assert (dir);
    char *real = realpath (*dir ? dir : ".", NULL);
    if (!real && strlen (dir) > 1) { /* the directory may be created later */
        dir[strlen (dir) - 1] = 0;
        real = path_real (dir, false);
    }
    if (real) {
        char *whole = path_join (real, path_last (at));
        free (at);
        at = whole;
    }
    free (real);
    free (dir);
    return at;
}

int path_by_name (const void *a, const void *b)
{
    return strcmp (path_last (*(char *const *)a), path_last (*(char *const *)b));
}

char *target_for (const target_t *target, const char *name)
{
    return path_join (target->path, target->into ? name : "");
}

void target_clear (target_t *target)
{
    free (target->path);
    target->path = NULL;
}
