/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the limits of a credential. The result only caps the permission of the
 * credential's person, so no rule in this file can widen an access. */
#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/public.h"
#include "broker/namespace/records/acl.h"

int credential_limit (const decision_t *d, uint64_t dir)
{
    const Dfs__User *key = d->key;

    if (!key)
        return MANAGE;
    if (dir == EVERYWHERE)
        return key->dir == ROOT_INODE ? (int)key->most : 0;
    if (!key->anonymous) {
        const int rc = acl_is_below (d->view, d->arena, dir, key->dir, d->err);
        return rc > 0 ? (int)key->most : rc;
    }
    if (d->action == ACCESS_READ_VERSIONS) /* public grants cover only current files */
        return 0;
    const int rc = public_find_top (d->view, d->arena, key->id, &dir, d->err);
    return rc > 0 ? READ : rc;
}
