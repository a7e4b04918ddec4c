/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that no move brings a file to a key or a link unless the mover can read it.
 * The owner of a credential has chosen its directory, but not what others put there. */
#include "t/sim/access/principles.h"

/* Returns the credentials whose owner could read OLD, and that have gained it. */
static set_t reached (const review_t *r, const node_t *old, const name_t *name)
{
    set_t keys = 0;

    EACH (person, PEOPLE & old->may[READ])
        keys |= r->before->family[person] & ~PEOPLE;
    EACH (key, keys)
        if (r->before->principals[key].file == name->inode) /* it names this file */
            keys &= ~BIT (key);
    return keys & name->may[READ] & ~old->may[READ];
}

/* A file that another user renames over a linked one must be readable by others. */
static set_t captured (const review_t *r, const name_t *name)
{
    set_t links = 0;

    if (!model_dir (r->after, name->dir)->enforced ||
        r->after->nodes[name->inode].mode & 4)
        return 0;
    EACH (key, name->may[READ] & r->before->subjects & ~(BIT (MOUNT) - 1)) {
        const principal_t *link = &r->before->principals[key];
        const set_t own = r->before->family[link->owner] |
                          model_callers (r->before, BIT (link->owner));

        if (link->file && link->file != name->inode && !(r->actor & own))
            links |= BIT (key);
    }
    return links;
}

void principles_check_keys (const review_t *r)
{
    world_t *w = r->w;

    if (!IS (r, RENAME) && !IS (r, LINK))
        return;
    for (const name_t *name = w->now->names; name < w->now->names + w->now->n_names;
         name++) {
        const node_t *old = old_node (r, name->inode);

        if (old->kind != REGULAR)
            continue;
        /* The kernel of a mount checks the modes, so a caller passes them here. */
        const set_t keys =
            r->actor & (old->may[READ] | CALLERS) ? 0 : reached (r, old, name);
        if (keys)
            world_fail (w, "%s has moved the unreadable %s to %s",
                        first_name (r, r->actor), name->path, first_name (r, keys));
        if (captured (r, name))
            world_fail (w, "%s serves %s, which its owner has not chosen",
                        first_name (r, captured (r, name)), name->path);
    }
}
