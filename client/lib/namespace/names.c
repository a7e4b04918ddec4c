/* SPDX-License-Identifier: MPL-2.0 */
/* Calls that change names: one, or many in flight. */
#include "client/lib/namespace/names.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/at.h"
#include "client/lib/session/client.h"
#include "client/lib/util/attr.h"
#include "msgs/transport/envelope.h"

#define IN_FLIGHT  4096
#define UNANSWERED 1 /* no result is above 0 */

typedef struct many_one {
    change_t change;
    struct many *all;
    size_t at;
} many_one_t;

/* CHANGES, or unlinks of PATHS with their CODES. */
typedef struct many {
    op_t op;
    dfs_change_t *changes;
    const char *const *paths;
    int *codes;
    size_t n, next, done;
    uint64_t at;      /* version of what is cloned; 0: now */
    uint64_t dir, twin; /* the bases of renames into a twin, or 0 */
    many_one_t *ones; /* in flight */
    size_t n_ones;
    dfs_error_t err; /* of the first that failed */
} many_t;

#define BODY(kind, KIND, type)                                                         \
    type *body = arena_alloc (arena, sizeof *body);                                    \
    assert (body);                                                                     \
    dfs__op_##kind##__init (body);                                                     \
    op->op_case = DFS__OP__OP_##KIND;                                                  \
    op->kind = body

void names_build_remove (const dfs_change_t *what, arena_t *arena, Dfs__Op *op)
{
    bool object = what->kind == DFS_CHANGE_REMOVE_OBJECT;
    const char *slash = object ? strrchr (what->path, '/') : NULL;

    if (what->kind == DFS_CHANGE_RMDIR || (slash && !slash[1])) {
        BODY (rmdir, RMDIR, Dfs__OpRmdir);
        body->path = BYTES (what->path);
        body->has_object = body->object = object;
    } else {
        BODY (unlink, UNLINK, Dfs__OpUnlink);
        body->has_object = body->object = object;
        body->path = BYTES (what->path);
        body->has_recursive = true;
        body->recursive = what->option;
        body->has_expected_version = what->if_version != 0;
        body->expected_version = what->if_version;
    }
}

static void build_rename (const dfs_change_t *what, arena_t *arena, Dfs__Op *op)
{
    BODY (rename, RENAME, Dfs__OpRename);
    body->from = BYTES (what->path);
    body->to = BYTES (what->other);
    body->has_no_replace = true;
    body->no_replace = what->option;
}

static void build_clone (const dfs_change_t *what, uint64_t at, arena_t *arena,
                         Dfs__Op *op)
{
    BODY (clone, CLONE, Dfs__OpClone);
    body->from = BYTES (what->path);
    body->to = BYTES (what->other);
    body->has_no_replace = true;
    body->no_replace = what->option;
    body->at = at;
    body->has_at = at != 0;
}

static void build_mkdir (const dfs_change_t *what, arena_t *arena, Dfs__Op *op)
{
    BODY (mkdir, MKDIR, Dfs__OpMkdir);
    body->path = BYTES (what->path);
    body->has_mode = body->has_parents = true;
    body->mode = attr_wire_mode (what->mode, &body->setuid);
    body->has_setuid = body->setuid;
    body->parents = what->option;
    message_tell (body, masked_bits, MODE_MASKED_BITS (what->mode));
}

static void build_symlink (const dfs_change_t *what, arena_t *arena, Dfs__Op *op)
{
    BODY (symlink, SYMLINK, Dfs__OpSymlink);
    body->path = BYTES (what->path);
    body->target = BYTES (what->other);
    body->has_replace = true;
    body->replace = what->option;
}

static void build_setattr (const dfs_change_t *what, arena_t *arena, Dfs__Op *op)
{
    BODY (setattr, SETATTR, Dfs__OpSetattr);
    body->path = BYTES (what->path);
    body->has_mode = what->mode != UINT32_MAX;
    body->mode = attr_wire_mode (what->mode, &body->setuid);
    body->has_setuid = body->has_mode && body->setuid;
    body->has_mtime_ns = what->mtime_ns != UINT64_MAX;
    body->mtime_ns = what->mtime_ns;
}

static void many_build (change_t *change, arena_t *arena, Dfs__Op *op)
{
    const many_one_t *one = (many_one_t *)change;
    const many_t *all = one->all;
    dfs_change_t unlink = {.kind = DFS_CHANGE_UNLINK};
    const dfs_change_t *what = &unlink;

    if (all->changes)
        what = &all->changes[one->at];
    else
        unlink.path = all->paths[one->at];
    switch (what->kind) {
    case DFS_CHANGE_MKDIR:
        build_mkdir (what, arena, op);
        break;
    case DFS_CHANGE_RMDIR:
    case DFS_CHANGE_UNLINK:
    case DFS_CHANGE_REMOVE_OBJECT:
        names_build_remove (what, arena, op);
        break;
    case DFS_CHANGE_RENAME:
        build_rename (what, arena, op);
        message_tell (op->rename, from_base, all->dir);
        message_tell (op->rename, to_base, all->twin);
        message_tell (op->rename, inner, all->twin != 0);
        break;
    case DFS_CHANGE_CLONE:
        build_clone (what, all->at, arena, op);
        break;
    case DFS_CHANGE_SYMLINK:
        build_symlink (what, arena, op);
        break;
    case DFS_CHANGE_SETATTR:
        build_setattr (what, arena, op);
        break;
    }
}

static void many_done (change_t *change, int code, const Dfs__OpResult *result,
                       const dfs_error_t *err)
{
    many_one_t *one = (many_one_t *)change;
    many_t *all = one->all;

    (void)result;
    if (all->codes)
        all->codes[one->at] = code;
    else if (code < 0)
        all->changes[one->at].err = *err;
    else
        all->changes[one->at].err.code = 0;
    if (code < 0 && all->err.code == 0)
        all->err = *err;
    if (++all->done == all->n)
        op_end (&all->op, 0, NULL, NULL, 0);
    else if (all->next < all->n) { /* its place is free */
        one->at = all->next++;
        changes_add (all->op.dfs->changes, &all->op, &one->change);
    }
}

static void many_begin (op_t *op)
{
    many_t *all = (many_t *)op;

    for (size_t i = 0; i < all->n_ones; i++) {
        all->ones[i] = (many_one_t){.change = {.build = many_build, .done = many_done},
                                    .all = all,
                                    .at = all->next++};
        changes_add (op->dfs->changes, op, &all->ones[i].change);
    }
}

static void many_abort (op_t *op, int code, const char *text)
{
    many_t *all = (many_t *)op;

    for (size_t i = 0; i < all->n_ones; i++)
        changes_drop (op->dfs->changes, &all->ones[i].change);
    op_end (op, code, text, NULL, 0);
}

/* Those that failed leave their code, and the first of them ERR of ALL. */
static int run (many_t *all, dfs_t *dfs, dfs_error_t *err)
{
    static const op_kind_t kind = {.begin = many_begin, .abort = many_abort};
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    all->at = atomic_load (&dfs->at);
    all->n_ones = all->n < IN_FLIGHT ? all->n : IN_FLIGHT;
    all->ones = calloc (all->n ? all->n_ones : 1, sizeof *all->ones);
    assert (all->ones);
    if (all->n > 0)
        rc = call_run (&call, &all->op, &kind, err);
    free (all->ones);
    call_end (&call);
    return rc;
}

static const char *unlink_elsewhere (size_t i, void *arg)
{
    const many_t *all = arg;

    return route_redirects_change (all->op.dfs, all->codes[i], all->paths[i])
               ? all->paths[i]
               : NULL;
}

static void unlink_failed (size_t i, const dfs_error_t *err, void *arg)
{
    many_t *all = arg;

    all->codes[i] = err->code;
    all->err = *err;
}

static void unlink_there (dfs_t *dfs, const size_t *which, const char *const *paths,
                          size_t n, void *arg)
{
    many_t *all = arg;
    int *codes = calloc (n, sizeof *codes);
    dfs_error_t err = {0};

    assert (codes);
    for (size_t i = 0; i < n; i++)
        codes[i] = DFS_EUNAVAIL;
    if (dfs_unlink_many (dfs, paths, n, codes, &err) < 0)
        all->err = err;
    for (size_t i = 0; i < n; i++)
        all->codes[which[i]] = codes[i];
    free (codes);
}

int dfs_unlink_many (dfs_t *dfs, const char *const *paths, size_t n, int *codes,
                     dfs_error_t *err)
{
    many_t all = {.paths = paths, .codes = codes, .n = n};
    int rc;

    for (size_t i = 0; i < n; i++)
        codes[i] = DFS_EUNAVAIL;
    rc = run (&all, dfs, err);
    if (rc < 0)
        return rc;
    const route_items_t items = {.n = n,
                                 .path = unlink_elsewhere,
                                 .failed = unlink_failed,
                                 .run = unlink_there,
                                 .arg = &all};
    if (all.err.code < 0) {
        if (all.err.code == DFS_EELSEWHERE) /* that may be no failure */
            all.err = (dfs_error_t){0};
        route_items (dfs, &items);
    }
    return call_first_failure (codes, n, all.err.text, err);
}

/* --- changes --- */

int names_move_to_twin (dfs_t *dfs, uint64_t dir, uint64_t twin, dfs_change_t *renames,
                        size_t n, dfs_error_t *err)
{
    return run (&(many_t){.changes = renames, .n = n, .dir = dir, .twin = twin}, dfs,
                err);
}

/* N of them, all here: what leads to another cluster is DFS_EELSEWHERE. */
static int change_here (dfs_t *dfs, dfs_change_t *changes, size_t n, dfs_error_t *err)
{
    many_t all = {.changes = changes, .n = n};
    dfs_error_t why = {0};

    for (size_t i = 0; i < n; i++)
        changes[i].err.code = UNANSWERED;
    int rc = run (&all, dfs, &why);
    for (size_t i = 0; i < n; i++)
        if (changes[i].err.code == UNANSWERED)
            changes[i].err = why;
    if (rc == 0 && all.err.code < 0)
        why = all.err;
    return why.code < 0 ? fail_from (err, why.code, &why) : 0;
}

/* CHANGE is about PATH, wherever that leads. */
static int change_at (dfs_t *dfs, dfs_change_t *change, const char *path,
                      dfs_error_t *err)
{
    int rc;

    ROUTE (dfs, path, false, rc, err,
           (change->path = path, change_here (dfs, change, 1, err)));
    return rc;
}

/* What is not here must be in another cluster with both its names. */
static bool pair_leaves (dfs_t *dfs, int code, const char *from, const char *to)
{
    bool source = route_redirects_change (dfs, code, from),
         target = route_redirects_change (dfs, code, to);
    return code == DFS_ENOENT ? source && target : source || target;
}

typedef int (pair_f) (dfs_t *dfs, const char *from, const char *to, bool no_replace,
                      dfs_error_t *err);

/* CALL could not be made here, as RC says: where both paths are, if that is one
 * cluster. */
static int change_there (dfs_t *dfs, int rc, const char *from, const char *to,
                         bool no_replace, pair_f *call, dfs_error_t *err)
{
    const char *const paths[2] = {from, to};
    char *found[2] = {NULL, NULL};
    dfs_t *there;

    if (!pair_leaves (dfs, rc, from, to))
        return rc;
    rc = route_pair (dfs, paths, &there, found, err);
    if (rc < 0)
        return rc;
    rc = call (there, found[0], found[1], no_replace, err);
    free (found[0]);
    free (found[1]);
    return rc;
}

int dfs_mkdir (dfs_t *dfs, const char *path, uint32_t mode, bool parents,
               dfs_error_t *err)
{
    dfs_change_t change = {.kind = DFS_CHANGE_MKDIR, .mode = mode, .option = parents};
    int made = route_mkdir (dfs, path, mode, err);
    return made == 0 ? change_at (dfs, &change, path, err) : made < 0 ? made : 0;
}

int dfs_rmdir (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_change_t change = {.kind = DFS_CHANGE_RMDIR};
    return change_at (dfs, &change, path, err);
}

int dfs_unlink (dfs_t *dfs, const char *path, bool recursive, dfs_error_t *err)
{
    dfs_change_t change = {.kind = DFS_CHANGE_UNLINK, .option = recursive};
    return change_at (dfs, &change, path, err);
}

int dfs_rename (dfs_t *dfs, const char *from, const char *to, bool no_replace,
                dfs_error_t *err)
{
    dfs_change_t change = {
        .kind = DFS_CHANGE_RENAME, .path = from, .other = to, .option = no_replace};
    int rc = change_here (dfs, &change, 1, err);
    return change_there (dfs, rc, from, to, no_replace, dfs_rename, err);
}

int dfs_clone (dfs_t *dfs, const char *from, const char *to, bool no_replace,
               dfs_error_t *err)
{
    dfs_change_t change = {
        .kind = DFS_CHANGE_CLONE, .path = from, .other = to, .option = no_replace};
    int rc = change_here (dfs, &change, 1, err);
    return change_there (dfs, rc, from, to, no_replace, dfs_clone, err);
}

int dfs_symlink (dfs_t *dfs, const char *target, const char *path, bool replace,
                 dfs_error_t *err)
{
    dfs_change_t change = {
        .kind = DFS_CHANGE_SYMLINK, .other = target, .option = replace};
    return change_at (dfs, &change, path, err);
}

int dfs_setattr (dfs_t *dfs, const char *path, uint32_t mode, uint64_t mtime_ns,
                 dfs_error_t *err)
{
    dfs_change_t change = {
        .kind = DFS_CHANGE_SETATTR, .mode = mode, .mtime_ns = mtime_ns};
    return change_at (dfs, &change, path, err);
}

/* By the call that it stands for, which goes on to other clusters. */
static void change_alone (dfs_t *dfs, dfs_change_t *c)
{
    dfs_error_t *err = &c->err;
    const char *path = c->path, *other = c->other;
    dfs_change_t copy = *c;
    int rc = 0;

    switch (c->kind) {
    case DFS_CHANGE_MKDIR:
        rc = dfs_mkdir (dfs, path, c->mode, c->option, err);
        break;
    case DFS_CHANGE_RMDIR:
        rc = dfs_rmdir (dfs, path, err);
        break;
    case DFS_CHANGE_UNLINK:
        rc = change_at (dfs, &copy, path, err); /* dfs_unlink would drop if_version */
        break;
    case DFS_CHANGE_RENAME:
        rc = dfs_rename (dfs, path, other, c->option, err);
        break;
    case DFS_CHANGE_CLONE:
        rc = dfs_clone (dfs, path, other, c->option, err);
        break;
    case DFS_CHANGE_SYMLINK:
        rc = dfs_symlink (dfs, other, path, c->option, err);
        break;
    case DFS_CHANGE_SETATTR:
        rc = dfs_setattr (dfs, path, c->mode, c->mtime_ns, err);
        break;
    case DFS_CHANGE_REMOVE_OBJECT: /* it stays here */
        break;
    }
    if (rc == 0)
        err->code = 0;
}

static bool leaves (dfs_t *dfs, const dfs_change_t *c)
{
    if (c->kind == DFS_CHANGE_REMOVE_OBJECT)
        return false;
    return c->kind == DFS_CHANGE_RENAME || c->kind == DFS_CHANGE_CLONE
               ? pair_leaves (dfs, c->err.code, c->path, c->other)
               : route_redirects_change (dfs, c->err.code, c->path);
}

/* A new directory whose place is in another cluster, which is made there. */
static bool made_there (dfs_t *dfs, dfs_change_t *c)
{
    int made =
        c->kind == DFS_CHANGE_MKDIR ? route_mkdir (dfs, c->path, c->mode, &c->err) : 0;
    if (made > 0)
        c->err.code = 0;
    return made != 0;
}

int dfs_change_many (dfs_t *dfs, dfs_change_t *changes, size_t n, dfs_error_t *err)
{
    dfs_error_t first = {0};

    for (size_t i = 0; i < n; i++) {
        enum dfs_change_kind kind = changes[i].kind;
        if (kind < DFS_CHANGE_MKDIR || kind > DFS_CHANGE_REMOVE_OBJECT)
            return fail (err, DFS_EINVAL, "change %zu has unknown kind %d", i,
                         (int)kind);
        int known = kind == DFS_CHANGE_REMOVE_OBJECT ? at_check (dfs, err) : 0;
        if (known < 0)
            return known;
    }
    int rc = n == 0 ? change_here (dfs, changes, 0, &first) : 0;
    for (size_t i = 0, begin = 0; i <= n; i++) {
        if (i < n && !made_there (dfs, &changes[i]))
            continue;
        if (i > begin && change_here (dfs, changes + begin, i - begin, &first) < 0)
            rc = first.code;
        if (i < n && changes[i].err.code < 0)
            rc = changes[i].err.code;
        begin = i + 1;
    }
    for (size_t i = 0; i < n && rc < 0; i++)
        if (leaves (dfs, &changes[i]))
            change_alone (dfs, &changes[i]);
    for (size_t i = 0; i < n && rc < 0; i++)
        if (changes[i].err.code < 0)
            return fail_from (err, changes[i].err.code, &changes[i].err);
    return n == 0 && rc < 0 ? fail_from (err, rc, &first) : 0;
}
