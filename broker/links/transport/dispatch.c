/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the receive loop that the frontend and the backend share. */
#include "broker/links/transport/dispatch.h"

#include "broker/links/transport/relay.h"
#include "broker/links/transport/reply.h"
#include "config.h"

/* Validates a received message and calls its handler. RC is the result of
 * envelope_recv. */
static int dispatch (links_t *self, job_t *job, int rc, link_handler_f *serve)
{
    conn_t *conn = link_by_route (job->link, &job->from.route);

    if (conn && conn->relay && job->env) {
        relay_forward (self, conn, job->env);
        return DFS_OK;
    }
    if (rc == DFS_EVERSION && conn && conn->session)
        return fail (&job->err, rc,
                     "broker %s runs dfs %s, which does not support this request: "
                     "upgrade the broker to the client's version",
                     self->config.broker->name, PACKAGE_VERSION);
    return rc < 0 ? DFS_EPROTO : serve (self, conn, job);
}

void dispatch_messages (links_t *self, link_t *link, link_handler_f *serve)
{
    int rc = 1;

    for (int i = 0; rc != 0 && i < DRAIN_MAX; i++) {
        job_t *job = job_new ();

        job->link = link;
        rc = envelope_recv (link->sock, true, false, job->arena, &job->from, &job->env,
                            &job->err);
        if (rc != 0) {
            message_limit_received (link->endless, job->from.fd);
            arena_reset (self->scratch);
            if (job->env)
                envelope_answer (&job->answer, job->env);
            int code = dispatch (self, job, rc, serve);
            if (code < 0)
                reply_error (self, job, code, job->err.text);
        }
        job_release (job);
    }
}
