/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "rescue", which creates a new key for the user admin after all of its keys
 * are lost. The command writes the public key to the keys directory and signals the
 * local brokers, so the key takes effect only if the leader can read that file. The
 * command runs on the main thread. */
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cluster/node.h"
#include "client/cluster/process.h"
#include "client/cluster/verbs.h"
#include "common/io.h"
#include "msgs/auth/keys.h"

enum { POLLS = 100 }; /* at intervals of 100 ms */
enum { KEY_DRY_RUN = 256 };

const tool_option_t rescue_options[] = {
    {KEY_DRY_RUN, "dry-run", NULL, "only show which keys would be replaced"},
    {0, NULL, NULL, NULL},
};

/* The local key may still be valid, and the new one may never reach the leader. A
 * repeated attempt keeps the key from before the first one. */
static int keep_previous (const char *dir, dfs_error_t *err)
{
    char *from = node_path (dir, "user-admin_secret", "");
    char *to = node_path (dir, "previous-admin_secret", "");
    keypair_t current = {0}, pending;
    const bool repeated =
        keys_load_public (dir, "rescue", "admin", &pending, NULL) == 0 &&
        keys_load_secret (dir, "user", "admin", &current, NULL) == 0 &&
        strcmp (current.public_text, pending.public_text) == 0 &&
        access (to, F_OK) == 0;
    const int rc = repeated ? 0 : io_rename (from, to, err);

    if (rc == 0)
        tool_say ("the previous key is kept as %s until the new key is active\n", to);
    explicit_bzero (&current, sizeof current);
    free (from);
    free (to);
    return rc == DFS_ENOENT ? 0 : rc;
}

/* Waits for the leader to delete the file, which it does once the key is in the
 * metadata log. Returns false after a timeout. */
static bool await_accepted (const cluster_t *cluster)
{
    char *path = node_path (cluster->keys_dir, "rescue-admin", "");
    int left = POLLS;

    while (access (path, F_OK) == 0 && left-- > 0)
        nanosleep (&(struct timespec){.tv_nsec = 100000000}, NULL);
    free (path);
    return left >= 0;
}

int verb_rescue (int argc, char **argv)
{
    dfs_error_t err = {0};
    keypair_t pair;
    bool dry_run = false;
    const char *value;

    while (tool_next (argc, argv, &value) != -1)
        dry_run = true;
    tool_operands (argc, 1, 1);
    nodes_t *nodes = nodes_new (argv[optind], NULL, 0, false);
    const cluster_t *cluster = nodes->cluster;
    if (!cluster->secure)
        tool_usage (
            "the cluster has 'security = none', so the user admin does not need a key");
    if (dry_run) {
        printf ("would replace %s/user-admin_secret, and revoke the keys of the user "
                "admin on all "
                "machines, which 'dfs-client admin user list' shows\n",
                cluster->keys_dir);
        nodes_destroy (&nodes);
        return 0;
    }
    int rc = keys_generate (&pair);
    if (rc == 0)
        rc = keep_previous (cluster->keys_dir, &err);
    if (rc == 0)
        rc = keys_save (cluster->keys_dir, "user", "admin", &pair, &err);
    if (rc == 0)
        rc = keys_save_public (cluster->keys_dir, "rescue", "admin", pair.public_key,
                               &err);
    explicit_bzero (&pair, sizeof pair);
    int status = rc < 0 ? tool_fail (NULL, &err) : 0, signaled = 0;
    for (size_t i = 0; status == 0 && i < cluster->n_brokers; i++) {
        process_t process;
        if (!nodes->all[i].local || !process_find (cluster, &nodes->all[i], &process))
            continue;
        signaled += process_signal (&process, SIGHUP, &err) == 0;
        process_close (&process);
    }
    if (status == 0 && (signaled == 0 || !await_accepted (cluster))) {
        tool_error (NULL,
                    "the new key is not active yet, because no broker on this host is "
                    "the leader: copy %s/rescue-admin to the keys directory of the "
                    "leader, then send SIGHUP to the leader",
                    cluster->keys_dir);
        status = dfs_error_status (DFS_EUNAVAIL);
    } else if (status == 0)
        tool_say ("created a new key for the user admin in %s and revoked the previous "
                  "keys\n",
                  cluster->keys_dir);
    if (status == 0)
        keys_forget (cluster->keys_dir, "previous", "admin");
    nodes_destroy (&nodes);
    return status;
}
