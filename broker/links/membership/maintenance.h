/* SPDX-License-Identifier: MPL-2.0 */
/* Proposes the log entries that the leader writes on its own initiative. Some entries
 * bring the namespace up to date with cluster.cfg and the keys directory: the seed of a
 * new cluster, and workers and users that were added later. The others are periodic:
 * steps of long jobs, session expiry, scheduled snapshots and pruning.
 *
 * On every broker, the module also reports members, policies and role changes to the
 * core. It runs on the reactor thread. */
#ifndef BROKER_LINKS_MEMBERSHIP_MAINTENANCE_H
#define BROKER_LINKS_MEMBERSHIP_MAINTENANCE_H

#include "broker/links/context.h"

/* Takes ownership of a new directory and installs it in the registry. The leader then
 * proposes the missing seed, workers and users. */
void maintenance_directory_received (links_t *links, mail_directory_t *mail);
/* Handles a change of the role or the term. */
void maintenance_role_changed (links_t *links);
/* maintenance_scan asks the storage thread for periodic work, unless a scan is in
 * flight. maintenance_scan_done proposes the entries for that work. */
void maintenance_scan (links_t *links);
void maintenance_scan_done (links_t *links, const mail_chores_t *mail);
/* Proposes entries that make the users and keys in the log match the keys directory.
 * This must precede the raise to format level 2, after which only the log counts. */
void maintenance_import_users (links_t *links);
/* Restores access after the last administrator's key is lost. Anyone who can write to
 * the leader's keys directory can store a new public key there as rescue-admin, and
 * this function proposes it as the key of the user `admin`. */
void maintenance_rescue_admin (links_t *links);

/* Removes the download links whose owners have lost the permission, so that a later
 * share does not revive them. */
void maintenance_revoke_links (links_t *links);
/* Call this function once a second. */
void maintenance_expire_keys (links_t *links);

#endif
