/* SPDX-License-Identifier: MPL-2.0 */
/* Lines with which others come into a cluster, and coming in by one. Any thread. */
#ifndef CLIENT_LIB_ACCESS_INVITATION_H
#define CLIENT_LIB_ACCESS_INVITATION_H

#include "client/lib/dfs.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster.h"
#include "msgs/control.pb-c.h"

/* *LINE, owned, is INVITATION, which says for whom it is, with what is to be known of CLUSTER. */
int invite_line (const cluster_t *cluster, Dfs__Invitation *invitation, char **line,
                 dfs_error_t *err);

/* CARD is for all people of a cluster: CONFIG becomes the cluster.cfg with which USER of that
 * one, who has PAIR, comes in. *NAME, owned, is how they are called there. */
int invite_enter (const Dfs__Invitation *card, const char *config, const char *user,
                  const keypair_t *pair, char **name, dfs_error_t *err);

#endif
