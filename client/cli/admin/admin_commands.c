/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the admin subcommands for nodes, policies, space and metadata, with their
 * help text. */
#include "client/cli/admin/admin_commands.h"

#include "client/cli/admin/admin_health.h"
#include "client/cli/admin/admin_maintenance.h"
#include "client/cli/admin/policy_storage.h"
#include "client/cli/history/retention.h"

/* --- workers and brokers --- */

static const tool_option_t remove_options[] = {
    {ADMIN_DRY_RUN, "dry-run", NULL, "show the effect, and change nothing"},
    {ADMIN_FORCE, "force", NULL,
     "remove a dead worker even if it has the only replica of some chunks; those "
     "chunks are lost"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t preview_options[] = {
    {ADMIN_DRY_RUN, "dry-run", NULL, "show the effect, and change nothing"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t upgrade_options[] = {
    {ADMIN_DRY_RUN, "dry-run", NULL,
     "show the versions, and do not raise the format level"},
    {0, NULL, NULL, NULL},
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
     .description =
         "Move all replicas from WORKER to other workers. WORKER keeps serving reads "
         "in the meantime. The command returns immediately; 'dfs-client status' shows "
         "the progress, and reports when the worker can be removed.",
     .examples = "dfs-client admin worker drain w3\n"},
    {.name = "worker undrain",
     .args = "WORKER",
     .help = "return a draining worker to service",
     .description = "Stop draining WORKER, so that it receives new replicas again.",
     .examples = "dfs-client admin worker undrain w3\n"},
    {.name = "worker remove",
     .args = "WORKER",
     .help = "remove a drained or dead worker from the cluster",
     .options = remove_options,
     .description =
         "Remove WORKER from the membership of the cluster. The worker must be "
         "drained, or be dead with all of its chunks replicated elsewhere. Afterwards, "
         "'dfs-cluster worker remove' removes it from cluster.cfg.",
     .examples = "dfs-client admin worker remove w3\n"},
    {.name = "worker scrub",
     .args = "[WORKER]",
     .help = "verify the checksums of all replicas on workers",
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
     .description = "Resume repair immediately. The cluster pauses repair when many "
                    "workers become unreachable at once, and waits for workers that "
                    "were stopped cleanly. Run this command if they will not return "
                    "soon. It does not end maintenance.",
     .examples = "dfs-client admin repair resume\n"},
    {.name = "broker",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "list or readmit brokers, or change the leader",
     .description = "Manage the brokers. Without a subcommand, list them.",
     .examples = "dfs-client admin broker list\n"},
    {.name = "broker list",
     .args = "",
     .help = "list the brokers with their roles and log positions",
     .description = "List the brokers with their role, voting status, position in the "
                    "metadata log and last contact. If there is no leader, any "
                    "reachable broker reports its own view.",
     .examples = "dfs-client admin broker list\n"},
    {.name = "broker transfer",
     .args = "[BROKER]",
     .help = "make another broker the leader",
     .description = "Transfer leadership to BROKER without interrupting clients. The "
                    "default is the follower with the most complete log.",
     .examples = "dfs-client admin broker transfer b2\n"},
    {.name = "broker replace",
     .args = "BROKER",
     .help = "readmit a broker that has lost its data",
     .description = "Readmit BROKER after it has lost its data. First label an empty "
                    "data directory with 'dfs-cluster label --new', and start the "
                    "broker. It receives the metadata while the cluster keeps serving, "
                    "and then becomes a voter again.",
     .examples = "dfs-client admin broker replace b3\n"},
    {.name = "upgrade",
     .args = "",
     .help = "raise the format level after all nodes are upgraded",
     .options = upgrade_options,
     .description = "Show the dfs version of every node, and raise the format level of "
                    "the cluster to enable the features of that version. Every broker "
                    "and worker must be running and must support the new level.\n\n"
                    "This cannot be undone: older versions of dfs cannot open the "
                    "cluster afterwards.",
     .examples = "dfs-client admin upgrade --dry-run\n"
                 "dfs-client admin upgrade\n"},
    {0},
};

/* --- policies --- */

static const tool_option_t create_options[] = {
    {ADMIN_REPLICAS, "replicas", "N",
     "keep N replicas of each chunk (1 to 8; required)"},
    {ADMIN_MIN_REPLICAS, "min-replicas", "N",
     "fail a write that cannot store at least N replicas (default: 2, or 1 with "
     "--replicas 1)"},
    {ADMIN_CHUNK_SIZE, "chunk-size", "SIZE",
     "split new files into chunks of SIZE (64KiB to 64MiB)"},
    {STORAGE_COMPRESS, "compress", "on|off", "compress new chunks with zstd"},
    {STORAGE_CODE, "code", "K+M|off",
     "store cold chunks as K data and M parity shards, such as 4+2"},
    {STORAGE_CODE_AFTER, "code-after", "TIME",
     "code chunks that were unused for TIME (0: at once)"},
    {STORAGE_TOLERANCE, "lower-tolerance", "accept|refuse",
     "decide whether the code may replace replicas that would survive more failures "
     "(default: refuse)"},
    {STORAGE_BUCKET_AFTER, "bucket-after", "TIME|off",
     "move chunks that were unused for TIME to an S3 bucket"},
    {RETENTION_HISTORY, "history", "TIME",
     "keep old versions for at least TIME, such as 7d"},
    {RETENTION_HISTORY_MAX, "history-max", "TIME",
     "keep old versions for up to TIME if space allows"},
    {RETENTION_KEEP, "keep", "RULES",
     "take snapshots automatically and keep this many, as in "
     "hourly=24,daily=14,weekly=8,monthly=12,yearly=5, or 'none'"},
    {RETENTION_LOCK, "lock", "TIME",
     "prevent all users, including administrators, from erasing history that is newer "
     "than TIME; a shorter lock takes effect after the period of the old one"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t set_options[] = {
    {ADMIN_DRY_RUN, "dry-run", NULL, "show the effect, and change nothing"},
    {ADMIN_REPLICAS, "replicas", "N", "keep N replicas of each chunk (1 to 8)"},
    {ADMIN_MIN_REPLICAS, "min-replicas", "N",
     "fail a write that cannot store at least N replicas"},
    {ADMIN_CHUNK_SIZE, "chunk-size", "SIZE",
     "split new files into chunks of SIZE (64KiB to 64MiB)"},
    {STORAGE_COMPRESS, "compress", "on|off", "compress new chunks with zstd"},
    {STORAGE_CODE, "code", "K+M|off",
     "store cold chunks as K data and M parity shards, such as 4+2"},
    {STORAGE_CODE_AFTER, "code-after", "TIME",
     "code chunks that were unused for TIME (0: at once)"},
    {STORAGE_TOLERANCE, "lower-tolerance", "accept|refuse",
     "decide whether the code may replace replicas that would survive more failures"},
    {STORAGE_BUCKET_AFTER, "bucket-after", "TIME|off",
     "move chunks that were unused for TIME to an S3 bucket"},
    {RETENTION_HISTORY, "history", "TIME",
     "keep old versions for at least TIME, such as 7d"},
    {RETENTION_HISTORY_MAX, "history-max", "TIME",
     "keep old versions for up to TIME if space allows"},
    {RETENTION_KEEP, "keep", "RULES",
     "take snapshots automatically and keep this many, as in "
     "hourly=24,daily=14,weekly=8,monthly=12,yearly=5, or 'none'"},
    {RETENTION_LOCK, "lock", "TIME",
     "prevent all users, including administrators, from erasing history that is newer "
     "than TIME; the lock can be shortened only when TIME has passed since it was last "
     "set"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t assign_options[] = {
    {ADMIN_DRY_RUN, "dry-run", NULL, "show the effect, and change nothing"},
    {'r', "recursive", NULL,
     "also assign the policy to the existing contents of directories"},
    {0, NULL, NULL, NULL},
};

static const tool_verb_t policy_commands[] = {
    {.name = "policy",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "manage policies",
     .description = "Manage policies. A policy sets the replica count, chunk size, "
                    "history retention and snapshot schedule of the files that are "
                    "assigned to it. Without a subcommand, list the policies.",
     .examples = "dfs-client admin policy create gold --replicas 3 --history 30d\n"
                 "dfs-client admin policy assign -r gold /projects\n"},
    {.name = "policy list",
     .args = "",
     .help = "list the policies",
     .description = "List the policies with their replica counts, chunk size, history "
                    "retention, history lock and snapshot schedule.",
     .examples = "dfs-client admin policy list\n"},
    {.name = "policy create",
     .args = "NAME",
     .help = "create a policy",
     .options = create_options,
     .description =
         "Create the policy NAME. It applies to no files until you assign "
         "it with 'dfs-client admin policy assign'.\n\n"
         "Unless you give them, --chunk-size, --compress, --code, --code-after, "
         "--bucket-after and --history are copied from the default policy.",
     .examples = "dfs-client admin policy create gold --replicas 3 --history 30d\n"},
    {.name = "policy set",
     .args = "NAME",
     .help = "change the replication, retention or snapshots of a policy",
     .options = set_options,
     .description =
         "Change the given settings of the policy NAME. The cluster adds or deletes "
         "replicas of existing files in the background.\n\n"
         "The retention of --history is guaranteed: if the disks fill up, writes fail "
         "before old versions are deleted. A history lock can be extended at once, but "
         "a shorter lock takes effect only after the period of the old one.",
     .examples = "dfs-client admin policy set default --replicas 3\n"
                 "dfs-client admin policy set default --history 7d --keep "
                 "hourly=24,daily=14\n"},
    {.name = "policy assign",
     .args = "NAME PATH…",
     .help = "assign a policy to files and directories",
     .options = assign_options,
     .description = "Assign the policy NAME to each PATH. New files inherit the policy "
                    "of their directory. Existing files in a directory keep their "
                    "policy unless you use --recursive.",
     .examples = "dfs-client admin policy assign -r gold /projects\n"},
    {.name = "policy remove",
     .args = "NAME",
     .help = "delete an unused policy",
     .options = preview_options,
     .description =
         "Delete the policy NAME. The command fails if any file, directory, chunk or "
         "old version still uses the policy. The default policy cannot be deleted.",
     .examples = "dfs-client admin policy remove gold\n"},
    {0},
};

/* --- space --- */

static const tool_option_t prune_options[] = {
    {RETENTION_OLDER, "older", "WHEN",
     "erase only the versions that were replaced or deleted before WHEN, such as 7d or "
     "'2026-12-24 18:00'"},
    {ADMIN_DRY_RUN, "dry-run", NULL, "show the effect, and erase nothing"},
    {0, NULL, NULL, NULL},
};

static const tool_verb_t space_commands[] = {
    {.name = "rebalance",
     .args = "",
     .help = "even out disk usage across the workers",
     .description =
         "Start moving replicas from fuller workers to emptier ones now. Rebalancing "
         "also starts automatically, at a lower rate, when a worker is more than 5 "
         "percentage points from the mean usage. The command returns without waiting; "
         "'dfs-client status' shows the progress.",
     .examples = "dfs-client admin rebalance\n"},
    {.name = "reclaim",
     .args = TOOL_SUBCOMMAND,
     .help = "inspect and control reclaim",
     .description = "Inspect and control reclaim, which frees the space of chunks that "
                    "no file, old version or snapshot uses. Reclaim marks such chunks "
                    "for deletion, and deletes their replicas after a grace period.",
     .examples = "dfs-client admin reclaim status\n"},
    {.name = "reclaim status",
     .args = "",
     .help = "show the progress of freeing unused chunks",
     .description =
         "Show how many chunks are unused or marked for deletion, how much was deleted "
         "since the broker started, and whether reclaim is paused.",
     .examples = "dfs-client admin reclaim status\n"},
    {.name = "reclaim explain",
     .args = "PATH|CHUNK",
     .help = "show why chunks are kept, or when they will be deleted",
     .description = "Show whether each chunk of the file PATH, or the single CHUNK, is "
                    "in use, when it will be deleted, and where its replicas are. "
                    "CHUNK is a chunk ID, or a unique prefix of at least 8 digits.",
     .examples = "dfs-client admin reclaim explain /docs/report.pdf\n"
                 "dfs-client admin reclaim explain 9f86d081\n"},
    {.name = "reclaim pause",
     .args = "",
     .help = "cancel pending deletions and pause reclaim",
     .description = "Unmark all chunks that are marked for deletion, and pause reclaim "
                    "until 'dfs-client admin reclaim resume'. Deletions that were "
                    "already sent to workers are not canceled.",
     .examples = "dfs-client admin reclaim pause\n"},
    {.name = "reclaim resume",
     .args = "",
     .help = "resume reclaim after it was paused",
     .options = preview_options,
     .description = "Resume reclaim. Chunks that are on the workers but not in the "
                    "metadata will then be deleted. Read the reason for the pause in "
                    "'dfs-client admin reclaim status' first.",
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
     .description = "Permanently erase the old versions and deleted files at and below "
                    "PATH, from both history and snapshots. Current files stay. The "
                    "command waits for the end. If a history lock or a locked snapshot "
                    "keeps a version, it says so and exits with status 5. The "
                    "space is reclaimed later, as for any deleted data.",
     .examples = "dfs-client admin history prune --dry-run /scratch\n"
                 "dfs-client admin history prune --older 7d /scratch\n"},
    {0},
};

/* --- encryption --- */

static const tool_option_t shred_options[] = {
    {ADMIN_FORCE, "force", NULL, "confirm that the data is to be destroyed"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t rotate_options[] = {
    {ADMIN_RECOVERY, "recovery", NULL, "also replace the recovery key, and print it"},
    {ADMIN_DRY_RUN, "dry-run", NULL, "only show which keys would be retired"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t recovery_key_options[] = {
    {ADMIN_RECOVERY_KEY, "recovery-key", "FILE",
     "read the recovery key from FILE, or from standard input for -"},
    {0, NULL, NULL, NULL},
};

static const tool_verb_t encryption_commands[] = {
    {.name = "encryption",
     .args = TOOL_SUBCOMMAND,
     .help = "manage the master key and the recovery key",
     .description = "Manage the master key and the recovery key, which protect the "
                    "managed keys of directories and the metadata backups.",
     .examples = "dfs-client admin encryption status\n"},
    {.name = "encryption status",
     .args = "",
     .help = "show the master key, and which brokers have it",
     .description =
         "Show the IDs of the master key and the recovery key, the number of "
         "directory keys, and which brokers have the master key.",
     .examples = "dfs-client admin encryption status\n"},
    {.name = "encryption init",
     .args = "",
     .help = "give the cluster a master key and a recovery key",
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
     .description =
         "Wrap all managed keys with a new master key, once every broker has confirmed "
         "that it has this key. The command maintains the master key file if this "
         "machine has it. With master-key-command, first add a key from 'admin "
         "encryption new-key' to its output. If the command is interrupted, run it "
         "again.",
     .examples = "dfs-client admin encryption rotate\n"
                 "dfs-client admin encryption rotate --recovery\n"},
    {.name = "encryption new-key",
     .args = "",
     .help = "print a random master key for a key command",
     .description = "Print a random key in the form that master-key-command must "
                    "print. The command changes nothing, and needs no cluster.",
     .examples = "dfs-client admin encryption new-key\n"},
    {.name = "encryption recover",
     .args = "",
     .help = "replace a lost master key by using the recovery key",
     .options = recovery_key_options,
     .description =
         "Open all managed keys with the recovery key, and wrap them with a new master "
         "key, which is provided as for 'admin encryption rotate'. If the command is "
         "interrupted, run it again.",
     .examples = "dfs-client admin encryption recover --recovery-key recovery.txt\n"},
    {.name = "encryption shred",
     .args = "PATH",
     .help = "destroy a directory, its history and its key",
     .options = shred_options,
     .description =
         "Destroy the key of the encrypted directory PATH, and then delete the "
         "directory and its history. PATH may already be deleted. The command "
         "fails while another directory has the same key, or while a history lock "
         "or a locked snapshot applies. Without --force, it only shows what it "
         "would destroy. If it is interrupted, run it again.",
     .examples = "dfs-client admin encryption shred --force /acme\n"},
    {0},
};

/* --- metadata backups --- */

static const tool_option_t backup_options[] = {
    {ADMIN_APPEND, "append", NULL, "append the changes since FILE was last written"},
    {ADMIN_FOLLOW, "follow", NULL,
     "append as --append does, and then keep appending new changes every second until "
     "interrupted"},
    {0, NULL, NULL, NULL},
};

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
     .description =
         "Write the metadata of the cluster to the local FILE, or to standard output "
         "if FILE is '-'. The backup has the namespace, history, users and chunk "
         "lists, but not the chunks, which stay on the workers. An existing FILE is "
         "replaced only when the new backup is complete.\n\n"
         "To rebuild a broker from a backup, use 'dfs-broker --restore'.",
     .examples = "dfs-client admin backup create metadata.bak\n"
                 "dfs-client admin backup create --append metadata.bak\n"},
    {.name = "backup check",
     .args = "FILE",
     .help = "verify a metadata backup",
     .options = recovery_key_options,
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
    {"Policies", "dfs-client-admin(1)", policy_commands},
    {"Disk space", "dfs-client-admin(1)", space_commands},
    {"Encryption", "dfs-client-admin(1)", encryption_commands},
    {"Metadata backups", "dfs-client-admin(1)", backup_commands},
    {"Users and groups", "dfs-client-access(1)", admin_access_commands},
    {0},
};
