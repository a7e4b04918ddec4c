/* SPDX-License-Identifier: MPL-2.0 */
/* Draws the operations on files, directories, versions and the history. */
#include <inttypes.h>

#include "msgs/chunk_cipher.h"
#include "msgs/crypto/keywrap.h"
#include "t/sim/access/draw.h"

enum { LENGTH = 1000 };

/* --- content --- */

static Dfs__KeyUse *key_at (world_t *w, const char *path)
{
    Dfs__KeyUse *key = NEW (key_use);

    key->id =
        w->now && *path ? w->now->nodes[model_deepest (w->now, ROOT, path + 1)].key : 0;
    return key->id ? key : NULL;
}

/* The first byte of the digest numbers the content. A refused write frees its number.
 */
static Dfs__Extent *new_content (world_t *w, bool encrypted)
{
    Dfs__Extent *extent = NEW (extent);

    if (!w->now || w->readers[w->contents])
        w->contents++;
    assert_true (w->contents < CONTENTS_MAX);
    extent->length = LENGTH;
    message_set (extent, digest, pick_bytes (w, 32));
    extent->digest.data[0] = (uint8_t)w->contents;
    message_set (extent, chunk_length, LENGTH + (encrypted ? SEGMENT_TAG : 0));
    if (encrypted) {
        extent->encryption = NEW (encryption);
        extent->encryption->generation = 1;
        extent->encryption->salt = extent->digest;
        extent->encryption->plain_length = LENGTH;
    }
    return extent;
}

/* Sometimes turns PATH into that of an S3 object, whose bucket is its first name. */
static bool as_object (world_t *w, ProtobufCBinaryData *path)
{
    const char *text = (const char *)path->data,
               *slash = *text == '/' ? strchr (text + 1, '/') : NULL;

    if (!slash || BIT (w->actor) & CALLERS ||
        !(w->script ? w->actor > MOUNT : exotic (w, 15)))
        return false;
    ns_text (path, world_text (w, "%.*s/%s", (int)(slash - text), text, slash));
    return true;
}

Dfs__OpCommit *new_file (world_t *w, const char *path)
{
    Dfs__OpCommit *body = NEW (op_commit);

    SET_PATH (body, path, path);
    message_set (body, create, true);
    message_set (body, replace, true);
    message_set (body, keep_mode, true);
    body->key = key_at (w, path);
    body->size = LENGTH;
    message_add (w->arena, body, extents, new_content (w, body->key));
    return body;
}

void *draw_commit (world_t *w)
{
    Dfs__OpCommit *body = new_file (w, pick_target (w, FILES));

    message_tell (body, object, as_object (w, &body->path));
    message_tell (body, append, !body->object && chance (w, 15));
    message_tell (body, replace, !body->append && !exotic (w, 10));
    message_tell (body, make_parents, body->object || exotic (w, 20));
    message_tell (body, keep_mode, !exotic (w, 25));
    if (!body->keep_mode)
        message_set (body, mode, chance (w, 50) ? 0600 : 0666);
    return body;
}

void *draw_stage (world_t *w)
{
    Dfs__OpStage *body = NEW (op_stage);

    body->upload = 1;
    message_add (w->arena, body, extents, new_content (w, false));
    return body;
}

void *draw_write (world_t *w)
{
    const char *path = pick_path (w, w->now, FILES, CHANGE);
    Dfs__OpWrite *body = NEW (op_write);
    Dfs__WriteRange *range = message_add (w->arena, body, ranges, NEW (write_range));

    SET_PATH (body, path, path);
    message_tell (body, append, chance (w, 50));
    body->key = key_at (w, path);
    range->length = LENGTH;
    message_add (w->arena, range, extents, new_content (w, body->key));
    return body;
}

/* --- names --- */

void *draw_make (world_t *w)
{
    Dfs__OpMake *body = NEW (op_make);

    body->type =
        chance (w, 50) ? DFS__FILE_TYPE__FILE_REGULAR : DFS__FILE_TYPE__FILE_DIRECTORY;
    SET_PATH (body, path, pick_target (w, 1U << body->type));
    body->set = NEW (op_setattr);
    message_set (body->set, mode, chance (w, 50) ? 0777 : 0700);
    return body;
}

void *draw_mkdir (world_t *w)
{
    Dfs__OpMkdir *body = NEW (op_mkdir);

    SET_PATH (body, path, pick_target (w, DIRS));
    message_tell (body, parents, exotic (w, 30));
    return body;
}

void *draw_symlink (world_t *w)
{
    const char *path = pick_target (w, ANY);
    const char *target =
        pick_name (w, w->now, chance (w, 70) ? DIRS : FILES, READ)->path;
    Dfs__OpSymlink *body = NEW (op_symlink);

    target += *target == '/';
    for (const char *slash = path; *slash && (slash = strchr (slash + 1, '/'));)
        target = world_text (w, "../%s", target);
    SET_PATH (body, path, path);
    ns_text (&body->target, target);
    message_tell (body, replace, exotic (w, 40));
    return body;
}

void *draw_link (world_t *w)
{
    Dfs__OpLink *body = NEW (op_link);

    SET_PATH (body, from, pick_path (w, w->now, FILES, CHANGE));
    SET_PATH (body, to, pick_target (w, FILES));
    return body;
}

void *draw_rename (world_t *w)
{
    const unsigned kinds = chance (w, 45) ? DIRS : chance (w, 85) ? FILES : ANY;
    Dfs__OpRename *body = NEW (op_rename);

    message_tell (body, exchange, exotic (w, 10));
    const char *from = pick_path (w, w->now, kinds, REMOVE), *to = from;
    for (int i = 0; i < 4 && strncmp (to, from, strlen (from)) == 0; i++)
        to = body->exchange ? pick_path (w, w->now, ANY, REMOVE)
                            : pick_target (w, kinds);
    SET_PATH (body, from, from);
    SET_PATH (body, to, to);
    message_tell (body, no_replace, !body->exchange && exotic (w, 10));
    return body;
}

Dfs__OpRename *new_move_step (world_t *w, const char *from, const char *to,
                              Dfs__RenameStep step, bool inner)
{
    Dfs__OpRename *body = NEW (op_rename);

    ns_text (&body->from, from);
    ns_text (&body->to, to);
    message_tell (body, step, step);
    message_tell (body, inner, inner);
    message_tell (body, no_replace, inner);
    return body;
}

static bool move_name (world_t *w, unsigned actor, const name_t *from, const char *to,
                       bool inner)
{
    const state_t *s = w->now;
    const bool tree = s->nodes[from->inode].kind == DIRECTORY;
    const Dfs__RenameStep step =
        tree ? DFS__RENAME_STEP__RENAME_BEGIN : DFS__RENAME_STEP__RENAME_WHOLE;

    if (world_apply (w, actor, new_move_step (w, from->path, to, step, inner)) < 0 ||
        !tree)
        return false;
    w->focus = from->path;
    if (!inner)
        draw_steps (w, 2);
    for (const name_t *name = s->names; name < s->names + s->n_names && !*w->failure;
         name++)
        if (name->dir == from->inode)
            move_name (w, chance (w, 80) ? actor : pick_member (w, PEOPLE), name,
                       world_text (w, "%s/%s", to, name->text), true);
    world_apply (
        w, actor,
        new_move_step (w, from->path, to, DFS__RENAME_STEP__RENAME_END, inner));
    return true;
}

void draw_move_by_names (world_t *w)
{
    for (int i = 0; i < 4 && !*w->failure; i++) {
        w->actor = pick_member (w, PEOPLE);
        const name_t *from = pick_name (w, w->now, DIRS, REMOVE);
        if (move_name (w, w->actor, from, pick_target (w, DIRS), false))
            return;
    }
}

void *draw_rmdir (world_t *w)
{
    Dfs__OpRmdir *body = NEW (op_rmdir);

    SET_PATH (body, path, pick_path (w, w->now, DIRS, REMOVE));
    message_tell (body, object, as_object (w, &body->path));
    return body;
}

void *draw_unlink (world_t *w)
{
    Dfs__OpUnlink *body = NEW (op_unlink);

    message_tell (body, recursive, !(BIT (w->actor) & CALLERS) && chance (w, 40));
    SET_PATH (body, path,
              pick_path (w, w->now, body->recursive ? DIRS : ANY & ~DIRS, REMOVE));
    message_tell (body, object, !body->recursive && as_object (w, &body->path));
    return body;
}

void *draw_release (world_t *w)
{
    const uint64_t inode = pick_name (w, w->now, FILES, READ)->inode;
    Dfs__OpRelease *body = NEW (op_release);

    body->n_inodes = 1;
    body->inodes = arena_dup (w->arena, &inode, sizeof inode);
    return body;
}

void *draw_lock (world_t *w)
{
    Dfs__OpLock *body = NEW (op_lock);

    body->inode = pick_name (w, w->now, FILES, READ)->inode;
    body->lock = NEW (lock);
    body->lock->type = (Dfs__LockType)(1 + w->index % 3);
    body->lock->owner = w->index;
    return body;
}

void *draw_dir_key (world_t *w)
{
    Dfs__OpDirKey *body = NEW (op_dir_key);

    SET_PATH (body, path, pick_target (w, DIRS));
    body->key = NEW (dir_key);
    body->key->id = w->index;
    body->key->kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    message_add (w->arena, body->key, generations, NEW (key_generation))->fingerprint =
        pick_bytes (w, FINGERPRINT_LEN);
    return body;
}

/* --- versions and the history --- */

void *draw_bucket (world_t *w)
{
    Dfs__OpBucket *body = NEW (op_bucket);

    SET_PATH (body, path, pick_path (w, w->now, DIRS, MANAGE));
    message_set (body, versioning, DFS__VERSIONING__VERSIONING_ENABLED);
    message_tell (body, object_lock, exotic (w, 50));
    message_tell (body, split_links, exotic (w, 50));
    return body;
}

/* Returns a current or noncurrent version, or else the root. */
static const node_t *pick_version (world_t *w)
{
    const node_t *nodes = w->now->nodes, *chosen = &nodes[ROOT];

    for (unsigned i = ROOT, n = 0; i < w->now->n_nodes; i++)
        if (nodes[i].exists && nodes[i].number && below (w, ++n) == 0)
            chosen = &nodes[i];
    return chosen;
}

#define SET_VERSION(body, node)                                                        \
    (ns_text (&(body)->path, (node)->name),                                            \
     message_tell (body, path_base, (node)->parent),                                   \
     ns_text (&(body)->version_id, world_text (w, "%016" PRIx64, (node)->number)))

void *draw_version_delete (world_t *w)
{
    Dfs__OpVersionDelete *body = NEW (op_version_delete);
    const node_t *version = pick_version (w);

    SET_VERSION (body, version);
    return body;
}

void *draw_object_lock (world_t *w)
{
    Dfs__OpObjectLock *body = NEW (op_object_lock);
    const node_t *version = pick_version (w);

    SET_VERSION (body, version);
    body->has_version_id = true;
    message_set (body, hold, false);
    return body;
}

void *draw_clone (world_t *w)
{
    const state_t *then = exotic (w, 50) ? pick_past (w) : NULL;
    const char *from = pick_path (w, then ? then : w->now, FILES, READ);
    Dfs__OpClone *body = NEW (op_clone);

    message_tell (body, at, then ? then->index : 0);
    SET_PATH (body, from, from);
    if (exotic (w, 10)) {
        ns_text (&body->from, "");
        message_set (body, from_base, (uint64_t)(pick_version (w) - w->now->nodes));
    }
    SET_PATH (body, to, then && chance (w, 40) ? from : pick_target (w, FILES));
    message_tell (body, object, as_object (w, &body->to));
    return body;
}

void *draw_restore (world_t *w)
{
    const unsigned kinds = chance (w, 65) ? DIRS : FILES;
    const state_t *then = pick_past (w);
    Dfs__OpRestore *body = NEW (op_restore);

    const char *path = pick_path (w, then, kinds, chance (w, 50) ? REMOVE : CHANGE),
               *slash = strrchr (path, '/');

    if (slash && slash > path && chance (w, 25))
        path = world_text (w, "%.*s", (int)(slash - path), path);
    SET_PATH (body, path, path);
    body->to = body->path;
    message_tell (body, to_base, body->path_base);
    if (chance (w, 30))
        SET_PATH (body, to, pick_target (w, kinds));
    body->max_records = 4096;
    message_tell (body, at, exotic (w, 10) ? 0 : then->index);
    message_tell (body, partial, chance (w, 30));
    message_tell (body, permissions, chance (w, 15));
    return body;
}
