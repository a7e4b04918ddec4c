/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the libdfs calls that dfs-link's comparison needs on an in-memory tree,
 * and applies plans to such trees. */
#include "t/unit/client/link/link_model.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "msgs/path.h"

#define TREE      64 /* bounds the size of a random tree */
#define PATH_MOST 60

static dfs_stat_t stat_of (const node_t *node)
{
    dfs_stat_t st = {.type = node->type,
                     .mode = node->mode,
                     .mtime_ns = node->mtime,
                     .size = node->type == DFS_FILE ? 10 : 0,
                     .version = node->content + 1,
                     .has_tree = node->type == DFS_FILE};

    memcpy (st.sha256_tree, &node->content, sizeof node->content);
    return st;
}

int dfs_stat (dfs_t *dfs, const char *path, bool follow, dfs_stat_t *st,
              dfs_error_t *err)
{
    const node_t *node = model_find (dfs, path + 1);

    (void)follow;
    err->code = node ? 0 : DFS_ENOENT;
    if (node)
        *st = stat_of (node);
    return err->code;
}

void dfs_stat_clear (dfs_stat_t *st)
{
    (void)st;
}

int stat_with_extra (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                     dfs_stat_t *st, list_extra_t *extra, int *codes, dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0; i < n; i++)
        if ((codes[i] = dfs_stat (dfs, paths[i], follow, &st[i], err)) < 0)
            rc = codes[i];
        else
            extra[i] = (list_extra_t){.xattrs = model_find (dfs, paths[i] + 1)->xattrs};
    return rc;
}

int dfs_stat_many (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                   dfs_stat_t *st, int *codes, dfs_error_t *err)
{
    list_extra_t extra[MODEL_NODES];

    assert (n <= MODEL_NODES);
    return stat_with_extra (dfs, paths, n, follow, st, extra, codes, err);
}

/* Supports only unlinks. */
int dfs_change_many (dfs_t *dfs, dfs_change_t *changes, size_t n, dfs_error_t *err)
{
    (void)err;
    for (size_t i = 0; i < n; i++) {
        assert (changes[i].kind == DFS_CHANGE_UNLINK);
        model_drop (dfs, changes[i].path + 1);
    }
    return 0;
}

int list_with_extra (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                     list_with_extra_f *each, void *arg, dfs_error_t *err)
{
    size_t len = strlen (path + 1);

    (void)err;
    for (size_t i = 1; i < dfs->n; i++) {
        const dfs_stat_t st = stat_of (&dfs->nodes[i]);
        const char *name = dfs->nodes[i].path;
        if (len > 0 && (strncmp (name, path + 1, len) != 0 || name[len] != '/'))
            continue;
        name += len > 0 ? len + 1 : 0;
        int rc =
            options->recursive || !strchr (name, '/')
                ? each (name, &st, &(list_extra_t){.xattrs = dfs->nodes[i].xattrs}, arg)
                : 0;
        if (rc != 0)
            return rc;
    }
    return 0;
}

typedef struct caller {
    int (*each) (const char *path, const dfs_stat_t *st, void *arg);
    void *arg;
} caller_t;

static int tell (const char *path, const dfs_stat_t *st, const list_extra_t *extra,
                 void *arg)
{
    const caller_t *caller = arg;

    (void)extra;
    return caller->each (path, st, caller->arg);
}

int dfs_list (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
              int (*each) (const char *path, const dfs_stat_t *st, void *arg),
              void *arg, dfs_error_t *err)
{
    caller_t caller = {each, arg};

    return list_with_extra (dfs, path, options, tell, &caller, err);
}

/* --- random trees --- */

static uint64_t seed;

void model_seed (uint64_t to)
{
    seed = to;
}

unsigned model_pick (unsigned n)
{
    seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)(seed >> 33) % n;
}

node_t *model_find (dfs_t *dfs, const char *path)
{
    for (size_t i = 0; i < dfs->n; i++)
        if (strcmp (dfs->nodes[i].path, path) == 0)
            return &dfs->nodes[i];
    return NULL;
}

void model_set (dfs_t *dfs, const node_t *node)
{
    node_t *at = dfs->nodes, *end = at + dfs->n;

    while (at < end && path_order (at->path, node->path) < 0)
        at++;
    if (at == end || strcmp (at->path, node->path) != 0) {
        assert (dfs->n < MODEL_NODES);
        memmove (at + 1, at, (size_t)(end - at) * sizeof *at);
        dfs->n++;
    }
    *at = *node;
}

/* Adds random entries below DIR. Some names sort before the slash and some after it,
 * which tests that a directory's contents are listed first. */
static void grow (dfs_t *dfs, const char *dir, int depth)
{
    static const char *const names[] = {"a", "a-b", "a!", "b", "a.b"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        node_t node = {
            .mode = model_pick (2), .mtime = model_pick (2), .xattrs = model_pick (2)};
        if (model_pick (2) || dfs->n > TREE / 3)
            continue;
        node.type = model_pick (2) ? DFS_DIRECTORY : DFS_FILE;
        node.content = node.type == DFS_FILE ? model_pick (3) : 0;
        snprintf (node.path, sizeof node.path, "%s%s%s", dir, *dir ? "/" : "",
                  names[i]);
        model_set (dfs, &node);
        if (node.type == DFS_DIRECTORY && depth < 3)
            grow (dfs, node.path, depth + 1);
    }
}

void model_plant (dfs_t *dfs, bool there)
{
    memset (dfs, 0, sizeof *dfs);
    if (!there)
        return;
    model_set (dfs, &(node_t){.type = DFS_DIRECTORY, .mtime = model_pick (2)});
    grow (dfs, "", 0);
}

/* --- applying plans --- */

void model_drop (dfs_t *dfs, const char *path)
{
    size_t left = 0, len = strlen (path);

    for (size_t i = 0; i < dfs->n; i++) {
        const char *other = dfs->nodes[i].path;
        if (strncmp (other, path, len) != 0 || (other[len] && other[len] != '/'))
            dfs->nodes[left++] = dfs->nodes[i];
    }
    dfs->n = left;
}

void model_move (dfs_t *dfs, const char *from, const char *to)
{
    size_t len = strlen (from);
    dfs_t before = *dfs;

    if (strncmp (to, from, len) == 0 && (to[len] == '/' || !to[len]))
        return;
    for (size_t i = 0; i < before.n; i++) {
        node_t node = before.nodes[i];
        if (strncmp (node.path, from, len) != 0 ||
            (node.path[len] && node.path[len] != '/'))
            continue;
        int n = snprintf (node.path, sizeof node.path, "%s%s", to,
                          before.nodes[i].path + len);
        if (n > PATH_MOST) { /* leave space for conflict names */
            *dfs = before;
            return;
        }
        if (node.path[strlen (to)] == 0) /* FROM itself comes first */
            model_drop (dfs, from);
        model_set (dfs, &node);
    }
}

/* Creates the missing parents of PATH. Returns false if one of them is not a
 * directory. */
static bool make_above (dfs_t *dfs, const char *path)
{
    node_t above = {.type = DFS_DIRECTORY};

    for (const char *slash = strchr (path, '/'); slash;
         slash = strchr (slash + 1, '/')) {
        snprintf (above.path, sizeof above.path, "%.*s", (int)(slash - path), path);
        const node_t *there = model_find (dfs, above.path);
        if (there && there->type != DFS_DIRECTORY)
            return false;
        if (!there)
            model_set (dfs, &above);
    }
    return true;
}

static bool change (const dfs_t *from, dfs_t *to, const link_change_t *what)
{
    const node_t *its = model_find ((dfs_t *)(uintptr_t)from, what->path);
    node_t node = *its;

    snprintf (node.path, sizeof node.path, "%s",
              what->dest_path ? what->dest_path : what->path);
    const node_t *there = model_find (to, node.path);
    if (what->action == LINK_ATTRIBUTES) {
        if (!there)
            return false;
        node = *there;
        if (what->set & DFS_ATTR_MODE)
            node.mode = what->mode;
        if (what->set & DFS_ATTR_MTIME)
            node.mtime = what->mtime_ns;
        if (what->xattrs)
            node.xattrs = its->xattrs;
    } else if (there && (there->type == DFS_DIRECTORY) != (node.type == DFS_DIRECTORY))
        return false;
    if (!make_above (to, node.path))
        return false;
    model_set (to, &node);
    return true;
}

bool model_apply (const dfs_t *from, dfs_t *to, const link_plan_t *plan)
{
    bool done = true;

    for (size_t i = 0; i < plan->n_removals; i++)
        if (plan->removals[i].replaced)
            model_drop (to, plan->removals[i].path);
    for (int last = 0; last < 2; last++)
        for (size_t i = 0; i < plan->n_changes; i++)
            if ((plan->changes[i].action == LINK_ATTRIBUTES) == last)
                done = change (from, to, &plan->changes[i]) && done;
    for (size_t i = 0; i < plan->n_removals; i++)
        if (!plan->removals[i].replaced)
            model_drop (to, plan->removals[i].path);
    return done;
}
