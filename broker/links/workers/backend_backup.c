/* SPDX-License-Identifier: MPL-2.0 */
/* Serves the metadata backup to workers, on the reactor thread. Only the leader serves
 * it, and only to the BACKUP_WORKERS workers that it chooses. */
#include <string.h>

#include "broker/links/clients/reads.h"
#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "broker/links/workers/backend.h"

#define BACKUP_WORKERS 3

/* Returns true if A and B are in the same top-level failure domain. */
static bool same_domain (const Dfs__Member *a, const Dfs__Member *b)
{
    const char *x = a->location ? a->location : a->host;
    const char *y = b->location ? b->location : b->host;
    size_t n = strcspn (x, "/");

    return strcspn (y, "/") == n && strncmp (x, y, n) == 0;
}

/* Chooses among the connected workers in ID order: first one worker from each failure
 * domain, then any others. */
static bool is_backup_worker (links_t *self, uint32_t worker)
{
    const Dfs__Member *chosen[BACKUP_WORKERS], *m;
    size_t n = 0;

    for (int round = 0; round < 2; round++)
        for (size_t i = 0;
             n < BACKUP_WORKERS && (m = self->registry->sorted_workers[i]); i++) {
            bool taken = !map_get (self->workers, m->id);
            for (size_t k = 0; k < n && !taken; k++)
                taken = chosen[k] == m || (round == 0 && same_domain (chosen[k], m));
            if (!taken)
                chosen[n++] = m;
        }
    for (size_t k = 0; k < n; k++)
        if (chosen[k]->id == worker)
            return true;
    return false;
}

static int refuse (links_t *self, job_t *job, int code)
{
    Dfs__BackupReply *reply = message_new (job->out, backup_reply);

    reply->cluster_id.data = (uint8_t *)(uintptr_t)self->config.cluster->id;
    reply->cluster_id.len = sizeof self->config.cluster->id;
    message_set (reply, code, code);
    job->answer.status = NULL;
    return reply_with (self, job, &reply->base);
}

int backend_backup (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Backup *request = job->env->backup;

    if (!links_is_serving (self))
        return refuse (self, job, DFS_ENOTLEADER);
    if (!is_backup_worker (self, conn->worker))
        return refuse (self, job, DFS_EEXIST);
    if (request->after && request->after >= self->bounds.keys.changed &&
        request->after >= self->backup_due_index) {
        self->backup_due_index = self->log_index;
        self->backup_confirmed_at = self->now;
        self->backup_confirmed_index = request->after;
    }
    job->worker = conn->worker;
    reads_submit (self, job);
    return DFS_OK;
}

void backend_backup_done (links_t *self, job_t *job)
{
    self->n_lookups--;
    if (job->answer.status && job->answer.status->code < 0)
        refuse (self, job, job->answer.status->code);
    else
        reply_send (self, job);
    job_release (job);
}

void backend_backup_hurry (links_t *self)
{
    Dfs__BackupReply reply = DFS__BACKUP_REPLY__INIT;

    reply.cluster_id.data = (uint8_t *)(uintptr_t)self->config.cluster->id;
    reply.cluster_id.len = sizeof self->config.cluster->id;
    message_set (&reply, code, DFS_EAGAIN);
    backend_order_all (self, &reply.base);
}

char *backend_backup_warning (const links_t *self)
{
    if (!self->leads || !self->registry->sorted_workers[0])
        return NULL;
    if (self->backup_confirmed_at < self->role_at || !self->backup_confirmed_at ||
        self->backup_confirmed_index < self->bounds.keys.changed)
        return links_printf (self,
                             "no worker has confirmed a copy of the metadata yet: if "
                             "all brokers are lost now, the metadata may be lost");
    return NULL;
}
