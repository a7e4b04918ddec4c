/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "msgs/health/condition.h"
#include "t/unit/client/cli_fake_private.h"

struct dfs {
    int unused;
};

static const char *root, *trace_path;

void fake_setup (const char *own_root, const char *own_trace)
{
    root = own_root;
    trace_path = own_trace;
}

void fake_trace (const char *fmt, ...)
{
    va_list ap;
    FILE *file = fopen (trace_path, "a");
    assert (file);
    va_start (ap, fmt);
    vfprintf (file, fmt, ap);
    va_end (ap);
    fputc ('\n', file);
    fclose (file);
}

const char *fake_path (const char *path)
{
    /* Two, since many calls name two paths. */
    static __thread char bufs[2][2 * PATH_MAX];
    static __thread int turn;
    turn = !turn;
    assert (*path == '/');
    snprintf (bufs[turn], sizeof bufs[turn], "%s%s", root, path);
    return bufs[turn];
}

int fake_errno (dfs_error_t *err, const char *path)
{
    int code = error_from_errno (errno);
    return fail (err, code, "%s: %s", path, dfs_error_text (code));
}

dfs_t *dfs_open (const dfs_options_t *options, dfs_error_t *err)
{
    if (options->config && strcmp (options->config, "/down") == 0) {
        fail (err, DFS_EUNAVAIL, "no broker answers");
        return NULL;
    }
    return calloc (1, sizeof (dfs_t));
}

void dfs_close (dfs_t **dfs_p)
{
    free (*dfs_p);
    *dfs_p = NULL;
}

const char *dfs_version (void)
{
    return "0.0.0";
}

/* Calls that are started are over at once, and told of when somebody asks. */
typedef struct started {
    void *arg;
    dfs_done_f *done;
    int code;
    dfs_error_t err;
    struct started *next;
} started_t;
static started_t *first_started, **last_started = &first_started;

dfs_op_t *dfs_start (dfs_t *dfs, dfs_call_f *call, void *arg, dfs_done_f *done,
                     dfs_error_t *err)
{
    started_t *op = calloc (1, sizeof *op);

    (void)err;
    assert (op && done);
    op->arg = arg;
    op->done = done;
    op->code = call (dfs, arg, &op->err);
    *last_started = op;
    last_started = &op->next;
    return (dfs_op_t *)op;
}

size_t dfs_poll (dfs_t *dfs, int timeout_ms)
{
    (void)dfs;
    (void)timeout_ms;
    while (first_started) {
        started_t *op = first_started;
        first_started = op->next;
        if (!first_started)
            last_started = &first_started;
        op->done (op->arg, op->code, &op->err);
        free (op);
    }
    return 0;
}

static uint64_t looks;

int dfs_rebalance (dfs_t *dfs, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("rebalance");
    looks++;
    return 0;
}

static _Atomic int held = -1;

void fake_hold (int fd)
{
    held = fd;
}

int dfs_status (dfs_t *dfs, dfs_status_t *status, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    if (held >= 0)
        poll (&(struct pollfd){held, POLLIN, 0}, 1, -1);
    memset (status, 0, sizeof *status);
    strcpy (status->cluster, "fake \"one\"");
    strcpy (status->health, "ok");
    strcpy (status->epoch, "1.1");
    status->workers = calloc (2, sizeof *status->workers);
    status->n_workers = 2;
    for (size_t i = 0; i < 2; i++) {
        dfs_worker_info_t *w = &status->workers[i];
        snprintf (w->name, sizeof w->name, "w%zu", i + 1);
        strcpy (w->state, i ? "dead" : "up");
        strcpy (w->condition, "ok");
        w->bytes_used = 3 << 20;
        w->bytes_live = 2 << 20;
        w->bytes_free = 9 << 20;
        w->chunks = w->copies = 4;
    }
    status->workers[0].cache_hits = 1;
    status->workers[0].cache_misses = 3;
    status->reads = 12;
    status->reads_hedged = 3;
    status->reads_stolen = 2;
    status->chunks = 4;
    status->bytes_logical = 8192;
    status->bytes_unique = 4096;
    status->replicas = 2;
    status->rebalance_looks = looks;
    status->fill_mean = 400;
    status->fill_farthest = 12;
    strcpy (status->fill_farthest_worker, "w2");
    status->repair_queued = 2; /* nobody can tell how long */
    status->unmet = calloc (1, sizeof *status->unmet);
    status->n_unmet = 1;
    *status->unmet = (dfs_unmet_t){.level = 2, .example = "dc1/rack1", .chunks = 20};
    return 0;
}

const dfs_health_t *dfs_status_health (const dfs_status_t *status)
{
    static const dfs_health_t none = {.summary = ""};

    (void)status;
    return &none;
}

void dfs_status_unreachable (dfs_status_t *status, const char *cluster, const char *why,
                             uint64_t since_ns)
{
    (void)status, (void)cluster, (void)why, (void)since_ns;
    abort (); /* tests with a real cluster cover this case */
}

const char *dfs_severity_name (enum dfs_severity severity)
{
    return severity_name (severity);
}

const dfs_storage_t *dfs_status_storage (const dfs_status_t *status)
{
    static const dfs_storage_t none;

    (void)status;
    return &none;
}

const dfs_worker_storage_t *dfs_worker_storage (const dfs_status_t *status,
                                                const dfs_worker_info_t *worker)
{
    static const dfs_worker_storage_t none;

    (void)status;
    (void)worker;
    return &none;
}

/* The fake cluster has brokers of an earlier release. */
int dfs_census (dfs_t *dfs, const char *const *failures, size_t n, uint64_t max_chunks,
                dfs_census_t *census, dfs_error_t *err)
{
    (void)dfs;
    (void)failures;
    (void)n;
    (void)max_chunks;
    (void)census;
    return fail (err, DFS_EVERSION, "the broker is too old to count chunks");
}

void dfs_status_clear (dfs_status_t *status)
{
    free (status->unmet);
    free (status->workers);
    memset (status, 0, sizeof *status);
}
