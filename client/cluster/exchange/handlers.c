/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the handlers of the exchange. Hosts may run different releases, so a released
 * handler keeps its name and its fields. */
#include <string.h>

#include "client/cluster/exchange/exchange.h"
#include "client/cluster/membership/disks.h"
#include "client/cluster/recovery/query.h"
#include "client/cluster/service/address.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/service/tls_files.h"
#include "client/cluster/verbs.h"
#include "client/cluster/shutdown/destroy.h"
#include "common/error.h"

static const struct handler {
    const char *name;
    exchange_handler_f *run;
    bool needs_config;
} handlers[] = {
    {"address-probe", address_probe_handler, false},
    {"address-start", address_start_handler, false},
    {"check", host_check_handler, false},
    {"disks", disks_show_handler, true},
    {"drain", disks_drain_handler, true},
    {"take-over", disks_take_over_handler, true},
    {"get-certificate", tls_files_get, true},
    {"programs", upgrade_compare, true},
    {"put-certificate", tls_files_put, true},
    {"recover", query_handler, true},
    {"destroy", destroy_host, false},
    {0},
};

static int choose_nodes (nodes_t *nodes, const json_t *names, dfs_error_t *err)
{
    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen = false;
    for (size_t k = 0; k < json_array_size (names); k++) {
        const char *name;
        size_t i = 0;

        if (exchange_read (json_array_get (names, k), err, "s", &name) < 0)
            return DFS_EPROTO;
        while (i < nodes->n && strcmp (nodes->all[i].config->name, name) != 0)
            i++;
        if (i == nodes->n)
            return fail (err, DFS_ECONFIG,
                         "%s has no node %s on this host (run 'dfs-cluster apply')",
                         nodes->cluster->path, name);
        nodes->all[i].chosen = nodes->named = true;
    }
    return DFS_OK;
}

int exchange_dispatch (const char *handler, exchange_host_t host, json_t *request,
                       json_t *reply, dfs_error_t *err)
{
    const struct handler *row = handlers;
    int rc = DFS_OK;

    while (row->name && strcmp (row->name, handler) != 0)
        row++;
    if (!row->name)
        return fail (err, DFS_EVERSION, "dfs on this host is too old for '%s'",
                     handler);
    if (row->needs_config) {
        if (!(host.nodes = nodes_here (host.config, err)))
            return err->code;
        rc = choose_nodes (host.nodes, json_object_get (request, "nodes"), err);
    }
    if (rc == DFS_OK)
        rc = row->run (&host, request, reply, err);
    nodes_destroy (&host.nodes);
    return rc;
}
