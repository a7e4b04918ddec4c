/* SPDX-License-Identifier: MPL-2.0 */
/* The review of one step, which the files of the principles share. */
#ifndef T_SIM_ACCESS_PRINCIPLES_H
#define T_SIM_ACCESS_PRINCIPLES_H

#include "t/sim/access/world.h"

typedef struct review {
    world_t *w;
    const state_t *before, *after;
    const step_t *step;
    const Dfs__Op *op;
    set_t actor;
    const state_t *then;        /* the point in time of a restore */
    const tenancy_t *tenancies; /* before the step */
    bool in_place;
    bool rolls_back; /* in place, and without --permissions */
} review_t;

/* One way to read content: the file INODE in the directory DIR, now or in the past. */
typedef struct source {
    const state_t *state;
    unsigned inode, dir;
    const char *path;
    set_t readers;
    const heirs_t *heirs;
} source_t;

#define IS(r, KIND) ((r)->op->op_case == DFS__OP__OP_##KIND)

static inline const node_t *old_node (const review_t *r, unsigned inode)
{
    static const node_t none;

    return inode < r->before->n_nodes ? &r->before->nodes[inode] : &none;
}

static inline const char *first_name (const review_t *r, set_t subjects)
{
    return world_name (r->w, (unsigned)__builtin_ctzll (
                                 subjects & PEOPLE ? subjects & PEOPLE : subjects));
}

static inline bool owns (const review_t *r, unsigned inode)
{
    return r->actor & old_node (r, inode)->sets_mode;
}

static inline bool is_private (const node_t *dir)
{
    return dir->settings && dir->settings->private;
}

/* Returns true if any name of INODE lies in the tree TOP. */
bool is_within (const state_t *s, unsigned inode, unsigned top);
/* Returns the subjects that may gain ACTION on INODE by a grant. */
set_t granted (const review_t *r, unsigned inode, enum action action);
/* Returns the credentials of the GRANTORS that name a directory or a file which a
 * restore in place has brought back, if INODE lies in it. */
set_t granted_earlier (const review_t *r, unsigned inode, set_t grantors);
/* Returns the subjects that may gain ACTION on INODE by a grant or a move. */
set_t entitled (const review_t *r, unsigned inode, enum action action);
void principles_check_content (const review_t *r);
/* Checks which files the step has moved to keys and links. */
void principles_check_keys (const review_t *r);

/* exceptions.c: These return the subjects whose gain needs no entitlement. OLD is the
 * entry that NAME continues. */
set_t excepted_on_name (const review_t *r, const name_t *name, const node_t *old,
                        enum action action);
set_t excepted_on_content (const review_t *r, const source_t *source);

#endif
