/* SPDX-License-Identifier: MPL-2.0 */
/* Answers the lookups of directory keys, on the storage thread. */
#include "broker/namespace/access/dirkey_access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dirkey.h"

static int begin_lookup (namespace_t *self, dfs_error_t *err)
{
    arena_reset (self->scratch);
    return state_begin (self, err);
}

enum namespace_encryption namespace_encryption (namespace_t *self)
{
    uint64_t root_key = 0;

    if (!self->seeded || begin_lookup (self, NULL) < 0 ||
        table_size (&self->view, T_DIRKEY) == 0)
        return ENCRYPTED_NOWHERE;
    dirkey_of_inode (&self->view, self->scratch, ROOT_INODE, &root_key, NULL);
    return root_key ? ENCRYPTED_EVERYWHERE : ENCRYPTED_IN_PLACES;
}

int namespace_key_at (namespace_t *self, const where_t *where, bool follow, bool object,
                      uint64_t *id, bool *compress, dfs_error_t *err)
{
    const unsigned flags = (follow ? WALK_FOLLOW : 0) | (object ? WALK_LIFT : 0);
    Dfs__RecInode *rec;
    int rc = begin_lookup (self, err);

    *id = 0;
    *compress = false;
    if (rc < 0 || table_size (&self->view, T_DIRKEY) == 0)
        return rc;
    rc = dirkey_access (&self->view, self->scratch, self->asker, where, flags, &rec,
                        err);
    if (rc < 0)
        return rc;
    const Dfs__Policy *policy =
        catalog_policy (&self->catalog, catalog_base (&self->catalog, rec->policy));
    *id = rec->key_id;
    *compress = policy && policy->storage && policy->storage->compress;
    return 0;
}

int namespace_key (namespace_t *self, uint64_t id, arena_t *arena, Dfs__DirKey **out,
                   dfs_error_t *err)
{
    int rc = begin_lookup (self, err);

    return rc < 0 ? rc : dirkey_read_usable (&self->view, arena, id, out, err);
}

int namespace_next_key (namespace_t *self, uint64_t after, Dfs__DirKey **out,
                        dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val found, value;
    int rc = begin_lookup (self, err);

    if (rc < 0 || after == UINT64_MAX)
        return rc;
    rc = table_seek (&self->view, T_DIRKEY, key, key_id (key, after + 1), &found,
                     &value, err);
    return rc <= 0 ? rc
                   : dirkey_read (&self->view, self->scratch, get_be64 (found.mv_data),
                                  out, err);
}
