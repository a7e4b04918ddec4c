/* SPDX-License-Identifier: MPL-2.0 */
/* Resolves a point in time to a version, selects the version that a handle reads, and
 * reports the space that history uses. Any thread may call these functions. */
#include "client/lib/dfs_account.h"
#include "client/lib/dfs_past.h"
#include "client/lib/history/time_spec.h"
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "common/clock.h"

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
    rc = time_spec_parse (when, clock_wall (), &body, err);
    env.body_case = DFS__ENVELOPE__BODY_MOMENT;
    env.moment = &body;
    if (rc == 0)
        rc = call_ask (&call, &env, 0, use_moment, moment, err);
    call_end (&call);
    return rc;
}

typedef struct times {
    uint64_t *now, *confirmed;
} times_t;

static int use_times (void *arg, const Dfs__Envelope *reply, dfs_error_t *err)
{
    if (reply->body_case != DFS__ENVELOPE__BODY_MOMENT_REPLY)
        return fail (err, DFS_EPROTO, "unexpected reply type from broker");
    const Dfs__MomentReply *body = reply->moment_reply;
    const times_t *times = arg;

    *times->now = body->now_ns;
    *times->confirmed = body->has_confirmed_ns ? body->confirmed_ns : body->now_ns;
    return 0;
}

static int ask_times (dfs_t *dfs, times_t times, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Moment body = DFS__MOMENT__INIT;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    env.body_case = DFS__ENVELOPE__BODY_MOMENT;
    env.moment = &body;
    rc = call_ask (&call, &env, 0, use_times, &times, err);
    call_end (&call);
    return rc;
}

int dfs_confirmed_time (dfs_t *dfs, uint64_t *time_ns, dfs_error_t *err)
{
    return ask_times (dfs, (times_t){&(uint64_t){0}, time_ns}, err);
}

int dfs_cluster_time (dfs_t *dfs, uint64_t *time_ns, dfs_error_t *err)
{
    return ask_times (dfs, (times_t){time_ns, &(uint64_t){0}}, err);
}

int dfs_past_space (dfs_t *dfs, dfs_past_space_t *space, dfs_error_t *err)
{
    Dfs__Envelope *reply;
    int rc = client_status_reply (dfs, &reply, err);

    if (rc == 0)
        *space = (dfs_past_space_t){
            .files = reply->cluster_status_reply->bytes_logical,
            .history = reply->cluster_status_reply->history_bytes,
            .snapshots = reply->cluster_status_reply->snapshot_bytes,
            .reader_holds = reply->cluster_status_reply->reader_holds};
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}
