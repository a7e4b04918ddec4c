/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the passwords of external users through libpam. The host's daemon, such as
 * winbindd or nslcd, talks to the directory. Any thread may call this function. */
#ifndef CLIENT_GATEWAY_PAM_H
#define CLIENT_GATEWAY_PAM_H

#include "client/lib/dfs_account.h"

/* Checks the PASSWORD of ACCOUNT, who connects from ADDRESS, with the PAM SERVICE.
 * Returns DFS_EPERM for a wrong password or a blocked account, DFS_EINVAL for a right
 * password that has expired, and DFS_EUNAVAIL if the check could not be made. */
int pam_check (const char *service, const dfs_external_account_t *account,
               const char *password, const char *address, dfs_error_t *err);

#endif
