/* SPDX-License-Identifier: MPL-2.0 */
/* The primary's history names the former paths of a file, with the current paths of
 * their directories. The mirror must therefore have renamed its directories first. */
#include "client/link/file_moves.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "msgs/path.h"

enum { EVENTS_MAX = 64 }; /* the newest changes of a file that are searched */

typedef struct file_search {
    link_file_moves_t *moves;
    const tree_step_t *step;
    dfs_error_t *err;
} file_search_t;

/* Returns 1 if the source had the file INODE at PATH when the trees matched. The
 * earlier version does not count if another file has taken PATH since, because the
 * mirror may already have that file there. */
static int was_at (const link_renames_t *renames, const char *path, uint64_t inode,
                   dfs_error_t *err)
{
    const link_buckets_t *round = &renames->round;
    uint64_t was = 0;
    int rc = link_former_inode (round->from, path, renames->from_version,
                                round->version, &was, err);

    if (rc == 0 && !was && renames->earlier)
        rc = link_former_inode (round->from, path, renames->earlier, round->version,
                                &was, err);
    return rc < 0 ? rc : was == inode;
}

/* A symlink may lead to the source's top. Any end of the path may then be below it. */
static int on_event (const dfs_event_t *event, void *arg)
{
    const file_search_t *search = arg;
    link_file_moves_t *self = search->moves;
    const link_renames_t *renames = self->renames;
    const char *top = renames->round.from->path, *path = search->step->to.path;

    if (event->version <= (renames->earlier ? renames->earlier : renames->from_version))
        return 1;
    if (event->what != DFS_WHAT_MOVED_FROM || event->version > renames->round.version)
        return 0;
    const size_t skip = path_is_within (event->path, top) ? strlen (top + 1) : 0;
    for (const char *former = event->path + skip; (former = strchr (former, '/'));) {
        const int rc =
            was_at (renames, ++former, search->step->from.inode, search->err);
        if (rc > 0 && strcmp (former, path) != 0 &&
            !spool_get (&self->vacated, former, NULL) &&
            !link_bucket_set_find (renames->round.set, former)) {
            spool_put (&self->former, path,
                       &(tree_step_t){.from = search->step->from, .to.path = former});
            spool_put (&self->vacated, former, NULL);
        }
        if (rc != 0 || skip)
            return rc;
    }
    return 0;
}

static int note_successor (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    link_file_moves_t *self = arg;

    (void)err;
    self->vacates |=
        step->to.type != DFS_NONE && link_is_new (self->renames, &step->from);
    return 0;
}

/* Encrypted files are in the plan even if nothing is known to differ. */
static int find_file (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    link_file_moves_t *self = arg;
    link_renames_t *renames = self->renames;
    const tree_entry_t *from = &step->from;

    if (link_is_new (renames, from) || from->nlink > 1 ||
        (step->unsure && !step->set) ||
        link_bucket_set_find (renames->round.set, step->to.path))
        return 0;
    if (link_check_canceled (renames, err) < 0)
        return err->code;
    char *source = tree_join (renames->round.from->path, from->path);
    const int rc = dfs_history (renames->round.from->dfs, source, false, EVENTS_MAX,
                                on_event, &(file_search_t){self, step, err}, err);
    free (source);
    return link_outage (rc);
}

/* A rename leaves a path that is free or has a new file. Without such a path, the files
 * that have changed in place cost no requests. */
int link_file_moves_find (link_file_moves_t *self, const tree_job_t *plan,
                          dfs_error_t *err)
{
    self->plan = plan;
    self->former.failure = self->vacated.failure = &self->renames->failure;
    self->vacates = tree_result (plan)->deletions > 0;
    const int rc = tree_steps (plan, TREE_FILE, TREE_FILE, note_successor, self, err);
    return rc == 0 && self->vacates
               ? tree_steps (plan, TREE_FILE, TREE_FILE, find_file, self, err)
               : rc;
}

/* Fails unless DIR and its parents are directories. A symlink could lead out of the
 * mirror. */
static int check_directory (const tree_root_t *tree, const char *dir, dfs_error_t *err)
{
    char *parent = tree_parent (dir);
    tree_entry_t entry = {0};
    int rc = *dir ? tree_stat (tree, dir, 0, &entry, err) : 0;

    if (rc == 0 && *dir)
        rc = entry.type == DFS_DIRECTORY ? check_directory (tree, parent, err)
                                         : DFS_ENOTDIR;
    tree_entry_clear (&entry);
    free (parent);
    return rc;
}

/* Returns 1 if the mirror's file at the former path in MOVE is the one from the last
 * round, and may be renamed. The old content of a changed file must not reach the
 * readers of another directory. A mass of renamed and rewritten files must still count
 * as a mass deletion. */
static int may_move (const link_file_moves_t *self, const tree_step_t *move,
                     dfs_error_t *err)
{
    const tree_root_t *to = self->renames->round.to;
    const tree_result_t *plan = tree_result (self->plan);
    char *left = tree_parent (move->to.path), *entered = tree_parent (move->from.path);
    tree_entry_t file = {0};
    uint64_t then = 0;
    int rc = check_directory (to, left, err);

    if (rc == 0 && (rc = tree_stat (to, move->to.path, 0, &file, err)) == 0)
        rc = link_former_inode (to, move->to.path, self->renames->to_version, 0, &then,
                                err);
    if (rc == 0 && file.type == DFS_FILE && file.inode == then && file.nlink == 1)
        rc = strcmp (left, entered) == 0 &&
                     plan->deletions <= tree_deletion_limit (plan->dest_entries)
                 ? 1
                 : tree_is_copy (self->plan, &move->from, &file, err);
    tree_entry_clear (&file);
    free (left);
    free (entered);
    return rc;
}

static int move_file (const link_file_moves_t *self, const tree_step_t *move,
                      dfs_error_t *err)
{
    const tree_root_t *to = self->renames->round.to;
    int rc = spool_covers (&self->renames->tried, move->from.path)
                 ? 0
                 : may_move (self, move, err);

    if (rc > 0) {
        char *source = tree_join (to->path, move->to.path),
             *dest = tree_join (to->path, move->from.path);
        rc = dfs_rename (to->dfs, source, dest, false, err);
        free (source);
        free (dest);
    }
    return link_outage (rc);
}

/* A file may take the path of another renamed file, as in a rotation of logs. The
 * renames of such a chain begin at its end. */
static int move_chain (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    const link_file_moves_t *self = arg;
    tree_step_t link = {0}, former = {0};
    int rc = 0;

    if (spool_get (&self->vacated, step->to.path, NULL))
        return 0;
    for (const char *path = step->to.path;
         rc == 0 && spool_get (&self->former, path, &former); path = link.to.path) {
        if ((rc = link_check_canceled (self->renames, err)) == 0)
            rc = move_file (self, &former, err);
        tree_step_clear (&link);
        link = former;
        former = (tree_step_t){0};
    }
    tree_step_clear (&link);
    return rc;
}

int link_file_moves_apply (link_file_moves_t *self, dfs_error_t *err)
{
    return tree_steps (self->plan, TREE_FILE, TREE_FILE, move_chain, self, err);
}

void link_file_moves_clear (link_file_moves_t *self)
{
    spool_clear (&self->former);
    spool_clear (&self->vacated);
}
