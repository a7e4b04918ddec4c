/* SPDX-License-Identifier: MPL-2.0 */
/* Sets and lists the UIDs and GIDs of users and groups. Any thread may call these
 * functions, and the callbacks run in that thread. */
#include "client/lib/access/users.h"
#include "client/lib/dfs_people.h"
#include "client/lib/session/at.h"

int dfs_map_ids (dfs_t *dfs, const char *name, uint32_t uid, uint32_t gid,
                 dfs_error_t *err)
{
    return at_change (dfs,
                      USER_EDIT (name, MAP, UNLESS (DFS_ID_NONE, uid, uid),
                                 UNLESS (DFS_ID_NONE, gid, gid)),
                      err);
}

typedef struct listener {
    int (*each) (const dfs_ids_t *ids, void *arg);
    void *arg;
} listener_t;

static int report_page (const Dfs__UsersReply *page, void *arg)
{
    const listener_t *to = arg;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < page->n_users; i++) {
        const Dfs__User *user = page->users[i];
        const dfs_ids_t ids = {.name = user->name,
                               .group = user->group,
                               .uid = user->has_uid ? user->uid : DFS_ID_NONE,
                               .gid = user->has_gid ? user->gid : DFS_ID_NONE};
        if (!user->removed && !user->owner && !user->gateway)
            rc = to->each (&ids, to->arg);
    }
    return rc;
}

int dfs_ids (dfs_t *dfs, int (*each) (const dfs_ids_t *ids, void *arg), void *arg,
             dfs_error_t *err)
{
    return users_list_pages (dfs, false, report_page, &(listener_t){each, arg}, err);
}
