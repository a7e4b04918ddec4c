/* SPDX-License-Identifier: MPL-2.0 */
/* Each step seeks the next key in the table `dentry`. */
#include "broker/namespace/ops/tree_walk.h"

#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "msgs/transport/envelope.h"

static size_t name_offset (const tree_walk_t *self)
{
    const char *slash = memrchr (self->path, '/', self->len);

    return slash ? (size_t)(slash - self->path) + 1 : 0;
}

int tree_walk_resume (tree_walk_t *self, op_t *op, uint64_t top,
                      const ProtobufCBinaryData *after, dfs_error_t *err)
{
    *self = (tree_walk_t){.op = op, .depth = 1, .dirs = {top}};
    if (after->len >= sizeof self->path)
        return broken (op->view, err, DFS_EDAMAGED, "a job record is malformed", top);
    for (size_t start = 0; self->len < after->len; self->len++) {
        Dfs__RecDentry *dentry;
        if ((self->path[self->len] = (char)after->data[self->len]) != '/')
            continue;
        arena_reset (op->ns->item);
        const int rc =
            dentry_read (op->view, op->ns->item, self->dirs[self->depth - 1],
                         self->path + start, self->len - start, &dentry, err);
        if (rc <= 0 || dentry->type != DFS__FILE_TYPE__FILE_DIRECTORY)
            return rc < 0 ? rc : 0;
        self->dirs[self->depth++] = dentry->inode;
        start = self->len + 1;
    }
    return 0;
}

int tree_walk_next (tree_walk_t *self, arena_t *arena, place_t *at, Dfs__RecInode **rec,
                    dfs_error_t *err)
{
    view_t *view = self->op->view;

    for (;; self->depth--) {
        const size_t offset = name_offset (self);
        const uint64_t dir = self->dirs[self->depth - 1];
        uint8_t key[KEY_MAX];
        const size_t n = key_dentry (key, dir, self->path + offset, self->len - offset);
        MDB_val k, v;

        key[n] = 0;
        int rc = table_seek (view, T_DENTRY, key, n + 1, &k, &v, err);
        if (rc > 0 && get_be64 (k.mv_data) == dir) {
            const Dfs__RecDentry *dentry =
                dfs__rec_dentry__unpack (arena_allocator (arena), v.mv_size, v.mv_data);
            if (!dentry || k.mv_size > 8 + NAME_MAX_LEN)
                return broken (view, err, DFS_EDAMAGED,
                               "a directory entry is malformed", dir);
            *at = (place_t){dir, self->path + offset, k.mv_size - 8, dentry->inode,
                            .type = dentry->type};
            memcpy (self->path + offset, (const char *)k.mv_data + 8, at->name_len);
            self->len = offset + at->name_len;
            if (at->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
                self->len < PATH_MAX_LEN) {
                self->path[self->len++] = '/';
                self->dirs[self->depth++] = at->inode;
            }
            rc = inode_must (view, arena, at->inode, rec, err);
            return rc < 0 ? rc : 1;
        }
        if (rc < 0 || self->depth == 1)
            return rc < 0 ? rc : 0;
        self->len = offset - 1;
    }
}

bool tree_walk_enters (const tree_walk_t *self)
{
    return self->len > 0 && self->path[self->len - 1] == '/';
}

void tree_walk_skip (tree_walk_t *self)
{
    self->len--;
    self->depth--;
}
