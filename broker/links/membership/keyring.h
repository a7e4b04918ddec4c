/* SPDX-License-Identifier: MPL-2.0 */
/* Which keys may connect to this broker's sockets: those of cluster.cfg's workers, and
 * of the users in the log. Until the cluster is at level 2 the users are those of the
 * keys directory. Reactor thread, and before it runs. */
#ifndef BROKER_LINKS_MEMBERSHIP_KEYRING_H
#define BROKER_LINKS_MEMBERSHIP_KEYRING_H

#include "broker/links/context.h"

typedef struct keyring keyring_t;

void keyring_destroy (keyring_t **self_p);
/* Reads the keys directory anew. Who came in by a key that is gone is known here no
 * more: what they send is refused, and so is their next hello. */
void keyring_reload (links_t *links);
/* The same when the log has other users. */
void keyring_update_users (links_t *links);

/* When this broker leads, its workers have heard whose keys may send chunks. */
void keyring_publish (links_t *links);
/* WORKER, which was welcomed, hears it; 0: all do. */
void keyring_send_to_worker (links_t *links, uint32_t worker);

enum keyring_status {
    KEYRING_UNKNOWN,      /* not a key of the user */
    KEYRING_DISABLED,     /* the user is disabled */
    KEYRING_INVITED, /* it may join, and nothing else */
    KEYRING_VALID,
};
/* What KEY (32 bytes) is good for in the hands of USER. */
enum keyring_status keyring_status (const links_t *links, const Dfs__User *user,
                              const uint8_t *key);

#endif
