/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the admin subcommands for mirrors and other clusters, with their help
 * text. */
#include "client/cli/access/users.h"
#include "client/cli/admin/admin_commands.h"
#include "client/cli/remote/mirror_admin.h"

#define OPTION_DRY_RUN                                                                 \
    {                                                                                  \
        ADMIN_DRY_RUN, "dry-run", NULL, "show the effect, and change nothing"          \
    }

static const tool_option_t dry_run_options[] = {
    OPTION_DRY_RUN,
    {0, NULL, NULL, NULL},
};

static const tool_option_t card_options[] = {
    {USERS_READ, "read", "DIR", "grant the other cluster read permission on DIR"},
    {USERS_WRITE, "write", "DIR", "grant the other cluster write permission on DIR"},
    {USERS_ADMIN, "admin", NULL,
     "make the other cluster an administrator, which a takeover requires"},
    {USERS_FOR, "for", "TIME", "let the invitation expire after TIME (default: 3d)"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t add_options[] = {
    {USERS_REMOTE, "users", NULL,
     "let the users of that cluster authenticate here as USER@NAME; for a cluster that "
     "is already known, give its name as CARD"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t follow_options[] = {
    {MIRROR_ADMIN_BANDWIDTH, "bandwidth", "SIZE",
     "transfer at most SIZE per second (at least 64KiB, or 0 for no limit)"},
    {MIRROR_ADMIN_HOURS, "hours", "HOURS",
     "apply the bandwidth limit only in these hours, such as 08:00-18:00, by the clock "
     "of the dfs-link host"},
    OPTION_DRY_RUN,
    {0, NULL, NULL, NULL},
};

static const tool_option_t take_options[] = {
    {MIRROR_ADMIN_LOST, "lost", NULL,
     "take over without contacting the primary; changes that were not yet mirrored are "
     "missing until it returns"},
    OPTION_DRY_RUN,
    {0, NULL, NULL, NULL},
};

const tool_verb_t admin_mirror_commands[] = {
    {.name = "cluster",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "manage the known clusters",
     .description = "Manage the other clusters that this cluster can connect to. Paths "
                    "in a known cluster are written as NAME:/PATH. Without a "
                    "subcommand, list the known clusters.",
     .examples = "# On the other cluster:\n"
                 "dfs-client admin cluster card >office.card\n"
                 "# On this cluster:\n"
                 "dfs-client admin cluster add office.card office\n"},
    {.name = "cluster list",
     .args = "",
     .help = "list the known clusters",
     .description = "List the names of the known clusters. 'dfs-client clusters' shows "
                    "their health.",
     .examples = "dfs-client admin cluster list\n"},
    {.name = "cluster card",
     .args = "[NAME]",
     .help = "print an invitation (card) for another cluster",
     .options = card_options,
     .description =
         "Print a cluster invitation, called a card, with which one other cluster can "
         "connect to this one. The invitation is a secret and works once.\n\n"
         "The other cluster authenticates as the user NAME (default: clusters), which "
         "is created if necessary. A new user gets read permission on the root "
         "directory unless you give --read, --write or --admin.",
     .examples = "dfs-client admin cluster card --read /docs >office.card\n"},
    {.name = "cluster add",
     .args = "CARD [NAME]",
     .help = "add another cluster from its invitation",
     .options = add_options,
     .description =
         "Add the cluster that issued the invitation CARD, so that its paths are "
         "available as NAME:/PATH. NAME defaults to the name of that cluster. CARD is "
         "a file, '-' for standard input, or the invitation itself. The key and "
         "configuration are stored next to the cluster.cfg of this machine.",
     .examples = "dfs-client admin cluster add office.card office\n"
                 "dfs-client admin cluster add --users office\n"},
    {.name = "cluster remove",
     .args = "NAME",
     .help = "remove a known cluster",
     .options = dry_run_options,
     .description =
         "Delete the key and configuration of the cluster NAME from this machine. The "
         "users of that cluster can no longer authenticate here.",
     .examples = "dfs-client admin cluster remove office\n"},
    {.name = "tree",
     .args = TOOL_SUBCOMMAND,
     .help = "manage mirrors and remote links",
     .description = "Manage directory trees that involve other clusters. A mirror is a "
                    "local copy of a primary directory in another cluster. A remote "
                    "link gives access to such a directory without copying it. "
                    "'dfs-client trees' shows the state of the mirrors.",
     .examples = "dfs-client admin tree follow office:/docs /docs\n"},
    {.name = "tree follow",
     .args = "CLUSTER:PATH [PATH]",
     .help = "mirror a directory of another cluster",
     .options = follow_options,
     .description = "Make the local directory PATH a mirror of the primary "
                    "CLUSTER:PATH. The local path defaults to the path of the primary. "
                    "The mirroring daemon dfs-link(8) must be running to copy the "
                    "changes. Run the command again to change its options.\n\n"
                    "On an old primary after 'admin tree take --lost', the command "
                    "first sends the local changes to the new primary.",
     .examples = "dfs-client admin tree follow office:/docs /docs\n"
                 "dfs-client admin tree follow --bandwidth 5MiB --hours 08:00-18:00 "
                 "office:/docs\n"},
    {.name = "tree check",
     .args = "PATH",
     .help = "compare a mirror with its primary",
     .description = "Compare the names, attributes and content digests in the mirror "
                    "PATH with its primary, at the last point in time that was "
                    "mirrored completely. If there are differences, the command lists "
                    "them, makes dfs-link repair them, and exits with status 7.",
     .examples = "dfs-client admin tree check /docs\n"},
    {.name = "tree take",
     .args = "PATH",
     .help = "make a mirror the primary (failover)",
     .options = take_options,
     .description =
         "Make the mirror PATH the primary. The old primary stops accepting changes, "
         "the remaining changes are copied, and the old primary becomes a mirror. Each "
         "cluster must know the other through an invitation that was created with "
         "--admin, and must run dfs-link.\n\n"
         "If the primary is unreachable, use --lost. When the old primary returns, run "
         "'dfs-client admin tree follow' there to merge its changes.",
     .examples = "dfs-client admin tree take /docs\n"
                 "dfs-client admin tree take --lost /docs\n"},
    {.name = "tree go",
     .args = "PATH",
     .help = "allow a mirror to apply a mass deletion",
     .options = dry_run_options,
     .description = "Allow the mirror PATH to apply a mass deletion. dfs-link waits "
                    "for this confirmation when more than 1000 entries, and more than "
                    "a third of all entries, were deleted on the primary.",
     .examples = "dfs-client admin tree go /docs\n"},
    {.name = "tree forget",
     .args = "PATH",
     .help = "turn a mirror into an ordinary directory",
     .description = "Stop mirroring or spreading the directory PATH. It keeps its "
                    "contents and becomes an ordinary directory. On an old primary, "
                    "the command also cancels an interrupted takeover.",
     .examples = "dfs-client admin tree forget /docs\n"},
    {.name = "tree mount",
     .args = "CLUSTER:PATH [PATH]",
     .help = "create a remote link to a directory of another cluster",
     .description =
         "Create the remote link PATH, which leads to the directory CLUSTER:PATH. The "
         "local path defaults to the remote path. Reads and writes below the link go "
         "directly to the other cluster. 'dfs-client rm PATH' deletes only the link.",
     .examples = "dfs-client admin tree mount office:/plant /plant\n"},
    {.name = "tree spread",
     .args = "PATH CLUSTER…",
     .help = "distribute new subdirectories over several clusters",
     .description =
         "Make dfs-client create each new subdirectory of PATH in one of the given "
         "clusters, which can include this one. It prefers a healthy cluster with the "
         "most free space, and creates a remote link here. Run the command again to "
         "change the clusters, or 'dfs-client admin tree forget' to stop.",
     .examples = "dfs-client admin tree spread /projects office plant\n"},
    {0},
};
