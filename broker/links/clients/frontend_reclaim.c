/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the Admin requests that resume, undo or explain reclaim, and the request that
 * starts rebalancing. This code runs on the reactor thread. */
#include <string.h>

#include "broker/links/clients/frontend.h"
#include "broker/links/clients/reads.h"
#include "broker/links/proposals/pending.h"
#include "broker/links/transport/reply.h"
#include "broker/namespace/db/stored_reason.h"

#define KEYS_MAX     256
#define UNDO_RECORDS 1500 /* records in one entry; a chunk takes three */
#define UNDO_ROUNDS  2    /* entries for one request */

/* Proposes to pause reclaim for an undo, or to resume it. JOB gets its reply after the
 * entry is applied, unless JOB runs in rounds. */
static int propose_hold (links_t *self, job_t *job, bool held)
{
    Dfs__OpReclaimHold set = DFS__OP_RECLAIM_HOLD__INIT;
    dfs_error_t why;

    set.held = held;
    if (held) {
        fail_reason (&why, DFS_OK, REASON_PAUSE_UNDO);
        stored_reason_set (self->level, self->scratch, &why, &set.why, &set.reason);
    }
    log_info ("admin_reclaim", "held=%d", held);
    return pending_propose_internal (self, &set.base, job, job->round == 0);
}

/* Runs one round of an undo. The first round also pauses reclaim. Each round proposes
 * one entry that removes deletion marks, and the next round starts when that entry is
 * applied. If marks remain after the last round, the client repeats the request. */
int frontend_reclaim_undo_round (links_t *self, job_t *job, const mail_totals_t *mail)
{
    uint64_t left = mail->totals.condemned;
    Dfs__OpUncondemn undo = DFS__OP_UNCONDEMN__INIT;
    Dfs__AdminReply reply = DFS__ADMIN_REPLY__INIT;

    if (!self->leads)
        return reply_not_leader (self, job);
    if (job->round > 1 && (left == 0 || job->round > UNDO_ROUNDS)) {
        message_tell (&reply, left, left);
        return reply_with (self, job, &reply.base);
    }
    if (job->round == 1 && !(mail->hold.held && mail->hold.reason == REASON_PAUSE_UNDO))
        propose_hold (self, job, true);
    undo.max_records = UNDO_RECORDS;
    return pending_propose_internal (self, &undo.base, job, true);
}

int frontend_rebalance (links_t *self, job_t *job)
{
    event_t event = {.type = EVENT_REBALANCE};

    log_info ("admin_rebalance", "begin=1");
    links_step (self, &event);
    return reply_admin_done (self, job);
}

int frontend_reclaim_resume (links_t *self, job_t *job)
{
    return propose_hold (self, job, false);
}

int frontend_reclaim_undo (links_t *self, job_t *job)
{
    job->refs++;
    reads_next_round (self, job);
    return DFS_OK;
}

int frontend_reclaim_explain (links_t *self, job_t *job)
{
    if (job->env->admin->n_keys > KEYS_MAX)
        return fail (&job->err, DFS_ETOOBIG, "too many chunks in one request");
    job->grace_ns = self->config.cluster->reclaim_grace_ns;
    reads_submit (self, job);
    return DFS_OK;
}
