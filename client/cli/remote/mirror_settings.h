/* SPDX-License-Identifier: MPL-2.0 */
/* Applies and reports the settings that a mirror has recorded of its primary: quotas,
 * permissions and omitted directories. The functions run on the main thread. A
 * permission is never transferred to a different user who has the same name. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_SETTINGS_H
#define CLIENT_CLI_REMOTE_MIRROR_SETTINGS_H

#include "client/link/settings.h"

/* Lists the settings that a takeover of TREE cannot keep. If APPLIES is true, it also
 * sets the quotas, permissions, groups and access keys of the old primary. */
int mirror_settings_adopt (dfs_t *dfs, const mirror_record_t *tree, bool applies,
                           dfs_error_t *err);

/* Prints the directories that the mirror TREE omits. */
void mirror_settings_print_omitted (dfs_t *dfs, const mirror_record_t *tree);
/* Copies the directories that the new primary THEIRS could never read from the old
 * primary MINE. Mirroring the new primary would otherwise delete them. */
int mirror_settings_send_omitted (const tree_root_t *mine, const tree_root_t *theirs,
                                  dfs_error_t *err);

#endif
