/* SPDX-License-Identifier: MPL-2.0 */
/* The commands that add, replace and remove nodes, with their help text. */
#include "client/cluster/verbs.h"

const tool_verb_t maintenance_verbs[] = {
    {.name = "add-worker",
     .args = "DIR NAME",
     .help = "add a worker to a running or stopped cluster",
     .options = add_options,
     .run = verb_add_worker,
     .description =
         "Add the worker NAME to cluster.cfg, and create its key and data directory. "
         "The command deploys the new configuration to the hosts of the worker and of "
         "the brokers. If a broker is running, the command also starts the worker.",
     .examples = "dfs-cluster add-worker /srv/dfs w4\n"
                 "dfs-cluster add-worker --host s4 --location rack2/s4 /srv/dfs w5\n"},
    {.name = "remove-worker",
     .args = "DIR NAME",
     .help = "remove a drained worker from the cluster",
     .options = remove_options,
     .run = verb_remove_worker,
     .description = "Remove the worker NAME from the cluster, stop its process, and "
                    "delete its key and its entry in cluster.cfg. Its data directories "
                    "are not deleted. Drain the worker first with 'dfs-client admin "
                    "drain', and wait until the drain has finished.",
     .examples = "dfs-cluster remove-worker /srv/dfs w2\n"},
    {.name = "add-broker",
     .args = "DIR NAME",
     .help = "add a broker to a running cluster",
     .options = add_broker_options,
     .run = verb_add_broker,
     .description = "Add the broker NAME to cluster.cfg, deploy the file, start the "
                    "broker, and give it a vote when it has all metadata. No other "
                    "node is restarted. Add brokers until there are three or five. "
                    "Repeat the command to continue after an interruption.",
     .examples = "dfs-cluster add-broker --host s2 /srv/dfs b2\n"},
    {.name = "remove-broker",
     .args = "DIR NAME",
     .help = "remove a broker from a running cluster",
     .options = remove_broker_options,
     .run = verb_remove_broker,
     .description =
         "Take the vote of the broker NAME away, stop it, and delete its key and its "
         "entry in cluster.cfg. The broker may be dead. Its data directory is not "
         "deleted. Repeat the command to continue after an interruption.",
     .examples = "dfs-cluster remove-broker /srv/dfs b1\n"},
    {.name = "replace",
     .args = "DIR NODE",
     .help = "put a node back into service with new disks or a new host",
     .options = replace_options,
     .run = verb_replace,
     .description = "Run this command after you have mounted an empty file system in "
                    "place of a failed disk of the worker or broker NODE. It shows the "
                    "state of each data directory and a plan. With --go, it labels the "
                    "new disks and starts the node.",
     .examples = "dfs-cluster replace /srv/dfs w2\n"
                 "dfs-cluster replace --go --host s4 /srv/dfs w3\n"},
    {.name = "mark",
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
         "you run 'dfs-client admin brokers replace'.",
     .examples = "# Label the empty disk that replaced a failed disk of w2.\n"
                 "dfs-cluster mark --new /srv/dfs w2\n"},
    {0},
};
