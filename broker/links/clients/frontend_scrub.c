/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the Scrub request, with which an administrator orders workers to rehash their
 * replicas. This code runs on the reactor thread. */

#include "broker/links/clients/frontend.h"
#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "broker/links/workers/backend.h"

static void order_scrub (links_t *self, conn_t *conn, Dfs__ScrubReply *reply)
{
    Dfs__ScrubOrder order = DFS__SCRUB_ORDER__INIT;

    links_add (self, reply, workers, links_strdup (self, conn->name));
    backend_order (self, conn->worker, &order.base, NULL);
}

/* Only connected workers get the order. It is not stored for workers that connect
 * later. */
int frontend_scrub (links_t *self, conn_t *conn, job_t *job)
{
    const char *name = job->env->scrub->worker;
    const Dfs__Member *member = name ? registry_worker (self->registry, name) : NULL;
    Dfs__ScrubReply reply = DFS__SCRUB_REPLY__INIT;
    size_t pos = 0;

    if (name && !member)
        return fail (&job->err, DFS_ENOENT, "no such worker");
    while ((conn = map_next (self->workers, &pos)))
        if (conn->welcomed && (!member || conn->worker == member->id))
            order_scrub (self, conn, &reply);
    if (reply.n_workers == 0)
        return fail (&job->err, DFS_EUNAVAIL, "no worker to scrub is connected");
    return reply_with (self, job, &reply.base);
}
