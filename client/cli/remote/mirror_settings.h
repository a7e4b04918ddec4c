/* SPDX-License-Identifier: MPL-2.0 */
/* Uses a mirror's record of its primary's settings (client/link/settings.h). Main
 * thread. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_SETTINGS_H
#define CLIENT_CLI_REMOTE_MIRROR_SETTINGS_H

#include "client/link/compare.h"
#include "client/link/mirror_record.h"

/* After a takeover of TREE: sets the quotas and permissions of the old primary, and
 * lists those that it cannot set, and the directories that the mirror lacks. */
int mirror_settings_adopt (dfs_t *dfs, const mirror_record_t *tree, dfs_error_t *err);
/* Prints the directories that the mirror TREE omits. */
void mirror_settings_print_omitted (dfs_t *dfs, const mirror_record_t *tree);
/* An old primary MINE returns: copies the directories that the new primary THEIRS has
 * never been able to read. Following it would delete them otherwise. */
int mirror_settings_send_omitted (const link_tree_t *mine, const link_tree_t *theirs,
                                dfs_error_t *err);

#endif
