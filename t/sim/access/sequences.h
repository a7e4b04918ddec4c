/* SPDX-License-Identifier: MPL-2.0 */
/* The steps that the files of fixed sequences share. */
#ifndef T_SIM_ACCESS_SEQUENCES_H
#define T_SIM_ACCESS_SEQUENCES_H

#include "t/sim/access/draw.h"

#define SEQUENCE(run)                                                                  \
    {                                                                                  \
#run, run                                                                      \
    }

#define FROM_TO(kind, actor, source, target)                                           \
    do {                                                                               \
        __typeof__ (((Dfs__Op *)NULL)->kind) pair = NEW (op_##kind);                   \
        ns_text (&pair->from, source);                                                 \
        ns_text (&pair->to, target);                                                   \
        must (w, actor, pair);                                                         \
    } while (0)

static inline void make_dir (world_t *w, const char *path)
{
    Dfs__OpMkdir *body = NEW (op_mkdir);

    ns_text (&body->path, path);
    must (w, ADMIN, body);
}

static inline void make_private (world_t *w, const char *path, unsigned writer)
{
    Dfs__OpShare *body = new_share (w, path, writer, CAN_WRITE);

    make_dir (w, path);
    message_set (body, closed, true);
    must (w, ADMIN, body);
}

static inline void set_mode (world_t *w, const char *path, uint32_t mode)
{
    Dfs__OpSetattr *body = NEW (op_setattr);

    ns_text (&body->path, path);
    message_set (body, mode, mode);
    must (w, ADMIN, body);
}

static inline void remove_tree (world_t *w, const char *path)
{
    Dfs__OpUnlink *body = NEW (op_unlink);

    ns_text (&body->path, path);
    message_set (body, recursive, true);
    must (w, ADMIN, body);
}

static inline void enable_versions (world_t *w, const char *path)
{
    Dfs__OpBucket *body = NEW (op_bucket);

    ns_text (&body->path, path);
    message_set (body, versioning, DFS__VERSIONING__VERSIONING_ENABLED);
    must (w, ADMIN, body);
}

/* Returns a restore in place to the present state. */
static inline Dfs__OpRestore *restore_point (world_t *w, const char *path)
{
    Dfs__OpRestore *body = NEW (op_restore);

    ns_text (&body->path, path);
    body->to = body->path;
    body->max_records = 4096;
    message_set (body, at, w->index);
    return body;
}

#endif
