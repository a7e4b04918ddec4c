/* SPDX-License-Identifier: MPL-2.0 */
/* get and cat. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/transfer/get_batch.h"
#include "client/cli/transfer/resume_hint.h"
#include "client/cli/util/error_path.h"
#include "client/cli/util/preview.h"
#include "client/cli/verbs.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"

/* Bytes FIRST to LAST; "-N": suffix. */
typedef struct range {
    bool given, suffix;
    uint64_t first, last;
} range_t;

typedef struct order {
    bool recursive, sync, dry_run;
    range_t range;
} order_t;

static uint64_t parse_offset (const char *text, uint64_t max)
{
    const bool is_plain = !text[strspn (text, "0123456789")];
    const uint64_t offset =
        is_plain ? tool_number ("--range", text, max) : tool_size ("--range", text);

    if (offset > max)
        tool_usage ("--range: '%s' is too large", text);
    return offset;
}

static void parse_range (const tool_value_t *value)
{
    const char *text = value->text;
    range_t range = {.given = true, .last = UINT64_MAX};
    const char *dash = strchr (text, '-');
    char first[32];
    if (!dash || !text[1] || (size_t)(dash - text) >= sizeof first)
        tool_usage ("--range: '%s' is not of the form A-B, A- or -N", text);
    snprintf (first, sizeof first, "%.*s", (int)(dash - text), text);
    range.suffix = !*first;
    if (range.suffix)
        range.first = parse_offset (dash + 1, UINT64_MAX);
    else {
        range.first = parse_offset (first, UINT64_MAX);
        if (dash[1])
            range.last = parse_offset (dash + 1, UINT64_MAX - 1);
    }
    if (range.first > range.last)
        tool_usage ("--range: '%s' ends before it starts", text);
    ((order_t *)value->args)->range = range;
}

/* Offset and length of RANGE in a file of SIZE bytes. */
static int apply_range (const range_t *range, uint64_t size, uint64_t *offset,
                        uint64_t *length, dfs_error_t *err)
{
    *offset = range->first;
    if (range->suffix)
        *offset = range->first < size ? size - range->first : 0;
    else if (range->first >= size)
        return fail (err, DFS_EINVAL,
                     "the range starts at or after the end of the file (%" PRIu64
                     " bytes)",
                     size);
    uint64_t last = range->suffix || range->last >= size ? size - 1 : range->last;
    *length = size ? last - *offset + 1 : 0;
    return 0;
}

/* --- trees --- */

typedef struct download {
    tree_options_t options;
    get_batch_t *batch;
} download_t;

static int on_entry (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                     dfs_error_t *err)
{
    const download_t *self = arg;
    char *source = path_join (self->options.from.path, from->path),
         *dest = path_join (self->options.to.path, to->path);
    const bool directory = from->type == DFS_DIRECTORY;
    bool taken = false;

    (void)err;
    if (self->options.dry_run)
        preview_write (
            &(preview_t){NULL, DFS_PUT_CREATE | DFS_PUT_REPLACE, &self->batch->status},
            dest, directory);
    else
        taken = !get_batch_claims (self->batch, directory ? NULL : source, dest, false);
    free (source);
    free (dest);
    return taken ? TREE_SKIP : 0;
}

static int on_event (const tree_event_t *event, void *arg)
{
    get_batch_t *batch = ((download_t *)arg)->batch;

    if (event->get)
        get_batch_report (batch, event->get);
    else if (event->error)
        tool_worst (&batch->status,
                    event->path == event->dest
                        ? error_path_report (NULL, NULL, event->dest, event->error)
                        : tool_fail (event->path, event->error));
    else if (event->properties & KEEP_SPECIALS) {
        tool_error (event->source,
                    "cannot download: not a regular file, directory or symlink");
        tool_worst (&batch->status, TOOL_EXIT_FAILED);
    } else if (event->kind == TREE_LOST)
        losses_note (&batch->losses, event);
    return 0;
}

static int count_file (const char *rel, const dfs_stat_t *st, void *arg)
{
    get_batch_t *batch = arg;

    (void)rel;
    batch->files_total += st->type == DFS_FILE;
    batch->bytes_total += st->type == DFS_FILE ? st->size : 0;
    return progress_interrupted ();
}

/* If the user has NAMED the path DEST, it may be a symlink to a directory. */
static void get_tree (get_batch_t *batch, const char *source, const char *dest,
                      bool named, bool dry_run)
{
    download_t self = {{{batch->dfs, source},
                        {NULL, dest},
                        .follow_to = named,
                        .dry_run = dry_run,
                        .fsync = batch->options.sync,
                        .visit = dry_run || batch->claims.many ? on_entry : NULL,
                        .event = on_event,
                        .progress = progress_update,
                        .arg = &self},
                       batch};
    tree_result_t result;

    get_batch_flush (batch);
    progress_base (&(dfs_progress_t){.bytes = batch->bytes, .files = batch->files},
                   batch->bytes_total, batch->files_total);
    if (tree_copy (&self.options, &result, NULL) != DFS_ECANCELED && result.stopped)
        tool_error (NULL, "stopping the download, because the remaining files would "
                          "fail for the same reason");
    batch->canceled |= result.stopped;
}

/* --- operands --- */

/* The tree SOURCE, which the user calls OPERAND and which is NAME in the place of the
 * target. */
static void get_directory (get_batch_t *batch, const char *operand, const char *source,
                           const char *name, const target_t *target, const char *dest)
{
    if (*name && target->into)
        resume_hint_if_repeated ("get", &(tree_root_t){batch->dfs, source},
                                 &(tree_root_t){NULL, target->path});
    else if (*name && !target->exists)
        batch->first_copy = operand;
    if (!tool_common.quiet && isatty (STDERR_FILENO))
        dfs_list (batch->dfs, source, &(dfs_list_options_t){.recursive = true},
                  count_file, batch, NULL);
    get_tree (batch, source, dest, !target->into || !*name, false);
}

/* SOURCE itself, also when it is a symlink; but a name that leads to another cluster is
 * what is there. */
static int look_at (dfs_t *dfs, const char *source, dfs_stat_t *st, dfs_error_t *err)
{
    char *cluster = NULL, *there = NULL;
    int rc = dfs_stat (dfs, source, false, st, err);

    if (rc == 0 && st->type == DFS_SYMLINK &&
        dfs_where (dfs, source, &cluster, &there, NULL) > 0) {
        dfs_stat_clear (st);
        rc = dfs_stat (dfs, source, true, st, err);
    }
    free (cluster);
    free (there);
    return rc;
}

/* One source to TARGET, or to standard output when that is NULL. */
static void get_one (get_batch_t *batch, const order_t *order, const char *operand,
                     const target_t *target)
{
    const char *name;
    char *source = path_source (operand, &name);
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    uint64_t offset = 0, length = UINT64_MAX;
    bool look = order->recursive || order->dry_run || order->range.given ||
                path_means_directory (operand);
    int rc = 0;
    if (look)
        rc = order->recursive ? look_at (batch->dfs, source, &st, &err)
                              : dfs_stat (batch->dfs, source, true, &st, &err);
    if (rc == 0 && order->range.given && st.type == DFS_FILE)
        rc = apply_range (&order->range, st.size, &offset, &length, &err);
    if (rc == 0 && look && path_means_directory (operand) && st.type != DFS_DIRECTORY)
        rc = fail (&err, DFS_ENOTDIR, "not a directory");
    if (rc == 0 && order->dry_run && !order->recursive && st.type == DFS_DIRECTORY)
        rc = fail (&err, DFS_EISDIR, "is a directory; use -r to download directories");
    char *dest = target ? target_for (target, name) : NULL;
    if (rc < 0)
        tool_worst (&batch->status, tool_fail (source, &err));
    else if (dest && !claims_operand (&batch->claims, source, source, dest))
        ;
    else if (order->dry_run && dest)
        get_tree (batch, source, dest, !target->into || !*name, true);
    else if (order->recursive && st.type == DFS_DIRECTORY && dest)
        get_directory (batch, operand, source, name, target, dest);
    else if (order->recursive && st.type == DFS_SYMLINK && dest)
        get_tree (batch, source, dest, false, false);
    else
        get_batch_add (batch, source, dest, STDOUT_FILENO, offset, length);
    dfs_stat_clear (&st);
    free (dest);
    free (source);
}

/* As `cat /a /b` is typed, which means two files: here the second is local. */
static void warn_dest (dfs_t *dfs, const char *operand, const char *dest,
                       const target_t *target)
{
    dfs_stat_t st = {0};
    if (!tool_common.quiet && !target->into && *dest == '/' && strcmp (operand, dest) &&
        dfs_stat (dfs, dest, true, &st, NULL) == 0 && st.type == DFS_FILE)
        tool_error (
            operand,
            "warning: the last operand is the destination, so this file is written to "
            "the local path %s; the file of that name in the cluster is not downloaded",
            dest);
    dfs_stat_clear (&st);
}

static int run (const order_t *order, char **operands, int n, const char *dest)
{
    get_batch_t batch;
    target_t target = {0};
    dfs_error_t err = {0};
    bool to_stdout = strcmp (dest, "-") == 0;
    dfs_t *dfs = tool_open ();
    get_batch_init (&batch, dfs, order->sync);
    batch.claims.many = batch.cases.unordered = n > 1;
    progress_begin ("get", tool_common.quiet || (to_stdout && isatty (STDOUT_FILENO)));
    if (!to_stdout && target_local (dest, n > 1, &target, &err) < 0)
        batch.status = tool_fail (dest, &err);
    else {
        if (!to_stdout)
            warn_dest (dfs, operands[0], dest, &target);
        for (int i = 0; i < n && !batch.canceled; i++)
            get_one (&batch, order, operands[i], to_stdout ? NULL : &target);
        get_batch_flush (&batch);
    }
    progress_end ();
    if (batch.first_copy && (batch.canceled || progress_interrupted ()))
        resume_hint_after_stop ("get", batch.first_copy, dest);
    losses_finish (&batch.losses, &batch.status);
    progress_sum (batch.files, batch.bytes, "");
    int status = batch.status;
    target_clear (&target);
    get_batch_clear (&batch);
    dfs_close (&dfs);
    progress_finish_signal ();
    return status;
}

const tool_option_t get_options[] = {
    {'r', "recursive", NULL, "download directories and their contents",
     TOOL_FLAG (order_t, recursive)},
    {'R', "", NULL, NULL, TOOL_FLAG (order_t, recursive)},
    {0, "range", "A-B",
     "download only bytes A to B inclusive, counted from 0; A- reads to the end, and "
     "-N reads the last N bytes",
     TOOL_CALL (order_t, parse_range)},
    {0, "fsync", NULL, "flush each file to disk before renaming it",
     TOOL_FLAG (order_t, sync)},
    {0, "at", "WHEN", TOOL_AT_HELP, TOOL_TEXT (tool_common_t, at)},
    {0, "stale", NULL, TOOL_STALE_HELP, TOOL_FLAG (tool_common_t, stale)},
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (order_t, dry_run)},
    {0},
};

int verb_get (tool_call_t *call)
{
    order_t order = *TOOL_ARGS (call, order_t);
    int n = call->n;
    char **operands = call->operands;
    const char *dest = n == 1 ? "." : operands[--n];
    if (order.recursive && strcmp (dest, "-") == 0)
        tool_usage ("-r cannot write to standard output");
    if (order.dry_run && strcmp (dest, "-") == 0)
        tool_usage ("--dry-run requires a file or directory as DEST");
    if (order.recursive && order.range.given)
        tool_usage ("--range cannot be used with -r");
    return run (&order, operands, n, dest);
}

int verb_cat (tool_call_t *call)
{
    order_t order = {0};
    return run (&order, call->operands, call->n, "-");
}
