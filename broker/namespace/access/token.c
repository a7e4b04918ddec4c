/* SPDX-License-Identifier: MPL-2.0 */
/* Applies view->token. The parent key passes the complete decision first. The grants of
 * the token then decide again in place of the key's own, so they can only deny. */
#include <assert.h>
#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/history/planted.h"
#include "common/units.h"
#include "msgs/auth/session_token.h"

static_assert ((int)SESSION_TOKEN_DIR == ROOT_INODE, "a grant starts at the root");

void namespace_use_token (namespace_t *self, const Dfs__SessionToken *token)
{
    self->view.token = token;
}

bool token_narrows (const decision_t *d)
{
    return d->view->token && d->key && d->key->id == d->view->token->key;
}

decision_t token_decision (const decision_t *d, Dfs__User *key)
{
    decision_t narrow = *d;

    *key = *d->key;
    key->has_most = false;
    key->grants = d->view->token->grants;
    key->n_grants = d->view->token->n_grants;
    narrow.key = key;
    narrow.admin = true; /* the shares have already counted for the parent */
    return narrow;
}

int token_permits (decision_t *d)
{
    Dfs__User key;
    decision_t narrow = token_decision (d, &key);
    int rc = decision_is_permitted (&narrow);

    /* The recent files of the parent may come from the holder of another token. */
    if (rc > 0 && narrow.verdict.grant.cause == CAUSE_RECENT &&
        !PLANTED_HISTORY (ACCESS_BUG_TOKEN_OWNS_FILES))
        rc = d->action == ACCESS_CHANGE && place_is_directory (d->at);
    if (rc == 0 || narrow.verdict.right < d->verdict.right)
        d->verdict = narrow.verdict;
    return rc;
}

/* Appends the members of DIRS that D can use, or that are among its own WAYS, to OUT.
 */
static int keep_visible (const decision_t *d, dir_list_t ways, dir_list_t dirs,
                         dir_list_t *out)
{
    const size_t mark = arena_mark (d->arena);

    for (size_t i = 0; i < dirs.n; i++, arena_rewind (d->arena, mark)) {
        const int rc = access_dirs_contain (ways.dirs, ways.n, dirs.dirs[i])
                           ? 1
                           : permissions_in (d, dirs.dirs[i], &(access_verdict_t){0});
        if (rc < 0)
            return rc;
        if (rc > 0 || PLANTED_HISTORY (ACCESS_BUG_TOKEN_SHOWS_WAYS))
            out->dirs[out->n++] = dirs.dirs[i];
    }
    return 0;
}

int token_narrow_ways (const decision_t *d, dir_list_t *ways)
{
    Dfs__User key;
    const decision_t narrow = token_decision (d, &key);
    const dir_list_t parent = *ways;
    dir_list_t own = {0};
    int rc = permissions_grant_ways (&narrow, &own);

    if (rc < 0)
        return rc;
    dir_list_sort (&own);
    *ways = (dir_list_t){.cap = parent.n + own.n + 1};
    if (!(ways->dirs = arena_alloc (d->arena, ways->cap * sizeof *ways->dirs)))
        return refuse (d->err, DFS_ENOMEM);
    if ((rc = keep_visible (&narrow, own, parent, ways)) == 0)
        rc = keep_visible (d, parent, own, ways);
    dir_list_sort (ways);
    return rc;
}

/* The other operations give access that would outlast the token, or start a job that
 * would continue with the access of the parent. */
int token_check_op (const op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    const Dfs__SessionToken *token = op->view->token;

    if (token->key != op->user || token->expires <= op->time / SEC)
        return fail_reason (err, DFS_EPERM, REASON_ACCESS_REVOKED);
    switch (what->op_case) {
    case DFS__OP__OP_BUCKET:
    case DFS__OP__OP_CLONE:
    case DFS__OP__OP_COMMIT:
    case DFS__OP__OP_DIR_KEY:
    case DFS__OP__OP_MAKE:
    case DFS__OP__OP_MKDIR:
    case DFS__OP__OP_OBJECT_LOCK:
    case DFS__OP__OP_RELEASE:
    case DFS__OP__OP_RENAME:
    case DFS__OP__OP_RMDIR:
    case DFS__OP__OP_SETATTR:
    case DFS__OP__OP_SNAPSHOT: /* a key can only hold the history for a read */
    case DFS__OP__OP_STAGE:
    case DFS__OP__OP_SYMLINK:
    case DFS__OP__OP_UNLINK:
    case DFS__OP__OP_UPLOAD_DROP:
    case DFS__OP__OP_VERSION_DELETE:
    case DFS__OP__OP_WRITE:
        return 0;
    default:
        return fail_reason (err, DFS_EPERM, REASON_TOKEN_DENIED);
    }
}
