/* SPDX-License-Identifier: MPL-2.0 */
/* Prepares the master key, and the file from which the first leader learns the public
 * recovery key. The secret recovery key is printed, and is stored nowhere. */
#include "client/cluster/init_encryption.h"

#include <stdlib.h>

#include "client/cluster/node.h"
#include "client/tool/master_key.h"
#include "common/io.h"

int init_encryption (const cluster_t *cluster, bool master_key, bool encrypt_root,
                     dfs_error_t *err)
{
    key_seed_t seed = {.encrypt_root = encrypt_root};

    if (!master_key) { /* an interrupted run may have left the file */
        char *path = node_path (cluster->keys_dir, KEY_SOURCE_SEED, "");
        io_unlink (path, NULL);
        free (path);
        return DFS_OK;
    }
    if (!cluster->secure)
        return fail (err, DFS_EINVAL,
                     "cannot use a master key with 'security = none', because keys "
                     "would cross the network unencrypted");
    int rc = io_mkdir (cluster->keys_dir, 0700, err);
    if (rc == DFS_OK || rc == DFS_EEXIST)
        rc = master_key_ensure_file (cluster, err);
    if (rc >= 0)
        rc = master_key_new_recovery (seed.recovery, err);
    return rc < 0 ? rc : key_seed_write (cluster, &seed, err);
}
