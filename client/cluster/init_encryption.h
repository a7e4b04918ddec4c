/* SPDX-License-Identifier: MPL-2.0 */
/* Creates the encryption keys of a new cluster, on the main thread. */
#ifndef CLUSTER_INIT_ENCRYPTION_H
#define CLUSTER_INIT_ENCRYPTION_H

#include "msgs/config/cluster.h"

/* With MASTER_KEY, creates the master key unless its source already has one, and prints
 * a new recovery key. ENCRYPT_ROOT gives the root directory a managed key. */
int init_encryption (const cluster_t *cluster, bool master_key, bool encrypt_root,
                     dfs_error_t *err);

#endif
