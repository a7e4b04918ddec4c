/* SPDX-License-Identifier: MPL-2.0 */
/* Records a rotation of cluster-hmac, on the storage thread. The metadata stores only
 * the public ID of that key. */
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/users/users.h"

uint64_t namespace_hmac_id (const namespace_t *self)
{
    return self->seeded ? self->seed->hmac_id : 0;
}

/* All web sessions end, because any of them may have begun with a forged login link. */
int users_set_hmac (op_t *op, uint64_t id, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    Dfs__RecSeed seed = *op->ns->seed;

    set_field (&seed, hmac_id, id);
    int rc = table_write (op, T_META, "seed", 4, &seed.base, PUT_ANY, err);
    const unsigned records = op->records;
    for (size_t i = 0; rc == 0 && i < catalog->n_users; i++) {
        Dfs__User user = *catalog->users[i];

        if (!user.web || user.web->n_sessions == 0)
            continue;
        accounts_end_sessions (op, &user);
        rc = catalog_write (op, T_USER, user.id, &user.base, err);
        op->records = records; /* the size of the catalog limits these writes */
    }
    if (rc == 0)
        rc = state_load_seed (op->ns, err);
    return rc < 0 ? rc : catalog_reload (op, err);
}
