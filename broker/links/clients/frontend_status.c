/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the ClusterStatus request, and routes the totals from the storage thread to
 * the status or Admin request that waits for them. While the storage thread is stalled,
 * the status uses cached totals. This code runs on the reactor thread. */
#include "broker/links/clients/frontend.h"
#include "broker/links/clients/reads.h"
#include "broker/links/conditions/conditions.h"
#include "broker/links/health/stall.h"
#include "broker/links/status/status.h"
#include "broker/links/transport/reply.h"

int frontend_status (links_t *self, conn_t *conn, job_t *job)
{
    (void)conn;
    job->refs++;
    if (self->slow && !links_is_serving (self))
        status_reply (self, job, &self->stall->last);
    else
        reads_request_totals (self, job, 0);
    return DFS_OK;
}

void frontend_totals_done (links_t *self, mail_totals_t *mail)
{
    job_t *job = mail->job;

    if (!job) {
        if (mail->use.policy)
            conditions_policy_use_done (self, mail);
        else
            stall_cache_totals (self, mail);
        return;
    }
    self->n_lookups--;
    mail->job = NULL;
    if (job->env->body_case == DFS__ENVELOPE__BODY_CLUSTER_STATUS) {
        status_reply (self, job, mail);
        stall_cache_totals (self, mail);
        return;
    }
    Dfs__AdminAction action = job->env->admin->action;
    int rc = action == DFS__ADMIN_ACTION__ADMIN_REMOVE
                 ? frontend_worker_remove_checked (self, job, mail)
             : action == DFS__ADMIN_ACTION__ADMIN_POLICY_REMOVE
                 ? frontend_policy_remove_round (self, job, mail)
                 : frontend_reclaim_undo_round (self, job, mail);
    if (rc < 0)
        reply_error (self, job, rc, job->err.text);
    job_release (job);
}
