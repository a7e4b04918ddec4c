/* SPDX-License-Identifier: MPL-2.0 */
/* Observes current and earlier states through the lookups and listings of clients. */
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/records/inode.h"
#include "common/bytes.h"
#include "common/map.h"
#include "msgs/transport/envelope.h"
#include "t/sim/namespace/lock_sim.h"

enum { LISTED_MAX = 10000, EXTENTS_MAX = 4096 };

static inode_ids_t stored_ids (world_t *w, const Dfs__Attr *attr, uint64_t at)
{
    static const catalog_t no_mappings;
    Dfs__RecInode *rec;

    if (!attr->has_uid && !attr->has_gid)
        return (inode_ids_t){.uid = UINT32_MAX, .gid = UINT32_MAX};
    assert_ok (state_begin (w->fx.ns, NULL));
    view_t view = w->fx.ns->view;
    view.at = at;
    assert_int_equal (inode_read (&view, w->fx.arena, attr->inode, &rec, NULL), 1);
    return inode_ids (&no_mappings, rec);
}

/* Omits what changes without a new version: link counts, the parent, the change time,
 * the modification time of a directory, and IDs that come from the owner's mapping.
 * ATTR was read at the log index AT, or now if AT is 0. */
static uint64_t hash_attributes (world_t *w, const Dfs__Attr *attr, uint64_t at)
{
    const inode_ids_t ids = stored_ids (w, attr, at);
    const bool directory = attr->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    const uint64_t values[] = {
        attr->inode,
        attr->type,
        attr->mode & 0777,
        attr->size,
        attr->version,
        attr->layout,
        ids.uid,
        ids.gid,
        attr->policy,
        attr->key_id,
        attr->xattrs_hash,
        directory ? 0 : attr->mtime_ns,
        attr->has_target ? map_hash_bytes (attr->target.data, attr->target.len) : 0};

    return map_hash_bytes (values, sizeof values);
}

static int stat_path (world_t *w, const char *path, uint64_t at, Dfs__Attr **attr)
{
    return namespace_stat_at (w->fx.ns, at, &(where_t){0, path, strlen (path)}, 0,
                              w->fx.arena, attr, NULL);
}

static int read_extents (world_t *w, const Dfs__Attr *attr, Dfs__Extent ***list,
                         size_t *n)
{
    bool more;

    *n = 0;
    if (attr->type != DFS__FILE_TYPE__FILE_REGULAR)
        return 0;
    return namespace_extents (w->fx.ns, attr->inode,
                              attr->layout ? attr->layout : attr->version, 0,
                              EXTENTS_MAX, w->fx.arena, list, n, &more, NULL);
}

static const char *check_extent (world_t *w, const Dfs__Extent *extent, bool redundant)
{
    copykey_t key = {0};
    chunk_facts_t facts;
    const void *data;
    size_t len;

    if (extent->kind == DFS__EXTENT_KIND__EXTENT_HOLE)
        return NULL;
    memcpy (key.digest, extent->digest.data, sizeof key.digest);
    if (extent->kind == DFS__EXTENT_KIND__EXTENT_INLINE)
        return namespace_inline (w->fx.ns, key.digest, &data, &len, NULL) > 0
                   ? NULL
                   : "its inline data is gone";
    if (namespace_chunk (w->fx.ns, &key, &facts, NULL) <= 0 || facts.refs == 0 ||
        facts.condemned)
        return "a chunk has no reference";
    if (!map_get (w->placed, get_be64 (key.digest))) {
        w->tally->carried++;
        if (!fast_is_carried (&w->fx, &key))
            return "neither the brokers nor the workers have a chunk";
    }
    return redundant && facts.replicas < 2 ? "a chunk has only one replica" : NULL;
}

const char *read_content (world_t *w, const Dfs__Attr *attr, bool redundant,
                          uint64_t *hash)
{
    Dfs__Extent **list;
    size_t n;

    *hash = 0;
    if (read_extents (w, attr, &list, &n) < 0)
        return "its extents are gone";
    for (size_t i = 0; i < n; i++) {
        const Dfs__Extent *e = list[i];
        const char *fault = check_extent (w, e, redundant);
        const uint64_t values[] = {
            *hash, e->length, e->chunk_offset,
            e->has_digest ? map_hash_bytes (e->digest.data, e->digest.len) : 0};
        if (fault)
            return fault;
        *hash = map_hash_bytes (values, sizeof values);
    }
    return NULL;
}

/* --- the visible tree --- */

static int compare_paths (const void *a, const void *b)
{
    return strcmp (((const node_t *)a)->path, ((const node_t *)b)->path);
}

node_t *tree_find (const tree_t *tree, const char *path)
{
    return bsearch (&(node_t){.path = path}, tree->nodes, tree->n, sizeof (node_t),
                    compare_paths);
}

/* Describes the file at PATH in NODE. Returns true if it differs from w->tree. */
static bool describe (world_t *w, const char *path, const Dfs__Attr *attr, node_t *node)
{
    const node_t *old = w->tree ? tree_find (w->tree, path) : NULL;
    Dfs__Policy *policy;

    if (old && old->attributes == hash_attributes (w, attr, 0)) {
        *node = *old;
        return false;
    }
    assert_int_equal (
        namespace_policy (w->fx.ns, attr->policy, w->fx.arena, &policy, NULL), 1);
    *node = (node_t){.path = arena_dup (w->arena, path, strlen (path)),
                     .type = attr->type,
                     .inode = attr->inode,
                     .key = attr->key_id,
                     .policy = attr->policy,
                     .base = policy->variant_of ? policy->variant_of : attr->policy,
                     .attributes = hash_attributes (w, attr, 0),
                     .recounting = read_is_recounting (w, attr->inode, w->index)};
    const char *fault = read_content (w, attr, false, &node->content);
    if (fault)
        world_fail (w, "the current file %s is damaged: %s", path, fault);
    w->versions++;
    return true;
}

/* Returns the path of the directory of PATH, in the arena of the entry. */
static const char *directory_of (world_t *w, const char *path)
{
    const size_t len = (size_t)(strrchr (path, '/') - path);

    return arena_dup (w->fx.arena, path, len ? len : 1);
}

static const tree_t *keep_tree (world_t *w, const node_t *nodes, size_t n)
{
    tree_t *tree = arena_need (w->arena, sizeof *tree);

    *tree = (tree_t){arena_dup (w->arena, nodes, n * sizeof *nodes), n};
    qsort (tree->nodes, n, sizeof *nodes, compare_paths);
    for (size_t i = 1; i < n; i++)
        tree->nodes[i].parent = tree_find (tree, directory_of (w, tree->nodes[i].path));
    return tree;
}

static int list (world_t *w, const char *path, Dfs__List *request, Dfs__Listing **out)
{
    assert_ok (namespace_commit (w->fx.ns, NULL));
    ns_text (&request->path, path);
    message_set (request, limit, request->recursive ? LISTED_MAX : 1);
    arena_reset (w->listing);
    return namespace_list (w->reader, request, w->listing, out, NULL);
}

const tree_t *read_tree (world_t *w)
{
    Dfs__List request = DFS__LIST__INIT;
    Dfs__Listing *listing;

    message_set (&request, recursive, true);
    message_set (&request, self, true);
    const int rc = list (w, "/", &request, &listing);
    if (rc == DFS_EAGAIN)
        return NULL;
    assert_ok (rc);
    assert_false (listing->has_cursor);
    const size_t n = listing->n_entries + 1;
    node_t *nodes = arena_need (w->fx.arena, n * sizeof *nodes);
    bool changed = describe (w, "/", listing->self, &nodes[0]) || n != w->tree->n;
    for (size_t i = 1; i < n; i++) {
        const Dfs__ListEntry *entry = listing->entries[i - 1];
        char *path = arena_need (w->fx.arena, entry->path.len + 2);
        path[0] = '/';
        memcpy (path + 1, entry->path.data, entry->path.len);
        changed |= describe (w, path, entry->attr, &nodes[i]);
    }
    return changed ? keep_tree (w, nodes, n) : w->tree;
}

/* --- single versions --- */

const char *read_version (world_t *w, const node_t *node, uint64_t at, bool redundant)
{
    Dfs__Attr *attr;
    uint64_t content;
    const int rc = stat_path (w, node->path, at, &attr);

    if (rc < 0)
        return dfs_error_name (rc);
    if (hash_attributes (w, attr, at) != node->attributes)
        return "its attributes differ";
    const char *fault = read_content (w, attr, redundant, &content);
    return fault || content == node->content ? fault : "its content differs";
}

int read_listing (world_t *w, const node_t *node, uint64_t at)
{
    Dfs__List request = DFS__LIST__INIT;
    Dfs__Listing *listing;

    message_set (&request, at, at);
    message_set (&request, brief, true);
    request.has_prefix = true;
    ns_text (&request.prefix, strrchr (node->path, '/') + 1);
    const int rc = list (w, node->parent->path, &request, &listing);
    if (rc < 0)
        return rc;
    return listing->n_entries && listing->entries[0]->attr->inode == node->inode
               ? 0
               : DFS_ENOENT;
}

void read_tentative (world_t *w, const tree_t *tree, const tree_t *other)
{
    for (size_t i = 0; tree != other && i < tree->n; i++) {
        const node_t *node = &tree->nodes[i], *same = tree_find (other, node->path);
        Dfs__Attr *attr;

        if (same && same->attributes == node->attributes)
            continue;
        fast_begin_lookup (&w->fx, &w->tentative);
        stat_path (w, node->path, 0, &attr);
        w->tally->tentative++;
        if (!fast_lookup_waits (&w->fx, &w->tentative))
            world_fail (w, "a lookup of %s reveals a tentative entry", node->path);
    }
}

bool read_is_current (world_t *w, const node_t *node)
{
    namespace_totals_t totals;
    Dfs__Attr *attr;
    const int rc = namespace_stat (w->fx.ns, &(where_t){node->inode, "", 0}, 0,
                                   w->fx.arena, &attr, NULL);

    /* A directory is out of reach while a job still has to remove it. */
    namespace_totals (w->fx.ns, &totals);
    return rc == 0 ? hash_attributes (w, attr, 0) == node->attributes : totals.jobs > 0;
}

bool read_has_key (world_t *w, const node_t *node)
{
    Dfs__DirKey *key;

    return node->key &&
           namespace_key (w->fx.ns, node->key, w->fx.arena, &key, NULL) >= 0;
}

bool read_is_recounting (world_t *w, uint64_t inode, uint64_t at)
{
    Dfs__RecInode *rec;
    view_t view;

    assert_ok (state_begin (w->fx.ns, NULL));
    assert_ok (history_view (&w->fx.ns->view, at, w->index, &view, NULL));
    return inode_read (&view, w->fx.arena, inode, &rec, NULL) > 0 &&
           rec->has_recount_from;
}
