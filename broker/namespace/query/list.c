/* SPDX-License-Identifier: MPL-2.0 */
/* Listings by pages: names in byte order, trees depth first. A page ends at its bounds
 * in entries, bytes and records looked at; its cursor is the path looked at last. */
#include <fnmatch.h>
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/content/chunk.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/query/attributes.h"
#include "broker/namespace/query/list_deleted.h"
#include "broker/namespace/query/list_private.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "msgs/listing_entry.h"
#include "msgs/unpack.h"

static bool matches (const lister_t *l, const char *name, size_t len)
{
    char text[NAME_MAX_LEN + 1];
    if (!name_search_matches (&l->search, name, len))
        return false;
    if (!l->asked->pattern || !l->asked->pattern[0])
        return true;
    memcpy (text, name, len);
    text[len] = 0;
    return fnmatch (l->asked->pattern, text, 0) == 0;
}

/* What the answer says of INODE, from ARENA. */
static int describe (lister_t *l, arena_t *arena, uint64_t inode, Dfs__FileType type,
                     Dfs__Attr **out)
{
    Dfs__RecInode *rec = NULL;
    int rc =
        l->asked->brief ? 0 : inode_must (l->view, l->scratch, inode, &rec, l->err);
    if (rc < 0 && rc != DFS_EPRUNED)
        return rc;
    /* A name can be retained longer than its inode. REC may then be a later version. */
    if (rc == DFS_EPRUNED || !rec) {
        Dfs__Attr *attr = *out = arena_alloc (arena, sizeof *attr);
        if (!attr)
            return refuse (l->err, DFS_ENOMEM);
        dfs__attr__init (attr);
        attr->inode = inode;
        attr->type = type;
        return 0;
    }
    rc = attributes_new (l->view, arena, inode, rec, l->asked->basic, out, l->err);
    if (rc == 0 && l->asked->small_xattrs && !l->asked->xattrs && !l->asked->basic)
        rc = xattrs_describe_small (l->view, arena, rec, *out, l->err);
    if (rc == 0 && l->asked->small_xattrs)
        set_field (*out, born_ns, rec->born_ns);
    if (rc == 0 && l->asked->xattrs)
        rc = xattrs_describe (l->view, arena, rec,
                              l->asked->has_xattr ? &l->asked->xattr : NULL, *out,
                              l->err);
    const bool hides_content = l->modes || (l->restricted && l->view->at);
    if (rc < 0 || (!hides_content && type != DFS__FILE_TYPE__FILE_DIRECTORY))
        return rc;
    return access_redact (l->view, l->scratch, SUBJECT (l->asker), *out, rec,
                          !l->asked->basic, l->err);
}

int list_add_row (lister_t *l, const Dfs__Attr *attr)
{
    ProtobufCBinaryData *rows = &l->out->rows;
    size_t size = listing_entry_size (l->len, attr);
    if (l->bytes + size > LIST_BYTES)
        return 1;
    if (rows->len + size > l->rows_capacity) {
        l->rows_capacity = 2 * (rows->len + size) + LIST_ENTRY;
        uint8_t *more = arena_alloc (l->arena, l->rows_capacity);
        if (!more)
            return refuse (l->err, DFS_ENOMEM);
        rows->data = rows->len ? memcpy (more, rows->data, rows->len) : more;
    }
    listing_entry_pack (l->path, l->len, attr, rows->data + rows->len);
    l->out->has_rows = true;
    rows->len += size;
    l->bytes += size;
    return 0;
}

/* Each adds the path at hand; 0 added, 1 no room for it, negative. */
static int add_row (lister_t *l, uint64_t inode, Dfs__FileType type)
{
    Dfs__Attr *attr;
    int rc = describe (l, l->scratch, inode, type, &attr);
    return rc < 0 ? rc : list_add_row (l, attr);
}

int list_add_entry (lister_t *l, Dfs__Attr *attr, uint64_t lost)
{
    Dfs__ListEntry *entry = arena_alloc (l->arena, sizeof *entry);
    uint8_t *path = arena_dup (l->arena, l->path, l->len);
    if (!path || !entry)
        return refuse (l->err, DFS_ENOMEM);
    dfs__list_entry__init (entry);
    entry->path.data = path;
    entry->path.len = l->len;
    entry->has_lost = lost > 0;
    entry->lost = lost;
    entry->attr = attr;
    size_t size = dfs__list_entry__get_packed_size (entry) + 4;
    if (l->bytes + size > LIST_BYTES)
        return 1;
    l->bytes += size;
    l->out->entries[l->out->n_entries++] = entry;
    return 0;
}

static int add_entry (lister_t *l, uint64_t inode, Dfs__FileType type, uint64_t lost)
{
    Dfs__Attr *attr;
    int rc = describe (l, l->arena, inode, type, &attr);
    if (rc == 0)
        rc = list_add_entry (l, attr, lost);
    if (rc == 0 && l->levels[l->depth - 1].versions)
        list_versions_shorten (&l->out->entries[l->out->n_entries - 1]->path);
    return rc;
}

bool list_may_read (lister_t *l, uint64_t dir)
{
    const int rc = l->restricted
                       ? access_decide (l->view, l->scratch, SUBJECT (l->asker),
                                        INSIDE (dir), ACCESS_READ_IN, NULL, l->err)
                       : 1;

    l->view->broken |= rc < 0;
    return rc > 0;
}

int list_check_hidden (size_t n, dfs_error_t *err)
{
    return n < LIST_HIDDEN ? 0
                           : fail (err, DFS_ETOOBIG,
                                   "a directory that you may not read is too large to "
                                   "search: list the shared directories below it");
}

bool list_may_enter (lister_t *l, uint64_t dir)
{
    if (l->levels[l->depth - 1].versions)
        return list_versions_may_read (l, dir);
    return !l->restricted ||
           access_dirs_contain (l->visible_dirs, l->n_visible_dirs, dir) ||
           list_may_read (l, dir);
}

int list_note_overlong (const lister_t *l, const char *dir, size_t len)
{
    if (!l->out->has_overlong)
        l->out->overlong = (ProtobufCBinaryData){len, arena_dup (l->arena, dir, len)};
    l->out->has_overlong = true;
    return l->out->overlong.data ? 0 : refuse (l->err, DFS_ENOMEM);
}

/* A folder link lists only the files that it can serve. */
static bool link_serves (lister_t *l, uint64_t dir, const Dfs__RecDentry *entry)
{
    const place_t at = {.parent = dir, .inode = entry->inode, .type = entry->type};
    int rc = entry->type == DFS__FILE_TYPE__FILE_REGULAR;

    if (rc && l->modes)
        rc = access_decide (l->view, l->scratch, SUBJECT (l->asker), &at,
                            ACCESS_MODE_READ, NULL, l->err);
    l->view->broken |= rc < 0;
    return rc > 0;
}

/* Looks at the record of a name. 0 go on, 1 the page ends before it, 2 go down into it:
 * *BELOW. */
static int visit (lister_t *l, const MDB_val *k, const MDB_val *v, uint64_t *below)
{
    const level_t *level = &l->levels[l->depth - 1];
    size_t n = k->mv_size - 8;
    if (k->mv_size <= 8 || n > NAME_MAX_LEN)
        return broken (l->view, l->err, DFS_EDAMAGED, "a directory entry is malformed",
                       level->dir);
    arena_reset (l->scratch);
    Dfs__RecDentry *dentry = unpack_record (&dfs__rec_dentry__descriptor, l->scratch,
                                            v->mv_data, v->mv_size);
    if (!dentry)
        return broken (l->view, l->err, DFS_EDAMAGED, "cannot decode a directory entry",
                       level->dir);
    if (l->visited >= LIST_VISITED || l->n_listed >= l->limit)
        return 1;
    const char *name = (const char *)k->mv_data + 8;
    memcpy (l->path + level->prefix, name, n);
    l->len = level->prefix + n;
    uint64_t inode = dentry->inode, lost = 0;
    Dfs__FileType type = dentry->type;
    if (l->asked->keys && type == DFS__FILE_TYPE__FILE_DIRECTORY)
        l->path[l->len++] = '/';
    bool directory = type == DFS__FILE_TYPE__FILE_DIRECTORY;
    bool open = directory && list_may_enter (l, inode);
    /* The cursor of a search also advances over the names that do not match. */
    const bool advanced =
        l->n_listed > 0 || (l->asked->has_search && !l->view->at && l->visited > 0);
    if (!open && (level->hidden || (l->link && !link_serves (l, level->dir, dentry))))
        return ++l->hidden >= LIST_VISITED && advanced
                   ? 1
                   : list_check_hidden (l->hidden, l->err);
    if (l->len > PATH_MAX_LEN) /* such a path is no object key */
        return l->asked->keys ? 0 : list_note_overlong (l, l->path, level->prefix);
    const bool enters = l->asked->recursive && open && l->depth < LIST_DEPTH &&
                        l->len + l->asked->keys <= PATH_MAX_LEN;
    /* A search also returns the directories that it cannot enter. */
    bool wanted =
        matches (l, name, n) || (l->asked->has_search && directory && !enters);
    if (wanted && (l->asked->lost || l->asked->contents)) {
        bool ended = false;
        /* The first level of versions has those of the directory's own key. */
        int rc = type == DFS__FILE_TYPE__FILE_REGULAR && level->versions != 1
                     ? list_scan_content (l, inode, &lost, &ended)
                     : 0;
        if (rc < 0 || ended)
            return rc < 0 ? rc : 1;
        wanted = lost > 0 || !l->asked->lost;
    }
    l->part = l->part_lost = 0;
    if (wanted) {
        int rc = l->asked->basic && !l->asked->lost ? add_row (l, inode, type)
                                                    : add_entry (l, inode, type, lost);
        if (rc != 0)
            return rc;
        if (l->asked->has_search && enters && l->out->n_entries)
            set_field (l->out->entries[l->out->n_entries - 1], entered, true);
        l->n_listed++;
    }
    memcpy (l->last, l->path, l->len);
    l->last_len = l->len;
    l->visited += l->asked->has_search ? LIST_SEARCH_COST : 1;
    *below = inode;
    return enters ? 2 : 0;
}

static int fill (lister_t *l)
{
    MDB_val k, v;
    uint64_t below = 0;
    l->last_len = l->asked->has_cursor ? l->asked->cursor.len : 0;
    if (l->last_len)
        memcpy (l->last, l->asked->cursor.data, l->last_len);
    int rc = list_begin (l, &k, &v);
    for (;;) {
        if (rc == 0)
            rc = list_ascend (l, &k, &v);
        if (rc == LIST_FULL)
            break;
        if (rc <= 0)
            return rc;
        rc = visit (l, &k, &v, &below);
        if (rc == 1 || rc < 0)
            break;
        rc = rc == 2 ? list_descend (l, below, &k, &v) : list_next (l, &k, &v);
        if (rc < 0)
            return rc;
    }
    if (rc < 0)
        return rc;
    l->out->has_cursor = 1;
    l->out->cursor.data = arena_dup (l->arena, l->last, l->last_len);
    l->out->cursor.len = l->last_len;
    l->out->has_part = l->part > 0;
    l->out->part = l->part;
    l->out->has_part_lost = l->part_lost > 0;
    l->out->part_lost = l->part_lost;
    return l->out->cursor.data ? 0 : refuse (l->err, DFS_ENOMEM);
}

static int list (lister_t *l, const place_t *at)
{
    arena_t *own = arena_new (1024 * 1024); /* reset at each record */
    l->scratch = own;
    l->levels = arena_alloc (l->arena, (LIST_DEPTH + 1) * sizeof *l->levels);
    l->out->entries = arena_alloc (l->arena, l->limit * sizeof *l->out->entries);
    l->cursor = table_cursor (l->view, T_DENTRY, l->err);
    kv_cursor_t *kept[T_COUNT] = {0};
    l->view->cursors = kept; /* many look-ups beside each other */
    int rc = DFS_ENOMEM;
    if (!l->levels || !l->out->entries)
        refuse (l->err, rc);
    else if (!l->cursor)
        rc = l->err ? l->err->code : DFS_EINTERNAL;
    else {
        l->levels[0] =
            (level_t){.dir = at->inode, .hidden = !list_may_read (l, at->inode)};
        l->depth = 1;
        rc = l->asked->self ? describe (l, l->arena, at->inode, at->type, &l->out->self)
                            : 0;
        if (rc == 0)
            rc = l->asked->objects ? list_objects (l, at->inode) : fill (l);
    }
    if (l->cursor)
        kv_cursor_close (l->cursor);
    for (int i = 0; i < T_COUNT; i++)
        if (kept[i])
            kv_cursor_close (kept[i]);
    l->view->cursors = NULL;
    arena_destroy (&own);
    return rc;
}

/* What who asks may see of the tree. */
static int bound (lister_t *l, view_t *view, arena_t *arena, const Dfs__List *asked,
                  uint64_t dir, dfs_error_t *err)
{
    l->link = access_link_of_kind (view->catalog, l->asker, LINK_FOLDER);
    if (l->link && (asked->removed || asked->objects))
        return refuse (err, DFS_EPERM);
    l->modes = !access_everywhere (view, arena, SUBJECT (l->asker), ACCESS_OWN);
    l->restricted =
        !access_everywhere (view, arena, SUBJECT (l->asker), ACCESS_READ_IN);
    const int rc = l->restricted && asked->removed && !asked->recursive
                       ? access_require (view, arena, SUBJECT (l->asker), INSIDE (dir),
                                         ACCESS_READ_IN, err)
                       : 0;
    if (rc < 0)
        return rc;
    return l->restricted ? access_visible_dirs (view, arena, l->asker, &l->visible_dirs,
                                                &l->n_visible_dirs, err)
                         : 0;
}

static int check_request (const Dfs__List *asked, dfs_error_t *err)
{
    if (asked->pattern && strlen (asked->pattern) > PATH_MAX_LEN)
        return refuse (err, DFS_ENAMETOOLONG);
    if (asked->has_cursor && asked->cursor.len > PATH_MAX_LEN)
        return fail (err, DFS_EINVAL, "invalid listing cursor");
    if (asked->prefix.len > NAME_MAX_LEN)
        return refuse (err, DFS_ENAMETOOLONG);
    if (asked->prefix.len && memchr (asked->prefix.data, '/', asked->prefix.len))
        return fail (err, DFS_EINVAL,
                     "the name prefix of a listing must not contain '/'");
    return 0;
}

/* Returns 1 if DIR has more than MAX names, else 0 or a negative code. */
static int has_more_names (view_t *view, uint64_t dir, size_t max, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const size_t len = key_id (key, dir);
    MDB_val k = {len, key}, v;
    size_t n = 0;
    kv_cursor_t *cursor = table_cursor (view, T_DENTRY, err);

    if (!cursor)
        return err ? err->code : DFS_EINTERNAL;
    if (view->observer) /* a cursor does not report its reads */
        tentative_read (view->observer, T_DENTRY, key, len);
    int rc = kv_cursor_get (cursor, &k, &v, MDB_SET_RANGE);
    while (rc == 0 && k.mv_size >= len && memcmp (k.mv_data, key, len) == 0 &&
           ++n <= max)
        rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT);
    rc = table_end_scan (view, T_DENTRY, cursor, rc, err);
    return rc < 0 ? rc : n > max;
}

/* Fills l->out with a page from SNAPSHOT. Without a reader, it returns 1 instead if the
 * directory is large. */
static int list_page (lister_t *l, snapshot_t *snapshot, arena_t *scratch)
{
    const Dfs__List *asked = l->asked;
    view_t *view = l->view = &snapshot->view;
    place_t at;
    int rc =
        asked->at ? history_view (view, asked->at, snapshot->index, view, l->err) : 0;

    l->limit = asked->limit ? MIN (asked->limit, LIST_MAX) : LIST_DEFAULT;
    if (rc >= 0)
        rc = access_check (view, scratch, SUBJECT (l->asker), WHERE (asked),
                           WALK_FOLLOW, ACCESS_READ, &at, l->err);
    if (rc == 0 && at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = refuse (l->err, DFS_ENOTDIR);
    if (rc == 0 && asked->recursive && !asked->objects)
        rc = restore_gate_above (view, scratch, at.inode, l->err);
    if (rc == 0 && !l->reader)
        rc = has_more_names (view, at.inode, LIST_SMALL, l->err);
    if (rc == 0)
        rc = bound (l, view, scratch, asked, at.inode, l->err);
    if (rc != 0)
        return rc;
    if (!(l->out = arena_alloc (l->arena, sizeof *l->out)))
        return refuse (l->err, DFS_ENOMEM);
    dfs__listing__init (l->out);
    l->out->index = asked->at ? asked->at : snapshot->index;
    l->out->has_at = asked->at != 0;
    l->out->at = asked->at;
    l->part = asked->part;
    l->part_lost = asked->part_lost;
    return asked->removed ? list_deleted (l, at.inode) : list (l, &at);
}

int namespace_list (namespace_reader_t *self, const Dfs__List *asked, arena_t *arena,
                    Dfs__Listing **out, dfs_error_t *err)
{
    lister_t l = {.reader = self, .asked = asked, .arena = arena, .err = err};
    const bool goes_on = !asked->at && (asked->has_cursor || asked->part);
    snapshot_t snapshot;
    int rc = check_request (asked, err);

    if (rc == 0 && asked->has_search)
        rc = name_search_init (&l.search, asked->search.data, asked->search.len, err);
    if (rc < 0 ||
        (rc = reader_take (self, goes_on ? asked->index : 0, &snapshot, err)) < 0)
        return rc;
    l.asker = reader_asker (self);
    rc = list_page (&l, &snapshot, reader_scratch (self));
    reader_give (self, &snapshot, rc == 0 && l.out->has_cursor && !asked->at);
    *out = l.out;
    return rc;
}

/* The view is a copy, so that an error fails only this request, as on a reader. A
 * long pattern could stall all changes, so the reader matches patterns. */
int namespace_list_small (namespace_t *self, const Dfs__List *asked, uint32_t user,
                          arena_t *arena, Dfs__Listing **out, dfs_error_t *err)
{
    lister_t l = {.asker = user, .asked = asked, .arena = arena, .err = err};
    const tentative_t *tentative = self->view.observer;

    if (asked->index || asked->at || asked->recursive || asked->objects ||
        asked->removed || asked->lost || asked->contents || asked->has_search ||
        (asked->pattern && *asked->pattern) || !self->seeded || self->view.broken ||
        check_request (asked, err) < 0 || state_begin (self, err) < 0)
        return 0;
    snapshot_t snapshot = {self->view, self->applied};
    if (tentative) /* after a loss, another entry gets the index of a tentative one */
        snapshot.index = tentative_committed (tentative, self->applied);
    snapshot.view.ways = self->ways;
    arena_reset (self->scratch);
    const int rc = list_page (&l, &snapshot, self->scratch);
    *out = l.out;
    return rc < 0 ? rc : rc == 0 && !l.out->has_cursor;
}
