/* SPDX-License-Identifier: MPL-2.0 */
/* Prints the result of "status --check" in the format of monitoring plugins. The
 * functions run on the main thread, and return the plugin's exit status. */
#ifndef CLIENT_CLI_STATUS_CHECK_H
#define CLIENT_CLI_STATUS_CHECK_H

#include "client/lib/dfs.h"

int check_print_status (const dfs_status_t *status);
/* Reports that the status is not available because of ERR. */
int check_print_error (const dfs_error_t *err);

#endif
