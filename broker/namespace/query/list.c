/* SPDX-License-Identifier: MPL-2.0 */
/* Listings by pages: names in byte order, trees depth first. A page ends at its bounds
 * in entries, bytes and records looked at; its cursor is the path looked at last. */
#include <fnmatch.h>
#include <string.h>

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
    if (!rec) { /* or the name is kept longer than the rest */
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
    if (l->len > PATH_MAX_LEN) /* deeper than any path may be */
        return 0;
    bool directory = type == DFS__FILE_TYPE__FILE_DIRECTORY;
    bool open = directory && list_may_enter (l, inode);
    if (level->hidden && !open)
        return ++l->hidden >= LIST_VISITED && l->n_listed > 0
                   ? 1
                   : list_check_hidden (l->hidden, l->err);
    bool wanted = matches (l, name, n);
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
        l->n_listed++;
    }
    memcpy (l->last, l->path, l->len);
    l->last_len = l->len;
    l->visited++;
    if (!l->asked->recursive || !open || l->depth >= LIST_DEPTH ||
        l->len + 1 > PATH_MAX_LEN)
        return 0;
    *below = inode;
    return 2;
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
static int bound (lister_t *l, view_t *view, namespace_reader_t *reader,
                  const Dfs__List *asked, uint64_t dir, dfs_error_t *err)
{
    arena_t *arena = reader_scratch (reader);

    l->asker = reader_asker (reader);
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

int namespace_list (namespace_reader_t *self, const Dfs__List *asked, arena_t *arena,
                    Dfs__Listing **out, dfs_error_t *err)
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
    snapshot_t snapshot;
    bool goes_on = !asked->at && (asked->has_cursor || asked->part);
    int rc = reader_take (self, goes_on ? asked->index : 0, &snapshot, err);
    if (rc < 0)
        return rc;
    lister_t *l = arena_zalloc (reader_scratch (self), sizeof *l);
    Dfs__Listing *listing = *out = arena_alloc (arena, sizeof *listing);
    place_t at;
    if (!l || !listing)
        rc = refuse (err, DFS_ENOMEM);
    else if (asked->at)
        rc = history_view (&snapshot.view, asked->at, snapshot.index, &snapshot.view,
                           err);
    if (rc >= 0)
        rc = access_check (&snapshot.view, reader_scratch (self),
                           SUBJECT (reader_asker (self)), WHERE (asked), WALK_FOLLOW,
                           ACCESS_READ, &at, err);
    if (rc == 0 && at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = refuse (err, DFS_ENOTDIR);
    if (rc == 0 && asked->recursive && !asked->objects)
        rc = restore_gate_above (&snapshot.view, reader_scratch (self), at.inode, err);
    if (rc == 0)
        rc = bound (l, &snapshot.view, self, asked, at.inode, err);
    if (rc == 0) {
        dfs__listing__init (listing);
        listing->index = asked->at ? asked->at : snapshot.index;
        listing->has_at = asked->at != 0;
        listing->at = asked->at;
        l->reader = self;
        l->view = &snapshot.view;
        l->part = asked->part;
        l->part_lost = asked->part_lost;
        l->arena = arena;
        l->asked = asked;
        l->out = listing;
        l->err = err;
        l->limit = asked->limit == 0         ? LIST_DEFAULT
                   : asked->limit > LIST_MAX ? LIST_MAX
                                             : asked->limit;
        rc = asked->removed ? list_deleted (l, at.inode) : list (l, &at);
    }
    reader_give (self, &snapshot, rc == 0 && listing->has_cursor && !asked->at);
    return rc;
}
