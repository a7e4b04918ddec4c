/* SPDX-License-Identifier: MPL-2.0 */
/* The comparison costs one request for each batch of entries. It reads the content of a
 * directory only for an assignment. */
#include "client/cli/namespace/inherit_policy.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/history/retention.h"
#include "client/cli/util/omitted.h"
#include "client/lib/dfs_admin.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/memory.h"

typedef struct tree {
    inherit_policy_t *owner;
    const char *top;
    uint32_t policy;
    bool stopped; /* an assignment has reported why the listing ends */
} tree_t;

static void count_kept (inherit_policy_t *self, const char *path)
{
    if (self->kept++ == 0)
        self->example = memory_strdup (path);
}

/* A history lock refuses every file of a tree, so a repeated reason is only counted. */
static void report (inherit_policy_t *self, const char *path, const dfs_error_t *err)
{
    count_kept (self, path);
    tool_worst (self->status, dfs_error_status (err->code));
    if (err->code != self->refusal.code || strcmp (err->text, self->refusal.text) != 0)
        tool_error (path, "is in place, but cannot get the policy of its directory: %s",
                    *err->text ? err->text : dfs_error_text (err->code));
    self->refusal = *err;
}

/* Returns an error only if further assignments would fail too. */
static int assign (inherit_policy_t *self, const char *path, uint32_t from,
                   uint32_t policy)
{
    dfs_error_t err = {0};
    const int rc = dfs_policy_assign (self->dfs, path, policy, &err);

    if (rc == 0)
        retention_warn_of_schedule (self->dfs, path, from, policy);
    if (rc == 0 || rc == DFS_ENOENT) /* a deleted entry needs no policy */
        return 0;
    report (self, path, &err);
    return rc == DFS_ECANCELED ||
                   dfs_error_status (rc) == dfs_error_status (DFS_EUNAVAIL)
               ? rc
               : 0;
}

static int assign_listed (const char *rel, const dfs_stat_t *st,
                          const tree_entry_t *extra, void *arg)
{
    tree_t *tree = arg;

    (void)extra;
    if (st->policy == tree->policy)
        return 0;
    char *path = path_join (tree->top, rel);
    const int rc = assign (tree->owner, path, st->policy, tree->policy);
    free (path);
    tree->stopped = rc < 0;
    return rc;
}

/* The top comes first, so that files that are created meanwhile inherit the policy. */
static void assign_tree (inherit_policy_t *self, const char *path, const dfs_stat_t *st,
                         uint32_t policy)
{
    tree_t tree = {self, path, policy, false};
    dfs_error_t err = {0};

    if ((st->policy == policy || assign (self, path, st->policy, policy) == 0) &&
        st->type == DFS_DIRECTORY &&
        omitted_list (self->dfs, path, assign_listed, &tree, self->status, &err) < 0 &&
        !tree.stopped)
        report (self, path, &err);
}

void inherit_policy_check (inherit_policy_t *self, char *const *paths,
                           const dfs_stat_t *st, const int *codes, size_t n)
{
    if (n == 0 || (!self->assign && tool_common.quiet))
        return;
    char **dirs = memory_zalloc (n * sizeof *dirs);
    size_t *slots = memory_zalloc (n * sizeof *slots), n_dirs = 0;
    dfs_stat_t *dir_st = memory_zalloc (n * sizeof *dir_st);
    int *dir_codes = memory_zalloc (n * sizeof *dir_codes);

    for (size_t i = 0; i < n;
         i++) { /* the entries of a directory usually come together */
        char *dir = path_above (paths[i]);
        if (n_dirs > 0 && strcmp (dirs[n_dirs - 1], dir) == 0)
            free (dir);
        else
            dirs[n_dirs++] = dir;
        slots[i] = n_dirs - 1;
    }
    dfs_stat_many (self->dfs, (const char *const *)dirs, n_dirs, true, dir_st,
                   dir_codes, NULL);
    for (size_t i = 0; i < n; i++) {
        const int code = codes[i] < 0 ? codes[i] : dir_codes[slots[i]];
        const uint32_t policy = dir_st[slots[i]].policy;
        if (code == 0 && self->assign)
            assign_tree (self, paths[i], &st[i], policy);
        else if (code == 0 && st[i].policy != policy)
            count_kept (self, paths[i]);
        else if (code < 0 && code != DFS_ENOENT && self->assign)
            report (self, paths[i], &(dfs_error_t){.code = code});
    }
    for (size_t i = 0; i < n_dirs; i++)
        dfs_stat_clear (&dir_st[i]);
    path_free (dirs, (int)n_dirs);
    free (dir_codes);
    free (dir_st);
    free (slots);
}

static void flush_moved (inherit_policy_t *self)
{
    if (self->n_moved == 0)
        return;
    dfs_stat_t *st = memory_zalloc (self->n_moved * sizeof *st);
    int codes[INHERIT_POLICY_BATCH] = {0};

    dfs_stat_many (self->dfs, (const char *const *)self->moved, self->n_moved, false,
                   st, codes, NULL);
    inherit_policy_check (self, self->moved, st, codes, self->n_moved);
    for (size_t i = 0; i < self->n_moved; i++) {
        dfs_stat_clear (&st[i]);
        free (self->moved[i]);
    }
    self->n_moved = 0;
    free (st);
}

static bool is_same_directory (const char *a, const char *b)
{
    const size_t len = (size_t)(path_last (a) - a);

    return len == (size_t)(path_last (b) - b) && strncmp (a, b, len) == 0;
}

void inherit_policy_moved (inherit_policy_t *self, const char *from, const char *to)
{
    if (!self->assign && (tool_common.quiet || is_same_directory (from, to)))
        return;
    self->moved[self->n_moved++] = memory_strdup (to);
    if (self->n_moved == INHERIT_POLICY_BATCH)
        flush_moved (self);
}

void inherit_policy_finish (inherit_policy_t *self)
{
    flush_moved (self);
    if (self->assign && self->kept > 1)
        tool_error (NULL, "%" PRIu64 " entries keep their old policy", self->kept);
    else if (!self->assign && self->kept > 0) {
        char *others = memory_printf (" and %" PRIu64 " more", self->kept - 1);
        tool_error (
            self->example,
            "note: this entry%s kept the old policy, so the directory's replicas, "
            "retention, snapshots and history lock may not apply; see --inherit-policy",
            self->kept > 1 ? others : "");
        free (others);
    }
    free (self->example);
    self->example = NULL;
}
