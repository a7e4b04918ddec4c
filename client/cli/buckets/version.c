/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the subcommands of "version", on the main thread. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/buckets/lock_options.h"
#include "client/cli/util/preview.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_past.h"
#include "client/tool/admin/bucket_remove.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/clock.h"

#define BYPASS_HELP "override governance retention; requires the manage permission"

typedef struct command {
    dfs_t *dfs;
    char *path;
    bucket_path_t at;
    char **ids;
    int n_ids;
    dfs_object_lock_t lock;
    int fields; /* enum dfs_object_lock_fields */
    bool has_mode, has_hold, all, dry_run;
    int status;
    dfs_error_t err;
    table_t *table;
    out_array_t json;
    uint64_t listed;
} command_t;

/* --- reading --- */

static int print_version (const bucket_version_t *version, void *arg)
{
    command_t *self = arg;
    const dfs_version_info_t *info = &version->info;
    char time[64], size[32], lock[LOCK_TEXT];

    self->listed++;
    if (tool_common.json) {
        out_array_add (&self->json, bucket_version_json (version));
        return 0;
    }
    if (!self->table) {
        self->table = table_new ("llrlll", stdout);
        table_row (self->table, "ID", "WRITTEN", "SIZE", "STATE", "LOCK", "PATH", NULL);
    }
    char *id = tool_shown (info->id), *path = tool_shown (version->path);
    table_row (
        self->table, id, out_time (version->attr->written_ns, time, sizeof time),
        info->marker ? "-" : units_format_size (size, sizeof size, version->attr->size),
        info->marker   ? "marker"
        : info->latest ? "current"
                       : "noncurrent",
        lock_describe (&info->lock, lock), path, NULL);
    free (path);
    free (id);
    return 0;
}

static int list (command_t *self)
{
    dfs_attr_t attr;
    int rc =
        bucket_versions (self->dfs, &self->at, true, print_version, self, &self->err);

    if (rc == 0 && self->listed == 0)
        rc = dfs_at_stat (self->dfs, (dfs_at_t){0, self->path}, false, &attr,
                          &self->err);
    table_destroy (&self->table);
    if (tool_common.json && (rc == 0 || self->listed > 0))
        out_array_end (&self->json);
    return rc;
}

static int write_out (const void *data, size_t len, void *arg)
{
    (void)arg;
    return fwrite (data, 1, len, stdout) != len;
}

static int cat (command_t *self)
{
    dfs_file_t *file =
        dfs_version_open (self->dfs, self->at.object, self->ids[0], &self->err);
    int64_t rc = file ? dfs_file_pass (file, UINT64_MAX, 0, write_out, NULL, &self->err)
                      : self->err.code;

    if (fflush (stdout) != 0 || ferror (stdout))
        rc = fail (&self->err, DFS_EIO, "cannot write to the standard output");
    dfs_file_close (&file);
    return rc < 0 ? (int)rc : 0;
}

/* Prints the version ID of the path, or its newest one, after a change. */
static int print_result (command_t *self, const char *id)
{
    dfs_attr_t attr;
    bucket_version_t version = {.key = self->at.key, .path = self->path, .attr = &attr};

    if (tool_common.quiet && !tool_common.json)
        return 0;
    const int rc = dfs_version_stat (self->dfs, self->at.object, id, NULL, 0, &attr,
                                     &version.info, &self->err);
    if (rc == 0 && tool_common.json)
        out_json (bucket_version_json (&version));
    else if (rc == 0)
        print_version (&version, self);
    table_destroy (&self->table);
    return rc;
}

/* --- changes --- */

static int restore (command_t *self)
{
    dfs_version_info_t info;
    const int rc =
        dfs_version_restore (self->dfs, self->path, self->ids[0], &info, &self->err);

    dfs_read_at (self->dfs, 0);
    return rc < 0 ? rc : print_result (self, info.id);
}

static int lock (command_t *self)
{
    const char *id = self->n_ids > 0 ? self->ids[0] : NULL;
    const int rc = dfs_version_set_lock (self->dfs, self->at.object, id, &self->lock,
                                         self->fields, &self->err);

    return rc < 0 ? rc : print_result (self, id);
}

static void report (const char *path, const dfs_error_t *err, void *arg)
{
    command_t *self = arg;

    tool_worst (&self->status, tool_fail (path, err));
}

static void remove_ids (command_t *self, remover_t *remover)
{
    for (int i = 0; i < self->n_ids; i++) {
        dfs_removal_t removal = {
            .path = self->at.object, .id = self->ids[i], .bypass = remover->bypass};
        dfs_error_t *err = &self->err;
        if (dfs_versions_remove (self->dfs, &removal, 1, err) == 0) {
            remover->deleted++;
            continue;
        }
        char *id = tool_shown (removal.id);
        wrap (err, "version %s", id);
        free (id);
        remover->failures++;
        report (self->path, err, self);
    }
}

static int preview_removal (command_t *self, bool bypass)
{
    dfs_version_info_t info;
    int rc = self->all
                 ? preview_versions (self->dfs, self->path, true, bypass, &self->err)
                 : 0;

    for (int i = 0; rc == 0 && i < self->n_ids; i++) {
        rc = dfs_version_stat (self->dfs, self->at.object, self->ids[i], NULL, 0, NULL,
                               &info, &self->err);
        if (rc == 0)
            preview_version (self->path, &info, bypass);
    }
    return rc;
}

static int remove_versions (command_t *self)
{
    remover_t remover = {.dfs = self->dfs,
                         .bypass = self->fields & DFS_OBJECT_BYPASS,
                         .failed = report,
                         .arg = self};

    if (self->dry_run)
        return preview_removal (self, remover.bypass);
    if (self->all)
        remover_versions (&remover, &self->at, true);
    remove_ids (self, &remover);
    if (tool_common.json)
        out_json (json_pack ("{s:o, s:o, s:o}", "path", out_text (self->path),
                             "deleted", out_number (remover.deleted), "failed",
                             out_number (remover.failures)));
    else
        tool_say ("deleted %" PRIu64 " version%s\n", remover.deleted,
                  remover.deleted == 1 ? "" : "s");
    return 0;
}

/* --- options --- */

static uint64_t parse_period (const char *option, const char *text)
{
    return clock_wall () + tool_duration (option, text, DAY_NS, DAYS_MAX);
}

static uint64_t parse_hold (const char *option, const char *text)
{
    if (strcmp (text, "on") != 0 && strcmp (text, "off") != 0)
        tool_usage ("%s: '%s' is not on or off", option, text);
    return strcmp (text, "on") == 0;
}

const tool_option_t version_lock_options[] = {
    {0, "retention", "KIND", "set the retention mode to governance, compliance or none",
     TOOL_PARSED (command_t, lock.mode, lock_parse_mode),
     TOOL_ALSO (command_t, has_mode)},
    {0, "for", "DAYS", "end the retention after this time, such as 30d",
     TOOL_PARSED (command_t, lock.until_ns, parse_period)},
    {0, "until", "DATE", "end the retention at the start of DATE in UTC",
     TOOL_PARSED (command_t, lock.until_ns, lock_parse_date)},
    {0, "legal-hold", "on|off", "protect the version without an end date",
     TOOL_PARSED (command_t, lock.legal_hold, parse_hold),
     TOOL_ALSO (command_t, has_hold)},
    {0, "bypass-governance", NULL, BYPASS_HELP,
     TOOL_BITS (command_t, fields, DFS_OBJECT_BYPASS)},
    {0},
};

const tool_option_t version_remove_options[] = {
    {0, "all", NULL,
     "delete every version at and below PATH, including the current ones",
     TOOL_FLAG (command_t, all)},
    {0, "bypass-governance", NULL, BYPASS_HELP,
     TOOL_BITS (command_t, fields, DFS_OBJECT_BYPASS)},
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (command_t, dry_run)},
    {0},
};

static int run (tool_call_t *call, int (*action) (command_t *self))
{
    command_t self = *TOOL_ARGS (call, command_t);

    self.ids = call->operands + 1;
    self.n_ids = call->n - 1;
    self.path = path_remote (call->operands[0]);
    self.dfs = tool_open ();
    int rc = bucket_find_versioned (self.dfs, self.path, &self.at, &self.err);
    if (rc == 0 && !*self.at.key && action != list && !self.all)
        rc = fail (&self.err, DFS_EISDIR, "is the bucket itself: name a file in it");
    if (rc < 0 || action (&self) < 0)
        report (self.path, &self.err, &self);
    bucket_path_clear (&self.at);
    dfs_close (&self.dfs);
    free (self.path);
    return self.status;
}

int verb_version_list (tool_call_t *call)
{
    return run (call, list);
}

int verb_version_cat (tool_call_t *call)
{
    if (tool_common.json)
        tool_usage ("--json does not apply to 'version cat'");
    return run (call, cat);
}

int verb_version_restore (tool_call_t *call)
{
    return run (call, restore);
}

int verb_version_lock (tool_call_t *call)
{
    command_t *self = TOOL_ARGS (call, command_t);

    if ((self->lock.mode != DFS_RETENTION_NONE) != (self->lock.until_ns != 0))
        tool_usage (
            "'--retention governance|compliance' and --for or --until need each other");
    if (!self->has_mode && !self->has_hold)
        tool_usage ("give --retention or --legal-hold");
    self->fields |= (self->has_mode ? DFS_OBJECT_RETENTION : 0) |
                    (self->has_hold ? DFS_OBJECT_LEGAL_HOLD : 0);
    return run (call, lock);
}

int verb_version_remove (tool_call_t *call)
{
    if (TOOL_ARGS (call, command_t)->all == (call->n > 1))
        tool_usage ("give either version IDs or --all");
    return run (call, remove_versions);
}
