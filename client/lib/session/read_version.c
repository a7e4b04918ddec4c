/* SPDX-License-Identifier: MPL-2.0 */
/* Only Stat, List and Open requests can name a version. */
#include "client/lib/session/read_version.h"

uint64_t read_version_apply (Dfs__Envelope *env, uint64_t at)
{
    if (at == 0)
        return 0;
    switch (env->body_case) {
    case DFS__ENVELOPE__BODY_STAT:
        env->stat->has_at = true;
        env->stat->at = at;
        return at;
    case DFS__ENVELOPE__BODY_LIST:
        env->list->has_at = true;
        env->list->at = at;
        return at;
    case DFS__ENVELOPE__BODY_OPEN:
        env->open->has_at = true;
        env->open->at = at;
        return at;
    default:
        return 0;
    }
}

int read_version_check (const Dfs__Envelope *env, uint64_t at, dfs_error_t *err)
{
    uint64_t reply_at =
        env->body_case == DFS__ENVELOPE__BODY_STAT_REPLY ? env->stat_reply->at
        : env->body_case == DFS__ENVELOPE__BODY_LISTING  ? env->listing->at
        : env->body_case == DFS__ENVELOPE__BODY_OPENED   ? env->opened->at
                                                         : at;
    return reply_at == at
               ? 0
               : fail (err, DFS_EVERSION,
                       "the broker is too old to read from the history: upgrade "
                       "the brokers");
}
