/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the read requests of clients, on the reactor thread. Lookups and listings go
 * to the storage thread and return through frontend_lookup_done. Fetch and Cancel
 * requests go to the core. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/clients/event_reads.h"
#include "broker/links/clients/feed.h"
#include "broker/links/clients/frontend.h"
#include "broker/links/clients/reads.h"
#include "broker/links/clients/verify_rows.h"
#include "broker/links/limits/throttle.h"
#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "msgs/auth/handle.h"
#include "msgs/auth/keys.h"
#include "msgs/path.h"
#include "msgs/transport/request.h"

#define LIST_MAX    10000
#define LIST_LIMIT  1000 /* default page size */
#define CURSOR_MAX  8192
#define PATTERN_MAX 1024
#define HANDLES_MAX 256
#define CANCEL_MAX  4096
#define CHUNK_MAX   (64 * MIB)
#define VERIFY_MAX  16 /* Verify requests of one session that wait for workers */

/* Submits a read. The read is linearizable unless the client accepts stale data, or AT
 * is a point in time that is already applied and therefore cannot change. A read on a
 * follower was confirmed before it reached its handler. */
static void read_at (links_t *self, job_t *job, uint64_t at)
{
    if (job->stale || job->on_follower || (at && at <= self->log_index))
        reads_submit (self, job);
    else
        reads_submit_linearizable (self, job);
}

static int check_paths (job_t *job, const request_subject_t *subject)
{
    const size_t n = subject->n_paths;
    bool valid = (n > 0 || subject->max_paths == 0) && n <= subject->max_paths &&
                 (subject->n_bases == 0 || subject->n_bases == n);

    for (size_t i = 0; valid && i < n; i++)
        valid = subject->paths[i].len <= PATH_MAX_LEN;
    return valid ? DFS_OK
                 : fail (&job->err, DFS_EPROTO,
                         "invalid %s request: wrong number of paths, or a path is too "
                         "long",
                         envelope_kind (job->env));
}

static bool generations_valid (const Dfs__Open *open)
{
    size_t n = open->n_generations;

    if (n > 0 && (n != open->n_paths || n != open->n_path_bases))
        return false;
    for (size_t i = 0; i < n; i++)
        if (open->paths[i].len > 0 || open->path_bases[i] == 0)
            return false;
    return true;
}

int frontend_query (links_t *self, conn_t *, job_t *job)
{
    const request_subject_t subject = request_subject (job->env);

    if (check_paths (job, &subject) < 0)
        return job->err.code;
    job->index = self->log_index;
    read_at (self, job, subject.at);
    return DFS_OK;
}

int frontend_open (links_t *self, conn_t *conn, job_t *job)
{
    Dfs__Open *open = job->env->open;

    if (!generations_valid (open))
        return fail (&job->err, DFS_EPROTO,
                     "invalid Open request: each generation needs an inode and an "
                     "empty path");
    /* A user with a rate limit must send a Fetch, which can wait for its turn. */
    if (open->prefetch && throttle_account (self, conn->session)->n == 0) {
        conn->session->cipher = open->cipher;
        conn->session->decompresses = true;
    } else
        open->prefetch = 0;
    return frontend_query (self, conn, job);
}

int frontend_lookup (links_t *self, conn_t *, job_t *job)
{
    reads_submit (self, job);
    return DFS_OK;
}

int frontend_backup (links_t *self, conn_t *conn, job_t *job)
{
    if (!job->env->backup->after)
        journal_retain (self->journal, UINT64_MAX);
    return frontend_lookup (self, conn, job);
}

int frontend_list (links_t *self, conn_t *conn, job_t *job)
{
    Dfs__List *request = job->env->list;

    (void)conn;
    if (request->path.len > PATH_MAX_LEN ||
        (request->has_cursor && request->cursor.len > CURSOR_MAX) ||
        (request->pattern && strlen (request->pattern) > PATTERN_MAX))
        return fail (&job->err, DFS_EPROTO,
                     "invalid List request: the path, cursor or pattern is too long");
    if (!request->has_limit || request->limit == 0)
        request->limit = LIST_LIMIT;
    if (request->limit > LIST_MAX)
        request->limit = LIST_MAX;
    request->has_limit = true;
    job->index = self->log_index;
    if (request->lost && !self->leads)
        return reply_not_leader (self, job);
    if (request->has_index && request->index > 0)
        reads_submit (self, job); /* the first page confirmed the leadership */
    else
        read_at (self, job, request->at);
    return DFS_OK;
}

int frontend_watch (links_t *self, conn_t *conn, job_t *job)
{
    Dfs__Touched begun = DFS__TOUCHED__INIT;

    feed_subscribe (self, conn, job->env->watch->seen);
    begun.index = self->log_index;
    return reply_with (self, job, &begun.base);
}

/* --- fetch --- */

static int parse_handles (links_t *self, const job_t *job, handle_t *out,
                          dfs_error_t *err)
{
    const Dfs__Fetch *request = job->env->fetch;

    for (size_t i = 0; i < request->n_handles; i++) {
        if (request->test && request->handles[i].len == sizeof (copykey_t){0}.digest)
            continue;
        int rc = handle_unpack (request->handles[i].data, request->handles[i].len,
                                self->config.handle_key, &out[i], err);
        if (rc == DFS_EAUTH && KEYS_HMAC_GENERATION (self->config.hmac_id))
            return fail (err, DFS_ESTALE,
                         "cluster-hmac was replaced: open the file again");
        if (rc < 0)
            return rc;
        if (out[i].user != job->user)
            return fail (err, DFS_EPERM, "the file handle belongs to another user");
        if (handle_expired (&out[i], links_log_time (self), self->term) ||
            registry_permissions_revoked (self->registry, job->user, out[i].since))
            return fail (err, DFS_ESTALE,
                         "the file handle has expired: open the file again");
    }
    return DFS_OK;
}

static int parse_piece (const Dfs__Piece *in, const Dfs__Fetch *request,
                        const handle_t *handles, event_piece_t *out, dfs_error_t *err)
{
    if (in->handle >= request->n_handles)
        return fail (err, DFS_EPROTO,
                     "invalid Fetch request: a piece refers to a missing file handle");
    if (in->length == 0 || in->length > CHUNK_MAX || in->offset > CHUNK_MAX)
        return fail (
            err, DFS_EPROTO,
            "invalid Fetch request: the length or offset of a piece is out of range");
    memset (out, 0, sizeof *out);
    out->piece = in->piece;
    out->inode = handles[in->handle].inode;
    out->version = handles[in->handle].version;
    out->extent_offset = in->extent_offset;
    out->offset = in->offset;
    out->length = in->length;
    out->second = in->second;
    out->test = request->test;
    if (out->test)
        memcpy (out->digest, request->handles[in->handle].data, sizeof out->digest);
    for (size_t i = 0; i < in->n_avoid && i < CORE_AVOID; i++)
        out->avoid[out->n_avoid++] = in->avoid[i];
    return DFS_OK;
}

int frontend_fetch (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Fetch *request = job->env->fetch;
    handle_t *handles;
    event_piece_t *pieces;

    (void)conn;
    if (request->n_handles == 0 || request->n_handles > HANDLES_MAX ||
        request->n_pieces == 0 || request->n_pieces > CORE_FETCH_PIECES)
        return fail (
            &job->err, DFS_EPROTO,
            "invalid Fetch request: the number of handles or pieces is out of range");
    handles = links_alloc (self, request->n_handles * sizeof *handles);
    pieces = links_alloc (self, request->n_pieces * sizeof *pieces);
    int rc = parse_handles (self, job, handles, &job->err);
    for (size_t i = 0; rc == DFS_OK && i < request->n_pieces; i++)
        rc = parse_piece (request->pieces[i], request, handles, &pieces[i], &job->err);
    if (rc < 0)
        return rc;
    session_t *session = clients_get (self->clients, job->session);
    if (session) {
        session->cipher = request->cipher;
        session->decompresses = request->stored;
    }
    event_t event = {.type = EVENT_FETCH,
                     .u.fetch = {.session = job->session,
                                 .seq = job->env->seq,
                                 .pieces = pieces,
                                 .n = request->n_pieces,
                                 .stored = request->stored,
                                 .all_or_none = job->on_follower}};
    links_step (self, &event);
    return DFS_OK;
}

int frontend_cancel (links_t *self, conn_t *conn, job_t *job)
{
    Dfs__Cancel *request = job->env->cancel;

    if (request->n_pieces > CANCEL_MAX)
        return fail (&job->err, DFS_EPROTO, "invalid Cancel request: too many pieces");
    throttle_cancel (self, conn, request);
    event_t event = {.type = EVENT_CANCEL,
                     .u.cancel = {.session = job->session,
                                  .pieces = request->pieces,
                                  .n = request->n_pieces}};
    links_step (self, &event);
    return DFS_OK;
}

/* --- replies from the storage thread --- */

static void listing_done (links_t *self, const job_t *job)
{
    session_t *session = clients_get (self->clients, job->session);

    self->n_listing--;
    if (session && session->n_listing > 0) /* the session may have been recreated */
        session->n_listing--;
}

static void name_replicas (links_t *self, job_t *job)
{
    Dfs__Located *located = job->answer.located;

    for (size_t i = 0; i < located->n_chunks; i++) {
        Dfs__LocatedChunk *chunk = located->chunks[i];
        size_t n = 0;

        for (size_t k = 0; k < chunk->n_replicas; k++) {
            Dfs__Replica *r = chunk->replicas[k];
            const Dfs__Member *m = registry_worker_by_id (self->registry, r->worker);

            if (!m)
                continue; /* the worker was removed */
            chunk->replicas[n++] = r;
            r->name = m->name;
            message_tell (r, bucket, m->bucket);
        }
        chunk->n_replicas = n;
    }
}

static void add_peers (links_t *self, job_t *job)
{
    const Dfs__StatReply *reply = job->answer.stat_reply;
    char peer[80];

    for (size_t i = 0; i < reply->n_lock_holders; i++) {
        Dfs__LockHolder *row = reply->lock_holders[i];
        const session_t *session = clients_get (self->clients, row->session);

        if (!session || !session->conn)
            continue;
        frontend_peer_text (session->conn, peer, sizeof peer);
        row->peer = arena_dup (job->out, peer, strlen (peer));
    }
}

static void start_verify (links_t *self, job_t *job)
{
    session_t *session = clients_get (self->clients, job->session);
    size_t waiting = 0;

    if (!session)
        return;
    LIST_EACH (const job_t, other, &session->verifies, node)
        waiting++;
    if (waiting >= VERIFY_MAX) {
        /* The client retries shortly. The limit leaves capacity for other clients. */
        reply_error (self, job, DFS_EAGAIN,
                     "this client has too many verifications in progress");
        return;
    }
    list_push (&session->verifies, &job->node);
    job->refs++;
    event_t event = {.type = EVENT_VERIFY,
                     .u.verify = {.session = job->session,
                                  .seq = job->env->seq,
                                  .keys = job->keys,
                                  .n = job->n_keys,
                                  .peek = job->env->verify->peek}};
    links_step (self, &event);
}

void frontend_lookup_done (links_t *self, job_t *job)
{
    if (job->env->body_case == DFS__ENVELOPE__BODY_LIST)
        listing_done (self, job);
    else
        self->n_lookups--;
    if (job->expires && clock_mono () >= job->expires)
        log_debug ("request_expired", "session=%016" PRIx64, job->session);
    else if (job->env->body_case == DFS__ENVELOPE__BODY_VERIFY && !job->answer.status)
        start_verify (self, job);
    else if (job->answer.body_case == DFS__ENVELOPE__BODY_MASTER_KEY_REPLY)
        frontend_master_key_done (self, job);
    else if (job->answer.body_case == DFS__ENVELOPE__BODY_EVENTS_REPLY)
        event_reads_done (self, job);
    else if (frontend_follower_lacks_key (job))
        reply_error (self, job, reply_not_leader (self, job), job->err.text);
    else {
        if (job->answer.body_case == DFS__ENVELOPE__BODY_LOCATED)
            name_replicas (self, job);
        if (job->answer.body_case == DFS__ENVELOPE__BODY_STAT_REPLY)
            add_peers (self, job);
        feed_add_reply (self, job);
        if (!throttle_reply (self, job))
            reply_send (self, job);
    }
    job_release (job);
}

static job_t *find_verify (const session_t *session, uint64_t seq)
{
    LIST_EACH (job_t, job, &session->verifies, node)
        if (job->env->seq == seq)
            return job;
    return NULL;
}

void frontend_verify_done (links_t *self, const action_t *action)
{
    const action_verify_reply_t *reply = &action->u.verify_reply;
    session_t *session = clients_get (self->clients, reply->session);
    job_t *job = session ? find_verify (session, reply->seq) : NULL;
    Dfs__VerifyReply *out;

    if (!job)
        return;
    list_remove (&job->node);
    out = links_new_message (self, verify_reply);
    message_set (out, chunks, reply->chunks);
    message_tell (out, next_offset, job->next_offset);
    const core_verified_t *rows = reply->replicas;
    core_verified_t *merged = NULL;
    size_t n = reply->n;
    if (!job->env->verify->shards) {
        merged = memory_zalloc ((n + 1) * sizeof *merged);
        n = verify_rows_as_replicas (rows, n, merged);
        rows = merged;
    }
    for (size_t i = 0; i < n; i++) {
        Dfs__VerifiedReplica *r =
            links_add (self, out, replicas, links_new_message (self, verified_replica));
        const core_verified_t *v = &rows[i];
        const Dfs__Member *m = registry_worker_by_id (self->registry, v->worker);
        r->key = links_key (self, &v->key);
        r->worker = v->worker;
        r->name = m ? m->name : links_strdup (self, "?");
        r->code = v->code;
        message_set (r, bytes, v->bytes);
        message_set (r, verified_at_ns, v->verified_at);
    }
    if (reply->code < 0)
        job_refuse (job, reply->code, dfs_error_text (reply->code));
    else {
        envelope_put (&job->answer, &out->base);
    }
    reply_send (self, job);
    free (merged); /* the reply borrows its digests */
    job_release (job);
}
