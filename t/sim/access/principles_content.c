/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the principles to content, whose readers are those of all its copies,
 * versions and old names. */
#include "t/sim/access/principles.h"

static set_t entitled_to_source (const review_t *r, const source_t *source)
{
    set_t allowed = entitled (r, source->inode, READ);

    for (unsigned i = 0; source->heirs && i < source->heirs->n; i++)
        allowed |= entitled (r, source->heirs->inodes[i], READ);
    /* Unlike READ, MANAGE does not depend on the mode bit for listings. */
    return source->heirs
               ? allowed | entitled (r, source->dir, r->rolls_back ? READ : MANAGE)
               : allowed;
}

/* Returns the credentials that read the current files at the place of SOURCE, but not
 * their history. Any restored content is new to them. */
static set_t without_history (const review_t *r, const source_t *source)
{
    const node_t *dir = model_dir (r->after, source->dir);

    return source->dir ? ~(PEOPLE | CALLERS | dir->verbs[GETS]) : 0;
}

static void check_source (const review_t *r, const source_t *source,
                          set_t readers[CONTENTS_MAX])
{
    /* The latest mode protects the history, but not from those who may set it. */
    const set_t barred = !IS (r, RESTORE) && owns (r, source->inode) ? 0 : r->actor;
    const bool copies =
        source->state == r->after &&
        old_node (r, source->inode)->content != r->after->nodes[source->inode].content;

    EACH (content, source->state->nodes[source->inode].content) {
        const set_t known = r->w->readers[content];
        set_t gain = known ? source->readers & ~(known | readers[content]) : 0;

        readers[content] |= source->readers;
        if (copies && known & r->actor)
            gain &= r->rolls_back && r->in_place ? ~without_history (r, source) : 0;
        if (gain)
            gain &= ~excepted_on_content (r, source) &
                    (r->actor | ~granted_earlier (r, source->inode, known));
        if (gain && (gain &= barred | ~entitled_to_source (r, source)))
            world_fail (r->w,
                        "unentitled gain: %s can now read #%u in %s (%u) as of %u",
                        gain & r->actor ? "the actor" : first_name (r, gain), content,
                        source->path, source->inode, (unsigned)source->state->index);
    }
}

void principles_check_content (const review_t *r)
{
    const state_t *s = r->after;
    set_t readers[CONTENTS_MAX] = {0};
    heirs_t heirs;

    for (const name_t *name = s->names; name < s->names + s->n_names; name++)
        check_source (
            r,
            &(source_t){s, name->inode, name->dir, name->path, name->may[READ], NULL},
            readers);
    for (unsigned i = ROOT; i < s->n_nodes; i++)
        if (s->nodes[i].kind == VERSION)
            check_source (
                r, &(source_t){s, i, 0, "a version", s->nodes[i].may[READ], NULL},
                readers);
    for (const old_name_t *old = r->w->history; old; old = old->next)
        check_source (r,
                      &(source_t){old->then, old->name->inode, old->name->dir,
                                  old->name->path,
                                  model_old_readers (s, r->w->tenancies, old->then,
                                                     old->name, &heirs),
                                  &heirs},
                      readers);
    memcpy (r->w->readers, readers, sizeof readers);
}
