/* SPDX-License-Identifier: MPL-2.0 */
/* Applies content_xattrs.h to all attributes of a file. */
#include "client/lib/keys/plain_xattrs.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/lib/keys/content_xattrs.h"
#include "client/lib/keys/key_lookup.h"
#include "client/lib/session/lookup_batch.h"
#include "common/memory.h"

void plain_xattrs_add (plain_xattrs_t *self, dirkeys_t *keys, uint64_t key_id,
                       const Dfs__Xattr *stored)
{
    Dfs__Xattr plain = *stored;
    int rc = content_xattr_decrypt (keys, key_id, stored, &plain.value, NULL);

    self->lacks_key |= rc == DFS_ENOKEY;
    if (rc < 0)
        return;
    ARRAY_GROW (self->list, self->cap, self->n);
    self->list[self->n++] = memcpy (memory_zalloc (sizeof plain), &plain, sizeof plain);
}

void plain_xattrs_clear (plain_xattrs_t *self)
{
    for (size_t i = 0; i < self->n; i++) {
        free (self->list[i]->value.data);
        free (self->list[i]);
    }
    free (self->list);
    *self = (plain_xattrs_t){0};
}

static int accept_key (void *keys, const Dfs__OpenResult *result, dfs_error_t *err)
{
    return result->attr
               ? dirkeys_accept (keys, NULL, result->attr->key_id, result->key, err)
               : fail (err, DFS_EPROTO, "the broker's reply has no attributes");
}

/* An open also works in the history, unlike a key lookup. */
static int open_for_key (dfs_t *dfs, dfs_at_t at, dfs_error_t *err)
{
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = dirkeys_refresh (dfs->keys, err);
    if (rc == 0)
        rc = lookup_batch_open (&call, at, (open_options_t){0}, accept_key, dfs->keys,
                                err);
    call_end (&call);
    return rc;
}

int plain_xattrs_load_key (dfs_t *dfs, const dfs_attr_t *attr, dfs_error_t *err)
{
    const dfs_at_t at = {attr->inode, ""};
    write_key_t key;
    int rc = S_ISREG (attr->mode) ? open_for_key (dfs, at, err)
                                  : key_lookup_for_writing (dfs, at, 0, &key, err);

    explicit_bzero (&key, sizeof key);
    return rc == DFS_EPERM ? DFS_ENOKEY : rc;
}

Dfs__OpSetattr *plain_xattrs_encrypt (Dfs__OpSetattr *plain, const write_key_t *key,
                                      arena_t *arena)
{
    if (!key->id || plain->n_xattrs == 0)
        return plain;
    Dfs__OpSetattr *set = arena_need (arena, sizeof *set);
    *set = *plain;
    set->xattrs = arena_need (arena, set->n_xattrs * sizeof *set->xattrs);
    for (size_t i = 0; i < set->n_xattrs; i++) {
        Dfs__Xattr *xattr = set->xattrs[i] = arena_need (arena, sizeof *xattr);
        *xattr = *plain->xattrs[i];
        if (!xattr->has_value)
            continue;
        const ProtobufCBinaryData stored = content_xattr_encrypt (key, xattr);
        xattr->value.len = stored.len;
        xattr->value.data =
            memcpy (arena_need (arena, stored.len + 1), stored.data, stored.len);
        free (stored.data);
    }
    return set;
}
