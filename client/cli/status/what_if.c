/* SPDX-License-Identifier: MPL-2.0 */
/* The prediction covers every chunk of the cluster, so it is exact. */
#include "client/cli/status/what_if.h"

#include <inttypes.h>
#include <stdio.h>

#include "client/cli/util/status_query.h"
#include "client/tool/output.h"
#include "client/tool/output_storage.h"
#include "client/tool/tool.h"
#include "common/units.h"

static const char *plural (uint64_t n)
{
    return n == 1 ? "" : "s";
}

static void print_repair (const dfs_census_t *census)
{
    char bytes[32], space[32];

    printf ("  %" PRIu64 " chunk%s would lose redundancy but stay readable; %" PRIu64
            " of them may not survive the loss of another worker\n",
            census->degraded_chunks, plural (census->degraded_chunks),
            census->exposed_chunks);
    printf ("  repair would rewrite %" PRIu64 " replica%s and %" PRIu64
            " shard%s (%s); the remaining workers have %s%s free\n",
            census->repair_replicas, plural (census->repair_replicas),
            census->repair_shards, plural (census->repair_shards),
            units_format_size (bytes, sizeof bytes, census->repair_bytes),
            census->bytes_free < census->repair_bytes ? "only " : "",
            units_format_size (space, sizeof space, census->bytes_free));
    if (census->unplaceable_chunks > 0)
        printf ("  too few workers or failure domains would remain to meet the policy "
                "of %" PRIu64 " chunk%s\n",
                census->unplaceable_chunks, plural (census->unplaceable_chunks));
}

static void print_text (const char *const *failures, size_t n,
                        const dfs_status_t *status, const dfs_census_t *census)
{
    char bytes[32];

    fputs ("if ", stdout);
    for (size_t i = 0; i < n; i++)
        printf ("%s%s", i == 0 ? "" : i + 1 < n ? ", " : " and ", failures[i]);
    printf (" fail%s:\n", n == 1 ? "s" : "");
    if (census->unreadable_chunks > 0)
        printf ("  %" PRIu64 " chunk%s (%s) would become unreadable\n",
                census->unreadable_chunks, plural (census->unreadable_chunks),
                units_format_size (bytes, sizeof bytes, census->unreadable_bytes));
    else
        puts ("  no chunk would become unreadable");
    if (census->degraded_chunks > 0)
        print_repair (census);
    if (census->workers_left < status->min_replicas)
        printf ("  writes would fail, because they need at least %u worker%s\n",
                status->min_replicas, plural (status->min_replicas));
    if (status->chunks_lost > 0)
        printf ("note: these counts omit the %" PRIu64 " chunk%s already unreadable\n",
                status->chunks_lost,
                status->chunks_lost == 1 ? " that is" : "s that are");
}

int what_if_report (const char *const *failures, size_t n)
{
    dfs_status_t status;
    dfs_census_t census;
    dfs_error_t err = {0};
    dfs_t *dfs = status_need (&status);
    int result = 0;

    if (dfs_census (dfs, failures, n, 0, &census, &err) < 0)
        result = tool_fail (NULL, &err);
    else if (tool_common.json)
        out_json (out_failure_json (&census));
    else
        print_text (failures, n, &status, &census);
    dfs_status_clear (&status);
    dfs_close (&dfs);
    return result;
}
