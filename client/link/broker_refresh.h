/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the saved broker lists of the remote clusters current. A client learns of new
 * brokers only while it is connected, and the cluster of a primary has no other reason
 * to contact the cluster of its mirror before a takeover. */
#ifndef CLIENT_LINK_BROKER_REFRESH_H
#define CLIENT_LINK_BROKER_REFRESH_H

#include <stdatomic.h>

/* Contacts each remote cluster of the local cluster.cfg CONFIG once a minute, until
 * *STOP is set. It also runs fence_check on the local records, as USER. An unreachable
 * cluster blocks the call for seconds, so the call needs its own thread. */
void broker_refresh_run (const char *config, const char *user, const atomic_bool *stop);

#endif
