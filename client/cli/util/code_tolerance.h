/* SPDX-License-Identifier: MPL-2.0 */
/* Tells users where an erasure code tolerates fewer failures than replicas. These
 * functions run on the main thread. */
#ifndef CLIENT_CLI_UTIL_CODE_TOLERANCE_H
#define CLIENT_CLI_UTIL_CODE_TOLERANCE_H

#include "client/lib/dfs_admin.h"
#include "msgs/frames/tolerance.h"

#define TOLERANCE_TEXT 256

/* Returns the workers of STATUS that can hold shards. The caller frees the sites. */
tolerance_cluster_t code_tolerance_cluster (const dfs_status_t *status);
/* Writes "survive the loss of ..., but N replicas would survive ..." to TEXT. LOCATION
 * supplies the example of a failure domain. */
void code_tolerance_text (const tolerance_stripe_t *stripe, const tolerance_gap_t *gap,
                          const char *location, char text[TOLERANCE_TEXT]);

typedef struct code_verdict {
    bool lower;      /* the code is weaker than the replicas on today's workers */
    bool unenforced; /* also, a broker is too old to keep the replicas */
    char text[TOLERANCE_TEXT + 64];
} code_verdict_t;

/* Compares the code of STORAGE with REPLICAS. Returns 0 or a negative code. */
int code_tolerance_check (dfs_t *dfs, uint32_t replicas,
                          const dfs_policy_storage_t *storage, code_verdict_t *verdict,
                          dfs_error_t *err);
/* Prints the consequence of a VERDICT that is lower for the policy NAME. */
void code_tolerance_print (const char *name, const code_verdict_t *verdict,
                           bool accepted);
/* Does both for a stored POLICY, and prints nothing if that fails. */
void code_tolerance_warn (dfs_t *dfs, const dfs_policy_t *policy);

#endif
