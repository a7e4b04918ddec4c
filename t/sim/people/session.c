/* SPDX-License-Identifier: MPL-2.0 */
/* Replaces the handles and the calls of libdfs, whose types clash with the broker's. */
#include "client/lib/route/routes.h"
#include "client/lib/session/client.h"
#include "msgs/level.h"
#include "t/sim/people/people.h"

static cluster_t no_key_files;
static dfs_t handles[] = {{.cluster = &no_key_files, .user = (char[]){"ada"}},
                          {.cluster = &no_key_files, .user = (char[]){"ada"}}};
dfs_t *const office_handle = &handles[0], *const annex_handle = &handles[1];

__attribute__ ((constructor)) static void add_routes (void)
{
    office_handle->routes = routes_new (NULL, NULL);
    annex_handle->routes = routes_new (NULL, NULL);
}

/* NOLINTBEGIN(*-reserved-identifier) */
#pragma GCC diagnostic ignored "-Wmissing-prototypes"
#pragma GCC diagnostic ignored "-Wunused-parameter"

int __wrap_client_check (const dfs_t *dfs, dfs_error_t *err)
{
    return 0;
}

conn_facts_t __wrap_client_facts (dfs_t *dfs)
{
    return (conn_facts_t){.level = w.level, .level_max = LEVEL_MAX};
}

int __wrap_client_change (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err)
{
    return cluster_submit (dfs, *op, NULL, NULL, err);
}

int __wrap_client_change_with (dfs_t *dfs, const Dfs__Op *what, change_use_f *use,
                               void *arg, bool *unsure, dfs_error_t *err)
{
    return cluster_submit (dfs, *what, use, arg, err);
}

void __wrap_dfs_close (dfs_t **dfs)
{
}
/* NOLINTEND(*-reserved-identifier) */
