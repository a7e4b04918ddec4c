/* SPDX-License-Identifier: MPL-2.0 */
/* Answers the lookups of directory keys, and of the policy of an upload's destination,
 * on the storage thread. */
#include <string.h>

#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/ops/dirkey_access.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"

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

/* Replaces *REC, the nearest existing inode of WHERE, with the inode whose policy a
 * commit uses. The two differ if a symbolic link has the name, because the file
 * replaces the link, and if a directory has the name of an object. */
static int find_policy_source (namespace_t *self, const where_t *where, unsigned flags,
                               Dfs__RecInode **rec, dfs_error_t *err)
{
    const bool directory = (*rec)->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    place_t at;

    if ((*rec)->type == DFS__FILE_TYPE__FILE_REGULAR ||
        (directory && !(flags & WALK_LIFT)))
        return 0;
    int rc = walk (&self->view, self->scratch, where, flags | WALK_PARENTS, &at, err);
    if (rc == 0 && directory && at.inode)
        rc = walk (&self->view, self->scratch,
                   &(where_t){at.inode, OBJECT_PLAIN, strlen (OBJECT_PLAIN)}, 0, &at,
                   err);
    if (rc < 0)
        return rc;
    const uint64_t inode =
        at.inode && at.type == DFS__FILE_TYPE__FILE_REGULAR ? at.inode : at.parent;
    return inode ? inode_must (&self->view, self->scratch, inode, rec, err) : 0;
}

int namespace_destination (namespace_t *self, const where_t *where,
                           const Dfs__KeyLookup *request, namespace_destination_t *out,
                           dfs_error_t *err)
{
    const unsigned flags =
        (request->follow ? WALK_FOLLOW : 0) | (request->object ? WALK_LIFT : 0);
    Dfs__RecInode *rec;
    int rc = begin_lookup (self, err);

    *out = (namespace_destination_t){0};
    if (rc < 0)
        return rc;
    const bool has_keys = table_size (&self->view, T_DIRKEY) > 0;
    if (!has_keys && !request->has_policy)
        return 0;
    rc = dirkey_access (&self->view, self->scratch, self->asker, where, flags, &rec,
                        err);
    const uint64_t key_id = rc == 0 ? rec->key_id : 0;
    if (rc == 0)
        rc = find_policy_source (self, where, flags, &rec, err);
    if (rc < 0) /* without keys, the commit reports a bad path */
        return has_keys || rc == DFS_EAGAIN ? rc : 0;
    /* This must agree with plan_policy in ops/file.c. */
    const bool appends = request->append && rec->type == DFS__FILE_TYPE__FILE_REGULAR;
    const uint32_t id = request->policy && !appends ? request->policy : rec->policy;
    const Dfs__Policy *base =
        catalog_policy (&self->catalog, catalog_base (&self->catalog, id));
    *out = (namespace_destination_t){.key_id = key_id,
                                     .policy = catalog_policy (&self->catalog, id),
                                     .compress = base && base->storage &&
                                                 base->storage->compress};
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
