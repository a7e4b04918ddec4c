/* SPDX-License-Identifier: MPL-2.0 */
/* rotate_crash N [outdated]: works like "admin encryption rotate --recovery", but is
 * killed after N requests that change the cluster's keys. With "outdated", each status
 * says that all brokers have the new key, as if one had failed just afterward. The
 * linker routes the requests here. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/lib/internal.h"
#include "client/tool/admin/master_key.h"

__typeof__ (client_ask) real_request __asm__("__real_client_ask");
__typeof__ (client_ask) counted_request __asm__("__wrap_client_ask");

static unsigned long changes_left;
static bool outdated;

int counted_request (dfs_t *dfs, void *request, void *reply_p, dfs_error_t *err)
{
    const ProtobufCMessage *message = request;
    const bool changes =
        message->descriptor == &dfs__master_key__descriptor && !reply_p;

    if (changes && changes_left == 0)
        raise (SIGKILL);
    int rc = real_request (dfs, request, reply_p, err);
    if (changes && --changes_left == 0)
        raise (SIGKILL);
    if (outdated && rc == 0 && reply_p &&
        message->descriptor == &dfs__master_key__descriptor) {
        const Dfs__MasterKeyReply *status = *(Dfs__MasterKeyReply **)reply_p;
        for (size_t i = 0; i < status->n_brokers; i++)
            status->brokers[i]->holds_next = true;
    }
    return rc;
}

int main (int argc, char **argv)
{
    const master_key_change_t change = {.goal = MASTER_KEY_ROTATE_RECOVERY};
    const dfs_options_t options = {0};
    dfs_error_t err = {0};

    if (argc != 2 && argc != 3)
        return 2;
    outdated = argc == 3;
    changes_left = strtoul (argv[1], NULL, 10);
    char *path = cluster_find (NULL, &err);
    cluster_t *cluster = path ? cluster_load (path, &err) : NULL;
    dfs_t *dfs = cluster ? dfs_open (&options, &err) : NULL;
    int rc = dfs ? master_key_change (dfs, cluster, &change, &err) : err.code;
    if (rc < 0)
        fprintf (stderr, "rotate_crash: %s\n", err.text);
    dfs_close (&dfs);
    cluster_destroy (&cluster);
    free (path);
    return rc < 0;
}
