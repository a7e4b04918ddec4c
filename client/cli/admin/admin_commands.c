/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the admin subcommands for nodes, space, encryption and metadata, with their
 * help text. */
#include "client/cli/admin/admin_commands.h"

#include "client/cli/directory/directory.h"
#include "client/cli/settings/settings.h"
#include "client/cli/verbs.h"

/* --- workers and brokers --- */

static const tool_option_t preview_options[] = {
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (tool_preview_t, dry_run)},
    {0},
};

static const tool_option_t upgrade_options[] = {
    {0, "dry-run", NULL, "show the versions, and do not raise the format level",
     TOOL_FLAG (tool_preview_t, dry_run)},
    {0},
};

static const tool_verb_t node_commands[] = {
    {.name = "worker",
     .args = TOOL_SUBCOMMAND,
     .help = "drain, remove or scrub workers",
     .description = "Manage the workers. 'dfs-client status' lists them.",
     .examples = "dfs-client admin worker drain w3\n"},
    {.name = "worker drain",
     .args = "WORKER",
     .help = "move all replicas off a worker",
     .run = admin_worker_drain,
     .description =
         "Move all replicas from WORKER to other workers. WORKER keeps serving reads "
         "in the meantime. The command returns immediately; 'dfs-client status' shows "
         "the progress, and reports when the worker can be removed.",
     .examples = "dfs-client admin worker drain w3\n"},
    {.name = "worker undrain",
     .args = "WORKER",
     .help = "return a draining worker to service",
     .run = admin_worker_undrain,
     .description = "Stop draining WORKER, so that it receives new replicas again.",
     .examples = "dfs-client admin worker undrain w3\n"},
    {.name = "worker remove",
     .args = "WORKER",
     .help = "remove a drained or dead worker from the cluster",
     .options = worker_remove_options,
     .run = admin_worker_remove,
     .description =
         "Remove WORKER from the membership of the cluster. The worker must be "
         "drained, or be dead with all of its chunks replicated elsewhere. Afterwards, "
         "'dfs-cluster worker remove' removes it from cluster.cfg.",
     .details = "--dry-run shows the unavailable chunks and files that are at stake.",
     .examples = "dfs-client admin worker remove w3\n"},
    {.name = "worker scrub",
     .args = "[WORKER]",
     .help = "verify the checksums of all replicas on workers",
     .run = admin_worker_scrub,
     .description = "Make WORKER (default: every worker) read and hash all of its "
                    "replicas now. The command returns immediately; 'dfs-client "
                    "status' shows a note while the scrub is running.",
     .examples = "dfs-client admin worker scrub\n"
                 "dfs-client admin worker scrub w1\n"},
    {.name = "repair",
     .args = TOOL_SUBCOMMAND,
     .help = "control repair",
     .description =
         "Control repair, which creates new replicas of under-replicated chunks.",
     .examples = "dfs-client admin repair resume\n"},
    {.name = "repair resume",
     .args = "",
     .help = "resume repair after it was paused",
     .run = admin_repair_resume,
     .description = "Resume repair immediately. The cluster pauses repair when many "
                    "workers become unreachable at once, and waits for workers that "
                    "were stopped cleanly. Run this command if they will not return "
                    "soon. It does not end maintenance.",
     .examples = "dfs-client admin repair resume\n"},
    {.name = "broker",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "list or readmit brokers, or change the leader",
     .run = admin_broker_list,
     .description = "Manage the brokers. Without a subcommand, list them.",
     .examples = "dfs-client admin broker list\n"},
    {.name = "broker list",
     .args = "",
     .help = "list the brokers with their roles and log positions",
     .run = admin_broker_list,
     .description = "List the brokers with their role, voting status, position in the "
                    "metadata log and last contact. If there is no leader, any "
                    "reachable broker reports its own view.",
     .details = "dfs-client-status(1) describes the columns.",
     .examples = "dfs-client admin broker list\n"},
    {.name = "broker transfer",
     .args = "[BROKER]",
     .help = "make another broker the leader",
     .run = admin_broker_transfer,
     .description = "Transfer leadership to BROKER without interrupting clients. The "
                    "default is the follower with the most complete log.",
     .examples = "dfs-client admin broker transfer b2\n"},
    {.name = "broker replace",
     .args = "BROKER",
     .help = "readmit a broker that has lost its data",
     .run = admin_broker_replace,
     .description = "Readmit BROKER after it has lost its data. First label an empty "
                    "data directory with 'dfs-cluster label --new', and start the "
                    "broker. It receives the metadata while the cluster keeps serving, "
                    "and then becomes a voter again.",
     .details = "The command waits until the broker is a voter.",
     .examples = "dfs-client admin broker replace b3\n"},
    {.name = "upgrade",
     .args = "",
     .help = "raise the format level after all nodes are upgraded",
     .options = upgrade_options,
     .run = admin_upgrade,
     .description = "Show the dfs version of every node, and raise the format level of "
                    "the cluster to enable the features of that version. Every broker "
                    "and worker must be running and must support the new level.\n\n"
                    "This cannot be undone: older versions of dfs cannot open the "
                    "cluster afterwards.",
     .details =
         "The new level is the highest one that this dfs-client supports. If the "
         "nodes have only a lower new level in common, the command raises the cluster "
         "to that level. Otherwise, it names the nodes that prevent the upgrade, "
         "changes nothing, and exits with status 1. The version of a node is "
         "'unknown' until the node has reported it.",
     .examples = "dfs-client admin upgrade --dry-run\n"
                 "dfs-client admin upgrade\n"},
    {0},
};

/* --- space --- */

static const tool_verb_t space_commands[] = {
    {.name = "rebalance",
     .args = "",
     .help = "even out disk usage across the workers",
     .run = admin_rebalance,
     .description =
         "Start moving replicas from fuller workers to emptier ones now. Rebalancing "
         "also starts automatically, at a lower rate, when a worker is more than 5 "
         "percentage points from the mean usage. The command returns without waiting; "
         "'dfs-client status' shows the progress.",
     .details =
         "Automatic rebalancing follows the utilization of the disks. Rebalancing "
         "ends when all workers are within that range, or as close to it as the "
         "failure domains allow. The command prints the mean usage, the largest "
         "deviation, and whether there is anything to do.",
     .examples = "dfs-client admin rebalance\n"},
    {.name = "reclaim",
     .args = TOOL_SUBCOMMAND,
     .help = "inspect and control reclaim",
     .description = "Inspect and control reclaim, which frees the space of chunks that "
                    "no file, old version or snapshot uses. Reclaim marks such chunks "
                    "for deletion, and deletes their replicas after a grace period.",
     .details =
         "The grace period is 'reclaim-grace' in cluster.cfg(5). The workers keep the "
         "deleted replicas in quarantine for the same period again before they "
         "release the space. The quarantine ends early on a disk that is nearly full.",
     .examples = "dfs-client admin reclaim status\n"},
    {.name = "reclaim status",
     .args = "",
     .help = "show the progress of freeing unused chunks",
     .run = admin_reclaim_status,
     .description =
         "Show how many chunks are unused or marked for deletion, how much was deleted "
         "since the broker started, and whether reclaim is paused.",
     .details =
         "The first line also counts the replicas whose deletion the workers have not "
         "yet confirmed, and the surplus replicas that the leader has deleted. If "
         "reclaim is paused or waiting, a third line gives the reason.",
     .examples = "dfs-client admin reclaim status\n"},
    {.name = "reclaim explain",
     .args = "PATH|CHUNK",
     .help = "show why chunks are kept, or when they will be deleted",
     .run = admin_reclaim_explain,
     .description = "Show whether each chunk of the file PATH, or the single CHUNK, is "
                    "in use, when it will be deleted, and where its replicas are. "
                    "CHUNK is a chunk ID, or a unique prefix of at least 8 digits.",
     .details =
         "For a chunk that is in use, the command shows how many metadata pages refer "
         "to it. The state 'unknown' means that workers have the chunk but the "
         "metadata does not, and 'absent' means that neither has it. The birth number "
         "of a replica is the log index under which it was stored or last renewed.",
     .examples = "dfs-client admin reclaim explain /docs/report.pdf\n"
                 "dfs-client admin reclaim explain 9f86d081\n"},
    {.name = "reclaim pause",
     .args = "",
     .help = "cancel pending deletions and pause reclaim",
     .run = admin_reclaim_pause,
     .description = "Unmark all chunks that are marked for deletion, and pause reclaim "
                    "until 'dfs-client admin reclaim resume'. Deletions that were "
                    "already sent to workers are not canceled.",
     .examples = "dfs-client admin reclaim pause\n"},
    {.name = "reclaim resume",
     .args = "",
     .help = "resume reclaim after it was paused",
     .options = preview_options,
     .run = admin_reclaim_resume,
     .description = "Resume reclaim. Chunks that are on the workers but not in the "
                    "metadata will then be deleted. Read the reason for the pause in "
                    "'dfs-client admin reclaim status' first.",
     .details =
         "--dry-run shows the reason for the pause, and the number of chunks that "
         "wait for deletion.",
     .examples = "dfs-client admin reclaim resume\n"},
    {.name = "history",
     .args = TOOL_SUBCOMMAND,
     .help = "manage history",
     .description = "Manage the old versions and deleted files that history keeps. To "
                    "change the retention time, use 'dfs-client admin policy set'.",
     .examples = "dfs-client admin history prune --dry-run /scratch\n"},
    {.name = "history prune",
     .args = "PATH",
     .help = "permanently erase the old versions below a path",
     .options = prune_options,
     .run = admin_history_prune,
     .description = "Permanently erase the old versions and deleted files at and below "
                    "PATH, from both history and snapshots. Current files stay. The "
                    "command waits for the end. If a history lock or a locked snapshot "
                    "keeps a version, it says so and exits with status 5. The "
                    "space is reclaimed later, as for any deleted data.",
     .details =
         "Earlier points in time can no longer be read at PATH afterward, except "
         "through locked snapshots. The history of deleted files that were first "
         "moved elsewhere is kept. The command fails if the policy of PATH itself has "
         "a history lock. An interrupt does not stop the erasure.\n\n"
         "--dry-run shows the number and size of the deleted paths that would be "
         "erased, and names the locks that apply.",
     .examples = "dfs-client admin history prune --dry-run /scratch\n"
                 "dfs-client admin history prune --older 7d /scratch\n"},
    {0},
};

/* --- encryption --- */

static const tool_option_t recovery_key_options[] = {
    {0, "recovery-key", "FILE",
     "read the recovery key from FILE, or from standard input for -",
     TOOL_TEXT (recovery_args_t, recovery_key)},
    {0},
};

static const tool_verb_t encryption_commands[] = {
    {.name = "encryption",
     .args = TOOL_SUBCOMMAND,
     .help = "manage the master key and the recovery key",
     .description = "Manage the master key and the recovery key, which protect the "
                    "managed keys of directories and the metadata backups.",
     .details =
         "The subcommands that change the master key maintain its file if this "
         "machine has the cluster's directory. Otherwise, first add a key from 'admin "
         "encryption new-key' to the key source of every broker. If a broker lacks "
         "the new key, the exit status is 5. Run 'dfs-cluster deploy' then, and "
         "repeat the command.",
     .examples = "dfs-client admin encryption status\n"},
    {.name = "encryption status",
     .args = "",
     .help = "show the master key, and which brokers have it",
     .run = admin_encryption_status,
     .description =
         "Show the IDs of the master key and the recovery key, the number of "
         "directory keys, and which brokers have the master key.",
     .examples = "dfs-client admin encryption status\n"},
    {.name = "encryption init",
     .args = "",
     .help = "give the cluster a master key and a recovery key",
     .run = admin_encryption_init,
     .description =
         "Create the master key, and print the recovery key once. From then on, "
         "directories can have managed keys, and metadata backups are encrypted. "
         "Existing files stay unencrypted. Run the command where the cluster's "
         "directory is.",
     .examples = "dfs-client admin encryption init\n"},
    {.name = "encryption rotate",
     .args = "",
     .help = "replace the master key without rewriting data",
     .options = rotate_options,
     .run = admin_encryption_rotate,
     .description =
         "Wrap all managed keys with a new master key, once every broker has confirmed "
         "that it has this key. The command maintains the master key file if this "
         "machine has it. With master-key-command, first add a key from 'admin "
         "encryption new-key' to its output. If the command is interrupted, run it "
         "again.",
     .details =
         "The command removes the old key only after a worker has stored a metadata "
         "backup under the new one. Otherwise, the old key stays until the next "
         "rotation.",
     .examples = "dfs-client admin encryption rotate\n"
                 "dfs-client admin encryption rotate --recovery\n"},
    {.name = "encryption new-key",
     .args = "",
     .help = "print a random master key for a key command",
     .run = admin_encryption_new_key,
     .description = "Print a random key in the form that master-key-command must "
                    "print. The command changes nothing, and needs no cluster.",
     .examples = "dfs-client admin encryption new-key\n"},
    {.name = "encryption recover",
     .args = "",
     .help = "replace a lost master key by using the recovery key",
     .options = recovery_key_options,
     .run = admin_encryption_recover,
     .description =
         "Open all managed keys with the recovery key, and wrap them with a new master "
         "key, which is provided as for 'admin encryption rotate'. If the command is "
         "interrupted, run it again.",
     .details =
         "After an unfinished 'rotate --recovery', FILE may hold both recovery keys.",
     .examples = "dfs-client admin encryption recover --recovery-key recovery.txt\n"},
    {.name = "encryption shred",
     .args = "PATH",
     .help = "destroy a directory, its history and its key",
     .options = shred_options,
     .run = admin_encryption_shred,
     .description =
         "Destroy the key of the encrypted directory PATH, and then delete the "
         "directory and its history. PATH may already be deleted. The command "
         "fails while another directory has the same key, or while a history lock, an "
         "object lock or a locked snapshot applies. Without --force, it only shows "
         "what it would destroy. If it is interrupted, run it again.",
     .details =
         "Without --force, the exit status is 2. While other existing directories "
         "have the same key, the command names them and exits with status 4. If only "
         "a nested directory with its own key is locked, the command keeps the "
         "history of that directory, says so, and exits with status 5.\n\n"
         "If another directory or file has had PATH, the command destroys the key and "
         "deletes the directory, but leaves the names in the history and says so. "
         "--at selects an earlier directory, and needs format level 6.\n\n"
         "Directories inside PATH that have their own keys are deleted too, but their "
         "keys remain, so shred them first. The command names these directories, and "
         "the mirrors in the clusters that this machine can query.",
     .examples = "dfs-client admin encryption shred --force /acme\n"},
    {0},
};

/* --- metadata backups --- */

static const tool_verb_t backup_commands[] = {
    {.name = "backup",
     .args = TOOL_SUBCOMMAND,
     .help = "create or verify a metadata backup",
     .description = "Create or verify a backup of the metadata in a local file.",
     .examples = "dfs-client admin backup create metadata.bak\n"},
    {.name = "backup create",
     .args = "FILE",
     .help = "write the metadata of the cluster to a local file",
     .options = backup_options,
     .run = admin_backup_create,
     .description =
         "Write the metadata of the cluster to the local FILE, or to standard output "
         "if FILE is '-'. The backup has the namespace, history, users and chunk "
         "lists, but not the chunks, which stay on the workers. An existing FILE is "
         "replaced only when the new backup is complete.\n\n"
         "To rebuild a broker from a backup, use 'dfs-broker --restore'.",
     .details =
         "If the existing FILE is from another cluster, is newer than the metadata or "
         "predates a recovery, the command keeps it as FILE.VERSION. In a cluster "
         "with a master key, backups are encrypted.\n\n"
         "--append writes a full backup if FILE does not exist, and cannot be used "
         "with standard output. Its exit status is 3 if the brokers no longer have "
         "all of the changes, or if the master key has changed. If the brokers lack "
         "changes, --follow starts a new backup instead.",
     .examples = "dfs-client admin backup create metadata.bak\n"
                 "dfs-client admin backup create --append metadata.bak\n"},
    {.name = "backup check",
     .args = "FILE",
     .help = "verify a metadata backup",
     .options = recovery_key_options,
     .run = admin_backup_check,
     .description =
         "Verify the metadata backup FILE, and show its point in time and number of "
         "files. The command needs dfs-broker on this machine and free space next to "
         "FILE, but no running cluster. The exit status is 7 if the backup is "
         "damaged.\n\n"
         "An encrypted backup is opened below $TMPDIR, with the master key or the "
         "recovery key. If neither is available, only its checksums are verified.",
     .examples = "dfs-client admin backup check metadata.bak\n"},
    {0},
};

const tool_topic_t admin_topics[] = {
    {"Workers and brokers", "dfs-client-admin(1)", node_commands},
    {"Maintenance", "dfs-client-admin(1)", admin_maintenance_commands},
    {"Health", "dfs-client-admin(1)", admin_health_commands},
    {"File servers", "dfs-client-admin(1)", admin_file_server_commands},
    {"File locks", "dfs-client-admin(1)", admin_lock_commands},
    {"Webhooks", "dfs-client-admin(1)", admin_webhook_commands},
    {"Policies", "dfs-client-admin(1)", admin_policy_commands},
    {"Disk space", "dfs-client-admin(1)", space_commands},
    {"Encryption", "dfs-client-admin(1)", encryption_commands},
    {"Metadata backups", "dfs-client-admin(1)", backup_commands},
    {"Settings", "dfs-client-admin(1)", settings_commands},
    {"Users and groups", "dfs-client-access(1)", admin_access_commands},
    {"Active Directory and LDAP", "dfs-client-access(1)", directory_commands},
    {0},
};
