/* SPDX-License-Identifier: MPL-2.0 */
/* The session belongs to the I/O thread, so operations read and replace it. */
#include "client/lib/handover.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/file/lock_table.h"
#include "client/lib/get/get.h"
#include "client/lib/session/conn_private.h"
#include "client/lib/session/loop.h"
#include "msgs/transport/envelope.h"

/* The background tasks of the old process use a few more IDs before it ends, and their
 * replies can reach the new one. */
#define ID_GAP (1U << 24)

typedef struct session_op {
    op_t op;
    handover_t *handover;
    session_state_t *state;
} session_op_t;

int handover_begin (handover_t *self, dfs_t *dfs, dfs_error_t *err)
{
    struct {
        char cluster[sizeof dfs->cluster->id], key[32], user[64];
    } own = {0}, old;

    self->version = (uint32_t)handover_number (self, HANDOVER_VERSION);
    if (self->version > HANDOVER_VERSION)
        return fail (err, DFS_EVERSION,
                     "this version is too old to continue the mount");
    memcpy (own.cluster, dfs->cluster->id, sizeof own.cluster);
    memcpy (own.key, dfs->id.keys.public_key, sizeof own.key);
    snprintf (own.user, sizeof own.user, "%s", dfs->user);
    old = own;
    HANDOVER (self, FIELD (old));
    if (memcmp (&old, &own, sizeof own) != 0)
        return fail (err, DFS_ECONFLICT,
                     "the configuration now has another cluster, user or key");
    return 0;
}

static void abort_op (op_t *op, int code, const char *text)
{
    op_end (op, code, text, NULL, 0);
}

static int run_op (session_op_t *op, const op_kind_t *kind, dfs_t *dfs,
                   dfs_error_t *err)
{
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = call_run (&call, &op->op, kind, err);
    call_end (&call);
    return rc;
}

static void begin_save (op_t *op)
{
    op->dfs->early.due = 0;
}

static void save_if_settled (op_t *op, uint64_t now)
{
    handover_t *self = ((session_op_t *)op)->handover;
    dfs_t *dfs = op->dfs;
    dfs_error_t err = {0};

    (void)now;
    if (!conn_up (dfs->conn) || early_pending (&dfs->early) ||
        lock_table_is_releasing (dfs, 0, NULL))
        return;
    self->session = dfs->session;
    self->heard_at = conn_heard (dfs->conn);
    self->last_message = requests_seq (dfs->requests);
    self->last_piece = dfs->gets->last_piece;
    self->holds = dfs->loop->holds;
    op_end_with (op, early_check (&dfs->early, &err), &err);
}

int handover_session (handover_t *self, dfs_t *dfs, dfs_error_t *err)
{
    static const op_kind_t kind = {
        .begin = begin_save, .turn = save_if_settled, .abort = abort_op};

    if (!self->loading &&
        run_op (&(session_op_t){.handover = self}, &kind, dfs, err) < 0)
        return err->code;
    HANDOVER (self, FIELD (self->session), FIELD (self->heard_at),
              FIELD (self->last_message), FIELD (self->last_piece),
              FIELD (self->holds));
    lock_table_handover (dfs, self);
    return 0;
}

static void begin_closing (op_t *op)
{
    op->patience_ns = op->dfs->timeout_ns;
}

static void close_old_streams (op_t *op, bool new_session)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    zmq_msg_t msg;

    env.version = 1;
    env.has_session = true;
    env.session = op->dfs->session;
    envelope_put (&env, &MESSAGE (Cancel, cancel)->base); /* cancels everything */
    zmq_msg_init_size (&msg, dfs__envelope__get_packed_size (&env));
    dfs__envelope__pack (&env, zmq_msg_data (&msg));
    if (new_session || conn_send (op->dfs->conn, &msg) < 0)
        zmq_msg_close (&msg);
}

static void end_if_connected (op_t *op, uint64_t now)
{
    (void)now;
    if (conn_up (op->dfs->conn))
        op_end (op, 0, NULL, NULL, 0);
}

/* Closes the streams of the old process before the first Fetch is sent. A worker that
 * has not yet seen their connections end would use them for the new reads. */
static const op_kind_t closing_kind = {.begin = begin_closing,
                                       .reconnected = close_old_streams,
                                       .turn = end_if_connected,
                                       .abort = abort_op};

/* A second Hello on the connection replaces its session. The usual checks notice if the
 * lease has run out since the save, or if the old process has changed its session. */
static void begin_resume (op_t *op)
{
    static op_t closing; /* a process resumes only one session */
    const handover_t *self = ((session_op_t *)op)->handover;
    dfs_t *dfs = op->dfs;

    dfs->early.state = ((session_op_t *)op)->state;
    early_resume (dfs, NULL);
    dfs->session = self->session;
    dfs->loop->holds = self->holds;
    dfs->gets->last_piece = self->last_piece + ID_GAP;
    requests_skip (dfs->requests, self->last_message + ID_GAP);
    dfs->conn->facts.session = dfs->early.state->session;
    dfs->conn->heard_at = self->heard_at;
    dfs->conn->up = dfs->conn->greeted = false;
    dfs->conn->retry_at = dfs->conn->sock ? op->progress_at + dfs->conn->hello_wait : 0;
    op_start (&closing, &closing_kind, dfs, NULL);
    if (self->holds)
        lock_table_keep_alive (dfs);
    op_end (op, 0, NULL, NULL, 0);
}

void handover_resume (handover_t *self, dfs_t *dfs, session_state_t *state)
{
    static const op_kind_t kind = {.begin = begin_resume, .abort = abort_op};

    run_op (&(session_op_t){.handover = self, .state = state}, &kind, dfs, NULL);
}

dfs_file_t *handover_file (handover_t *self, dfs_t *dfs, dfs_file_t *file)
{
    if (self->loading)
        file = file_new (dfs, (dfs_at_t){0, ""});
    pthread_mutex_lock (&file->lock);
    pthread_mutex_lock (&dfs->files->lock);
    HANDOVER (self, FIELD (file->inode), FIELD (file->writable), FIELD (file->opened),
              FIELD (file->key_id), FIELD (file->chunk_size), FIELD (file->locks_lost),
              FIELD (file->key_outdated), FIELD (file->has_draft),
              FIELD (file->wrote_draft), FIELD (file->draft_from),
              FIELD (file->draft_to), FIELD (file->draft_version), FIELD (file->kept),
              FIELD (file->attr), FIELD (file->object), FIELD (file->handle),
              FIELD (file->handle_len));
    if (self->loading)
        TAILQ_INSERT_TAIL (&dfs->files->open, file, link);
    if (self->loading && file->key_id) /* the first read must fetch the key */
        file->handle_len = 0;
    pthread_mutex_unlock (&dfs->files->lock);
    pthread_mutex_unlock (&file->lock);
    return file;
}
