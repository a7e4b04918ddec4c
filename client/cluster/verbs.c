/* SPDX-License-Identifier: MPL-2.0 */
/* The dfs-cluster commands, grouped by topic, with their help text. */
#include "client/cluster/service/commands.h"
#include "client/cluster/verbs.h"
#include "client/cluster/shutdown/destroy.h"
#include "client/cluster/shutdown/shutdown.h"

static const tool_verb_t setup_verbs[] = {
    {.name = "init",
     .args = "DIR",
     .help = "create the configuration, keys and data directories",
     .options = init_options,
     .run = verb_init,
     .description =
         "Create a cluster in DIR: write cluster.cfg, generate keys for the nodes and "
         "for the user admin, and create and label the data directories of the nodes "
         "on this host. The command fails if DIR already has a cluster.cfg.\n\n"
         "Run 'dfs-cluster apply' next, which deploys and starts the nodes.",
     .details =
         "For nodes on a network, the command prints the firewall rule. Every host "
         "uses the same ports, and each broker takes five. The workers follow at the "
         "next multiple of ten, normally 9010. On a network, each worker also gets "
         "1,000 stream ports, normally from 20000. A gateway takes two ports, "
         "normally 9080 for S3 and 9081 for the web interface. With '--base-port 0', "
         "each node writes its ports to its ready file. That value cannot be combined "
         "with --brokers-on or --workers-on.\n\n"
         "Three brokers tolerate the failure of one, and five tolerate two. With "
         "fewer than three hosts, --hosts puts a broker only on the first. Each "
         "worker on a network gets the location HOST/NAME, so that the replicas of a "
         "chunk go to different hosts where possible. The replica count cannot exceed "
         "the number of workers.\n\n"
         "With --hosts, the cluster keeps 30 daily snapshots, so deleted data frees "
         "its "
         "space only after 30 days. Change policy/daily-snapshots in cluster.cfg "
         "before "
         "the first start, or use 'dfs-client admin policy set default --keep' "
         "later.\n\n"
         "--master-key keeps a master key that its source already has. The recovery "
         "key is stored nowhere, and is printed even with --quiet. --encrypt does the "
         "same, and also gives the root directory a managed key.\n\n"
         "A cluster on this machine alone has no service directory by default, unless "
         "--hosts names the machine or DIR is /var/lib/dfs.",
     .examples = "# One broker, three workers and a gateway on this machine.\n"
                 "dfs-cluster init /srv/dfs --gateways 1\n"
                 "# A broker and a worker on each of three hosts.\n"
                 "dfs-cluster init ~/office --hosts s1,s2,s3\n"},
    {.name = "serve",
     .args = "DIR",
     .help = "run an S3 server on this machine, in the foreground",
     .options = serve_options,
     .run = verb_serve,
     .description =
         "Run the cluster in DIR until SIGTERM or SIGINT. The first run creates it, "
         "with one broker, one worker and one gateway. It keeps one replica of the "
         "data. Each run prints the S3 endpoint, and a login link for the web "
         "interface.\n\n"
         "The environment variables DFS_ACCESS_KEY_ID and DFS_SECRET_ACCESS_KEY set "
         "the access key named 'serve', which may manage all buckets. New values "
         "replace that key at the next start.",
     .details = "The first run stores the options in DIR/cluster.cfg, and sets "
                "'s3-public = yes', 's3-public-acls = no' and 's3-cors-origins = *'. "
                "To change a setting, edit that file and run the "
                "command again. The logs are in DIR/logs.\n\n"
                "If a node exits, the command stops the others and fails, so that a "
                "service manager can restart it. To grow the cluster, end the command, "
                "and run 'dfs-cluster start' and 'dfs-cluster host add'.",
     .examples = "dfs-cluster serve --plain --port 9000 /srv/s3\n"},
    {.name = "deploy",
     .args = "DIR [HOST…]",
     .help = "copy the configuration and keys to the hosts over ssh",
     .options = deploy_options,
     .run = verb_deploy,
     .description = "Copy cluster.cfg, the public keys and each host's own secret keys "
                    "to DIR on every HOST (default: all hosts). Each host then creates "
                    "and labels its new data directories. Unlike 'apply', this command "
                    "starts, reloads and restarts no node. It changes "
                    "nothing if a host has newer keys or nodes.\n\n"
                    "Each host needs ssh access without a password prompt. It also "
                    "needs the dfs programs, unless you copy them with --prefix.",
     .details =
         "The host of a broker also receives the key that signs grants and the master "
         "key file. The host of a mirroring daemon receives the directory 'clusters'. "
         "Certificates and bucket credentials in the keys directory go to the hosts "
         "that use them. The keys of vaults are never copied. The keys directory must "
         "be inside DIR.\n\n"
         "The exit status is 4 if a host has a newer key, or a node or a known "
         "cluster that DIR lacks. The command also refuses a host that has another "
         "cluster in DIR. It removes a master key from a host only if the running "
         "cluster has retired that key. Each host keeps the replaced configuration as "
         "'cluster.cfg.previous'.",
     .examples = "dfs-cluster deploy /srv/dfs\n"
                 "dfs-cluster deploy --prefix /opt/dfs /srv/dfs s2 s3\n"},
    {.name = "export",
     .args = "DIR DEST NODE…",
     .help = "copy the configuration and some nodes' keys to a directory",
     .run = verb_export,
     .description = "Copy cluster.cfg, the public keys and only the secret keys that "
                    "each NODE needs to the local directory DEST. Use DEST as the "
                    "configuration of a container or a sandbox. The command fails if "
                    "DEST contains other secret keys.",
     .details =
         "It also fails if DEST contains another cluster, or a master key that would "
         "be lost and is not retired.",
     .examples = "dfs-cluster export /srv/dfs /srv/dfs-workers w1 w2 w3\n"},
    {.name = "destroy",
     .args = "DIR",
     .help = "delete the cluster and all of its data from its hosts",
     .options = destroy_options,
     .run = verb_destroy,
     .description =
         "Print the data, units, configuration and keys that each host would lose. "
         "With --confirm, stop the nodes and delete all of that permanently. DIR keeps "
         "its configuration and keys, and gets the log 'destroy.log'. Repeat the "
         "command to continue after an interruption.",
     .details =
         "A data directory must have this cluster's disk label, and files of other "
         "programs in it are kept. The objects in a worker's S3 bucket are kept too. "
         "If --force leaves out a host or a disk, the exit status is 1.",
     .examples = "dfs-cluster destroy ~/office\n"
                 "dfs-cluster destroy --confirm office ~/office\n"},
    {.name = "env",
     .args = "DIR",
     .help = "print the shell command that selects this cluster",
     .run = verb_env,
     .description = "Print a shell command that sets DFS_CONFIG, so that dfs-client "
                    "and the other programs use the cluster in DIR.",
     .examples = "eval \"$(dfs-cluster env /srv/dfs)\"\n"},
    {0},
};

static const tool_verb_t process_verbs[] = {
    {.name = "start",
     .args = "DIR [NODE…]",
     .help = "start nodes and wait until they are ready",
     .options = start_options,
     .run = verb_start,
     .description =
         "Start each NODE (default: all nodes that are not running) in the background. "
         "Under systemd, also enable its unit, so that it starts at boot. "
         "Wait until the nodes are serving and the brokers report the workers as up. "
         "The command fails if a named node is already running, or if all nodes are.",
     .details =
         "After the time of --wait, the command fails and prints the last log message "
         "of each node that is not ready. It exits with status 5 if the secret key of "
         "a worker does not match its public key, or if the brokers reject the key.",
     .examples = "dfs-cluster start /srv/dfs\n"
                 "dfs-cluster start /srv/dfs w2\n"},
    {.name = "stop",
     .args = "DIR [NODE…]",
     .help = "stop nodes",
     .options = start_options,
     .run = verb_stop,
     .description = "Send SIGTERM to each NODE (default: all nodes) and wait until it "
                    "exits. If a node does not exit in time, the command sends SIGKILL "
                    "and exits with status 1.",
     .details =
         "A node that was suspended with SIGSTOP is resumed so that it can exit.",
     .examples = "dfs-cluster stop /srv/dfs\n"
                 "dfs-cluster stop /srv/dfs w2\n"},
    {.name = "shutdown",
     .args = "DIR",
     .help = "stop the whole cluster, beginning with the mounts",
     .options = shutdown_options,
     .run = verb_shutdown,
     .description =
         "Stop the permanent mounts on the cluster's hosts, and the services that "
         "require "
         "them. Have all other mounts commit their buffered writes, and then stop all "
         "nodes. If a host is unreachable or a mount may still hold writes, the "
         "command "
         "names it, continues, and exits with status 1.\n\n"
         "Everything returns at the next boot, or with 'dfs-cluster start'.",
     .details =
         "--poweroff applies only to hosts whose nodes run under systemd. "
         "'dfs-shutdown.service' runs --flush-only before a host stops its nodes at a "
         "reboot or power-off.",
     .examples = "dfs-cluster shutdown --dry-run ~/office\n"
                 "dfs-cluster shutdown --poweroff ~/office\n"},
    {.name = "restart",
     .args = "DIR [NODE…]",
     .help = "restart nodes, together or one at a time",
     .options = restart_options,
     .run = verb_restart,
     .description = "Stop each NODE (default: all nodes) and start it again. With "
                    "--rolling, restart one node at a time, beginning with the "
                    "workers, and continue only when the cluster is healthy.",
     .details =
         "--wait applies to stopping and to starting. --rolling restarts the workers, "
         "and then the brokers, the gateways and the mirroring daemons. It first "
         "checks the hosts, and starts a node that an interrupted run has left "
         "stopped.",
     .examples = "dfs-cluster restart /srv/dfs g1\n"
                 "dfs-cluster restart --rolling /srv/dfs\n"},
    {.name = "upgrade",
     .args = "DIR",
     .help = "restart the nodes one at a time with this version of dfs",
     .options = upgrade_options,
     .run = verb_upgrade,
     .description =
         "Perform a rolling upgrade to the version of this program. Install that "
         "version on every host first. The command restarts the outdated workers, then "
         "the outdated brokers with the leader last, then all gateways and links. "
         "After each node, it waits until the cluster is healthy.\n\n"
         "The command stops at the first failure. Run it again to resume.",
     .details =
         "The command first checks that every host has this version, and it checks "
         "the version of each node after its restart. After a failure, it reports how "
         "many nodes remain. The cluster keeps working with mixed versions, and all "
         "nodes must run again before you resume. The format level does not change "
         "until you run 'dfs-client admin upgrade'.",
     .examples = "dfs-cluster upgrade /srv/dfs\n"},
    {.name = "kill",
     .args = "DIR NODE [SIGNAL]",
     .help = "send a signal to a node (default: KILL)",
     .options = here_options,
     .run = verb_kill,
     .description =
         "Send SIGNAL, given by name or number, to the process of NODE. The default is "
         "KILL, which simulates a crash. To reload a node, use 'dfs-cluster reload'.",
     .details =
         "dfs-cluster signals a process only after checking in /proc that it is the "
         "intended node, so a reused process ID does no harm.",
     .examples = "dfs-cluster kill /srv/dfs w2\n"},
    {0},
};

static const tool_verb_t monitor_verbs[] = {
    {.name = "status",
     .args = "DIR",
     .help = "show the state of each node and the health of the cluster",
     .options = here_options,
     .json = true,
     .run = verb_cluster_status,
     .checks_operands = true,
     .description =
         "Show the process of each node, followed by the output of 'dfs-client "
         "status'. The command exits with status 6 if no broker responds.\n\n"
         "The state of a node is running, starting, stopped, refused (the brokers "
         "reject its key) or silent (its host is unreachable).",
     .details =
         "The command also reports each host whose copy of the configuration differs, "
         "and each node that needs a reload or a restart.",
     .examples = "dfs-cluster status /srv/dfs\n"},
    {.name = "logs",
     .args = "DIR [NODE…]",
     .help = "show the logs of the nodes",
     .options = log_options,
     .run = verb_logs,
     .description =
         "Print the log of each NODE (default: all nodes), merged by time across all "
         "hosts. The command reads the system journal for nodes that systemd runs, "
         "and otherwise the files in DIR/logs.",
     .examples = "dfs-cluster logs -n 50 /srv/dfs\n"
                 "dfs-cluster logs -f /srv/dfs b1 w1\n"},
    {0},
};

static const tool_topic_t topics[] = {
    {"Create and deploy", NULL, setup_verbs},
    {"Configure", NULL, configure_verbs},
    {"Start and stop", NULL, process_verbs},
    {"Monitor", NULL, monitor_verbs},
    {"Maintain", NULL, maintenance_verbs},
    {"Recover", NULL, recovery_verbs},
    {0},
};

const tool_info_t cluster_info = {
    .name = "dfs-cluster",
    .summary = "Create, start, stop and monitor a dfs cluster. Every command takes "
               "DIR, the directory that holds cluster.cfg. Nodes on other hosts are "
               "managed over ssh, and through systemd where a host has it.",
    .topics = topics,
};
