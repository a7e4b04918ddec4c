/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the Admin requests that list, set and remove policies, on the reactor thread.
 *
 * A removal takes two rounds, and each round first checks that the policy is unused.
 * The first round proposes BEGIN, which prevents new uses, and the second proposes
 * END. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "broker/links/clients/frontend.h"
#include "broker/links/clients/reads.h"
#include "broker/links/membership/registry.h"
#include "broker/links/proposals/pending.h"
#include "broker/links/transport/reply.h"
#include "msgs/check.h"
#include "msgs/features.h"
#include "msgs/policy_change.h"

#define NAME_MAX_LEN   63
#define DEFAULT_POLICY 1

/* Returns copies of the N policies in ALL with the fields that every user may see. */
static Dfs__Policy **summarize (links_t *self, Dfs__Policy *const *all, size_t n)
{
    Dfs__Policy **copies = links_alloc (self, n * sizeof *copies);

    for (size_t i = 0; i < n; i++) {
        const Dfs__Policy *base =
            registry_policy_by_id (self->registry, all[i]->variant_of);
        copies[i] = links_new_message (self, policy);
        copies[i]->id = all[i]->id;
        copies[i]->history_ns = (base ? base : all[i])->history_ns;
        copies[i]->keep = all[i]->keep;
        copies[i]->replicas = all[i]->replicas;
        message_tell (copies[i], variant_of, all[i]->variant_of);
        message_tell (copies[i], removing, all[i]->removing);
    }
    return copies;
}

int frontend_policy_list (links_t *self, job_t *job)
{
    Dfs__AdminReply reply = DFS__ADMIN_REPLY__INIT;

    reply.policies = self->registry->directory->policies;
    reply.n_policies = self->registry->directory->n_policies;
    message_tell (&reply, running_ns, self->registry->directory->running_ns);
    if (!registry_is_admin (self->registry, job->user))
        reply.policies = summarize (self, reply.policies, reply.n_policies);
    return reply_with (self, job, &reply.base);
}

int frontend_policy_set (links_t *self, job_t *job)
{
    const Dfs__Admin *request = job->env->admin;
    Dfs__OpPolicySet set = DFS__OP_POLICY_SET__INIT;
    const mail_directory_t *directory = self->registry->directory;
    Dfs__Policy policy;
    Dfs__PolicyStorage storage;
    const Dfs__Policy *old = NULL;

    if (!request->policy || !request->policy->name ||
        check_text (request->policy->name, NAME_MAX_LEN, "the policy name", &job->err) <
            0)
        return fail (
            &job->err, DFS_EPROTO,
            "invalid Admin request: the policy is missing or has an invalid name");
    policy = *request->policy;
    for (size_t i = 0; i < directory->n_policies && policy.id > 0; i++) {
        const Dfs__Policy *other = directory->policies[i];

        if (other->id == policy.id)
            old = other;
        else if (other->name && strcmp (other->name, policy.name) == 0)
            return fail (&job->err, DFS_EEXIST, "another policy already has this name");
    }
    if (policy.id > 0 && !old)
        return fail (&job->err, DFS_ENOENT, "no such policy");
    /* The namespace merges again, because another change may be in the log already. */
    if (old && request->has_policy_changes) {
        policy_change_merge (&policy, &storage, old, request->policy_changes);
        if (self->level >= FEATURE_POLICY_CHANGES)
            message_set (&set, changes, request->policy_changes);
    }
    /* A new policy gets its ID when the entry is applied, so that all brokers agree on
     * it. */
    set.policy = &policy;
    log_info ("admin_policy", "id=%u name=%s replicas=%u", policy.id, policy.name,
              policy.replicas);
    return pending_propose_internal (self, &set.base, job, true);
}

/* --- removal --- */

int frontend_policy_remove (links_t *self, job_t *job)
{
    const Dfs__Policy *requested = job->env->admin->policy;

    if (!requested)
        return fail (
            &job->err, DFS_EPROTO,
            "invalid Admin request: the policy is missing or has an invalid name");
    if (!registry_policy_by_id (self->registry, requested->id))
        return fail (&job->err, DFS_ENOENT, "no such policy");
    if (requested->id == DEFAULT_POLICY)
        return fail (&job->err, DFS_EINVAL, "the default policy cannot be removed");
    job->refs++;
    reads_next_round (self, job);
    return DFS_OK;
}

/* Proposes one step of a removal. JOB continues with its next round after BEGIN, and
 * gets its reply after END. For CANCEL, JOB only identifies the requesting user. */
static int propose (links_t *self, job_t *job, const policy_use_t *use,
                    Dfs__PolicyRemoveStep step)
{
    Dfs__OpPolicyRemove remove = DFS__OP_POLICY_REMOVE__INIT;

    remove.id = use->policy;
    remove.step = step;
    message_tell (&remove, begun, use->removing);
    log_info ("admin_policy", "id=%" PRIu32 " remove=%d", use->policy, (int)step);
    if (step == DFS__POLICY_REMOVE_STEP__POLICY_REMOVE_END)
        job->round = 0;
    return pending_propose_internal (
        self, &remove.base, job, step != DFS__POLICY_REMOVE_STEP__POLICY_REMOVE_CANCEL);
}

static size_t append_count (char *text, size_t len, size_t cap, uint64_t n,
                            const char *one, const char *many)
{
    if (n > 0 && len < cap)
        len += (size_t)snprintf (text + len, cap - len, "%s%" PRIu64 " %s",
                                 len > 0 ? ", " : "", n, n == 1 ? one : many);
    return len;
}

/* Writes to TEXT which objects use the policy. Returns false if the policy is
 * unused. */
static bool describe_use (const policy_use_t *use, char *text, size_t cap)
{
    size_t len = 0;

    text[0] = 0;
    len = append_count (text, len, cap, use->directories, "directory", "directories");
    len = append_count (text, len, cap, use->files, "file", "files");
    len = append_count (text, len, cap, use->versions,
                        "noncurrent version or delete marker",
                        "noncurrent versions or delete markers");
    len = append_count (text, len, cap, use->past, "old file version",
                        "old file versions");
    len = append_count (text, len, cap, use->uploads, "upload", "uploads");
    len = append_count (text, len, cap, use->chunks, "chunk", "chunks");
    return len > 0;
}

int frontend_policy_remove_round (links_t *self, job_t *job, const mail_totals_t *mail)
{
    const policy_use_t *use = &mail->use;
    char what[300];

    if (!self->leads)
        return reply_not_leader (self, job);
    if (mail->code < 0)
        return fail (&job->err, mail->code,
                     "cannot determine whether the policy is in use");
    if (describe_use (use, what, sizeof what)) {
        if (use->removing > 0)
            propose (self, job, use, DFS__POLICY_REMOVE_STEP__POLICY_REMOVE_CANCEL);
        return fail (&job->err, DFS_EINUSE, "the policy is in use by %s", what);
    }
    if (job->round > 1 && use->removing == 0)
        return fail (&job->err, DFS_ECONFLICT,
                     "the policy was changed during its removal: try again");
    return propose (self, job, use,
                    job->round > 1 ? DFS__POLICY_REMOVE_STEP__POLICY_REMOVE_END
                                   : DFS__POLICY_REMOVE_STEP__POLICY_REMOVE_BEGIN);
}
