/* SPDX-License-Identifier: MPL-2.0 */
/* Lines with which others come into a cluster, and coming in by one. Any thread. */
#ifndef CLIENT_LIB_ACCESS_INVITATION_H
#define CLIENT_LIB_ACCESS_INVITATION_H

#include "client/lib/dfs.h"
#include "client/lib/internal.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster.h"
#include "msgs/control.pb-c.h"

/* *LINE, owned, is INVITATION, which says for whom it is, with what is to be known of CLUSTER. */
int invitation_make_token (const cluster_t *cluster, Dfs__Invitation *invitation, char **line,
                 dfs_error_t *err);

#endif
