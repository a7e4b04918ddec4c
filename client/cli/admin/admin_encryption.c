/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin encryption", on the main thread. */
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/verbs.h"
#include "client/lib/dfs_encryption.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"

static int shred (dfs_t *dfs, const char *path, bool force)
{
    dfs_error_t err = {0};

    if (!force) {
        tool_error (path,
                    "shredding permanently destroys the key of this directory, its "
                    "files, their history and their snapshots: add --force to do it");
        return TOOL_EXIT_USAGE;
    }
    if (dfs_shred (dfs, path, &err) < 0)
        return tool_fail (path, &err);
    if (tool_common.json)
        out_json (json_pack ("{s:o, s:b}", "path", out_text (path), "shredded", 1));
    char *shown = tool_shown (path);
    tool_say (
        "shredded %s\n"
        "Metadata backups and the brokers' disks may still hold a managed key in its "
        "wrapped form.\nThe erasure is complete after 'dfs-client admin encryption "
        "rotate --recovery', once the\nold master key and the old recovery key are "
        "destroyed.\n",
        shown);
    free (shown);
    return 0;
}

int admin_encryption (char **operands, int n, bool force)
{
    char *path = path_remote (operands[n - 1]);
    dfs_t *dfs = tool_open ();
    int status = shred (dfs, path, force);

    dfs_close (&dfs);
    free (path);
    return status;
}
