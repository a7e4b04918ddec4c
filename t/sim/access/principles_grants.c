/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which gains of access the actor of a step has explicitly asked for, and is
 * entitled to give. */
#include "t/sim/access/principles.h"

static set_t named (const review_t *r, const char *name)
{
    for (unsigned person = ANNA; person <= DAN; person++)
        if (strcmp (r->after->principals[person].name, name) == 0)
            return r->after->family[person] | CALLERS | BIT (PUBLIC);
    return 0;
}

static set_t granted_by_attributes (const review_t *r, const Dfs__OpSetattr *set,
                                    unsigned inode, enum action action)
{
    if (!is_within (r->after, inode, r->step->inode))
        return 0;
    if (set->owner)
        return r->actor & BIT (ADMIN) ? named (r, set->owner) : 0;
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

/* The first step of a move by names copies the shares of its source. As after a whole
 * move, they cover the versions below the new path if its manager has asked for it. */
static set_t granted_by_twin (const review_t *r, unsigned inode)
{
    const node_t *node = old_node (r, inode);

    if (r->op->rename->step != DFS__RENAME_STEP__RENAME_BEGIN || node->kind != VERSION)
        return 0;
    const unsigned dir = model_deepest (r->after, node->parent, node->name);
    const node_t *parent = old_node (r, r->after->nodes[dir].parent);
    return !old_node (r, dir)->kind && r->actor & parent->shared[MANAGE] ? ALL : 0;
}

set_t granted (const review_t *r, unsigned inode, enum action action)
{
    const bool admin = r->actor & BIT (ADMIN);
    const unsigned target = r->step->inode;

    switch (r->op->op_case) {
    case DFS__OP__OP_USER_EDIT:
        return admin ? named (r, r->op->user_edit->name) : 0;
    case DFS__OP__OP_GROUP_EDIT:
        return admin ? named (r, r->op->group_edit->members[0]) : 0;
    case DFS__OP__OP_CREDENTIALS:
        return admin ? r->after->subjects & ~r->before->subjects : 0;
    case DFS__OP__OP_LIMIT_SET:
    case DFS__OP__OP_KEY_EDIT:
        return admin ? ~PEOPLE
               : r->actor & PEOPLE
                   ? (r->after->family[r->step->actor] & ~PEOPLE) | BIT (PUBLIC)
                   : 0;
    case DFS__OP__OP_SHARE:
        return r->actor & old_node (r, target)->may[MANAGE] &&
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
    case DFS__OP__OP_RENAME:
        return granted_by_twin (r, inode);
    default:
        return 0;
    }
}
