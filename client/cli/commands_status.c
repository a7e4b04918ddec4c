/* SPDX-License-Identifier: MPL-2.0 */
/* This constant table defines the dfs-client commands that report on the cluster, with
 * their help text. */
#include "client/cli/verbs.h"

/* -h and -s are accepted out of habit, and change nothing. */
static const tool_option_t df_options[] = {
    {'h', "human-readable", NULL, NULL, TOOL_IGNORED},
    {'s', "summarize", NULL, NULL, TOOL_IGNORED},
    {0},
};

static const tool_option_t at_options[] = {
    {0, "at", "WHEN", TOOL_AT_HELP, TOOL_TEXT (tool_common_t, at)},
    {0},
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
     .details =
         "The exit status is 0 whenever a broker replies, regardless of the health. "
         "With --check, a dead worker causes a warning even after its chunks have "
         "been repaired, and 3 means that something could not be checked.\n\n"
         "On a server without a user key, root can run this command, which then uses "
         "the key of a node on that server. That key cannot read files, so the result "
         "omits the paths of lost files and the state of mirrors.\n\n"
         "The section OUTPUT OF STATUS describes the tables.",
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
     .details =
         "A question mark stands for a value that could not be measured. The report "
         "names nodes and hosts, but has no keys, users or paths. The exit status is "
         "also 3 if the report could not be saved.",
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
     .details =
         "The size of a worker is the sum of its used and free space, and a dead "
         "worker shows only its last reported usage. The total covers the workers "
         "that are up. Workers with a bucket follow it, and are not part of it.\n\n"
         "Files, history and snapshots share chunks, so the command divides their "
         "space in proportion to their sizes. A read that takes over ten seconds "
         "holds a temporary snapshot, which is counted in an extra line.\n\n"
         "The estimate uses the replica count of the default policy, places each "
         "replica on a different worker, and counts only the workers that accept new "
         "data. If several workers share a file system, its free space is counted "
         "once for each of them. The sizes for a PATH do not include replicas.",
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
     .details =
         "The view also shows the brokers, the reason for a pause, and the notes of "
         "status. While no broker replies, the first row shows the duration of the "
         "outage and the time of the last reply.\n\n"
         "The column STATE shows the condition of the disk if that is not ok, and "
         "'drained' if the worker can be removed. IN and OUT are the throughput at "
         "which the worker receives and sends data. If not all workers fit on the "
         "screen, the busiest ones follow those with problems.\n\n"
         "The arrow and page keys scroll too, g or Home goes to the first row, and "
         "Ctrl-Z suspends the command. The shortest interval is 50ms.",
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
     .details =
         "The first table has these rows:\n\n"
         "all files\tThe files below PATH.\n"
         "after deduplication\tThe same files, with each distinct chunk counted once. "
         "For a very large cluster, this row is estimated from a sample. The "
         "deduplication ratio is the size in the first row divided by this size.\n"
         "only in history\tThe chunks that no current file uses. This row appears "
         "only for the root directory.\n"
         "over-replicated\tThe chunks of the whole cluster that have too many "
         "replicas.\n"
         "stored replicas\tThe replicas and shards of the whole cluster, on workers "
         "that are not dead.\n\n"
         "The next lines count the chunks of the whole cluster that are replicated, "
         "erasure-coded and in a bucket. They also give the size of the chunks that "
         "are too small or too large for erasure coding. Beyond 200,000 chunks, these "
         "counts are estimated from a sample.\n\n"
         "--fail covers the whole cluster, takes no PATH, and changes nothing. The "
         "usable disks of a worker are numbered from 1, in the order of its data "
         "directories.",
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
     .details =
         "Without --at, the command also checks the noncurrent versions in buckets, "
         "even "
         "if PATH was deleted. It names each of them by its path and its ID.\n\n"
         "A stripe is complete if all its shards are intact, degraded if enough are "
         "intact to read it, and otherwise unreadable. The exit status is 6 if a "
         "stripe has too few shards.\n\n"
         "The command stops waiting when repair has made no progress for 10 seconds, "
         "or for the time of --timeout. For each affected chunk, it then reports how "
         "many replicas or shards are intact, and whether the chunk is repaired, is "
         "waiting for repair, or has no intact replica to repair from.",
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
     .details =
         "These columns need an explanation:\n\n"
         "CHUNK\tThe position of the chunk in the file, counted from 0.\n"
         "CHUNK ID\tThe first 16 hexadecimal digits of the chunk ID.\n"
         "WORKER\tThe worker that stores the replica or shard. 'LOST' marks a chunk "
         "of which the live workers have neither a replica nor enough shards. "
         "'(inline in metadata)' marks data that the brokers store.\n"
         "LAST VERIFIED\tThe time at which the worker last found the replica intact. "
         "The column also shows 'never' if the worker does not reply.\n"
         "FORM\tA replica, an object in a bucket, or a data or parity shard with its "
         "index and code. The column adds whether it is compressed, damaged or "
         "missing.\n"
         "SURVIVES\tA bucket counts as one worker.\n\n"
         "The summary counts the chunks that are under-replicated, and those whose "
         "replicas share a failure domain although other domains exist. It also "
         "counts the stripes that lack a shard or would not survive the loss of one "
         "failure domain. The last line says how many workers the whole file can lose.",
     .examples = "dfs-client explain /docs/report.pdf\n"},
    {0},
};
