/* SPDX-License-Identifier: MPL-2.0 */
/* Names that lie on workers, too: some of them keep a backup of the namespace. */
#include <string.h>

#include "broker/links/clients/reads.h"
#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "broker/links/workers/backend.h"

#define KEEPERS 3
#define LATE_NS (60 * SEC)

/* The first part of a location is what fails as a whole. */
static bool together (const Dfs__Member *a, const Dfs__Member *b)
{
    const char *x = a->location ? a->location : a->host;
    const char *y = b->location ? b->location : b->host;
    size_t n = strcspn (x, "/");

    return strcspn (y, "/") == n && strncmp (x, y, n) == 0;
}

/* Those that are there, in order of their ids: first one of each place, then any. */
static bool is_keeper (links_t *self, uint32_t worker)
{
    const Dfs__Member *chosen[KEEPERS], *m;
    size_t n = 0;

    for (int round = 0; round < 2; round++)
        for (size_t i = 0; n < KEEPERS && (m = self->roster->in_order[i]); i++) {
            bool taken = !map_get (self->workers, m->id);
            for (size_t k = 0; k < n && !taken; k++)
                taken = chosen[k] == m || (round == 0 && together (chosen[k], m));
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
    const Dfs__Backup *ask = job->env->backup;

    if (!links_is_serving (self))
        return refuse (self, job, DFS_ENOTLEADER);
    if (!is_keeper (self, conn->worker))
        return refuse (self, job, DFS_EEXIST);
    if (ask->after)
        self->names_kept = self->now;
    job->worker = conn->worker;
    reads_submit (self, job);
    return DFS_OK;
}

void backend_backup_done (links_t *self, job_t *job)
{
    self->n_asked--;
    if (job->answer.status && job->answer.status->code < 0)
        refuse (self, job, job->answer.status->code);
    else
        reply_send (self, job);
    job_release (job);
}

char *backend_backup_warning (const links_t *self)
{
    if (!self->leads || !self->roster->in_order[0])
        return NULL;
    if (self->names_kept < self->role_at || !self->names_kept)
        return links_printf (self,
                            "no worker has confirmed a copy of the metadata yet: if "
                            "all brokers are lost now, the metadata may be lost");
    if (self->now < self->names_kept + LATE_NS)
        return NULL;
    return links_printf (self,
                        "no worker has updated its copy of the metadata for a minute: "
                        "if all brokers are lost now, the later changes are lost");
}
