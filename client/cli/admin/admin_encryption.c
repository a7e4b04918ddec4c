/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin encryption", on the main thread. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/admin/admin_commands.h"
#include "client/cli/admin/admin_shred.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_encryption.h"
#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "client/tool/admin/master_key.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"

/* --- status --- */

static uint64_t recovery_id (const Dfs__ClusterKeys *keys)
{
    return keys->recovery.len == SECRET_LEN ? keywrap_id (keys->recovery.data) : 0;
}

static json_t *id_json (uint64_t id)
{
    return id ? json_sprintf ("%016" PRIx64, id) : json_null ();
}

static const char *rotation_state (const Dfs__ClusterKeys *keys)
{
    return keys->rewrapping ? "rewrapping" : keys->next ? "announced" : "none";
}

static void status_json (const Dfs__MasterKeyReply *status)
{
    const Dfs__ClusterKeys *keys = status->keys;
    json_t *brokers = json_array ();

    for (size_t i = 0; i < status->n_brokers; i++) {
        const Dfs__BrokerKeyStatus *broker = status->brokers[i];
        json_array_append_new (brokers, json_pack ("{s:o, s:b, s:b, s:b, s:b}", "name",
                                                   out_text (broker->name), "reachable",
                                                   broker->reachable, "has_master_key",
                                                   broker->holds_master, "has_next_key",
                                                   broker->holds_next, "only_in_memory",
                                                   broker->only_in_memory));
    }
    out_json (json_pack (
        "{s:o, s:o, s:o, s:s, s:s, s:o, s:b, s:b, s:o, s:o, s:o, s:o, s:o}",
        "master_key", id_json (keys->master), "recovery_key",
        id_json (recovery_id (keys)), "next_key", id_json (keys->next), "rotation",
        rotation_state (keys), "source", status->command ? "command" : "file",
        "source_error",
        status->trouble && keys->master ? out_text (status->trouble) : json_null (),
        "root_encrypted", status->root, "worker_copy_current", status->copied,
        "managed_keys", out_number (status->managed), "end_to_end_keys",
        out_number (status->end_to_end), "shredded_keys", out_number (status->shredded),
        "keys_to_rewrap", out_number (status->to_rewrap), "brokers", brokers));
}

static void print_broker (const Dfs__ClusterKeys *keys, const Dfs__BrokerKeyStatus *b)
{
    printf ("broker %-9s %s", b->name,
            !b->reachable       ? "down"
            : b->only_in_memory ? "has the master key only in memory: do not restart it"
            : b->holds_master   ? "has the master key"
                                : "lacks the master key");
    if (b->reachable && keys->next)
        printf (", %s the new key", b->holds_next ? "has" : "lacks");
    putchar ('\n');
}

static void status_text (const Dfs__MasterKeyReply *status)
{
    const Dfs__ClusterKeys *keys = status->keys;

    if (keys->master)
        printf ("master key       %016" PRIx64
                ", from a %s\nrecovery key     %016" PRIx64 "\n",
                keys->master, status->command ? "command" : "file", recovery_id (keys));
    else
        printf ("master key       none (create one with 'dfs-client admin encryption "
                "init')\n");
    printf ("root directory   %s\ndirectory keys   %" PRIu64 " managed, %" PRIu64
            " end-to-end, %" PRIu64 " shredded\n",
            status->root ? "encrypted" : "not encrypted", status->managed,
            status->end_to_end, status->shredded);
    if (!keys->master)
        return;
    printf ("copy on workers  %s\n",
            status->copied ? "current" : "not yet confirmed under the current keys");
    for (size_t i = 0; i < status->n_brokers; i++)
        print_broker (keys, status->brokers[i]);
    if (status->trouble)
        printf ("key source       %s\n", status->trouble);
    if (keys->rewrapping)
        printf ("rotation         not finished; keys to rewrap: %" PRIu64 "\n",
                status->to_rewrap);
    else if (keys->next)
        printf ("rotation         not finished; the new key is %016" PRIx64 "\n",
                keys->next);
}

int admin_encryption_status (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    Dfs__MasterKey request = DFS__MASTER_KEY__INIT;
    SCOPED Dfs__MasterKeyReply *status = NULL;
    dfs_error_t err = {0};

    request.step = DFS__MASTER_KEY_STEP__MASTER_KEY_STATUS;
    if (client_ask (dfs, &request, &status, &err) < 0)
        return tool_fail (NULL, &err);
    if (tool_common.json)
        status_json (status);
    else
        status_text (status);
    return 0;
}

/* --- changing the master key --- */

int admin_encryption_new_key (tool_call_t *call)
{
    char text[KEY_LIST_MAX * KEY_LIST_LINE];
    key_list_t keys = {0};

    (void)call;
    master_key_generate (&keys);
    const int len = (int)key_list_format (&keys, text) - 1;
    printf (tool_common.json ? "{\"key\": \"%.*s\"}\n" : "%.*s\n", len, text);
    key_list_clear (&keys);
    explicit_bzero (text, sizeof text);
    return 0;
}

static int change_key (dfs_t *dfs, enum master_key_goal goal, const char *recovery_key,
                       bool dry_run)
{
    key_list_t keys = {0};
    const master_key_change_t change = {
        .goal = goal, .recovery_keys = recovery_key ? &keys : NULL, .dry_run = dry_run};
    dfs_error_t err = {0};
    char *path = cluster_find (tool_common.config, &err);
    cluster_t *cluster = path ? cluster_load_client (path, &err) : NULL;
    int rc = !cluster       ? err.code
             : recovery_key ? key_list_read (&keys, recovery_key, &err)
                            : 0;

    if (rc == 0)
        rc = master_key_change (dfs, cluster, &change, &err);
    key_list_clear (&keys);
    cluster_destroy (&cluster);
    free (path);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

typedef struct rotate_args {
    enum master_key_goal goal;
    bool dry_run;
} rotate_args_t;

const tool_option_t rotate_options[] = {
    {0, "recovery", NULL, "also replace the recovery key, and print it",
     TOOL_SET (rotate_args_t, goal, MASTER_KEY_ROTATE_RECOVERY)},
    {0, "dry-run", NULL, "only show which keys would be retired",
     TOOL_FLAG (rotate_args_t, dry_run)},
    {TOOL_DEFAULTS (rotate_args_t, .goal = MASTER_KEY_ROTATE)},
};

int admin_encryption_rotate (tool_call_t *call)
{
    const rotate_args_t *args = TOOL_ARGS (call, rotate_args_t);

    return change_key (tool_cluster (call), args->goal, NULL, args->dry_run);
}

int admin_encryption_init (tool_call_t *call)
{
    return change_key (tool_cluster (call), MASTER_KEY_INIT, NULL, false);
}

int admin_encryption_recover (tool_call_t *call)
{
    const char *recovery_key = TOOL_ARGS (call, recovery_args_t)->recovery_key;

    if (!recovery_key)
        tool_usage ("encryption recover needs --recovery-key FILE");
    return change_key (tool_cluster (call), MASTER_KEY_RECOVER, recovery_key, false);
}

typedef struct shred_args {
    bool force;
} shred_args_t;

const tool_option_t shred_options[] = {
    {0, "force", NULL, "confirm that the data is to be destroyed",
     TOOL_FLAG (shred_args_t, force)},
    {0, "at", "WHEN",
     "shred the directory that had PATH at WHEN: a time, a version or a snapshot name",
     TOOL_TEXT (tool_common_t, at)},
    {0},
};

int admin_encryption_shred (tool_call_t *call)
{
    char *path = path_remote (call->operands[0]);
    dfs_t *dfs = tool_cluster (call);

    dfs_read_at (dfs, 0); /* --at only selects the directory */
    const int status =
        admin_shred (dfs, path, tool_moment (), TOOL_ARGS (call, shred_args_t)->force);
    free (path);
    return status;
}
