/* SPDX-License-Identifier: MPL-2.0 */
/* Implements cp within one cluster, which clones files unless their key changes. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/access/encryption.h"
#include "client/cli/namespace/inherit_policy.h"
#include "client/cli/remote/copy_remote.h"
#include "client/cli/transfer/resume_hint.h"
#include "client/cli/util/claims.h"
#include "client/cli/util/error_path.h"
#include "client/cli/util/losses.h"
#include "client/cli/util/preview.h"
#include "client/cli/util/stat_batch.h"
#include "client/cli/verbs.h"
#include "client/tool/paths.h"
#include "common/memory.h"

enum { CHECK_BATCH = 256 };

typedef struct copy {
    dfs_t *dfs;
    dfs_t *source; /* the same, or, with --at, as it was then */
    bool recursive;
    tree_options_t tree;
    claims_t claims;
    char **files; /* borrowed operands that are copied together */
    size_t n_files;
    char *cloned[CHECK_BATCH]; /* their modes are not checked yet */
    size_t n_cloned;
    inherit_policy_t inherit;
    losses_t losses;
    int status;
} copy_t;

/* Clears the set-ID bits that the sources of the clones did not show. Below
 * FEATURE_SETID_RULES, the brokers hide the bits of a program that a user has changed.
 */
static void check_clones (copy_t *copy)
{
    if (copy->n_cloned == 0)
        return;
    dfs_stat_t *st = memory_zalloc (copy->n_cloned * sizeof *st);
    int codes[CHECK_BATCH] = {0};
    dfs_error_t err = {0};
    int rc = dfs_stat_many (copy->dfs, (const char *const *)copy->cloned,
                            copy->n_cloned, false, st, codes, &err);

    if (rc < 0 && rc != DFS_ENOENT)
        tool_worst (&copy->status, tool_fail (NULL, &err));
    inherit_policy_check (&copy->inherit, copy->cloned, st, codes, copy->n_cloned);
    for (size_t i = 0; i < copy->n_cloned; i++) {
        if (st[i].type == DFS_FILE && st[i].mode & MODE_SET_ID &&
            dfs_setattr (copy->dfs, copy->cloned[i], st[i].mode & ~MODE_SET_ID,
                         UINT64_MAX, &err) < 0)
            tool_worst (&copy->status, tool_fail (copy->cloned[i], &err));
        dfs_stat_clear (&st[i]);
        free (copy->cloned[i]);
    }
    copy->n_cloned = 0;
    free (st);
}

static void note_clone (copy_t *copy, const char *to)
{
    copy->cloned[copy->n_cloned++] = memory_strdup (to);
    if (copy->n_cloned == CHECK_BATCH)
        check_clones (copy);
}

static int on_event (const tree_event_t *event, void *arg)
{
    copy_t *copy = arg;
    const bool file = event->step->phase == TREE_FILE;

    if (event->error && event->path != event->dest)
        tool_worst (&copy->status, tool_fail (event->path, event->error));
    else if (event->error)
        tool_worst (&copy->status,
                    error_path_report (copy->dfs, file ? event->source : NULL,
                                       event->dest, event->error));
    else if (event->kind == TREE_LOST)
        losses_note (&copy->losses, event);
    else if (event->token)
        encryption_print_new_vault (event->dest, event->token);
    else if (event->cloned)
        note_clone (copy, event->dest);
    return 0;
}

/* Returns true if SOURCE may be copied to DEST. A dry run shows the effect. */
static bool claim (copy_t *copy, const char *source, const char *dest, bool directory)
{
    const int flags = DFS_PUT_CREATE | (copy->tree.no_replace ? 0 : DFS_PUT_REPLACE);

    if (copy->tree.dry_run)
        preview_write (&(preview_t){copy->dfs, flags, &copy->status}, dest, directory);
    else if (!directory && claims_taken (&copy->claims, source, dest, &copy->status))
        return false;
    else if (!directory)
        claims_take (&copy->claims, dest);
    return true;
}

static int on_entry (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                     dfs_error_t *err)
{
    copy_t *copy = arg;
    char *source = path_join (copy->tree.from.path, from->path),
         *dest = path_join (copy->tree.to.path, to->path);
    const bool claimed = claim (copy, source, dest, from->type == DFS_DIRECTORY);

    (void)err;
    free (source);
    free (dest);
    return claimed ? 0 : TREE_SKIP;
}

/* Copies FROM, or else the queued files. If the user has NAMED the path TO, it may be a
 * symlink to a directory. */
static void run_copy (copy_t *copy, const char *from, const char *to, bool named)
{
    copy->tree.from = (tree_root_t){copy->source, from ? from : *copy->files};
    copy->tree.to = (tree_root_t){copy->dfs, to};
    copy->tree.follow_to = named;
    copy->tree.sources = from ? NULL : copy->files;
    copy->tree.n_sources = copy->n_files;
    copy->tree.visit = from ? on_entry : NULL;
    tree_copy (&copy->tree, NULL, NULL);
    check_clones (copy);
}

static void copy_files (copy_t *copy, const target_t *target)
{
    qsort (copy->files, copy->n_files, sizeof *copy->files, path_by_name);
    copy->tree.follow_from = !copy->recursive;
    if (copy->n_files > 0 && !copy->tree.dry_run)
        run_copy (copy, NULL, target->path, true);
    copy->n_files = 0;
}

static void copy_directory (copy_t *copy, const char *from, const char *name,
                            const target_t *target, const char *to)
{
    dfs_error_t err = {0};

    copy_files (copy, target);
    if (*name && target->into && !copy->tree.dry_run)
        resume_hint_if_repeated ("cp", &(tree_root_t){copy->source, from},
                                 &(tree_root_t){copy->dfs, target->path});
    copy->tree.follow_from = true; /* the operand may be a symlink with a final slash */
    if (path_is_within (to, from)) {
        tool_error (from, "cannot copy a directory into itself");
        tool_worst (&copy->status, dfs_error_status (DFS_ELOOP));
    } else if (!target->exists && !copy->tree.dry_run &&
               path_make_parents (copy->dfs, to, &err) < 0)
        tool_worst (&copy->status, error_path_report (copy->dfs, NULL, to, &err));
    else
        run_copy (copy, from, to, !target->into || !*name);
}

/* Copies operand I of LOOKUPS, which is called NAME in its new place. */
static void copy_one (copy_t *copy, stat_batch_t *lookups, size_t i, const char *name,
                      const target_t *target)
{
    char *from = lookups->paths[i], *to = target_for (target, name);
    dfs_stat_t st = {0};
    dfs_error_t err = {0};

    copy->tree.follow_from = !copy->recursive;
    if (!claims_operand (&copy->claims, from, from, to))
        ;
    else if (stat_batch_get (lookups, i, &st, &err) < 0)
        tool_worst (&copy->status, tool_fail (from, &err));
    else if (st.type == DFS_DIRECTORY && copy->recursive)
        copy_directory (copy, from, name, target, to);
    else if (st.type == DFS_DIRECTORY) {
        tool_error (from, "is a directory; use -r to copy directories");
        tool_worst (&copy->status, dfs_error_status (DFS_EISDIR));
    } else if (!copy->claims.many || !*name)
        run_copy (copy, from, to, false);
    else if (claim (copy, from, to, false))
        copy->files[copy->n_files++] = from;
    dfs_stat_clear (&st);
    free (to);
}

static void copy_all (copy_t *copy, char **operands, int n, const target_t *target)
{
    const char **names = memory_zalloc ((size_t)n * sizeof *names);
    stat_batch_t lookups = {.dfs = copy->source,
                            .operands = operands,
                            .paths = memory_zalloc ((size_t)n * sizeof *lookups.paths),
                            .n = (size_t)n,
                            .follow = !copy->recursive};
    copy->files = memory_calloc ((size_t)n, sizeof *copy->files);
    for (int i = 0; i < n; i++)
        lookups.paths[i] = path_source (operands[i], &names[i]);
    for (int i = 0; i < n; i++)
        copy_one (copy, &lookups, (size_t)i, names[i], target);
    copy_files (copy, target);
    free (copy->files);
    stat_batch_clear (&lookups);
    path_free (lookups.paths, n);
    free (names);
}

typedef struct cp_args {
    copy_remote_options_t far;
    bool inherit_policy;
} cp_args_t;

const tool_option_t cp_options[] = {
    {'r', "recursive", NULL, "copy directories and their contents, file by file",
     TOOL_FLAG (cp_args_t, far.recursive)},
    {'n', "no-clobber", NULL,
     "do not overwrite files; exit with status 4 if one exists",
     TOOL_FLAG (cp_args_t, far.no_clobber)},
    {'R', "", NULL, NULL, TOOL_FLAG (cp_args_t, far.recursive)},
    {'a', "archive", NULL, NULL, TOOL_SET (cp_args_t, far.preserve, 'a'),
     TOOL_ALSO (cp_args_t, far.recursive)}, /* mode and time are always kept */
    {'p', "", NULL, NULL, TOOL_SET (cp_args_t, far.preserve, 'p')},
    {'f', "force", NULL, NULL, TOOL_IGNORED},
    {0, "at", "WHEN",
     "copy SRC as it was at WHEN: a time ago (10m), a time (14:00), a version or a "
     "snapshot name",
     TOOL_TEXT (tool_common_t, at)},
    {0, "delete", NULL,
     "delete the entries in DEST that SRC does not have (only between clusters)",
     TOOL_FLAG (cp_args_t, far.remove)},
    {0, "delete-max", "N", COPY_DELETE_MAX_HELP,
     TOOL_NUMBER (cp_args_t, far.remove_max, 0, UINT64_MAX)},
    {0, "inherit-policy", NULL, INHERIT_POLICY_HELP,
     TOOL_FLAG (cp_args_t, inherit_policy)},
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (cp_args_t, far.dry_run)},
    {0},
};

int verb_cp (tool_call_t *call)
{
    const cp_args_t *args = TOOL_ARGS (call, cp_args_t);
    copy_t copy = {.recursive = args->far.recursive,
                   .tree = {.same_cluster = true,
                            .requested = KEEP_FOR_COPY,
                            .no_replace = args->far.no_clobber,
                            .dry_run = args->far.dry_run,
                            .event = on_event,
                            .arg = &copy},
                   .inherit.assign = args->inherit_policy};
    target_t target = {0};
    dfs_error_t err = {0};

    int n = call->n - 1;
    if (copy_remote (&args->far, call->operands, n + 1, &copy.status))
        return copy.status;
    if (args->far.preserve && !tool_common.quiet)
        tool_error (
            NULL,
            "warning: -%c preserves modes and times, but not owners or hard links",
            args->far.preserve);
    const char *dest = call->operands[call->n - 1];
    copy.claims.many = n > 1;
    copy.source = tool_open ();
    copy.dfs = tool_common.at ? tool_open_now () : copy.source;
    copy.inherit.dfs = copy.dfs;
    copy.inherit.status = &copy.status;
    if (target_remote (copy.dfs, dest, n > 1, &target, &err) < 0)
        copy.status = tool_fail (dest, &err);
    else
        copy_all (&copy, call->operands, n, &target);
    losses_finish (&copy.losses, &copy.status);
    inherit_policy_finish (&copy.inherit);
    target_clear (&target);
    claims_clear (&copy.claims);
    if (copy.dfs != copy.source)
        dfs_close (&copy.source);
    dfs_close (&copy.dfs);
    return copy.status;
}
