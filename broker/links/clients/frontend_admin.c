/* SPDX-License-Identifier: MPL-2.0 */
/* Dispatches Admin requests, and handles the drain, maintenance and removal of workers,
 * format upgrades, and the resumption of repair. All but the last of these become log
 * entries. This code runs on the reactor thread. */

#include "broker/links/clients/frontend.h"
#include "broker/links/clients/reads.h"
#include "broker/links/membership/maintenance.h"
#include "broker/links/membership/registry.h"
#include "broker/links/membership/upgrade.h"
#include "broker/links/proposals/pending.h"
#include "broker/links/transport/reply.h"
#include "msgs/check.h"
#include "msgs/features.h"
#include "msgs/level.h"

#define NAME_MAX_LEN    63
#define MAINTENANCE_MAX (7 * 24 * 3600 * SEC)

/* --- workers --- */

static const char *in_use_reason (int state)
{
    switch (state) {
    case WORKER_DEAD:
        return "data still depends on this worker: wait for the repair to finish "
               "('dfs-client admin repair resume' ends the wait after a clean stop), "
               "or use --force to give up the chunks that have no other replica";
    case WORKER_DRAINING:
        return "data still depends on this worker: wait for the drain to finish";
    default:
        return "the worker is in use: drain it first with 'dfs-client admin worker "
               "drain'";
    }
}

static int propose_worker (links_t *self, job_t *job, Dfs__Member *member)
{
    Dfs__OpMemberSet set = DFS__OP_MEMBER_SET__INIT;

    set.member = member;
    log_info ("admin_worker", "name=%s draining=%d removed=%d", member->name,
              member->draining, member->removed);
    return pending_propose_internal (self, &set.base, job, true);
}

int frontend_worker_remove_checked (links_t *self, job_t *job,
                                    const mail_totals_t *mail)
{
    const Dfs__Admin *request = job->env->admin;
    const Dfs__Member *found = registry_worker (self->registry, request->worker);
    Dfs__Member member;
    int state = WORKER_REMOVED;

    for (size_t i = 0; i < mail->n_workers; i++)
        if (mail->workers[i].member.id == mail->worker)
            state = mail->workers[i].state;
    if (!self->leads)
        return reply_not_leader (self, job);
    if (!found || found->id != mail->worker)
        return fail (&job->err, DFS_EAGAIN,
                     "the set of workers changed during the request: try again");
    if (mail->code != DFS_OK && !(state == WORKER_DEAD && request->force))
        return fail (&job->err, DFS_EINUSE, "%s", in_use_reason (state));
    member = *found;
    member.has_removed = member.removed = true;
    return propose_worker (self, job, &member);
}

static int set_maintenance (links_t *self, job_t *job, Dfs__Member member)
{
    const uint64_t duration = job->env->admin->duration_ns;
    Dfs__OpMemberSet set = DFS__OP_MEMBER_SET__INIT;

    if (self->level < FEATURE_MAINTENANCE)
        return fail (
            &job->err, DFS_EVERSION,
            "maintenance needs format level %d: run 'dfs-client admin upgrade'",
            FEATURE_MAINTENANCE);
    if (duration > MAINTENANCE_MAX)
        return fail (&job->err, DFS_EINVAL, "maintenance may last at most 7 days");
    set.member = &member;
    message_set (&set, maintenance_ns, duration);
    log_info ("admin_maintenance", "name=%s seconds=%llu", member.name,
              (unsigned long long)(duration / SEC));
    return pending_propose_internal (self, &set.base, job, true);
}

static int set_worker (links_t *self, job_t *job)
{
    const Dfs__Admin *request = job->env->admin;
    bool remove = request->action == DFS__ADMIN_ACTION__ADMIN_REMOVE;
    const Dfs__Member *found;
    Dfs__Member member;

    if (check_text (request->worker, NAME_MAX_LEN, "the worker name", &job->err) < 0)
        return job->err.code;
    found = registry_worker (self->registry, request->worker);
    /* The client may be repeating a removal whose reply was lost. */
    if (!found && remove && registry_worker_removed (self->registry, request->worker))
        return reply_admin_done (self, job);
    if (!found)
        return fail (&job->err, DFS_ENOENT, "no such worker");
    if (remove) {
        /* Only the storage thread knows whether data still depends on the worker. */
        job->refs++;
        reads_request_totals (self, job, found->id);
        return DFS_OK;
    }
    if (request->action == DFS__ADMIN_ACTION__ADMIN_MAINTENANCE)
        return set_maintenance (self, job, *found);
    member = *found;
    message_set (&member, draining, request->action == DFS__ADMIN_ACTION__ADMIN_DRAIN);
    return member.draining == found->draining ? reply_admin_done (self, job)
                                              : propose_worker (self, job, &member);
}

/* Raises the format level of the cluster. */
static int set_level (links_t *self, job_t *job)
{
    const Dfs__Admin *request = job->env->admin;
    uint32_t level = request->has_level ? request->level : LEVEL_MAX;
    Dfs__OpLevel op = DFS__OP_LEVEL__INIT;

    if (level <= self->level) /* the first reply may have been lost */
        return reply_admin_done (self, job);
    if (upgrade_check_level (self, level, &job->err) < 0)
        return job->err.code;
    op.level = level;
    op.needs = (char *)(uintptr_t)level_version (level);
    log_info ("admin_upgrade", "level=%u", level);
    maintenance_import_users (self);
    return pending_propose_internal (self, &op.base, job, true);
}

static int resume_repair (links_t *self, job_t *job)
{
    event_t event = {.type = EVENT_REPAIR_RESUME};

    links_step (self, &event);
    return reply_admin_done (self, job);
}

static frontend_admin_f *const actions[] = {
    [DFS__ADMIN_ACTION__ADMIN_DRAIN] = set_worker,
    [DFS__ADMIN_ACTION__ADMIN_UNDRAIN] = set_worker,
    [DFS__ADMIN_ACTION__ADMIN_REMOVE] = set_worker,
    [DFS__ADMIN_ACTION__ADMIN_MAINTENANCE] = set_worker,
    [DFS__ADMIN_ACTION__ADMIN_REPAIR_RESUME] = resume_repair,
    [DFS__ADMIN_ACTION__ADMIN_POLICIES] = frontend_policy_list,
    [DFS__ADMIN_ACTION__ADMIN_POLICY_SET] = frontend_policy_set,
    [DFS__ADMIN_ACTION__ADMIN_POLICY_REMOVE] = frontend_policy_remove,
    [DFS__ADMIN_ACTION__ADMIN_REBALANCE] = frontend_rebalance,
    [DFS__ADMIN_ACTION__ADMIN_RECLAIM_RESUME] = frontend_reclaim_resume,
    [DFS__ADMIN_ACTION__ADMIN_RECLAIM_UNDO] = frontend_reclaim_undo,
    [DFS__ADMIN_ACTION__ADMIN_RECLAIM_EXPLAIN] = frontend_reclaim_explain,
    [DFS__ADMIN_ACTION__ADMIN_BROKERS_TRANSFER] = frontend_brokers,
    [DFS__ADMIN_ACTION__ADMIN_BROKERS_REPLACE] = frontend_brokers,
    [DFS__ADMIN_ACTION__ADMIN_BROKERS_REMOVE] = frontend_brokers,
    [DFS__ADMIN_ACTION__ADMIN_UPGRADE] = set_level,
};

int frontend_admin (links_t *self, conn_t *conn, job_t *job)
{
    size_t action = (size_t)job->env->admin->action;

    (void)conn;
    return action < sizeof actions / sizeof actions[0] && actions[action]
               ? actions[action](self, job)
               : fail (&job->err, DFS_EPROTO, "invalid Admin request: unknown action");
}
