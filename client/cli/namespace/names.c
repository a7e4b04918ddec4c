/* SPDX-License-Identifier: MPL-2.0 */
/* rm, mv, mkdir and rmdir. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/access/encryption.h"
#include "client/cli/history/erasure.h"
#include "client/cli/history/history_lock.h"
#include "client/cli/history/retention.h"
#include "client/cli/namespace/inherit_policy.h"
#include "client/cli/util/change_batch.h"
#include "client/cli/util/claims.h"
#include "client/cli/util/error_path.h"
#include "client/cli/util/losses.h"
#include "client/cli/util/preview.h"
#include "client/cli/util/stat_batch.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_fs.h"
#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "client/lib/tree/move.h"
#include "client/tool/admin/bucket_remove.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/io.h"
#include "msgs/reason.h"

#define RM_BATCH  512
#define RM_PARTLY 1

typedef struct rm {
    dfs_t *dfs;
    bool recursive, force, dry_run, purge;
    int status;
    char *paths[RM_BATCH];
    size_t n;
    erasures_t erasures;
} rm_t;

static void rm_report (rm_t *rm, const char *path, int code, const char *text)
{
    if (rm->force && code == DFS_ENOENT && strpbrk (path, "*?") && !tool_common.quiet)
        tool_error (path, "warning: nothing was deleted (wildcards are not expanded)");
    if (code >= 0 || (rm->force && code == DFS_ENOENT))
        return;
    dfs_error_t err = {.code = code};
    snprintf (err.text, sizeof err.text, "%s",
              code == DFS_EISDIR ? "is a directory; use -r to delete directories"
                                 : text);
    tool_worst (&rm->status, tool_fail (path, &err));
}

/* Who typed it into the wrong window reads this. */
static void rm_hint (const char *path)
{
    if (tool_common.quiet || !isatty (STDERR_FILENO))
        return;
    char *quoted = tool_quoted (path);
    fprintf (stderr, "to undo this: dfs-client restore %s\n", quoted);
    free (quoted);
}

static void rm_flush (rm_t *rm)
{
    int codes[RM_BATCH] = {0};
    dfs_error_t err = {0};
    if (rm->n == 0)
        return;
    int rc =
        dfs_unlink_many (rm->dfs, (const char *const *)rm->paths, rm->n, codes, &err);
    bool told = false;
    for (size_t i = 0; i < rm->n; i++) {
        told = told || codes[i] < 0;
        rm_report (rm, rm->paths[i], codes[i], dfs_error_text (codes[i]));
        free (rm->paths[i]);
    }
    if (rc < 0 && !told)
        tool_worst (&rm->status, tool_fail (NULL, &err));
    rm->n = 0;
}

static void rm_failed (const char *path, const dfs_error_t *err, void *arg)
{
    rm_t *rm = arg;

    tool_worst (&rm->status, tool_fail (path, err));
}

/* Deletes PATH, which the user wrote as OPERAND. Returns RM_PARTLY if a part of it has
 * stayed, and the reason has been reported. */
static int rm_one (rm_t *rm, const char *operand, const char *path, bool recursive,
                   dfs_error_t *err)
{
    const preview_t preview = {.dfs = rm->dfs, .status = &rm->status};
    remover_t remover = {
        .dfs = rm->dfs, .purge = rm->purge, .failed = rm_failed, .arg = rm};
    int rc = path_check (rm->dfs, operand, path, false, err);

    if (rc < 0)
        return rc;
    if (rm->dry_run)
        return preview_unlink (&preview, path, recursive, err);
    rc = dfs_unlink (rm->dfs, path, recursive, err);
    if (rc < 0 && remover_is_needed (err)) {
        remover_tree (&remover, path);
        rc = 0;
    }
    if (rm->purge && remover.failures == 0 && (rc == 0 || rc == DFS_ENOENT))
        remover_purge (&remover, path, recursive);
    return remover.failures > 0 ? RM_PARTLY : rc;
}

static int rm_now_preview (dfs_t *dfs, const char *path, bool recursive,
                           dfs_error_t *err)
{
    int rc = history_lock_check (dfs, path, err);

    retention_warn_of_moved (dfs, path);
    if (rc == 0)
        rc = preview_versions (dfs, path, recursive, false, err);
    if (rc == 0)
        rc = preview_erase (dfs, path, err);
    if (rc < 0)
        return rc;
    history_lock_print_snapshots (dfs, path);
    return history_lock_check_tree (dfs, path, err);
}

/* PATH may already be deleted. */
static int rm_now (rm_t *rm, const char *operand, const char *path, bool recursive,
                   dfs_error_t *err)
{
    dfs_moment_t began;
    int rc = dfs_moment (rm->dfs, "0s", &began, err);

    if (rc < 0)
        return rc;
    int removed = rm_one (rm, operand, path, recursive, err);
    if (removed == RM_PARTLY)
        tool_error (path,
                    "none of its history was erased, because the files or versions "
                    "named above remain; repeat the command when they can be deleted");
    if (removed != 0 && removed != DFS_ENOENT)
        return removed;
    if (rm->dry_run)
        return rm_now_preview (rm->dfs, path, recursive, err);
    rc = erasures_add (&rm->erasures, path, began.version, removed == 0, err);
    if (rc < 0 && removed == 0) {
        const dfs_error_t why = *err;
        snprintf (err->text, sizeof err->text,
                  "deleted, but its history was not erased: %.400s", why.text);
    }
    return rc;
}

const tool_option_t rm_options[] = {
    {'r', "recursive", NULL, "delete directories and their contents",
     TOOL_FLAG (rm_t, recursive)},
    {'f', "force", NULL, "ignore paths that do not exist", TOOL_FLAG (rm_t, force)},
    {0, "purge", NULL,
     "also erase the history, snapshots and versions of PATH (administrators only)",
     TOOL_FLAG (rm_t, purge)},
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (rm_t, dry_run)},
    {'R', "", NULL, NULL, TOOL_FLAG (rm_t, recursive)},
    {0},
};

int verb_rm (tool_call_t *call)
{
    rm_t *rm = TOOL_ARGS (call, rm_t);
    const bool erases = rm->purge && !rm->dry_run;
    if (tool_common.json && !erases)
        tool_usage ("--json applies only with --purge, and not with --dry-run");
    rm->dfs = rm->erasures.dfs = tool_open ();
    rm->erasures.status = &rm->status;
    if (erases)
        erasure_note_interrupts ();
    if (rm->purge) /* the erase would not reach the history of another cluster */
        dfs_confine (rm->dfs);
    for (int i = 0; i < call->n; i++) {
        char *path = path_remote (call->operands[i]);
        dfs_error_t err = {0};
        if (strcmp (path, "/") == 0) {
            tool_error (path, "cannot delete the root directory");
            tool_worst (&rm->status, TOOL_EXIT_FAILED);
        } else if (rm->purge) {
            int rc = rm_now (rm, call->operands[i], path, rm->recursive, &err);
            rm_report (rm, path, rc, err.text);
        } else if (rm->recursive || rm->dry_run ||
                   path_means_directory (call->operands[i])) {
            int rc = rm_one (rm, call->operands[i], path, rm->recursive, &err);
            if (rc == 0 && rm->recursive && !rm->dry_run)
                rm_hint (path);
            rm_report (rm, path, rc, err.text);
        } else {
            rm->paths[rm->n++] = path;
            path = NULL;
            if (rm->n == RM_BATCH)
                rm_flush (rm);
        }
        free (path);
    }
    rm_flush (rm);
    erasures_finish (&rm->erasures);
    int status = rm->status;
    dfs_close (&rm->dfs);
    return status;
}

/* Changes that a command has made. */
typedef struct run {
    dfs_t *dfs;
    claims_t claims;
    dfs_t *unrouted; /* a copied source must be deleted where it was read */
    move_options_t options;
    bool reported, has_bar; /* about the current move */
    inherit_policy_t inherit;
    losses_t losses;
    int status;
    bool dry_run;
} run_t;

static void move_failed (const char *path, const dfs_error_t *err, void *arg)
{
    run_t *move = arg;

    move->reported = true;
    tool_worst (&move->status, tool_fail (path, err));
}

static void move_lost (const tree_event_t *event, void *arg)
{
    losses_note (&((run_t *)arg)->losses, event);
}

static void move_stays (const char *path, void *arg)
{
    (void)arg;
    tool_error (path, "note: all files have moved, but empty directories stay here, "
                      "because their permissions protect the old versions");
}

static int move_progress (const dfs_progress_t *now, void *arg)
{
    run_t *move = arg;

    if (!move->has_bar)
        progress_begin ("mv", tool_common.quiet);
    move->has_bar = true;
    return progress_update (now, NULL);
}

static void move_done (const dfs_change_t *change, void *arg)
{
    run_t *move = arg;
    dfs_error_t err = change->err;
    const uint32_t reason = err.code < 0 ? error_reason (&err) : 0;

    if (!move->unrouted && (reason || err.code == DFS_EXDEV)) {
        move->unrouted = tool_open_now ();
        route_set_mirror_hooks (move->unrouted, &(route_mirror_hooks_t){0});
    }
    move->reported = move->has_bar = false;
    const int rc =
        move_after_rename (move->unrouted ? move->unrouted : move->dfs, change->path,
                           change->other, &move->options, &err);
    progress_end ();
    progress_finish_signal ();
    if (rc == 0 || change->err.code == 0 || move->reported)
        claims_take (&move->claims, change->other);
    if (rc == 0) {
        char *above =
            reason == REASON_MOVE_UNFINISHED_ABOVE ? path_above (change->other) : NULL;
        inherit_policy_moved (&move->inherit, change->path,
                              above ? above : change->other);
        free (above);
    } else if (error_reason (&err) == REASON_MOVE_WEAKENS_KEY) {
        tool_error (change->path, "%s: add --allow-plaintext to move it anyway",
                    err.text);
        tool_worst (&move->status, dfs_error_status (rc));
    } else if (!move->reported)
        tool_worst (&move->status,
                    error_path_report (move->dfs, change->path, change->other, &err));
}

/* Gives operand I the name TO. MAY_EXIST is false if TO is known to be missing. */
static void move_one (run_t *move, change_batch_t *batch, stat_batch_t *sources,
                      size_t i, const char *to, bool may_exist)
{
    const char *from = sources->paths[i];
    const bool no_replace = move->options.no_replace;
    dfs_error_t err = {0};
    if (!claims_operand (&move->claims, from, from, to))
        return;
    change_batch_flush_overlap (batch, from, to);
    if (claims_taken (&move->claims, from, to, &move->status))
        return;
    if (path_check (move->dfs, sources->operands[i], from, false, &err) < 0 ||
        (may_exist && !no_replace &&
         stat_batch_check_symlink (sources, i, to, &err) < 0))
        tool_worst (&move->status, tool_fail (from, &err));
    else if (move->dry_run) {
        const int flags = DFS_PUT_CREATE | (no_replace ? 0 : DFS_PUT_REPLACE);
        preview_move (&(preview_t){move->dfs, flags, &move->status}, from, to);
    } else
        change_batch_add (batch, &(dfs_change_t){.kind = DFS_CHANGE_RENAME,
                                                 .path = from,
                                                 .other = to,
                                                 .option = no_replace});
}

/* If TARGET is the copy of an unfinished move of OPERAND, the repeated command
 * continues that move, and does not move OPERAND into the copy. */
static int detect_repetition (dfs_t *dfs, const char *operand, target_t *target,
                              dfs_error_t *err)
{
    char *from = path_remote (operand);
    const int rc = dfs_tree_is_moving (dfs, from, target->path, err);

    target->into = rc == 0;
    free (from);
    return rc < 0 ? rc : 0;
}

typedef struct move_args {
    bool no_replace; /* the last of -n and -f counts, as with mv(1) */
    bool decrypt, dry_run, inherit;
} move_args_t;

const tool_option_t move_options[] = {
    {'n', "no-clobber", NULL, "do not overwrite anything; exit with status 4 instead",
     TOOL_FLAG (move_args_t, no_replace)},
    {0, "allow-plaintext", NULL, "allow a move that removes or weakens encryption",
     TOOL_FLAG (move_args_t, decrypt)},
    {0, "inherit-policy", NULL, INHERIT_POLICY_HELP, TOOL_FLAG (move_args_t, inherit)},
    {'f', "force", NULL, NULL, TOOL_SET (move_args_t, no_replace, false)},
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (move_args_t, dry_run)},
    {0},
};

int verb_mv (tool_call_t *call)
{
    const move_args_t *args = TOOL_ARGS (call, move_args_t);
    target_t target = {0};
    dfs_error_t err = {0};

    int n = call->n - 1;
    run_t move = {.dfs = tool_open (),
                  .claims = {.many = n > 1},
                  .losses.requested = KEEP_ALL,
                  .dry_run = args->dry_run};
    move.options = (move_options_t){.no_replace = args->no_replace,
                                    .allow_plaintext = args->decrypt,
                                    .inherit_policy = args->inherit,
                                    .failed = move_failed,
                                    .lost = move_lost,
                                    .stays = move_stays,
                                    .progress = move_progress,
                                    .arg = &move};
    move.inherit = (inherit_policy_t){
        .dfs = move.dfs, .assign = args->inherit, .status = &move.status};
    change_batch_t batch = {.dfs = move.dfs, .done = move_done, .arg = &move};
    const char *dest = call->operands[call->n - 1];
    /* `mv DIR NEW/` names a directory that is about to be. */
    int rc = target_remote (move.dfs, dest, n > 1, &target, &err);
    if (rc == DFS_ENOENT && n == 1 && !target.exists) {
        dfs_stat_t st = {0};
        char *from = path_remote (call->operands[0]);
        if (dfs_stat (move.dfs, from, false, &st, NULL) == 0 &&
            st.type == DFS_DIRECTORY)
            rc = 0;
        dfs_stat_clear (&st);
        free (from);
    }
    if (rc == 0 && n == 1 && target.into)
        rc = detect_repetition (move.dfs, call->operands[0], &target, &err);
    if (rc < 0)
        move.status = tool_fail (dest, &err);
    stat_batch_t sources = {move.dfs, call->operands, path_remotes (call->operands, n),
                            .n = (size_t)n};
    for (size_t i = 0; i < sources.n && rc == 0; i++) {
        char *to = target_for (&target, path_last (sources.paths[i]));
        move_one (&move, &batch, &sources, i, to, target.exists);
        free (to);
    }
    stat_batch_clear (&sources);
    path_free (sources.paths, n);
    change_batch_finish (&batch);
    losses_finish (&move.losses, &move.status);
    target_clear (&target);
    claims_clear (&move.claims);
    inherit_policy_finish (&move.inherit);
    dfs_close (&move.unrouted);
    dfs_close (&move.dfs);
    return move.status;
}

static void make_done (const dfs_change_t *change, void *arg)
{
    run_t *run = arg;
    if (change->err.code < 0)
        tool_worst (&run->status,
                    error_path_report (run->dfs, NULL, change->path, &change->err));
}

static uint64_t parse_mode (const char *option, const char *text)
{
    char *end;
    unsigned long mode = strtoul (text, &end, 8);

    if (!*text || *end || mode > 07777)
        tool_usage ("%s: '%s' is not an octal mode", option, text);
    return mode;
}

const tool_option_t mkdir_options[] = {
    {'p', "parents", NULL, "create missing parents, and accept existing directories",
     TOOL_FLAG (dfs_encrypt_options_t, parents)},
    {'m', "mode", "MODE", "set the mode bits, in octal (default: 777 minus umask)",
     TOOL_PARSED (dfs_encrypt_options_t, mode, parse_mode)},
    {0, "encrypt", "managed|end-to-end",
     "give the directory its own key, which the cluster manages or which stays on this "
     "machine",
     TOOL_PARSED (dfs_encrypt_options_t, kind, encryption_parse_kind)},
    {0, "compress", NULL,
     "allow compression in an end-to-end directory; it reveals how compressible the "
     "files are",
     TOOL_FLAG (dfs_encrypt_options_t, compress)},
    {TOOL_DEFAULTS (dfs_encrypt_options_t, .kind = DFS_KEY_NONE, .mode = UINT32_MAX)},
};

int verb_mkdir (tool_call_t *call)
{
    dfs_encrypt_options_t encrypt = *TOOL_ARGS (call, dfs_encrypt_options_t);

    if (encrypt.mode == UINT32_MAX)
        encrypt.mode = DFS_MODE_UMASK (0777, io_umask ());
    if (encrypt.compress && encrypt.kind != DFS_KEY_END_TO_END)
        tool_usage (
            "--compress applies only with '--encrypt end-to-end'; elsewhere the "
            "policy decides");
    int n = call->n;
    char **paths = path_remotes (call->operands, n);
    run_t make = {.dfs = tool_open ()};
    change_batch_t batch = {.dfs = make.dfs, .done = make_done, .arg = &make};
    for (int i = 0; i < n; i++) {
        dfs_error_t err = {0};
        if (encrypt.kind != DFS_KEY_NONE)
            tool_worst (&make.status, encryption_mkdir (make.dfs, paths[i], &encrypt));
        else if (!encrypt.parents)
            change_batch_add (&batch, &(dfs_change_t){.kind = DFS_CHANGE_MKDIR,
                                                      .path = paths[i],
                                                      .mode = encrypt.mode});
        else if (path_make (make.dfs, paths[i], encrypt.mode, &err) < 0)
            tool_worst (&make.status,
                        error_path_report (make.dfs, NULL, paths[i], &err));
    }
    change_batch_finish (&batch);
    path_free (paths, n);
    dfs_close (&make.dfs);
    return make.status;
}

static void rmdir_done (const dfs_change_t *change, void *arg)
{
    run_t *run = arg;
    if (change->err.code < 0)
        tool_worst (&run->status, tool_fail (change->path, &change->err));
}

const tool_option_t rmdir_options[] = {
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (tool_preview_t, dry_run)},
    {0},
};

int verb_rmdir (tool_call_t *call)
{
    const tool_preview_t *args = TOOL_ARGS (call, tool_preview_t);
    run_t run = {.dfs = tool_open ()};
    change_batch_t batch = {.dfs = run.dfs, .done = rmdir_done, .arg = &run};
    for (int i = 0; i < call->n; i++) {
        char *path = path_remote (call->operands[i]);
        dfs_change_t change = {.kind = DFS_CHANGE_RMDIR, .path = path};
        if (!args->dry_run)
            change_batch_add (&batch, &change);
        else if (preview_rmdir (run.dfs, path, &change.err) < 0)
            rmdir_done (&change, &run);
        free (path);
    }
    change_batch_finish (&batch);
    dfs_close (&run.dfs);
    return run.status;
}
