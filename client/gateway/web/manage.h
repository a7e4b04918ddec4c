/* SPDX-License-Identifier: MPL-2.0 */
/* The web API for accounts, snapshots, users, permissions and quotas. Each action runs
 * on the request's thread with the handle of the logged-in user, so the brokers check
 * the permission. */
#ifndef CLIENT_GATEWAY_WEB_MANAGE_H
#define CLIENT_GATEWAY_WEB_MANAGE_H

#include "client/gateway/web/api.h"
#include "client/lib/dfs_account.h"

typedef struct account {
    uint32_t id;
    char name[DFS_ACCOUNT_TEXT];
    bool admin, password, external;
} account_t;

/* Describes the user of the request's session. */
int account_find (const gateway_t *gateway, account_t *account, dfs_error_t *err);
/* Refuses a request that lacks a confirmation, and says how its user can get one. */
void account_ask_to_confirm (const gateway_t *gateway, request_t *request);

/* account.c */
api_action_f account_describe, account_sessions, account_end_session;
/* overview.c */
api_action_f overview_get;
/* snapshots.c */
api_action_f snapshots_list, snapshots_create, snapshots_remove, snapshots_restore;
/* users.c */
api_action_f users_list, users_change, users_names;
api_action_f users_groups, users_change_group, users_audit;
/* folder_settings.c */
api_action_f folder_settings_who;
api_action_f folder_settings_get, folder_settings_share, folder_settings_quota;
api_action_f folder_settings_links, folder_settings_unpublish;

#endif
