/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the common parts of the Hello handshake. */
#include "broker/links/transport/hello.h"

#include <string.h>

#include "msgs/check.h"
#include "msgs/level.h"

int hello_check (links_t *self, const job_t *job, Dfs__Role role, const char *domain,
                 dfs_error_t *err)
{
    const Dfs__Hello *hello = job->env->hello;
    const cluster_t *cluster = self->config.cluster;
    char name[CORE_NAME_MAX];

    int rc = check_text (hello->name, CORE_NAME_MAX - 1, "name", err);
    if (rc < 0)
        return rc;
    if (hello->cluster_id.len != sizeof cluster->id ||
        memcmp (hello->cluster_id.data, cluster->id, sizeof cluster->id) != 0)
        return fail (err, DFS_ECLUSTER, "%s belongs to another cluster", hello->name);
    if (hello->version_min > ENVELOPE_VERSION || hello->version_max < ENVELOPE_VERSION)
        return fail (err, DFS_EVERSION,
                     "incompatible protocol: the peer supports versions %u to %u, but "
                     "this broker uses version %u",
                     hello->version_min, hello->version_max, ENVELOPE_VERSION);
    if (hello->role != role)
        return fail (err, DFS_EAUTH,
                     "a peer with role %d cannot connect to the %s port",
                     (int)hello->role, domain);
    if (!cluster->secure)
        return DFS_OK;
    if (!job->from.has_key ||
        (hello->has_key &&
         (hello->key.len != 32 || memcmp (hello->key.data, job->from.key, 32) != 0)))
        return fail (err, DFS_EAUTH,
                     "the connection has no key, or its key differs from the key in "
                     "the Hello message");
    if (zap_lookup (self->config.zap, domain, job->from.key, name, sizeof name) !=
            (int)role ||
        strcmp (name, hello->name) != 0)
        return fail (err, DFS_EAUTH, "the key of the connection does not belong to %s",
                     hello->name);
    return DFS_OK;
}

Dfs__Welcome *hello_welcome (links_t *self)
{
    Dfs__Welcome *w = links_new_message (self, welcome);
    w->version = ENVELOPE_VERSION;
    w->epoch = links_epoch (self);
    w->cluster = links_strdup (self, self->config.cluster->name);
    w->broker = links_strdup (self, self->config.broker->name);
    const char *leader = links_leader (self);
    w->leader = leader ? links_strdup (self, leader) : NULL;
    message_set (w, log_time_ns, links_log_time (self));
    message_set (w, level, self->level);
    message_set (w, level_max, LEVEL_MAX);
    return w;
}
