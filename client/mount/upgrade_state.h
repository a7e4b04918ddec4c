/* SPDX-License-Identifier: MPL-2.0 */
/* Saves and loads the state that an upgrade keeps in addition to the shared memory. No
 * request may be running. */
#ifndef CLIENT_MOUNT_UPGRADE_STATE_H
#define CLIENT_MOUNT_UPGRADE_STATE_H

#include "client/lib/handover.h"
#include "client/mount/mount.h"

/* Transfers the *N open FILES. Loading creates the array, with a reference to each
 * file. */
void upgrade_state_files (handover_t *state, mount_t *mount, open_file_t ***files,
                          size_t *n);
/* Transfers the rest, which refers to the handles. Returns false if a listing is
 * unreadable. */
bool upgrade_state_handles (handover_t *state, mount_t *mount, open_file_t **files,
                            size_t n);

#endif
