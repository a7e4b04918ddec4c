/* SPDX-License-Identifier: MPL-2.0 */
/* Sends a single request or a single change as an operation of a call. The public
 * functions run in the calling thread, and the others in the I/O thread. */
#include <stddef.h>

#include "client/lib/session/client.h"
#include "msgs/transport/envelope.h"
#include "msgs/transport/request.h"

/* --- a single query --- */

static void ask_done (void *arg, int code, const Dfs__Envelope *reply,
                      const dfs_error_t *err)
{
    ask_t *ask = arg;
    dfs_error_t local = {0};

    if (code == 0 && ask->use) {
        /* All bodies are pointers in one union. */
        code = reply->body_case == ask->reply
                   ? ask->use (ask->arg, reply->hello, &local)
                   : fail_reply (&local);
        err = &local;
    }
    op_end_with (&ask->op, code, err);
}

static void ask_begin (op_t *op)
{
    ask_t *ask = (ask_t *)op;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    envelope_put (&env, ask->request);
    ask->reply = request_row (&env)->reply;
    if (requests_send (op->dfs->requests, op, &env, ask->retry_ns, ask_done, ask) == 0)
        op_end (op, DFS_ETOOBIG, "the request exceeds the maximum message size", NULL,
                0);
}

static void ask_abort (op_t *op, int code, const char *text)
{
    requests_forget (op->dfs->requests, op);
    op_end (op, code, text, NULL, 0);
}

static const op_kind_t ask_kind = {.begin = ask_begin, .abort = ask_abort};

int call_ask (call_t *call, void *request, ask_use_f *use, void *arg, dfs_error_t *err)
{
    ask_t ask = {.request = request, .use = use, .arg = arg};

    return call_run (call, &ask.op, &ask_kind, err);
}

void call_ask_start (call_t *call, ask_t *ask)
{
    call_start (call, &ask->op, &ask_kind);
}

int client_ask_with (dfs_t *dfs, void *request, ask_use_f *use, void *arg,
                     dfs_error_t *err)
{
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = call_ask (&call, request, use, arg, err);
    call_end (&call);
    return rc;
}

/* Copies the reply, whose memory the next message will reuse. */
static int copy_reply (void *arg, const void *reply, dfs_error_t *err)
{
    void **copy = arg;

    *copy = message_copy (NULL, reply);
    return *copy ? 0
                 : fail (err, DFS_ENOMEM, "not enough memory for the broker's reply");
}

int client_ask (dfs_t *dfs, void *request, void *reply_p, dfs_error_t *err)
{
    void *copy = NULL;
    const int rc =
        client_ask_with (dfs, request, reply_p ? copy_reply : NULL, &copy, err);

    if (reply_p)
        memcpy (reply_p, &copy, sizeof copy);
    return rc;
}

/* --- a single change --- */

typedef struct change_op {
    op_t op;
    change_t change;
    const Dfs__Op *what;
    change_use_f *use;
    void *arg;
} change_op_t;

static change_op_t *change_op_of (change_t *change)
{
    return (change_op_t *)((char *)change - offsetof (change_op_t, change));
}

static void change_op_build (change_t *change, arena_t *arena, Dfs__Op *op)
{
    (void)arena;
    *op = *change_op_of (change)->what;
}

static void change_op_done (change_t *change, int code, const Dfs__OpResult *result,
                            const dfs_error_t *err)
{
    change_op_t *single = change_op_of (change);

    if (result && single->use)
        single->use (single->arg, result);
    single->op.call->unsure = code == DFS_EEXPIRED && !result;
    op_end_with (&single->op, code, err);
}

static void change_op_begin (op_t *op)
{
    changes_add (op->dfs->changes, op, &((change_op_t *)op)->change);
}

static void change_op_abort (op_t *op, int code, const char *text)
{
    op->call->unsure = ((change_op_t *)op)->change.sent;
    changes_drop (op->dfs->changes, &((change_op_t *)op)->change);
    op_end (op, code, text, NULL, 0);
}

int call_change (call_t *call, const Dfs__Op *what, change_use_f *use, void *arg,
                 dfs_error_t *err)
{
    static const op_kind_t kind = {.begin = change_op_begin, .abort = change_op_abort};
    change_op_t single = {.change = {.build = change_op_build,
                                     .done = change_op_done,
                                     .attr = use != NULL},
                          .what = what,
                          .use = use,
                          .arg = arg};

    return call_run (call, &single.op, &kind, err);
}

int client_change_with (dfs_t *dfs, const Dfs__Op *what, change_use_f *use, void *arg,
                        bool *unsure, dfs_error_t *err)
{
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = call_change (&call, what, use, arg, err);
    if (unsure)
        *unsure = call.unsure;
    call_end (&call);
    return rc;
}

int client_change (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err)
{
    return client_change_with (dfs, op, NULL, NULL, NULL, err);
}
