/* SPDX-License-Identifier: MPL-2.0 */
/* Draws random operations. A function draw_FIELD returns the body of that field of Op,
 * for w->actor. */
#ifndef T_SIM_ACCESS_DRAW_H
#define T_SIM_ACCESS_DRAW_H

#include "msgs/public_grant.h"
#include "t/sim/access/world.h"

static inline unsigned below (world_t *w, uint64_t n)
{
    return (unsigned)rng_below (&w->rng, n);
}

static inline bool chance (world_t *w, unsigned percent)
{
    return below (w, 100) < percent;
}

/* The chance of a variant that a script cannot express. */
static inline bool exotic (world_t *w, unsigned percent)
{
    return !w->script && !w->fixed && w->now && chance (w, percent);
}

static inline void must (world_t *w, unsigned actor, void *body)
{
    assert_ok (world_apply (w, actor, body));
}

#define PICK(w, list) ((list)[below (w, sizeof (list) / sizeof *(list))])
#define NEW(kind)     message_new (w->arena, kind)
/* Sets the path FIELD of BODY, sometimes relative to an inode. */
#define SET_PATH(body, field, text)                                                    \
    message_tell (body, field##_base, pick_base (w, text, &(body)->field))

enum { FILES = 1 << REGULAR, DIRS = 1 << DIRECTORY, ANY = FILES | DIRS | 1 << SYMLINK };

/* --- draw.c --- */

unsigned pick_member (world_t *w, set_t set);
const state_t *pick_past (world_t *w);
/* Prefers a name of one of the KINDS, on which the actor has ACTION. */
const name_t *pick_name (world_t *w, const state_t *s, unsigned kinds,
                         enum action action);
/* Returns the path of such a name, or one that leads through a symbolic link. */
const char *pick_path (world_t *w, const state_t *s, unsigned kinds,
                       enum action action);
/* Returns a path for a new entry of KINDS. It may exist, or lack its parent. */
const char *pick_target (world_t *w, unsigned kinds);
uint64_t pick_base (world_t *w, const char *path, ProtobufCBinaryData *out);
ProtobufCBinaryData pick_bytes (world_t *w, size_t len);

typedef void *(draw_f)(world_t *w);

/* --- draw_files.c --- */

Dfs__OpCommit *new_file (world_t *w, const char *path);
Dfs__OpRename *new_move_step (world_t *w, const char *from, const char *to,
                              Dfs__RenameStep step, bool inner);
/* Moves a directory name by name, while other operations and users interfere. */
void draw_move_by_names (world_t *w);
draw_f draw_commit, draw_stage, draw_write, draw_make, draw_mkdir, draw_symlink,
    draw_link, draw_clone, draw_rename, draw_rmdir, draw_unlink, draw_release,
    draw_lock, draw_dir_key, draw_bucket, draw_version_delete, draw_object_lock,
    draw_restore;

/* --- draw_grants.c --- */

Dfs__OpShare *new_share (world_t *w, const char *path, unsigned who,
                         unsigned permission);
/* Returns a random chmod or setfacl. */
Dfs__OpSetattr *new_mode (world_t *w, const char *path, bool directory);
/* Returns an access key with random grants on some of the DIRS. */
Dfs__OpKeyEdit *new_key (world_t *w, const char *const dirs[GRANTS_MAX]);
Dfs__OpKeyEdit *new_link (world_t *w, const char *path, enum link_kind kind);
draw_f draw_setattr, draw_share, draw_publish, draw_key_edit, draw_user_edit,
    draw_group_edit, draw_limit_set, draw_quota_set, draw_join, draw_credentials,
    draw_account, draw_directory_edit, draw_directory_login;

#endif
