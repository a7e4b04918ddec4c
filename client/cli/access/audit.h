/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin audit", which lists the administrative changes: those to users,
 * permissions, quotas, members and policies, and the pauses of repair and reclaim. The
 * command runs on the main thread and changes nothing. */
#ifndef CLIENT_CLI_ACCESS_AUDIT_H
#define CLIENT_CLI_ACCESS_AUDIT_H

/* Prints the changes since the point in time SINCE, in the syntax of --at. NULL selects
 * all recorded changes. Returns the exit status. */
int audit_show (const char *since);

#endif
