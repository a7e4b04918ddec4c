/* SPDX-License-Identifier: MPL-2.0 */
/* The topics under which dfs-client lists its commands. */
#include "client/cli/verbs.h"

#include "client/cli/admin/admin_commands.h"
#include "client/cli/backup/backup.h"
#include "client/cli/remote/mirror_fallback.h"
#include "client/cli/remote/mirror_routing.h"

static const tool_verb_t admin_verbs[] = {
    {.name = "admin",
     .args = TOOL_SUBCOMMAND,
     .help = "manage workers, brokers, policies and users",
     .json = true,
     .description = "Administer a running cluster. Most subcommands require an "
                    "administrator. To create, start or stop nodes, use dfs-cluster.",
     .examples = "dfs-client admin user add --write /projects anna\n"
                 "dfs-client admin policy set default --keep daily=14\n"
                 "dfs-client admin worker drain w3\n",
     .subcommands = admin_topics},
    {.name = "backup",
     .args = TOOL_SUBCOMMAND,
     .help = "back up the cluster to a disk or a bucket, and restore it",
     .json = true,
     .description = "Keep the files and settings of the cluster in an encrypted restic "
                    "repository. Run the subcommands as root, with an administrator's "
                    "key. In contrast, 'admin backup' saves only the metadata.",
     .examples = "dfs-client backup schedule --password-file password /mnt/usb/office\n",
     .subcommands = backup_topics},
    {0},
};

static const tool_topic_t topics[] = {
    {"Files and directories", "dfs-client-files(1)", file_verbs},
    {"History and snapshots", "dfs-client-history(1)", history_verbs},
    {"Buckets and versions", "dfs-client-buckets(1)", bucket_verbs},
    {"Permissions, quotas and keys", "dfs-client-access(1)", access_verbs},
    {"Encrypted directories", "dfs-client-encryption(1)", encryption_verbs},
    {"Cluster status", "dfs-client-status(1)", status_verbs},
    {"Mirrors and other clusters", "dfs-client-mirrors(1)", mirror_verbs},
    {"Administration", "dfs-client-admin(1)", admin_verbs},
    {0},
};

const tool_info_t client_info = {
    .name = "dfs-client",
    .summary = "Store and retrieve files in a dfs cluster, and administer the cluster.",
    .client = true,
    .opened = mirror_routing_enable,
    .moment = mirror_routing_sync_point,
    .instead = mirror_fallback_redirect,
    .topics = topics,
};
