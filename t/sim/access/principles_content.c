/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the principles to content, whose readers are those of all its copies,
 * versions and old names. The manual documents each exception that this file makes. */
#include "t/sim/access/principles.h"

/* One way to read content: the file INODE in the directory DIR, now or in the past. */
typedef struct source {
    const state_t *state;
    unsigned inode, dir;
    const char *path;
    set_t readers;
    const heirs_t *heirs;
} source_t;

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

/* An heir that returns to an earlier name no longer stands for the file it had
 * replaced. */
static bool heir_has_returned (const review_t *r, const heirs_t *heirs)
{
    for (unsigned i = 1; heirs && i < heirs->n; i++) {
        const node_t *old = old_node (r, heirs->inodes[i]),
                     *new = &r->after->nodes[heirs->inodes[i]];

        if (r->in_place && old->kind && new->exists &&
            (!old->exists || old->parent != new->parent ||
             strcmp (old->name, new->name) != 0))
            return true;
    }
    return false;
}

/* Returns the directory that decides the access to SOURCE after the step. */
static const node_t *place_of (const review_t *r, const source_t *source)
{
    const node_t *node = &r->after->nodes[source->inode];

    return model_dir (r->after,
                      source->dir ? source->dir
                                  : model_deepest (r->after, node->parent, node->name));
}

/* Returns true if the restore has brought DIR back, or has made it a successor. */
static bool has_returned (const review_t *r, const node_t *dir)
{
    const unsigned inode = (unsigned)(dir - r->after->nodes);

    for (unsigned i = ROOT; i < r->before->n_nodes; i++)
        if (r->after->nodes[i].successor == inode &&
            old_node (r, i)->successor != inode)
            return true;
    return dir->exists && !old_node (r, inode)->exists;
}

/* Returns the keys, links and public grants that work again after a restore in place.
 * Either their own directory has returned, or they read only current files, and the
 * restore has made SOURCE current. */
static set_t resumed_credentials (const review_t *r, const source_t *source)
{
    const node_t *old = old_node (r, source->inode),
                 *new = &r->after->nodes[source->inode], *dir = place_of (r, source);
    set_t resumed = 0;

    if (source->state == r->after && new->kind != VERSION &&
        (!old->exists || old->kind == VERSION || old->content != new->content))
        resumed = ~(dir->verbs[GETS] & dir->verbs[LISTS]);
    for (const node_t *parent; dir->parent; dir = parent) {
        parent = model_dir (r->after, dir->parent);
        if (has_returned (r, dir))
            resumed |= (dir->verbs[GETS] & ~parent->verbs[GETS]) |
                       (dir->verbs[LISTS] & ~parent->verbs[LISTS]) |
                       (dir->browsers & ~parent->browsers);
    }
    return resumed & ~(PEOPLE | CALLERS);
}

/* The shares of a restored directory cover its versions again, and a file that the
 * actor can read gets the present modes of its directories. */
static set_t resumed_content (const review_t *r, const source_t *source, set_t known)
{
    const node_t *node = &r->after->nodes[source->inode];
    set_t allowed = resumed_credentials (r, source);

    if (node->kind == VERSION && known & r->actor)
        return allowed |
               old_node (r, model_deepest (r->after, node->parent, node->name))
                   ->may[READ];
    for (unsigned i = 0;
         source->state == r->after && known & r->actor && i < r->then->n_names; i++) {
        const name_t *name = &r->then->names[i];
        heirs_t heirs;

        if (strcmp (name->path, source->path) != 0)
            continue;
        model_old_readers (r->before, r->tenancies, r->then, name, &heirs);
        allowed |= heirs.but_for_old_path;
        if (heir_has_returned (r, &heirs))
            allowed |= old_node (r, name->inode)->may[READ];
    }
    /* Like any write, the restore of one file shows at all of its hard links. */
    for (unsigned i = 0;
         source->state == r->after && known & r->actor && i < r->after->n_names; i++)
        if (r->after->names[i].inode == source->inode &&
            r->after->names[i].dir != source->dir)
            allowed |= old_node (r, source->inode)->may[READ];
    return allowed;
}

/* Returns the subjects whom only the owner rule kept from a version with CONTENT. */
static set_t version_holders (const review_t *r, unsigned content)
{
    set_t holders = 0;

    for (const node_t *node = r->before->nodes;
         node < r->before->nodes + r->before->n_nodes; node++)
        if (node->kind == VERSION && node->content & BIT (content))
            holders |= node->shared[READ] & model_mode (r->before, node, 4);
    return holders;
}

/* Returns the owners of the version INODE whom only the mode of its key's deepest
 * directory excluded, if that has just been deleted or has got a deeper one. */
static set_t unhidden_owners (const review_t *r, unsigned inode)
{
    const node_t *node = old_node (r, inode);

    if (node->kind != VERSION)
        return 0;
    const unsigned dir = model_deepest (r->before, node->parent, node->name);
    const set_t owners = node->shared[READ] & model_owners (r->before, node);
    if (!r->after->nodes[dir].exists)
        return owners;
    return IS (r, MKDIR) ? owners & old_node (r, dir)->enters : 0;
}

/* Returns true if the restore has brought back the file of the old SOURCE, and has also
 * returned a file that had taken its name. */
static bool returns_with_heir (const review_t *r, const source_t *source)
{
    const name_t name = {.dir = source->dir, .inode = source->inode};
    heirs_t heirs;

    if (!source->heirs || !old_node (r, source->inode)->kind)
        return false;
    model_old_readers (r->before, r->tenancies, source->state, &name, &heirs);
    return heir_has_returned (r, &heirs);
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
        /* Without enforced modes, every caller of a mount has the access of its key. */
        if (gain && !place_of (r, source)->enforced)
            gain &= ~CALLERS;
        if (gain)
            gain &= ~unhidden_owners (r, source->inode);
        if (gain && r->in_place)
            gain &= r->actor | ~resumed_content (r, source, known);
        if (gain &&
            (heir_has_returned (r, source->heirs) || returns_with_heir (r, source)))
            gain &= ~(old_node (r, source->inode)->keeps &
                      old_node (r, source->dir)->shared[READ]);
        if (copies && IS (r, VERSION_DELETE)) /* it undoes the actor's own overwrite */
            gain &= PEOPLE & ~version_holders (r, content);
        if (copies && known & r->actor && !(r->rolls_back && r->in_place))
            gain = 0;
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
