/* SPDX-License-Identifier: MPL-2.0 */
/* The storage settings of a policy on the command line: their options, and their
 * columns in `admin policy list`. These functions run on the main thread. */
#ifndef CLIENT_CLI_ADMIN_POLICY_STORAGE_H
#define CLIENT_CLI_ADMIN_POLICY_STORAGE_H

#include <jansson.h>

#include "client/lib/dfs_admin.h"
#include "client/tool/table.h"

/* The options as they were given. */
typedef struct storage_options {
    bool has_compress, compress;
    bool has_code, has_code_after;
    unsigned data_shards, parity_shards; /* 0: off */
    uint64_t code_after_ns;
    bool has_bucket, bucket;
    uint64_t bucket_after_ns;
    unsigned tolerance; /* DFS_POLICY_ACCEPT_LOWER_TOLERANCE, its opposite, or 0 */
} storage_options_t;

/* Creates or changes POLICY. The storage settings that OPTIONS do not name stay as they
 * are, and a new policy takes them from the default policy. CHANGES names the other
 * settings, as for dfs_policy_update. A DRY_RUN prints the same warnings, and adds the
 * effects to the preview. */
int storage_set_policy (dfs_t *dfs, const dfs_policy_t *policy, unsigned changes,
                        const storage_options_t *options, bool dry_run,
                        dfs_error_t *err);

/* Prints N POLICIES with all their settings, as a table or as JSON. */
void policies_print (dfs_t *dfs, const dfs_policy_t *policies, size_t n);

#endif
