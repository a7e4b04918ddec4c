/* SPDX-License-Identifier: MPL-2.0 */
/* Contains the table of handlers for worker messages, the functions that send orders,
 * and the Hello handshake of workers. */
#include <stdlib.h>
#include <string.h>

#include "broker/links/health/network.h"
#include "broker/links/membership/founding.h"
#include "broker/links/membership/registry.h"
#include "broker/links/membership/upgrade.h"
#include "broker/links/proposals/pending.h"
#include "broker/links/transport/dispatch.h"
#include "broker/links/transport/hello.h"
#include "broker/links/transport/locality.h"
#include "broker/links/transport/outbox.h"
#include "broker/links/transport/reply.h"
#include "broker/links/workers/backend.h"
#include "common/rng.h"
#include "msgs/check.h"
#include "msgs/features.h"

/* minimum interval between activity reports to the core */
#define ALIVE_INTERVAL (250 * MS)

void backend_disconnect (links_t *self, conn_t *conn)
{
    event_t event = {.type = EVENT_WORKER_CLOSED,
                     .u.worker = {.id = conn->worker, .conn = conn->number}};

    if (map_get (self->workers, conn->worker) == conn)
        map_remove (self->workers, conn->worker);
    /* The worker may have reconnected with the same session ID. */
    if (map_get (self->clients->senders, conn->sender) == conn)
        map_remove (self->clients->senders, conn->sender);
    link_remove_conn (&self->back, &conn);
    if (event.u.worker.id)
        links_step (self, &event);
}

void backend_recall (links_t *self, conn_t *conn)
{
    static char text[] = "the broker has to learn the replicas again: send Hello";
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Status status = DFS__STATUS__INIT;

    status.code = DFS_ESTALE;
    status.text = text;
    env.status = &status;
    backend_send (self, conn, &env);
}

void backend_reap_closed (links_t *self)
{
    const uint64_t before = self->back.disconnects;
    conn_t *conn;

    while ((conn = link_next_closed (&self->back, self->now)))
        backend_disconnect (self, conn);
    if (self->back.disconnects != before)
        founding_note_disconnect (self);
}

int backend_send (links_t *self, conn_t *conn, Dfs__Envelope *env)
{
    int rc = outbox_send (&self->back, conn, env);

    if (rc < 0)
        links_log_dropped (self, "back", NULL, dfs_error_name (rc));
    return rc;
}

void backend_notify (links_t *self, conn_t *conn, const ProtobufCMessage *message)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    envelope_put (&env, message);
    backend_send (self, conn, &env);
}

static void send_order (links_t *self, conn_t *conn, const ProtobufCMessage *order,
                        const session_t *session)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Epoch epoch = DFS__EPOCH__INIT;

    epoch.incarnation =
        self->running_actions ? self->running_actions->incarnation : self->incarnation;
    epoch.term = self->running_actions ? self->running_actions->term : self->term;
    env.epoch = &epoch;
    message_tell (&env, trace, session ? session->trace : 0);
    message_tell (&env, traced, session && session->traced);
    envelope_put (&env, order);
    backend_send (self, conn, &env);
}

void backend_order (links_t *self, uint32_t worker, const ProtobufCMessage *order,
                    const session_t *session)
{
    conn_t *conn = map_get (self->workers, worker);

    if (conn)
        send_order (self, conn, order, session);
}

void backend_order_all (links_t *self, const ProtobufCMessage *order)
{
    conn_t *conn;
    size_t pos = 0;

    while ((conn = map_next (self->workers, &pos)))
        if (conn->welcomed)
            send_order (self, conn, order, NULL);
}

/* The handler for each type of worker message. */
static link_handler_f *const handlers[] = {
    [DFS__ENVELOPE__BODY_HELLO] = backend_hello,
    [DFS__ENVELOPE__BODY_PING] = backend_ping,
    [DFS__ENVELOPE__BODY_CHANGES] = backend_changes,
    [DFS__ENVELOPE__BODY_STREAM_READY] = backend_stream_ready,
    [DFS__ENVELOPE__BODY_TRACED_STEPS] = backend_traced,
    [DFS__ENVELOPE__BODY_YIELDED] = backend_yielded,
    [DFS__ENVELOPE__BODY_SEND_REFUSED] = backend_send_refused,
    [DFS__ENVELOPE__BODY_BACKUP] = backend_backup,
    [DFS__ENVELOPE__BODY_CREDIT] = backend_credit,
    [DFS__ENVELOPE__BODY_REFUSED] = backend_refused,
    [DFS__ENVELOPE__BODY_ORDER_RESULT] = backend_order_result,
};

static int serve (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Envelope__BodyCase body = job->env->body_case;
    const bool hello = body == DFS__ENVELOPE__BODY_HELLO;

    if (body >= sizeof handlers / sizeof handlers[0] || !handlers[body])
        return fail (&job->err, DFS_EPROTO, NOT_ACCEPTED_TEXT);
    /* The worker does not notice when this broker removes its connection, so it may
     * keep sending. */
    if (!hello && (!conn || !conn->worker))
        return fail (
            &job->err, DFS_ESTALE,
            "the worker is not registered on this connection: send Hello first");
    if (!hello && body != DFS__ENVELOPE__BODY_PING &&
        self->now - conn->last_seen >= ALIVE_INTERVAL) {
        event_t event = {.type = EVENT_WORKER_HEARD,
                         .u.worker = {.id = conn->worker, .conn = conn->number}};
        conn->last_seen = self->now;
        links_step (self, &event);
    }
    return handlers[body](self, conn, job);
}

void backend_receive (links_t *self)
{
    dispatch_messages (self, &self->back, serve);
}

/* --- hello --- */

int backend_parse_store (const Dfs__Store *in, core_store_t *out, dfs_error_t *err)
{
    int rc = check_bytes (&in->id, sizeof out->id, "store id", err);

    if (rc < 0)
        return rc;
    *out = (core_store_t){.incarnation = in->incarnation,
                          .last_seq = in->last_seq,
                          .capacity = in->capacity,
                          .used = in->used,
                          .chunks = in->chunks,
                          .digest = in->digest,
                          .has_digest = in->has_digest};
    memcpy (out->id, in->id.data, sizeof out->id);
    return DFS_OK;
}

static int parse_stores (links_t *self, const Dfs__Hello *hello, core_store_t **out,
                         dfs_error_t *err)
{
    int rc = DFS_OK;

    if (hello->n_stores > CORE_STORES)
        return fail (err, DFS_EPROTO, "invalid Hello message: too many stores (%zu)",
                     hello->n_stores);
    *out = links_alloc (self, hello->n_stores * sizeof **out);
    for (size_t i = 0; rc == DFS_OK && i < hello->n_stores; i++)
        rc = backend_parse_store (hello->stores[i], &(*out)[i], err);
    return rc;
}

/* Returns true if the log lacks this worker, but this broker is about to add it. */
static bool registration_pending (const links_t *self, const char *name)
{
    return !self->registry->directory->seeded ||
           (self->leads && cluster_worker (self->config.cluster, name) &&
            !registry_worker_removed (self->registry, name));
}

/* Returns true if the log has removed the sender of the Hello message of JOB. */
static bool was_removed (const links_t *self, const job_t *job)
{
    const ProtobufCBinaryData key = {job->from.has_key ? 32 : 0,
                                     (uint8_t *)(uintptr_t)job->from.key};

    return registry_key_removed (self->registry, job->env->hello->name, key);
}

/* Refuses a worker that has the key of the keys directory, but not that of MEMBER. If
 * the log does not know this key, a restore has undone the replacement of MEMBER. The
 * leader then removes MEMBER again, after which it registers the successor. */
static int refuse_successor (links_t *self, const job_t *job, Dfs__Member member,
                             dfs_error_t *err)
{
    Dfs__OpMemberSet set = DFS__OP_MEMBER_SET__INIT;

    if (was_removed (self, job))
        return fail (err, DFS_EAUTH, "worker %s is registered with a different key",
                     member.name);
    if (self->leads && self->pending->internal_members == 0) {
        log_warn ("member_replaced", "name=%s id=%u", member.name, member.id);
        member.has_removed = member.removed = true;
        set.member = &member;
        pending_propose_internal (self, &set.base, NULL, false);
    }
    return fail (err, DFS_EUNAVAIL, "the new key of worker %s is not registered yet",
                 member.name);
}

static int check_worker (links_t *self, const job_t *job, const Dfs__Member **member,
                         dfs_error_t *err)
{
    const Dfs__Hello *hello = job->env->hello;

    int rc = hello_check (self, job, DFS__ROLE__ROLE_WORKER, "back", err);
    if (rc == DFS_OK && hello->host)
        rc = check_text (hello->host, CORE_HOST_MAX - 1, "host", err);
    if (rc == DFS_OK && hello->location)
        rc = check_text (hello->location, CORE_LOCATION_MAX - 1, "location", err);
    if (rc == DFS_OK && hello->has_port && hello->port > UINT16_MAX)
        rc = fail (err, DFS_EPROTO, "invalid Hello message: port %u is out of range",
                   hello->port);
    if (rc == DFS_OK && hello->has_sealed_port && hello->sealed_port > UINT16_MAX)
        rc = fail (err, DFS_EPROTO, "invalid Hello message: port %u is out of range",
                   hello->sealed_port);
    if (rc < 0)
        return rc;
    founding_note_worker (self, hello);
    *member = registry_worker (self->registry, hello->name);
    if (hello->bucket && self->registry->directory->seeded &&
        self->level < FEATURE_BUCKETS)
        return fail (err, DFS_EUNAVAIL,
                     "worker %s has a bucket, which needs format level 3: run "
                     "'dfs-client admin upgrade'",
                     hello->name);
    if (!*member && registration_pending (self, hello->name))
        return fail (err, DFS_EUNAVAIL,
                     "worker %s is not registered in the metadata yet", hello->name);
    if (!*member && was_removed (self, job))
        return fail (err, DFS_ENOENT, "worker %s was removed from the cluster",
                     hello->name);
    if (!*member)
        return fail (err, DFS_EAUTH, "%s is not a worker of this cluster", hello->name);
    if (job->from.has_key && (!(*member)->has_key || (*member)->key.len != 32 ||
                              memcmp ((*member)->key.data, job->from.key, 32) != 0))
        return refuse_successor (self, job, **member, err);
    if (!hello->bucket != !(*member)->bucket)
        return fail (err, DFS_ECONFIG,
                     "worker %s is registered %s a bucket, which cannot change: "
                     "restore its configuration, or add a worker with another name",
                     hello->name, (*member)->bucket ? "with" : "without");
    return upgrade_check_worker (self, *member, hello, err);
}

static void register_worker (links_t *self, conn_t *conn, const job_t *job,
                             const Dfs__Member *member)
{
    const Dfs__Hello *hello = job->env->hello;

    conn->worker = member->id;
    conn->hello_seq = job->env->seq;
    conn->last_seen = self->now;
    strncpy (conn->name, member->name, sizeof conn->name - 1);
    strncpy (conn->host, hello->host ? hello->host : member->host,
             sizeof conn->host - 1);
    /* The session ID is the same on every broker, so the credits for the chunks that
     * the worker sends reach it under any leader. */
    if (conn->sender == 0 && hello->has_incarnation)
        conn->sender = hello->incarnation;
    while (conn->sender == 0 || clients_get (self->clients, conn->sender))
        conn->sender = rng_secret_u64 ();
    map_put (self->clients->senders, conn->sender, conn);
    map_put (self->workers, conn->worker, conn);
    locality_peer_address (conn->fd, conn->address);
    network_hello (self, conn, hello->incarnation);
}

int backend_hello (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Hello *hello = job->env->hello;
    const Dfs__Member *member;
    core_store_t *stores = NULL;

    int rc = check_worker (self, job, &member, &job->err);
    if (rc == DFS_OK)
        rc = parse_stores (self, hello, &stores, &job->err);
    if (rc == DFS_OK) {
        /* If an earlier connection had this file descriptor, the monitor has reported
         * its end by now. */
        backend_reap_closed (self);
        conn = link_register (&self->back, &job->from);
        if (!conn || (conn->worker && conn->worker != member->id))
            rc = fail (
                &job->err, DFS_EAUTH,
                "the connection of this Hello is closed or belongs to another worker");
    }
    if (rc < 0) {
        /* After DFS_EUNAVAIL, the worker retries until it is registered. */
        if (rc != DFS_EUNAVAIL && rc != DFS_EPROTO)
            links_log_dropped (self, "back", &job->from, job->err.text);
        return rc;
    }
    register_worker (self, conn, job, member);
    event_t event = {.type = EVENT_WORKER_HELLO,
                     .u.hello = {.worker = member->id,
                                 .conn = conn->number,
                                 .incarnation = hello->incarnation,
                                 .port = hello->port,
                                 .sealed_port = hello->sealed_port,
                                 .cipher = hello->cipher,
                                 .stores = stores,
                                 .n_stores = hello->n_stores}};
    if (hello->host)
        /* check_worker checked both lengths */
        strcpy (event.u.hello.host, hello->host);
    if (hello->location)
        strcpy (event.u.hello.location, hello->location);
    links_step (self, &event);
    return DFS_OK;
}

int backend_ping (links_t *self, conn_t *conn, job_t *job)
{
    static Dfs__Ping ping = DFS__PING__INIT;

    (void)conn;
    return reply_with (self, job, &ping.base);
}
