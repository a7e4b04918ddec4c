/* SPDX-License-Identifier: MPL-2.0 */
/* Adds object keys, their versions and common prefixes to the page of a listing, and
 * keeps its position. The functions run on the reader thread.
 *
 * The cursor is the text FROM. In a listing of versions, the number BELOW precedes it.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/version_path.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/query/attributes.h"
#include "broker/namespace/query/list_merge.h"
#include "broker/namespace/query/version_lookup.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/versions/version.h"

#define NONE_DONE UINT64_MAX

/* --- the position --- */

size_t merge_common_length (const merge_t *self, const char *key)
{
    const size_t skip = strlen (self->prefix);
    const char *at = *self->delimiter && strncmp (key, self->prefix, skip) == 0
                         ? strstr (key + skip, self->delimiter)
                         : NULL;

    return at ? (size_t)(at - key) + strlen (self->delimiter) : 0;
}

void merge_advance (merge_t *self, const char *key)
{
    if (strcmp (key, self->from) <= 0)
        return;
    strcpy (self->from, key);
    self->below = NONE_DONE;
    self->has_current = false;
}

/* Moves FROM behind KEY, or behind all keys that share its first COMMON bytes. */
static void pass (merge_t *self, const char *key, size_t common)
{
    stpcpy (stpcpy (self->from, key), "\1");
    self->below = NONE_DONE;
    self->has_current = false;
    if (common == 0)
        return;
    while (common > 0 && (uint8_t)key[common - 1] == UINT8_MAX)
        common--;
    self->from[common] = 0;
    self->ended = common == 0;
    if (common > 0)
        self->from[common - 1]++;
}

static bool take_text (const uint8_t *text, size_t len, size_t max, char *out)
{
    if (len > max)
        return false;
    if (len > 0)
        memcpy (out, text, len);
    out[len] = 0;
    return strlen (out) == len;
}

static bool take_cursor (merge_t *self, const ProtobufCBinaryData *cursor)
{
    const size_t skip = self->versions ? sizeof self->below : 0;

    self->below = NONE_DONE;
    if (cursor->len <= skip)
        return cursor->len == 0 || cursor->len == skip;
    if (skip)
        self->below = get_be64 (cursor->data);
    return take_text (cursor->data + skip, cursor->len - skip, TEXT_SIZE - 1,
                      self->from);
}

int merge_suspend (const merge_t *self)
{
    lister_t *l = self->l;
    const size_t len = strlen (self->from);
    uint8_t *cursor = arena_alloc (l->arena, sizeof self->below + len + 1);

    if (!cursor)
        return refuse (l->err, DFS_ENOMEM);
    uint8_t *text = self->versions ? put64 (cursor, self->below) : cursor;
    memcpy (text, self->from, len + 1);
    l->out->has_cursor = true;
    l->out->cursor = (ProtobufCBinaryData){(size_t)(text - cursor) + len, cursor};
    return 0;
}

/* Finds the part of the version tree that belongs to the listed directory. */
static int find_hidden_top (merge_t *self, dfs_error_t *err)
{
    lister_t *l = self->l;
    const place_t top = {.inode = self->top, .type = DFS__FILE_TYPE__FILE_DIRECTORY};
    Dfs__RecInode *root;
    version_key_t key = {.path = ""};
    int rc = bucket_read (l->view, l->scratch, self->top, &key.bucket, err);

    if (rc == 0)
        rc = version_key_of_place (l->view, l->scratch, &top, WHERE (l->asked), &key,
                                   err);
    if (rc <= 0 || !bucket_is_versioned (&key.bucket))
        return MIN (rc, 0);
    /* The point in time may precede the versioning. */
    rc = inode_read (l->view, l->scratch, key.bucket.rec->version_tree, &root, err);
    self->versioned = rc > 0;
    if (rc > 0 &&
        (rc = version_dir (l->view, l->scratch, &key, &self->hidden_top, err)) == 0)
        self->hidden_top = 0;
    return MIN (rc, 0);
}

/* The position of a deleted alias among the remaining versions of KEY is unknown. A
 * guess would omit versions, or repeat those that the caller has decided to keep. */
static int check_no_versions (lister_t *l, const version_key_t *key, dfs_error_t *err)
{
    version_t newest;
    int rc = version_lookup_may_read (l->view, l->scratch, l->asker, key, err);

    if (rc <= 0)
        return rc;
    rc = version_find (l->view, l->scratch, key, NULL, 0, &newest, err);
    return rc <= 0 ? rc
                   : fail (err, DFS_EINVAL,
                           "cannot continue the listing behind a version that does not "
                           "exist");
}

/* Returns true if PATH is a directory that is listed as the version "null" of its key.
 */
static bool is_folder_key (merge_t *self, const char *path)
{
    lister_t *l = self->l;
    const where_t where = {self->top, path, strlen (path)};
    Dfs__RecInode *rec;
    place_t at;

    return walk_existing (l->view, l->scratch, &where, 0, &at, NULL) == 0 &&
           inode_read (l->view, l->scratch, at.inode, &rec, NULL) > 0 &&
           rec->type == DFS__FILE_TYPE__FILE_DIRECTORY && !inode_is_implicit (rec);
}

/* Sets BELOW from ID, which is an alias or a number of a version of the key AFTER. */
static int find_position (merge_t *self, const char *after,
                          const ProtobufCBinaryData *id, dfs_error_t *err)
{
    lister_t *l = self->l;
    bool folder;
    char *encoded = key_path_encode (after, &folder);
    char *path = key_path_concat (encoded, folder ? "/" OBJECT_SLASH : "", "");
    const where_t where = {self->top, path, strlen (path)};
    version_key_t key;
    version_t found;
    int rc = version_path_resolve (l->view, l->scratch, &where, &key, err);

    const bool after_directory = folder && version_id_is_null (id->data, id->len) &&
                                 is_folder_key (self, encoded);
    free (encoded);
    const bool has_key = rc > 0;
    if (has_key)
        rc = version_find (l->view, l->scratch, &key, id->data, id->len, &found, err);
    if (rc > 0)
        self->below = version_number (found.rec);
    else if (rc == 0 && !version_id_parse (id->data, id->len, &self->below)) {
        self->below = VERSION_FOLDER_NUMBER;
        if (has_key && !after_directory)
            rc = check_no_versions (l, &key, err);
    }
    free (path);
    return MIN (rc, 0);
}

static int start_after (merge_t *self, const char *after, dfs_error_t *err)
{
    const Dfs__ObjectQuery *query = self->l->asked->objects;
    const size_t len = strlen (after);
    const bool common = merge_common_length (self, after) == len;

    if (common || !self->versioned ||
        (!query->has_after_number && query->after_version.len == 0)) {
        pass (self, after, common ? len : 0);
        return 0;
    }
    merge_advance (self, after);
    self->below = query->after_number;
    return query->has_after_number
               ? 0
               : find_position (self, after, &query->after_version, err);
}

int merge_begin (merge_t *self, dfs_error_t *err)
{
    lister_t *l = self->l;
    const Dfs__ObjectQuery *query = l->asked->objects;
    char after[TEXT_SIZE];

    self->versions = query->versions;
    if ((l->view->at && !self->versions) || !l->asked->recursive ||
        !take_text (query->prefix.data, query->prefix.len, OBJECT_KEY_MAX,
                    self->prefix) ||
        !take_text (query->delimiter.data, query->delimiter.len, OBJECT_KEY_MAX,
                    self->delimiter) ||
        !take_text (query->after.data, query->after.len, OBJECT_KEY_MAX, after) ||
        !take_cursor (self, &l->asked->cursor))
        return fail (err, DFS_EINVAL, "invalid listing of objects");
    if (self->versions && principal_is_anonymous (l->view->catalog, l->asker))
        return refuse (err, DFS_EPERM);
    int rc = self->versions ? find_hidden_top (self, err) : 0;
    if (rc == 0 && !*self->from && *after)
        rc = start_after (self, after, err);
    merge_advance (self, self->prefix);
    return rc;
}

/* --- results --- */

/* Describes REC, with the extended attributes that begin with List.xattr. */
static int describe (merge_t *self, uint64_t inode, Dfs__RecInode *rec, Dfs__Attr **out)
{
    lister_t *l = self->l;
    const ProtobufCBinaryData *wanted = &l->asked->xattr;
    arena_t *arena = self->versions ? l->arena : l->scratch;
    Dfs__RecInode shown = *rec;
    int rc = attributes_new (l->view, arena, inode, rec, !self->versions, out, l->err);
    size_t n = 0;

    if (rc < 0)
        return rc;
    if (!self->versions)
        (*out)->ctime_ns = inode_written (rec);
    if (rec->hidden)
        set_field (*out, noncurrent_ns, rec->noncurrent_ns);
    (*out)->below = NULL; /* the user may not be entitled to the totals */
    for (size_t i = 0; wanted->len > 0 && i < rec->n_xattrs; i++)
        if (rec->xattrs[i]->name.len >= wanted->len &&
            memcmp (rec->xattrs[i]->name.data, wanted->data, wanted->len) == 0 &&
            n++ == 0)
            shown.xattrs = &rec->xattrs[i]; /* the names are sorted */
    shown.n_xattrs = n;
    rc = xattrs_describe (l->view, arena, &shown, NULL, *out, l->err);
    const bool hides_content = l->modes || (l->restricted && l->view->at);
    return rc < 0 || !hides_content
               ? rc
               : access_redact (l->view, l->scratch, SUBJECT (l->asker), *out, rec,
                                false, l->err);
}

/* Adds the first LEN bytes of KEY. ATTR is NULL for a common prefix. */
static int add (merge_t *self, const char *key, size_t len, Dfs__Attr *attr)
{
    static const Dfs__Attr none = DFS__ATTR__INIT;
    lister_t *l = self->l;

    if (!attr && !(attr = arena_dup (self->versions ? l->arena : l->scratch, &none,
                                     sizeof none)))
        return refuse (l->err, DFS_ENOMEM);
    memcpy (l->path, key, l->len = len);
    const int rc =
        self->versions ? list_add_entry (l, attr, 0) : list_add_row (l, attr);
    l->n_listed += rc == 0;
    return rc;
}

static int add_common (merge_t *self, const char *key, size_t common, bool restart)
{
    const int rc = add (self, key, common, NULL);

    if (rc == 0) {
        pass (self, key, common);
        self->restart = restart;
    }
    return rc;
}

/* Adds a version of the key FROM, unless an earlier page has it. */
static int add_version (merge_t *self, uint64_t inode, bool latest)
{
    lister_t *l = self->l;
    Dfs__RecInode *rec;
    Dfs__Attr *attr;
    int rc = inode_must (l->view, l->scratch, inode, &rec, l->err);

    if (rc < 0)
        return rc;
    const bool folder = rec->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    const uint64_t number = folder ? VERSION_FOLDER_NUMBER : version_number (rec);
    if (number >= self->below)
        return 0;
    if (l->n_listed == l->limit)
        return PAGE_FULL;
    if ((rc = describe (self, inode, rec, &attr)) < 0)
        return rc;
    if (self->versioned && !folder && !attr->object &&
        !(attr->object = version_describe (l->arena, rec)))
        return refuse (l->err, DFS_ENOMEM);
    if (attr->object)
        attr->object->has_latest = attr->object->latest = latest;
    rc = add (self, self->from, strlen (self->from), attr);
    if (rc == 0)
        self->below = number;
    return rc;
}

static bool is_pending (const merge_t *self, const char *key)
{
    return *key && strcmp (key, self->from) >= 0 && strlen (key) <= OBJECT_KEY_MAX;
}

int merge_report (merge_t *self, const char *key, uint64_t inode)
{
    lister_t *l = self->l;
    const size_t common = merge_common_length (self, key);
    Dfs__RecInode *rec;
    Dfs__Attr *attr;

    if (!is_pending (self, key))
        return 0;
    if (common)
        return add_common (self, key, common, inode != 0);
    if (self->versions) {
        merge_advance (self, key);
        self->has_current = true;
        return add_version (self, inode, true);
    }
    int rc = inode_must (l->view, l->scratch, inode, &rec, l->err);
    if (rc == 0)
        rc = describe (self, inode, rec, &attr);
    if (rc == 0 && (rc = add (self, key, strlen (key), attr)) == 0)
        pass (self, key, 0);
    return rc;
}

/* Finds the newest version in DIR whose number is below *NUMBER. *INODE is 0 if it did
 * not exist at the point in time. Returns 1, 0 or a negative code. */
static int next_version (lister_t *l, uint64_t dir, uint64_t *number, uint64_t *inode)
{
    char name[VERSION_NAME_LEN + 1];
    MDB_val k, v;

    if (*number == 0)
        return 0;
    version_name (*number - 1, name);
    const int rc = merge_seek (l, dir, name, strlen (OBJECT_PLAIN), &k, &v);
    if (rc <= 0)
        return rc;
    const Dfs__RecDentry *dentry =
        v.mv_size ? dfs__rec_dentry__unpack (arena_allocator (l->scratch), v.mv_size,
                                             v.mv_data)
                  : NULL;
    if ((v.mv_size && !dentry) || !version_name_parse (k.mv_data, k.mv_size, number))
        return broken (l->view, l->err, DFS_EDAMAGED, "a directory entry is malformed",
                       dir);
    *inode = dentry ? dentry->inode : 0;
    return 1;
}

/* Finds the number of the newest version in DIR. Returns 1, 0 or a negative code. */
static int find_newest (lister_t *l, uint64_t dir, uint64_t *number)
{
    uint64_t inode = 0;
    int rc;

    *number = NONE_DONE;
    do {
        arena_reset (l->scratch);
        rc = next_version (l, dir, number, &inode);
    } while (rc > 0 && !inode);
    return rc;
}

int merge_report_hidden (merge_t *self, const char *key, uint64_t dir)
{
    lister_t *l = self->l;
    const size_t common = merge_common_length (self, key);
    uint64_t newest, inode;
    int rc = is_pending (self, key) ? find_newest (l, dir, &newest) : 0;

    if (rc <= 0)
        return rc;
    if (common)
        return add_common (self, key, common, true);
    merge_advance (self, key);
    uint64_t number = MIN (self->below, newest + 1);
    while ((rc = next_version (l, dir, &number, &inode)) > 0) {
        rc = inode ? add_version (self, inode, !self->has_current && number == newest)
                   : 0;
        if (rc != 0)
            return rc;
        self->below = number;
        if (l->visited >= LIST_VISITED)
            return PAGE_FULL;
        arena_reset (l->scratch);
    }
    return rc;
}
