/* SPDX-License-Identifier: MPL-2.0 */
/* The internal calls that carry credentials and groups to another cluster. They need an
 * administrator and format level 5. Any thread may call them. */
#ifndef CLIENT_LIB_ACCESS_CREDENTIALS_H
#define CLIENT_LIB_ACCESS_CREDENTIALS_H

#include "client/lib/access/users.h"
#include "client/lib/dfs_people.h"

/* Applies BODY. *RECEIPT, if not NULL, receives the value for Users.receipt. */
int credentials_submit (dfs_t *dfs, Dfs__OpCredentials *body, uint64_t *receipt,
                        dfs_error_t *err);
/* Gives the remote group NAME, whose ID in its own cluster is ORIGIN, exactly these
 * members. Creates the group if necessary. */
int remote_group_set (dfs_t *dfs, const char *name, uint32_t origin,
                      const char *const *members, size_t n, dfs_error_t *err);
/* Returns the ID of the holder of a GRANT from dfs_rights, for any user. It is 0 for
 * everyone, and from older brokers. */
uint32_t grant_holder_id (const dfs_grant_t *grant);

#endif
