/* SPDX-License-Identifier: MPL-2.0 */
/* The commands that add, replace and remove nodes, with their help text. */
#include "client/cluster/verbs.h"

static const tool_verb_t host_commands[] = {
    {.name = "add",
     .args = "DIR HOST…",
     .help = "add hosts to a running cluster",
     .options = host_add_options,
     .run = verb_host_add,
     .description = "Start a worker on each HOST, and a broker while the cluster has "
                    "fewer than three. A cluster on 127.0.0.1 needs --this-host, which "
                    "restarts its nodes once.",
     .details = "--this-host restarts the nodes under systemd if the machine has it.",
     .examples = "dfs-cluster host add ~/office store4\n"
                 "dfs-cluster host add --this-host store1 ~/office store2 store3\n"},
    {.name = "replace",
     .args = "DIR OLD [NEW]",
     .help = "move all nodes of a dead or working host to a new machine",
     .options = host_replace_options,
     .run = verb_host_replace,
     .description =
         "Without NEW, the new machine has the name OLD. The nodes of a dead host get "
         "new keys, so that the cluster refuses the old machine. If OLD still works, "
         "new nodes join on NEW first, and OLD is then drained and removed.",
     .examples = "dfs-cluster host replace ~/office store3\n"
                 "dfs-cluster host replace ~/office store3 store4\n"},
    {.name = "remove",
     .args = "DIR HOST",
     .help = "drain a host and remove all of its nodes",
     .options = host_remove_options,
     .run = verb_host_remove,
     .description =
         "Wait until the replicas on HOST exist elsewhere. Then stop and disable its "
         "nodes, and delete their keys and their entries in cluster.cfg. The host may "
         "be dead. Its data directories are not deleted.",
     .examples = "dfs-cluster host remove ~/office store4\n"},
    {0},
};

static const tool_topic_t host_topics[] = {
    {"Subcommands", NULL, host_commands},
    {0},
};

static const tool_verb_t worker_commands[] = {
    {.name = "add",
     .args = "DIR NAME",
     .help = "add a worker to a running or stopped cluster",
     .options = add_options,
     .run = verb_worker_add,
     .description =
         "Add the worker NAME to cluster.cfg, and create its key and data directory. "
         "The command deploys the new configuration to all hosts. If a broker is "
         "running, the command also starts the worker.",
     .details =
         "The rest of cluster.cfg, including its comments, is preserved. A cluster "
         "with several hosts requires --host. In --data, separate the directories of "
         "several disks with commas. If the locations of the other workers have "
         "further levels, such as racks, give --location in the same form.\n\n"
         "--bucket needs --bucket-credentials. The bucket options set the keys with "
         "the same names in cluster.cfg(5). A relative path starts in the cluster "
         "directory. The command copies the files to the host of the worker only if "
         "they are in the keys directory.",
     .examples = "dfs-cluster worker add /srv/dfs w4\n"
                 "dfs-cluster worker add --host s4 --location rack2/s4 /srv/dfs w5\n"},
    {.name = "remove",
     .args = "DIR NAME",
     .help = "remove a drained worker from the cluster",
     .options = remove_options,
     .run = verb_worker_remove,
     .description = "Remove the worker NAME from the cluster, stop its process, and "
                    "delete its key and its entry in cluster.cfg. Its data directories "
                    "are not deleted. Drain the worker first with 'dfs-client admin "
                    "worker drain', and wait until the drain has finished.",
     .details =
         "If a worker with the same name is added later, the cluster treats it as a "
         "new worker.",
     .examples = "dfs-cluster worker remove /srv/dfs w2\n"},
    {0},
};

static const tool_topic_t worker_topics[] = {
    {"Subcommands", NULL, worker_commands},
    {0},
};

static const tool_verb_t broker_commands[] = {
    {.name = "add",
     .args = "DIR NAME",
     .help = "add a broker to a running cluster",
     .options = add_broker_options,
     .run = verb_broker_add,
     .description = "Add the broker NAME to cluster.cfg, deploy the file, start the "
                    "broker, and give it a vote when it has all metadata. No other "
                    "node is restarted. Add brokers until there are three or five. "
                    "Repeat the command to continue after an interruption.",
     .details =
         "The cluster must have a quorum, and can have at most 15 brokers. A cluster "
         "with several hosts requires --host. The default port is that of the first "
         "broker, raised in steps of 100 while a node of the host uses it.",
     .examples = "dfs-cluster broker add --host s2 /srv/dfs b2\n"},
    {.name = "remove",
     .args = "DIR NAME",
     .help = "remove a broker from a running cluster",
     .options = remove_broker_options,
     .run = verb_broker_remove,
     .description =
         "Take the vote of the broker NAME away, stop it, and delete its key and its "
         "entry in cluster.cfg. The broker may be dead. Its data directory is not "
         "deleted. Repeat the command to continue after an interruption.",
     .details = "The command refuses if the quorum needs the broker.",
     .examples = "dfs-cluster broker remove /srv/dfs b1\n"},
    {0},
};

static const tool_topic_t broker_topics[] = {
    {"Subcommands", NULL, broker_commands},
    {0},
};

static const tool_verb_t disk_commands[] = {
    {.name = "remove",
     .args = "DIR NODE PATH",
     .help = "drain a disk, and remove it from its worker",
     .options = disk_remove_options,
     .run = verb_disk_remove,
     .description =
         "Move all replicas from the data directory PATH of the worker NODE to its "
         "other disks, and delete PATH from cluster.cfg. Without --apply, the command "
         "only shows its plan. Repeat it to continue after an interruption.",
     .details = "The worker restarts twice. The directory is not deleted.",
     .examples = "dfs-cluster disk remove --apply /srv/dfs w2 /mnt/disk2/w2\n"},
    {0},
};

static const tool_topic_t disk_topics[] = {
    {"Subcommands", NULL, disk_commands},
    {0},
};

const tool_verb_t maintenance_verbs[] = {
    {.name = "host",
     .args = TOOL_SUBCOMMAND,
     .help = "add, replace or remove a host with all of its nodes",
     .description = "Change the hosts of a running cluster. Each subcommand first "
                    "checks its preconditions and prints its plan. Repeat it to "
                    "continue after an interruption.",
     .details = "The subcommands need a quorum.",
     .examples = "dfs-cluster host add ~/office store4\n",
     .subcommands = host_topics},
    {.name = "worker",
     .args = TOOL_SUBCOMMAND,
     .help = "add or remove a worker",
     .description = "Add or remove a single worker.",
     .examples = "dfs-cluster worker add /srv/dfs w4\n",
     .subcommands = worker_topics},
    {.name = "broker",
     .args = TOOL_SUBCOMMAND,
     .help = "add or remove a broker",
     .description = "Add or remove a single broker.",
     .examples = "dfs-cluster broker add --host s2 /srv/dfs b2\n",
     .subcommands = broker_topics},
    {.name = "disk",
     .args = TOOL_SUBCOMMAND,
     .help = "remove a disk from a worker",
     .description = "Remove a single disk. To add one, edit 'data', and run 'apply'.",
     .examples = "dfs-cluster disk remove /srv/dfs w2 /mnt/disk2/w2\n",
     .subcommands = disk_topics},
    {.name = "replace",
     .args = "DIR NODE",
     .help = "put a node back into service with new disks or a new host",
     .options = replace_options,
     .run = verb_replace,
     .description =
         "Run this command after you have mounted an empty file system in "
         "place of a failed disk of the worker or broker NODE. It shows the "
         "state of each data directory and a plan. With --apply, it labels the "
         "new disks and starts the node.",
     .details =
         "The command never deletes data. A broker gets its vote back, and a worker "
         "that --host moves gets a new key.",
     .examples = "dfs-cluster replace /srv/dfs w2\n"
                 "dfs-cluster replace --apply --host s4 /srv/dfs w3\n"},
    {.name = "label",
     .args = "DIR [NODE…]",
     .help = "create data directories and write their disk labels",
     .options = mark_options,
     .run = verb_mark,
     .description =
         "Create the data directories of each NODE (default: all nodes) and write a "
         "disk label, the file dfs-mark, to each. A node does not use a directory "
         "without a label, so an unmounted disk is never mistaken for an empty one.\n\n"
         "The command refuses a directory that has lost its label. Mount the disk, or "
         "use --new if you replaced it. A broker with a new disk does not vote until "
         "you run 'dfs-client admin broker replace'.",
     .examples = "# Label the empty disk that replaced a failed disk of w2.\n"
                 "dfs-cluster label --new /srv/dfs w2\n"},
    {0},
};
