/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin id", which maps users and groups to UIDs and GIDs. The command runs
 * on the main thread. */
#ifndef CLIENT_CLI_ACCESS_IDS_H
#define CLIENT_CLI_ACCESS_IDS_H

/* Runs "admin id" with the N OPERANDS that follow "id". Returns the exit status. */
int ids_run (char **operands, int n);

#endif
