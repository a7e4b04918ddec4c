/* SPDX-License-Identifier: MPL-2.0 */
/* The sections of cluster.cfg that apply to the whole cluster. */
#include "msgs/config/cluster_schema.h"

#include "common/units.h"
#include "msgs/copykey.h"

#define DRAFT(field) offsetof (draft_t, field)
#define FIELD(field) offsetof (cluster_t, field)

static const schema_key_t cluster_keys[] = {
    {"name", SCHEMA_TEXT, DRAFT (c.name), "dfs", .syntax = "name",
     .help = "The name that 'dfs-client status' shows, of at most 63 bytes."},
    {"id", SCHEMA_TEXT, DRAFT (id), .syntax = "id", .required = true,
     .example = "00000000000000000000000000000000",
     .help = "The unique ID of the cluster, as 32 hexadecimal digits, which "
             "'dfs-cluster init' generates. Never change it: nodes reject peers and "
             "disks that have a different ID."},
    {"security", SCHEMA_BOOL, DRAFT (c.secure), "curve", .choices = "none|curve",
     .help = "With 'curve', all traffic between dfs programs is authenticated and "
             "encrypted. With 'none', there is no authentication, no encryption of the "
             "traffic and no master key, so use it only on an isolated test network.\n"
             "Connections use the CURVE mechanism of ZeroMQ, and chunks use "
             "AES-256-GCM or ChaCha20-Poly1305 if both ends support that. The headers "
             "of those chunks, and the UDP datagrams between brokers, are only "
             "authenticated. Data on disk is encrypted only in encrypted directories."},
    {"keys", SCHEMA_TEXT, DRAFT (c.keys_dir), "keys", .syntax = "path",
     .help = "The directory that holds the key files."},
    {"user", SCHEMA_TEXT, DRAFT (c.user), "admin", .syntax = "name",
     .help = "The user that clients authenticate as, unless '--user' or 'DFS_USER' is "
             "set."},
    {"service-directory", SCHEMA_TEXT, DRAFT (c.service_dir), .syntax = "path",
     .example = "/var/lib/dfs",
     .help =
         "The absolute path of the cluster's directory on hosts with systemd. "
         "dfs-cluster(1) runs the nodes of those hosts as services of the user 'dfs'. "
         "By default, the nodes are plain processes that do not start at boot.\n"
         "The path cannot be below '/home', '/root' or '/tmp', and cannot be changed "
         "later."},
    {"web-url", SCHEMA_TEXT, DRAFT (c.web_url), .syntax = "url",
     .example = "https://files.example.org",
     .help = "The URL of the web interface in login links, invitations and download "
             "links. It has no path. By default, a link names one running gateway."},
    {"s3-url", SCHEMA_TEXT, DRAFT (c.s3_url), .syntax = "url",
     .example = "https://files.example.org:442",
     .help = "The S3 endpoint that is shown with a new access key. By default, it is "
             "that of one running gateway."},
    {"public-address", SCHEMA_TEXT, DRAFT (c.public_address), .syntax = "address",
     .example = "192.0.2.10",
     .help = "An IP address that keepalived keeps on the host of a working gateway. "
             "'dfs-cluster address set' sets this key and the two URLs."},
    {"master-key-file", SCHEMA_TEXT, DRAFT (c.master_key_file), .syntax = "path",
     .example = "keys/master-key",
     .help =
         "The file from which the brokers read the master key for encryption at rest. "
         "The default is 'master-key' in the keys directory, and dfs-cluster(1) copies "
         "the file to the brokers only if it is in that directory.\n"
         "The file must not be accessible to other users. A broker reads it every 3 "
         "seconds. A key has 64 hexadecimal digits, and there are several keys only "
         "during a rotation. Other text is allowed, and text after '#' is ignored. A "
         "new key must stand alone on its line, or after a label such as 'key:', and "
         "must be the only such key that the cluster has not used."},
    {"master-key-command", SCHEMA_TEXT, DRAFT (c.master_key_command),
     .syntax = "command", .example = "\"systemd-creds cat dfs-master-key\"",
     .help =
         "A shell command that prints the master keys, instead of 'master-key-file'.\n"
         "It runs as the broker's user in the directory of this file, and must not ask "
         "for input. Its error output goes to the broker's log, without shell traces "
         "and text that looks like a key. A broker runs it at startup, at a reload and "
         "during a rotation, and repeats it while a key is missing."},
    /* cluster_dump omits the last two keys at their defaults, for older releases. */
    {"master-key-recheck", SCHEMA_DURATION, DRAFT (c.master_key_recheck_ns), "15s",
     .help = "The interval at which a broker repeats the command, to warn of a key "
             "that is only in memory. The value 0 turns this check off."},
    {"master-key-timeout", SCHEMA_DURATION, DRAFT (c.master_key_timeout_ns),
     .min = 100 * MS, .max = 600 * SEC, .example = "30s",
     .help = "The time after which the command is killed. The default is 30s."},
};

const schema_section_t cluster_section = {
    "cluster", SCHEMA_KEYS (cluster_keys),
    "This section identifies the cluster and locates its keys."};

static const schema_key_t policy_keys[] = {
    {"replicas", SCHEMA_COUNT, FIELD (replicas), .min = 1, .max = REPLICAS_MAX,
     .example = "2",
     .help = "The number of replicas of each chunk. Each replica is on a different "
             "worker, so the count cannot exceed the number of workers. The default is "
             "2, or 1 in a cluster with fewer than two workers."},
    {"min-replicas", SCHEMA_COUNT, FIELD (min_replicas), .min = 1, .max = REPLICAS_MAX,
     .example = "2",
     .help =
         "The number of replicas that a write must store to succeed, which cannot "
         "exceed 'replicas'. The default is the value of 'replicas', but at most 2.\n"
         "The cluster accepts a write with fewer than 'replicas' only while workers "
         "are dead, and it tells the client that the write was degraded."},
    {"chunk-size", SCHEMA_SIZE, FIELD (chunk_size), "4MiB", .min = 64 * KIB,
     .max = 64 * MIB,
     .help = "The size of the chunks that clients split files into. Larger chunks need "
             "less metadata, and smaller chunks make small updates cheaper."},
    {"history", SCHEMA_DURATION, FIELD (history_ns), "24h",
     .help = "How long overwritten and deleted versions are retained."},
    {"daily-snapshots", SCHEMA_COUNT, FIELD (daily_snapshots), "0", .max = 9999,
     .help = "The number of daily snapshots to keep. Deleted data frees its space only "
             "when no snapshot has it. 'dfs-cluster init --hosts' writes 30."},
    {"compress", SCHEMA_BOOL, FIELD (compress), "on", .choices = "off|on",
     .help = "Whether clients compress chunks with zstd. A chunk that shrinks by less "
             "than an eighth is stored uncompressed."},
    {"inline-max", SCHEMA_SIZE, FIELD (inline_max), "4KiB", .max = CLUSTER_INLINE_MAX,
     .help = "The largest file that the brokers store inline, with the metadata, "
             "instead of on workers. The value 0 disables inline storage. Files are "
             "stored inline only if the cluster has at least 'replicas' brokers.\n"
             "Raising the value after the first start of the cluster has no effect. If "
             "the value is lowered, a broker that has read it passes the lower limit "
             "to clients when they connect."},
    {"inline-budget", SCHEMA_SIZE, FIELD (inline_budget), "1GiB",
     .help = "The limit on the total size of inline files. Above the limit, small "
             "files are stored on workers, and no write fails.\n"
             "Identical content counts once, however many files have it. Deleted or "
             "replaced content counts until it has expired from the history."},
    {"carry-budget", SCHEMA_SIZE, FIELD (carry_budget), "64MiB",
     .help = "The limit on the total size of carried chunks. Clients send such a "
             "chunk, of up to 64 KiB, through the metadata log, which saves one disk "
             "flush. The brokers store it until it is durable on workers. Above the "
             "limit, or with the value 0, clients send all chunks to workers."},
    {"carry-delay", SCHEMA_DURATION, FIELD (carry_delay_ns), "1s", .min = 10 * MS,
     .help = "How long the leader collects carried chunks before it sends them to "
             "workers."},
    {"upload-timeout", SCHEMA_DURATION, FIELD (upload_timeout_ns), "1h", .min = SEC,
     .help = "How long a client may be idle before the brokers discard its unfinished "
             "upload."},
    {"reclaim-grace", SCHEMA_DURATION, FIELD (reclaim_grace_ns), .min = SEC,
     .example = "1h",
     .help = "How long an unreferenced chunk is kept before its replicas are deleted, "
             "and how long the deleted replicas then stay in quarantine before their "
             "space is freed. The default is the value of 'upload-timeout', and a "
             "shorter time is an error.\n"
             "If a disk is nearly full, the worker frees quarantined replicas early, "
             "oldest first."},
    {"erase-delay", SCHEMA_DURATION, FIELD (erase_delay_ns), "12h", .min = SEC,
     .help = "How long the brokers collect erasures before they clear the erased data "
             "from their files and from the metadata backups on workers."},
    {"durability", SCHEMA_BOOL, FIELD (memory_durability), "disk",
     .choices = "disk|memory",
     .help = "With 'disk', brokers and workers sync each write to disk before they "
             "acknowledge it. With 'memory', they acknowledge without syncing, so a "
             "power failure can lose acknowledged writes. Use 'memory' only for data "
             "that you can recreate.\n"
             "Several brokers do not prevent that loss if a majority loses power at "
             "once. 'dfs-client status' prints a note while 'memory' is in effect."},
};

static const schema_key_t heartbeat_keys[] = {
    {"interval", SCHEMA_DURATION, FIELD (heartbeat_ns), "500ms", .min = 10 * MS,
     .max = 60 * SEC, .help = "How often each worker reports its state and load."},
    {"timeout", SCHEMA_DURATION, FIELD (heartbeat_timeout_ns), "2500ms", .min = 20 * MS,
     .max = 600 * SEC,
     .help = "How long a worker may send no heartbeat before the brokers declare it "
             "dead. The value must be at least twice the interval. Raise it on a slow "
             "or unreliable network."},
};

static const schema_key_t repair_keys[] = {
    {"hold", SCHEMA_DURATION, FIELD (repair_hold_ns), "10m",
     .help = "How long repair pauses when at least two failure domains, and more than "
             "a third of all, fail at once. The pause keeps a switch failure or a rack "
             "reboot from re-replicating all affected data.\n"
             "It does not delay chunks that have only one live replica. The value 0 "
             "selects the default."},
    {"shard-delay", SCHEMA_DURATION, FIELD (shard_delay_ns), "10m",
     .help = "How long an erasure-coded chunk waits for an unreachable worker before "
             "its shard is rebuilt. A chunk that would not survive the loss of another "
             "failure domain does not wait. The value 0 rebuilds every shard at once."},
    {"bandwidth", SCHEMA_SIZE, FIELD (repair_bandwidth), "0",
     .help = "The limit on all repair traffic in the cluster, in bytes per second. The "
             "value 0 means no limit. Set it if repair slows clients down."},
    {"restart-wait", SCHEMA_DURATION, FIELD (restart_wait_ns), "15m",
     .max = 7 * 24 * 3600 * SEC,
     .help = "How long repair waits for a worker that was stopped cleanly, as in a "
             "reboot. Only chunks whose missing replicas are all on such workers wait. "
             "The value 0 repairs at once."},
    {"max-fill-percent", SCHEMA_COUNT, FIELD (max_fill_percent), "90", .min = 10,
     .max = 100,
     .help = "The share of a worker's capacity up to which repair, drains, rebalancing "
             "and a return from shards to replicas may fill it. The rest stays free "
             "for writes, even if chunks then remain under-replicated."},
};

static const schema_key_t scrub_keys[] = {
    {"rate", SCHEMA_SIZE, FIELD (scrub_rate), "16MiB",
     .help = "How many bytes per second a worker reads from each of its disks. Raise "
             "it for large disks, or lower it if scrubbing slows clients down. The "
             "value 0 disables background scrubbing.\n"
             "A new replica is verified when it arrives, again within about an hour, "
             "and then every 30 days, as far as the rate allows. The scrub continues "
             "from its position after a restart. At any rate, the cluster warns of a "
             "disk that has had no complete scrub for 60 days."},
};

static const schema_key_t cache_keys[] = {
    {"size", SCHEMA_SIZE, FIELD (cache_size), "32MiB",
     .help = "The amount of memory that each worker uses for its cache. Raise it if "
             "many clients read the same data. The value 0 disables the cache."},
};

static const schema_key_t log_keys[] = {
    /* The choices are in the order of enum log_level. */
    {"level", SCHEMA_CHOICE, FIELD (log_level), "info",
     .choices = "error|warn|info|debug",
     .help = "The least severe level that nodes log. The options '-q' and '-v' of a "
             "daemon override this key."},
    {"slow", SCHEMA_DURATION, FIELD (slow_ns), "1s",
     .help = "The latency above which a node logs the event 'slow', with the ID of the "
             "request. The value 0 disables these log entries.\n"
             "The threshold applies to requests at a broker, and to each chunk that a "
             "worker stores, forwards or sends."},
};

static const schema_key_t alarm_keys[] = {
    {"command", SCHEMA_TEXT, FIELD (alarm_command), .syntax = "command",
     .example = "\"/usr/share/dfs/alarm-mail root@localhost\"",
     .help = "A shell command, which receives the details as JSON on standard input. "
             "By default, there is none.\n"
             "A command that fails, or runs for more than a minute, raises the "
             "condition 'ALARM_FAILED' and is tried again."},
    {"delay", SCHEMA_DURATION, FIELD (alarm_delay_ns), "30s", .min = SEC,
     .max = 3600 * SEC,
     .help = "The time that a change must last before it is reported."},
};

static const schema_key_t object_keys[] = {
    {"max-compliance-lock", SCHEMA_DURATION, FIELD (compliance_lock_max_ns), "3653d",
     .max = 24 * 3600 * SEC * 36525,
     .help = "The longest period for which a request or a new default retention may "
             "lock a version in compliance mode. Nobody can shorten such a lock, so "
             "the limit guards against a mistyped date. The default is ten years.\n"
             "The limit does not affect existing locks and default retentions. It also "
             "applies to imported and mirrored versions."},
    {"lifecycle-day", SCHEMA_DURATION, FIELD (lifecycle_day_ns), "24h", .min = SEC,
     .max = 24 * 3600 * SEC,
     .help = "The length of a day in lifecycle rules. Shorten it only in tests. Rules "
             "keep the value that was in effect when they were set. Object locks "
             "always count real days."},
};

const schema_section_t cluster_setting_sections[] = {
    {"policy", SCHEMA_KEYS (policy_keys),
     "The keys from 'replicas' to 'compress' define the policy named 'default' when "
     "the cluster first starts. To change that policy later, use 'dfs-client admin "
     "policy set'. The two limits for inline files are also fixed at the first start."},
    {"heartbeat", SCHEMA_KEYS (heartbeat_keys),
     "This section controls how the brokers detect failed workers."},
    {"repair", SCHEMA_KEYS (repair_keys),
     "This section controls how lost replicas are restored."},
    {"scrub", SCHEMA_KEYS (scrub_keys),
     "Workers scrub their disks in the background to verify the replicas."},
    {"cache", SCHEMA_KEYS (cache_keys),
     "Workers keep frequently read chunks in memory."},
    {"log", SCHEMA_KEYS (log_keys), "Nodes log to standard error."},
    {"alarm", SCHEMA_KEYS (alarm_keys),
     "A broker can run a command when the health of the cluster changes."},
    {"objects", SCHEMA_KEYS (object_keys),
     "This section applies to object locks and lifecycle rules."},
    {0},
};
