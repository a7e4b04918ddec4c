/* SPDX-License-Identifier: MPL-2.0 */
/* This constant table defines the dfs-client commands for mirrors and other clusters,
 * with their help text. */
#include "client/cli/verbs.h"

static const tool_verb_t conflicts_commands[] = {
    {.name = "keep",
     .args = "PATH this|that|both",
     .help = "resolve one conflict",
     .description =
         "Resolve a conflict. PATH is the file with '(from CLUSTER, DATE)' in its "
         "name. A file that is replaced or deleted stays in history.\n\n"
         "'this' renames PATH to the original name, and replaces the file there. "
         "'that' deletes PATH, and keeps the file with the original name. 'both' keeps "
         "both files, and replaces the marker in PATH with a number.",
     .examples =
         "dfs-client conflicts keep '/docs/a (from b, 2026-12-24 14.05).txt' both\n"},
    {0},
};

static const tool_topic_t conflicts_topics[] = {
    {"Subcommands", "dfs-client-mirrors(1)", conflicts_commands},
    {0},
};

const tool_verb_t mirror_verbs[] = {
    {.name = "clusters",
     .args = "",
     .help = "show the health of this and other known clusters",
     .json = true,
     .run = verb_clusters,
     .description = "Show the health, leader, load, available space and request "
                    "latency of this cluster, and of each cluster that was added with "
                    "'dfs-client admin cluster add'.",
     .examples = "dfs-client clusters\n"},
    {.name = "trees",
     .args = "",
     .help = "show the state and lag of mirrors",
     .json = true,
     .run = verb_trees,
     .description =
         "Show each directory that is a mirror of another cluster, or that became the "
         "primary through a takeover. Each row shows the point in time that the mirror "
         "has reached, its lag, the data that remains and the transfer rate. Problems "
         "are explained below the table.",
     .examples = "dfs-client trees\n"},
    {.name = "where",
     .args = "PATH…",
     .help = "show which cluster stores a file",
     .json = true,
     .run = verb_where,
     .description = "Show whether each PATH is stored in this cluster, or in another "
                    "cluster through a remote link. For a path in a mirror, also show "
                    "the primary and the point in time that the mirror has reached.",
     .examples = "dfs-client where /plant/hall1/plan.pdf\n"},
    {.name = "conflicts",
     .args = "[PATH]",
     .help = "list or resolve conflicts after a takeover",
     .json = true,
     .run = verb_conflicts,
     .description = "List the files below PATH (default: /) that two clusters changed "
                    "in different ways while they were disconnected. Both versions are "
                    "kept, and one has '(from CLUSTER, DATE)' in its name.",
     .examples = "dfs-client conflicts /docs\n",
     .subcommands = conflicts_topics},
    {0},
};
