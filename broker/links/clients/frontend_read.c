/* SPDX-License-Identifier: MPL-2.0 */
/* Clients' reading: what needs the tables goes to storage and comes back to
 * frontend_lookup_done; fetches go to the core. */
#include <inttypes.h>
#include <string.h>

#include "broker/links/clients/feed.h"
#include "broker/links/clients/frontend.h"
#include "broker/links/clients/login.h"
#include "broker/links/clients/reads.h"
#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "common/clock.h"
#include "common/log.h"
#include "msgs/auth/handle.h"
#include "msgs/path.h"

#define STAT_MAX    1024
#define OPEN_MAX    256
#define LIST_MAX    10000
#define LIST_LIMIT  1000 /* when the client names none */
#define CURSOR_MAX  8192
#define PATTERN_MAX 1024
#define HANDLES_MAX 256
#define CANCEL_MAX  4096
#define CHUNK_MAX   (64 * MIB)
#define VERIFY_MAX  16 /* of one session that wait for workers */

/* Linearizable, unless the client does not want that, or asks of a moment AT that does
 * not change any more. */
static void read_at (links_t *self, job_t *job, uint64_t at)
{
    if (job->stale || (at && at <= self->log_index))
        reads_submit (self, job);
    else
        reads_submit_linearizable (self, job);
}

/* BASES: numbers of inodes beside the paths, for none or for each. */
static bool paths_fit (const ProtobufCBinaryData *paths, size_t n, size_t n_bases,
                       size_t max)
{
    if (n == 0 || n > max || (n_bases && n_bases != n))
        return false;
    for (size_t i = 0; i < n; i++) {
        if (paths[i].len > PATH_MAX_LEN)
            return false;
    }
    return true;
}

static bool generations_fit (const Dfs__Open *open)
{
    size_t n = open->n_generations;

    if (n > 0 && (n != open->n_paths || n != open->n_path_bases))
        return false;
    for (size_t i = 0; i < n; i++)
        if (open->paths[i].len > 0 || open->path_bases[i] == 0)
            return false;
    return true;
}

/* What is wrong with a question about names, or NULL; *AT: the moment that it is about.
 */
static const char *check_question (const Dfs__Envelope *env, uint64_t *at)
{
    const Dfs__Stat *stat = env->stat;
    const Dfs__Open *open = env->open;

    switch (env->body_case) {
    case DFS__ENVELOPE__BODY_STAT:
        *at = stat->at;
        return paths_fit (stat->paths, stat->n_paths, stat->n_path_bases, STAT_MAX)
                   ? NULL
                   : "invalid Stat request: wrong number of paths, or a path is too "
                     "long";
    case DFS__ENVELOPE__BODY_OPEN:
        *at = open->at;
        if (!generations_fit (open))
            return "invalid Open request: each generation needs an inode and an empty "
                   "path";
        return paths_fit (open->paths, open->n_paths, open->n_path_bases, OPEN_MAX)
                   ? NULL
                   : "invalid Open request: wrong number of paths, or a path is too "
                     "long";
    case DFS__ENVELOPE__BODY_MOMENT:
        *at = env->moment->index;
        return NULL;
    case DFS__ENVELOPE__BODY_RIGHTS:
        return env->rights->path.len > PATH_MAX_LEN
                   ? "invalid Rights request: the path is too long"
                   : NULL;
    case DFS__ENVELOPE__BODY_HISTORY:
        return env->history->path.len > PATH_MAX_LEN
                   ? "invalid History request: the path is too long"
                   : NULL;
    default:
        return NULL;
    }
}

int frontend_query (links_t *self, conn_t *conn, job_t *job)
{
    uint64_t at = 0;
    const char *wrong = check_question (job->env, &at);

    job->index = self->log_index;
    if (wrong)
        return fail (&job->err, DFS_EPROTO, "%s", wrong);
    if (job->env->body_case == DFS__ENVELOPE__BODY_USERS && job->env->users->login)
        return login_request (self, conn, job);
    read_at (self, job, at);
    return DFS_OK;
}

/* What is checked where the tables are. */
int frontend_lookup (links_t *self, conn_t *conn, job_t *job)
{
    (void)conn;
    reads_submit (self, job);
    return DFS_OK;
}

int frontend_list (links_t *self, conn_t *conn, job_t *job)
{
    Dfs__List *ask = job->env->list;

    (void)conn;
    if (ask->path.len > PATH_MAX_LEN ||
        (ask->has_cursor && ask->cursor.len > CURSOR_MAX) ||
        (ask->pattern && strlen (ask->pattern) > PATTERN_MAX))
        return fail (&job->err, DFS_EPROTO,
                     "invalid List request: the path, cursor or pattern is too long");
    if (!ask->has_limit || ask->limit == 0)
        ask->limit = LIST_LIMIT;
    if (ask->limit > LIST_MAX)
        ask->limit = LIST_MAX;
    ask->has_limit = true;
    job->index = self->log_index;
    if (ask->lost && !self->leads)
        return reply_not_leader (self, job);
    if (ask->has_index && ask->index > 0)
        reads_submit (self, job); /* the next page of what was confirmed */
    else
        read_at (self, job, ask->at);
    return DFS_OK;
}

int frontend_watch (links_t *self, conn_t *conn, job_t *job)
{
    Dfs__Touched begun = DFS__TOUCHED__INIT;

    conn->watches = self->feed->watched = true;
    begun.index = self->log_index;
    return reply_with (self, job, &begun.base);
}

/* --- fetch --- */

static int take_handles (links_t *self, const job_t *job, handle_t *out,
                         dfs_error_t *err)
{
    const Dfs__Fetch *ask = job->env->fetch;

    for (size_t i = 0; i < ask->n_handles; i++) {
        int rc = handle_unpack (ask->handles[i].data, ask->handles[i].len,
                                self->config.handle_key, &out[i], err);
        if (rc < 0)
            return rc;
        if (out[i].user != job->user)
            return fail (err, DFS_EPERM, "the file handle belongs to another user");
        if (out[i].expiry_ns < links_log_time (self) ||
            registry_permissions_revoked (self->roster, job->user, out[i].since))
            return fail (err, DFS_ESTALE,
                         "the file handle has expired: open the file again");
    }
    return DFS_OK;
}

static int take_piece (const Dfs__Piece *in, const handle_t *handles, size_t n_handles,
                       event_piece_t *out, dfs_error_t *err)
{
    if (in->handle >= n_handles)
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
    for (size_t i = 0; i < in->n_avoid && i < CORE_AVOID; i++)
        out->avoid[out->n_avoid++] = in->avoid[i];
    return DFS_OK;
}

int frontend_fetch (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Fetch *ask = job->env->fetch;
    handle_t *handles;
    event_piece_t *pieces;

    (void)conn;
    if (ask->n_handles == 0 || ask->n_handles > HANDLES_MAX || ask->n_pieces == 0 ||
        ask->n_pieces > CORE_FETCH_PIECES)
        return fail (
            &job->err, DFS_EPROTO,
            "invalid Fetch request: the number of handles or pieces is out of range");
    handles = links_alloc (self, ask->n_handles * sizeof *handles);
    pieces = links_alloc (self, ask->n_pieces * sizeof *pieces);
    int rc = take_handles (self, job, handles, &job->err);
    for (size_t i = 0; rc == DFS_OK && i < ask->n_pieces; i++)
        rc =
            take_piece (ask->pieces[i], handles, ask->n_handles, &pieces[i], &job->err);
    if (rc < 0)
        return rc;
    session_t *session = clients_get (self->clients, job->session);
    if (session)
        session->cipher = ask->cipher;
    event_t event = {.type = EVENT_FETCH,
                     .u.fetch = {.session = job->session,
                                 .seq = job->env->seq,
                                 .pieces = pieces,
                                 .n = ask->n_pieces}};
    links_step (self, &event);
    return DFS_OK;
}

int frontend_cancel (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Cancel *ask = job->env->cancel;

    (void)conn;
    if (ask->n_pieces > CANCEL_MAX)
        return fail (&job->err, DFS_EPROTO, "invalid Cancel request: too many pieces");
    event_t event = {.type = EVENT_CANCEL,
                     .u.cancel = {.session = job->session,
                                  .pieces = ask->pieces,
                                  .n = ask->n_pieces}};
    links_step (self, &event);
    return DFS_OK;
}

/* --- back from storage --- */

static void listing_done (links_t *self, const job_t *job)
{
    session_t *session = clients_get (self->clients, job->session);

    self->n_listing--;
    if (session && session->n_listing > 0) /* it may be another one by now */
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
            const Dfs__Member *m = registry_worker_by_id (self->roster, r->worker);

            if (!m)
                continue; /* of a worker that was removed */
            chunk->replicas[n++] = r;
            r->name = m->name;
            r->location = m->location;
        }
        chunk->n_replicas = n;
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
        /* asked again a little later; others' have room meanwhile */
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
        self->n_asked--;
    if (job->expires && clock_mono () >= job->expires)
        log_debug ("request_expired", "session=%016" PRIx64, job->session);
    else if (job->env->body_case == DFS__ENVELOPE__BODY_VERIFY && !job->answer.status)
        start_verify (self, job);
    else {
        if (job->answer.body_case == DFS__ENVELOPE__BODY_LOCATED)
            name_replicas (self, job);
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
    for (size_t i = 0; i < reply->n; i++) {
        Dfs__VerifiedReplica *r =
            links_add (self, out, replicas, links_new_message (self, verified_replica));
        const core_verified_t *v = &reply->replicas[i];
        const Dfs__Member *m = registry_worker_by_id (self->roster, v->worker);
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
    job_release (job);
}
