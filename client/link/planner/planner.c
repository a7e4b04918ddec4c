/* SPDX-License-Identifier: MPL-2.0 */
/* The source drives the planner, which consumes the destination up to the same path. */
#include "client/link/planner/planner.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/path.h"

planner_dir_t *planner_parent (const planner_t *self)
{
    return self->depth > 0 ? &self->dirs[self->depth - 1] : NULL;
}

uint64_t planner_skip_dest (const planner_t *self)
{
    const tree_entry_t *next = self->rules->peek (self->arg);
    char *top = memory_strdup (next->path);
    uint64_t count = 0;

    for (; next && path_is_within (next->path, top); count++) {
        self->rules->next (self->arg);
        next = self->rules->peek (self->arg);
    }
    free (top);
    return count;
}

static void mark_parent (const planner_t *self, bool modified)
{
    if (self->depth > 0)
        self->dirs[self->depth - 1].modified |= modified;
}

static void clear_dir (planner_dir_t *dir)
{
    tree_entry_clear (&dir->from);
    tree_entry_clear (&dir->to);
}

/* Leaves the directories that do not contain PATH, or all if PATH is NULL. */
static void leave_for (planner_t *self, const char *path)
{
    for (planner_dir_t *dir; (dir = planner_parent (self));) {
        if (path && path_is_within (path, dir->from.path))
            return;
        self->depth--;
        self->rules->leave (dir, self->arg);
        clear_dir (dir);
    }
}

/* Plans the destination's entries that precede PATH, or all if PATH is NULL. Returns
 * the entry with that path, or NULL. */
static const tree_entry_t *advance_to (planner_t *self, const char *path)
{
    const tree_entry_t *next;

    while ((next = self->rules->peek (self->arg)) &&
           (!path || path_order (next->path, path) < 0)) {
        leave_for (self, next->path);
        const planner_dir_t *parent = planner_parent (self);
        if (!parent || parent->keeps_extra)
            self->rules->next (self->arg);
        else
            mark_parent (self, self->rules->remove (NULL, self->arg));
    }
    leave_for (self, path);
    return next && strcmp (next->path, path) == 0 ? next : NULL;
}

static bool enter (planner_t *self, const tree_entry_t *from, const tree_entry_t *to)
{
    planner_dir_t dir = {.from = tree_entry_copy (from),
                         .keeps_extra = from->state == ENTRY_UNREADABLE};

    if (to)
        dir.to = tree_entry_copy (to);
    mark_parent (self, !to);
    if (!self->rules->enter (&dir, self->arg)) {
        clear_dir (&dir);
        return false;
    }
    ARRAY_GROW (self->dirs, self->cap, self->depth);
    self->dirs[self->depth++] = dir;
    return true;
}

static bool is_same_kind (const tree_entry_t *a, const tree_entry_t *b)
{
    return a->type == b->type && a->special == b->special && a->rdev == b->rdev;
}

void planner_visit (planner_t *self, const tree_entry_t *from)
{
    const planner_rules_t *rules = self->rules;

    if (self->omitted && path_is_within (from->path, self->omitted))
        return;
    const tree_entry_t *to = advance_to (self, from->path);
    bool planned = !rules->accept || rules->accept (from, to, self->arg);
    if (planned && to && !is_same_kind (from, to)) {
        planned = rules->remove (from, self->arg);
        to = NULL;
    }
    if (planned && from->type == DFS_DIRECTORY)
        planned = enter (self, from, to);
    else if (planned)
        mark_parent (self, rules->leaf (from, to, self->arg));
    if (!planned) {
        free (self->omitted);
        self->omitted = memory_strdup (from->path);
    }
    if (to && planned)
        rules->next (self->arg);
    else if (to)
        planner_skip_dest (self);
}

void planner_finish (planner_t *self)
{
    advance_to (self, NULL);
}

void planner_clear (planner_t *self)
{
    while (self->depth > 0)
        clear_dir (&self->dirs[--self->depth]);
    free (self->dirs);
    free (self->omitted);
    *self = (planner_t){.rules = self->rules, .arg = self->arg};
}
