/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which gains of access the actor of a step has explicitly asked for, and is
 * entitled to give.
 * Also checks which files a move brings to keys and links. */
#include "t/sim/access/principles.h"

/* Returns the user or key that had NAME before the step, or 0. */
static unsigned find (const review_t *r, const char *name)
{
    unsigned found = 0;

    EACH (id, r->before->subjects & ~(BIT (ADMIN) - 1))
        if (strcmp (r->before->principals[id].name, name) == 0 &&
            !(r->w->removed & BIT (id)))
            found = id;
    return found;
}

/* Returns PUBLIC if one of the AUTHORS has a policy or an ACL on INODE or above it. */
static set_t published_by (const review_t *r, set_t authors, unsigned inode)
{
    for (unsigned at = ROOT; at < r->after->n_nodes; at++) {
        const node_t *node = &r->after->nodes[at];
        const unsigned publisher = node->settings ? node->settings->publisher : 0;

        if ((BIT (node->public.key) | BIT (publisher)) & authors &&
            is_within (r->after, inode, at))
            return BIT (PUBLIC);
    }
    return 0;
}

/* Returns PERSON, and whoever acts for that person on INODE. */
static set_t acting_for (const review_t *r, unsigned person, unsigned inode)
{
    const set_t family = BIT (person) & PEOPLE ? r->after->family[person] : 0;

    return family | model_callers (r->before, family) |
           model_callers (r->after, family) | published_by (r, family, inode);
}

/* Returns the subjects from whom only a mode has kept ACTION on INODE. */
static set_t but_for_modes (const review_t *r, unsigned inode, enum action action)
{
    const node_t *old = old_node (r, inode);
    const node_t *dir = model_dir (
        r->before, old->kind == DIRECTORY && action != REMOVE ? inode : old->parent);

    /* A key reads the history of a file wherever its owner can read the file. */
    return old->shared[action] | BIT (PUBLIC) |
           (action == READ || !old->exists ? model_holders (r->before, dir, CAN_READ)
                                           : 0);
}

/* --- the accounts of people --- */

/* The first GID of OWNER becomes the group of the files that OWNER has uploaded before.
 * Returns the members of that group, if INODE is or was at or below such an entry. */
static set_t first_group (const review_t *r, unsigned owner, unsigned inode)
{
    set_t members = 0;

    EACH (person, r->before->principals[owner].first_gid == NO_ID ? PEOPLE : 0)
        if (model_in_group (r->after, person, r->after->principals[owner].first_gid))
            members |= acting_for (r, person, inode);
    for (unsigned i = 0; members && i < r->w->n_states; i++) {
        const state_t *s = r->w->states[i];

        for (unsigned at = ROOT; inode < s->n_nodes && at < s->n_nodes; at++)
            if (s->nodes[at].awaits_gid && s->nodes[at].owner == owner &&
                is_within (s, inode, at))
                return members;
    }
    return 0;
}

static set_t granted_by_user_edit (const review_t *r, const Dfs__OpUserEdit *edit,
                                   unsigned inode, enum action action)
{
    unsigned who = find (r, edit->name);
    set_t remapped = 0;

    switch (edit->step) {
    case DFS__USER_STEP__USER_EXTERNAL: /* directory.c checks whom this may enable */
        if (!edit->external || edit->disabled ||
            sscanf (edit->external, "id-%u", &who) != 1)
            return 0;
        /* fall through */
    case DFS__USER_STEP__USER_ENABLE:
        if (!who || r->before->active & BIT (who))
            return 0;
        return BIT (who) | acting_for (r, who, inode) |
               published_by (r, BIT (who), inode);
    case DFS__USER_STEP__USER_MAP:
        /* The UID of an inactive person gains nothing by losing its mapping. */
        EACH (caller, CALLERS)
            if (r->before->mapped[caller] != r->after->mapped[caller] &&
                (r->after->mapped[caller] || r->before->active & BIT (who)))
                remapped |= BIT (caller);
        return remapped | ((acting_for (r, who, inode) | first_group (r, who, inode)) &
                           but_for_modes (r, inode, action));
    default:
        return 0;
    }
}

/* A mode can give a group less than the others, so its former member can gain too. */
static set_t granted_by_group_edit (const review_t *r, const Dfs__OpGroupEdit *edit,
                                    unsigned inode, enum action action)
{
    return acting_for (r, find (r, edit->members[0]), inode) &
           (edit->remove ? but_for_modes (r, inode, action) : ALL);
}

/* --- keys and links --- */

/* A new subject has a new secret. An existing key gains only by a later expiry or a new
 * policy, which its owner or an administrator has asked for. A disabled key gains
 * nothing. */
static set_t granted_by_key_edit (const review_t *r, const Dfs__OpKeyEdit *edit,
                                  unsigned inode)
{
    const set_t own = r->actor & BIT (ADMIN) ? ~PEOPLE
                      : r->actor & PEOPLE ? r->after->family[r->step->actor] & ~PEOPLE
                                          : 0;
    const set_t key = own & BIT (find (r, edit->name)) & ~BIT (0);

    if (edit->update && !edit->owner && (edit->has_expires_ns || edit->n_grants))
        return r->before->principals[find (r, edit->name)].blocked
                   ? 0
                   : key | published_by (r, key, inode);
    return edit->remove ? 0 : own & r->after->subjects & ~r->before->subjects;
}

static set_t links_of (const state_t *s, set_t people)
{
    set_t links = 0;

    EACH (key, s->subjects & ~(BIT (MOUNT) - 1))
        if (s->principals[key].link && people & BIT (s->principals[key].owner))
            links |= BIT (key);
    return links;
}

/* --- files --- */

static set_t granted_by_attributes (const review_t *r, const Dfs__OpSetattr *set,
                                    unsigned inode, enum action action)
{
    if (!is_within (r->after, inode, r->step->inode))
        return 0;
    if (set->owner)
        return r->actor & BIT (ADMIN) ? acting_for (r, find (r, set->owner), inode) : 0;
    if (set->n_xattrs && set->xattrs[0]->name.data[1] == 'e') /* setting.s3.acl */
        return r->actor & old_node (r, inode)->may[action] ? BIT (PUBLIC) : 0;
    return owns (r, r->step->inode) ? ALL : 0;
}

/* --permissions asks for the old modes, and --to for the shares of a private source. */
static set_t granted_by_restore (const review_t *r, unsigned inode)
{
    for (unsigned at = ROOT; at < r->before->n_nodes; at++) {
        const node_t *old = old_node (r, at), *new = &r->after->nodes[at];
        /* The owner of a deleted file could also upload it again with any mode. */
        const set_t uploaders = old->kind == REGULAR && !old->exists
                                    ? old->may[READ] & model_owners (r->before, old)
                                    : 0;
        const bool modes = r->op->restore->permissions && old->hash != new->hash &&
                           r->actor &(old->sets_mode | uploaders |
                                      (old->may[REMOVE] & new->sets_mode));
        const bool shares =
            is_private (new) && !is_private (old) &&
            r->actor & old->shared[r->op->restore->permissions ? CHANGE : MANAGE];

        if ((modes || shares) && is_within (r->after, inode, at))
            return ALL;
    }
    return 0;
}

set_t granted (const review_t *r, unsigned inode, enum action action)
{
    const bool admin = r->actor & BIT (ADMIN);
    const unsigned target = r->step->inode;

    switch (r->op->op_case) {
    case DFS__OP__OP_USER_EDIT:
        return admin ? granted_by_user_edit (r, r->op->user_edit, inode, action) : 0;
    case DFS__OP__OP_GROUP_EDIT:
        return admin ? granted_by_group_edit (r, r->op->group_edit, inode, action) : 0;
    case DFS__OP__OP_CREDENTIALS:
        return admin ? r->after->subjects & ~r->before->subjects : 0;
    case DFS__OP__OP_LIMIT_SET:
        return admin ? links_of (r->after, r->after->linkers & ~r->before->linkers) : 0;
    case DFS__OP__OP_KEY_EDIT:
        return granted_by_key_edit (r, r->op->key_edit, inode);
    case DFS__OP__OP_SHARE:
        return !r->op->share->deleted && r->actor & old_node (r, target)->may[MANAGE] &&
                       is_within (r->after, inode, target)
                   ? ALL
                   : 0;
    case DFS__OP__OP_PUBLISH:
        if (r->op->publish->author && !admin)
            return 0;
        return r->actor & old_node (r, inode)->shared[MANAGE] ? BIT (PUBLIC) : 0;
    case DFS__OP__OP_SETATTR:
        return granted_by_attributes (r, r->op->setattr, inode, action);
    case DFS__OP__OP_COMMIT: /* `put` and `cp` give a file the mode of its source */
    case DFS__OP__OP_CLONE:
        return (IS (r, CLONE) ? !r->rolls_back : !r->op->commit->keep_mode) &&
                       owns (r, inode)
                   ? ALL
                   : 0;
    case DFS__OP__OP_RESTORE:
        return granted_by_restore (r, inode);
    default:
        return 0;
    }
}

/* --- moves to keys and links --- */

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

/* No move may bring a file to a key or a link unless the mover can read it. The owner
 * of a credential has chosen its directory, but not what others put there. */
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
