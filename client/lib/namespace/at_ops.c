/* SPDX-License-Identifier: MPL-2.0 */
/* Creates, links and changes files that are addressed by inode. Any thread may call
 * these functions. */
#include <string.h>
#include <sys/stat.h>

#include "client/lib/namespace/at_ops.h"
#include "client/lib/internal.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "msgs/check.h"
#include "msgs/transport/envelope.h"

typedef struct link_text {
    char *buf;
    size_t size;
    ssize_t len;
} link_text_t;

static int use_target (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    link_text_t *text = arg;

    if (!attr->has_target)
        return fail (err, DFS_EINVAL, "not a symbolic link");
    text->len = (ssize_t)attr->target.len;
    memcpy (text->buf, attr->target.data,
            text->size < attr->target.len ? text->size : attr->target.len);
    return 0;
}

ssize_t dfs_at_readlink (dfs_t *dfs, dfs_at_t at, char *buf, size_t size,
                         dfs_error_t *err)
{
    link_text_t text = {buf, size, 0};
    int rc = at_lookup (dfs, at, false, false, use_target, &text, err);

    return rc < 0 ? rc : text.len;
}

static int use_group (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    (void)err;
    *(uint32_t *)arg = attr->gid;
    return 0;
}

int at_group (dfs_t *dfs, dfs_at_t at, uint32_t *gid, dfs_error_t *err)
{
    return at_lookup (dfs, at, false, false, use_group, gid, err);
}

#define SETS(name, attr, fields)                                                       \
    Dfs__OpSetattr name;                                                               \
    dfs__op_setattr__init (&name);                                                     \
    attr_set (attr, fields, &name)

int dfs_at_setattr (dfs_t *dfs, dfs_at_t at, const dfs_attr_t *attr, int fields,
                    dfs_attr_t *after, dfs_error_t *err)
{
    SETS (set, attr, fields);

    if (!(fields & DFS_ATTR_SIZE)) {
        AT_PUT (set, path, at);
        return at_change_version (dfs, OP_OF (setattr, &set), at, after, NULL, err);
    }
    if (check_file_range (attr->size, 0, err) < 0)
        return DFS_ETOOBIG;
    return at_change_version (
        dfs, OP (write, AT (path, at), WITH (size, attr->size), .set = &set), at, after,
        NULL, err);
}

static void make_type (uint32_t mode, Dfs__OpMake *make)
{
    static const struct {
        uint32_t mode;
        Dfs__FileType type;
        Dfs__SpecialKind special;
    } types[] = {
        {S_IFREG, DFS__FILE_TYPE__FILE_REGULAR, 0},
        {S_IFDIR, DFS__FILE_TYPE__FILE_DIRECTORY, 0},
        {S_IFLNK, DFS__FILE_TYPE__FILE_SYMLINK, 0},
        {S_IFIFO, DFS__FILE_TYPE__FILE_SPECIAL, DFS__SPECIAL_KIND__SPECIAL_FIFO},
        {S_IFSOCK, DFS__FILE_TYPE__FILE_SPECIAL, DFS__SPECIAL_KIND__SPECIAL_SOCKET},
        {S_IFCHR, DFS__FILE_TYPE__FILE_SPECIAL, DFS__SPECIAL_KIND__SPECIAL_CHARACTER},
        {S_IFBLK, DFS__FILE_TYPE__FILE_SPECIAL, DFS__SPECIAL_KIND__SPECIAL_BLOCK},
    };

    make->type = DFS__FILE_TYPE__FILE_REGULAR; /* the default, as in mknod(2) */
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if ((mode & S_IFMT) == types[i].mode) {
            make->type = types[i].type;
            make->has_special = types[i].special != 0;
            make->special = types[i].special;
        }
}

int at_make (dfs_t *dfs, dfs_at_t at, const dfs_attr_t *attr, const char *target,
             bool exclusive, dfs_attr_t *after, dfs_version_info_t *draft,
             dfs_error_t *err)
{
    SETS (set, attr,
          DFS_ATTR_MODE | (attr->uid != UINT32_MAX ? DFS_ATTR_UID : 0) |
              (attr->gid != UINT32_MAX ? DFS_ATTR_GID : 0));
    Dfs__Op *op =
        OP (make, AT (path, at), WITH (exclusive, exclusive),
            .has_rdev = S_ISCHR (attr->mode) || S_ISBLK (attr->mode),
            .rdev = attr->rdev, .has_target = target != NULL, .target = BYTES (target),
            .set = &set, NONZERO (masked_bits, MODE_MASKED_BITS (attr->mode)),
            NONZERO (draft, draft != NULL));

    make_type (attr->mode, op->make);
    return at_change_version (dfs, op, at, after, draft, err);
}

int dfs_at_make (dfs_t *dfs, dfs_at_t at, const dfs_attr_t *attr, const char *target,
                 dfs_attr_t *after, dfs_error_t *err)
{
    return at_make (dfs, at, attr, target, true, after, NULL, err);
}

int dfs_at_link (dfs_t *dfs, dfs_at_t from, dfs_at_t to, dfs_attr_t *after,
                 dfs_error_t *err)
{
    return at_change_version (dfs, OP (link, AT (from, from), AT (to, to)), to, after,
                              NULL, err);
}
