/* SPDX-License-Identifier: MPL-2.0 */
/* The merge visits each removal and change of my plan, and finds their changes to the
 * same path by binary search. */
#include "client/link/merge.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/memory.h"
#include "common/units.h"
#include "msgs/path.h"

#define NAME_LEN 255

/* Borrowed pointers to the changes of a plan, sorted by path. */
typedef struct sorted {
    const link_change_t **all;
    size_t n;
} sorted_t;

typedef struct merge {
    const link_names_t *base;
    sorted_t theirs;         /* their changes, except for directory attributes */
    sorted_t their_dirs;     /* their changes of directory attributes */
    const link_plan_t *plan; /* their plan, for its removals */
    const char *from;
    link_plan_t *out;
    char *moved, *moved_to; /* a directory whose name is taken, and its conflict name */
} merge_t;

static bool is_within (const char *path, const char *top)
{
    size_t len = strlen (top);

    return len == 0 ||
           (strncmp (path, top, len) == 0 && (path[len] == 0 || path[len] == '/'));
}

static char *copy (const char *text)
{
    return text ? memory_strdup (text) : NULL;
}

/* --- the changes of one side --- */

static int by_path (const void *a, const void *b)
{
    return path_order ((*(const link_change_t *const *)a)->path,
                       (*(const link_change_t *const *)b)->path);
}

static bool is_directory_only (const link_change_t *change)
{
    return change->action == LINK_ATTRIBUTES && change->type == DFS_DIRECTORY;
}

/* Sorts either the changes of directory attributes, if DIRECTORIES is true, or all
 * other changes. */
static sorted_t sort_plan (const link_plan_t *plan, bool directories)
{
    sorted_t out = {.all = memory_calloc (plan->n_changes + 1, sizeof *out.all)};

    for (size_t i = 0; i < plan->n_changes; i++)
        if (is_directory_only (&plan->changes[i]) == directories)
            out.all[out.n++] = &plan->changes[i];
    if (out.n > 1)
        qsort (out.all, out.n, sizeof *out.all, by_path);
    return out;
}

/* Returns the index of the first change that does not sort before PATH. */
static size_t first_at (const sorted_t *self, const char *path)
{
    size_t lo = 0, hi = self->n;

    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (path_order (self->all[mid]->path, path) < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static const link_change_t *change_at (const sorted_t *self, const char *path)
{
    size_t i = first_at (self, path);

    return i < self->n && strcmp (self->all[i]->path, path) == 0 ? self->all[i] : NULL;
}

static const link_change_t *their_change (const merge_t *self, const char *path)
{
    return change_at (&self->theirs, path);
}

/* Returns true if they have changed or created a file at PATH or below it. */
static bool they_touched (const merge_t *self, const char *path)
{
    size_t i = first_at (&self->theirs, path);

    return i < self->theirs.n && is_within (self->theirs.all[i]->path, path);
}

/* Returns true if PLAN removes PATH or a directory above it. The removals are in
 * listing order and are never nested, so only the last removal that does not sort after
 * PATH can contain it. */
static bool is_removed (const link_plan_t *plan, const char *path)
{
    size_t lo = 0, hi = plan->n_removals;

    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (path_order (plan->removals[mid].path, path) <= 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo > 0 && is_within (path, plan->removals[lo - 1].path);
}

static bool they_removed (const merge_t *self, const char *path)
{
    return is_removed (self->plan, path);
}

typedef struct filter {
    sorted_t mine;
    const link_plan_t *plan;
} filter_t;

static bool is_irrelevant (const link_change_t *change, void *arg)
{
    const filter_t *self = arg;

    return change->maybe_same && change->action == LINK_FILE &&
           !change_at (&self->mine, change->path) &&
           !is_removed (self->plan, change->path);
}

void link_merge_narrow (const link_plan_t *mine, link_plan_t *theirs)
{
    filter_t self = {sort_plan (mine, false), mine};

    link_plan_drop (theirs, is_irrelevant, &self);
    free (self.mine.all);
}

/* Returns the index of the first path of BASE that does not sort before TOP. */
static size_t first_below (const link_names_t *base, const char *top)
{
    size_t lo = 0, hi = base->n;

    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (path_order (base->paths[mid], top) < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static bool is_in_base (const merge_t *self, const char *path)
{
    size_t i = first_below (self->base, path);

    return i < self->base->n && strcmp (self->base->paths[i], path) == 0;
}

/* --- the merged plan --- */

/* Returns LIST, which has N elements of SIZE bytes, with capacity for one more. */
static void *grow (void *list, size_t n, size_t size)
{
    if ((n & (n - 1)) == 0) /* the list is full at each power of two */
        list = memory_realloc (list, (n ? 2 * n : 1) * size);
    return list;
}

static void add (merge_t *self, const link_change_t *change, char *dest_path)
{
    link_plan_t *out = self->out;
    link_change_t *to;

    out->changes = grow (out->changes, out->n_changes, sizeof *out->changes);
    to = &out->changes[out->n_changes++];
    *to = *change;
    to->path = copy (change->path);
    to->target = copy (change->target);
    to->dest_path = dest_path;
    to->exists = to->maybe_same = to->other_key = false;
}

static void add_removal (merge_t *self, const char *path, bool replaced)
{
    link_plan_t *out = self->out;

    out->removals = grow (out->removals, out->n_removals, sizeof *out->removals);
    out->removals[out->n_removals++] =
        (link_removal_t){.path = copy (path), .replaced = replaced};
}

/* Returns the name of a conflict copy. "a/report.odt" becomes "a/report (from b,
 * 2026-12-24 14.05).odt". The time is the file's mtime, so a repeated merge chooses the
 * same name. A NUMBER above 1 gives "a/report 2 (from …". */
static char *conflict_name (const merge_t *self, const link_change_t *change,
                            int number)
{
    const char *path = change->path, *slash = strrchr (path, '/');
    const char *name = slash ? slash + 1 : path, *dot = strrchr (name, '.');
    time_t second = (time_t)(change->mtime_ns / SEC);
    char suffix[128], when[32] = "", count[16] = "", *out = NULL;
    struct tm tm;

    if (!dot || dot == name || change->type == DFS_DIRECTORY || strlen (dot) > 16)
        dot = name + strlen (name);
    if (localtime_r (&second, &tm))
        strftime (when, sizeof when, ", %Y-%m-%d %H.%M", &tm);
    if (number > 1)
        snprintf (count, sizeof count, " %d", number);
    int len =
        snprintf (suffix, sizeof suffix, "%s (from %.63s%s)", count, self->from, when);
    size_t stem_max = NAME_LEN - (size_t)len - strlen (dot),
           stem = (size_t)(dot - name);
    if (stem > stem_max)
        for (stem = stem_max; stem > 0 && ((unsigned char)name[stem] & 0xc0) == 0x80;)
            stem--; /* do not split a UTF-8 character */
    out = memory_printf ("%.*s%.*s%s%s", (int)(name - path), path, (int)stem, name,
                         suffix, dot);
    return out;
}

/* Returns their change that puts a non-directory where CHANGE needs a directory: above
 * its path, or at its path if CHANGE is itself a directory. Returns NULL if there is
 * none. */
static const link_change_t *find_blocker (const merge_t *self,
                                          const link_change_t *change)
{
    char *path = copy (change->path);
    const link_change_t *found = NULL;
    size_t len = strlen (path);

    for (size_t i = 0; i <= len && !found; i++)
        if (path[i] == '/' || (path[i] == 0 && change->type == DFS_DIRECTORY)) {
            path[i] = 0;
            found = their_change (self, path);
            path[i] = i < len ? '/' : 0;
            if (found &&
                (found->type == DFS_DIRECTORY || found->action == LINK_ATTRIBUTES))
                found = NULL;
        }
    free (path);
    return found;
}

/* Returns the destination of CHANGE if it must move with a directory whose name they
 * have taken. Returns NULL if CHANGE keeps its path. */
static char *relocated_path (merge_t *self, const link_change_t *change)
{
    const link_change_t *blocker;
    char *out = NULL;

    if (!self->moved || !is_within (change->path, self->moved)) {
        blocker = find_blocker (self, change);
        if (!blocker)
            return NULL;
        const link_change_t directory = {
            .type = DFS_DIRECTORY, .path = blocker->path, .mtime_ns = change->mtime_ns};
        free (self->moved);
        free (self->moved_to);
        self->moved = copy (blocker->path);
        self->moved_to = conflict_name (self, &directory, 1);
    }
    out = memory_printf ("%s%s", self->moved_to, change->path + strlen (self->moved));
    return out;
}

static bool same_content (const link_change_t *a, const link_change_t *b)
{
    if (a->type != b->type)
        return false;
    if (a->type == DFS_SYMLINK)
        return strcmp (a->target ? a->target : "", b->target ? b->target : "") == 0;
    return a->type != DFS_FILE ||
           (a->size == b->size && a->has_digest && b->has_digest &&
            memcmp (a->digest, b->digest, sizeof a->digest) == 0);
}

/* Returns the first free conflict name for CHANGE, or NULL if an earlier merge has
 * already stored the same content. A conflict copy with other content is kept, because
 * a user may have edited it. */
static char *free_conflict_name (const merge_t *self, const link_change_t *change)
{
    for (int number = 1;; number++) {
        char *name = conflict_name (self, change, number);
        const link_change_t *their = their_change (self, name);
        if (!their && !is_in_base (self, name))
            return name;
        free (name);
        if (their && same_content (change, their))
            return NULL;
    }
}

/* Applies my attribute changes to a file whose content needs no copy, except for the
 * attributes that THEIR change sets. */
static void merge_attributes (merge_t *self, const link_change_t *change,
                              const link_change_t *their)
{
    link_change_t mine = *change;

    if (their && their->type != change->type)
        return;
    mine.action = LINK_ATTRIBUTES;
    mine.set &= their ? ~their->set : ~0;
    if (mine.set || mine.xattrs)
        add (self, &mine, NULL);
}

/* Reapplies their attribute changes to a file whose content my version replaces. */
static void keep_attributes (merge_t *self, const link_change_t *change,
                             const link_change_t *their)
{
    link_change_t restored = *their;

    restored.set &= ~(change->set | DFS_ATTR_MTIME);
    restored.xattrs = false;
    if (restored.type != change->type || !restored.set)
        return;
    add (self, &restored, NULL);
    self->out->changes[self->out->n_changes - 1].after_upload = true;
}

/* Merges the attributes of a directory. A directory that they removed, and that the
 * merge restores for its entries, receives all of my attributes. A directory of the
 * base does not receive my mtime, which only reflects the changes inside it. */
static void merge_directory (merge_t *self, const link_change_t *change, char *dest)
{
    const link_plan_t *out = self->out;
    const char *path = change->path;
    const link_change_t *their = dest ? NULL : change_at (&self->their_dirs, path);
    const link_change_t *blocker = dest ? NULL : their_change (self, path);
    link_change_t mine = *change;
    bool in_base = is_in_base (self, path) || !*path;
    /* The entries of a directory precede its attribute change in the plan. */
    const link_change_t *last =
        out->n_changes ? &out->changes[out->n_changes - 1] : NULL;
    bool removed = !dest && they_removed (self, path);
    bool restored = removed && last && !last->dest_path && is_within (last->path, path);

    if (restored)
        mine.set = DFS_ATTR_MODE | DFS_ATTR_MTIME |
                   (mine.uid || mine.gid ? DFS_ATTR_UID | DFS_ATTR_GID : 0);
    else if (in_base)
        mine.set &= ~DFS_ATTR_MTIME;
    mine.set &= their ? ~their->set : ~0;
    mine.xattrs = mine.xattrs || restored;
    if ((in_base && dest) || (blocker && blocker->type != DFS_DIRECTORY) ||
        (removed && !restored) || (!mine.set && !mine.xattrs))
        free (dest);
    else
        add (self, &mine, dest);
}

static void merge_change (merge_t *self, const link_change_t *change)
{
    const link_change_t *their = their_change (self, change->path);
    bool attributes = change->action == LINK_ATTRIBUTES;
    char *dest = relocated_path (self, change);

    if (is_directory_only (change))
        merge_directory (self, change, dest);
    else if (dest && attributes)
        free (dest); /* only changed content moves to the conflict directory */
    else if (dest)
        add (self, change, dest);
    else if (attributes) { /* attributes do not justify a conflict copy */
        if (!they_removed (self, change->path))
            merge_attributes (self, change, their);
    } else if (change->type == DFS_DIRECTORY || !they_touched (self, change->path))
        add (self, change, NULL);
    else if (their && their->action == LINK_ATTRIBUTES) {
        add (self, change, NULL);
        keep_attributes (self, change, their);
    } else if (their && same_content (change, their))
        merge_attributes (self, change, their);
    else if ((dest = free_conflict_name (self, change)))
        add (self, change, dest);
}

/* Returns true if I have replaced TOP, at PATH, with a file of another type, and they
 * have changed only the old file's attributes. Such a change is no reason to keep the
 * old file. */
static bool is_overridden (const merge_t *self, const link_removal_t *top,
                           const char *path)
{
    const link_change_t *their = their_change (self, path);

    return top->replaced && strcmp (path, top->path) == 0 && their &&
           their->action == LINK_ATTRIBUTES;
}

/* Merges my removal of TOP. Only the paths that they have left unchanged are removed,
 * and the directories above their changes are kept. */
static void merge_removal (merge_t *self, const link_removal_t *top)
{
    const link_names_t *base = self->base;

    for (size_t i = first_below (base, top->path);
         i < base->n && is_within (base->paths[i], top->path);) {
        const char *path = base->paths[i];
        if (they_touched (self, path) && !is_overridden (self, top, path)) {
            i++;
            continue;
        }
        if (!they_removed (self, path))
            add_removal (self, path, top->replaced);
        for (i++; i < base->n && is_within (base->paths[i], path);)
            i++;
    }
}

void link_merge (const link_names_t *base, const link_plan_t *mine,
                 const link_plan_t *theirs, const char *from, link_plan_t *out)
{
    merge_t self = {.base = base, .plan = theirs, .from = from, .out = out};

    *out = (link_plan_t){0};
    self.theirs = sort_plan (theirs, false);
    self.their_dirs = sort_plan (theirs, true);
    for (size_t i = 0; i < mine->n_removals; i++)
        merge_removal (&self, &mine->removals[i]);
    for (size_t i = 0; i < mine->n_changes; i++)
        merge_change (&self, &mine->changes[i]);
    free (self.theirs.all);
    free (self.their_dirs.all);
    free (self.moved);
    free (self.moved_to);
}

/* --- the paths of the base --- */

static int add_name (const char *path, const dfs_stat_t *st, void *arg)
{
    link_names_t *names = arg;

    (void)st;
    if ((names->n & (names->n - 1)) == 0)
        names->paths = memory_realloc (names->paths, (names->n ? 2 * names->n : 1) *
                                                         sizeof *names->paths);
    names->paths[names->n++] = copy (path);
    return 0;
}

int link_names_load (const link_tree_t *tree, link_names_t *names, dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true, .brief = true};
    int rc;

    *names = (link_names_t){0};
    rc = dfs_list (tree->dfs, tree->path, &options, add_name, names, err);
    if (rc < 0)
        link_names_clear (names);
    return rc;
}

void link_names_clear (link_names_t *names)
{
    for (size_t i = 0; i < names->n; i++)
        free (names->paths[i]);
    free (names->paths);
    *names = (link_names_t){0};
}
