/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/at.h"

#define ASKED 512 /* in one question */

/* Told of the result for the inode with the number I. */
typedef void (told_f) (size_t i, const Dfs__StatResult *result, void *arg);

typedef struct question {
    const uint64_t *inodes;
    size_t n;
    size_t first; /* of those that are asked for at a time, how many come before */
    size_t asked;
    uint64_t changed_after; /* 0: that is not wanted */
    told_f *told;
    void *arg;
} question_t;

static int take (void *arg, const Dfs__Envelope *env, dfs_error_t *err)
{
    const question_t *self = arg;

    if (env->body_case != DFS__ENVELOPE__BODY_STAT_REPLY ||
        env->stat_reply->n_results != self->asked)
        return fail (err, DFS_EPROTO, "unexpected reply type from broker");
    for (size_t i = 0; i < self->asked; i++)
        self->told (self->first + i, env->stat_reply->results[i], self->arg);
    return 0;
}

static int ask (dfs_t *dfs, question_t *self, dfs_error_t *err)
{
    int rc = 0;

    for (; rc == 0 && self->first < self->n; self->first += ASKED) {
        Dfs__Envelope env = DFS__ENVELOPE__INIT;
        Dfs__Stat body = DFS__STAT__INIT;
        ProtobufCBinaryData paths[ASKED];
        uint64_t bases[ASKED];
        call_t call;

        self->asked = self->n - self->first < ASKED ? self->n - self->first : ASKED;
        memcpy (bases, self->inodes + self->first, self->asked * sizeof *bases);
        for (size_t i = 0; i < self->asked; i++)
            paths[i] = at_path ((dfs_at_t){0, ""});
        body.paths = paths;
        body.n_paths = self->asked;
        body.path_bases = bases;
        body.n_path_bases = self->asked;
        body.has_changed_after = self->changed_after != 0;
        body.changed_after = self->changed_after;
        env.body_case = DFS__ENVELOPE__BODY_STAT;
        env.stat = &body;
        rc = at_begin (&call, dfs, err);
        if (rc < 0)
            break;
        rc = call_ask (&call, &env, 0, take, self, err);
        call_end (&call);
    }
    return rc;
}

/* --- directories of files --- */

static void tell_parent (size_t i, const Dfs__StatResult *result, void *arg)
{
    uint64_t *parents = arg;
    bool file = result->attr && result->attr->type != DFS__FILE_TYPE__FILE_DIRECTORY;

    parents[i] = file ? result->attr->parent : 0;
}

int changed_dirs_find_parents (dfs_t *dfs, const uint64_t *inodes, size_t n, uint64_t *parents,
                 dfs_error_t *err)
{
    question_t question = {
        .inodes = inodes, .n = n, .told = tell_parent, .arg = parents};

    return ask (dfs, &question, err);
}

/* --- names in directories --- */

static int by_name (const void *a, const void *b)
{
    return strcmp (*(char *const *)a, *(char *const *)b);
}

static void tell_changed (size_t i, const Dfs__StatResult *result, void *arg)
{
    changed_dir_t *dir = &((changed_dir_t *)arg)[i];
    size_t n = result->n_changed;

    dir->all = result->all_changed;
    dir->names = calloc (n + 1, sizeof *dir->names);
    dir->inodes = calloc (n + 1, sizeof *dir->inodes);
    assert (dir->names && dir->inodes);
    for (; dir->n_inodes < n; dir->n_inodes++) {
        const Dfs__ChangedName *name = result->changed[dir->n_inodes];
        dir->inodes[dir->n_inodes] = name->inode;
        dir->names[dir->n_inodes] = strndup ((const char *)name->name.data, name->name.len);
        assert (dir->names[dir->n_inodes]);
    }
    if (n > 1)
        qsort (dir->names, n, sizeof *dir->names, by_name);
    for (size_t k = 0; k < n; k++)
        if (dir->n > 0 && strcmp (dir->names[dir->n - 1], dir->names[k]) == 0)
            free (dir->names[k]);
        else
            dir->names[dir->n++] = dir->names[k];
}

int changed_dirs_query (dfs_t *dfs, changed_dir_t *dirs, size_t n, uint64_t version,
                     dfs_error_t *err)
{
    uint64_t *inodes = calloc (n + 1, sizeof *inodes);
    question_t question = {.inodes = inodes,
                           .n = n,
                           .changed_after = version,
                           .told = tell_changed,
                           .arg = dirs};

    assert (inodes);
    for (size_t i = 0; i < n; i++)
        inodes[i] = dirs[i].inode;
    int rc = version ? ask (dfs, &question, err) : 0;
    free (inodes);
    return rc;
}

void changed_dir_clear (changed_dir_t *dir)
{
    for (size_t i = 0; i < dir->n; i++)
        free (dir->names[i]);
    free (dir->names);
    free (dir->inodes);
    *dir = (changed_dir_t){0};
}
