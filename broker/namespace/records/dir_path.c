/* SPDX-License-Identifier: MPL-2.0 */
/* An inode records its parent but not its name, so each component of a path takes a
 * scan of the parent's entries. */
#include "broker/namespace/records/dir_path.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"

enum {
    SCAN_MAX = 20000,          /* entries scanned for one name */
    SCAN_MAX_CACHED = 8000000, /* the same, if the result is cached */
    DEPTH_SHOWN = 64,          /* directories in a path */
};

typedef struct path_builder {
    view_t *view;
    arena_t *scratch; /* reset for each record */
    arena_t *arena;   /* holds the result */
    dfs_error_t *err;
    dir_called_t *called; /* the cache of names, or NULL */
    bool exact;           /* see dir_path_last */
} path_builder_t;

/* Scans at most MAX rows of TABLE for the name of DIR in PARENT. Returns 1, 0 or a
 * negative code. */
static int scan_for_name (path_builder_t *builder, enum table table, int max,
                          uint64_t parent, uint64_t dir, char *out, size_t *len)
{
    size_t tail = table == T_PAST_DENTRY ? 9 : 0;
    uint8_t key[KEY_MAX];
    kv_cursor_t *cursor = table_cursor (builder->view, table, builder->err);
    if (!cursor)
        return builder->err->code;
    MDB_val k = {.mv_size = key_id (key, parent), .mv_data = key}, v;
    int rc = kv_cursor_get (cursor, &k, &v, MDB_SET_RANGE), found = 0;
    const bool latest = tail && builder->exact; /* the rows are sorted by name */
    uint64_t newest = 0;
    for (int i = 0; rc == 0; i++) {
        if (memcmp (k.mv_data, key, 8) != 0 || k.mv_size <= 8 + tail)
            break;
        if (i == max) { /* a later name may follow */
            found = 0;
            break;
        }
        arena_reset (builder->scratch);
        Dfs__RecDentry *dentry = dfs__rec_dentry__unpack (
            arena_allocator (builder->scratch), v.mv_size, v.mv_data);
        const uint8_t *name = (const uint8_t *)k.mv_data + 8;
        const size_t n = k.mv_size - 8 - tail;
        const uint64_t end = latest ? ~get_be64 (name + n + 1) : 0;
        if (dentry && dentry->inode == dir && n <= NAME_MAX_LEN && end >= newest) {
            memcpy (out, name, *len = n);
            newest = end;
            found = 1;
        }
        if (found && !latest)
            break;
        rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT);
    }
    rc = table_end_scan (builder->view, table, cursor, rc, builder->err);
    return rc < 0 ? rc : found;
}

/* Works like scan_for_name for an existing directory, and caches the name. Gateways
 * look up the directories of access keys constantly, and a parent may have millions of
 * entries. *LEN must be 0 on entry. */
static int cached_name (path_builder_t *builder, uint64_t parent, uint64_t dir,
                        char *out, size_t *len)
{
    dir_called_t *called = &builder->called[dir % DIRS_CALLED];
    Dfs__RecDentry *dentry;

    if (called->dir == dir) {
        int rc = dentry_read (builder->view, builder->scratch, parent, called->name,
                              called->len, &dentry, builder->err);
        if (rc > 0 && dentry->inode == dir)
            memcpy (out, called->name, *len = called->len);
        if (rc < 0 || *len > 0)
            return rc;
    }
    int rc = scan_for_name (builder, T_DENTRY, SCAN_MAX_CACHED, parent, dir, out, len);
    if (rc > 0) {
        called->dir = dir;
        memcpy (called->name, out, called->len = *len);
    }
    return rc;
}

static int path_of (path_builder_t *builder, uint64_t dir,
                    const ProtobufCBinaryData *name, ProtobufCBinaryData *out)
{
    char path[PATH_MAX_LEN + 1];
    size_t at = sizeof path;
    if (name->len + 1 > at)
        return 0;
    memcpy (path + (at -= name->len), name->data, name->len);
    path[--at] = '/';
    for (int depth = 0; dir != ROOT_INODE && depth < DEPTH_SHOWN; depth++) {
        Dfs__RecInode *rec;
        char part[NAME_MAX_LEN];
        size_t len = 0;
        uint64_t gone;
        arena_reset (builder->scratch);
        int rc = inode_latest (builder->view, builder->scratch, dir, &rec, &gone,
                               builder->err);
        uint64_t parent = rc > 0 ? rec->parent : 0;
        if (rc > 0 && parent)
            rc = builder->called && !gone
                     ? cached_name (builder, parent, dir, part, &len)
                     : scan_for_name (builder, T_DENTRY, SCAN_MAX, parent, dir, part,
                                      &len);
        if (rc == 0 && parent)
            rc = scan_for_name (builder, T_PAST_DENTRY, SCAN_MAX, parent, dir, part,
                                &len);
        if (rc <= 0 || len + 1 > at) {
            if (rc < 0)
                return rc;
            break; /* return the known part of the path */
        }
        memcpy (path + (at -= len), part, len);
        path[--at] = '/';
        dir = parent;
    }
    if (builder->exact && dir != ROOT_INODE) {
        char top[48];
        const size_t len = (size_t)sprintf (top, "(unknown-%" PRIu64 ")", dir);

        if (len > at)
            at = sizeof path - 1;
        memcpy (path + (at -= len), top, len);
    }
    out->len = sizeof path - at;
    out->data = arena_dup (builder->arena, path + at, out->len);
    return out->data ? 0 : refuse (builder->err, DFS_ENOMEM);
}

static int get_path (namespace_t *self, arena_t *arena, uint64_t dir, bool exact,
                     ProtobufCBinaryData *out, dfs_error_t *err)
{
    dfs_error_t why;
    path_builder_t builder = {.view = &self->view,
                              .scratch = self->scratch,
                              .arena = arena,
                              .err = err ? err : &why,
                              .called = self->called,
                              .exact = exact};
    uint8_t none[1] = {0};
    const ProtobufCBinaryData nothing = {0, none};
    int rc = path_of (&builder, dir, &nothing, out);
    if (rc == 0 && out->len > 1) /* drop the trailing slash */
        out->len--;
    return rc;
}

int dir_path_get (namespace_t *self, arena_t *arena, uint64_t dir,
                  ProtobufCBinaryData *out, dfs_error_t *err)
{
    return get_path (self, arena, dir, false, out, err);
}

int dir_path_last (namespace_t *self, arena_t *arena, uint64_t dir,
                   ProtobufCBinaryData *out, dfs_error_t *err)
{
    return get_path (self, arena, dir, true, out, err);
}

int dir_path_join (view_t *view, arena_t *scratch, arena_t *arena, uint64_t dir,
                   const ProtobufCBinaryData *name, ProtobufCBinaryData *out,
                   dfs_error_t *err)
{
    path_builder_t builder = {
        .view = view, .scratch = scratch, .arena = arena, .err = err};
    return path_of (&builder, dir, name, out);
}

int dir_path_of_link (namespace_t *self, arena_t *arena, uint64_t dir, uint64_t inode,
                      ProtobufCBinaryData *out, dfs_error_t *err)
{
    dfs_error_t why;
    path_builder_t builder = {&self->view,      self->scratch, arena,
                              err ? err : &why, self->called,  false};
    char name[NAME_MAX_LEN];
    size_t len = 0;
    const int rc = scan_for_name (&builder, T_DENTRY, SCAN_MAX, dir, inode, name, &len);

    return rc < 0
               ? rc
               : path_of (&builder, dir,
                          &(ProtobufCBinaryData){rc ? len : 0, (uint8_t *)name}, out);
}
