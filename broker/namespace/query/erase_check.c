/* SPDX-License-Identifier: MPL-2.0 */
/* Visits the same current and former names as the job in retention/erase.c. */
#include "broker/namespace/query/erase_check.h"

#include <string.h>

#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/readers.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/history_names.h"
#include "broker/namespace/records/inode.h"
#include "common/units.h"
#include "msgs/features.h"

typedef struct erase_walk {
    view_t *view;
    arena_t *arena;   /* holds the visited dentry */
    arena_t *scratch; /* holds one inode at a time */
    erase_check_t *check;
    dfs_error_t *err;
} erase_walk_t;

/* Leaves the depth at 0 if there is nothing to check. No file can leave the root, and
 * the operation itself refuses other users. */
static int begin (const erase_walk_t *s)
{
    erase_check_t *check = s->check;
    place_t at;

    if (!principal_is_admin (s->view->catalog, check->user))
        return 0;
    int rc = walk (s->view, s->arena, &check->where, 0, &at, s->err);
    if (rc < 0 || (at.name_len == 0 && at.inode == ROOT_INODE))
        return rc;
    check->levels[check->depth++] = (erase_level_t){
        at.parent, at.name_len ? check->up_to : 0, 0, (uint16_t)at.name_len};
    if (at.name_len)
        memcpy (check->names, at.name, at.name_len);
    else
        check->levels[check->depth++] = (erase_level_t){.dir = at.inode, .offset = 2};
    return 0;
}

static void descend (erase_check_t *check, const Dfs__RecDentry *dentry)
{
    const erase_level_t *level = &check->levels[check->depth - 1];
    const uint16_t offset = (uint16_t)(level->offset + level->len + 1);

    if (dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY && offset < PATH_MAX_LEN)
        check->levels[check->depth++] =
            (erase_level_t){.dir = dentry->inode, .offset = offset};
}

/* Returns 1 if the last location of DIR is in the erased tree, 0 or a negative code. */
static int is_inside (const erase_walk_t *s, uint64_t dir)
{
    for (int i = 0; s->check->depth > 1 && dir && dir != ROOT_INODE && i < DEPTH_MAX;
         i++) {
        Dfs__RecInode *rec;
        uint64_t end;
        if (dir == s->check->levels[1].dir)
            return 1;
        arena_reset (s->scratch);
        int rc = inode_latest (s->view, s->scratch, dir, &rec, &end, s->err);
        if (rc <= 0)
            return rc;
        dir = rec->parent;
    }
    return 0;
}

/* Fails if the deleted inode of MOVED has left the tree, and has history to lose. */
static int check_move (const erase_walk_t *s, const Dfs__RecDentry *moved)
{
    const bool is_dir = moved->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    ProtobufCBinaryData path = {0};
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    uint64_t end;
    int rc =
        past_last (s->view, T_PAST_INODE, key, key_id (key, moved->inode),
                   is_dir ? UINT64_MAX : s->check->up_to, &value, &len, &end, s->err);

    if (rc <= 0 || (rc = is_inside (s, moved->to_dir)) != 0)
        return rc < 0 ? rc : 0;
    rc = dir_path_join (s->view, s->scratch, s->arena, moved->to_dir, &moved->to_name,
                        &path, s->err);
    return rc < 0
               ? rc
               : fail (s->err, DFS_ECONFLICT,
                       "below format level %d, this would also erase %.*s, which was "
                       "moved away and then deleted: run 'dfs-client admin upgrade' "
                       "first, or prune that path first",
                       FEATURE_ERASE_MOVED, (int)(path.len < 200 ? path.len : 200),
                       (const char *)path.data);
}

/* Visits the next older dentry of the name at LEVEL, and finally the current one. */
static int visit (const erase_walk_t *s, erase_level_t *level)
{
    const char *name = s->check->names + level->offset;
    uint8_t key[KEY_MAX];
    Dfs__RecDentry *dentry;
    Dfs__RecInode *rec;
    const void *value;
    size_t len, n = key_dentry (key, level->dir, name, level->len);
    uint64_t end;
    int rc = past_last (s->view, T_PAST_DENTRY, key, n, level->until, &value, &len,
                        &end, s->err);

    if (rc < 0)
        return rc;
    level->until = rc ? end - 1 : 0;
    if (rc == 0) {
        rc = dentry_read (s->view, s->arena, level->dir, name, level->len, &dentry,
                          s->err);
        if (rc > 0)
            descend (s->check, dentry);
        return rc;
    }
    dentry = dfs__rec_dentry__unpack (arena_allocator (s->arena), len, value);
    if (!dentry)
        return broken (s->view, s->err, DFS_EDAMAGED,
                       "a directory entry in the history is damaged", end);
    rc = inode_read (s->view, s->arena, dentry->inode, &rec, s->err);
    if (rc == 0 && dentry->has_to_name)
        rc = check_move (s, dentry);
    if (rc == 0)
        descend (s->check, dentry);
    return rc;
}

static int next_name (const erase_walk_t *s, erase_level_t *level)
{
    char *name = s->check->names + level->offset;
    history_names_t names;

    history_names_init (&names, level->dir, name, level->len);
    int rc = s->check->depth > 1 ? history_names_step (s->view, &names, s->err) : 0;
    if (rc > 0) {
        level->len = (uint16_t)(names.len - 8);
        level->until = s->check->up_to;
        memcpy (name, names.key + 8, level->len);
    } else
        s->check->depth--;
    return rc;
}

int erase_check_step (namespace_reader_t *reader, erase_check_t *check, size_t max)
{
    snapshot_t snapshot;
    int rc = reader_take (reader, 0, &snapshot, &check->err);

    if (rc < 0)
        return rc;
    erase_walk_t s = {&snapshot.view, reader_scratch (reader), arena_new (MIB), check,
                      &check->err};
    rc = check->depth == 0 ? begin (&s) : 0;
    for (; rc >= 0 && check->depth > 0 && max > 0; max--) {
        erase_level_t *level = &check->levels[check->depth - 1];
        arena_reset (s.arena);
        rc = level->until ? visit (&s, level) : next_name (&s, level);
    }
    arena_destroy (&s.scratch);
    reader_give (reader, &snapshot, false);
    return rc < 0 ? rc : check->depth > 0;
}
