/* SPDX-License-Identifier: MPL-2.0 */
/* The brokers decide which grants a user may see and revoke. */
#include "client/cli/access/share_public.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/access/losses.h"
#include "client/cli/util/settings_scan.h"
#include "client/tool/admin/anonymous.h"
#include "client/tool/output.h"
#include "common/units.h"
#include "msgs/auth/names.h"

static void describe_uploads (const dfs_link_terms_t *terms, char *text, size_t cap)
{
    char used[32], most[32];

    units_format_size (used, sizeof used, terms->bytes);
    units_format_size (most, sizeof most, terms->max_bytes);
    snprintf (text, cap, "upload (%s of %s, %" PRIu64 " of %" PRIu64 " files)", used,
              most, terms->files, terms->max_files);
}

static int add_row (const dfs_anonymous_t *grant, void *table, dfs_error_t *err)
{
    const dfs_link_terms_t *terms = grant->terms;
    char *path = tool_shown (grant->path), text[256], end[64] = "", upload[128];
    const char *actions = grant->right == DFS_RIGHT_WRITE ? "list,put,delete"
                          : grant->right == DFS_RIGHT_ADD ? upload
                          : !grant->directory             ? "get"
                          : terms                         ? "list,get"
                          : grant->link                   ? "get one file"
                                                          : "list";

    (void)err;
    if (grant->expires_ns)
        out_time (grant->expires_ns, end, sizeof end);
    describe_uploads (terms ? terms : &(dfs_link_terms_t){0}, upload, sizeof upload);
    snprintf (text, sizeof text, "%s%s%s%s%s", actions,
              terms && terms->has_password ? " with password" : "",
              *end ? " until " : "", end, grant->suspended ? " (suspended)" : "");
    table_row (table, grant->link ? grant->link : "(public ACL)", text, path, grant->by,
               "-", NULL);
    free (path);
    return 0;
}

static int add_json (const dfs_anonymous_t *grant, void *arg, dfs_error_t *err)
{
    json_t **rows = arg;

    return anonymous_to_json (grant, *rows = *rows ? *rows : json_array (), err);
}

int share_public_show (dfs_t *dfs, const char *path, enum dfs_scope scope,
                       table_t *table, json_t **rows, dfs_error_t *err)
{
    const int rc = table ? dfs_anonymous_list (dfs, path, scope, add_row, table, err)
                         : dfs_anonymous_list (dfs, path, scope, add_json, rows, err);

    if (rc == DFS_EVERSION && scope != DFS_SCOPE_PATH)
        tool_error (path, "warning: %s", err->text);
    if (rc > 0 && scope == DFS_SCOPE_ENTRIES)
        tool_error (path, "warning: this directory is large, so only --all finds all "
                          "its public ACLs");
    return rc > 0 || rc == DFS_EVERSION ? 0 : rc;
}

int share_public_is_by (dfs_t *dfs, const char *path, const char *name,
                        dfs_error_t *err)
{
    dfs_public_t policy;
    int rc = dfs_public_get (dfs, path, &policy, err);

    if (rc == 0)
        rc = policy.by && strcmp (policy.by, name) == 0;
    dfs_public_clear (&policy);
    return rc;
}

int share_public_revoke (dfs_t *dfs, const char *path, bool recursive, bool dry_run,
                         dfs_error_t *err)
{
    anonymous_removal_t self = {.dfs = dfs,
                                .preview = dry_run ? losses_of_public : NULL};
    const int rc = recursive ? settings_scan (dfs, path, SETTING_SHARES,
                                              anonymous_remove_policy, &self, err)
                             : anonymous_remove_policy (dfs, path, &self, err);

    return rc < 0 ? rc
                  : anonymous_remove (&self, path,
                                      recursive ? DFS_SCOPE_TREE : DFS_SCOPE_PATH, err);
}

int share_public_revoke_links (dfs_t *dfs, char **names, bool dry_run, dfs_error_t *err)
{
    char **kept = names;
    int rc = 0;

    for (; rc == 0 && *names; names++) {
        anonymous_removal_t self = {dfs, *names, dry_run ? losses_of_public : NULL, 0};

        if (names_is_download_link (*names))
            rc = anonymous_remove (&self, "/", DFS_SCOPE_LINKS, err);
        else
            *kept++ = *names;
    }
    *kept = NULL;
    return rc;
}

typedef struct links_args {
    const char *who;
    uint64_t lifetime_ns;
    bool forbid;
} links_args_t;

const tool_option_t admin_links_options[] = {
    {0, "allow", "WHO", "allow only the links of this user or group, or of 'everyone'",
     TOOL_TEXT (links_args_t, who), .once = true},
    {0, "forbid", NULL, "revoke all links, and refuse new ones",
     TOOL_FLAG (links_args_t, forbid)},
    {0, "max-lifetime", "DURATION",
     "end each link at most this long after its creation",
     TOOL_DURATION (links_args_t, lifetime_ns, SEC, 365ULL * 24 * 3600 * SEC)},
    {0},
};

int admin_links (tool_call_t *call)
{
    const links_args_t *args = TOOL_ARGS (call, links_args_t);
    dfs_link_limits_t limits = {.lifetime_ns = args->lifetime_ns,
                                .forbidden = args->forbid};
    const bool changes = args->who || args->forbid || args->lifetime_ns;
    dfs_error_t err = {0};
    char text[64];

    if (args->who && (args->forbid || !*args->who))
        tool_usage ("--allow needs a name, and cannot be combined with --forbid");
    snprintf (limits.who, sizeof limits.who, "%s", args->who ? args->who : "");
    if (dfs_link_limits (tool_cluster (call), changes ? &limits : NULL, &limits, &err) <
        0)
        return tool_fail (NULL, &err);
    if (tool_common.json)
        out_json (
            json_pack ("{s:s?, s:o}", "allowed", limits.forbidden ? NULL : limits.who,
                       "max_lifetime_seconds", out_number (limits.lifetime_ns / SEC)));
    else if (limits.forbidden)
        tool_say ("download links are forbidden\n");
    else
        tool_say ("%s may create download links that last for at most %s\n", limits.who,
                  units_format_duration (text, sizeof text, limits.lifetime_ns));
    return 0;
}
