/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/history/point_in_time.h"

#include <assert.h>
#include <stdlib.h>

#include "client/lib/dfs_past.h"
#include "client/lib/history/time_spec.h"
#include "client/lib/session/client.h"
#include "common/clock.h"

uint64_t past_ask (Dfs__Envelope *env, uint64_t at)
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

int past_check (const Dfs__Envelope *env, uint64_t at, dfs_error_t *err)
{
    uint64_t said = env->body_case == DFS__ENVELOPE__BODY_STAT_REPLY
                        ? env->stat_reply->at
                    : env->body_case == DFS__ENVELOPE__BODY_LISTING ? env->listing->at
                    : env->body_case == DFS__ENVELOPE__BODY_OPENED  ? env->opened->at
                                                                    : at;
    return said == at ? 0
                      : fail (err, DFS_EVERSION,
                              "the broker is too old to read from the history: upgrade "
                              "the brokers");
}

void dfs_read_at (dfs_t *dfs, uint64_t version)
{
    atomic_store (&dfs->at, version);
}

static int use_moment (void *arg, const Dfs__Envelope *reply, dfs_error_t *err)
{
    dfs_moment_t *moment = arg;

    if (reply->body_case != DFS__ENVELOPE__BODY_MOMENT_REPLY)
        return fail (err, DFS_EPROTO, "unexpected reply type from broker");
    moment->version = reply->moment_reply->index;
    moment->time_ns = reply->moment_reply->time_ns;
    return 0;
}

int dfs_moment (dfs_t *dfs, const char *when, dfs_moment_t *moment, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Moment body;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = when_parse (when, clock_wall (), &body, err);
    env.body_case = DFS__ENVELOPE__BODY_MOMENT;
    env.moment = &body;
    if (rc == 0)
        rc = call_ask (&call, &env, 0, use_moment, moment, err);
    call_end (&call);
    return rc;
}

/* The reply is gone when the next message comes. */
static int keep (void *arg, const Dfs__Envelope *reply, dfs_error_t *err)
{
    Dfs__Envelope **kept = arg;
    size_t len = dfs__envelope__get_packed_size (reply);
    uint8_t *packed = malloc (len + 1);

    assert (packed);
    dfs__envelope__pack (reply, packed);
    *kept = dfs__envelope__unpack (NULL, len, packed);
    free (packed);
    return *kept ? 0
                 : fail (err, DFS_ENOMEM, "not enough memory for the broker's reply");
}

int past_question (dfs_t *dfs, Dfs__Envelope *env, Dfs__Envelope **reply,
                   dfs_error_t *err)
{
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = call_ask (&call, env, 0, keep, reply, err);
    call_end (&call);
    return rc;
}

int dfs_past_space (dfs_t *dfs, dfs_past_space_t *space, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;
    Dfs__ClusterStatus body = DFS__CLUSTER_STATUS__INIT;

    env.body_case = DFS__ENVELOPE__BODY_CLUSTER_STATUS;
    env.cluster_status = &body;
    int rc = past_question (dfs, &env, &reply, err);
    if (rc == 0 && reply->body_case != DFS__ENVELOPE__BODY_CLUSTER_STATUS_REPLY)
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    if (rc == 0)
        *space = (dfs_past_space_t){
            .files = reply->cluster_status_reply->bytes_logical,
            .history = reply->cluster_status_reply->history_bytes,
            .snapshots = reply->cluster_status_reply->snapshot_bytes};
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}
