/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the tokens that invite a user, or the users of another cluster. Any thread may
 * call this function. */
#ifndef CLIENT_LIB_ACCESS_INVITATION_H
#define CLIENT_LIB_ACCESS_INVITATION_H

#include "client/lib/dfs.h"
#include "client/lib/internal.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster.h"
#include "msgs/control.pb-c.h"

/* Adds the identity and the brokers of CLUSTER to INVITATION, in which the caller has
 * named the invitee. Encodes the result as *TOKEN, which the caller frees. */
int invitation_make_token (const cluster_t *cluster, Dfs__Invitation *invitation,
                           char **token, dfs_error_t *err);

#endif
