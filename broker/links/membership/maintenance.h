/* SPDX-License-Identifier: MPL-2.0 */
/* Upkeep of the log by the leader: it is brought up to what cluster.cfg and the keys
 * directory say (the seed of a new cluster, workers and users added later), and kept in
 * order (jobs, silent sessions, pruning). The core hears who is there. Reactor thread.
 */
#ifndef BROKER_LINKS_MEMBERSHIP_MAINTENANCE_H
#define BROKER_LINKS_MEMBERSHIP_MAINTENANCE_H

#include "broker/links/context.h"

/* Takes what storage found. Asks the log for what is missing when this broker leads. */
void maintenance_directory_received (links_t *links, mail_directory_t *mail);
/* The role or the term changed. */
void maintenance_role_changed (links_t *links);
/* Asks storage what there is to do, and does it. */
void maintenance_scan (links_t *links);
void maintenance_scan_done (links_t *links, const mail_chores_t *mail);
/* Whom the keys directory lets in is in the log from here on, with the key that is
 * there now: before the cluster comes to level 2. */
void maintenance_import_users (links_t *links);
/* When the last administrator's key is lost: whoever may write into the keys directory
 * of the broker that leads puts the public half of a new one there, as rescue-admin,
 * and this enters it. */
void maintenance_rescue_admin (links_t *links);

#endif
