/* SPDX-License-Identifier: MPL-2.0 */
/* Derives the readers of an old version: those who pass the shares and modes at its old
 * place, on the file at its latest place, and on each file that has replaced it. */
#include <string.h>

#include "t/sim/access/model.h"

typedef struct search {
    const state_t *now;
    const tenancy_t *tenancies;
    heirs_t *heirs;
} search_t;

static void add_heir (const search_t *search, unsigned inode);

static bool has_name (const search_t *search, const tenancy_t *t, const name_t *name)
{
    return (t->name->dir == name->dir ||
            &search->now->nodes[t->name->dir] == model_dir (search->now, name->dir)) &&
           strcmp (t->name->text, name->text) == 0;
}

static bool is_taken (const search_t *search, const name_t *name, uint64_t at)
{
    for (const tenancy_t *t = search->tenancies; t; t = t->next)
        if (t->from <= at && t->until > at && t->name->dir == name->dir &&
            strcmp (t->name->text, name->text) == 0)
            return true;
    return false;
}

static void add_tenants (const search_t *search, const name_t *name, uint64_t after)
{
    for (const tenancy_t *t = search->tenancies; t; t = t->next)
        if (t->until > after && search->now->nodes[t->name->inode].kind != DIRECTORY &&
            has_name (search, t, name))
            add_heir (search, t->name->inode);
}

static void add_heir (const search_t *search, unsigned inode)
{
    const node_t *node = &search->now->nodes[inode];
    const tenancy_t *last = NULL;
    heirs_t *heirs = search->heirs;

    for (unsigned i = 0; i < heirs->n; i++)
        if (heirs->inodes[i] == inode)
            return;
    heirs->inodes[heirs->n++] = inode;
    for (const tenancy_t *t = search->tenancies; t && !node->exists && !last;
         t = t->next)
        if (t->name->inode == inode && t->name->dir == node->parent &&
            strcmp (t->name->text, node->name) == 0)
            last = t;
    if (!last)
        return;
    /* An editor may rename the file, write the new one, and then delete the backup. */
    const name_t *before = last->renamed_from ? last->renamed_from->name : NULL;
    const bool saved = before && is_taken (search, before, last->until);

    if (!saved || inode == heirs->inodes[0] || before->dir != last->name->dir ||
        is_taken (search, last->name, last->until))
        add_tenants (search, last->name, last->until);
    if (saved)
        add_tenants (search, before, last->until);
}

/* Returns the keys none of whose grants for reading has covered DIR in the state THEN.
 */
static set_t keys_outside (const state_t *now, const state_t *then, unsigned dir)
{
    set_t outside = now->subjects & ~(BIT (MOUNT) - 1);

    EACH (key, outside)
        for (int i = 0; i < GRANTS_MAX; i++) {
            const struct grant *grant = &now->principals[key].grants[i];
            const node_t *top = model_dir (now, grant->dir);

            if (grant->prefix) {
                const name_t *name =
                    model_find (then, (unsigned)(top - now->nodes), grant->prefix);
                top = name ? model_dir (now, name->inode) : NULL;
            }
            for (unsigned at = dir; at; at = then->nodes[at].parent)
                if (grant->verbs & BIT (GETS) && model_dir (now, at) == top)
                    outside &= ~BIT (key);
        }
    return outside;
}

set_t model_old_readers (const state_t *now, const tenancy_t *tenancies,
                         const state_t *then, const name_t *name, heirs_t *heirs)
{
    const search_t search = {now, tenancies, heirs};
    const node_t *file = &now->nodes[name->inode], *dir = model_dir (now, name->dir);
    set_t readers = model_holders (now, dir, CAN_READ) & dir->verbs[GETS] &
                    dir->enters & file->keeps & ~keys_outside (now, then, name->dir);

    if (dir->enforced)
        readers &=
            model_mode (now, &then->nodes[name->inode], 4) & model_mode (now, file, 4);
    heirs->n = 0;
    add_heir (&search, name->inode);
    for (unsigned i = 1; i < heirs->n; i++)
        readers &= now->nodes[heirs->inodes[i]].keeps | model_owners (now, file);
    heirs->but_for_old_path = readers;
    heirs->moved = false;
    for (unsigned at = name->dir; at && !heirs->moved; at = then->nodes[at].parent) {
        if (model_dir (now, at)->enforced)
            readers &= model_mode (now, &then->nodes[at], 1);
        heirs->moved = now->nodes[at].moved > then->index;
    }
    return readers;
}
