/* SPDX-License-Identifier: MPL-2.0 */
/* The leader enforces the rule. A client only repeats its computation. */
#include "client/cli/util/code_tolerance.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/tool.h"
#include "common/memory.h"
#include "msgs/features.h"

tolerance_cluster_t code_tolerance_cluster (const dfs_status_t *status)
{
    tolerance_cluster_t cluster = {
        .sites = memory_zalloc ((status->n_workers + 1) * sizeof *cluster.sites)};

    for (size_t i = 0; i < status->n_workers; i++) {
        const dfs_worker_info_t *worker = &status->workers[i];

        if (strcmp (worker->state, "removed") != 0 &&
            strcmp (worker->state, "draining") != 0 &&
            !dfs_worker_storage (status, worker)->bucket)
            cluster.sites[cluster.n++] = tolerance_site (worker->location, worker->id);
    }
    tolerance_count (&cluster);
    return cluster;
}

void code_tolerance_text (const tolerance_stripe_t *stripe, const tolerance_gap_t *gap,
                          const char *location, char text[TOLERANCE_TEXT])
{
    const char *plural = gap->stripe == 1 ? "" : "s";
    size_t len = strcspn (location, "/");
    char unit[144];

    for (uint32_t level = 0; level < gap->level && location[len]; level++)
        len += 1 + strcspn (location + len + 1, "/");
    if (stripe->cluster->domains[gap->level] == stripe->cluster->n)
        snprintf (unit, sizeof unit, "worker%s", plural);
    else
        snprintf (unit, sizeof unit,
                  "failure domain%s at location level %u (such as %.*s)", plural,
                  gap->level + 1, len < 64 ? (int)len : 64, location);
    snprintf (text, TOLERANCE_TEXT,
              "survive the loss of %u %s, but %u replicas would survive the loss of %u",
              gap->stripe, unit, stripe->replicas, gap->replicas);
}

static int note_old_broker (const dfs_program_t *program, void *arg)
{
    code_verdict_t *verdict = arg;

    verdict->unenforced |=
        program->broker && program->level > 0 && program->level < FEATURE_TOLERANCE;
    return 0;
}

int code_tolerance_check (dfs_t *dfs, uint32_t replicas,
                          const dfs_policy_storage_t *storage, code_verdict_t *verdict,
                          dfs_error_t *err)
{
    char text[TOLERANCE_TEXT];
    dfs_status_t status;
    tolerance_gap_t gap;
    dfs_level_t level;

    *verdict = (code_verdict_t){0};
    if (storage->data_shards == 0)
        return 0;
    if (dfs_status (dfs, &status, err) < 0)
        return err->code;
    const tolerance_cluster_t cluster = code_tolerance_cluster (&status);
    const tolerance_stripe_t stripe = {.cluster = &cluster,
                                       .k = storage->data_shards,
                                       .m = storage->parity_shards,
                                       .replicas = replicas};

    /* With too few locations nothing is coded at all, which status reports. */
    verdict->lower =
        cluster.domains[TOLERANCE_WORKERS - 1] * stripe.m >= stripe.k + stripe.m &&
        !tolerance_is_possible (stripe, &gap);
    if (verdict->lower) {
        code_tolerance_text (&stripe, &gap, status.workers[0].location, text);
        snprintf (verdict->text, sizeof verdict->text, "the code %u+%u would %s",
                  stripe.k, stripe.m, text);
    }
    free (cluster.sites);
    dfs_status_clear (&status);
    return verdict->lower ? dfs_programs (dfs, &level, note_old_broker, verdict, err)
                          : 0;
}

void code_tolerance_print (const char *name, const code_verdict_t *verdict,
                           bool accepted)
{
    if (verdict->lower)
        tool_error (
            name, "warning: %s; %s", verdict->text,
            accepted ? "the lower fault tolerance is accepted"
            : verdict->unenforced
                ? "brokers before dfs 0.4.0 code the chunks anyway"
                : "chunks stay replicated, and coded ones return to replicas (see "
                  "--lower-tolerance in 'dfs-client admin policy set --help')");
}

void code_tolerance_warn (dfs_t *dfs, const dfs_policy_t *policy)
{
    dfs_policy_storage_t storage;
    code_verdict_t verdict;
    uint32_t accepted;
    dfs_error_t err;

    if (dfs_policy_storage (dfs, policy->id, &storage, &err) == 0 &&
        code_tolerance_check (dfs, policy->replicas, &storage, &verdict, &err) == 0 &&
        verdict.lower && dfs_policy_accepted (dfs, policy->id, &accepted, &err) == 0)
        code_tolerance_print (policy->name, &verdict, policy->replicas <= accepted);
}
