/* SPDX-License-Identifier: MPL-2.0 */
/* Builds log operations from cluster.cfg and the keys directory. The *seed* is the
 * operation that initializes a new cluster. The functions keep no state, and allocate
 * their results in the given arena. */
#ifndef BROKER_LINKS_MEMBERSHIP_SEED_H
#define BROKER_LINKS_MEMBERSHIP_SEED_H

#include "broker/state/master_keys.h"
#include "common/arena.h"
#include "common/error.h"
#include "msgs/config/cluster.h"
#include "msgs/control.pb-c.h"

#define SEED_USERS 1024

/* Builds the seed of a cluster at format level LEVEL. Returns NULL if a key cannot be
 * read. */
Dfs__OpSeed *seed_op (const cluster_t *cluster, uint32_t level, arena_t *arena,
                      dfs_error_t *err);
/* Returns whether NODE can become a member at format LEVEL. */
bool seed_allows (const cluster_node_t *node, uint32_t level);
/* These functions build the record of the member NODE or of the administrator NAME.
 * They return NULL if the public key cannot be read. */
Dfs__Member *seed_member (const cluster_t *cluster, const cluster_node_t *node,
                          Dfs__MemberRole role, uint32_t id, arena_t *arena,
                          dfs_error_t *err);
Dfs__User *seed_user (const cluster_t *cluster, const char *name, uint32_t id,
                      arena_t *arena, dfs_error_t *err);
/* Lists the users that have a public key in the keys directory, sorted by name and
 * limited to SEED_USERS. Without security, the only user is `admin`. Returns the number
 * of names or an error code. */
int seed_users (const cluster_t *cluster, arena_t *arena, char ***names,
                dfs_error_t *err);
/* Adds the keys that "dfs-cluster init" has asked for to SEED. Returns DFS_ENOKEY if
 * they need a master key that HELD does not have yet. */
int seed_encryption (const cluster_t *cluster, master_keys_t *held, Dfs__OpSeed *seed,
                     arena_t *arena, dfs_error_t *err);

#endif
