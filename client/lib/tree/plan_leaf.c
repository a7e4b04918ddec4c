/* SPDX-License-Identifier: MPL-2.0 */
/* Plans files, symlinks and special files. The first name of a source file is copied,
 * and its other names become links to that copy. */
#include <inttypes.h>
#include <stdio.h>

#include "client/lib/tree/job.h"

typedef struct inode_key {
    char text[40];
} inode_key_t;

static inode_key_t inode_key (char side, const tree_entry_t *entry)
{
    inode_key_t key;

    snprintf (key.text, sizeof key.text, "%c%" PRIx64 ":%" PRIx64, side, entry->device,
              entry->inode);
    return key;
}

static tree_change_t compare_attributes (const tree_job_t *self,
                                         const tree_entry_t *from,
                                         const tree_entry_t *to, bool replaced)
{
    tree_change_t change = tree_attributes (self, from, to, replaced);

    xattr_set_clear (&change.set.xattrs);
    return change;
}

int tree_is_copy (const tree_job_t *self, const tree_entry_t *from,
                  const tree_entry_t *to, dfs_error_t *err)
{
    return from->size != to->size ||
                   compare_attributes (self, from, to, false).differs &
                       ~(unsigned)KEEP_TIME
               ? 0
               : tree_same_content (self, from, to, err);
}

/* The same bytes may be chunked or encrypted differently, which changes the digest. */
static bool is_unsure (const tree_job_t *self, const tree_entry_t *from,
                       const tree_entry_t *to)
{
    return self->between && to->type == DFS_FILE && !to->obsolete &&
           from->size == to->size &&
           (from->key_id != to->key_id ||
            !compare_attributes (self, from, to, false).differs);
}

static bool has_links (const tree_job_t *self, const tree_entry_t *from,
                       const tree_entry_t *to)
{
    return self->kept & KEEP_LINKS && (from->nlink > 1 || to->nlink > 1);
}

/* The result is that of plan_file. */
static int same_content (tree_job_t *self, const tree_entry_t *from,
                         const tree_entry_t *to)
{
    const tree_options_t *options = &self->options;
    dfs_error_t err = {0};

    if (to->type == DFS_NONE || to->obsolete)
        return 0;
    if (from->type != DFS_FILE)
        return from->type == DFS_SPECIAL || strcmp (from->target ? from->target : "",
                                                    to->target ? to->target : "") == 0;
    if (from->size != to->size || options->ignore_times)
        return 0;
    if (self->between) {
        if (tree_same_extents (self, from, to))
            return 1;
        /* Only the plan of other names needs the result before the transfer. */
        if (!has_links (self, from, to) || !is_unsure (self, from, to))
            return 0;
    } else if (!options->checksum)
        return options->size_only || tree_same_time (self, from, to);
    const int rc = tree_same_content (self, from, to, &err);
    if (tree_is_outage (rc) || (rc < 0 && self->between))
        self->fatal = err;
    else if (rc < 0 && !job_vanished (self, from))
        job_unreadable (self, from, true, &err);
    return rc;
}

static void plan_copy (tree_job_t *self, const tree_entry_t *from,
                       const tree_entry_t *to)
{
    const bool file = from->type == DFS_FILE;
    const bool clones = self->options.same_cluster && from->key_id == to->key_id &&
                        !(from->mode & MODE_SET_ID);
    tree_change_t change = compare_attributes (self, from, to, true);

    /* A transfer between clusters stores the owner whenever the user may do that. */
    if (file && self->between && !clones && change.lost && job_examine (self))
        change.lost = 0;
    change.lost |=
        tree_properties_of (from) & ~self->options.requested &
        (KEEP_LINKS | KEEP_REMOTE |
         (file && !clones && *from->path && !self->options.sources ? KEEP_POLICY : 0));
    job_lose (self, from, change.lost);
    tree_add (self,
              &(tree_step_t){file ? TREE_FILE : TREE_NODE,
                             to->type == DFS_NONE
                                 ? change.differs
                                 : compare_attributes (self, from, to, false).differs,
                             .unsure = !has_links (self, from, to) &&
                                       is_unsure (self, from, to),
                             .from = *from, .to = *to});
    if (file && to->type != DFS_NONE && !self->options.to.dfs &&
        !(self->kept & KEEP_ATTRIBUTES) && change.set.mode & ~to->mode & 0077)
        plan_add (self, TREE_WIDEN, from, to, KEEP_MODE);
}

/* Plans the attributes of TO, which seems to have the content of FROM. Returns false if
 * the file must be copied instead. An equal size and time do not prove that a program
 * is the one that deserves set-ID bits or capabilities. */
static bool plan_attributes (tree_job_t *self, const tree_entry_t *from,
                             const tree_entry_t *to)
{
    const tree_change_t change = compare_attributes (self, from, to, false);

    if (change.differs && self->options.no_replace) /* the copy then fails */
        return false;
    if (change.differs && from->type == DFS_FILE && !self->between &&
        (change.set.mode & MODE_SET_ID ||
         (self->stores_security && xattr_set_find (&from->xattrs, XATTR_CAPABILITY))))
        return false;
    job_lose (self, from, change.lost);
    if (change.differs)
        plan_add (self, TREE_ATTRIBUTES, from, to, change.differs);
    self->result.unchanged += !change.differs;
    return true;
}

int plan_file (tree_job_t *self, const tree_entry_t *from, const tree_entry_t *to)
{
    const unsigned settings =
        tree_properties_of (from) & self->kept & (KEEP_POLICY | KEEP_USER);
    int same = same_content (self, from, to);

    /* Two files of the source must not remain one file in the destination. */
    if (same > 0 && self->kept & KEEP_LINKS && to->nlink > 1) {
        const inode_key_t key = inode_key ('d', to);
        same = !spool_get (&self->links, key.text, NULL);
        spool_put (&self->links, key.text, NULL);
    }
    if (same > 0)
        same = plan_attributes (self, from, to);
    if (same == 0)
        plan_copy (self, from, to);
    if (same >= 0 && settings)
        plan_add (self, TREE_SETTINGS, from, to, settings);
    return same;
}

bool plan_leaf (tree_job_t *self, const tree_entry_t *from, const tree_entry_t *to)
{
    const bool shared = self->options.requested & KEEP_LINKS && from->nlink > 1;
    const inode_key_t key = shared ? inode_key ('s', from) : (inode_key_t){""};
    tree_step_t first = {0}; /* its TO has a type only if that file stays */
    bool modifies = true;

    if (!shared || !spool_get (&self->links, key.text, &first)) {
        const int same = plan_file (self, from, to);
        if (shared && same >= 0)
            spool_put (
                &self->links, key.text,
                &(tree_step_t){.to = same ? *to : (tree_entry_t){.path = to->path}});
        modifies = same == 0;
    } else if (first.to.type != DFS_NONE && to->type != DFS_NONE &&
               first.to.device == to->device && first.to.inode == to->inode) {
        self->result.unchanged++;
        modifies = false;
    } else if (self->kept & KEEP_LINKS)
        tree_add (self, &(tree_step_t){TREE_LINK, .from = *from, .to = *to,
                                       .first = first.to.path});
    else {
        modifies = plan_file (self, from, to) == 0;
        job_lose (self, from, KEEP_LINKS);
    }
    /* The other names may lie anywhere outside the scopes. */
    if (self->options.scopes && has_links (self, from, to) &&
        (modifies || from->nlink != to->nlink))
        self->result.again = true;
    tree_step_clear (&first);
    return modifies;
}
