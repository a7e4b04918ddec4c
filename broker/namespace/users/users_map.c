/* SPDX-License-Identifier: MPL-2.0 */
/* Maps users and groups to the numbers that they have on file servers, on the storage
 * thread. A UID other than 0 belongs to at most one user, and a GID to at most one
 * group. From FEATURE_RESERVED_IDS on, that includes the numbers of the past. */
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/users/users.h"
#include "msgs/auth/user_numbers.h"
#include "msgs/features.h"

/* Removes NUMBER from the former numbers of USER, which is a copy. The new array has
 * space for one more. */
static void forget_number (op_t *op, Dfs__User *user, uint32_t number)
{
    uint32_t *kept =
        arena_need (op->scratch, (user->n_former_numbers + 1) * sizeof *kept);
    size_t n = 0;

    for (size_t i = 0; i < user->n_former_numbers; i++)
        if (user->former_numbers[i] != number)
            kept[n++] = user->former_numbers[i];
    user->former_numbers = kept;
    user->n_former_numbers = n;
}

/* Takes the number of USER from its earlier holders, if that is allowed. Returns 1 if a
 * record has changed, else 0 or a negative code. */
static int release_number (op_t *op, const Dfs__User *user, bool reuse,
                           dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const uint32_t number = user_number (user);
    int rc = 0;

    /* All checks precede the first write. */
    for (size_t i = 0; !reuse && i < catalog->n_users; i++)
        if (user_holds_number (catalog->users[i], user->group, number) &&
            !user_succeeds (user, catalog->users[i]))
            return fail_reason (err, DFS_EEXIST, REASON_ID_RESERVED, user->group,
                                number, catalog->users[i]->name);
    for (size_t i = 0; rc >= 0 && i < catalog->n_users; i++) {
        Dfs__User holder = *catalog->users[i];

        if (holder.id == user->id || !user_holds_number (&holder, user->group, number))
            continue;
        forget_number (op, &holder, number);
        if (user_number (&holder) == number)
            *(holder.group ? &holder.has_gid : &holder.has_uid) = false;
        if ((rc = catalog_write (op, T_USER, holder.id, &holder.base, err)) == 0)
            rc = 1;
    }
    return rc;
}

/* Reserves the number of OLD for its copy USER, which gets another one or none. */
static int renumber (op_t *op, const Dfs__User *old, Dfs__User *user, bool reuse,
                     dfs_error_t *err)
{
    forget_number (op, user, user_has_number (user) ? user_number (user) : UINT32_MAX);
    if (user_has_number (old))
        user->former_numbers[user->n_former_numbers++] = user_number (old);
    const int rc = catalog_check_room (&op->ns->catalog, user, err);
    return rc < 0 || !user_has_number (user) ? rc
                                             : release_number (op, user, reuse, err);
}

int users_map (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *old = principal_find (catalog, request->name);

    if (!old)
        return fail_reason (err, DFS_ENOENT, REASON_NO_PRINCIPAL, request->name);
    if (old->owner || old->gateway || (request->has_uid && old->group))
        return fail_reason (err, DFS_EINVAL, REASON_ID_INVALID);
    Dfs__User user = *old;
    principal_keep_gid (&user);
    user.has_uid = request->has_uid && request->uid != UINT32_MAX;
    user.uid = request->uid;
    user.has_gid = request->has_gid && request->gid != UINT32_MAX;
    user.gid = request->gid;
    const uint32_t id = user.group ? user.gid : user.uid;
    const Dfs__User *other = catalog_by_posix_id (catalog, user.group, id);
    if (other && other != old && (user.group ? user.has_gid : user.has_uid))
        return fail_reason (err, DFS_EEXIST, REASON_ID_TAKEN, user.group, id,
                            other->name);
    const bool keeps = user_has_number (&user) && other == old;
    const int released = keeps || namespace_level (op->ns) < FEATURE_RESERVED_IDS
                             ? 0
                             : renumber (op, old, &user, request->reuse, err);
    int rc = released < 0 ? released : acl_note_revoked (op, err);
    if (rc >= 0)
        rc = users_write (op, &user, err);
    return rc < 0 || !released ? rc : catalog_reload (op, err);
}
