/* SPDX-License-Identifier: MPL-2.0 */
/* Checks each request of a client against its row in msgs/request_table.h, and calls
 * its handler. This file also has the Hello handshake of clients. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/clients/frontend.h"
#include "broker/links/clients/event_reads.h"
#include "broker/links/clients/login.h"
#include "broker/links/clients/reads.h"
#include "broker/links/conditions/node_services.h"
#include "broker/links/limits/throttle.h"
#include "broker/links/membership/founding.h"
#include "broker/links/membership/keyring.h"
#include "broker/links/membership/registry.h"
#include "broker/links/membership/upgrade.h"
#include "broker/links/transport/dispatch.h"
#include "broker/links/transport/hello.h"
#include "broker/links/transport/locality.h"
#include "broker/links/transport/relay.h"
#include "broker/links/transport/reply.h"
#include "broker/links/workers/backend.h"
#include "common/clock.h"
#include "common/memory.h"
#include "msgs/auth/token.h"
#include "msgs/features.h"
#include "msgs/flush.h"
#include "msgs/transport/request.h"

/* Removes a client's connection. The session stays for its grace period, so that the
 * client can reconnect. */
static void drop_connection (links_t *self, conn_t *conn)
{
    if (conn->session) {
        conn->session->conn = NULL;
        conn->session->disconnected_at = self->now;
    }
    relay_close (self, conn);
    link_remove_conn (&self->front, &conn);
}

void frontend_reap_closed (links_t *self)
{
    conn_t *conn;

    while ((conn = link_next_closed (&self->front, self->now)))
        drop_connection (self, conn);
}

/* Records the arrival of a request, so that its latency can be measured at the
 * reply. */
static void record_request (links_t *self, session_t *session, const Dfs__Envelope *env)
{
    size_t i = session->n_recent++ % SESSION_RECENT;

    session->traced = env->traced;
    session->recent[i].seq = env->seq;
    session->recent[i].received_at = self->now;
    session->recent[i].trace = session->trace;
    session->recent[i].kind = envelope_kind (env);
}

#define HANDLER(name, BODY, selector, reply, senders, thread, properties, cost,        \
                subject, handler, lookup)                                              \
    handler,
static link_handler_f *const handlers[] = {REQUEST_TABLE (HANDLER)};

/* Returns true if this broker may serve the request, either as the leader or as a read
 * on a follower. */
static bool can_serve (links_t *self, const session_t *session, unsigned properties)
{
    bool healthy = !self->unfit && !self->suspect && !self->slow;

    if (session->on_follower)
        return properties & READ_FOLLOWER && frontend_follower_accepts (self, session);
    return links_is_serving (self) || (session->stale && properties & READ_STALE &&
                                       (healthy || properties & READ_UNHEALTHY));
}

static int check_sender (const links_t *self, const session_t *session, job_t *job,
                         unsigned senders)
{
    if (session->invited)
        return senders & FROM_INVITED ? DFS_OK
                                      : fail (&job->err, DFS_EPERM, ONLY_JOIN_TEXT);
    if (session->node)
        return senders & FROM_NODE ? DFS_OK
                                   : fail (&job->err, DFS_EPERM,
                                           "the key of a node can only read the status "
                                           "and flush the mounts");
    if (session->acts_for && senders & FROM_OWN_KEY)
        return fail (&job->err, DFS_EPERM,
                     "this requires a user's own key: a session through a gateway "
                     "cannot be used");
    if (senders & FROM_USER || (senders & FROM_WEB && session->login_expires) ||
        (senders & FROM_ADMIN && registry_is_admin (self->registry, job->user)))
        return DFS_OK;
    return fail (&job->err, DFS_EPERM, "only administrators can do this");
}

static int check_request (links_t *self, conn_t *conn, job_t *job,
                          const request_row_t *row)
{
    session_t *session = conn ? conn->session : NULL;

    if (session)
        session->last_seen = self->now;
    if (row->senders & FROM_ANYONE)
        return DFS_OK;
    if (!session && !links_is_replicated (self))
        return fail (&job->err, DFS_ESTALE,
                     "the connection has no session: send Hello first");
    /* Sessions end when the leader changes, so the client must send a Hello to the new
     * leader. */
    if (!session || !can_serve (self, session, row->properties))
        return reply_not_leader (self, job);
    if (job->env->has_time_left_ms)
        job->expires = clock_mono () + job->env->time_left_ms * MS;
    job->stale = session->stale;
    job->on_follower = session->on_follower;
    job->client_level = session->level;
    job->old_client = session->level < FEATURE_CHANGE_OWNER;
    job->session = session->id;
    job->user = session->acts_for ? session->acts_for : session->user;
    session->trace = job->env->trace;
    record_request (self, session, job->env);
    if (session->trace)
        log_debug ("request", "req=%016" PRIx64 " kind=%s session=%016" PRIx64,
                   session->trace, envelope_kind (job->env), job->session);
    if (session->token && login_check_token (self, job, session->token) < 0)
        return job->err.code;
    if (check_sender (self, session, job, row->senders) < 0)
        return job->err.code;
    return upgrade_check_request (self, job->env, &job->err);
}

static int serve (links_t *self, conn_t *conn, job_t *job)
{
    const request_row_t *row = request_row (job->env);

    if (!row)
        return fail (&job->err, DFS_EPROTO, NOT_ACCEPTED_TEXT);
    int rc = check_request (self, conn, job, row);
    if (rc < 0)
        return rc;
    if (job->on_follower) {
        reads_submit_linearizable (self, job);
        return DFS_OK;
    }
    if (row->properties & READ_OFFER)
        frontend_follower_offer (self, conn->session, job);
    return throttle_request (self, conn, job) ? DFS_OK
                                              : handlers[row->id](self, conn, job);
}

/* The entries that were applied meanwhile may have revoked or limited the user. */
int frontend_serve_confirmed (links_t *self, conn_t *conn, job_t *job)
{
    const request_row_t *row = request_row (job->env);
    int rc = check_request (self, conn, job, row);

    return rc < 0 || throttle_request (self, conn, job)
               ? rc
               : handlers[row->id](self, conn, job);
}

void frontend_receive (links_t *self)
{
    dispatch_messages (self, &self->front, serve);
}

int frontend_serve_held (links_t *self, conn_t *conn, job_t *job)
{
    const request_row_t *row = request_row (job->env);
    int rc = check_request (self, conn, job, row);

    return rc < 0 ? rc : handlers[row->id](self, conn, job);
}

/* --- hello --- */

static bool same_peer (const session_t *session, const conn_t *conn, uint32_t user,
                       uint32_t acts_for)
{
    return session->user == user && session->acts_for == acts_for &&
           session->has_key == conn->has_key &&
           memcmp (session->key, conn->key, sizeof conn->key) == 0;
}

/* Resumes the client's session or creates a new one. If the session is unknown, as
 * after a restart of this broker, it is recreated under its old ID, because the log
 * records the client's earlier requests under that ID. */
static session_t *find_session (links_t *self, conn_t *conn, const Dfs__Hello *hello,
                                uint32_t user, uint32_t acts_for)
{
    uint64_t resume = hello->resume;
    session_t *session = resume ? clients_get (self->clients, resume) : conn->session;

    if (session && !same_peer (session, conn, user, acts_for))
        return NULL;
    if (!session)
        session = clients_add (self->clients, resume);
    if (!session)
        return NULL;
    session->user = user;
    session->acts_for = acts_for;
    session->stale = hello->stale;
    session->on_follower = hello->follower_reads;
    session->level = hello->level;
    session->has_key = conn->has_key;
    memcpy (session->key, conn->key, sizeof session->key);
    session_t *abandoned = conn->session != session ? conn->session : NULL;
    if (session->conn && session->conn != conn)
        session->conn->session = NULL;
    session->conn = conn;
    session->last_seen = self->now;
    conn->session = session;
    /* the client gave up its previous session and will not resume it */
    if (abandoned) {
        abandoned->conn = NULL;
        links_end_session (self, abandoned);
    }
    return session;
}

static void send_welcome (links_t *self, session_t *session, job_t *job)
{
    uint64_t inline_limit = self->config.cluster->inline_max;
    Dfs__Welcome *w = hello_welcome (self);
    Dfs__Policy *policy = self->registry->directory->policy;

    w->session = session->id;
    w->policy = policy;
    /* the limit in the log takes precedence */
    if (inline_limit > self->bounds.inline_max)
        inline_limit = self->bounds.inline_max;
    /* Each voter holds one replica of inline data, so inlining needs at least as many
     * voters as the policy has replicas. */
    message_set (w, inline_max,
                 policy && self->voters >= policy->replicas ? inline_limit : 0);
    message_set (w, user, session->acts_for ? session->acts_for : session->user);
    w->has_speaks = w->speaks = session->acts_for != 0;
    message_tell (w, carry_replicas, links_carry_replicas (self));
    message_set (w, compliance_max_ns, self->config.cluster->compliance_lock_max_ns);
    message_set (w, max_place, CORE_PLACE_ITEMS);
    w->has_policies = w->policies = (self->registry->directory->n_policies > 1);
    w->has_quotas = w->quotas = self->bounds.quotas;
    w->has_leads = w->leads = self->bounds.leads;
    message_tell (w, encrypted, self->bounds.encryption != ENCRYPTED_NOWHERE);
    message_set (&job->answer, session, session->id);
    envelope_put (&job->answer, &w->base);
    /* The client has disconnected, and its monitor event was handled before its
     * Hello. */
    if (reply_send (self, job) == DFS_EUNAVAIL)
        drop_connection (self, session->conn);
}

/* Sets LOCATION to the common location of the workers that have the same address as the
 * CLIENT. LOCATION is unchanged if there are no such workers. */
static void find_location (links_t *self, const uint8_t client[16],
                           char location[CORE_LOCATION_MAX])
{
    const conn_t *conn;
    size_t pos = 0;
    bool found = false;

    while ((conn = locality_next_worker (self->workers, client, &pos))) {
        const Dfs__Member *m = registry_worker_by_id (self->registry, conn->worker);

        if (!m || !m->location)
            continue;
        if (found)
            locality_common_prefix (location, m->location);
        else
            snprintf (location, CORE_LOCATION_MAX, "%s", m->location);
        found = true;
    }
}

static conn_t *register_connection (links_t *self, const job_t *job)
{
    /* If an earlier connection had this file descriptor, the monitor has reported its
     * end by now. */
    frontend_reap_closed (self);
    return link_register (&self->front, &job->from);
}

static int relay_or_redirect (links_t *self, job_t *job)
{
    conn_t *conn = relay_is_wanted (self, job) ? register_connection (self, job) : NULL;

    if (!conn || conn->session)
        return reply_not_leader (self, job);
    relay_start (self, conn, job);
    return DFS_OK;
}

static void record_address (conn_t *conn, const Dfs__Hello *hello)
{
    char text[LOCALITY_TEXT], name[4 * CORE_NAME_MAX];

    conn->relayed = hello->relayed != NULL;
    if (!conn->relayed) {
        locality_peer_address (conn->fd, conn->address);
        return;
    }
    memcpy (conn->address, hello->relayed->address.data, sizeof conn->address);
    log_info ("client_relayed", "user=%s peer=%s",
              log_quote (name, sizeof name, hello->name),
              locality_address_text (conn->address, text));
}

int frontend_hello (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Hello *hello = job->env->hello;

    const bool is_fence = strcmp (hello->name, LINKS_FENCE_NAME) == 0;
    int rc = hello->relayed ? relay_accept (self, job) : DFS_OK;
    if (rc == DFS_OK && !is_fence)
        keyring_follow_rename (self, job);
    if (rc == DFS_OK)
        rc = hello_check (self, job,
                          is_fence ? DFS__ROLE__ROLE_BROKER : DFS__ROLE__ROLE_CLIENT,
                          "front", &job->err);
    if (rc == DFS_OK && is_fence) /* it gets no session */
        return reply_with (self, job, &hello_welcome (self)->base);
    if (rc < 0 && rc != DFS_EPROTO)
        links_log_dropped (self, "front", &job->from, job->err.text);
    if (rc < 0)
        return rc;
    static const Dfs__User no_user = DFS__USER__INIT;
    const bool node = strcmp (hello->name, FLUSH_NODE_USER) == 0 && !hello->as;
    const Dfs__User *user =
        node ? &no_user : keyring_user (self, hello->name, job->from.key);
    job->answer.broker_list = self->broker_list;
    /* A client that has a session, such as a mount, waits for the recovery. */
    if (!hello->resume && founding_obstacle (self, &job->err) < 0)
        return job->err.code;
    const bool seeded = self->registry->directory->seeded;
    /* On the leader, a second connection would take the session from the first. */
    if (hello->follower_reads ? !seeded || self->role == JOURNAL_LEADER
                              : !links_is_serving (self) && !(hello->stale && seeded))
        return relay_or_redirect (self, job);
    if (!user)
        return fail (&job->err, DFS_EAUTH, "no such user");
    enum keyring_status use =
        node ? KEYRING_VALID : keyring_status (self, user, job->from.key);
    if (user->expires_ns && user->expires_ns <= links_log_time (self))
        return fail (&job->err, DFS_EAUTH, "key %s has expired", user->name);
    if (use == KEYRING_DISABLED)
        return fail (&job->err, DFS_EAUTH, "an administrator has disabled user %s",
                     user->name);
    if (use == KEYRING_UNKNOWN)
        return fail (&job->err, DFS_EAUTH, "this key is no longer valid for user %s",
                     user->name);
    if (login_check_token (self, job, hello->as) < 0)
        return job->err.code;
    const char *as = job->token ? job->token->access : hello->as;
    uint8_t machine[32] = {0};
    const Dfs__User *target =
        as ? login_resolve_user (self, user, as, machine, &job->err) : NULL;
    if (as && !target)
        return job->err.code;
    conn = register_connection (self, job);
    uint32_t acts_for = target ? target->id : 0;
    session_t *session =
        conn ? find_session (self, conn, hello, user->id, acts_for) : NULL;
    if (!session) {
        links_log_dropped (self, "front", &job->from,
                           "cannot open a session for this Hello");
        return !conn || clients_full (self->clients)
                   ? fail (&job->err, DFS_EAGAIN,
                           "the broker has too many client sessions")
                   : fail (&job->err, DFS_EAUTH,
                           "cannot open or resume the requested session");
    }
    free (session->token);
    session->token = job->token ? memory_strdup (hello->as) : NULL;
    session->node = node;
    session->invited = use == KEYRING_INVITED;
    memcpy (session->login_key, machine, sizeof machine);
    if (target && !target->owner)
        token_parse (hello->as, &session->login_id, &session->login_expires);
    session->login_recorded = target && login_is_recorded (self, target, hello->as);
    event_t event = {.type = EVENT_SESSION_OPEN, .u.session = {.id = session->id}};
    record_address (conn, hello);
    memcpy (event.u.session.address, conn->address, sizeof conn->address);
    if (memcmp (conn->address, (uint8_t[16]){0}, sizeof conn->address) != 0)
        find_location (self, conn->address, event.u.session.location);
    memcpy (event.u.session.client_key, session->key, sizeof session->key);
    links_step (self, &event);
    send_welcome (self, session, job);
    return DFS_OK;
}

int frontend_ping (links_t *self, conn_t *conn, job_t *job)
{
    static Dfs__Ping ping = DFS__PING__INIT;
    /* The client may be waiting for a request that is stuck on this broker's disk. */
    const bool stuck = self->slow && !links_is_serving (self);

    return links_is_replicated (self) && (!conn || !conn->session || stuck)
               ? reply_not_leader (self, job)
               : reply_with (self, job, &ping.base);
}
