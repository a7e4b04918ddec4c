/* SPDX-License-Identifier: MPL-2.0 */
/* Determines the order of the names in a listing. The functions run on the thread that
 * owns the view.
 *
 * The tables sort names as byte strings, and a normal listing uses that order in each
 * directory. In key order (List.keys), a directory sorts as its name followed by a
 * slash, so that complete paths are sorted. The directory "NAME" then comes after
 * "NAME-x" and "NAME.x". */
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/query/list_private.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/history_names.h"

static const level_t *current_level (const lister_t *l)
{
    return &l->levels[l->depth - 1];
}

/* Returns the length of the prefix that names must begin with. The prefix applies only
 * to the listed directory, and not to its subdirectories. */
static size_t prefix_len (const lister_t *l)
{
    return l->depth == 1 ? l->asked->prefix.len : 0;
}

static const char *prefix_of (const lister_t *l)
{
    return prefix_len (l) ? (const char *)l->asked->prefix.data : "";
}

static int is_wanted (lister_t *l, const MDB_val *k)
{
    uint8_t key[KEY_MAX];
    size_t n = key_dentry (key, current_level (l)->dir, prefix_of (l), prefix_len (l));
    return k->mv_size >= n && memcmp (k->mv_data, key, n) == 0;
}

/* Interprets the result RC of a move of the LMDB cursor to the key K. Returns 1 if K is
 * a name in the current directory with the required prefix, 0 if not, or a negative
 * code. */
static int check_cursor (lister_t *l, int rc, const MDB_val *k)
{
    if (rc == 0 || rc == MDB_NOTFOUND)
        return rc == 0 && is_wanted (l, k);
    l->view->broken = true;
    return kv_fail (l->err, rc, "dentry");
}

/* Moves to the next name in byte order. */
static int next (lister_t *l, MDB_val *k, MDB_val *v)
{
    if (!l->view->at)
        return check_cursor (l, kv_cursor_get (l->cursor, k, v, MDB_NEXT), k);
    int rc = list_history_next (l, k, v);
    return rc == 1 ? is_wanted (l, k) : rc;
}

/* Moves to the first name after AFTER in byte order. With INCLUSIVE, AFTER itself
 * qualifies too. */
static int seek (lister_t *l, const char *after, size_t len, bool inclusive, MDB_val *k,
                 MDB_val *v)
{
    uint8_t key[KEY_MAX];
    size_t n = key_dentry (key, current_level (l)->dir, after, len);
    if (l->view->at) {
        int found = list_history_seek (l, key, n, inclusive, k, v);
        return found == 1 ? is_wanted (l, k) : found;
    }
    *k = (MDB_val){.mv_size = n, .mv_data = key};
    int rc = kv_cursor_get (l->cursor, k, v, MDB_SET_RANGE);
    if (rc == 0 && !inclusive && k->mv_size == n && memcmp (k->mv_data, key, n) == 0)
        rc = kv_cursor_get (l->cursor, k, v, MDB_NEXT);
    return check_cursor (l, rc, k);
}

/* Returns 1 if NAME exists and is a directory. Otherwise returns 0 or a negative
 * code. */
static int is_directory (lister_t *l, const void *name, size_t len)
{
    Dfs__RecDentry *dentry;
    arena_reset (l->scratch);
    int rc = dentry_read (l->view, l->scratch, current_level (l)->dir, name, len,
                          &dentry, l->err);
    return rc <= 0 ? rc : dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY;
}

/* The sort key of a name in key order. The key of a directory ends in a slash. */
typedef struct key {
    char text[NAME_MAX_LEN + 1];
    size_t len;
} key_name_t;

static int make_sort_key (lister_t *l, const void *name, size_t len, key_name_t *out)
{
    if (len > NAME_MAX_LEN)
        return broken (l->view, l->err, DFS_EDAMAGED,
                       "the name in a directory entry is too long",
                       current_level (l)->dir);
    memcpy (out->text, name, len);
    out->len = len;
    int rc = is_directory (l, out->text, len);
    if (rc > 0)
        out->text[out->len++] = '/';
    return rc;
}

/* Finds the lowest sort key among the name at K and the names that begin with it. For
 * example, "a-b" precedes the directory "a". K must follow all names that were already
 * listed. */
static int lowest_key (lister_t *l, MDB_val *k, MDB_val *v, key_name_t *out)
{
    for (;;) {
        int rc = make_sort_key (l, (const char *)k->mv_data + 8, k->mv_size - 8, out);
        if (rc <= 0)
            return rc;
        size_t len = out->len - 1;
        rc = next (l, k, v);
        const char *name = (const char *)k->mv_data + 8;
        if (rc <= 0 || k->mv_size - 8 <= len || memcmp (name, out->text, len) != 0 ||
            (uint8_t)name[len] > '/')
            return rc < 0 ? rc : 0;
    }
}

/* Finds the longest directory name that is a prefix of AFTER and whose sort key follows
 * AFTER. The listing has skipped that directory, because longer names with the same
 * prefix sort before it. Returns 1, 0 if there is none, or a negative code. */
static int find_skipped_dir (lister_t *l, const char *after, size_t len,
                             key_name_t *out)
{
    size_t min_len = prefix_len (l) ? prefix_len (l) : 1;
    for (size_t i = len; i >= min_len && i > 0; i--) {
        if (i < len ? (uint8_t)after[i] >= '/' : after[i - 1] == '/')
            continue;
        int rc = make_sort_key (l, after, i, out);
        if (rc != 0)
            return rc;
    }
    return 0;
}

static bool is_before (const key_name_t *a, const key_name_t *b)
{
    size_t n = a->len < b->len ? a->len : b->len;
    int order = memcmp (a->text, b->text, n);
    return order < 0 || (order == 0 && a->len < b->len);
}

/* Works like seek, but in key order. */
static int seek_key (lister_t *l, const char *after, size_t len, bool inclusive,
                     MDB_val *k, MDB_val *v)
{
    key_name_t next, other;
    int found = seek (l, after, len, inclusive, k, v);
    int rc = found > 0 ? lowest_key (l, k, v, &next) : found;
    int skipped = rc < 0 || inclusive ? 0 : find_skipped_dir (l, after, len, &other);
    if (rc < 0 || skipped < 0)
        return rc < 0 ? rc : skipped;
    if (!found && !skipped)
        return 0;
    if (!found || (skipped && is_before (&other, &next)))
        next = other;
    size_t n = next.len - (next.text[next.len - 1] == '/');
    return seek (l, next.text, n, true, k, v);
}

static int seek_after (lister_t *l, const char *after, size_t len, MDB_val *k,
                       MDB_val *v)
{
    size_t prefix = prefix_len (l);
    size_t both = prefix < len ? prefix : len;
    int order = prefix ? memcmp (after, prefix_of (l), both) : 1;
    bool inclusive = len == 0 || order < 0 || (order == 0 && len < prefix);
    if (inclusive) { /* start at the first name with the prefix */
        after = prefix_of (l);
        len = prefix;
    }
    return l->asked->keys ? seek_key (l, after, len, inclusive, k, v)
                          : seek (l, after, len, inclusive, k, v);
}

/* Enters the subdirectory DIR. Each page checks it again, because its history can be
 * pruned between two pages. */
static int push_level (lister_t *l, uint64_t dir)
{
    const level_t *above = current_level (l);
    char shown[256];

    const int rc = history_names_check_complete (l->view, l->scratch, dir, l->err);
    if (rc < 0) {
        wrap (l->err, "subdirectory %s",
              path_escape (l->path, l->len, shown, sizeof shown));
        return rc;
    }
    const bool hidden = above->versions
                            ? above->hidden || !list_versions_may_read (l, dir)
                            : !list_may_read (l, dir);

    if (!l->asked->keys)
        l->path[l->len++] = '/';
    l->levels[l->depth++] =
        (level_t){.dir = dir,
                  .prefix = l->len,
                  .hidden = hidden,
                  .versions = above->versions + (above->versions > 0)};
    return 0;
}

/* Enters the versions of the current level, if the listing includes them. Returns 1, 0
 * or a negative code. */
static int push_versions (lister_t *l)
{
    uint64_t dir;
    const int rc = list_versions_find (l, &dir);

    if (rc <= 0)
        return rc;
    l->path[l->len++] = 0;
    l->path[l->len++] = '/';
    l->levels[l->depth++] = (level_t){.dir = dir, .prefix = l->len, .versions = 1};
    return 1;
}

static int seek_first (lister_t *l, MDB_val *k, MDB_val *v)
{
    const int rc = push_versions (l);

    return rc < 0 ? rc : seek_after (l, "", 0, k, v);
}

int list_descend (lister_t *l, uint64_t dir, MDB_val *k, MDB_val *v)
{
    const int rc = push_level (l, dir);

    return rc < 0 ? rc : seek_first (l, k, v);
}

int list_next (lister_t *l, MDB_val *k, MDB_val *v)
{
    size_t prefix = current_level (l)->prefix;
    return l->asked->keys ? seek_after (l, l->path + prefix, l->len - prefix, k, v)
                          : next (l, k, v);
}

int list_ascend (lister_t *l, MDB_val *k, MDB_val *v)
{
    /* in key order, the name includes the slash */
    size_t slash = l->asked->keys ? 0 : 1;
    while (l->depth > 1) {
        size_t end = current_level (l)->prefix - slash;
        l->depth--;
        size_t prefix = current_level (l)->prefix;
        int rc = seek_after (l, l->path + prefix, end - prefix, k, v);
        if (rc != 0)
            return rc;
    }
    return 0;
}

/* Descends along the cursor's path for as long as its components are directories. The
 * listing continues after the first component that is not entered. */
int list_begin (lister_t *l, MDB_val *k, MDB_val *v)
{
    bool keys = l->asked->keys;
    const char *p = (const char *)l->asked->cursor.data;
    const char *end = p + (l->asked->has_cursor ? l->asked->cursor.len : 0);
    int complete = history_names_check_complete (l->view, l->scratch,
                                                 current_level (l)->dir, l->err);
    if (complete < 0)
        return complete;
    while (p < end) {
        const char *slash = memchr (p, '/', (size_t)(end - p));
        size_t n = slash ? (size_t)(slash - p) : (size_t)(end - p);
        if (n == 0 || n > NAME_MAX_LEN || l->len + n > PATH_MAX_LEN)
            return fail (l->err, DFS_EINVAL, "invalid listing cursor");
        size_t key_len = n + (keys && slash);
        if (!l->asked->recursive && p + n + (slash != NULL) < end)
            return fail (l->err, DFS_EINVAL, "invalid listing cursor");
        const int entered = n == 1 && *p == 0 ? push_versions (l) : 0;
        if (entered < 0)
            return entered;
        if (entered) {
            p += n + (slash != NULL);
            continue;
        }
        Dfs__RecDentry *dentry = NULL;
        bool down = l->asked->recursive && (!keys || slash) && l->depth < LIST_DEPTH &&
                    l->len + n + keys <= PATH_MAX_LEN && n >= prefix_len (l) &&
                    memcmp (p, prefix_of (l), prefix_len (l)) == 0;
        int rc = down ? dentry_read (l->view, l->scratch, current_level (l)->dir, p, n,
                                     &dentry, l->err)
                      : 0;
        if (rc < 0)
            return rc;
        const uint64_t dir = rc > 0 && dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY
                                 ? dentry->inode
                                 : 0;
        if (!dir || !list_may_enter (l, dir))
            return seek_after (l, p, key_len, k, v);
        memcpy (l->path + l->len, p, key_len);
        l->len += key_len;
        if ((rc = push_level (l, dir)) < 0)
            return rc;
        p += n + (slash != NULL);
    }
    return seek_first (l, k, v);
}
