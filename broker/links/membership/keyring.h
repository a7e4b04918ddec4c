/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which keys may connect to this broker's sockets: the keys of the workers in
 * cluster.cfg, and the keys of the users in the log. Below format level 2, the users'
 * keys come from the keys directory instead. The reactor thread uses this module, and
 * so does links_new before that thread starts. */
#ifndef BROKER_LINKS_MEMBERSHIP_KEYRING_H
#define BROKER_LINKS_MEMBERSHIP_KEYRING_H

#include "broker/links/context.h"

typedef struct keyring keyring_t;

void keyring_destroy (keyring_t **self_p);
/* Rereads the keys directory, and revokes the peers whose keys are gone. Their further
 * messages are refused, and so is their next Hello. */
void keyring_reload (links_t *links);
/* Updates the allowed keys from the users in the registry, and ends the sessions that
 * are no longer valid. */
void keyring_update_users (links_t *links);

/* On the leader, sends all workers the keys that may send chunks, if the keys or the
 * term have changed. */
void keyring_publish (links_t *links);
/* On the leader, sends these keys to WORKER, which must have received its Welcome. If
 * WORKER is 0, all workers get them. */
void keyring_send_to_worker (links_t *links, uint32_t worker);

enum keyring_status {
    KEYRING_UNKNOWN,  /* the key does not belong to the user */
    KEYRING_DISABLED, /* the user or its owner is disabled */
    KEYRING_INVITED,  /* an invitation token, which only allows joining */
    KEYRING_VALID,
};
/* Returns the status of the 32-byte KEY when USER presents it. */
enum keyring_status keyring_status (const links_t *links, const Dfs__User *user,
                                    const uint8_t *key);
/* Returns the principal that connects as NAME, or NULL. The public KEY selects among
 * those that share this name. */
const Dfs__User *keyring_user (const links_t *links, const char *name,
                               const uint8_t *key);
/* Puts the current name into the Hello of JOB if the user of its key was renamed. */
void keyring_follow_rename (const links_t *links, job_t *job);

#endif
