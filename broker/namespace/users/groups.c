/* SPDX-License-Identifier: MPL-2.0 */
/* Creates and removes groups, and changes their members, on the storage thread. */
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/users/key_records.h"
#include "broker/namespace/users/users.h"

/* Adds the user MEMBER to GROUP, or removes that user. The array must have space for
 * one more member. */
static void set_member (Dfs__User *group, uint32_t member, bool remove)
{
    size_t n = 0;

    for (size_t i = 0; i < group->n_members; i++)
        if (group->members[i] != member)
            group->members[n++] = group->members[i];
    if (!remove)
        group->members[n++] = member;
    group->n_members = n;
}

int op_group_edit (op_t *op, const Dfs__OpGroupEdit *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *old = key_names_holder (op, request->name);
    Dfs__User group = DFS__USER__INIT;
    int rc = old && old->group ? 0 : users_check_name (op, request->name, err);

    if (old && !old->group)
        return fail_reason (err, DFS_EEXIST, REASON_NOT_A_GROUP, request->name);
    if (rc < 0 || (!old && request->remove))
        return rc < 0 ? rc : fail_reason (err, DFS_ENOENT, REASON_NO_GROUP);
    if (!old && catalog->n_users >= USERS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_USER_LIMIT);
    if (!old && request->n_members == 0)
        return fail_reason (err, DFS_EINVAL, REASON_GROUP_EMPTY);
    if (old)
        group = *old;
    else {
        group.id = catalog->users[catalog->n_users - 1]->id + 1;
        group.name = request->name;
        set_field (&group, group, true);
    }
    group.members =
        arena_alloc (op->scratch, (group.n_members + request->n_members + 1) *
                                      sizeof *group.members);
    if (!group.members)
        return fail_reason (err, DFS_ENOMEM, REASON_NO_MEMORY_FOR_MEMBERS);
    for (size_t i = 0; i < group.n_members; i++)
        group.members[i] = old->members[i];
    for (size_t i = 0; i < request->n_members; i++) {
        const Dfs__User *user = principal_find (catalog, request->members[i]);
        if (!user || user->group || user->owner || user->gateway)
            return fail_reason (err, DFS_ENOENT, REASON_NO_USER_NAMED,
                                request->members[i]);
        set_member (&group, user->id, request->remove);
    }
    /* An external group keeps its permissions while it is empty. */
    if ((group.n_members == 0 && !group.external) ||
        (request->remove && request->n_members == 0)) {
        group.n_members = 0;
        set_field (&group, removed, true);
    }
    rc = request->remove ? acl_note_revoked (op, err) : 0;
    return rc < 0 ? rc : users_write (op, &group, err);
}
