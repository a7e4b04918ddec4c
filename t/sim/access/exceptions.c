/* SPDX-License-Identifier: MPL-2.0 */
/* Lists all gains that the search accepts although nobody has granted them. The manual
 * states each one. If the search fails, change the product instead of this file. */
#include "t/sim/access/principles.h"

/* Exception 1: A key that changes or restores a new entry of its owner qualifies for
 * the one-day rule, and may then change and delete that entry like its owner.
 *
 * Reason: An inode records only its last writer, and not the key that has created it.
 * The key could already overwrite the entry, or create it again. The gain reveals
 * nothing, and ends within a day. */
set_t excepted_on_name (const review_t *r, const name_t *name, const node_t *old,
                        enum action action)
{
    const node_t *new = &r->after->nodes[name->inode];

    if ((action != CHANGE && action != REMOVE) || new->writer != r->step->actor ||
        r->after->time - new->born >= 24 * HOUR)
        return 0;
    return r->actor & ~PEOPLE & (old->exists ? old->may[CHANGE] : old->may[READ]);
}

/* Exception 2: A new directory lets the owner of a noncurrent version read it, if the
 * directory above has given that owner `x` but not `r`.
 *
 * Reason: Only the deepest directory of a key needs `r`. The owner could read the same
 * file at that path if it were current. A refusal would stop uploads to a directory
 * with the mode 733, whose subdirectories come and go with their objects. */
static set_t owners_below_new_directory (const review_t *r, const node_t *version)
{
    if (version->kind != VERSION)
        return 0;
    const unsigned dir = model_deepest (r->before, version->parent, version->name);
    const unsigned new = model_deepest (r->after, version->parent, version->name);

    return new != dir &&model_is_below (r->after, new, dir)
               ? version->shared[READ] & model_owners (r->before, version) &
                     old_node (r, dir)->enters
               : 0;
}

/* Exception 3: The user who moves a directory to another parent can then read those old
 * versions in it that only an earlier mode of a directory above has protected.
 *
 * Reason: A directory takes its history along, and its old records do not keep the
 * parent that it has left. The owner of that parent has since opened it to the mover.
 * The old and the current modes of the files, and of the moved tree, still apply. */
static set_t mover_of_history (const review_t *r, const source_t *source)
{
    const name_t name = {.dir = source->dir, .inode = source->inode};
    heirs_t heirs;

    if (!IS (r, RENAME) || !source->heirs || !source->heirs->moved)
        return 0;
    model_old_readers (r->before, r->tenancies, source->state, &name, &heirs);
    return r->actor & heirs.but_for_old_path;
}

set_t excepted_on_content (const review_t *r, const source_t *source)
{
    return owners_below_new_directory (r, old_node (r, source->inode)) |
           mover_of_history (r, source);
}
