/* SPDX-License-Identifier: MPL-2.0 */
/* A probe fails while the cluster has one of its conditions, even a muted one. */
#include "client/gateway/s3/minio.h"

#include <string.h>

#include "client/gateway/s3/routes.h"
#include "client/lib/dfs_admin.h"

#define NO_METADATA "CLUSTER_UNREACHABLE", "NO_QUORUM", "LEADER_UNREACHABLE"

typedef struct probe {
    const char *path;
    const char *conditions[6]; /* ended by NULL */
} probe_t;

static const probe_t probes[] = {
    {"/minio/health/live", {NULL}},
    {"/minio/health/ready", {NO_METADATA}},
    {"/minio/health/cluster", {NO_METADATA, "LOCATIONS_REBUILDING", "WRITES_REFUSED"}},
    {"/minio/health/cluster/read",
     {NO_METADATA, "LOCATIONS_REBUILDING", "CHUNKS_UNAVAILABLE"}},
};

static const probe_t *find_probe (const s3_t *s3)
{
    for (size_t i = 0; i < sizeof probes / sizeof *probes; i++)
        if (strcmp (s3->head->path, probes[i].path) == 0)
            return &probes[i];
    return NULL;
}

bool minio_is_probe (const s3_t *s3)
{
    return find_probe (s3) && s3_is_read (s3) &&
           !head_field (s3->head, "authorization") &&
           !s3_query (s3, "X-Amz-Signature") && !s3_query (s3, "Signature");
}

typedef struct verdict {
    const probe_t *probe;
    bool fails;
} verdict_t;

static void judge (const dfs_status_t *status, bool fresh, void *arg)
{
    const dfs_health_t *health = dfs_status_health (status);
    verdict_t *verdict = arg;

    (void)fresh;
    for (size_t i = 0; i < health->n_conditions; i++)
        for (const char *const *code = verdict->probe->conditions; *code; code++)
            verdict->fails |= strcmp (*code, health->conditions[i].code) == 0;
}

const failure_t *minio_probe (s3_t *s3)
{
    const char *maintenance = s3_query (s3, "maintenance");
    verdict_t verdict = {.probe = find_probe (s3)};

    request_set_operation (s3->request, "Health");
    if (maintenance && strcmp (maintenance, "false") != 0)
        return route_refuse (s3, "maintenance");
    status_cache_read (s3->gateway->status_cache, judge, &verdict);
    reply_send (s3->request, verdict.fails ? 503 : 200, NULL, "", 0);
    return NULL;
}

const failure_t *minio_explain (s3_t *s3, const failure_t *failure)
{
    static const char *const paths[] = {"/minio/admin/v3/", "/minio/admin/v4/",
                                        "/minio/v2/metrics/", "/minio/metrics/v3"};

    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
        if (strncmp (s3->head->path, paths[i], strlen (paths[i])) == 0)
            return s3_refuse (
                s3, &FAILURE_NOT_IMPLEMENTED,
                "dfs does not implement MinIO's administration and metrics APIs. Use "
                "dfs-client, or the gateway's web port.");
    return failure;
}
