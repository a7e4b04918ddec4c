/* SPDX-License-Identifier: MPL-2.0 */
/* Reads names in name order, looks up the few that sort differently as keys, and sorts
 * the result. */
#include "client/gateway/s3/buckets/dir_scan.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/gateway/s3/storage/object.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

#define PENDING_MAX 256 /* a name has at most this many prefixes */
#define NAME_BYTES  255
/* The buffer for a key before its length is checked. */
#define KEY_BUFFER (2 * OBJECT_KEY_MAX + NAME_BYTES + 2)
#define TRUNCATED  1 /* add_name returns this when the page is full */

/* The state of the listing of one directory. */
typedef struct sink {
    dir_scan_t *to;
    /* "", or a path relative to the scanned directory, with a trailing slash */
    const char *subdir;
    const char *part_prefix; /* the beginning of a part that is too long for one name */
    /* The indexes of directories whose keys sort after names that are still to come.
     * For example, the name `a` is listed before `a-b`, but the key `a/` sorts after
     * it. */
    size_t pending[PENDING_MAX];
    size_t n_pending;
    bool only_escaped; /* accept only escaped names */
    bool skip_escaped; /* escaped names were listed separately */
    char *cut_at;      /* parts from this one on are left for the next page */
    char **longer;     /* names of the directories in which long parts continue */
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
    content_etag (text, len, entry.size, attr->version, 0, entry.etag);
    return entry;
}

/* Returns true if the listing covers KEY or, for a directory, any key below it. */
static bool is_wanted (const dir_scan_t *self, const char *key, bool directory)
{
    if (strlen (key) > OBJECT_KEY_MAX)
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
        self->entries =
            memory_realloc (self->entries, self->cap * sizeof *self->entries);
    }
    entry.key = copy_text (self, key);
    entry.part = entry.key + strlen (self->base);
    entry.name = copy_text (self, name);
    self->entries[self->n++] = entry;
}

/* Returns true if the page can end before NAME, because enough entries sort before NAME
 * and all later names. Pending directories do not count. */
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
    /* Escaped names begin with '%' and can sort anywhere, so read past all of them. */
    return to->n >= to->limit + sink->n_pending && (unsigned char)*name > '%';
}

/* Returns true if NAME begins like an escaped name (key_path.h). */
static bool is_escaped (const char *name)
{
    return *name == '%' && name[1] && strchr ("~+=", name[1]);
}

/* Adds the directory entry NAME if the listing covers it. ENTRY has its attributes, and
 * IS_FILE is true for a regular file. */
static int add_name (sink_t *sink, const char *name, bool is_file,
                     dir_scan_entry_t entry)
{
    dir_scan_t *to = sink->to;
    bool continues, directory = entry.directory;
    if (sink->only_escaped ? !is_escaped (name)
                           : sink->skip_escaped && is_escaped (name))
        return 0;
    if (!*sink->part_prefix && !sink->only_escaped && is_enough (sink, name)) {
        /* The last pending directory has the lowest key. */
        sink->cut_at = memory_strdup (
            sink->n_pending ? to->entries[sink->pending[sink->n_pending - 1]].part
                            : name);
        to->truncated = true;
        return TRUNCATED;
    }
    const char *decoded = key_path_decode_name (name, &continues);
    if (!decoded || strlen (decoded) > NAME_BYTES ||
        (!directory && (!is_file || continues)))
        return 0;
    if (continues) {
        sink->longer =
            memory_realloc (sink->longer, (sink->n_longer + 1) * sizeof *sink->longer);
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

/* Opens a listing of PATH with OPTIONS, which returns the attributes that S3 needs. */
static dfs_dir_t *open_names (dfs_t *dfs, const char *path, dfs_dir_options_t options,
                              dfs_error_t *err)
{
    options.xattrs = options.basic = options.ahead = true;
    options.xattr = CONTENT_XATTR;
    return dfs_dir_open (dfs, (dfs_at_t){0, path}, &options, err);
}

/* Adds the entries of NAMES, and closes it. If NAMES is NULL, returns the error in
 * ERR. */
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

/* Adds the directories that a listing after the first LEN bytes of PART skips, although
 * their keys can sort later. These are the directory of that name and those whose name
 * is a prefix of it, such as `a` for "a-b". */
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
            paths[n] = memory_printf ("%s/%.*s", path, (int)i, part);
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

/* Reads the directory from the first name that the listing can cover. Escaped names can
 * sort anywhere, so they are listed separately if the listing starts late or has a
 * prefix. */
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
        /* If PART is a directory, also skip the names that extend its name with a byte
         * below '/'. */
        snprintf (after, sizeof after, "%.*s%s", (int)len, part,
                  part[len] ? ".\xff\xff\xff\xff" : "");
        options.after = after;
    }
    /* The main listing is read ahead during the lookups below. */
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

/* Lists DIR/SUBDIR, and recurses into the directories in which long parts continue. */
static int list (dfs_t *dfs, const char *dir, dir_scan_t *to, const char *subdir,
                 const char *part_prefix, char **cut_at, dfs_error_t *err)
{
    sink_t *sink = memory_zalloc (sizeof *sink);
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
        if (rc == 0 && strlen (to->base) + strlen (longer) <= OBJECT_KEY_MAX)
            rc = list (dfs, dir, to, further, longer, cut_at, err);
        free (further);
        free (longer);
        free (sink->longer[i]);
    }
    free (sink->longer);
    free (sink);
    return rc;
}

/* Adds the key that has the name of the directory entry IN without the slash, if that
 * key exists. */
static int add_one_plain (dfs_t *dfs, const char *dir, dir_scan_t *self, size_t in,
                          const char *name, dfs_error_t *err)
{
    dfs_attr_t attr;
    char text[CONTENT_MAX], *path = key_path_concat (dir, "/", self->entries[in].name);
    ssize_t len = 0;
    int rc, tries = 16; /* the file can be replaced between the lookups */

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
    char *key = memory_strdup (self->entries[in].key);
    key[strlen (key) - 1] = 0;
    size_t known = len < 0 ? 0 : (size_t)len < sizeof text ? (size_t)len : sizeof text;
    /* Skip the key if an earlier page covered it. */
    if (!self->resume_after ||
        strcmp (key + strlen (self->base), self->resume_after) > 0)
        add (self, key, name, dir_scan_entry (&attr, len < 0 ? NULL : text, known));
    free (key);
    return 0;
}

/* Adds the keys that are stored inside a directory of the same name, as
 * OBJECT_PLAIN. */
static int add_plain (dfs_t *dfs, const char *dir, dir_scan_t *self, dfs_error_t *err)
{
    size_t n = 0, all = self->n, folders = 0;
    for (size_t i = 0; i < all; i++)
        folders += self->entries[i].directory;
    if (folders == 0)
        return 0;
    char **names = memory_calloc (folders, sizeof *names),
         **paths = memory_calloc (folders, sizeof *paths);
    size_t *of = memory_calloc (folders, sizeof *of);
    dfs_stat_t *st = memory_calloc (folders, sizeof *st);
    int *codes = memory_calloc (folders, sizeof *codes), rc = 0;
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
        else if (rc == 0 && codes[i] != DFS_ENOENT && codes[i] != DFS_EPERM)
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

/* The entries are usually sorted already if none of them is a directory. */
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
