/* SPDX-License-Identifier: MPL-2.0 */
/* Serves the metadata backup to BACKUP_WORKERS workers, on the reactor thread. The
 * leader serves log entries, and any healthy broker serves a copy of the namespace.
 * Every broker keeps its log for these workers, because it may become the leader. */
#include <string.h>
#include <sys/param.h>

#include "broker/links/clients/reads.h"
#include "broker/links/health/state_check.h"
#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "broker/links/workers/backend.h"
#include "common/memory.h"
#include "msgs/backup/backup.h"
#include "msgs/backup/backup_cipher.h"
#include "msgs/features.h"

#define BACKUP_WORKERS 3

/* Returns true if A and B are in the same top-level failure domain. */
static bool same_domain (const Dfs__Member *a, const Dfs__Member *b)
{
    const char *x = a->location ? a->location : a->host;
    const char *y = b->location ? b->location : b->host;
    size_t n = strcspn (x, "/");

    return strcspn (y, "/") == n && strncmp (x, y, n) == 0;
}

/* Chooses among ALL or the connected workers in ID order: first one worker from each
 * failure domain, then any others. Returns their number. */
static size_t choose (const links_t *self, bool all, const Dfs__Member **chosen)
{
    const Dfs__Member *m;
    size_t n = 0;

    for (int round = 0; round < 2; round++)
        for (size_t i = 0;
             n < BACKUP_WORKERS && (m = self->registry->sorted_workers[i]); i++) {
            bool taken = !all && !map_get (self->workers, m->id);
            for (size_t k = 0; k < n && !taken; k++)
                taken = chosen[k] == m || (round == 0 && same_domain (chosen[k], m));
            if (!taken)
                chosen[n++] = m;
        }
    return n;
}

static bool is_backup_worker (const links_t *self, uint32_t worker)
{
    const Dfs__Member *chosen[BACKUP_WORKERS];
    const size_t n = choose (self, false, chosen);

    for (size_t k = 0; k < n; k++)
        if (chosen[k]->id == worker)
            return true;
    return false;
}

/* --- retention --- */

static journal_stats_t log_stats (const links_t *self)
{
    journal_stats_t stats;

    journal_stats (self->journal, &stats);
    return stats;
}

/* A worker that needs a new copy has position 0, which keeps the entire log. The log is
 * thus pinned before the copy begins, whichever broker makes it. */
static void note_position (links_t *self, uint32_t worker, uint64_t after)
{
    uint64_t *position = map_get (self->backup_positions, worker);
    const journal_stats_t log = log_stats (self);
    const bool ahead = self->leads && after > log.last_index;

    if (!position) {
        position = memory_zalloc (sizeof *position);
        map_put (self->backup_positions, worker, position);
    }
    *position = ahead || after + 1 < log.first_index ? 0 : after;
    backend_backup_pin (self);
}

/* Returns the index after which WORKER needs the log, or UINT64_MAX. */
static uint64_t worker_needs (const links_t *self, uint32_t worker, uint64_t first)
{
    const uint64_t *position = map_get (self->backup_positions, worker);

    if (!position)
        return self->leads || self->level >= FEATURE_FOLLOWER_BACKUPS ? 0 : UINT64_MAX;
    const bool obsolete =
        *position + 1 < first ||
        (*position < self->bounds.keys.renew && !map_get (self->workers, worker));
    return *position > 0 && obsolete ? UINT64_MAX : *position;
}

/* The log is kept for the workers that have the task now, and for the absent ones that
 * will get it back. */
void backend_backup_pin (links_t *self)
{
    const Dfs__Member *chosen[2 * BACKUP_WORKERS];
    const uint64_t first = log_stats (self).first_index;
    uint64_t oldest = UINT64_MAX;
    size_t n = choose (self, false, chosen);

    n += choose (self, true, chosen + n);
    for (size_t k = 0; k < n; k++) {
        const uint64_t needs = worker_needs (self, chosen[k]->id, first);
        oldest = MIN (oldest, needs);
    }
    journal_pin (self->journal, oldest, self->bounds.keys.cleared);
}

/* --- requests --- */

/* An election does not interrupt the transfer of a copy. */
static bool can_serve (const links_t *self, const Dfs__Backup *request)
{
    const bool follows = self->role == JOURNAL_FOLLOWER && self->leader[0];

    return links_is_serving (self) ||
           (self->level >= FEATURE_FOLLOWER_BACKUPS && !request->after &&
            !self->unfit && !self->suspect && !self->stalled &&
            (follows || request->has_copy));
}

static int refuse (links_t *self, job_t *job, int code)
{
    Dfs__BackupReply *reply = message_new (job->out, backup_reply);

    reply->cluster_id.data = (uint8_t *)(uintptr_t)self->config.cluster->id;
    reply->cluster_id.len = sizeof self->config.cluster->id;
    message_set (reply, code, code);
    reply->index = job->env->backup->after;
    if (code == DFS_EEXIST && self->backup_confirmed_index >= self->bounds.keys.cleared)
        message_tell (reply, cleared, self->bounds.keys.cleared);
    if (code == DFS_EEXIST && self->leads)
        reply->last = log_stats (self).last_index;
    job->answer.status = NULL;
    return reply_with (self, job, &reply->base);
}

int backend_backup (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Backup *request = job->env->backup;

    note_position (self, conn->worker, request->after);
    if (!can_serve (self, request))
        return refuse (self, job, DFS_ENOTLEADER);
    if (!is_backup_worker (self, conn->worker))
        return refuse (self, job, DFS_EEXIST);
    /* A follower's copy can be newer than the entries that the leader has applied. The
     * worker must not conclude from the reply that metadata was lost. */
    if (request->after > self->log_index &&
        request->after <= log_stats (self).last_index)
        return refuse (self, job, DFS_EAGAIN);
    /* A backup from before a restore or a rollback has other metadata. */
    if (request->after && backup_supersedes (self->log_index, request->after) &&
        request->after >= self->bounds.keys.changed &&
        request->after >= self->backup_due_index) {
        self->backup_due_index = self->log_index;
        self->backup_confirmed_at = self->now;
        self->backup_confirmed_index = request->after;
    }
    job->worker = conn->worker;
    reads_submit (self, job);
    return DFS_OK;
}

/* If only one entry follows the confirmed one, it is the entry with that hash. */
static bool is_confirmed (const links_t *self, uint64_t index)
{
    const uint64_t confirmed = self->check->votes.confirmed;

    return (self->leads && self->voters < 2) || index <= confirmed ||
           (index == confirmed + 1 && index == self->log_index);
}

void backend_backup_review (const links_t *self, job_t *job)
{
    if (job->answer.body_case != DFS__ENVELOPE__BODY_BACKUP_REPLY)
        return;
    const Dfs__BackupReply *reply = job->answer.backup_reply;
    if (!reply->copy || is_confirmed (self, reply->index))
        return;
    const size_t len =
        reply->key ? backup_cipher_plain_length (reply->piece.len) : reply->piece.len;
    /* A follower that has taken part in no vote cannot expect one. */
    const bool waits = self->leads || self->check->votes.confirmed;
    if (reply->offset + len == reply->size)
        job_refuse (
            job, waits ? DFS_EAGAIN : DFS_ENOTLEADER,
            "no majority of the brokers has confirmed this copy of the metadata yet");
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
