/* SPDX-License-Identifier: MPL-2.0 */
/* People of other clusters that this one knows: they come in here by their own keys. Main
 * thread. */
#ifndef CLIENT_CLI_REMOTE_CLUSTERS_USERS_H
#define CLIENT_CLI_REMOTE_CLUSTERS_USERS_H

#include "msgs/control.pb-c.h"

/* Who is in the cluster NAME comes in from now on, and a dfs-link keeps that so. Returns the
 * exit status. */
int clusters_users_admit (const char *name);
/* Nobody from there does any more. */
int clusters_users_revoke (const char *name);
/* CARD is for all people of this cluster: the other one is called NAME here from now on, and
 * this user comes in there. */
int clusters_users_join (const Dfs__Invitation *card, const char *name);

#endif
