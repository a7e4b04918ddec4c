/* SPDX-License-Identifier: MPL-2.0 */
/* Combines a request that changes some settings of a policy with the stored policy, so
 * that the client's outdated copy of the other settings is never written back. The
 * result is part of the replicated state. Any thread may call the function. */
#ifndef MSGS_POLICY_CHANGE_H
#define MSGS_POLICY_CHANGE_H

#include "msgs/entry.pb-c.h"

/* The bits of OpPolicySet.changes. */
enum {
    POLICY_CHANGE_REPLICAS = 1,
    POLICY_CHANGE_MIN_REPLICAS = 2,
    POLICY_CHANGE_CHUNK_SIZE = 4,
    POLICY_CHANGE_COMPRESS = 8,
    POLICY_CHANGE_CODE = 16,
    POLICY_CHANGE_CODE_AFTER = 32,
    POLICY_CHANGE_BUCKET = 64,
};

/* Gives POLICY the settings of OLD, except for those in CHANGES. POLICY may then point
 * into OLD and to STORAGE. */
void policy_change_merge (Dfs__Policy *policy, Dfs__PolicyStorage *storage,
                          const Dfs__Policy *old, uint32_t changes);

#endif
