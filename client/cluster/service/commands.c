/* SPDX-License-Identifier: MPL-2.0 */
/* The commands that configure a cluster, with their help text. */
#include "client/cluster/service/commands.h"

#include "client/cluster/service/address.h"
#include "client/cluster/service/apply.h"
#include "client/cluster/verbs.h"

static const tool_option_t apply_options[] = {
    {0, "dry-run", NULL, APPLY_DRY_RUN_HELP, TOOL_FLAG (apply_plan_t, dry_run)},
    {0, "now", NULL,
     "restart the affected nodes together, without waiting for a healthy cluster",
     TOOL_FLAG (apply_plan_t, now)},
    {0, "skip-checks", NULL,
     "skip the checks of the hosts, and leave out hosts that are unreachable",
     TOOL_FLAG (apply_plan_t, unchecked)},
    {0, "force", NULL,
     "replace newer files too, except for a master key that is not retired",
     TOOL_FLAG (apply_plan_t, force)},
    {0, "wait", "TIME",
     "wait at most this long for each restart and for a healthy cluster (default: "
     "10m)",
     TOOL_TIMEOUT (apply_plan_t, wait_ms, NODE_WAIT_MAX_MS)},
    {0},
};

static const tool_verb_t gateway_verbs[] = {
    {.name = "add",
     .args = "DIR [NAME]",
     .help = "add a gateway, or change its settings",
     .options = gateway_add_options,
     .run = verb_gateway_add,
     .description =
         "Add a gateway for S3 and the web interface to a running cluster. The command "
         "creates the gateway's user, copies the certificate to the keys directory, "
         "edits cluster.cfg and deploys it. If the gateway NAME exists, or if the host "
         "has a gateway and NAME is omitted, the command updates that gateway.",
     .details =
         "The command starts or restarts no other node, and skips other hosts "
         "that are down. If only the certificate changes, it works like 'gateway "
         "renew', but it starts the gateway, and only warns about a missing name.",
     .examples = "dfs-cluster gateway add --host s1 --certificate s1.pem --key s1.key "
                 "~/office\n"},
    {.name = "renew",
     .args = "DIR [NAME]",
     .help = "test a new certificate, and give it to one gateway",
     .options = gateway_renew_options,
     .run = verb_gateway_renew,
     .description =
         "Replace the certificate and key of the gateway NAME (default: the only "
         "gateway, or that of this machine) without a restart. The command contacts no "
         "other host, and changes nothing else. On the gateway's host, root can run it "
         "with the service directory as DIR.",
     .details = "The old files stay unless a TLS handshake with the new ones succeeds, "
                "and the certificate is valid now for the names that clients use.",
     .examples =
         "dfs-cluster gateway renew --certificate s1.pem --key s1.key ~/office\n"},
    {.name = "remove",
     .args = "DIR NAME",
     .help = "stop a gateway and remove it from cluster.cfg",
     .options = gateway_remove_options,
     .run = verb_gateway_remove,
     .description = "Remove the gateway NAME from cluster.cfg, and apply the change. "
                    "Its user and its certificate are kept.",
     .examples = "dfs-cluster gateway remove ~/office g1\n"},
    {0},
};

static const tool_topic_t gateway_topics[] = {{"Subcommands", NULL, gateway_verbs},
                                              {0}};

const tool_verb_t configure_verbs[] = {
    {.name = "apply",
     .args = "DIR",
     .help = "bring all hosts and nodes to the state in cluster.cfg",
     .options = apply_options,
     .run = verb_apply,
     .description = "Check the hosts, show the changed settings, and copy cluster.cfg "
                    "and the keys. Then start the stopped nodes, and reload or restart "
                    "the nodes that the changes affect. Brokers and workers restart "
                    "one at a time, and only while the cluster is healthy. Repeat the "
                    "command to continue after an interruption.",
     .details =
         "The nodes restart together if no quorum responds with the new settings. A "
         "broker with a new address needs only a running majority of other brokers. "
         "If --skip-checks leaves out a host, the exit status is 1.",
     .examples = "dfs-cluster apply --dry-run ~/office\n"
                 "dfs-cluster apply ~/office\n"},
    {.name = "check",
     .args = "DIR [NODE…]",
     .help = "check ssh, versions, names, ports, clocks and disks",
     .options = here_options,
     .run = verb_check,
     .description = "Check that the host of each NODE (default: all nodes) can run it, "
                    "and can reach the other hosts. The command changes nothing.",
     .details =
         "A host needs ssh, sudo if it uses systemd, this version of dfs, and a clock "
         "within 10 seconds of the local one. It must resolve the other hosts and "
         "reach their ports, and the ports of its stopped nodes must be free.\n\n"
         "A new data directory must be empty and writable, with 64 MiB of free space. "
         "Its disk must be mounted. A worker must keep each directory that has "
         "replicas.",
     .examples = "dfs-cluster check ~/office\n"},
    {.name = "reload",
     .args = "DIR [NODE…]",
     .help = "make nodes read the files on their hosts again",
     .options = here_options,
     .run = verb_reload,
     .description = "Make each NODE (default: all nodes) read the configuration, keys "
                    "and certificate on its host again. The command copies no files.",
     .details = "The command waits until each node has accepted the files. A node also "
                "reopens its log. SIGHUP has the same effect on a node.",
     .examples = "dfs-cluster reload ~/office g1\n"},
    {.name = "gateway",
     .args = TOOL_SUBCOMMAND,
     .help = "manage the gateways for S3 and the web interface",
     .description =
         "Manage the gateways, which serve the S3 API, the web interface and metrics.",
     .examples = "dfs-cluster gateway add --certificate s1.pem --key s1.key ~/office\n",
     .subcommands = gateway_topics},
    {.name = "address",
     .args = TOOL_SUBCOMMAND,
     .help = "set or remove the public address of the gateways",
     .description = "Manage the IP address that keepalived moves between the gateways.",
     .examples = "dfs-cluster address set ~/office 192.0.2.10\n",
     .subcommands = address_topics},
    {0},
};
