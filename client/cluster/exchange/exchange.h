/* SPDX-License-Identifier: MPL-2.0 */
/* Runs a named handler on hosts, with a JSON request and a JSON reply. Another host
 * runs it through ssh in the hidden command "dfs-cluster exchange". This machine may
 * run it in the calling process. Under systemd, a handler runs as root (host_mode.h).
 *
 * A request travels on standard input, so it may contain secrets. A string from
 * json_string_nocheck may have any bytes except NUL, so use that function for paths and
 * file contents. The functions run on the main thread. */
#ifndef CLIENT_CLUSTER_EXCHANGE_EXCHANGE_H
#define CLIENT_CLUSTER_EXCHANGE_EXCHANGE_H

#include <jansson.h>

#include "client/cluster/node.h"
#include "client/tool/tool.h"

#define EXCHANGE_COMMAND "exchange"

/* One request to one host. The caller sets the first two members, and zeroes the rest.
 */
typedef struct exchange {
    const char *host; /* borrowed; NULL means another process on this machine */
    json_t *request;  /* an owned object; NULL means an empty one */
    json_t *reply;    /* owned; NULL exactly if ERR is set */
    dfs_error_t err;  /* DFS_EVERSION if the host has no dfs with this handler */
    bool unreachable; /* ssh failed or timed out, so the handler may have run or not */
} exchange_t;

/* Returns one element for each host of the chosen nodes of ROLE (NULL: of any role),
 * including this machine. Each request is {"nodes": [NAME…]}, and may be extended. */
exchange_t *exchange_plan (const nodes_t *nodes, const char *role, size_t *n);
/* Runs HANDLER on N hosts in parallel, and returns the code of the first error. Errors
 * are not printed, but the messages of the handlers are. */
int exchange_run (const cluster_t *cluster, const char *handler, exchange_t *all,
                  size_t n, unsigned timeout_ms);
/* Prints each error with its host, and returns an exit status. */
int exchange_report (const exchange_t *all, size_t n);
void exchange_free (exchange_t *all, size_t n);
/* Takes REQUEST, and runs HANDLER on one host. Returns the owned reply, or NULL. */
json_t *exchange_call (const cluster_t *cluster, const char *host, const char *handler,
                       json_t *request, unsigned timeout_ms, dfs_error_t *err);
/* Reads a request or reply like json_unpack. A missing field or a wrong type fails with
 * DFS_EPROTO. */
int exchange_read (json_t *message, dfs_error_t *err, const char *format, ...);

/* Describes the host on which a handler runs. */
typedef struct exchange_host {
    const char *dir;    /* the cluster's directory, which may not exist yet */
    const char *config; /* the path of cluster.cfg in DIR */
    bool systemd; /* the nodes run under systemd, or will after their deployment */
    /* The host's own configuration, or NULL unless the handler's row asks for it. The
     * nodes that the request lists in "nodes" are chosen. */
    nodes_t *nodes;
} exchange_host_t;

/* Adds its results to the object REPLY. handlers.c lists all handlers. */
typedef int (exchange_handler_f) (const exchange_host_t *host, json_t *request,
                                  json_t *reply, dfs_error_t *err);

/* Runs HANDLER in this process, and fills HOST.nodes for it. */
int exchange_dispatch (const char *handler, exchange_host_t host, json_t *request,
                       json_t *reply, dfs_error_t *err);
/* Describes the hidden command, which the help and the completions omit. */
extern const tool_info_t exchange_info;

#endif
