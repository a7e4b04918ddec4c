/* SPDX-License-Identifier: MPL-2.0 */
/* Shows and sets the quotas of directories and users. A limit of 0 means no limit. */
#include "client/cli/access/quota.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/util/settings_scan.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/memory.h"
#include "common/units.h"

#define UNCHANGED UINT64_MAX /* keeps the current limit */

typedef struct show {
    table_t *table;
    out_array_t *json;
} show_t;

static uint64_t entries (const dfs_usage_t *usage)
{
    return usage->files + usage->directories + usage->others;
}

static uint64_t left (uint64_t limit, uint64_t used)
{
    return limit > used ? limit - used : 0;
}

static void show_json (const char *path, const dfs_usage_t *usage, out_array_t *json)
{
    json_t *o = json_object ();
    uint64_t bytes = usage->quota_bytes, files = usage->quota_files;

    json_object_set_new (o, "path", out_text (path));
    json_object_set_new (o, "quota_bytes", bytes ? out_number (bytes) : json_null ());
    json_object_set_new (o, "bytes", out_number (usage->bytes));
    json_object_set_new (o, "bytes_free",
                         bytes ? out_number (left (bytes, usage->bytes))
                               : json_null ());
    json_object_set_new (o, "quota_files", files ? out_number (files) : json_null ());
    json_object_set_new (o, "files", out_number (entries (usage)));
    out_array_add (json, o);
}

static int show_one (const dfs_quota_t *quota, void *arg)
{
    show_t *show = arg;
    const dfs_usage_t *usage = &quota->usage;
    /* Programs match the last value in the JSON output, so it must not be reworded. */
    const char *path = quota->path    ? quota->path
                       : quota->inode ? "?" /* reached through a symlink */
                                      : "(what is yours)";
    char a[32], b[32], c[32];

    if (show->json) {
        show_json (path, usage, show->json);
        return 0;
    }
    if (!show->table) {
        show->table = table_new ("rrrrrl", stdout);
        table_row (show->table, "QUOTA", "USED", "FREE", "FILES", "MAX FILES",
                   "APPLIES TO", NULL);
    }
    uint64_t bytes = usage->quota_bytes;
    table_row (show->table, bytes ? units_format_size (a, sizeof a, bytes) : "-",
               units_format_size (b, sizeof b, usage->bytes),
               bytes ? units_format_size (c, sizeof c, left (bytes, usage->bytes))
                     : "-",
               NULL);
    table_add (show->table, "%" PRIu64, entries (usage));
    if (usage->quota_files)
        table_add (show->table, "%" PRIu64, usage->quota_files);
    else
        table_add (show->table, "-");
    char *shown = tool_shown (quota->path || quota->inode ? path : "(your files)");
    table_add (show->table, "%s", shown);
    free (shown);
    return 0;
}

static int show (dfs_t *dfs, const char *path)
{
    out_array_t json = {0};
    show_t all = {.json = tool_common.json ? &json : NULL};
    dfs_error_t err = {0};
    int rc = dfs_quotas (dfs, (dfs_at_t){0, path}, show_one, &all, &err);
    char *shown = tool_shown (path);

    if (all.json && rc == 0)
        out_array_end (&json);
    else if (rc == 0 && !all.table)
        tool_say ("no quota applies to %s\n", shown);
    free (shown);
    table_destroy (&all.table);
    return rc < 0 ? tool_fail (path, &err) : 0;
}

static int set (dfs_t *dfs, const char *path, uint64_t bytes, uint64_t files)
{
    dfs_at_t at = {0, path};
    dfs_usage_t usage;
    dfs_error_t err = {0};
    char text[32];

    if (dfs_quota_set (dfs, at, bytes, files, &err) < 0)
        return tool_fail (path, &err);
    if (dfs_usage (dfs, at, &usage, NULL) == 0 && usage.quota_bytes &&
        usage.bytes > usage.quota_bytes) {
        char *shown = tool_shown (path);
        tool_say ("%s already uses %s, which exceeds the quota; existing files are "
                  "kept, but no data can be added\n",
                  shown, units_format_size (text, sizeof text, usage.bytes));
        free (shown);
    }
    return 0;
}

/* --- user quotas --- */

typedef struct owner {
    const char *name;
    show_t *show;
    bool found;
} owner_t;

static int show_user (const dfs_user_t *user, void *arg)
{
    owner_t *owner = arg;
    dfs_quota_t quota = {.path = user->name, .usage = user->usage};

    if (strcmp (user->name, owner->name) != 0 || user->removed || user->group)
        return 0;
    owner->found = true;
    return show_one (&quota, owner->show);
}

static int run_owner (dfs_t *dfs, const char *typed, uint64_t bytes, uint64_t files)
{
    out_array_t json = {0};
    show_t all = {.json = tool_common.json ? &json : NULL};
    char *name = memory_strdup (typed);
    owner_t owner = {.name = name, .show = &all};
    dfs_error_t err = {0};
    int rc;

    if (bytes != UNCHANGED || files != UNCHANGED)
        rc = dfs_user_quota (dfs, name, bytes, files, &err);
    else if ((rc = user_names_respell (dfs, name, MATCH_EXTERNAL, &err)) == 0) {
        rc = dfs_users (dfs, show_user, &owner, &err);
        if (rc == 0 && !owner.found)
            rc = fail (&err, DFS_ENOENT, "no such user");
        if (all.json && rc == 0)
            out_array_end (&json);
    }
    table_destroy (&all.table);
    free (name);
    return rc < 0 ? tool_fail (typed, &err) : 0;
}

/* --- all quotas --- */

static int show_if_limited (const char *name, const dfs_usage_t *usage, void *arg)
{
    return usage->quota_bytes || usage->quota_files
               ? show_one (&(dfs_quota_t){.path = name, .usage = *usage}, arg)
               : 0;
}

static int show_directory (dfs_t *dfs, const char *path, void *arg, dfs_error_t *err)
{
    dfs_usage_t usage;
    int rc = dfs_usage (dfs, (dfs_at_t){0, path}, &usage, err);

    return rc < 0 ? rc : show_if_limited (path, &usage, arg);
}

static int show_limited_user (const dfs_user_t *user, void *arg)
{
    return user->removed ? 0 : show_if_limited (user->name, &user->usage, arg);
}

static int show_all (void)
{
    out_array_t json = {0};
    show_t all = {.json = tool_common.json ? &json : NULL};
    dfs_error_t err = {0};
    dfs_t *dfs = tool_open ();
    int rc = settings_scan (dfs, "/", SETTING_QUOTA, show_directory, &all, &err);

    if (rc == 0)
        rc = dfs_users (dfs, show_limited_user, &all, &err);
    if (all.json)
        out_array_end (&json);
    else if (rc == 0 && !all.table)
        tool_say ("there are no quotas\n");
    table_destroy (&all.table);
    dfs_close (&dfs);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

/* --- warnings --- */

static int warn (const dfs_quota_t *quota, void *arg)
{
    const dfs_usage_t *usage = &quota->usage;
    char free[32], size[32];

    (void)arg;
    if (usage->quota_bytes &&
        left (usage->quota_bytes, usage->bytes) <= usage->quota_bytes / 10)
        tool_error (quota->path ? quota->path : "your files",
                    "warning: only %s is left of the quota of %s",
                    units_format_size (free, sizeof free,
                                       left (usage->quota_bytes, usage->bytes)),
                    units_format_size (size, sizeof size, usage->quota_bytes));
    return 0;
}

void quota_warn (dfs_t *dfs, const char *path)
{
    if (!tool_common.quiet && dfs_has_quotas (dfs))
        dfs_quotas (dfs, (dfs_at_t){0, path}, warn, NULL, NULL);
}

/* The value "none" removes a limit. */
static bool is_none (const char *text)
{
    return strcmp (text, "none") == 0;
}

typedef struct quota_args {
    const char *owner;
    uint64_t files;
    bool all;
} quota_args_t;

const tool_option_t quota_options[] = {
    {'n', "files", "N",
     "limit the number of files, directories and symlinks to N, or remove that limit "
     "with 'none'",
     TOOL_NUMBER (quota_args_t, files, 0, INT64_MAX), .none = true},
    {'u', "owner", "USER", "show or set the quota on all files that USER owns",
     TOOL_TEXT (quota_args_t, owner)},
    {'a', "all", NULL, "list the quotas of all directories and users",
     TOOL_FLAG (quota_args_t, all)},
    {TOOL_DEFAULTS (quota_args_t, .files = UNCHANGED)},
};

int verb_quota (tool_call_t *call)
{
    const quota_args_t *args = TOOL_ARGS (call, quota_args_t);
    const char *owner = args->owner;
    uint64_t bytes = UNCHANGED, files = args->files;

    if (args->all && (owner || files != UNCHANGED || call->n > 0))
        tool_usage ("--all accepts no operands and no other options");
    if (args->all)
        return show_all ();
    tool_operands (call, 0, owner ? 1 : 2);
    if (call->n == (owner ? 1 : 2)) {
        const char *size = call->operands[call->n - 1];
        bytes = is_none (size) ? 0 : tool_size ("SIZE", size);
        if (bytes == 0 && !is_none (size))
            tool_usage ("SIZE must be greater than 0; to remove the quota, use 'none'");
    }
    char *path = path_remote (call->n > 0 && !owner ? call->operands[0] : "/");
    dfs_t *dfs = tool_open ();
    int status = owner ? run_owner (dfs, owner, bytes, files)
                 : bytes == UNCHANGED && files == UNCHANGED
                     ? show (dfs, path)
                     : set (dfs, path, bytes, files);
    dfs_close (&dfs);
    free (path);
    return status;
}

int quota_df (char **operands, int n)
{
    dfs_t *dfs = tool_open ();
    table_t *table = NULL;
    out_array_t json = {0};
    int status = 0;

    for (int i = 0; i < n; i++) {
        char *path = path_remote (operands[i]);
        dfs_space_t space;
        dfs_error_t err = {0};
        char a[32], b[32], c[32];
        if (dfs_statfs (dfs, (dfs_at_t){0, path}, &space, &err) < 0)
            tool_worst (&status, tool_fail (path, &err));
        else if (tool_common.json) {
            json_t *o = json_object ();
            json_object_set_new (o, "path", out_text (path));
            json_object_set_new (o, "bytes_total", out_number (space.bytes));
            json_object_set_new (o, "bytes_available", out_number (space.bytes_free));
            out_array_add (&json, o);
        } else {
            uint64_t used = space.bytes - space.bytes_free;
            if (!table) {
                table = table_new ("rrrrl", stdout);
                table_row (table, "SIZE", "USED", "FREE", "USE%", "PATH", NULL);
            }
            table_row (table, units_format_size (a, sizeof a, space.bytes),
                       units_format_size (b, sizeof b, used),
                       units_format_size (c, sizeof c, space.bytes_free), NULL);
            table_add (
                table, "%u%%",
                space.bytes ? (unsigned)((double)used / (double)space.bytes * 100) : 0);
            char *shown = tool_shown (path);
            table_add (table, "%s", shown);
            free (shown);
        }
        free (path);
    }
    table_destroy (&table);
    if (tool_common.json)
        out_array_end (&json);
    dfs_close (&dfs);
    return status;
}
