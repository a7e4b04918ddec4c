/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that every chunk of a Commit or Stage request is durable before the request is
 * proposed. The check runs on the storage thread, between two steps of the core. */
#include "broker/core/chunks/offload.h"
#include "broker/core/chunks/repair.h"
#include "broker/core/uploads/uploads.h"

/* Stores the number of durable replicas of KEY under POLICY in *COPIES. Returns
 * DFS_EINVAL if the chunk's length differs from LENGTH, unless LENGTH is 0. */
static int count_replicas (core_t *core, const core_policy_t *policy,
                           const copykey_t *key, uint64_t length, uint32_t *copies)
{
    const chunk_t *chunk = chunks_find (core, key);
    core_chunk_t found;
    int code = chunks_lookup (core, key, &found);

    if (code != DFS_OK)
        return code;
    *copies = health_redundancy (core, &found, FOR_COMMIT);
    if (*copies < policy->replicas &&
        health_meets_code (core, &found, &policy->code, FOR_COMMIT))
        *copies = policy->replicas;
    if (*copies < offload_worth (&found))
        *copies = offload_worth (&found);
    if (PLANTED (BUG_DISK_KEPT) && chunk && chunk->claim.promised > *copies)
        *copies = chunk->claim.promised;
    return length > 0 && health_length_differs (&found, length) ? DFS_EINVAL : DFS_OK;
}

/* Returns true if KEY may soon have its replicas again without the client. */
static bool may_return (core_t *core, const copykey_t *key)
{
    const chunk_t *chunk = chunks_find (core, key);

    return members_unlisted (core) ||
           (chunk && chunk->claim.promised && repair_imminent (chunk));
}

void core_commit (core_t *core, core_commit_t *request)
{
    const core_policy_t *policy = policies_find (core, request->policy);

    request->code = !core->leader                   ? DFS_ENOTLEADER
                    : request->n > CORE_COMMIT_KEYS ? DFS_ETOOBIG
                    : !policy                       ? DFS_EINVAL
                                                    : DFS_OK;
    request->copies = UINT32_MAX;
    request->n_missing = 0;
    const bool admitted = request->code == DFS_OK && request->carried &&
                          offload_admits (core, request, policy);
    for (size_t i = 0; request->code == DFS_OK && i < request->n; i++) {
        uint32_t copies = 0;

        if (request->carried && request->carried[i]) {
            core->figures.carried_accepted += admitted;
            if (!admitted)
                request->missing[request->n_missing++] = (uint32_t)i;
            continue;
        }
        request->code =
            count_replicas (core, policy, &request->keys[i],
                            request->lengths ? request->lengths[i] : 0, &copies);
        /* A client that must prove possession may not learn that the chunk exists. */
        if (request->code == DFS_EINVAL && request->prove)
            request->code = DFS_OK, copies = 0;
        const bool enough = policy_enough (core, policy, copies);
        const bool proved =
            !request->prove || uploads_sent (core, request->session, &request->keys[i]);

        /* The client may be unable to send the chunk again. */
        if (proved && !enough && may_return (core, &request->keys[i]))
            request->code = DFS_EAGAIN;
        else if (!proved || !enough)
            request->missing[request->n_missing++] = (uint32_t)i;
        else if (copies < request->copies)
            request->copies = copies;
    }
    if (request->code != DFS_OK)
        request->n_missing = 0;
    else if (request->n_missing > 0)
        request->code = DFS_EMISSING;
}
