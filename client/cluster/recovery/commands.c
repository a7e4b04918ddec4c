/* SPDX-License-Identifier: MPL-2.0 */
/* The commands that recover from a disaster, with their help text. */
#include "client/cluster/verbs.h"

const tool_verb_t recovery_verbs[] = {
    {.name = "resurrect",
     .args = "DIR",
     .help = "recover the cluster after all brokers have lost their data",
     .options = resurrect_options,
     .run = verb_resurrect,
     .description =
         "Recover the metadata from the newest of the backups that the workers keep. "
         "Without --go, only show the time of that backup and its number of files.\n\n"
         "With --go, restore the first broker from the backup, start all nodes and add "
         "the other brokers. Changes made after the backup are lost. The command needs "
         "cluster.cfg and the keys, and refuses to run if any broker still has "
         "metadata. If it is interrupted, run it again to resume.\n\n"
         "An encrypted backup needs the master key on the first broker's host, or "
         "--recovery-key.",
     .examples = "dfs-cluster resurrect /srv/dfs\n"
                 "dfs-cluster resurrect --go /srv/dfs\n"},
    {.name = "rescue",
     .args = "DIR",
     .help = "replace the lost key of the user admin",
     .options = rescue_options,
     .run = verb_rescue,
     .description =
         "Create a new key for the user admin, and revoke the previous keys of that "
         "user. Use this command if the keys of all administrators are lost. Run it on "
         "the host of the leader broker, with write access to the keys directory.",
     .examples = "dfs-cluster rescue /srv/dfs\n"},
    {0},
};
