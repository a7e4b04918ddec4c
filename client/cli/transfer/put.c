/* SPDX-License-Identifier: MPL-2.0 */
/* put, update and append. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/access/quota.h"
#include "client/cli/transfer/put_batch.h"
#include "client/cli/transfer/resume_hint.h"
#include "client/cli/util/error_path.h"
#include "client/cli/util/preview.h"
#include "client/cli/verbs.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/io.h"
#include "common/units.h"
#include "msgs/auth/grant.h"

#define OPTION_VERSION                                                                 \
    {                                                                                  \
        0, "if-version", "N",                                                          \
            "write only if the file is at version N; otherwise exit with status 4",    \
            TOOL_NUMBER (order_t, if_version, 1, UINT64_MAX),                          \
            .hint = "to write only a new file, use 'put --no-clobber'"                 \
    }
#define OPTION_CHUNK                                                                   \
    {                                                                                  \
        0, "chunk-size", "SIZE",                                                       \
            "split the data into chunks of SIZE (64KiB to 64MiB)",                     \
            TOOL_SIZE (order_t, chunk_size, 64 * KIB, 64 * MIB)                        \
    }

typedef struct order {
    int flags; /* enum dfs_put_flags */
    bool recursive, no_clobber, dry_run;
    uint64_t if_version, chunk_size;
    uint32_t replicas; /* 0: as the directory says */
} order_t;

const tool_option_t put_options[] = {
    {'r', "recursive", NULL, "upload directories and their contents",
     TOOL_FLAG (order_t, recursive)},
    {'R', "", NULL, NULL, TOOL_FLAG (order_t, recursive)},
    {'p', "parents", NULL, "create missing parent directories of DEST",
     TOOL_BITS (order_t, flags, DFS_PUT_PARENTS)},
    {'n', "no-clobber", NULL,
     "do not overwrite files; exit with status 4 if one exists",
     TOOL_FLAG (order_t, no_clobber)},
    {0, "replicas", "N",
     "keep N replicas of each chunk (default: as the policy specifies)",
     TOOL_NUMBER (order_t, replicas, 1, REPLICAS_MAX)},
    OPTION_VERSION,
    OPTION_CHUNK,
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (order_t, dry_run)},
    {0},
};

const tool_option_t update_options[] = {
    OPTION_VERSION,
    OPTION_CHUNK,
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (order_t, dry_run)},
    {0},
};

static order_t make_order (tool_call_t *call, int flags)
{
    order_t order = *TOOL_ARGS (call, order_t);

    if (order.dry_run && tool_common.json)
        tool_usage ("--dry-run cannot be used with --json");
    order.flags |= order.no_clobber ? flags & ~DFS_PUT_REPLACE : flags;
    return order;
}

static void say_sum (const put_batch_t *batch)
{
    char size[32], sent[64];
    snprintf (sent, sizeof sent, ", %s sent",
              units_format_size (size, sizeof size, batch->sent));
    progress_sum (batch->files, batch->bytes, sent);
}

/* --- trees --- */

typedef struct upload {
    tree_options_t options;
    put_batch_t *batch;
    int status; /* of directories and symlinks; a failed file takes precedence */
} upload_t;

static int on_entry (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                     dfs_error_t *err)
{
    const upload_t *self = arg;
    put_batch_t *batch = self->batch;
    char *source = path_join (self->options.from.path, from->path),
         *dest = path_join (self->options.to.path, to->path);
    const bool directory = from->type == DFS_DIRECTORY;
    bool taken = false;

    (void)err;
    if (self->options.dry_run)
        preview_write (&(preview_t){batch->dfs, batch->options.flags, &batch->status},
                       dest, directory);
    else if (!directory &&
             !(taken = claims_taken (&batch->claims, source, dest, &batch->status)))
        claims_take (&batch->claims, dest);
    free (source);
    free (dest);
    return taken ? TREE_SKIP : 0;
}

static const char *kind_of (mode_t mode)
{
    return S_ISSOCK (mode)   ? "a socket"
           : S_ISFIFO (mode) ? "a FIFO"
           : S_ISCHR (mode)  ? "a character device"
                             : "a block device";
}

/* The failure of one entry does not mean that the command was wrong or SRC is missing.
 */
static int on_event (const tree_event_t *event, void *arg)
{
    upload_t *self = arg;
    put_batch_t *batch = self->batch;

    if (event->put)
        put_batch_report (batch, event->put);
    else if (event->kind == TREE_FAILED) {
        const int status =
            error_path_report (batch->dfs, NULL, event->dest, event->error);
        const bool misleading =
            status == TOOL_EXIT_USAGE || status == dfs_error_status (DFS_ENOENT);
        const bool top = !*event->step->to.path && event->step->phase != TREE_NODE;
        tool_worst (&self->status, misleading && !top ? TOOL_EXIT_FAILED : status);
    } else if (event->error || event->properties & KEEP_SPECIALS) {
        if (event->error)
            tool_fail (event->path, event->error);
        else
            tool_error (event->path, "cannot upload %s",
                        kind_of (event->step->from.special));
        tool_worst (&batch->status, TOOL_EXIT_FAILED);
    } else if (event->kind == TREE_LOST)
        losses_note (&batch->losses, event);
    return 0;
}

static uint32_t policy_for (const char *dest, void *arg)
{
    put_batch_t *batch = ((upload_t *)arg)->batch;

    return put_replicas_policy (&batch->replicas, batch->dfs, dest);
}

/* If the user has NAMED the path DEST, it may be a symlink to a directory. */
static void put_tree (put_batch_t *batch, const char *source, const char *dest,
                      bool named, bool dry_run)
{
    upload_t self = {{{NULL, source},
                      {batch->dfs, dest},
                      .follow_to = named,
                      .no_replace = !(batch->options.flags & DFS_PUT_REPLACE),
                      .dry_run = dry_run,
                      .put = batch->options,
                      .policy = batch->replicas.count ? policy_for : NULL,
                      .visit = dry_run || batch->claims.many ? on_entry : NULL,
                      .event = on_event,
                      .progress = progress_update,
                      .arg = &self},
                     .batch = batch};
    tree_result_t result;

    put_batch_flush (batch);
    progress_base (&(dfs_progress_t){.bytes = batch->bytes, .files = batch->files},
                   batch->bytes_total, batch->files_total);
    batch->tree = true;
    if (tree_copy (&self.options, &result, NULL) != DFS_ECANCELED && result.stopped)
        tool_error (NULL,
                    "stopping the upload, because the remaining files would fail for "
                    "the same reason; a new attempt sends only the missing data");
    batch->tree = false;
    tool_worst (&batch->status, self.status);
    batch->sent += result.progress.bytes_sent;
    batch->canceled |= result.stopped;
}

static int count_file (const tree_entry_t *entry, void *arg)
{
    put_batch_t *batch = arg;

    batch->files_total += entry->type == DFS_FILE;
    batch->bytes_total += entry->type == DFS_FILE ? entry->size : 0;
    return progress_interrupted ();
}

/* --- operands --- */

/* The tree SOURCE, NAME in the place of the target. */
static void put_directory (put_batch_t *batch, const char *source, const char *name,
                           const target_t *target, const char *dest)
{
    if (*name && target->into)
        resume_hint_if_repeated ("put", &(tree_root_t){NULL, source},
                                 &(tree_root_t){batch->dfs, target->path});
    else if (*name && !target->exists)
        batch->first_copy = source;
    dfs_error_t err = {0};
    if (!target->exists && path_make_parents (batch->dfs, dest, &err) < 0)
        tool_worst (&batch->status, error_path_report (batch->dfs, NULL, dest, &err));
    else
        put_tree (batch, source, dest, !target->into || !*name, false);
}

/* One source; what is wrong with it is said. */
static void put_one (put_batch_t *batch, const order_t *order, const char *source,
                     const target_t *target)
{
    const preview_t preview = {batch->dfs, order->flags, &batch->status};
    struct stat st;
    if (strcmp (source, "-") == 0) {
        if (target->into) {
            tool_error (
                target->path,
                "is a directory; to upload standard input, give a file name as DEST");
            tool_worst (&batch->status, dfs_error_status (DFS_EISDIR));
        } else if (order->dry_run)
            preview_write (&preview, target->path, false);
        else
            put_batch_add (batch, NULL, STDIN_FILENO, target->path, order->if_version);
        return;
    }
    if ((order->recursive ? lstat : stat) (source, &st) < 0) {
        dfs_error_t err = {.code = error_from_errno (errno)};
        snprintf (err.text, sizeof err.text, "%s", strerror (errno));
        tool_worst (&batch->status, tool_fail (source, &err));
        return;
    }
    if (S_ISDIR (st.st_mode) && !order->recursive) {
        tool_error (source, "is a directory; use -r to upload directories");
        tool_worst (&batch->status, dfs_error_status (DFS_EISDIR));
        return;
    }
    char *name = path_local_name (source);
    char *dest = target_for (target, name);
    char identity[64];
    snprintf (identity, sizeof identity, "%ju:%ju", (uintmax_t)st.st_dev,
              (uintmax_t)st.st_ino);
    if (!claims_operand (&batch->claims, source, identity, dest))
        ;
    else if (order->dry_run && order->recursive)
        put_tree (batch, source, dest, !target->into || !*name, true);
    else if (order->dry_run)
        preview_write (&preview, dest, false);
    else if (S_ISDIR (st.st_mode))
        put_directory (batch, source, name, target, dest);
    else if (order->recursive && !S_ISREG (st.st_mode))
        put_tree (batch, source, dest, false, false);
    else if (strcmp (dest, "/") == 0) {
        tool_error (source,
                    "cannot derive a file name from this source; give one as DEST");
        tool_worst (&batch->status, TOOL_EXIT_USAGE);
    } else
        put_batch_add (batch, source, -1, dest, order->if_version);
    free (dest);
    free (name);
}

/* Bytes and files to come, when there is a bar to show them. */
static void measure (put_batch_t *batch, const order_t *order, char **sources, int n)
{
    if (tool_common.quiet || !isatty (STDERR_FILENO))
        return;
    for (int i = 0; i < n; i++) {
        struct stat st;
        if (strcmp (sources[i], "-") == 0) {
            batch->bytes_total = batch->files_total = 0;
            return;
        }
        if (order->recursive)
            tree_each (&(tree_root_t){NULL, sources[i]}, "", count_file, batch, NULL);
        else if (stat (sources[i], &st) == 0 && S_ISREG (st.st_mode)) {
            batch->files_total++;
            batch->bytes_total += (uint64_t)st.st_size;
        }
    }
}

/* Where DEST is, with the directories that -p asks for. Returns an exit status. */
static int find_target (dfs_t *dfs, const order_t *order, const char *dest, bool many,
                        target_t *target)
{
    dfs_error_t err = {0};
    int rc = target_remote (dfs, dest, many, target, &err);
    if (!(order->flags & DFS_PUT_PARENTS) || target->exists ||
        (rc < 0 && rc != DFS_ENOENT))
        return rc < 0 ? tool_fail (dest, &err) : 0;
    target->into = rc == DFS_ENOENT;
    if (order->dry_run)
        return 0;
    char *dir = target->into ? path_join (target->path, "") : path_above (target->path);
    rc = strcmp (dir, "/") == 0
             ? 0
             : path_make (dfs, dir, DFS_MODE_UMASK (0777, io_umask ()), &err);
    if (rc == DFS_EEXIST)
        rc = fail (&err, DFS_ENOTDIR, "not a directory");
    int status = rc < 0 ? error_path_report (dfs, NULL, dir, &err) : 0;
    free (dir);
    return status;
}

/* `put *.txt` with two such files: the second is DEST, though it looks like a source.
 */
static void warn_dest (const char *source, const char *dest, const target_t *target)
{
    struct stat from, there;
    if (tool_common.quiet || target->into || *dest == '/' || stat (dest, &there) < 0 ||
        !S_ISREG (there.st_mode) || stat (source, &from) < 0 ||
        (from.st_dev == there.st_dev && from.st_ino == there.st_ino))
        return;
    tool_error (source,
                "warning: the last operand is the destination, so this file is "
                "uploaded to %s; the local file %s is not uploaded",
                target->path, dest);
}

static int run (order_t *order, char **sources, int n, const char *dest)
{
    put_batch_t batch;
    target_t target = {0};
    dfs_t *dfs = tool_open ();
    put_batch_init (&batch, dfs, order->flags, order->chunk_size);
    batch.replicas.count = batch.options.replicas = order->replicas;
    progress_begin (order->flags & DFS_PUT_APPEND ? "append" : "put",
                    tool_common.quiet);
    batch.status = find_target (dfs, order, dest, n > 1, &target);
    if (batch.status == 0) {
        batch.claims.many = n > 1;
        if ((order->flags & (DFS_PUT_CREATE | DFS_PUT_APPEND)) == DFS_PUT_CREATE)
            warn_dest (sources[0], dest, &target);
        measure (&batch, order, sources, n);
        for (int i = 0; i < n && !batch.canceled; i++)
            put_one (&batch, order, sources[i], &target);
        put_batch_flush (&batch);
    }
    progress_end ();
    if (batch.first_copy && (batch.canceled || progress_interrupted ()))
        resume_hint_after_stop ("put", batch.first_copy, dest);
    if (tool_common.json)
        out_array_end (&batch.json);
    losses_finish (&batch.losses, &batch.status);
    put_batch_warn_replicas (&batch);
    say_sum (&batch);
    int status = batch.status;
    if (status == 0)
        quota_warn (dfs, target.path);
    target_clear (&target);
    put_batch_clear (&batch);
    dfs_close (&dfs);
    progress_finish_signal ();
    return status;
}

int verb_put (tool_call_t *call)
{
    order_t order = make_order (call, DFS_PUT_CREATE | DFS_PUT_REPLACE);
    int n = call->n;
    char **operands = call->operands;
    if (n == 1 && strcmp (operands[0], "-") == 0)
        tool_usage ("uploading standard input ('-') requires a DEST");
    const char *dest = n == 1 ? "/" : operands[--n];
    if (order.if_version && (n > 1 || order.recursive))
        tool_usage ("--if-version requires a single file, without -r");
    for (int i = 0; i < n; i++)
        if (n > 1 && strcmp (operands[i], "-") == 0)
            tool_usage ("standard input ('-') must be the only SRC");
    return run (&order, operands, n, dest);
}

int verb_update (tool_call_t *call)
{
    order_t order = make_order (call, DFS_PUT_REPLACE);
    return run (&order, call->operands, 1, call->operands[1]);
}

int verb_append (tool_call_t *call)
{
    order_t order = make_order (call, DFS_PUT_CREATE | DFS_PUT_APPEND);
    return run (&order, call->operands, 1, call->operands[1]);
}
