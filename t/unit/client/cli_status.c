/* SPDX-License-Identifier: MPL-2.0 */
/* Wraps the calls of a status request. Any thread may make them. */
#include "t/unit/client/cli_status.h"

#include <assert.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "client/lib/admin/storage.h"

#define ROWS_MAX 32

/* NOLINTBEGIN(*-reserved-identifier): the linker chooses these names. */
__typeof__ (dfs_open) __wrap_dfs_open;
__typeof__ (dfs_close) __wrap_dfs_close;
__typeof__ (dfs_status) __wrap_dfs_status;
__typeof__ (dfs_programs) __wrap_dfs_programs;
/* NOLINTEND(*-reserved-identifier) */

static _Atomic int held = -1;

void status_hold (int fd)
{
    held = fd;
}

dfs_worker_info_t *status_workers (size_t n)
{
    Dfs__ClusterStatusReply reply = DFS__CLUSTER_STATUS_REPLY__INIT;
    Dfs__WorkerStatus row = DFS__WORKER_STATUS__INIT, *rows[ROWS_MAX];
    char name[] = "c";

    assert (n <= ROWS_MAX);
    reply.cluster = name;
    reply.has_state = true;
    reply.workers = rows;
    while (reply.n_workers < n)
        rows[reply.n_workers++] = &row;
    dfs_status_t status = {0};
    storage_read (&reply, &status);
    dfs_worker_info_t *workers = status.workers;
    for (uint32_t i = 0; i < n; i++) {
        workers[i] = (dfs_worker_info_t){.id = i + 1, .state = "up", .condition = "ok"};
        snprintf (workers[i].name, sizeof workers[i].name, "w%u", i + 1);
    }
    return workers;
}

dfs_t *__wrap_dfs_open (const dfs_options_t *options, dfs_error_t *err)
{
    static dfs_t unused;

    (void)options, (void)err;
    return &unused;
}

void __wrap_dfs_close (dfs_t **dfs_p)
{
    *dfs_p = NULL;
}

int __wrap_dfs_status (dfs_t *dfs, dfs_status_t *status, dfs_error_t *err)
{
    (void)dfs, (void)err;
    if (held >= 0)
        poll (&(struct pollfd){held, POLLIN, 0}, 1, -1);
    *status =
        (dfs_status_t){.health = "ok", .workers = status_workers (2), .n_workers = 2};
    strcpy (status->workers[1].state, "dead");
    return 0;
}

int __wrap_dfs_programs (dfs_t *dfs, dfs_level_t *level,
                         int (*each) (const dfs_program_t *, void *), void *arg,
                         dfs_error_t *err)
{
    (void)dfs, (void)each, (void)arg, (void)err;
    *level = (dfs_level_t){0};
    return 0;
}
