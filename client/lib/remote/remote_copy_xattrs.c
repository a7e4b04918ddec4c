/* SPDX-License-Identifier: MPL-2.0 */
/* Copies only the extended attributes of a path from another cluster. remote_copy.c
 * copies those of a file together with its content. Any thread may call this
 * function. */
#include <libgen.h>
#include <stdlib.h>

#include "client/lib/internal.h"
#include "client/lib/remote/remote_version.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/posix_acl.h"

typedef struct fetched {
    xattr_set_t xattrs;
    uint64_t file_key; /* the directory key of a regular file */
    uint32_t mode;
    bool directory;
} fetched_t;

static int save_xattrs (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    dfs_stat_t st;

    (void)err;
    attr_to_stat (attr, &st);
    *(fetched_t *)arg =
        (fetched_t){xattr_set_from_attr (attr),
                    attr->type == DFS__FILE_TYPE__FILE_REGULAR ? attr->key_id : 0,
                    st.mode, st.type == DFS_DIRECTORY};
    return 0;
}

static int fetch_xattrs (dfs_t *dfs, const char *path, bool follow, fetched_t *out,
                         dfs_error_t *err)
{
    int rc;

    ROUTE (dfs, path, true, rc, err,
           at_lookup (dfs, (dfs_at_t){0, path}, follow, true, save_xattrs, out, err));
    return rc;
}

/* Narrows ACL so that it admits only users whom LIMIT admits too. Either may be NULL.
 * Returns the bits that a mode may keep. */
static uint32_t limit_acl (const Dfs__Xattr *acl, const Dfs__Xattr *limit)
{
    posix_file_t file = {.uid = ID_NONE, .gid = ID_NONE}, outer = file;

    if (!limit || !posix_acl_is_valid (
                      outer.acl = (posix_acl_t){limit->value.data, limit->value.len}))
        return 07777;
    outer.mode = posix_acl_mode (outer.acl);
    if (!acl ||
        !posix_acl_is_valid (file.acl = (posix_acl_t){acl->value.data, acl->value.len}))
        return outer.mode | 07700;
    file.mode = posix_acl_mode (file.acl);
    return posix_acl_intersect (file, acl->value.data, outer) | 07700;
}

void remote_mode_deny (version_t *source, uint32_t bits)
{
    const Dfs__Xattr *xattr = xattr_set_find (&source->xattrs, XATTR_ACL_ACCESS);
    posix_acl_t acl;

    source->mode &= ~bits;
    if (bits && xattr &&
        posix_acl_is_valid (acl = (posix_acl_t){xattr->value.data, xattr->value.len}))
        posix_acl_set_mode (xattr->value.data, acl.len, posix_acl_mode (acl) & ~bits);
}

int remote_acl_inherit (dfs_t *to, const char *dest, version_t *source,
                        dfs_error_t *err)
{
    char *copy = memory_strdup (dest);
    fetched_t outer = {0};
    int rc = fetch_xattrs (to, dest, false, &outer, err);
    const bool is_new = rc == DFS_ENOENT || rc == DFS_EPERM;

    if (is_new)
        rc = fetch_xattrs (to, dirname (copy), true, &outer, err);
    source->mode &= limit_acl (
        xattr_set_find (&source->xattrs, XATTR_ACL_ACCESS),
        xattr_set_find (&outer.xattrs, is_new ? XATTR_ACL_DEFAULT : XATTR_ACL_ACCESS));
    xattr_set_clear (&outer.xattrs);
    free (copy);
    return rc;
}

int remote_xattrs_adapt (dfs_t *to, archive_support_t *support, xattr_set_t *changes,
                         dfs_error_t *err)
{
    bool acl = false, privileged = false;

    for (size_t i = 0; i < changes->n; i++) {
        acl |= xattr_is_acl (changes->list[i]) && changes->list[i]->has_value;
        privileged |= xattr_is_privileged (changes->list[i]);
    }
    if (!acl && !privileged)
        return 0;
    if (!client_has_level (to, FEATURE_POSIX_ACLS))
        return acl ? fail (
                         err, DFS_EVERSION,
                         "cannot keep the ACL, because the destination is below format "
                         "level 4: upgrade that cluster")
                   : 0;
    const int rc =
        privileged && !support->level ? archive_support (to, "/", support, err) : 0;
    if (rc < 0)
        support->level = 0;
    else if (!support->owners)
        xattr_set_drop (changes, xattr_is_privileged);
    return rc;
}

static int apply_difference (dfs_t *to, const char *path, const fetched_t *source,
                             const fetched_t *dest, const xattr_set_t *base,
                             dfs_error_t *err)
{
    archive_attributes_t set = {UINT32_MAX, ID_NONE, ID_NONE, UINT64_MAX,
                                xattr_set_diff (&source->xattrs, &dest->xattrs, base)};
    int rc = remote_xattrs_adapt (to, &(archive_support_t){0}, &set.xattrs, err);
    const Dfs__Xattr *acl = xattr_set_find (&set.xattrs, XATTR_ACL_ACCESS);

    /* The mask of a removed ACL must not remain as the group's permissions. */
    if (acl && !acl->has_value)
        set.mode = (dest->mode & ~0777u) | (source->mode & 0777);
    if (rc == 0 && set.xattrs.n > 0)
        rc = archive_set (to, path, &set, err);
    /* The copy lacks the record of an import unless the user manages it. */
    if (rc == DFS_EPERM && xattr_set_find (&set.xattrs, IMPORT_XATTR)) {
        xattr_set_drop (&set.xattrs, xattr_is_import_record);
        rc = archive_set (to, path, &set, err);
    }
    xattr_set_clear (&set.xattrs);
    return rc;
}

/* Changes SOURCE into the attributes that DEST must have afterward. */
static void select_xattrs (xattr_set_t *source, const xattr_set_t *dest, bool directory,
                           const remote_xattrs_options_t *options)
{
    const Dfs__Xattr *limit =
        xattr_set_find (dest, directory ? XATTR_ACL_DEFAULT : XATTR_ACL_ACCESS);

    for (size_t i = source->n; i-- > 0;) {
        const Dfs__Xattr *xattr = source->list[i];
        if ((options->same_cluster && xattr_has_name (xattr, MOVE_XATTR)) ||
            (options->no_default_acl && xattr_has_name (xattr, XATTR_ACL_DEFAULT)) ||
            (options->inherit &&
             path_xattr_is_setting (xattr->name.data, xattr->name.len)))
            xattr_set_remove (source, i);
        else if (options->inherit && !options->no_limit && xattr_is_acl (xattr))
            limit_acl (xattr, limit);
    }
    for (size_t i = 0; i < dest->n; i++) {
        const Dfs__Xattr *xattr = dest->list[i];
        if (options->inherit ||
            (options->same_cluster && xattr_has_name (xattr, MOVE_XATTR)))
            xattr_set_ensure (source, (const char *)xattr->name.data, xattr->value.data,
                              xattr->value.len);
    }
}

int remote_copy_xattrs (dfs_t *from, const char *source, dfs_t *to, const char *dest,
                        const remote_xattrs_options_t *options, dfs_error_t *err)
{
    dfs_t *base = options->base;
    fetched_t of_source = {0}, of_dest = {0}, of_base = {0};
    int rc = fetch_xattrs (from, source, options->follow, &of_source, err);

    if (rc == 0)
        rc = fetch_xattrs (to, dest, false, &of_dest, err);
    if (rc == 0 && base) {
        rc = fetch_xattrs (base, options->base_path, false, &of_base, err);
        /* A path that did not exist had no attributes. */
        if (rc == DFS_ENOENT || rc == DFS_ENOTDIR)
            rc = 0;
    }
    if (options->base_path && !base) { /* both sides may have changed the ACLs */
        xattr_set_ensure (&of_base.xattrs, XATTR_ACL_ACCESS, "", 0);
        xattr_set_ensure (&of_base.xattrs, XATTR_ACL_DEFAULT, "", 0);
    }
    if (of_source.file_key != of_dest.file_key) { /* they are under different keys */
        xattr_set_drop_content_attrs (&of_source.xattrs);
        xattr_set_drop_content_attrs (&of_dest.xattrs);
    }
    select_xattrs (&of_source.xattrs, &of_dest.xattrs, of_dest.directory, options);
    if (rc == 0)
        rc = apply_difference (to, dest, &of_source, &of_dest,
                               options->base_path ? &of_base.xattrs : NULL, err);
    xattr_set_clear (&of_source.xattrs);
    xattr_set_clear (&of_dest.xattrs);
    xattr_set_clear (&of_base.xattrs);
    return rc;
}
