/* SPDX-License-Identifier: MPL-2.0 */
/* Names by inode. */
#include <string.h>
#include <sys/stat.h>

#include "client/lib/file/file.h"
#include "client/lib/session/at.h"
#include "client/lib/session/lookup_batch.h"
#include "client/lib/util/attr.h"

ProtobufCBinaryData at_path (dfs_at_t at)
{
    const char *path = at.path ? at.path : "";

    return (ProtobufCBinaryData){.data = (uint8_t *)(uintptr_t)path,
                                 .len = strlen (path)};
}

int at_check (dfs_t *dfs, dfs_error_t *err)
{
    int rc = client_check (dfs, err);

    if (rc == 0 && client_facts (dfs).level_max < 2)
        rc = fail (err, DFS_EVERSION,
                   "the brokers run dfs 0.1, which does not support this operation: "
                   "upgrade the brokers");
    return rc;
}

int at_begin (call_t *call, dfs_t *dfs, dfs_error_t *err)
{
    int rc = at_check (dfs, err);

    return rc < 0 ? rc : call_begin (call, dfs, err);
}

/* --- questions --- */

int at_look (dfs_t *dfs, dfs_at_t at, bool follow, bool xattrs, at_look_f *use,
             void *arg, dfs_error_t *err)
{
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = looks_stat (&call, at, follow, xattrs, use, arg, err);
    call_end (&call);
    return rc;
}

static int use_attr (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    (void)err;
    attr_take (attr, arg);
    return 0;
}

int dfs_at_stat (dfs_t *dfs, dfs_at_t at, bool follow, dfs_attr_t *attr,
                 dfs_error_t *err)
{
    return at_look (dfs, at, follow, false, use_attr, attr, err);
}

int dfs_at_stat_two (dfs_t *dfs, dfs_at_t at, dfs_attr_t *attr, dfs_at_t other,
                     uint64_t *other_inode, dfs_error_t *err)
{
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = looks_stat_two (&call, at, use_attr, attr, other, other_inode, err);
    call_end (&call);
    return rc;
}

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
    int rc = at_look (dfs, at, false, false, use_target, &text, err);

    return rc < 0 ? rc : text.len;
}

/* --- changes --- */

typedef struct after {
    dfs_attr_t attr;
    bool known;
} after_t;

static void take_after (void *arg, const Dfs__OpResult *result)
{
    after_t *after = arg;

    after->known = result->attr != NULL;
    if (after->known)
        attr_take (result->attr, &after->attr);
}

int at_change (dfs_t *dfs, const Dfs__Op *op, dfs_at_t at, dfs_attr_t *attr,
               dfs_error_t *err)
{
    after_t after = {.known = false};
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = call_change (&call, op, attr ? take_after : NULL, &after, err);
    call_end (&call);
    if (rc < 0 || !attr)
        return rc;
    /* When the first answer got lost, the second does not have them. */
    if (!after.known)
        return dfs_at_stat (dfs, at, false, attr, err);
    *attr = after.attr;
    return 0;
}

#define SETS(name, attr, fields)                                                       \
    Dfs__OpSetattr name;                                                               \
    dfs__op_setattr__init (&name);                                                     \
    attr_set (attr, fields, &name)

int dfs_at_setattr (dfs_t *dfs, dfs_at_t at, const dfs_attr_t *attr, int fields,
                    dfs_attr_t *after, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpWrite write = DFS__OP_WRITE__INIT;
    SETS (set, attr, fields);

    if (fields & DFS_ATTR_SIZE) {
        AT_PUT (write, path, at);
        write.has_size = true;
        write.size = attr->size;
        write.set = &set;
        op.op_case = DFS__OP__OP_WRITE;
        op.write = &write;
    } else {
        AT_PUT (set, path, at);
        op.op_case = DFS__OP__OP_SETATTR;
        op.setattr = &set;
    }
    return at_change (dfs, &op, at, after, err);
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

    make->type = DFS__FILE_TYPE__FILE_REGULAR; /* without a type: as mknod(2) */
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if ((mode & S_IFMT) == types[i].mode) {
            make->type = types[i].type;
            make->has_special = types[i].special != 0;
            make->special = types[i].special;
        }
}

int at_make (dfs_t *dfs, dfs_at_t at, const dfs_attr_t *attr, const char *target,
             bool exclusive, dfs_attr_t *after, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMake make = DFS__OP_MAKE__INIT;
    SETS (set, attr,
          DFS_ATTR_MODE | (attr->uid != UINT32_MAX ? DFS_ATTR_UID : 0) |
              (attr->gid != UINT32_MAX ? DFS_ATTR_GID : 0));

    make_type (attr->mode, &make);
    AT_PUT (make, path, at);
    make.has_exclusive = true;
    make.exclusive = exclusive;
    make.has_rdev = S_ISCHR (attr->mode) || S_ISBLK (attr->mode);
    make.rdev = attr->rdev;
    make.has_target = target != NULL;
    if (target)
        make.target = at_path ((dfs_at_t){0, target});
    make.set = &set;
    op.op_case = DFS__OP__OP_MAKE;
    op.make = &make;
    return at_change (dfs, &op, at, after, err);
}

int dfs_at_make (dfs_t *dfs, dfs_at_t at, const dfs_attr_t *attr, const char *target,
                 dfs_attr_t *after, dfs_error_t *err)
{
    return at_make (dfs, at, attr, target, true, after, err);
}

typedef struct kept {
    uint64_t inode; /* 0: none */
    bool known;
} kept_t;

static void take_kept (void *arg, const Dfs__OpResult *result)
{
    *(kept_t *)arg = (kept_t){result->kept, true};
}

/* As at_change, for what takes a name away: the file may be open here. */
static int take_name (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err)
{
    kept_t kept = {.known = false};
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = call_change (&call, op, take_kept, &kept, err);
    call_end (&call);
    if (!kept.known || kept.inode != 0)
        file_kept (dfs, kept.inode);
    return rc;
}

int dfs_at_remove (dfs_t *dfs, dfs_at_t at, bool directory, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRmdir rmdir = DFS__OP_RMDIR__INIT;
    Dfs__OpUnlink unlink = DFS__OP_UNLINK__INIT;
    uint64_t keep[CHECK_KEEP_MAX];

    if (directory) {
        AT_PUT (rmdir, path, at);
        op.op_case = DFS__OP__OP_RMDIR;
        op.rmdir = &rmdir;
        return at_change (dfs, &op, at, NULL, err);
    }
    AT_PUT (unlink, path, at);
    unlink.keep = keep;
    unlink.n_keep = file_keep (dfs, at, keep);
    op.op_case = DFS__OP__OP_UNLINK;
    op.unlink = &unlink;
    return take_name (dfs, &op, err);
}

int dfs_at_rename (dfs_t *dfs, dfs_at_t from, dfs_at_t to, bool no_replace,
                   dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRename body = DFS__OP_RENAME__INIT;
    uint64_t keep[CHECK_KEEP_MAX];

    AT_PUT (body, from, from);
    AT_PUT (body, to, to);
    body.has_no_replace = true;
    body.no_replace = no_replace;
    body.keep = keep;
    body.n_keep = no_replace ? 0 : file_keep (dfs, to, keep);
    op.op_case = DFS__OP__OP_RENAME;
    op.rename = &body;
    return take_name (dfs, &op, err);
}

int dfs_at_link (dfs_t *dfs, dfs_at_t from, dfs_at_t to, dfs_attr_t *after,
                 dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLink body = DFS__OP_LINK__INIT;

    AT_PUT (body, from, from);
    AT_PUT (body, to, to);
    op.op_case = DFS__OP__OP_LINK;
    op.link = &body;
    return at_change (dfs, &op, to, after, err);
}
