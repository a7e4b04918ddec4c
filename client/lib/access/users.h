/* SPDX-License-Identifier: MPL-2.0 */
/* Functions of users.c that other files of libdfs use. Any thread may call them. */
#ifndef CLIENT_LIB_ACCESS_USERS_H
#define CLIENT_LIB_ACCESS_USERS_H

#include "client/lib/dfs.h"
#include "msgs/control.pb-c.h"

/* users.c. All users of the cluster, page by page, KEYS: with those that let them in. TAKE
 * ends it by another result than 0, which is returned. */
typedef int (users_page_f) (const Dfs__UsersReply *page, void *arg);
int users_list_pages (dfs_t *dfs, bool keys, users_page_f *take, void *arg,
                  dfs_error_t *err);

/* users.c: a change with the new key of user NAME has failed, as ERR says. The key goes,
 * unless the change is UNSURE, when ERR says that, too. */
void users_discard_key (const dfs_t *dfs, const char *name, bool unsure,
                        dfs_error_t *err);

#endif
