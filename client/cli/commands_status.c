/* SPDX-License-Identifier: MPL-2.0 */
/* This constant table defines the dfs-client commands that report on the cluster, with
 * their help text. */
#include "client/cli/verbs.h"

/* -h and -s are accepted out of habit, and change nothing. */
static const tool_option_t df_options[] = {
    {'h', "human-readable", NULL, NULL},
    {'s', "summarize", NULL, NULL},
    {0, NULL, NULL, NULL},
};

static const tool_option_t at_options[] = {
    {TOOL_AT, "at", "WHEN", TOOL_AT_HELP},
    {0, NULL, NULL, NULL},
};

static const tool_option_t status_options[] = {
    {256, "check", NULL,
     "print one line, and exit as a monitoring plugin does: 0 (OK), 1 (WARNING), 2 "
     "(CRITICAL) or 3 (UNKNOWN)"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t doctor_options[] = {
    {256, "report", "FILE",
     "also save a report for a bug in the local FILE, without secrets or file names"},
    {0, NULL, NULL, NULL},
};

const tool_verb_t status_verbs[] = {
    {.name = "status",
     .args = "",
     .help = "show the health of the cluster",
     .json = true,
     .options = status_options,
     .run = verb_status,
     .description =
         "Show the health of the cluster (ok, degraded or critical), its brokers and "
         "workers, the stored data, and any repair, conversion or reclaim in progress. "
         "If there is no leader, any "
         "reachable broker reports its own view.\n\nLAG is the number of log entries "
         "that a broker has not yet confirmed. QUARANTINED is the part of USED that "
         "holds no live replica: deleted replicas whose space is not yet released, and "
         "a small storage overhead.",
     .examples = "dfs-client status\n"
                 "dfs-client status --json | jq .health\n"},
    {.name = "doctor",
     .args = "",
     .help = "test the network and every node from this machine",
     .options = doctor_options,
     .json = true,
     .run = verb_doctor,
     .description =
         "Test the name, ports, MTU, link, clock and version of every broker and "
         "worker, and write and read test data through each worker. Name the host or "
         "link at fault, and show the conditions of the cluster. The command needs no "
         "permissions, and the workers delete the test data.\n\n"
         "--timeout applies to each step (default: 5 seconds). The exit status is 0 "
         "(OK), 1 (WARNING), 2 (CRITICAL) or 3 (UNKNOWN: a check could not run).",
     .examples = "dfs-client doctor\n"
                 "dfs-client doctor --report report.json\n"},
    {.name = "df",
     .args = "[PATH…]",
     .help = "show used and free space",
     .options = df_options,
     .json = true,
     .run = verb_df,
     .description =
         "Show the disk usage of each worker, and how it divides into "
         "files, history and snapshots. These sizes include all replicas. "
         "The last figure estimates how much more file data fits.\n\n"
         "A second table lists the replicas and shards by tier and form. DATA "
         "is their size without compression and parity. SAVED compares STORED "
         "with uncompressed replicas of the same data.\n\n"
         "With PATH, show how much file data fits at that path, taking "
         "quotas into account.",
     .examples = "dfs-client df\n"
                 "dfs-client df /projects\n"},
    {.name = "monitor",
     .args = "",
     .help = "watch the cluster in a full-screen view",
     .options = monitor_options,
     .run = verb_monitor,
     .description =
         "Show the state, throughput and load of the workers, and the progress of "
         "repair, reclaim and rebalancing. Workers with problems come first. LOAD is "
         "the higher of a worker's CPU and disk utilization.\n\n"
         "Press q or Ctrl-C to quit, j and k to scroll, and space and b to page. If "
         "the output is not a terminal, the command prints plain text.",
     .examples = "dfs-client monitor\n"
                 "dfs-client monitor --interval 2s --count 10\n"},
    {.name = "analyze",
     .args = "[PATH]",
     .help = "show replication and deduplication statistics",
     .options = analyze_options,
     .json = true,
     .run = verb_analyze,
     .description = "Show the chunk count, the deduplication ratio and the largest "
                    "files below PATH (default: /), and how the replicas of the "
                    "cluster are distributed over the workers. The command also lists "
                    "each file with a chunk that no live worker has.\n\n"
                    "With --fail, predict instead how many chunks would become "
                    "unreadable or need repair if all the named parts failed at once.",
     .examples = "dfs-client analyze\n"
                 "dfs-client analyze -n 5 /photos\n"
                 "dfs-client analyze --fail w2 --fail dc1/rack3\n"},
    {.name = "verify",
     .args = "[PATH]",
     .help = "check the replicas of files against their checksums",
     .options = at_options,
     .json = true,
     .run = verb_verify,
     .description =
         "Make the workers hash every replica and shard of every chunk at or below "
         "PATH "
         "(default: /). The command reports each damaged, missing or unreachable "
         "one, and waits for repair as long as repair makes progress.\n\n"
         "The exit status is 7 if one was damaged or missing, even if it is now "
         "repaired, and 6 if some were only unreachable.",
     .examples = "dfs-client verify /photos\n"},
    {.name = "explain",
     .args = "PATH",
     .help = "show which workers store each chunk of a file",
     .options = at_options,
     .json = true,
     .run = verb_explain,
     .description =
         "List the replicas and shards of each chunk of the file PATH, with their "
         "worker, location, last verification, form and stored size. SURVIVES is the "
         "number of workers that the chunk can still lose. The command then reports "
         "whether their count and their spread over failure domains meet the policy of "
         "the file.",
     .examples = "dfs-client explain /docs/report.pdf\n"},
    {0},
};
