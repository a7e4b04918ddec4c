/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the model's access before and after a step. Each gain needs one of three
 * entitlements:
 *
 * - A grant. The actor asks for the gain, and is in charge: an administrator of
 * accounts, a manager of shares, an owner of modes, and everyone of their own
 * credentials. A credential also keeps its grant while its directory is deleted.
 * - A move. Whoever may read and delete something may give it the permissions of
 * another directory. Its own mode still applies.
 * - A copy. Whoever can read content may pass it on. That includes an editor's save,
 * whose file gets the readers of its predecessor.
 *
 * A plain restore in place is neither a move nor a copy for the subjects that can read
 * the history. exceptions.c lists the gains that have no entitlement.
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

/* --- grants that wait for their directory --- */

static bool appears (const review_t *r, unsigned inode)
{
    return r->after->nodes[inode].exists && !old_node (r, inode)->exists;
}

set_t granted_earlier (const review_t *r, unsigned inode, set_t grantors)
{
    const state_t *s = r->after;
    set_t allowed = 0;

    if (!r->in_place)
        return 0;
    EACH (key, r->before->subjects & ~(BIT (MOUNT) - 1)) {
        const principal_t *self = &s->principals[key];
        bool waits = self->file == inode && appears (r, inode);

        waits |= appears (r, self->folder) && is_within (s, inode, self->folder);
        for (const struct grant *g = self->grants; g < self->grants + GRANTS_MAX; g++) {
            const unsigned top = (unsigned)(model_dir (s, g->dir) - s->nodes);
            const unsigned dir = g->prefix ? model_deepest (s, top, g->prefix) : g->dir;

            waits |= g->verbs && appears (r, dir) && is_within (s, inode, dir);
        }
        allowed |= waits && grantors & BIT (self->owner) ? BIT (key) : 0;
    }
    /* The public may list or fill a directory that returns below a public grant. */
    for (unsigned at = inode; at > ROOT; at = s->nodes[at].parent) {
        const node_t *dir = &s->nodes[at];
        const set_t authors = (dir->settings ? BIT (dir->settings->publisher) : 0) |
                              BIT (s->principals[dir->public.key].owner);

        if (dir->kind == DIRECTORY && old_node (r, at)->kind && authors & grantors &&
            appears (r, s->nodes[inode].kind == DIRECTORY ? inode : at))
            allowed |= BIT (PUBLIC);
    }
    return allowed;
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

/* A mover who may delete only the top of a tree changes no user's permission in it. If
 * that mover can read an entry, the credentials of its users may gain it, like a copy.
 */
static set_t moved (const review_t *r, unsigned inode, enum action action)
{
    static const unsigned bits[ACTIONS] = {[READ] = 4, [ADD] = 3, [CHANGE] = 2};
    static const unsigned needed[ACTIONS] = {CAN_READ, CAN_ADD, CAN_ADD, CAN_ADD,
                                             CAN_MANAGE};
    const node_t *old = old_node (r, inode);
    const node_t *dir =
        model_dir (r->before, old->kind == DIRECTORY ? inode : old->parent);
    set_t admitted = dir->enforced ? model_mode (r->before, old, bits[action]) : ALL;

    if (!(r->actor & (old->shared[READ] | (old->exists ? 0 : old->keeps))))
        admitted &= old->shared[action];
    else if (!deletes (r, old->kind == VERSION ? old_node (r, old->parent) : old))
        admitted &=
            old->shared[action] | BIT (PUBLIC) |
            (model_holders (r->before, dir, needed[action]) & ~PEOPLE & ~r->actor);
    if (r->rolls_back && action == READ)
        admitted &= ~PEOPLE;
    for (const name_t *name = r->after->names;
         name < r->after->names + r->after->n_names; name++)
        if (is_new (r->before, name) && is_within (r->after, inode, name->inode) &&
            (deletes (r, old_node (r, name->inode)) || keeps_key (r, name)))
            return admitted;
    /* --permissions moves a deleted directory and its successor into each other. */
    for (unsigned i = ROOT; IS (r, RESTORE) && !r->rolls_back && i < r->before->n_nodes;
         i++) {
        const unsigned successor = r->after->nodes[i].successor;

        if (successor != old_node (r, i)->successor &&
            is_within (r->after, inode, successor) &&
            deletes (r, old_node (r, successor)))
            return admitted;
    }
    return 0;
}

/* The shares of a directory cover the noncurrent versions below its path. A manager of
 * the parent may give them that path, by a move, a copy or a restore. */
static set_t shared_over_version (const review_t *r, unsigned inode)
{
    const node_t *node = &r->after->nodes[inode];

    if (node->kind != VERSION || !(IS (r, RENAME) || IS (r, RESTORE)))
        return 0;
    const unsigned dir = model_deepest (r->after, node->parent, node->name);
    set_t holders = 0;
    unsigned at = dir;

    for (; at != node->parent &&
           is_new (r->before, model_find (r->after, r->after->nodes[at].parent,
                                          r->after->nodes[at].name));
         at = r->after->nodes[at].parent)
        if (r->after->nodes[at].settings)
            holders = model_holders (r->after, &r->after->nodes[dir], CAN_READ);
    return r->actor & old_node (r, at)->shared[MANAGE] ? holders : 0;
}

/* The new group of a renamed file must be that of an equal file in its directory. */
static set_t saved (const review_t *r, unsigned inode, enum action action)
{
    const node_t *new = &r->after->nodes[inode];
    set_t allowed = 0;

    if (!IS (r, RENAME) || !owns (r, inode) || new->gid == old_node (r, inode)->gid)
        return 0;
    for (const name_t *name = r->before->names;
         name < r->before->names + r->before->n_names; name++)
        if (name->dir == new->parent &&
            old_node (r, name->inode)->gid ==
                new->gid &&old_node (r, name->inode)->mode == new->mode)
            allowed |= name->may[action];
    return allowed;
}

set_t entitled (const review_t *r, unsigned inode, enum action action)
{
    const set_t sharers = shared_over_version (r, inode);

    return old_node (r, inode)->kind
               ? sharers | granted (r, inode, action) | moved (r, inode, action) |
                     saved (r, inode, action)
               : sharers;
}

/* --- files and directories --- */

/* Returns the subjects that had ACTION on the source of the restored NAME, which may
 * have another inode. */
static set_t had_on_source (const review_t *r, const name_t *name, enum action action)
{
    set_t had = 0;

    for (unsigned i = 0; r->in_place && i < r->then->n_names; i++) {
        const name_t *source = &r->then->names[i];

        if (strcmp (source->path, name->path) == 0 ||
            (source->dir == name->dir && strcmp (source->text, name->text) == 0))
            had |= model_dir (r->before, source->inode)->may[action];
    }
    return had;
}

/* A user who saves over the file OLD has chosen new content, and not new readers. */
static void check_save (const review_t *r, const name_t *name, const node_t *old)
{
    const node_t *new = &r->after->nodes[name->inode];
    unsigned names = 0;

    if (old->kind != REGULAR || new->kind != REGULAR)
        return;
    if ((IS (r, COMMIT) || IS (r, CLONE)) && !r->rolls_back &&
        new->mode & ~old->mode & 0044 && !(old->mode & ~new->mode & 0044))
        world_fail (r->w, "an upload has opened the mode of %s", name->path);
    for (unsigned i = 0; i < r->after->n_names; i++)
        names += r->after->names[i].inode == name->inode;
    if (IS (r, RENAME) && !r->op->rename->exchange && names == 1 &&
        r->actor & BIT (new->owner) & ~BIT (ADMIN) &&
        r->after->time - new->born < HOUR &&new->mode == old->mode &&
        (old->mode >> 3 ^ old->mode) & 7 && !old->n_acl &&
        !new->n_acl &&new->gid != old->gid)
        world_fail (r->w, "a save has changed the group of %s", name->path);
}

static void check_gains (const review_t *r, const name_t *name)
{
    const name_t *replaced = model_find (r->before, name->dir, name->text);
    const bool overwrites = replaced && (IS (r, COMMIT) || IS (r, CLONE)) &&
                            old_node (r, replaced->inode)->kind == REGULAR &&
                            r->after->nodes[name->inode].kind == REGULAR;
    const unsigned inode = overwrites ? replaced->inode : name->inode;
    const node_t *old = old_node (r, inode);

    if (replaced && model_dir (r->before, name->dir)->enforced)
        check_save (r, name, old_node (r, replaced->inode));
    for (int action = 0; old->kind && action < ACTIONS; action++) {
        set_t gain = name->may[action] & ~old->may[action];

        gain &= ~excepted_on_name (r, name, old, action);
        r->w->tally->gains += gain != 0;
        if (!gain)
            continue;
        const set_t had = old->may[action] | had_on_source (r, name, action);
        if ((gain &=
             ~had & ~entitled (r, inode, action) & ~granted_earlier (r, inode, had)))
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
    principles_check_keys (&r);
}
