/* SPDX-License-Identifier: MPL-2.0 */
#include "client/gateway/s3/buckets/dir_scan.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/gateway/s3/protocol/key_path.h"
#include "client/gateway/s3/storage/object.h"
#include "msgs/path.h"

#define PENDING_MAX 256 /* a name has as many beginnings */
#define NAME_BYTES  255
#define KEY_BUFFER                                                                     \
    (2 * KEY_MAX + NAME_BYTES + 2) /* before it is known how long it is                \
                                    */
#define TRUNCATED 1                /* what the listing returns when it was cut */

/* Where the names of a listing go. */
typedef struct sink {
    dir_scan_t *to;
    const char *subdir; /* "" or the path from the directory, with a slash behind */
    const char *part_prefix; /* beginning of a part that is too long for one name */
    /* Directories that sort behind names which are still to come, such as `a` before
     * `a-b`; positions in the list. */
    size_t pending[PENDING_MAX];
    size_t n_pending;
    bool only_escaped; /* only names that stand for others; else, behind the first page,
                        * all but them */
    bool skip_escaped;
    char *cut_at;  /* what sorts from there on comes again */
    char **longer; /* names of directories that hold rests of long parts */
    size_t n_longer;
} sink_t;

static bool begins (const char *text, const char *with)
{
    return strncmp (text, with, strlen (with)) == 0;
}

dir_scan_entry_t dir_scan_entry (const dfs_attr_t *attr, const char *text, size_t len)
{
    dir_scan_entry_t entry = {.directory = S_ISDIR (attr->mode),
                              .implicit = attr->implicit,
                              .size = S_ISDIR (attr->mode) ? 0 : attr->size,
                              .ctime_ns = (uint64_t)attr->ctime_ns};
    content_etag (text, len, entry.size, attr->version, entry.etag);
    return entry;
}

/* Whether keys that begin with KEY, or KEY itself, are asked for. */
static bool is_wanted (const dir_scan_t *self, const char *key, bool directory)
{
    if (strlen (key) > KEY_MAX)
        return false;
    if (!directory)
        return begins (key, self->prefix) && strcmp (key, self->after) > 0;
    return (begins (key, self->prefix) || begins (self->prefix, key)) &&
           (strcmp (key, self->after) > 0 || begins (self->after, key));
}

static const char *copy_text (dir_scan_t *self, const char *text)
{
    const char *kept = arena_dup (self->texts, text, strlen (text));
    assert (kept);
    return kept;
}

static void add (dir_scan_t *self, const char *key, const char *name,
                 dir_scan_entry_t entry)
{
    if (self->n == self->cap) {
        self->cap = self->cap ? 2 * self->cap : 64;
        self->entries = realloc (self->entries, self->cap * sizeof *self->entries);
        assert (self->entries);
    }
    entry.key = copy_text (self, key);
    entry.part = entry.key + strlen (self->base);
    entry.name = copy_text (self, name);
    self->entries[self->n++] = entry;
}

/* Whether all that is there sorts before the names from NAME on, but for what is open.
 */
static bool is_enough (sink_t *sink, const char *name)
{
    const dir_scan_t *to = sink->to;
    while (sink->n_pending > 0) {
        const char *part = to->entries[sink->pending[sink->n_pending - 1]].part;
        size_t len = strlen (part) - 1;
        if (strncmp (name, part, len) == 0 && (unsigned char)name[len] < '/')
            break;
        sink->n_pending--;
    }
    /* Names that stand for others begin with '%', and could sort anywhere. */
    return to->n >= to->limit + sink->n_pending && (unsigned char)*name > '%';
}

/* Whether NAME stands for another part of a key (key_path.h), or only looks so. */
static bool is_escaped (const char *name)
{
    return *name == '%' && name[1] && strchr ("~+=", name[1]);
}

/* Takes NAME, of which ENTRY tells the rest; IS_FILE: it can be a key. */
static int add_name (sink_t *sink, const char *name, bool is_file,
                     dir_scan_entry_t entry)
{
    dir_scan_t *to = sink->to;
    bool continues, directory = entry.directory;
    if (sink->only_escaped ? !is_escaped (name)
                           : sink->skip_escaped && is_escaped (name))
        return 0;
    if (!*sink->part_prefix && !sink->only_escaped && is_enough (sink, name)) {
        /* The deepest of what is open sorts first. */
        sink->cut_at = strdup (
            sink->n_pending ? to->entries[sink->pending[sink->n_pending - 1]].part
                            : name);
        assert (sink->cut_at);
        to->truncated = true;
        return TRUNCATED;
    }
    const char *decoded = key_path_decode_name (name, &continues);
    if (!decoded || strlen (decoded) > NAME_BYTES ||
        (!directory && (!is_file || continues)))
        return 0;
    if (continues) {
        sink->longer =
            realloc (sink->longer, (sink->n_longer + 1) * sizeof *sink->longer);
        assert (sink->longer);
        sink->longer[sink->n_longer++] = strdup (name);
        return 0;
    }
    char key[KEY_BUFFER], *part = stpcpy (key, to->base);
    stpcpy (stpcpy (stpcpy (part, sink->part_prefix), decoded), directory ? "/" : "");
    if (!is_wanted (to, key, directory) ||
        (to->resume_after && strcmp (part, to->resume_after) <= 0))
        return 0;
    if (directory && sink->n_pending < PENDING_MAX)
        sink->pending[sink->n_pending++] = to->n;
    char *path = *sink->subdir ? key_path_concat (sink->subdir, name, "") : NULL;
    add (to, key, path ? path : name, entry);
    free (path);
    return 0;
}

/* The names of PATH that OPTIONS let through, with what a list needs of them. */
static dfs_dir_t *open_names (dfs_t *dfs, const char *path, dfs_dir_options_t options,
                              dfs_error_t *err)
{
    options.xattrs = options.basic = options.ahead = true;
    options.xattr = CONTENT_XATTR;
    return dfs_dir_open (dfs, (dfs_at_t){0, path}, &options, err);
}

/* Takes NAMES, and closes them. NULL: ERR says why they did not open. */
static int read_names (dfs_dir_t *names, sink_t *sink, dfs_error_t *err)
{
    const dfs_entry_t *entry;
    dfs_attr_t self;
    int rc = names ? dfs_dir_stat (names, &self, err) : err->code;
    if (rc == 0 && !*sink->subdir)
        sink->to->self = dir_scan_entry (&self, NULL, 0);
    rc = rc < 0 ? rc : 1;
    while (rc > 0 && (rc = dfs_dir_read (names, &entry, err)) > 0) {
        size_t len = 0;
        sink->to->has_names = true;
        const char *text = dfs_dir_xattr (names, CONTENT_XATTR, &len);
        if (add_name (sink, entry->path, S_ISREG (entry->attr.mode),
                      dir_scan_entry (&entry->attr, text, len)) == TRUNCATED)
            break;
    }
    dfs_dir_close (&names);
    return rc < 0 ? rc : 0;
}

/* Directories that sort behind the LEN bytes of PART and have a name before it, such as
 * `a` and "a-b", or its own. */
static int read_skipped_dirs (dfs_t *dfs, const char *path, const char *part,
                              size_t len, sink_t *sink, dfs_error_t *err)
{
    char *paths[NAME_BYTES + 1];
    size_t ends[NAME_BYTES + 1], n = 0;
    dfs_stat_t st[NAME_BYTES + 1] = {0};
    int codes[NAME_BYTES + 1], rc = 0;
    for (size_t i = 1; i <= len && i <= NAME_BYTES; i++)
        if ((i == len || (unsigned char)part[i] < '/') &&
            !(part[0] == '.' && (i == 1 || (i == 2 && part[1] == '.')))) {
            if (asprintf (&paths[n], "%s/%.*s", path, (int)i, part) < 0)
                abort ();
            ends[n++] = i;
        }
    if (n > 0)
        dfs_stat_many (dfs, (const char *const *)paths, n, false, st, codes, err);
    for (size_t i = 0; i < n; i++) {
        char *name = paths[i] + strlen (paths[i]) - ends[i];
        const dfs_attr_t attr = {.mode = S_IFDIR | st[i].mode,
                                 .ctime_ns = (int64_t)st[i].ctime_ns,
                                 .version = st[i].version};
        if (codes[i] == 0 && st[i].type == DFS_DIRECTORY)
            add_name (sink, name, false, dir_scan_entry (&attr, NULL, 0));
        else if (codes[i] < 0 && codes[i] != DFS_ENOENT)
            rc = codes[i];
        dfs_stat_clear (&st[i]);
        free (paths[i]);
    }
    return rc;
}

/* Names from the first that may be asked for. Those that stand for others may sort
 * anywhere: they are looked for in any case. */
static int read_page (dfs_t *dfs, const char *path, sink_t *sink, dfs_error_t *err)
{
    const dir_scan_t *to = sink->to;
    size_t base = strlen (to->base);
    const char *prefix = begins (to->prefix, to->base) ? to->prefix + base : "";
    const char *part = to->resume_after               ? to->resume_after
                       : begins (to->after, to->base) ? to->after + base
                                                      : "";
    size_t len = strcspn (part, "/");
    char after[NAME_BYTES + 1];
    dfs_dir_options_t options = {.page = to->limit + 1};
    if (*prefix && strlen (prefix) <= NAME_BYTES)
        options.prefix = prefix;
    if (len > 0) {
        /* Behind a directory: so are names that go on with less than a slash. */
        snprintf (after, sizeof after, "%.*s%s", (int)len, part,
                  part[len] ? ".\xff\xff\xff\xff" : "");
        options.after = after;
    }
    /* They come while the few others are looked for. */
    dfs_dir_t *names = open_names (dfs, path, options, err);
    int rc = names ? 0 : err->code;
    if (rc == 0 && (len > 0 || *prefix)) {
        sink->only_escaped = true;
        rc = read_names (
            open_names (dfs, path, (dfs_dir_options_t){.prefix = "%"}, err), sink, err);
        sink->only_escaped = false;
        sink->skip_escaped = true;
    }
    if (rc == 0 && len > 0)
        rc = read_skipped_dirs (dfs, path, part, len, sink, err);
    if (rc == 0)
        return read_names (names, sink, err);
    dfs_dir_close (&names);
    return rc;
}

/* Lists DIR/WAY; the rests of long parts are in directories of their own. */
static int list (dfs_t *dfs, const char *dir, dir_scan_t *to, const char *subdir,
                 const char *part_prefix, char **cut_at, dfs_error_t *err)
{
    sink_t *sink = calloc (1, sizeof *sink);
    assert (sink);
    *sink = (sink_t){.to = to, .subdir = subdir, .part_prefix = part_prefix};
    char *path = key_path_concat (dir, *subdir ? "/" : "", subdir);
    if (*subdir)
        path[strlen (path) - 1] = 0;
    int rc = *subdir ? read_names (open_names (dfs, path, (dfs_dir_options_t){0}, err),
                                   sink, err)
                     : read_page (dfs, path, sink, err);
    if (sink->cut_at)
        *cut_at = sink->cut_at;
    free (path);
    for (size_t i = 0; i < sink->n_longer; i++) {
        char *further = key_path_concat (subdir, sink->longer[i], "/");
        char *longer = key_path_concat (part_prefix, sink->longer[i] + 2, "");
        if (rc == 0 && strlen (to->base) + strlen (longer) <= KEY_MAX)
            rc = list (dfs, dir, to, further, longer, cut_at, err);
        free (further);
        free (longer);
        free (sink->longer[i]);
    }
    free (sink->longer);
    free (sink);
    return rc;
}

/* Adds the key that has the name of the directory entry IN and no slash, if it exists.
 */
static int add_one_plain (dfs_t *dfs, const char *dir, dir_scan_t *self, size_t in,
                          const char *name, dfs_error_t *err)
{
    dfs_attr_t attr;
    char text[CONTENT_MAX], *path = key_path_concat (dir, "/", self->entries[in].name);
    ssize_t len = 0;
    int rc, tries = 16; /* the file can be replaced between the look-ups */

    do {
        dfs_stat_t st = {0};
        rc = object_find_file (dfs, path, &st, err);
        const dfs_at_t file = {st.inode, ""};
        dfs_stat_clear (&st);
        if (rc == 0 && (rc = dfs_at_stat (dfs, file, false, &attr, err)) == 0)
            len = dfs_xattr_get (dfs, file, CONTENT_XATTR, text, sizeof text, NULL);
    } while ((rc == DFS_ESTALE || (rc == 0 && len == DFS_ESTALE)) && --tries > 0);
    free (path);
    if (rc < 0 || !S_ISREG (attr.mode))
        return rc == DFS_ENOENT ? 0 : rc;
    char *key = strdup (self->entries[in].key);
    assert (key);
    key[strlen (key) - 1] = 0;
    size_t known = len < 0 ? 0 : (size_t)len < sizeof text ? (size_t)len : sizeof text;
    /* It did not come before. */
    if (!self->resume_after ||
        strcmp (key + strlen (self->base), self->resume_after) > 0)
        add (self, key, name, dir_scan_entry (&attr, len < 0 ? NULL : text, known));
    free (key);
    return 0;
}

/* A directory may hold the key that has its name and no slash. */
static int add_plain (dfs_t *dfs, const char *dir, dir_scan_t *self, dfs_error_t *err)
{
    size_t n = 0, all = self->n, folders = 0;
    for (size_t i = 0; i < all; i++)
        folders += self->entries[i].directory;
    if (folders == 0)
        return 0;
    char **names = calloc (folders, sizeof *names),
         **paths = calloc (folders, sizeof *paths);
    size_t *of = calloc (folders, sizeof *of);
    dfs_stat_t *st = calloc (folders, sizeof *st);
    int *codes = calloc (folders, sizeof *codes), rc = 0;
    assert (names && paths && of && st && codes);
    for (size_t i = 0; i < all; i++)
        if (self->entries[i].directory) {
            of[n] = i;
            names[n] = key_path_concat (self->entries[i].name, "/", OBJECT_PLAIN);
            paths[n] = key_path_concat (dir, "/", names[n]);
            n++;
        }
    dfs_stat_many (dfs, (const char *const *)paths, n, true, st, codes, err);
    for (size_t i = 0; i < n; i++) {
        if (rc == 0 && (codes[i] == 0 || codes[i] == DFS_ENOTDIR))
            rc = add_one_plain (dfs, dir, self, of[i], names[i], err);
        else if (rc == 0 && codes[i] != DFS_ENOENT)
            rc = codes[i];
        free (names[i]);
        dfs_stat_clear (&st[i]);
        free (paths[i]);
    }
    free (names);
    free (paths);
    free (of);
    free (st);
    free (codes);
    return rc;
}

static int by_part (const void *a, const void *b)
{
    return strcmp (((const dir_scan_entry_t *)a)->part,
                   ((const dir_scan_entry_t *)b)->part);
}

/* Without directories they come in order. */
static void sort (dir_scan_t *self)
{
    for (size_t i = 1; i < self->n; i++)
        if (by_part (&self->entries[i - 1], &self->entries[i]) > 0) {
            qsort (self->entries, self->n, sizeof *self->entries, by_part);
            return;
        }
}

int dir_scan (dfs_t *dfs, const char *dir, dir_scan_t *self, dfs_error_t *err)
{
    char *cut_at = NULL;
    self->texts = arena_new (SIZE_MAX);
    int rc = list (dfs, dir, self, "", "", &cut_at, err);
    if (rc == 0)
        rc = add_plain (dfs, dir, self, err);
    sort (self);
    while (cut_at && self->n > 0 &&
           strcmp (self->entries[self->n - 1].part, cut_at) >= 0)
        self->n--;
    free (cut_at);
    return rc;
}

void dir_scan_clear (dir_scan_t *self)
{
    arena_destroy (&self->texts);
    free (self->entries);
    self->entries = NULL;
    self->n = self->cap = 0;
}
