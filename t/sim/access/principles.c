/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the model's access before and after a step. Each gain needs one of three
 * entitlements:
 *
 * - A grant. The actor asks for the gain, and is in charge: an administrator of
 * accounts, a manager of shares, an owner of modes, and everyone of their own
 * credentials.
 * - A move. Whoever may read and delete something may give it the permissions of
 * another directory. Its own mode still applies. A plain restore in place adds no
 * reader.
 * - A copy. Whoever can read content may pass it on.
 *
 * Three limits hold regardless. No step reveals content to its own actor. A step
 * changes only what its actor may change. The settings of a directory get other
 * managers only through a manager, and leave a path only through someone who may write
 * there. */
#include "t/sim/access/principles.h"

bool is_within (const state_t *s, unsigned inode, unsigned top)
{
    const node_t *node = &s->nodes[inode];

    for (unsigned i = 0; i < s->n_names; i++)
        if (s->names[i].inode == inode && model_is_below (s, s->names[i].dir, top))
            return true;
    return inode == top ||
           model_is_below (s,
                           node->kind == VERSION
                               ? model_deepest (s, node->parent, node->name)
                               : inode,
                           top);
}

/* --- moves --- */

static bool is_new (const state_t *before, const name_t *name)
{
    const name_t *old = model_find (before, name->dir, name->text);

    return !old || old->inode != name->inode;
}

/* S3 moves the object `a` to `a/%=` while the folder `a/` exists. */
static bool keeps_key (const review_t *r, const name_t *name)
{
    const node_t *old = old_node (r, name->inode), *new = &r->after->nodes[name->inode];

    return !IS (r, RENAME) && !IS (r, RESTORE) && old->exists && new->exists &&
           (*old->name == '%' || *new->name == '%' ||
            model_deepest (r->after, name->dir, name->text) != name->dir);
}

/* A deleted file only needs to be read, because its return equals a copy. */
static bool deletes (const review_t *r, const node_t *node)
{
    return r->actor & ((node->exists || node->kind == DIRECTORY ? 0 : node->keeps) |
                       node->shared[REMOVE] | node->shared[CHANGE]);
}

/* A mover who may delete only the top of a tree changes nobody's permission in it. */
static set_t moved (const review_t *r, unsigned inode, enum action action)
{
    static const unsigned bits[ACTIONS] = {[READ] = 4, [ADD] = 3, [CHANGE] = 2};
    static const unsigned needed[ACTIONS] = {CAN_READ, CAN_ADD, CAN_ADD, CAN_ADD,
                                             CAN_MANAGE};
    const node_t *old = old_node (r, inode);
    const node_t *dir =
        model_dir (r->before, old->kind == DIRECTORY ? inode : old->parent);
    set_t admitted = dir->enforced ? model_mode (r->before, old, bits[action]) : ALL;

    /* A deleted file that returns outside enforced modes is as writable as a copy. */
    if (action == CHANGE && old->kind == REGULAR && !old->exists &&
        r->actor & old->keeps &&
        !model_dir (r->after, r->after->nodes[inode].parent)->enforced)
        admitted = ALL;
    if (!deletes (r, old->kind == VERSION ? dir : old) ||
        !(r->actor & (old->shared[READ] | (old->exists ? 0 : old->keeps))))
        admitted &=
            old->shared[action] |
            (model_holders (r->before, dir, needed[action]) & ~PEOPLE & ~r->actor) |
            (r->actor & old->shared[READ] ? BIT (PUBLIC) : 0);
    if (r->rolls_back && action == READ)
        admitted &= ~PEOPLE;
    for (const name_t *name = r->after->names;
         name < r->after->names + r->after->n_names; name++)
        if (is_new (r->before, name) && is_within (r->after, inode, name->inode) &&
            (deletes (r, old_node (r, name->inode)) || keeps_key (r, name)))
            return admitted;
    return 0;
}

set_t entitled (const review_t *r, unsigned inode, enum action action)
{
    return old_node (r, inode)->kind
               ? granted (r, inode, action) | moved (r, inode, action)
               : 0;
}

/* --- files and directories --- */

/* Returns the subjects for whom ACTION on the restored NAME is not new. The entry that
 * had the name may live on in a newer inode. Links, prefixes and policies pause while
 * their target is deleted. */
static set_t resumed (const review_t *r, const name_t *name, enum action action)
{
    const bool returns =
        !old_node (r, name->inode)->exists && !r->after->nodes[name->inode].public.key;
    set_t had = returns ? ~(PEOPLE | CALLERS) : 0;

    if (!r->in_place)
        return 0;
    for (unsigned i = ROOT; i < r->before->n_nodes; i++) { /* keys follow a successor */
        const unsigned successor = r->after->nodes[i].successor;

        if (successor != old_node (r, i)->successor &&
            is_within (r->after, name->inode, successor))
            had |= ~(PEOPLE | CALLERS | BIT (PUBLIC));
    }
    for (unsigned i = 0; i < r->then->n_names; i++) {
        const name_t *source = &r->then->names[i];

        if (strcmp (source->path, name->path) == 0 ||
            (source->dir == name->dir && strcmp (source->text, name->text) == 0))
            had |= model_dir (r->before, source->inode)->may[action];
    }
    /* The source may have left the directory of a key whose owner has kept it. */
    for (unsigned person = ANNA; person <= DAN; person++)
        if (action == CHANGE && had & BIT (person))
            had |= r->before->family[person] & old_node (r, name->inode)->may[REMOVE];
        else if (action == READ && had & BIT (person))
            had |= r->before->family[person] & old_node (r, name->inode)->shared[READ];
    return had;
}

static void check_gains (const review_t *r, const name_t *name)
{
    const name_t *replaced = model_find (r->before, name->dir, name->text);
    const bool overwrites = replaced && (IS (r, COMMIT) || IS (r, CLONE)) &&
                            old_node (r, replaced->inode)->kind == REGULAR &&
                            r->after->nodes[name->inode].kind == REGULAR;
    const unsigned inode = overwrites ? replaced->inode : name->inode;
    const node_t *old = old_node (r, inode);

    for (int action = 0; old->kind && action < ACTIONS; action++) {
        set_t gain = name->may[action] & ~old->may[action];

        /* The one-day rule lets a key delete what it was allowed to overwrite. */
        if (action == REMOVE && r->after->nodes[name->inode].writer == r->step->actor)
            gain &= ~(r->actor & ~PEOPLE & old->may[CHANGE]);
        r->w->tally->gains += gain != 0;
        if (gain && (gain &= ~entitled (r, inode, action) & ~resumed (r, name, action)))
            world_fail (r->w, "unentitled gain: %s may now %s %s", first_name (r, gain),
                        action_names[action], name->path);
    }
}

static void require (const review_t *r, set_t allowed, const char *deed,
                     const name_t *name)
{
    if (!(r->actor & (allowed | BIT (LEADER))))
        world_fail (r->w, "unentitled change: %s has %s %s", first_name (r, r->actor),
                    deed, name->path);
}

static void check_old_name (const review_t *r, const name_t *name)
{
    const node_t *old = old_node (r, name->inode), *new = &r->after->nodes[name->inode];

    /* A new bucket gives each hard link its own inode. */
    if (is_new (r->after, name) && !keeps_key (r, name) && !IS (r, BUCKET))
        require (r, name->shared[REMOVE] | name->shared[CHANGE], "removed", name);
    else if (old->content != new->content)
        require (r, old->may[CHANGE] | old->may[REMOVE], "written", name);
    if (is_private (old) &&
        model_deepest (r->after, ROOT, name->path + 1) != name->inode)
        require (r, model_holders (r->before, old, CAN_WRITE),
                 "displaced the private directory", name);
}

static bool has_shares (const node_t *dir)
{
    static const settings_t none;

    return dir->settings &&
           (dir->settings->private ||
            memcmp (dir->settings->shares, none.shares, sizeof none.shares) != 0);
}

/* Returns the managers that the nearest old directory above NAME had. */
static set_t managers_above (const review_t *r, const name_t *name)
{
    unsigned at = name->dir;

    while (!old_node (r, at)->kind)
        at = r->after->nodes[at].parent;
    return old_node (r, at)->shared[MANAGE];
}

static void check_new_name (const review_t *r, const name_t *name)
{
    const node_t *old = old_node (r, name->inode), *new = &r->after->nodes[name->inode];

    if (old_node (r, name->dir)->exists &&
        !model_find (r->before, name->dir, name->text))
        require (r, model_holders (r->before, old_node (r, name->dir), CAN_ADD),
                 "created", name);
    if (!has_shares (new) || IS (r, SHARE) || !name->dir)
        return;
    if (!old->kind)
        require (r, managers_above (r, name), "copied shares to", name);
    else if ((model_dir (r->before, old->parent)->shared[MANAGE] ^
              r->after->nodes[name->dir].shared[MANAGE]) &
                 r->before->active & r->after->active & PEOPLE &&
             (IS (r, RENAME) || IS (r, RESTORE)))
        require (
            r, old->shared[MANAGE] | model_dir (r->before, old->parent)->shared[MANAGE],
            "given other managers to", name);
}

/* A restore is in place if its target has the path or the inode of its source. */
static bool is_in_place (const review_t *r, const Dfs__OpRestore *restore)
{
    const char *from = (char *)restore->path.data, *to = (char *)restore->to.data;

    for (unsigned i = 0; i < r->then->n_names; i++)
        for (unsigned k = 0;
             strcmp (r->then->names[i].path, from) == 0 && k < r->before->n_names; k++)
            if (r->before->names[k].inode == r->then->names[i].inode &&
                strcmp (r->before->names[k].path, to) == 0)
                return true;
    return restore->path_base == restore->to_base && strcmp (from, to) == 0;
}

void principles_check (world_t *w, const state_t *before, const step_t *step)
{
    const Dfs__Op *op = step->op;
    review_t r = {
        w,  before ? before : w->now, w->now,         step,
        op, BIT (step->actor),        .then = before, .tenancies = w->tenancies};

    while (r.tenancies && r.tenancies->from == w->now->index)
        r.tenancies = r.tenancies->next;

    for (unsigned i = 0; IS (&r, RESTORE) && i < w->n_states; i++)
        if (w->states[i]->index <= step->at)
            r.then = w->states[i];
    r.in_place = IS (&r, RESTORE) && is_in_place (&r, op->restore);
    r.rolls_back = IS (&r, RESTORE)
                       ? r.in_place && !op->restore->permissions
                       : IS (&r, CLONE) && old_node (&r, step->inode)->exists;
    principles_check_content (&r);
    for (unsigned i = 0; i < r.after->n_names; i++) {
        check_gains (&r, &r.after->names[i]);
        check_new_name (&r, &r.after->names[i]);
    }
    for (unsigned i = 0; i < r.before->n_names; i++)
        check_old_name (&r, &r.before->names[i]);
}
