/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether the last commit can answer a listing, although later entries have
 * been applied. Runs on the thread that owns the namespace. When in doubt, the answer
 * is no, which only costs a commit. */
#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/records/inode.h"

/* Marks the directory that lists INODE, and all directories above it. Returns false if
 * that directory is not known. */
static bool mark_ancestors (namespace_t *ns, uint64_t inode)
{
    unsigned marks = MARK_CHILD | MARK_BELOW;

    for (; inode != ROOT_INODE; marks = MARK_BELOW) {
        Dfs__RecInode *rec;
        dfs_error_t err;

        arena_reset (ns->scratch);
        const int rc = inode_read (&ns->view, ns->scratch, inode, &rec, &err);
        if (rc <= 0) /* the removal of its name has marked its directory */
            return rc == 0;
        if (rec->nlink > 1 || rec->linked || rec->parent == 0)
            return false;
        inode = rec->parent;
        if (uncommitted_mark (&ns->uncommitted, inode, marks) & MARK_BELOW)
            break;
    }
    return true;
}

/* Sets *INODE to the target of the listing in VIEW. */
static int find (namespace_t *ns, view_t *view, const Dfs__List *asked, uint32_t user,
                 uint64_t *inode)
{
    place_t at = {0};
    dfs_error_t err;

    arena_reset (ns->scratch);
    int rc = access_check (view, ns->scratch, SUBJECT (user), WHERE (asked),
                           WALK_FOLLOW, ACCESS_READ, &at, &err);
    *inode = rc == 0 ? at.inode : 0;
    return rc;
}

/* Returns true if the path leads to the same *INODE in both states, or to none. */
static bool same_target (namespace_t *ns, const Dfs__List *asked, uint32_t user,
                         uint64_t *inode)
{
    view_t now = ns->view, committed = ns->view;
    uint64_t old_inode;

    committed.cursors = NULL;
    committed.ways = NULL;
    committed.txn = kv_begin (committed.kv, false, NULL);
    if (!committed.txn)
        return false;
    const int old_code = find (ns, &committed, asked, user, &old_inode);
    kv_abort (&committed.txn);
    const int code = find (ns, &now, asked, user, inode);
    return (code == DFS_OK || code == DFS_ENOENT) && code == old_code &&
           *inode == old_inode;
}

bool namespace_listing_committed (namespace_t *self, const Dfs__List *asked,
                                  uint32_t user)
{
    uncommitted_t *changes = &self->uncommitted;
    uint64_t inode;

    if (asked->index && asked->index <= self->durable && !asked->at &&
        (asked->has_cursor || asked->part))
        return true; /* it continues in the snapshot of its first page */
    if (asked->at || asked->removed || asked->lost || asked->contents ||
        (asked->objects && asked->objects->versions) || !self->view.counted ||
        self->view.ways_epoch != self->ways_durable || state_begin (self, NULL) < 0)
        return false;
    while (!changes->all && changes->n_written > 0)
        if (!mark_ancestors (self, changes->written[--changes->n_written]))
            changes->all = true;
    if (changes->all || !same_target (self, asked, user, &inode))
        return false;
    const unsigned relevant =
        MARK_WRITTEN | MARK_CHILD | (asked->recursive ? MARK_BELOW : 0);
    return !(uncommitted_marks (changes, inode) & relevant);
}
