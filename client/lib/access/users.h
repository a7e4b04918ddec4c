/* SPDX-License-Identifier: MPL-2.0 */
/* Functions of users.c that other files of libdfs use. Any thread may call them. */
#ifndef CLIENT_LIB_ACCESS_USERS_H
#define CLIENT_LIB_ACCESS_USERS_H

#include "client/lib/internal.h"
#include "common/units.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster.h"
#include "msgs/control.pb-c.h"

/* Calls ON_PAGE for each page of the list of users. If KEYS is true, the pages include
 * the public keys. A nonzero result of ON_PAGE stops the listing and is returned. */
int users_list_pages (dfs_t *dfs, bool keys, users_page_f *on_page, void *arg,
                      dfs_error_t *err);

/* Deletes the new key file of NAME after the change that should register it has failed
 * with ERR. If UNSURE is true, the change may have been applied, so the function keeps
 * the file and says so in ERR. */
void users_discard_key (const dfs_t *dfs, const char *name, bool unsure,
                        dfs_error_t *err);

#define INVITATION_LIFETIME (3ULL * 24 * 3600 * SEC)
/* Makes the invitation *TOKEN with which USER connects by PAIR. The caller frees it. */
int users_make_token (const cluster_t *cluster, const char *user, const keypair_t *pair,
                      char **token, dfs_error_t *err);
/* Returns the operation that applies a UserStep to USER. */
#define USER_EDIT(user, STEP, ...)                                                     \
    OP (user_edit, .name = message_text (user), .step = DFS__USER_STEP__USER_##STEP,   \
        __VA_ARGS__)

enum { PROGRAM_KEY_ID_LEN = 20 };
/* Generates a random access key ID. */
void program_keys_make_id (char id[PROGRAM_KEY_ID_LEN + 1]);

#endif
