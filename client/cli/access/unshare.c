/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "unshare", which revokes permissions on a directory tree. The command runs
 * on the main thread. */
#include <stdlib.h>

#include "client/cli/access/losses.h"
#include "client/cli/access/share_deleted.h"
#include "client/cli/access/share_modes.h"
#include "client/cli/access/share_public.h"
#include "client/cli/util/preview.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/tool/paths.h"
#include "client/lib/internal.h"
#include "msgs/features.h"

static int revoke_all (dfs_t *dfs, const char *path, char **names, bool inherit,
                       dfs_error_t *err)
{
    int rc = 0;

    /* A mistyped name must not leave a private directory open. */
    for (char **name = names; inherit && rc == 0 && *name; name++)
        rc = dfs_rights (dfs, path, *name, &(dfs_rights_t){0}, NULL, NULL, err);
    if (inherit && rc == 0)
        rc = dfs_share_private (dfs, path, false, err);
    for (char **name = names; rc == 0 && *name; name++)
        rc = dfs_share (dfs, path, *name, DFS_RIGHT_NONE, err);
    for (char **name = names; rc == 0 && *name; name++)
        share_warn_of_higher (dfs, path, *name, DFS_RIGHT_NONE);
    return rc;
}

typedef struct unshare_args {
    bool inherit, anonymous, recursive, modes, dry_run;
} unshare_args_t;

const tool_option_t unshare_options[] = {
    {0, "private", NULL, "make PATH inherit permissions from its parents again",
     TOOL_FLAG (unshare_args_t, inherit)},
    {0, "enforce-modes", NULL, "stop enforcing modes and ACLs below PATH",
     TOOL_FLAG (unshare_args_t, modes)},
    {0, "anonymous", NULL,
     "remove the bucket policy, public ACL and download links of PATH",
     TOOL_FLAG (unshare_args_t, anonymous)},
    {'r', "recursive", NULL, "apply --anonymous to everything below PATH too",
     TOOL_FLAG (unshare_args_t, recursive)},
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (unshare_args_t, dry_run)},
    {0},
};

/* Revokes the shares of the directory PATH, and of the deleted ones that had this path.
 */
static int revoke_path (dfs_t *dfs, const char *path, char **names,
                        const unshare_args_t *args, dfs_error_t *err)
{
    dfs_error_t why = {0};
    const int rc = args->dry_run
                       ? losses_of_unshare (dfs, path, names, args->inherit, err)
                       : revoke_all (dfs, path, names, args->inherit, err);

    if (!*names || (rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR && rc != DFS_EROFS))
        return rc;
    if (rc == 0)
        share_warn_of_subdirectories (dfs, path, names);
    const int found = share_deleted_revoke (dfs, path, names, args->dry_run, &why);
    if (found < 0)
        return fail_from (err, found, &why);
    /* The directory of a mirror exists, and keeps its shares. */
    return found && rc != DFS_EROFS && !args->inherit &&
                   client_has_level (dfs, FEATURE_DELETED_SHARES)
               ? 0
               : rc;
}

int verb_unshare (tool_call_t *call)
{
    dfs_error_t err = {0};
    const unshare_args_t *args = TOOL_ARGS (call, unshare_args_t);

    tool_operands (call, args->inherit || args->anonymous || args->modes ? 1 : 2,
                   INT32_MAX);
    if (args->recursive && !args->anonymous)
        tool_usage ("--recursive needs --anonymous");
    char *path = path_remote (call->operands[0]), **names = call->operands + 1;
    dfs_t *dfs = tool_open ();
    int rc = share_public_revoke_links (dfs, names, args->dry_run, &err);
    if (rc == 0 && args->anonymous)
        rc = share_public_revoke (dfs, path, args->recursive, args->dry_run, &err);
    if (rc == 0 && (*names || args->inherit))
        rc = revoke_path (dfs, path, names, args, &err);
    if (rc == 0 && args->modes)
        rc = share_stop_enforcing (dfs, path, args->dry_run, &err);
    if (args->dry_run)
        losses_end ();
    int status = rc < 0 ? tool_fail (path, &err) : 0;
    dfs_close (&dfs);
    free (path);
    return status;
}
