/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/merge.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/units.h"
#include "msgs/path.h"

#define NAME_LEN 255

/* Changes of a plan by their paths, borrowed. */
typedef struct sorted {
    const link_change_t **all;
    size_t n;
} sorted_t;

typedef struct merge {
    const link_names_t *base;
    sorted_t theirs;         /* without attributes of directories, … */
    sorted_t their_dirs;     /* … which are here */
    const link_plan_t *gone; /* theirs */
    const char *from;
    link_plan_t *out;
    char *moved, *moved_to; /* a directory whose name is taken, and its other one */
} merge_t;

static bool is_within (const char *path, const char *top)
{
    size_t len = strlen (top);

    return len == 0 ||
           (strncmp (path, top, len) == 0 && (path[len] == 0 || path[len] == '/'));
}

static char *copy (const char *text)
{
    char *out = text ? strdup (text) : NULL;

    assert (out || !text);
    return out;
}

/* --- what a side did --- */

static int by_path (const void *a, const void *b)
{
    return path_order ((*(const link_change_t *const *)a)->path,
                       (*(const link_change_t *const *)b)->path);
}

static bool is_directory_only (const link_change_t *change)
{
    return change->act == LINK_ATTRIBUTES && change->type == DFS_DIRECTORY;
}

/* Attributes of DIRECTORIES alone, or all else. */
static sorted_t sort_plan (const link_plan_t *plan, bool directories)
{
    sorted_t out = {.all = calloc (plan->n_changes + 1, sizeof *out.all)};

    assert (out.all);
    for (size_t i = 0; i < plan->n_changes; i++)
        if (is_directory_only (&plan->changes[i]) == directories)
            out.all[out.n++] = &plan->changes[i];
    if (out.n > 1)
        qsort (out.all, out.n, sizeof *out.all, by_path);
    return out;
}

/* The first one at PATH or behind it. */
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

/* They changed or made something at PATH or below it. */
static bool they_touched (const merge_t *self, const char *path)
{
    size_t i = first_at (&self->theirs, path);

    return i < self->theirs.n && is_within (self->theirs.all[i]->path, path);
}

/* PLAN removed PATH, or a directory above it. What is gone is in the order of listings, and
 * none of it is below another: only the last one that is not behind PATH can have it. */
static bool is_gone (const link_plan_t *plan, const char *path)
{
    size_t lo = 0, hi = plan->n_gone;

    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;
        if (path_order (plan->gone[mid].path, path) <= 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo > 0 && is_within (path, plan->gone[lo - 1].path);
}

static bool they_removed (const merge_t *self, const char *path)
{
    return is_gone (self->gone, path);
}

typedef struct narrow {
    sorted_t mine;
    const link_plan_t *gone;
} narrow_t;

static bool is_far (const link_change_t *change, void *arg)
{
    const narrow_t *self = arg;

    return change->unsure && change->act == LINK_FILE &&
           !change_at (&self->mine, change->path) && !is_gone (self->gone, change->path);
}

void link_merge_narrow (const link_plan_t *mine, link_plan_t *theirs)
{
    narrow_t self = {sort_plan (mine, false), mine};

    link_plan_drop (theirs, is_far, &self);
    free (self.mine.all);
}

/* Where TOP is among the names that both had, or would be. */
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

static bool was_there (const merge_t *self, const char *path)
{
    size_t i = first_below (self->base, path);

    return i < self->base->n && strcmp (self->base->paths[i], path) == 0;
}

/* --- what is to be done --- */

/* LIST, of N things of SIZE bytes, with room for one more. */
static void *one_more (void *list, size_t n, size_t size)
{
    if ((n & (n - 1)) == 0) /* full: it doubles */
        list = realloc (list, (n ? 2 * n : 1) * size);
    assert (list);
    return list;
}

static void add (merge_t *self, const link_change_t *change, char *as)
{
    link_plan_t *out = self->out;
    link_change_t *to;

    out->changes = one_more (out->changes, out->n_changes, sizeof *out->changes);
    to = &out->changes[out->n_changes++];
    *to = *change;
    to->path = copy (change->path);
    to->target = copy (change->target);
    to->as = as;
    to->there = to->unsure = false;
}

static void drop (merge_t *self, const char *path, bool replaced)
{
    link_plan_t *out = self->out;

    out->gone = one_more (out->gone, out->n_gone, sizeof *out->gone);
    out->gone[out->n_gone++] = (link_removal_t){.path = copy (path), .replaced = replaced};
}

/* "a/report.odt": "a/report (from b, 2026-12-24 14.05).odt", by the time of the file, so
 * that the same one gets the same name again. With a NUMBER: "a/report 2 (from …". */
static char *beside (const merge_t *self, const link_change_t *change, int number)
{
    const char *path = change->path, *slash = strrchr (path, '/');
    const char *name = slash ? slash + 1 : path, *dot = strrchr (name, '.');
    time_t second = (time_t)(change->mtime_ns / SEC);
    char mark[128], when[32] = "", count[16] = "", *out = NULL;
    struct tm tm;

    if (!dot || dot == name || change->type == DFS_DIRECTORY || strlen (dot) > 16)
        dot = name + strlen (name);
    if (localtime_r (&second, &tm))
        strftime (when, sizeof when, ", %Y-%m-%d %H.%M", &tm);
    if (number > 1)
        snprintf (count, sizeof count, " %d", number);
    int len = snprintf (mark, sizeof mark, "%s (from %.63s%s)", count, self->from, when);
    size_t room = NAME_LEN - (size_t)len - strlen (dot), stem = (size_t)(dot - name);
    if (stem > room)
        for (stem = room; stem > 0 && ((unsigned char)name[stem] & 0xc0) == 0x80;)
            stem--; /* no half of a letter */
    if (asprintf (&out, "%.*s%.*s%s%s", (int)(name - path), path, (int)stem, name, mark,
                  dot) < 0)
        abort ();
    return out;
}

/* The directory above PATH, or PATH itself, whose name they gave to something else. */
static const link_change_t *in_the_way (const merge_t *self, const link_change_t *change)
{
    char *path = copy (change->path);
    const link_change_t *found = NULL;
    size_t len = strlen (path);

    for (size_t i = 0; i <= len && !found; i++)
        if (path[i] == '/' || (path[i] == 0 && change->type == DFS_DIRECTORY)) {
            path[i] = 0;
            found = their_change (self, path);
            path[i] = i < len ? '/' : 0;
            if (found && (found->type == DFS_DIRECTORY || found->act == LINK_ATTRIBUTES))
                found = NULL;
        }
    free (path);
    return found;
}

/* Where CHANGE goes with a directory whose name is taken; NULL: to its own place. */
static char *place_of (merge_t *self, const link_change_t *change)
{
    const link_change_t *taken;
    char *out = NULL;

    if (!self->moved || !is_within (change->path, self->moved)) {
        taken = in_the_way (self, change);
        if (!taken)
            return NULL;
        const link_change_t directory = {
            .type = DFS_DIRECTORY, .path = taken->path, .mtime_ns = change->mtime_ns};
        free (self->moved);
        free (self->moved_to);
        self->moved = copy (taken->path);
        self->moved_to = beside (self, &directory, 1);
    }
    if (asprintf (&out, "%s%s", self->moved_to, change->path + strlen (self->moved)) < 0)
        abort ();
    return out;
}

static bool same_content (const link_change_t *a, const link_change_t *b)
{
    if (a->type != b->type)
        return false;
    if (a->type == DFS_SYMLINK)
        return strcmp (a->target ? a->target : "", b->target ? b->target : "") == 0;
    return a->type != DFS_FILE || (a->size == b->size && a->has_tree && b->has_tree &&
                                   memcmp (a->tree, b->tree, sizeof a->tree) == 0);
}

/* The first free name beside that of CHANGE; NULL: it is there already, from the time before.
 * Somebody may have changed that one. */
static char *free_beside (const merge_t *self, const link_change_t *change)
{
    for (int number = 1;; number++) {
        char *name = beside (self, change, number);
        const link_change_t *their = their_change (self, name);
        if (!their && !was_there (self, name))
            return name;
        free (name);
        if (their && same_content (change, their))
            return NULL;
    }
}

/* What CHANGE says of attributes comes where its content is, or was already. */
static void merge_attributes (merge_t *self, const link_change_t *change,
                              const link_change_t *their)
{
    link_change_t mine = *change;

    if (their && their->type != change->type)
        return;
    mine.act = LINK_ATTRIBUTES;
    mine.set &= their ? ~their->set : ~0;
    if (mine.set || mine.xattrs)
        add (self, &mine, NULL);
}

/* My content of a file replaces theirs, of which they have changed attributes. */
static void keep_attributes (merge_t *self, const link_change_t *change,
                             const link_change_t *their)
{
    link_change_t back = *their;

    back.set &= ~(change->set | DFS_ATTR_MTIME);
    back.xattrs = false;
    if (back.type != change->type || !back.set)
        return;
    add (self, &back, NULL);
    self->out->changes[self->out->n_changes - 1].after = true;
}

/* Of a directory that they removed, and that comes back with something in it, all of them; of
 * one that both had not its time, which is that of what is done in it. */
static void merge_directory (merge_t *self, const link_change_t *change, char *place)
{
    const link_plan_t *out = self->out;
    const char *path = change->path;
    const link_change_t *their = place ? NULL : change_at (&self->their_dirs, path);
    const link_change_t *taken = place ? NULL : their_change (self, path);
    link_change_t mine = *change;
    bool had = was_there (self, path) || !*path;
    /* What is in it stands before it. */
    const link_change_t *last = out->n_changes ? &out->changes[out->n_changes - 1] : NULL;
    bool removed = !place && they_removed (self, path);
    bool back = removed && last && !last->as && is_within (last->path, path);

    if (back)
        mine.set = DFS_ATTR_MODE | DFS_ATTR_MTIME |
                   (mine.uid || mine.gid ? DFS_ATTR_UID | DFS_ATTR_GID : 0);
    else if (had)
        mine.set &= ~DFS_ATTR_MTIME;
    mine.set &= their ? ~their->set : ~0;
    mine.xattrs = mine.xattrs || back;
    if ((had && place) || (taken && taken->type != DFS_DIRECTORY) ||
        (removed && !back) || (!mine.set && !mine.xattrs))
        free (place);
    else
        add (self, &mine, place);
}

static void merge_change (merge_t *self, const link_change_t *change)
{
    const link_change_t *their = their_change (self, change->path);
    bool attributes = change->act == LINK_ATTRIBUTES;
    char *place = place_of (self, change);

    if (is_directory_only (change))
        merge_directory (self, change, place);
    else if (place && attributes)
        free (place); /* the rest of the directory did not go there */
    else if (place)
        add (self, change, place);
    else if (attributes) { /* not worth a second file */
        if (!they_removed (self, change->path))
            merge_attributes (self, change, their);
    } else if (change->type == DFS_DIRECTORY || !they_touched (self, change->path))
        add (self, change, NULL);
    else if (their && their->act == LINK_ATTRIBUTES) {
        add (self, change, NULL);
        keep_attributes (self, change, their);
    } else if (their && same_content (change, their))
        merge_attributes (self, change, their);
    else if ((place = free_beside (self, change)))
        add (self, change, place);
}

/* Something else has the name PATH of TOP here, and they changed no more than the attributes
 * of what had it: these are no reason to keep that. */
static bool is_in_vain (const merge_t *self, const link_removal_t *top, const char *path)
{
    const link_change_t *their = their_change (self, path);

    return top->replaced && strcmp (path, top->path) == 0 && their &&
           their->act == LINK_ATTRIBUTES;
}

/* TOP is gone here: there goes what they left as it was, and no directory of what they
 * changed. */
static void merge_gone (merge_t *self, const link_removal_t *top)
{
    const link_names_t *base = self->base;

    for (size_t i = first_below (base, top->path);
         i < base->n && is_within (base->paths[i], top->path);) {
        const char *path = base->paths[i];
        if (they_touched (self, path) && !is_in_vain (self, top, path)) {
            i++;
            continue;
        }
        if (!they_removed (self, path))
            drop (self, path, top->replaced);
        for (i++; i < base->n && is_within (base->paths[i], path);)
            i++;
    }
}

void link_merge (const link_names_t *base, const link_plan_t *mine,
                 const link_plan_t *theirs, const char *from, link_plan_t *out)
{
    merge_t self = {.base = base, .gone = theirs, .from = from, .out = out};

    *out = (link_plan_t){0};
    self.theirs = sort_plan (theirs, false);
    self.their_dirs = sort_plan (theirs, true);
    for (size_t i = 0; i < mine->n_gone; i++)
        merge_gone (&self, &mine->gone[i]);
    for (size_t i = 0; i < mine->n_changes; i++)
        merge_change (&self, &mine->changes[i]);
    free (self.theirs.all);
    free (self.their_dirs.all);
    free (self.moved);
    free (self.moved_to);
}

/* --- names --- */

static int keep (const char *path, const dfs_stat_t *st, void *arg)
{
    link_names_t *names = arg;

    (void)st;
    if ((names->n & (names->n - 1)) == 0) {
        names->paths =
            realloc (names->paths, (names->n ? 2 * names->n : 1) * sizeof *names->paths);
        assert (names->paths);
    }
    names->paths[names->n++] = copy (path);
    return 0;
}

int link_names_load (const link_tree_t *tree, link_names_t *names, dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true, .brief = true};
    int rc;

    *names = (link_names_t){0};
    rc = dfs_list (tree->dfs, tree->path, &options, keep, names, err);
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
