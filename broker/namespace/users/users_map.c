/* SPDX-License-Identifier: MPL-2.0 */
/* Maps users and groups to the numbers that they have on file servers, on the storage
 * thread. A UID other than 0 belongs to at most one user, and a GID to at most one
 * group. */
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/users/users.h"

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
    const int rc = acl_note_revoked (op, err);
    return rc < 0 ? rc : users_write (op, &user, err);
}
