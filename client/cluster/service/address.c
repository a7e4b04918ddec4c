/* SPDX-License-Identifier: MPL-2.0 */
/* Both commands edit cluster.cfg, and then apply it. */
#include "client/cluster/service/address.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/config_edit.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/process.h"
#include "client/cluster/remote.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/apply.h"
#include "client/cluster/service/commands.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/service/tls_files.h"
#include "common/config/zpl.h"
#include "common/memory.h"
#include "common/net/interface.h"
#include "common/net/tcp_probe.h"
#include "msgs/config/public_url.h"

/* keepalived takes the address after three seconds without an advertisement. */
enum { HOST_MS = 60000, PROBE_MS = 3000, ELECTION_MS = 4000, ROUNDS = 8 };

/* --- on a host --- */

int address_check_host (const cluster_t *cluster, bool systemd, dfs_error_t *err)
{
    if (!cluster->public_address)
        return DFS_OK;
    if (!systemd)
        return fail (err, DFS_ECONFIG,
                     "the public address needs gateways that run under systemd");
    if (access ("/usr/sbin/keepalived", X_OK) < 0 || access ("/usr/bin/curl", X_OK) < 0)
        return fail (
            err, DFS_ECONFIG,
            "the public address needs two programs: run 'apt install keepalived curl'");
    return interface_find (cluster->public_address, &(interface_t){0}, err);
}

/* A machine whose firewall drops the connection still appears in the neighbor table. */
int address_probe_handler (const exchange_host_t *host, json_t *request, json_t *reply,
                           dfs_error_t *err)
{
    const char *address;
    char *neighbor = NULL;
    interface_t interface;
    int port;

    (void)host;
    if (exchange_read (request, err, "{s:s, s:i}", "address", &address, "port", &port) <
            0 ||
        interface_find (address, &interface, err) < 0)
        return err->code;
    if (remote_here (WORDS (SH (manages_address), address), HOST_MS, NULL, NULL) == 0)
        return json_object_set_new (reply, "ours", json_true ());
    remote_here (WORDS ("ip", "neigh", "flush", "to", address), HOST_MS, NULL, NULL);
    tcp_probe (address, (uint16_t)port, PROBE_MS);
    int rc = remote_here (WORDS ("ip", "neigh", "show", "to", address), HOST_MS,
                          &neighbor, err);
    const char *owner = strstr (neighbor, "lladdr ");
    if (interface.has_address || owner)
        rc = fail (err, DFS_EEXIST, "%s is already in use by %.17s", address,
                   owner ? owner + strlen ("lladdr ") : "this host");
    free (neighbor);
    return rc;
}

int address_start_handler (const exchange_host_t *host, json_t *request, json_t *reply,
                           dfs_error_t *err)
{
    const char *name, *address;
    interface_t interface;

    (void)host;
    if (exchange_read (request, err, "{s:[s], s:s}", "nodes", &name, "address",
                       &address) < 0 ||
        cluster_check_name (name, err) < 0 ||
        interface_find (address, &interface, err) < 0)
        return err->code;
    char *unit = memory_printf ("dfs-address@%s", name);
    const int rc =
        remote_here (WORDS ("systemctl", "-q", "is-active", unit), HOST_MS, NULL, NULL);
    if (rc < 0)
        remote_here (WORDS ("systemctl", "start", unit), HOST_MS, NULL, NULL);
    free (unit);
    json_object_set_new (reply, "runs", json_boolean (rc == 0));
    json_object_set_new (reply, "holds", json_boolean (interface.has_address));
    return DFS_OK;
}

/* --- the steps of "apply" --- */

static exchange_t *ask_hosts (const nodes_t *nodes, const char *handler, size_t *n)
{
    const cluster_t *cluster = nodes->cluster;
    exchange_t *all = exchange_plan (nodes, "gateway", n);

    for (size_t i = 0; i < *n; i++)
        json_object_update_new (
            all[i].request, json_pack ("{s:s, s:i}", "address", cluster->public_address,
                                       "port", cluster->gateways->port));
    exchange_run (cluster, handler, all, *n, HOST_MS);
    return all;
}

int address_check_unused (const cluster_t *previous, const nodes_t *nodes)
{
    const char *address = nodes->cluster->public_address;
    size_t n;

    if (!address || (previous && previous->public_address &&
                     strcmp (previous->public_address, address) == 0))
        return 0;
    exchange_t *all = ask_hosts (nodes, "address-probe", &n);
    bool ours = false;
    for (size_t i = 0; i < n; i++)
        ours |= json_is_true (json_object_get (all[i].reply, "ours"));
    const int status = ours ? 0 : exchange_report (all, n);
    exchange_free (all, n);
    return status;
}

/* Hosts that do not hear each other all take the address, so one round proves nothing.
 */
int address_confirm (const nodes_t *nodes)
{
    const char *address = nodes->cluster->public_address, *holder = NULL,
               *stopped = NULL;
    size_t n, holders = 0, good = 0;

    if (!address)
        return 0;
    for (unsigned round = 0; good < 2 && (round < ROUNDS || good); round++) {
        process_pause (round ? ELECTION_MS : 0);
        exchange_t *all = ask_hosts (nodes, "address-start", &n);
        const int status = exchange_report (all, n);

        holders = 0;
        stopped = NULL;
        for (size_t i = 0; i < n; i++)
            if (!json_is_true (json_object_get (all[i].reply, "runs")))
                stopped = all[i].host;
            else if (json_is_true (json_object_get (all[i].reply, "holds"))) {
                holder = all[i].host;
                holders++;
            }
        exchange_free (all, n);
        if (status || n == 0)
            return status;
        good = holders == 1 && !stopped ? good + 1 : 0;
    }
    if (good)
        tool_say ("the public address %s is on %s\n", address, holder);
    else if (holders > 1)
        tool_error (address,
                    "%zu hosts have the address: allow multicast VRRP (IP protocol "
                    "112) between them, or run 'dfs-cluster address remove'",
                    holders);
    else
        tool_error (stopped ? stopped : address,
                    "keepalived %s; \"journalctl -u 'dfs-address@*'\" shows the reason",
                    stopped ? "does not run" : "has not taken the address");
    return good ? 0 : TOOL_EXIT_FAILED;
}

/* --- the commands --- */

typedef struct address_args {
    const char *name;
    bool dry_run;
} address_args_t;

/* Takes TEXT, like config_edit. A VALUE of NULL deletes the key. */
static char *set_key (char *text, const char *key, const char *value, dfs_error_t *err)
{
    char *line = value ? memory_printf ("    %s = %s\n", key, value) : NULL;

    text = config_edit (text, (const char *[]){"cluster", key, NULL}, line ? line : "",
                        err);
    free (line);
    return text;
}

/* Without a NAME, a URL is kept unless it names the old address. */
static char *edit_config (const cluster_t *cluster, const char *address,
                          const char *name, dfs_error_t *err)
{
    static const char *const keys[] = {"s3-url", "web-url"};
    const char *const old[] = {cluster->s3_url, cluster->web_url};
    char *text =
        set_key (zpl_text (cluster->path, err), "public-address", address, err);

    for (enum gateway_endpoint i = 0; i < GATEWAY_ENDPOINTS; i++) {
        url_parts_t parts;
        char *url = NULL;

        if (address && !name && old[i] && public_url_parse (old[i], &parts) &&
            (!cluster->public_address ||
             strcasecmp (parts.host, cluster->public_address) != 0))
            continue;
        if (address) {
            cluster_node_t shared = cluster->gateways[0];
            shared.host = (char *)(uintptr_t)(name ? name : address);
            url = public_url_of_node (cluster, &shared, i, NULL);
        }
        if (address || cluster->public_address)
            text = set_key (text, keys[i], url, err);
        free (url);
    }
    return text;
}

static int change_address (const cluster_t *cluster, const char *address,
                           const address_args_t *args)
{
    dfs_error_t err = {0};
    char *text = edit_config (cluster, address, args->name, &err);
    cluster_t *draft = text ? seed_try (cluster->path, text, NULL, &err) : NULL;
    nodes_t *nodes = draft ? nodes_of (draft) : NULL;

    for (size_t i = 0; nodes && i < nodes->n; i++) {
        nodes->all[i].chosen = strcmp (nodes->all[i].role, "gateway") == 0;
        tls_files_warn (draft, nodes->all[i].config, NULL);
    }
    int status = nodes ? preflight_hosts (nodes, 0) : tool_fail (NULL, &err);
    if (nodes && status == 0)
        status = address_check_unused (cluster, nodes);
    if (status == 0 && args->dry_run)
        difference_print (cluster, draft);
    else if (status == 0)
        status = seed_commit (cluster->path, text, true, &err) < 0
                     ? tool_fail (NULL, &err)
                     : apply_cluster (cluster->path,
                                      &(apply_plan_t){.unchecked = true, .only = "*"});
    if (draft && status == 0 && address && !args->dry_run)
        tool_say ("S3 endpoint: %s\nweb interface: %s\n", draft->s3_url,
                  draft->web_url);
    nodes_destroy (&nodes);
    free (text);
    return status;
}

static int verb_address (tool_call_t *call)
{
    const address_args_t *args = TOOL_ARGS (call, address_args_t);
    const char *address = call->n > 1 ? call->operands[1] : NULL;

    if (address && (!*address || strpbrk (address, " \t\r\n#'\"")))
        tool_usage ("ADDRESS must be an IP address, such as 192.0.2.10");
    if (args->name && strpbrk (args->name, "\r\n#:/"))
        tool_usage ("--name must be a host name, such as files.example.org");
    change_t change = {.dir = call->operands[0]};
    int status = change_begin (&change, address ? "address set" : "address remove");
    if (status == 0 && address && change.cluster->n_gateways == 0) {
        tool_error (NULL, "the cluster has no gateway: run 'dfs-cluster gateway add'");
        status = dfs_error_status (DFS_ECONFIG);
    }
    if (status == 0)
        status = change_address (change.cluster, address, args);
    change_end (&change);
    return status;
}

static const tool_option_t set_options[] = {
    {0, "name", "NAME",
     "use the host name NAME in links (default: the current name, or ADDRESS)",
     TOOL_TEXT (address_args_t, name)},
    {0, "dry-run", NULL, APPLY_DRY_RUN_HELP, TOOL_FLAG (address_args_t, dry_run)},
    {0},
};

static const tool_verb_t address_verbs[] = {
    {.name = "set",
     .args = "DIR ADDRESS",
     .help = "give the gateways one IP address that moves to a working host",
     .options = set_options,
     .run = verb_address,
     .description = "Set 'public-address', 'web-url' and 's3-url' in cluster.cfg, and "
                    "apply the change. ADDRESS must be unused, and in the network of "
                    "all gateways. Their hosts need systemd, keepalived and curl.",
     .examples =
         "dfs-cluster address set --name files.example.org ~/office 192.0.2.10\n"},
    {.name = "remove",
     .args = "DIR",
     .help = "release the public address",
     .options = set_options + 1,
     .run = verb_address,
     .description = "Delete 'public-address' together with the two URLs from "
                    "cluster.cfg, and apply the change.",
     .examples = "dfs-cluster address remove ~/office\n"},
    {0},
};

const tool_topic_t address_topics[] = {{"Subcommands", NULL, address_verbs}, {0}};
