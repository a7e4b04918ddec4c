/* SPDX-License-Identifier: MPL-2.0 */
/* Applies OpLogout, on the storage thread. The user's catalog entry records that a web
 * session has ended, so that no gateway can use its token again. The record stays until
 * the token expires. */
#include "broker/namespace/users/users.h"
#include "broker/namespace/db/catalog.h"
#include "common/units.h"
#include "msgs/auth/account.h"
#include "msgs/transport/envelope.h"

enum { LOGOUTS_MAX = 64 };

void logout_record (op_t *op, Dfs__User *user, const Dfs__OpLogout *request)
{
    Dfs__OpLogout **list =
        arena_need (op->scratch, (user->n_logouts + 1) * sizeof *list);
    size_t n = 0, first = 0;
    for (size_t i = 0; i < user->n_logouts; i++)
        if (user->logouts[i]->expires >= op_confirmed (op) / SEC)
            list[n++] = user->logouts[i];
    list[n++] = (Dfs__OpLogout *)(uintptr_t)request;
    if (n > LOGOUTS_MAX) { /* replace the oldest logout by a cutoff time */
        for (size_t i = 1; i < n; i++)
            first = list[i]->expires < list[first]->expires ? i : first;
        if (list[first]->expires > user->logged_out_until)
            set_field (user, logged_out_until, list[first]->expires);
        list[first] = list[--n];
    }
    user->logouts = list;
    user->n_logouts = n;
}

int op_logout (op_t *op, const Dfs__OpLogout *request, dfs_error_t *err)
{
    const Dfs__User *old = catalog_user (&op->ns->catalog, op->user);

    if (!old || old->owner)
        return fail_reason (err, DFS_EINVAL, REASON_LOGOUT_OF_KEY);
    if (account_session (old, request->id, op->time)) { /* a recorded session */
        Dfs__OpAccount end = DFS__OP_ACCOUNT__INIT;

        end.step = DFS__ACCOUNT_STEP__ACCOUNT_END_SESSION;
        end.session_id = request->id;
        return op_account (op, &end, err);
    }
    Dfs__User user = *old;
    logout_record (op, &user, request);
    set_field (op->result, version, op->index);
    int rc = catalog_write (op, T_USER, user.id, &user.base, err);
    return rc < 0 ? rc : catalog_reload (op, err);
}
