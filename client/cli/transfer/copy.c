/* SPDX-License-Identifier: MPL-2.0 */
/* Implements cp, which clones files unless their key changes (copy_across.h). */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/namespace/inherit_policy.h"
#include "client/cli/remote/copy_remote.h"
#include "client/cli/transfer/change.h"
#include "client/cli/transfer/copy_across.h"
#include "client/cli/transfer/descend.h"
#include "client/cli/transfer/modes.h"
#include "client/cli/transfer/resume_hint.h"
#include "client/cli/util/change_batch.h"
#include "client/cli/util/claims.h"
#include "client/cli/util/error_path.h"
#include "client/cli/util/omitted.h"
#include "client/cli/util/preview.h"
#include "client/cli/util/stat_batch.h"
#include "client/cli/verbs.h"
#include "client/tool/folders.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/memory.h"

enum { CHECK_BATCH = 256 };

/* A directory that was made. */
typedef struct later {
    char *path;
    uint64_t mtime_ns;
    struct later *next;
} later_t;

/* The top of the tree, or a key root in it, that contains the current entry. */
typedef struct key_scope {
    char *rel;
    uint64_t key_id;
} key_scope_t;

typedef struct copy {
    dfs_t *dfs;
    dfs_t *source; /* the same, or, with --at, as it was then */
    bool recursive, no_replace, dry_run;
    const char *from, *to; /* tops of the tree under way */
    bool from_key_root;    /* FROM has its own key */
    descend_t way;         /* of the tree under way */
    bool told;             /* why it ended early */
    claims_t claims;
    change_batch_t clones;
    char *cloned[CHECK_BATCH]; /* their modes are not checked yet */
    size_t n_cloned;
    inherit_policy_t inherit;
    copy_across_t across;
    key_scope_t *scopes; /* the innermost is the last */
    size_t n_scopes, scopes_cap;
    int status;
    later_t *later;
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

static void clone_done (const dfs_change_t *change, void *arg)
{
    copy_t *copy = arg;
    dfs_error_t target = {.code = change->err.code};
    if (target.code == DFS_EXDEV)
        copy_across_add (&copy->across, change->path, change->other);
    else if (error_path_is_target (target.code))
        tool_worst (&copy->status, tool_fail (change->other, &target));
    else if (target.code < 0)
        tool_worst (&copy->status,
                    tool_fail (target.code == DFS_EQUOTA ? change->other : change->path,
                               &change->err));
    if (change->err.code == 0)
        note_clone (copy, change->other);
}

static void clone_file (copy_t *copy, const char *from, const char *to)
{
    change_batch_add (&copy->clones, &(dfs_change_t){.kind = DFS_CHANGE_CLONE,
                                                     .path = from,
                                                     .other = to,
                                                     .option = copy->no_replace});
}

/* A clone may keep the set-ID bits, but does not copy the owner. A copy
 * through this machine commits both or neither. */
static bool has_set_id (const dfs_stat_t *st)
{
    return st->type == DFS_FILE && st->mode & MODE_SET_ID;
}

static void copy_leaf (copy_t *copy, const char *from, const char *to,
                       const dfs_stat_t *st)
{
    dfs_error_t err = {0};
    int rc = 0;
    if (claims_taken (&copy->claims, from, to, &copy->status))
        return;
    if (st->type == DFS_SYMLINK)
        rc = dfs_symlink (copy->dfs, st->target ? st->target : "", to,
                          !copy->no_replace, &err);
    else if (has_set_id (st))
        copy_across_add (&copy->across, from, to);
    else if (copy->claims.many)
        clone_file (copy, from, to);
    else if ((rc = dfs_clone (copy->source, from, to, copy->no_replace, &err)) == 0)
        note_clone (copy, to);
    if (rc == DFS_EXDEV)
        copy_across_add (&copy->across, from, to);
    else if (rc < 0)
        tool_worst (&copy->status, error_path_report (copy->dfs, from, to, &err));
    else
        claims_take (&copy->claims, to);
}

/* What is copied into the directory TO changes its time: it gets the right one after.
 */
static void keep_time (copy_t *copy, const char *to, const dfs_stat_t *st)
{
    later_t *later = malloc (sizeof *later);
    assert (later);
    *later = (later_t){strdup (to), st->mtime_ns, copy->later};
    assert (later->path);
    copy->later = later;
}

static void finish (copy_t *copy)
{
    change_batch_flush (&copy->clones);
    check_clones (copy);
    copy_across_flush (&copy->across);
    tool_finish (copy->source);
    if (copy->dfs != copy->source)
        tool_finish (copy->dfs);
}

static void set_times (copy_t *copy)
{
    finish (copy);
    while (copy->later) {
        later_t *later = copy->later;
        copy->later = later->next;
        change_attributes (copy->dfs, &copy->status, later->path, UINT32_MAX,
                           later->mtime_ns);
        free (later->path);
        free (later);
    }
}

/* Returns true if the directory REL, which has the key ID, is a key root. The
 * directories of a tree must be passed in listing order. */
static bool enter_key_scope (copy_t *copy, const char *rel, uint64_t id)
{
    while (copy->n_scopes > 1 &&
           !path_is_within (rel, copy->scopes[copy->n_scopes - 1].rel))
        free (copy->scopes[--copy->n_scopes].rel);
    if (copy->n_scopes > 0 && copy->scopes[copy->n_scopes - 1].key_id == id)
        return false;
    ARRAY_GROW (copy->scopes, copy->scopes_cap, copy->n_scopes);
    copy->scopes[copy->n_scopes++] = (key_scope_t){memory_strdup (rel), id};
    return id && (*rel || copy->from_key_root);
}

/* Like a clone, the new directory TO gets the ACLs of its source REL, and otherwise
 * keeps the inherited ones. The default ACL of an existing parent limits them. */
static int copy_acls (const copy_t *copy, const char *rel, const char *to,
                      dfs_error_t *err)
{
    char *from = path_join (copy->from, rel);
    archive_attributes_t change = {
        .mode = UINT32_MAX, .uid = ID_NONE, .gid = ID_NONE, .mtime_ns = UINT64_MAX};
    int rc = archive_read_xattrs (copy->source, from, true, &change.xattrs, err);

    xattr_set_keep_acls (&change.xattrs);
    const bool top = strcmp (rel, copy->way.fresh) == 0;
    for (size_t i = 0; rc == 0 && top && i < change.xattrs.n; i++)
        rc = folder_limit_acl (copy->dfs, to, change.xattrs.list[i]->value.data,
                               change.xattrs.list[i]->value.len, err);
    if (rc == 0 && change.xattrs.n > 0)
        rc = archive_set (copy->dfs, to, &change, err);
    xattr_set_clear (&change.xattrs);
    free (from);
    return rc;
}

/* The directory REL of the tree, ST in the source, is made at TO if it is not there. */
static int copy_directory (copy_t *copy, const char *rel, const char *to, bool named,
                           const dfs_stat_t *st, const list_extra_t *extra)
{
    dfs_error_t err = {0};
    const uint32_t mode = st->mode & ~MODE_SET_ID;
    const enum descent descent = descend (&copy->way, copy->dfs, rel, to, named, &err);
    int rc = 0;
    if (enter_key_scope (copy, rel, extra->key_id) && descent != DESCENT_REFUSED &&
        !extra->denied) {
        char *from = path_join (copy->from, rel);
        const bool keyed = copy_across_key_root (&copy->across, from, to, mode);
        free (from);
        if (!keyed) {
            descend_refuse (&copy->way, rel);
            return DFS_ENOKEY;
        }
    }
    switch (descent) {
    case DESCENT_REFUSED:
        rc = err.code;
        break;
    case DESCENT_FRESH:
        rc = *rel ? dfs_mkdir (copy->dfs, to, mode, true, &err)
                  : path_make (copy->dfs, to, mode, &err);
        if (rc == 0 && extra->xattrs && !extra->denied)
            rc = copy_acls (copy, rel, to, &err);
        break;
    case DESCENT_THERE:
        break;
    }
    if (rc < 0)
        tool_worst (&copy->status, error_path_report (copy->dfs, NULL, to, &err));
    else if (!extra->denied &&
             !copy_across_protect (&copy->across, to, extra->is_private,
                                   *rel ? extra->enforces_modes : extra->modes_apply)) {
        descend_refuse (&copy->way, rel);
        rc = DFS_EPERM;
    } else
        keep_time (copy, to, st);
    return rc;
}

static int each (const char *rel, const dfs_stat_t *st, const list_extra_t *extra,
                 void *arg)
{
    copy_t *copy = arg;
    if (descend_skips (&copy->way, rel))
        return 0;
    char *from = path_join (copy->from, rel), *to = path_join (copy->to, rel);
    int rc = 0;
    if (st->type == DFS_DIRECTORY) {
        dfs_stat_t marked = *st;
        marked.mode = list_copy_mode (st, extra);
        rc = copy_directory (copy, rel, to, false, &marked, extra);
        if (descend_skips (&copy->way, rel))
            rc = 0; /* the rest of the tree has its place */
    } else if (!claims_taken (&copy->claims, from, to, &copy->status)) {
        claims_take (&copy->claims, to);
        if (st->type == DFS_SYMLINK)
            change_symlink (copy->dfs, &copy->status, st->target ? st->target : "", to,
                            st->mtime_ns, !copy->no_replace);
        else if (has_set_id (st))
            copy_across_add (&copy->across, from, to);
        else
            clone_file (copy, from, to);
    }
    free (from);
    free (to);
    copy->told = rc < 0;
    return rc;
}

/* NAMED: the user said TO, which may then be a symlink to a directory. */
static void copy_tree (copy_t *copy, const char *from, const char *to, bool named,
                       const dfs_stat_t *st)
{
    dfs_error_t err = {0};
    if (path_is_within (to, from)) { /* would never end */
        tool_error (from, "cannot copy a directory into itself");
        tool_worst (&copy->status, dfs_error_status (DFS_ELOOP));
        return;
    }
    list_extra_t extra = {0};
    int rc = copy_across_extra (copy->source, from, &extra, &err);
    if (rc == 0)
        rc = copy_across_is_key_root (copy->source, from, extra.key_id, &err);
    if (rc < 0) {
        tool_worst (&copy->status, tool_fail (from, &err));
        return;
    }
    copy->from_key_root = rc > 0;
    copy->from = from;
    copy->to = to;
    if (copy_directory (copy, "", to, named, st, &extra) == 0) {
        copy->told = false;
        if (omitted_list (copy->source, from, each, copy, &copy->status, &err) < 0 &&
            !copy->told)
            tool_worst (&copy->status, tool_fail (from, &err));
        set_times (copy);
        finish (copy);
    }
    descend_clear (&copy->way);
    while (copy->n_scopes > 0)
        free (copy->scopes[--copy->n_scopes].rel);
}

/* Number I of LOOKUPS, which is called NAME in its new place. */
static void copy_one (copy_t *copy, stat_batch_t *lookups, size_t i, const char *name,
                      const target_t *target)
{
    const char *from = lookups->paths[i];
    char *to = target_for (target, name);
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    if (!claims_operand (&copy->claims, from, from, to))
        ;
    else if (stat_batch_get (lookups, i, &st, &err) < 0)
        tool_worst (&copy->status, tool_fail (from, &err));
    else if (copy->dry_run && (copy->recursive || st.type != DFS_DIRECTORY)) {
        const int flags = DFS_PUT_CREATE | (copy->no_replace ? 0 : DFS_PUT_REPLACE);
        preview_copy (&(preview_t){copy->dfs, flags, &copy->status}, copy->source, from,
                      &st, to);
    } else if (st.type != DFS_DIRECTORY)
        copy_leaf (copy, from, to, &st);
    else if (copy->recursive) {
        if (*name && target->into)
            resume_hint_if_repeated (
                "cp", &(resume_hint_location_t){copy->source, from},
                &(resume_hint_location_t){copy->dfs, target->path});
        copy_tree (copy, from, to, !target->into || !*name, &st);
    } else {
        tool_error (from, "is a directory; use -r to copy directories");
        tool_worst (&copy->status, dfs_error_status (DFS_EISDIR));
    }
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
    for (int i = 0; i < n; i++)
        lookups.paths[i] = path_source (operands[i], &names[i]);
    for (int i = 0; i < n; i++)
        copy_one (copy, &lookups, (size_t)i, names[i], target);
    finish (copy);
    stat_batch_clear (&lookups);
    path_free (lookups.paths, n);
    free (names);
}

typedef struct cp_args {
    copy_remote_options_t far;
    int preserve; /* the letter of the last -a or -p, or 0 */
    bool inherit_policy;
} cp_args_t;

const tool_option_t cp_options[] = {
    {'r', "recursive", NULL, "copy directories and their contents, file by file",
     TOOL_FLAG (cp_args_t, far.recursive)},
    {'n', "no-clobber", NULL,
     "do not overwrite files; exit with status 4 if one exists",
     TOOL_FLAG (cp_args_t, far.no_clobber)},
    {'R', "", NULL, NULL, TOOL_FLAG (cp_args_t, far.recursive)},
    {'a', "archive", NULL, NULL, TOOL_SET (cp_args_t, preserve, 'a'),
     TOOL_ALSO (cp_args_t, far.recursive)}, /* mode and time are always kept */
    {'p', "", NULL, NULL, TOOL_SET (cp_args_t, preserve, 'p')},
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
                   .no_replace = args->far.no_clobber,
                   .dry_run = args->far.dry_run,
                   .inherit.assign = args->inherit_policy};
    target_t target = {0};
    dfs_error_t err = {0};

    int n = call->n - 1;
    if (copy_remote (&args->far, call->operands, n + 1, &copy.status))
        return copy.status;
    if (args->preserve)
        modes_warn_owners (args->preserve);
    const char *dest = call->operands[call->n - 1];
    copy.claims.many = n > 1;
    copy.source = tool_open ();
    copy.dfs = tool_common.at ? tool_open_now () : copy.source;
    copy.inherit.dfs = copy.dfs;
    copy.inherit.status = &copy.status;
    copy.clones =
        (change_batch_t){.dfs = copy.source, .done = clone_done, .arg = &copy};
    copy.across = (copy_across_t){.source = copy.source,
                                  .dfs = copy.dfs,
                                  .no_replace = copy.no_replace,
                                  .status = &copy.status};
    if (target_remote (copy.dfs, dest, n > 1, &target, &err) < 0)
        copy.status = tool_fail (dest, &err);
    else
        copy_all (&copy, call->operands, n, &target);
    change_batch_finish (&copy.clones);
    inherit_policy_finish (&copy.inherit);
    free (copy.scopes);
    target_clear (&target);
    claims_clear (&copy.claims);
    if (copy.dfs != copy.source)
        dfs_close (&copy.source);
    dfs_close (&copy.dfs);
    return copy.status;
}
