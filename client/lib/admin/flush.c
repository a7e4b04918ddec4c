/* SPDX-License-Identifier: MPL-2.0 */
/* Implements both sides of a flush: the request of an administrator or a node, and the
 * operation with which a mount waits for such a request. Any thread may call them. */
#include "msgs/flush.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/dfs_admin.h"
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

#define FOREVER (UINT64_C (1) << 62)

static int check_support (dfs_t *dfs, dfs_error_t *err)
{
    return client_facts (dfs).level_max >= FEATURE_FLUSH
               ? 0
               : fail (
                     err, DFS_EVERSION,
                     "the leader is too old to flush the mounts: upgrade the brokers");
}

int flush_request (dfs_t *dfs, uint32_t number, Dfs__FlushReply **reply,
                   dfs_error_t *err)
{
    const int rc = check_support (dfs, err);

    return rc < 0
               ? rc
               : client_ask (dfs, MESSAGE (Flush, flush, .number = number), reply, err);
}

/* --- the side of a mount, in the I/O thread --- */

typedef struct listener {
    op_t op;
    Dfs__MountState *state;
    uint64_t round, checked_at;
    char link[FLUSH_PATH_MAX + 64], role[48]; /* see etc/mount/file-server */
} listener_t;

static void finish (op_t *op, int code, const char *text)
{
    requests_forget (op->dfs->requests, op);
    op_end (op, code, text, NULL, 0);
}

static void on_message (op_t *op, const Dfs__Envelope *env)
{
    listener_t *self = (listener_t *)op;

    if (env->body_case == DFS__ENVELOPE__BODY_FLUSH_ORDER &&
        env->flush_order->round != self->state->flushed)
        self->round = env->flush_order->round;
}

static void on_reply (void *arg, int code, const Dfs__Envelope *reply,
                      const dfs_error_t *err)
{
    if (code < 0)
        op_end (arg, code, err->text, NULL, 0);
    else
        on_message (arg, reply);
}

static void report (op_t *op)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    envelope_put (&env, &((listener_t *)op)->state->base);
    env.mount_state->has_lost = env.mount_state->lost = op->dfs->early.lost;
    if (check_support (op->dfs, NULL) == 0)
        requests_send (op->dfs->requests, op, &env, 0, on_reply, op);
}

static void on_reconnect (op_t *op, bool new_session)
{
    (void)new_session;
    requests_forget (op->dfs->requests, op);
    report (op);
}

static void on_turn (op_t *op, uint64_t now)
{
    listener_t *self = (listener_t *)op;

    if (self->round)
        finish (op, 0, NULL);
    else if (now - self->checked_at >= SEC) {
        char role[sizeof self->role] = "";
        const bool found = readlink (self->link, role, sizeof role - 1) > 0;

        self->checked_at = now;
        if (strcmp (role, self->role) == 0)
            return;
        memcpy (self->role, role, sizeof role);
        self->state->address = found ? self->role + 1 : NULL;
        self->state->has_serves = self->state->serves = *role == '+';
        on_reconnect (op, false);
    }
}

int dfs_flush_wait (dfs_t *dfs, const char *path, uint32_t uncommitted, uint64_t *round,
                    dfs_error_t *err)
{
    static const op_kind_t kind = {.begin = report,
                                   .turn = on_turn,
                                   .abort = finish,
                                   .message = on_message,
                                   .reconnected = on_reconnect};
    char host[FLUSH_HOST_MAX + 1] = "";
    Dfs__MountState state = DFS__MOUNT_STATE__INIT;
    listener_t self = {.op.patience_ns = FOREVER, .state = &state};
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    client_hold (dfs); /* its pings show the leader that an idle mount is alive */
    gethostname (host, FLUSH_HOST_MAX);
    state.host = (ProtobufCBinaryData){strlen (host), (uint8_t *)host};
    state.path = (ProtobufCBinaryData){strnlen (path, FLUSH_PATH_MAX),
                                       (uint8_t *)(uintptr_t)path};
    snprintf (self.link, sizeof self.link, "/run/dfs-file-server/dir%s/role", path);
    state.flushed = *round;
    state.uncommitted = uncommitted;
    rc = call_run (&call, &self.op, &kind, err);
    call_end (&call);
    if (rc == 0)
        *round = self.round;
    return rc;
}

bool dfs_was_stalled (dfs_t *dfs)
{
    return dfs && atomic_exchange (&dfs->stalled, false);
}

void dfs_fail_fast (dfs_t *dfs, uint64_t ns)
{
    if (!dfs)
        return;
    if (dfs->timeout_ns > ns)
        dfs->timeout_ns = ns;
    dfs->fail_fast = true;
}
