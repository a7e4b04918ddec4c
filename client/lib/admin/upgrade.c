/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the software versions of the nodes, and reads and raises the format level.
 * Any thread may call these functions, and the callback runs in that thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/client.h"
#include "common/memory.h"
#include "msgs/frames/aead.h"
#include "msgs/level.h"

/* The software of one node, copied out of the reply. */
typedef struct program {
    char node[64];
    char version[24];
    uint32_t level;
    bool broker;
    uint32_t cipher;
    uint64_t bytes_sealed;
} program_t;

typedef struct programs {
    dfs_level_t level;
    program_t *all;
    size_t n;
} programs_t;

static program_t *add (programs_t *self, const char *node, const char *version,
                       uint32_t level, bool broker)
{
    program_t *to = &self->all[self->n++];

    snprintf (to->node, sizeof to->node, "%s", node);
    snprintf (to->version, sizeof to->version, "%s", version ? version : "");
    to->level = level;
    to->broker = broker;
    return to;
}

/* A broker of release 1 reports no versions or levels. If it is the leader, the cluster
 * is at format level 1. */
static int copy_programs (void *arg, const Dfs__Envelope *env, dfs_error_t *err)
{
    const Dfs__ClusterStatusReply *reply = env->cluster_status_reply;
    programs_t *self = arg;

    if (env->body_case != DFS__ENVELOPE__BODY_CLUSTER_STATUS_REPLY)
        return fail (err, DFS_EPROTO, "unexpected reply type from broker");
    self->level.now = reply->has_level ? reply->level : LEVEL_FIRST;
    self->level.next = reply->has_level_next ? reply->level_next : 0;
    self->all =
        memory_calloc (reply->n_brokers + reply->n_workers + 1, sizeof *self->all);
    for (size_t i = 0; i < reply->n_brokers; i++) {
        const Dfs__BrokerStatus *b = reply->brokers[i];
        if (!reply->has_level && strcmp (b->role, "leader") == 0)
            add (self, b->name, level_version (LEVEL_FIRST), LEVEL_FIRST, true);
        else
            add (self, b->name, b->version, b->level, true);
    }
    for (size_t i = 0; i < reply->n_workers; i++) {
        const Dfs__WorkerStatus *w = reply->workers[i];
        program_t *program = add (self, w->name, w->version, w->level, false);
        program->cipher = w->has_cipher ? w->cipher : AEAD_NONE;
        program->bytes_sealed = w->has_bytes_sealed ? w->bytes_sealed : 0;
    }
    return 0;
}

int dfs_programs (dfs_t *dfs, dfs_level_t *level,
                  int (*each) (const dfs_program_t *program, void *arg), void *arg,
                  dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__ClusterStatus body = DFS__CLUSTER_STATUS__INIT;
    programs_t programs = {0};
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    env.body_case = DFS__ENVELOPE__BODY_CLUSTER_STATUS;
    env.cluster_status = &body;
    rc = call_ask (&call, &env, 0, copy_programs, &programs, err);
    call_end (&call);
    if (rc == 0 && level)
        *level = programs.level;
    bool more = rc == 0 && each;
    for (size_t i = 0; more && i < programs.n; i++) {
        const program_t *p = &programs.all[i];
        dfs_program_t program = {
            .node = p->node,
            .version = p->version,
            .level = p->level,
            .broker = p->broker,
            .cipher = p->broker || !dfs->id.secure ? "none" : aead_name (p->cipher),
            .bytes_sealed = p->bytes_sealed};
        more = each (&program, arg) == 0;
    }
    free (programs.all);
    return rc;
}

static int check_reply (void *arg, const Dfs__Envelope *env, dfs_error_t *err)
{
    (void)arg;
    return env->body_case == DFS__ENVELOPE__BODY_ADMIN_REPLY
               ? 0
               : fail (err, DFS_EPROTO, "unexpected reply type from broker");
}

int dfs_upgrade (dfs_t *dfs, uint32_t level, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Admin body = DFS__ADMIN__INIT;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    body.action = DFS__ADMIN_ACTION__ADMIN_UPGRADE;
    body.has_level = true;
    body.level = level;
    env.body_case = DFS__ENVELOPE__BODY_ADMIN;
    env.admin = &body;
    rc = call_ask (&call, &env, 0, check_reply, NULL, err);
    call_end (&call);
    return rc;
}
