/* SPDX-License-Identifier: MPL-2.0 */
/* Converts the cached cluster status to JSON. Details that depend on permissions are
 * requested with the user's own backend. */
#include "client/gateway/web/dashboard.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/metrics/exporter.h"
#include "client/gateway/web/api.h"
#include "client/tool/output.h"
#include "client/tool/output_health.h"
#include "client/tool/output_storage.h"
#include "common/memory.h"
#include "common/units.h"

#define WHAT_IF_CHUNKS 500000 /* in a larger cluster, a prediction uses a sample */

static json_t *describe (const dfs_status_t *status, bool fresh)
{
    json_t *o = json_object ();
    json_object_set_new (o, "status", fresh ? out_status_json (status) : json_null ());
    json_object_set_new (
        o, "reason",
        fresh ? json_null ()
              : out_text (dfs_status_health (status)->conditions[0].text));
    out_health_json (status, o);
    return o;
}

/* All users share the cached status, unless it could name paths. */
static void describe_shared (const dfs_status_t *status, bool fresh, void *arg)
{
    const dfs_health_t *health = dfs_status_health (status);
    bool restricted = status->files_lost > 0;

    for (size_t i = 0; i < health->n_conditions; i++)
        restricted |= health->conditions[i].restricted;
    *(json_t **)arg = restricted ? NULL : describe (status, fresh);
}

static json_t *describe_as_user (const gateway_t *gateway)
{
    dfs_error_t err = {0};
    dfs_status_t status = {0};
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    const bool fresh = dfs && dfs_status (dfs, &status, &err) == 0;

    if (!fresh)
        dfs_status_unreachable (&status, gateway->cluster->name, err.text, 0);
    json_t *o = describe (&status, fresh);
    dfs_status_clear (&status);
    return o;
}

void dashboard_status (const gateway_t *gateway, request_t *request)
{
    json_t *o;
    status_cache_read (gateway->status_cache, describe_shared, &o);
    api_reply_json (request, 200, o ? o : describe_as_user (gateway));
}

static json_t *milliseconds (uint64_t ns)
{
    return ns ? json_real ((double)ns / MS) : json_null ();
}

void dashboard_throughput (const gateway_t *gateway, request_t *request)
{
    status_cache_sample_t *speeds =
        memory_calloc (STATUS_CACHE_SAMPLES, sizeof *speeds);
    size_t n = status_cache_samples (gateway->status_cache, speeds);
    json_t *array = json_array ();
    for (size_t i = 0; i < n; i++)
        json_array_append_new (
            array,
            json_pack ("{s:I, s:I, s:I, s:o, s:o}", "at",
                       (json_int_t)(speeds[i].wall / SEC), "written",
                       (json_int_t)speeds[i].in, "read", (json_int_t)speeds[i].out,
                       "broker_ms", milliseconds (speeds[i].broker_ns), "request_ms",
                       milliseconds (speeds[i].request_ns)));
    json_t *o = json_object ();
    json_object_set_new (o, "seconds", json_integer (STATUS_CACHE_STEP));
    json_object_set_new (o, "speeds", array);
    free (speeds);
    api_reply_json (request, 200, o);
}

/* --- what if --- */

typedef struct loss {
    const char *worker;
    bool fresh;
    uint64_t copies, bytes; /* on WORKER, if that is the name of one worker */
    uint32_t replicas, min_replicas;
    uint64_t at_risk; /* chunks that are already under-replicated */
} loss_t;

static void read_status (const dfs_status_t *status, bool fresh, void *arg)
{
    loss_t *loss = arg;
    loss->fresh = fresh;
    loss->replicas = status->replicas;
    loss->min_replicas = status->min_replicas;
    loss->at_risk = status->chunks_under_replicated;
    for (size_t i = 0; i < status->n_workers; i++)
        if (strcmp (status->workers[i].name, loss->worker) == 0) {
            loss->copies = status->workers[i].copies;
            loss->bytes = status->workers[i].bytes_live;
        }
}

/* NAMES is a comma-separated list of workers, disks and failure domains, which the
 * function overwrites. */
static int predict (const gateway_t *gateway, char *names, dfs_census_t *census,
                    dfs_error_t *err)
{
    const char **failures = memory_calloc (strlen (names) + 1, sizeof *failures);
    dfs_t *dfs = backend_dfs (gateway->backend, err);
    size_t n = 0;

    while (names)
        failures[n++] = strsep (&names, ",");
    int rc =
        dfs ? dfs_census (dfs, failures, n, WHAT_IF_CHUNKS, census, err) : err->code;
    free (failures);
    return rc;
}

/* Returns the names of the policies that keep only one replica, or NULL on error. */
static json_t *single_replica_policies (const gateway_t *gateway, dfs_error_t *err)
{
    dfs_policy_t *policies = NULL;
    size_t n = 0;
    dfs_t *dfs = backend_dfs (gateway->backend, err);
    int rc = dfs ? dfs_policies (dfs, &policies, &n, err) : err->code;
    if (rc < 0 && rc != DFS_EPERM) /* only administrators may list the policies */
        return NULL;
    json_t *names = json_array ();
    for (size_t i = 0; i < n; i++)
        if (policies[i].replicas == 1)
            json_array_append_new (names, out_text (policies[i].name));
    free (policies);
    return names;
}

void dashboard_what_if (const gateway_t *gateway, request_t *request)
{
    dfs_error_t err = {0};
    char *name = api_query (request, "worker");
    dfs_census_t census = {0};
    loss_t loss = {.worker = name};
    status_cache_read (gateway->status_cache, read_status, &loss);
    json_t *single = NULL;
    if (!loss.fresh)
        fail (&err, DFS_EUNAVAIL, "no broker is responding");
    else if (predict (gateway, name, &census, &err) == 0)
        single = single_replica_policies (gateway, &err);
    free (name);
    if (!single) {
        api_reply_error (request, &err);
        return;
    }
    json_t *o = out_failure_json (&census);
    json_object_set_new (o, "copies", out_number (loss.copies));
    json_object_set_new (o, "bytes", out_number (loss.bytes));
    json_object_set_new (o, "room", out_number (census.bytes_free));
    json_object_set_new (o, "others", out_number (census.workers_left));
    json_object_set_new (o, "replicas", json_integer (loss.replicas));
    json_object_set_new (o, "min_replicas", json_integer (loss.min_replicas));
    json_object_set_new (o, "at_risk", out_number (loss.at_risk));
    json_object_set_new (o, "single_copy_policies", single);
    api_reply_json (request, 200, o);
}

void dashboard_drain (const gateway_t *gateway, request_t *request)
{
    dfs_error_t err = {0};
    char *name = api_query (request, "worker"), *empty = api_query (request, "empty");
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    int rc =
        dfs ? dfs_worker_drain (dfs, name, strcmp (empty, "no") != 0, &err) : err.code;
    free (name);
    free (empty);
    if (rc < 0)
        api_reply_error (request, &err);
    else
        reply_send (request, 204, NULL, "", 0);
}

/* --- monitoring endpoints --- */

void dashboard_health (const gateway_t *gateway, request_t *request)
{
    (void)gateway;
    if (status_cache_can_serve ())
        reply_text (request, 200, "ok\n");
    else
        reply_text (request, 503, "the cluster is unavailable\n");
}

void dashboard_metrics (const gateway_t *gateway, request_t *request)
{
    char *text = NULL;
    size_t len;
    FILE *file = open_memstream (&text, &len);
    assert (file);
    exporter_write (gateway->cluster, gateway->status_cache, gateway->stats, file);
    fclose (file);
    reply_send (request, 200, "text/plain; version=0.0.4; charset=utf-8", text, len);
    free (text);
}
