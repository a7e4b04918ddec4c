/* SPDX-License-Identifier: MPL-2.0 */
/* Yields the entries of a local tree or of a tree in a cluster. The cursor is a stack
 * of levels, each of which is a listing or a sorted array of names to look up. */
#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include "client/lib/namespace/listing.h"
#include "client/lib/tree/job.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/units.h"

#define STAT_BATCH    2048
#define PAGE_INTERVAL (15 * SEC) /* the brokers forget a listing after a minute */

typedef struct name {
    char *stored;  /* relative to the path of its level */
    char *renamed; /* the name that the plan gives it, or NULL */
} name_t;

typedef struct level {
    struct level *outer;
    char *rel, *path; /* of the directory; PATH is "" for several sources */
    listing_t *listing;
    dfs_error_t omission;
    bool deep;      /* an included directory is deep enough to have the omitted paths */
    spool_t listed; /* its entries that were read in advance */
    uint64_t listed_at;
    uint64_t page_due, page_read; /* see cursor_keep_alive */
    DIR *dir;
    bool partial; /* DIR may have further names */
    uint64_t device;
    name_t *names;
    size_t n, cap, next;
    tree_entry_t *found; /* the current batch of NAMES in a cluster */
} level_t;

struct tree_cursor {
    tree_job_t *job;
    const tree_root_t *tree;
    bool is_source;
    level_t *level;
    tree_entry_t entry; /* its path is NULL after it has been consumed */
    char *pruned;
};

static void add_name (level_t *level, const char *name)
{
    ARRAY_GROW (level->names, level->cap, level->n);
    level->names[level->n++] = (name_t){memory_strdup (name), NULL};
}

static const char *final_name (const name_t *name)
{
    return name->renamed ? name->renamed : name->stored;
}

static int by_name (const void *a, const void *b)
{
    return strcmp (final_name (a), final_name (b));
}

static level_t *push_level (tree_cursor_t *self, const char *path)
{
    level_t *level = memory_alloc (sizeof *level);

    *level = (level_t){.outer = self->level,
                       .rel = memory_strdup (self->entry.path),
                       .path = memory_strdup (path),
                       .device = self->entry.device,
                       .listed.failure = &self->job->fatal};
    return self->level = level;
}

static void pop_level (tree_cursor_t *self)
{
    level_t *level = self->level;

    self->level = level->outer;
    listing_close (&level->listing);
    spool_clear (&level->listed);
    if (level->dir)
        closedir (level->dir);
    for (size_t i = 0; i < level->n; i++) {
        free (level->names[i].stored);
        free (level->names[i].renamed);
        if (level->found && i < STAT_BATCH)
            tree_entry_clear (&level->found[i]);
    }
    free (level->found);
    free (level->names);
    free (level->rel);
    free (level->path);
    free (level);
}

static bool is_excluded (const tree_cursor_t *self, const tree_entry_t *entry)
{
    const tree_options_t *options = &self->job->options;

    if (options->compare && self->job->at_root &&
        strcmp (entry->path, PATH_SYSTEM_NAME) == 0)
        return true;
    return options->exclude && (self->is_source || !options->delete_excluded) &&
           options->exclude (entry, options->arg);
}

/* Tests the local destination's entry at PATH under its name on the disk. */
static bool is_stored_excluded (const tree_cursor_t *self, const char *path,
                                enum dfs_type type)
{
    path += strlen (self->tree->path);
    return is_excluded (self,
                        &(tree_entry_t){.type = type, .path = path + (*path == '/')});
}

/* --- local file systems that ignore case --- */

static name_t *find_name (const level_t *level, const char *name)
{
    return bsearch (&(name_t){(char *)(uintptr_t)name, NULL}, level->names, level->n,
                    sizeof *level->names, by_name);
}

static bool resolves (const level_t *level, const char *name, struct stat *st)
{
    return fstatat (dirfd (level->dir), name, st, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Tries one name in another case. Only the case of ASCII letters is certain. */
static bool may_ignore_case (const level_t *level)
{
    bool other_letters = false;

    for (size_t i = 0; i < level->n; i++)
        for (char *at = level->names[i].stored; *at; at++) {
            other_letters |= !isascii (*at);
            if (!isascii (*at) || !isalpha (*at))
                continue;
            *at ^= 'a' ^ 'A';
            const bool found =
                resolves (level, level->names[i].stored, &(struct stat){0});
            *at ^= 'a' ^ 'A';
            return found;
        }
    return other_letters;
}

typedef struct matcher {
    const level_t *level;
    bool *matched; /* for each name: the source has it too */
    map_t *wanted; /* the source's names that only a lookup finds, by name_case_key */
} matcher_t;

static int match_name (const char *name, const dfs_stat_t *st, void *arg)
{
    const matcher_t *self = arg;
    const name_t *found = find_name (self->level, name);

    (void)st;
    if (found)
        self->matched[found - self->level->names] = true;
    else if (*name && resolves (self->level, name, &(struct stat){0}) &&
             !map_get (self->wanted, name_case_key (name)))
        map_put (self->wanted, name_case_key (name), memory_strdup (name));
    return 0;
}

static void plan_rename (tree_cursor_t *self, const level_t *level, name_t *name,
                         const char *wanted)
{
    char *from = tree_join (level->rel, name->stored),
         *to = tree_join (level->rel, wanted);
    char *path = tree_join (level->path, name->stored);
    struct stat st;

    if (resolves (level, name->stored, &st) &&
        !is_stored_excluded (self, path, local_type (st.st_mode)) &&
        !is_excluded (self,
                      &(tree_entry_t){.type = local_type (st.st_mode), .path = to})) {
        name->renamed = memory_strdup (wanted);
        tree_add (self->job, &(tree_step_t){TREE_RENAME, .from.path = to, .to.path = to,
                                            .first = from});
    }
    free (path);
    free (from);
    free (to);
}

/* Follows a change of case at the source. Copying the new name and deleting the old one
 * would delete the file. */
static void follow_case (tree_cursor_t *self, level_t *level)
{
    matcher_t matcher = {level, memory_calloc (level->n, sizeof (bool)), map_new (0)};
    char *source = job_source_path (self->job, level->rel);
    dfs_error_t err = {0};
    const int rc =
        dfs_list (self->job->options.from.dfs, source,
                  &(dfs_list_options_t){.brief = true}, match_name, &matcher, &err);

    if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR && rc != DFS_EPERM)
        self->job->fatal = err;
    for (size_t i = 0; rc == 0 && i < level->n; i++) {
        name_t *name = &level->names[i];
        char *wanted = matcher.matched[i]
                           ? NULL
                           : map_remove (matcher.wanted, name_case_key (name->stored));
        if (wanted)
            plan_rename (self, level, name, wanted);
        free (wanted);
    }
    qsort (level->names, level->n, sizeof *level->names, by_name);
    map_destroy (&matcher.wanted, free);
    free (matcher.matched);
    free (source);
}

/* --- opening a directory --- */

/* Reads the next names of a local directory, and returns an errno value. Only a
 * comparison needs all of them at once. */
static int read_names (const tree_cursor_t *self, level_t *level)
{
    const char *name;
    int rc = 0;

    for (level->next = 0; level->n > 0;)
        free (level->names[--level->n].stored);
    while ((self->job->options.compare || level->n < TREE_BATCH) &&
           (rc = io_next_name (level->dir, &name, NULL)) > 0)
        if (strcmp (name, ".") != 0 && strcmp (name, "..") != 0)
            add_name (level, name);
    const int error = rc < 0 ? errno : 0;
    level->partial = rc > 0;
    if (level->n > 0)
        qsort (level->names, level->n, sizeof *level->names, by_name);
    return error;
}

/* Below the top, a directory may have become a symlink. */
static void read_directory (tree_cursor_t *self, level_t *level)
{
    DIR *outer = level->outer ? level->outer->dir : NULL;
    const int fd = openat (
        outer ? dirfd (outer) : AT_FDCWD, outer ? tree_name (level->path) : level->path,
        O_RDONLY | O_DIRECTORY | O_CLOEXEC | (level->outer ? O_NOFOLLOW : 0));

    level->dir = fd < 0 ? NULL : fdopendir (fd);
    const int error = level->dir ? read_names (self, level) : errno;
    if (error)
        self->entry.error = error;
    if (fd >= 0 && !level->dir)
        close (fd);
    if (level->n > 0 && !self->is_source && may_ignore_case (level))
        follow_case (self, level);
}

static bool read_listing (tree_cursor_t *self, level_t *level, tree_entry_t *entry)
{
    dfs_error_t err = {0};
    const int rc = listing_read_entry (level->listing, entry, &err);

    if (rc < 0 && rc == listing_omission (level->listing))
        level->omission = err;
    else if (rc < 0 &&
             wrap (&err, self->job->options.compare ? "cannot list %.200s" : "%.200s",
                   level->path))
        self->job->fatal = err;
    level->page_read++;
    return rc > 0;
}

void cursor_keep_alive (tree_cursor_t *self)
{
    level_t *level = self ? self->level : NULL;
    tree_step_t step = {0};

    if (!level || !level->listing || clock_mono () < level->page_due)
        return;
    while (level->page_read < LISTING_PAGE && !job_stopped (self->job) &&
           read_listing (self, level, &step.from))
        spool_add (&level->listed, &step);
    level->page_read = 0;
    level->page_due = clock_mono () + PAGE_INTERVAL;
}

/* A copy between clusters that keeps all extended attributes needs only hashes. */
static void open_listing (tree_cursor_t *self, level_t *level)
{
    const tree_job_t *job = self->job;
    const bool hashes =
        job->between && (!self->is_source || (job->privileged && !job->inherits));
    tree_step_t step = {0};

    level->listing = listing_open_path (
        self->tree->dfs, level->path, &(dfs_list_options_t){.recursive = !job->shallow},
        hashes ? NULL : "", job->options.after);
    level->page_due = clock_mono () + PAGE_INTERVAL;
    if (!job->options.checksum)
        return;
    /* The brokers may not keep the listed version until the comparison ends. */
    while (read_listing (self, level, &step.from))
        spool_add (&level->listed, &step);
    listing_close (&level->listing);
}

/* Opens the current entry, which is at PATH, if it is a directory. */
static void descend (tree_cursor_t *self, const char *path)
{
    const tree_entry_t *entry = &self->entry;

    if (entry->type != DFS_DIRECTORY || entry->excluded ||
        (entry->mount_point && self->is_source))
        return;
    if (self->tree->dfs && !(entry->denied && *entry->path && self->job->between))
        open_listing (self, push_level (self, path));
    else if (!self->tree->dfs)
        read_directory (self, push_level (self, path));
}

tree_cursor_t *cursor_open (tree_job_t *job, bool is_source, const tree_entry_t *top,
                            const tree_scope_t *scope)
{
    const tree_options_t *options = &job->options;
    tree_cursor_t *self = memory_alloc (sizeof *self);

    *self = (tree_cursor_t){job, is_source ? &options->from : &options->to,
                            .is_source = is_source};
    if (top->type == DFS_NONE)
        return self;
    self->entry = tree_entry_copy (top);
    self->entry.excluded = is_excluded (self, top);
    char *path = tree_join (self->tree->path, top->path);
    if (options->sources) {
        push_level (self, is_source ? "" : path);
        for (size_t i = 0; i < options->n_sources; i++)
            add_name (self->level, is_source ? options->sources[i]
                                             : tree_name (options->sources[i]));
    } else if (scope && scope->names && !top->denied) {
        push_level (self, path);
        for (size_t i = 0; i < scope->n; i++)
            add_name (self->level, scope->names[i]);
    } else
        descend (self, path);
    free (path);
    return self;
}

/* --- reading entries --- */

static void stat_names (tree_cursor_t *self, level_t *level)
{
    const size_t n =
        level->n - level->next < STAT_BATCH ? level->n - level->next : STAT_BATCH;
    dfs_stat_t *st = memory_calloc (n, sizeof *st);
    char *paths[STAT_BATCH] = {NULL};
    int codes[STAT_BATCH];

    if (!level->found)
        level->found = memory_calloc (n, sizeof *level->found);
    for (size_t i = 0; i < n; i++) {
        paths[i] = tree_join (level->path, level->names[level->next + i].stored);
        codes[i] = DFS_EUNAVAIL;
    }
    stat_with_extra (self->tree->dfs, (const char *const *)paths, n,
                     !*level->path && self->job->options.follow_from, st, level->found,
                     codes, NULL);
    for (size_t i = 0; i < n; i++) {
        level->found[i].target = st[i].target;
        if (codes[i] < 0 && (codes[i] != DFS_ENOENT || !*level->path))
            fail (&self->job->fatal, codes[i], "%.300s: %s", paths[i],
                  dfs_error_text (codes[i]));
        free (paths[i]);
    }
    free (st);
}

static void stat_in_cluster (tree_cursor_t *self, level_t *level, const char *path)
{
    tree_entry_t *entry = &self->entry;

    if (level->next % STAT_BATCH == 0)
        stat_names (self, level);
    *entry = level->found[level->next % STAT_BATCH];
    level->found[level->next % STAT_BATCH] = (tree_entry_t){0};
    const bool follow = entry->remote_link && self->is_source;
    if (self->job->between || !(follow || entry->xattrs_hash))
        return;
    tree_entry_clear (entry);
    tree_stat (&(tree_root_t){self->tree->dfs, path}, "",
               TREE_XATTRS | (follow ? TREE_FOLLOW : 0), entry, &self->job->fatal);
    free ((char *)(uintptr_t)entry->path);
    if (entry->type == DFS_NONE && self->is_source) /* its copy must not be deleted */
        entry->error = ENOENT;
}

static void read_name (tree_cursor_t *self, level_t *level)
{
    const name_t *name = &level->names[level->next];
    char *path = tree_join (level->path, name->stored);
    tree_entry_t *entry = &self->entry;

    if (self->tree->dfs)
        stat_in_cluster (self, level, path);
    else {
        const int error = local_stat (level->dir ? dirfd (level->dir) : AT_FDCWD,
                                      level->dir ? name->stored : path, path,
                                      self->job->kept & KEEP_XATTRS, entry);
        if (error || !self->is_source) /* an unreadable file can still be replaced */
            entry->error = error;
        entry->mount_point = self->job->options.one_file_system && *level->path &&
                             entry->type == DFS_DIRECTORY &&
                             entry->device != level->device;
    }
    level->next++;
    entry->path = tree_join (level->rel, tree_name (final_name (name)));
    entry->excluded = is_excluded (self, entry) ||
                      (self->job->plan[TREE_RENAME].count && !self->is_source &&
                       is_stored_excluded (self, path, entry->type));
    if (!self->job->shallow)
        descend (self, path);
    if (entry->error ? entry->error == ENOENT && !self->is_source
                     : entry->type == DFS_NONE)
        tree_entry_clear (entry);
    free (path);
}

/* Returns false at the end of LEVEL. */
static bool read_listed (tree_cursor_t *self, level_t *level)
{
    tree_step_t step = {0};
    const bool spooled = spool_read (&level->listed, &level->listed_at, &step);

    if (!spooled && !(level->listing && read_listing (self, level, &step.from)))
        return false;
    tree_entry_t entry = step.from;
    char *rel = tree_join (level->rel, entry.path);
    if (*entry.path && !(self->pruned && path_is_within (rel, self->pruned))) {
        entry.path = rel;
        entry.excluded = is_excluded (self, &entry);
        self->entry = tree_entry_copy (&entry);
        level->deep |= entry.type == DFS_DIRECTORY && !entry.excluded &&
                       strlen (step.from.path) + NAME_MAX_LEN >= PATH_MAX_LEN;
    }
    if (spooled)
        tree_step_clear (&step);
    free (rel);
    return true;
}

tree_entry_t *cursor_peek (tree_cursor_t *self)
{
    while (self && !job_stopped (self->job)) {
        level_t *level = self->level;
        if (self->entry.path)
            return &self->entry;
        if (!level)
            break;
        if (level->next < level->n)
            read_name (self, level);
        else if (level->partial) {
            if ((errno = read_names (self, level)) != 0)
                fail_errno (&self->job->fatal, "%.400s", level->path);
        } else if (!read_listed (self, level)) {
            const tree_entry_t top = {.type = DFS_DIRECTORY, .path = level->rel};
            if (level->omission.code && (level->deep || self->job->options.after))
                job_unreadable (self->job, &top, self->is_source, &level->omission);
            pop_level (self);
        }
    }
    return NULL;
}

void cursor_next (tree_cursor_t *self, bool prune)
{
    if ((prune || self->entry.excluded) && self->entry.type == DFS_DIRECTORY) {
        free (self->pruned);
        self->pruned = memory_strdup (self->entry.path);
        if (self->level && strcmp (self->level->rel, self->pruned) == 0)
            pop_level (self);
    }
    tree_entry_clear (&self->entry);
}

void cursor_close (tree_cursor_t **self_p)
{
    tree_cursor_t *self = *self_p;

    if (!self)
        return;
    while (self->level)
        pop_level (self);
    tree_entry_clear (&self->entry);
    free (self->pruned);
    free (self);
    *self_p = NULL;
}
