/* SPDX-License-Identifier: MPL-2.0 */
/* This constant table defines the dfs-client commands for mirrors and other clusters,
 * with their help text. */
#include "client/cli/access/users.h"
#include "client/cli/verbs.h"

static const tool_option_t dry_run_options[] = {
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (tool_preview_t, dry_run)},
    {0},
};

static const tool_option_t invite_options[] = {
    {0, "read", "DIR", "grant the other cluster read permission on DIR",
     TOOL_TEXT (users_options_t, read), .once = true},
    {0, "write", "DIR", "grant the other cluster write permission on DIR",
     TOOL_TEXT (users_options_t, write), .once = true},
    {0, "admin", NULL,
     "make the other cluster an administrator, which a takeover requires",
     TOOL_FLAG (users_options_t, admin)},
    {0, "for", "TIME", "let the invitation expire after TIME (default: 3d)",
     TOOL_DURATION (users_options_t, for_ns, 1, UINT64_MAX)},
    {0},
};

static const tool_verb_t remote_commands[] = {
    {.name = "invite",
     .args = "[NAME]",
     .help = "print an invitation for another cluster",
     .options = invite_options,
     .run = verb_remote_invite,
     .description =
         "Print a cluster invitation, with which one other cluster can "
         "connect to this one. The invitation is a secret and works once.\n\n"
         "The other cluster authenticates as the user NAME (default: clusters), which "
         "is created if necessary. A new user gets read permission on the root "
         "directory unless you give --read, --write or --admin.",
     .details =
         "--read and --write are refused for an existing user who has more access to "
         "the root directory. --admin is refused for an existing user who is not an "
         "administrator.",
     .examples = "dfs-client remote invite --read /docs >office.txt\n"},
    {.name = "add",
     .args = "INVITATION [NAME]",
     .help = "add another cluster from its invitation",
     .options = remote_add_options,
     .run = verb_remote_add,
     .description =
         "Add the cluster that issued the INVITATION, so that its paths are "
         "available as NAME:/PATH. NAME defaults to the name of that cluster. "
         "INVITATION is "
         "a file, '-' for standard input, or the invitation itself. The key and "
         "configuration are stored next to the cluster.cfg of this machine.",
     .details =
         "Every local user who can read these files can reach the other cluster.\n\n"
         "With --users, remote users authenticate with the keys that they already "
         "have. Such a user has the permissions that are granted to USER@NAME, to its "
         "groups, or to everyone. The command prints another command, which each "
         "remote user runs once to add this cluster on that user's machine. "
         "dfs-link(8) admits new users, and revokes removed or disabled users, within "
         "seconds.",
     .examples = "dfs-client remote add office.txt office\n"
                 "dfs-client remote add --users office\n"},
    {.name = "list",
     .args = "",
     .help = "list the known clusters",
     .run = verb_remote_list,
     .description =
         "List the names of the known clusters. 'dfs-client remote status' shows "
         "their health.",
     .examples = "dfs-client remote list\n"},
    {.name = "status",
     .args = "",
     .help = "show the health of this and other known clusters",
     .run = verb_remote_status,
     .description = "Show the health, leader, load, available space and request "
                    "latency of this cluster, and of each cluster that was added with "
                    "'dfs-client remote add'.",
     .details =
         "The command queries all clusters in parallel, and prints the error for each "
         "unreachable one below the table. CPU and DISK BUSY are means over the "
         "workers that are up, of which the busiest disk counts. AVAILABLE estimates "
         "how much more file data fits, as df does. LATENCY is the round-trip time of "
         "a status request.",
     .examples = "dfs-client remote status\n"},
    {.name = "remove",
     .args = "NAME",
     .help = "remove a known cluster",
     .options = dry_run_options,
     .run = verb_remote_remove,
     .description =
         "Delete the key and configuration of the cluster NAME from this machine. The "
         "users of that cluster can no longer authenticate here, unless a primary here "
         "was taken over from it. In that case, repeat the command after 'mirror "
         "remove'.",
     .details =
         "--dry-run lists those files and users, and the mirrors that would stop.",
     .examples = "dfs-client remote remove office\n"},
    {.name = "link",
     .args = "CLUSTER:PATH [PATH]",
     .help = "create a remote link to a directory of another cluster",
     .run = verb_remote_link,
     .description =
         "Create the remote link PATH, which leads to the directory CLUSTER:PATH. The "
         "local path defaults to the remote path. Reads and writes below the link go "
         "directly to the other cluster. 'dfs-client rm PATH' deletes only the link.",
     .examples = "dfs-client remote link office:/plant /plant\n"},
    {.name = "spread",
     .args = "PATH CLUSTER…",
     .help = "distribute new subdirectories over several clusters",
     .run = verb_remote_spread,
     .description =
         "Make dfs-client create each new subdirectory of PATH in one of the given "
         "clusters, which can include this one. It prefers a healthy cluster with the "
         "most free space, and creates a remote link here. Run the command again to "
         "change the clusters, or 'dfs-client remote unspread' to stop.",
     .examples = "dfs-client remote spread /projects office plant\n"},
    {.name = "unspread",
     .args = "PATH",
     .help = "stop distributing new subdirectories",
     .run = verb_remote_unspread,
     .description = "Create new subdirectories of PATH in this cluster again. The "
                    "existing remote links stay.",
     .examples = "dfs-client remote unspread /projects\n"},
    {0},
};

static const tool_topic_t remote_topics[] = {
    {"Subcommands", "dfs-client-mirrors(1)", remote_commands},
    {0},
};

static const tool_verb_t mirror_commands[] = {
    {.name = "create",
     .args = "CLUSTER:PATH [PATH]",
     .help = "mirror a directory of another cluster",
     .options = mirror_create_options,
     .run = verb_mirror_create,
     .description = "Make the local directory PATH a mirror of the primary "
                    "CLUSTER:PATH. The local path defaults to the path of the primary. "
                    "The mirroring daemon dfs-link(8) must be running to copy the "
                    "changes. Run the command again to change its options.\n\n"
                    "On an old primary after 'mirror promote --lost', the command "
                    "first sends the local changes to the new primary.",
     .details =
         "The local directory is created if necessary. The command fails if mirroring "
         "would delete or overwrite existing files. --merge sends those files to the "
         "primary instead, deletes nothing, and keeps both versions of a file that "
         "differs. --dry-run lists the changes to "
         "existing files, or those that an old primary would send.\n\n"
         "Clients read the mirror locally. If dfs-client changes a file in the "
         "mirror, it makes the change on the primary.\n\n"
         "A new bandwidth limit also applies to transfers in progress. HOURS can span "
         "midnight, as in '22-6'.",
     .examples = "dfs-client mirror create office:/docs /docs\n"
                 "dfs-client mirror create --bandwidth 5MiB --hours 08:00-18:00 "
                 "office:/docs\n"},
    {.name = "list",
     .args = "",
     .help = "show the state and lag of mirrors",
     .run = verb_mirror_list,
     .description =
         "Show each directory that is a mirror of another cluster, or that became the "
         "primary through a takeover. Each row shows the point in time that the mirror "
         "has reached, its lag, the data that remains and the transfer rate. Problems "
         "are explained below the table.",
     .details =
         "AS OF is the last point in time of the primary that was mirrored "
         "completely. For a primary, the command asks the other cluster for the "
         "progress of its mirror. A row has one of these states:\n\n"
         "initial sync\tThe first copy is not yet complete.\n"
         "mirror\tThe mirror is following its primary.\n"
         "stuck\tThe mirror cannot make progress.\n"
         "no dfs-link\tNo mirroring daemon has reported for a minute.\n"
         "primary\tThe directory became the primary through a takeover.\n"
         "old primary\tAnother cluster took over while this cluster was unreachable. "
         "The directory accepts no changes until you run 'mirror create' or 'mirror "
         "remove'.\n"
         "spread\tNew subdirectories are distributed over the clusters in the column "
         "REMOTE.\n"
         "users\tThe row is not a directory. It tracks the users of another cluster "
         "who can authenticate here.\n\n"
         "The lines below the table also show bandwidth limits, and count the "
         "directories that a mirror omits because it has no permission to read them.",
     .examples = "dfs-client mirror list\n"},
    {.name = "check",
     .args = "PATH",
     .help = "compare a mirror with its primary",
     .run = verb_mirror_check,
     .description = "Compare the names, attributes and content digests in the mirror "
                    "PATH with its primary, at the last point in time that was "
                    "mirrored completely. If there are differences, the command lists "
                    "them, makes dfs-link repair them, and exits with status 7.",
     .details =
         "If the mirror only omits directories that it has no permission to read, the "
         "command lists those, and exits with status 5.",
     .examples = "dfs-client mirror check /docs\n"},
    {.name = "promote",
     .args = "PATH",
     .help = "make a mirror the primary (failover)",
     .options = mirror_promote_options,
     .run = verb_mirror_promote,
     .description =
         "Make the mirror PATH the primary. The old primary stops accepting changes, "
         "the remaining changes are copied, and the old primary becomes a mirror. Each "
         "cluster must know the other through an invitation that was created with "
         "--admin, and must run dfs-link.\n\n"
         "If the primary is unreachable, use --lost. When the old primary returns, run "
         "'dfs-client mirror create' there to merge its changes.",
     .details =
         "After --lost, an old primary that returns stops accepting changes as soon "
         "as dfs-link(8) has notified it. --dry-run shows the time at which the "
         "mirror last matched its primary.",
     .examples = "dfs-client mirror promote /docs\n"
                 "dfs-client mirror promote --lost /docs\n"},
    {.name = "confirm-deletes",
     .args = "PATH",
     .help = "allow a mirror to apply a mass deletion",
     .options = mirror_confirm_options,
     .run = verb_mirror_confirm_deletes,
     .description =
         "Allow the mirror PATH to apply a mass deletion. dfs-link waits "
         "for this confirmation when more than 1000 entries, and more than "
         "a third of all entries, were deleted on the primary. That "
         "applies to each round, and to the number by which the tree shrinks within an "
         "hour. Versions "
         "that a lifecycle rule of a mirrored bucket has expired do not count. It also "
         "waits "
         "if the primary was restored to an earlier state, and the mirror would lose "
         "any entry.",
     .details = "The confirmation covers only the number of entries that 'mirror list' "
                "reports. --dry-run lists the files and trees that would be deleted.",
     .examples = "dfs-client mirror confirm-deletes /docs\n"},
    {.name = "remove",
     .args = "PATH",
     .help = "turn a mirror into an ordinary directory",
     .run = verb_mirror_remove,
     .description = "Stop mirroring the directory PATH. It keeps its "
                    "contents and becomes an ordinary directory. On an old primary, "
                    "the command also cancels an interrupted takeover.",
     .examples = "dfs-client mirror remove /docs\n"},
    {0},
};

static const tool_topic_t mirror_topics[] = {
    {"Subcommands", "dfs-client-mirrors(1)", mirror_commands},
    {0},
};

static const tool_verb_t conflict_commands[] = {
    {.name = "list",
     .args = "[PATH]",
     .help = "list the conflicts below a directory",
     .run = verb_conflict_list,
     .description = "List the files below PATH (default: /) that two clusters changed "
                    "in different ways while they were disconnected. Both versions are "
                    "kept, and one has '(from CLUSTER, DATE)' in its name.",
     .examples = "dfs-client conflict list /docs\n"},
    {.name = "resolve",
     .args = "PATH this|that|both",
     .help = "resolve one conflict",
     .run = verb_conflict_resolve,
     .description =
         "Resolve a conflict. PATH is the file with '(from CLUSTER, DATE)' in its "
         "name. A file that is replaced or deleted stays in history.\n\n"
         "'this' renames PATH to the original name, and replaces the file there. "
         "'that' deletes PATH, and keeps the file with the original name. 'both' keeps "
         "both files, and replaces the marker in PATH with a number.",
     .examples =
         "dfs-client conflict resolve '/docs/a (from b, 2026-12-24 14.05).txt' both\n"},
    {0},
};

static const tool_topic_t conflict_topics[] = {
    {"Subcommands", "dfs-client-mirrors(1)", conflict_commands},
    {0},
};

const tool_verb_t mirror_verbs[] = {
    {.name = "remote",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "connect to other clusters, and link to their directories",
     .json = true,
     .run = verb_remote_list,
     .description = "Manage the other clusters that this cluster can connect to. Paths "
                    "in a known cluster are written as NAME:/PATH. Without a "
                    "subcommand, list the known clusters.",
     .examples = "# On the other cluster:\n"
                 "dfs-client remote invite >office.txt\n"
                 "# On this cluster:\n"
                 "dfs-client remote add office.txt office\n",
     .subcommands = remote_topics},
    {.name = "mirror",
     .args = TOOL_SUBCOMMAND,
     .help = "manage the mirrors of directories in other clusters",
     .json = true,
     .description =
         "Manage mirrors. A mirror is a local copy of a primary directory in "
         "another cluster.",
     .examples = "dfs-client mirror create office:/docs /docs\n"
                 "dfs-client mirror list\n",
     .subcommands = mirror_topics},
    {.name = "conflict",
     .args = TOOL_SUBCOMMAND,
     .help = "list or resolve conflicts after a takeover",
     .json = true,
     .description = "List or resolve the conflicts that arise when two clusters change "
                    "the same file while they are disconnected.",
     .examples = "dfs-client conflict list /docs\n",
     .subcommands = conflict_topics},
    {.name = "where",
     .args = "PATH…",
     .help = "show which cluster stores a file",
     .json = true,
     .run = verb_where,
     .description = "Show whether each PATH is stored in this cluster, or in another "
                    "cluster through a remote link. For a path in a mirror, also show "
                    "the primary and the point in time that the mirror has reached.",
     .examples = "dfs-client where /plant/hall1/plan.pdf\n"},
    {0},
};
