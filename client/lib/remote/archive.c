/* SPDX-License-Identifier: MPL-2.0 */
/* Stores files and their owners, extended attributes and links for "dfs-client sync".
 * Any thread may call these functions. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/put/store.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/memory.h"
#include "msgs/features.h"

static int note_user (const dfs_user_t *user, void *arg)
{
    archive_support_t *own = arg;

    if (dfs_user_is_self (user))
        own->owners = user->owner ? user->mount : user->admin;
    return 0;
}

static int support_here (dfs_t *dfs, const char *path, archive_support_t *out,
                         dfs_error_t *err)
{
    dfs_attr_t attr;

    *out = (archive_support_t){.level = client_facts (dfs).level};
    if (out->level < FEATURE_USERS_IN_LOG)
        return 0;
    int rc = dfs_at_stat (dfs, (dfs_at_t){0, path}, true, &attr, err);
    if (rc != DFS_EELSEWHERE)
        rc = dfs_users (dfs, note_user, out, err);
    return rc == DFS_EPERM ? 0 : rc;
}

int archive_support (dfs_t *dfs, const char *path, archive_support_t *out,
                     dfs_error_t *err)
{
    int rc;

    ROUTE (dfs, path, false, rc, err, support_here (dfs, path, out, err));
    return rc;
}

static int save_xattrs (void *out, const Dfs__Attr *attr, dfs_error_t *err)
{
    (void)err;
    *(xattr_set_t *)out = xattr_set_from_attr (attr);
    return 0;
}

int archive_read_xattrs (dfs_t *dfs, const char *path, bool follow, xattr_set_t *out,
                         dfs_error_t *err)
{
    int rc;

    *out = (xattr_set_t){0};
    ROUTE (dfs, path, true, rc, err,
           at_lookup (dfs, (dfs_at_t){0, path}, follow, true, save_xattrs, out, err));
    return rc;
}

/* Returns the message for CHANGE without its time. It borrows the extended attributes.
 */
static Dfs__OpSetattr message_of (const archive_attributes_t *change)
{
    Dfs__OpSetattr set = DFS__OP_SETATTR__INIT;

    attr_set (
        &(dfs_attr_t){.mode = change->mode, .uid = change->uid, .gid = change->gid},
        (change->mode != UINT32_MAX ? DFS_ATTR_MODE : 0) |
            (change->uid != ID_NONE ? DFS_ATTR_UID : 0) |
            (change->gid != ID_NONE ? DFS_ATTR_GID : 0),
        &set);
    set.xattrs = change->xattrs.list;
    set.n_xattrs = change->xattrs.n;
    return set;
}

static int set_here (dfs_t *dfs, dfs_at_t at, const archive_attributes_t *change,
                     dfs_error_t *err)
{
    Dfs__OpSetattr set = message_of (change);

    AT_PUT (set, path, at);
    set.has_mtime_ns = change->mtime_ns != UINT64_MAX;
    set.mtime_ns = change->mtime_ns;
    return at_change (dfs, OP_OF (setattr, &set), err);
}

int archive_set (dfs_t *dfs, const char *path, const archive_attributes_t *change,
                 dfs_error_t *err)
{
    int rc;

    ROUTE (dfs, path, false, rc, err, set_here (dfs, (dfs_at_t){0, path}, change, err));
    return rc;
}

int archive_make_special (dfs_t *dfs, const char *path, uint32_t mode, uint64_t rdev,
                          dfs_error_t *err)
{
    const dfs_attr_t attr = {
        .mode = mode, .uid = ID_NONE, .gid = ID_NONE, .rdev = rdev};
    int rc;

    ROUTE (dfs, path, false, rc, err,
           dfs_at_make (dfs, (dfs_at_t){0, path}, &attr, NULL, NULL, err));
    return rc;
}

int archive_link (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err)
{
    char *found[2] = {NULL, NULL};
    dfs_t *there;
    int rc = dfs_at_link (dfs, (dfs_at_t){0, from}, (dfs_at_t){0, to}, NULL, err);

    if (rc != DFS_EELSEWHERE || (rc = route_pair (dfs, (const char *const[]){from, to},
                                                  &there, found, err)) < 0)
        return rc;
    rc = archive_link (there, found[0], found[1], err);
    free (found[0]);
    free (found[1]);
    return rc;
}

/* --- uploads --- */

typedef struct described {
    const archive_put_hooks_t *hooks;
    size_t index;
    archive_attributes_t change;
    Dfs__OpSetattr set;
} described_t;

static int on_opened (source_t *source, void *arg, dfs_error_t *err)
{
    described_t *self = arg;

    xattr_set_clear (&self->change.xattrs);
    self->change = (archive_attributes_t){0};
    int rc = self->hooks->describe (self->index, source->fd, &self->change,
                                    self->hooks->arg, err);
    self->set = message_of (&self->change);
    self->set.has_mode &= self->hooks->exact_modes || self->set.n_xattrs > 0 ||
                          self->set.has_uid || self->set.has_gid;
    source->mode = self->change.mode & ~MODE_SET_ID;
    source->small_holes = self->hooks->small_holes;
    return rc;
}

int archive_put (dfs_t *dfs, dfs_put_item_t *items, size_t n,
                 const dfs_put_options_t *options, const archive_put_hooks_t *hooks,
                 dfs_error_t *err)
{
    put_request_t *requests = memory_zalloc (n * sizeof *requests);
    described_t *files = memory_zalloc (n * sizeof *files);

    for (size_t i = 0; i < n; i++) {
        files[i] = (described_t){.hooks = hooks, .index = i};
        requests[i] = (put_request_t){
            .source = {.kind = PUT_SOURCE_FILE,
                       .file = {items[i].source, items[i].fd, on_opened, &files[i]}},
            .item = &items[i],
            .attributes = &files[i].set};
    }
    int rc = put_commit_files (dfs, requests, n, options, err);
    for (size_t i = 0; i < n; i++)
        xattr_set_clear (&files[i].change.xattrs);
    free (files);
    free (requests);
    return rc;
}
