/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that a search, and the list of restorable entries, reveal no more than the
 * listings that probe.c compares with the model. */
#include "t/sim/access/world.h"

/* Returns NULL if the request is refused. */
static Dfs__Listing *list (world_t *w, Dfs__List request, const char *search)
{
    Dfs__Listing *listing;

    if ((request.has_search = search != NULL))
        ns_text (&request.search, search);
    return namespace_list (w->reader, &request, w->fx.arena, &listing,
                           &(dfs_error_t){0}) < 0
               ? NULL
               : listing;
}

static const Dfs__ListEntry *find (const Dfs__Listing *listing, const uint8_t *path,
                                   size_t len)
{
    for (size_t i = 0; listing && i < listing->n_entries; i++)
        if (listing->entries[i]->path.len == len &&
            memcmp (listing->entries[i]->path.data, path, len) == 0)
            return listing->entries[i];
    return NULL;
}

static void fail_for (world_t *w, unsigned subject, const char *what,
                      const Dfs__ListEntry *entry)
{
    world_fail (w, "%s shows %.*s to %s, but a listing does not", what,
                (int)entry->path.len, entry->path.data, world_name (w, subject));
}

static void check_search (world_t *w, unsigned subject, Dfs__List request)
{
    const Dfs__Listing *all = list (w, request, NULL), *found = list (w, request, "*"),
                       *others = list (w, request, "no such name");

    w->tally->searches[all != NULL]++;
    if (!all != !found || !all != !others ||
        (all && all->n_entries != found->n_entries))
        world_fail (w, "a search and a listing differ for %s", world_name (w, subject));
    for (size_t i = 0; found && i < found->n_entries; i++)
        if (!find (all, found->entries[i]->path.data, found->entries[i]->path.len))
            fail_for (w, subject, "a search", found->entries[i]);
    for (size_t i = 0; others && i < others->n_entries; i++)
        if (!find (all, others->entries[i]->path.data, others->entries[i]->path.len))
            fail_for (w, subject, "a search", others->entries[i]);
}

/* Returns true if the user can list a directory that had the deleted ENTRY. Its path
 * does not identify that directory, because another one may have taken the name. */
static bool was_listed (world_t *w, unsigned subject, const Dfs__ListEntry *entry)
{
    const uint8_t *slash = memrchr (entry->path.data, '/', entry->path.len),
                  *name = slash ? slash + 1 : entry->path.data;
    const size_t len = entry->path.len - (size_t)(name - entry->path.data);
    const size_t mark = arena_mark (w->fx.arena);
    Dfs__List then = DFS__LIST__INIT;
    bool listed = false;

    message_set (&then, at, entry->at);
    ns_text (&then.path, "");
    for (size_t dir = 1; !listed && dir < w->now->n_nodes; dir++) {
        const node_t *node = &w->now->nodes[dir];
        /* Old names have the current permissions of a directory that still exists. */
        const bool reads = node->exists && node->may[READ] & BIT (subject);

        namespace_reader_ask_as (w->reader, reads ? ADMIN : subject);
        message_set (&then, path_base, dir);
        const Dfs__ListEntry *found = find (list (w, then, NULL), name, len);
        listed = found && found->attr->inode == entry->attr->inode;
        arena_rewind (w->fx.arena, mark);
    }
    namespace_reader_ask_as (w->reader, subject);
    return listed;
}

/* An entry in a deleted directory must be in the listing of its point in time. */
static void check_deleted (world_t *w, unsigned subject, Dfs__List request)
{
    message_set (&request, removed, true);
    const Dfs__Listing *plain = list (w, request, NULL);
    message_set (&request, restorable, true);
    const Dfs__Listing *all = list (w, request, NULL);

    if (!plain != !all)
        world_fail (w, "only one list of deleted entries is refused to %s",
                    world_name (w, subject));
    for (size_t i = 0; all && i < all->n_entries; i++) {
        const Dfs__ListEntry *entry = all->entries[i];

        if (find (plain, entry->path.data, entry->path.len))
            continue;
        w->tally->deleted++;
        if (!was_listed (w, subject, entry))
            fail_for (w, subject, "the list of deleted entries", entry);
    }
}

void searches_probe (world_t *w)
{
    const state_t *s = w->now;
    const name_t *name = &s->names[w->index % s->n_names];
    Dfs__List request = DFS__LIST__INIT;
    unsigned turn = 0;

    if (!w->exhaustive && w->index % 4 != 0)
        return;
    if (namespace_durable (w->fx.ns) < w->index)
        assert_ok (namespace_commit (w->fx.ns, NULL));
    ns_text (&request.path,
             s->nodes[name->inode].kind == DIRECTORY && *name->path ? name->path : "/");
    message_set (&request, recursive, true);
    EACH (subject, s->active & ~CALLERS & ~BIT (PUBLIC))
        if (w->exhaustive || (turn++ + w->index / 4) % 8 == 0) {
            arena_reset (w->fx.arena);
            namespace_reader_ask_as (w->reader, subject);
            check_search (w, subject, request);
            check_deleted (w, subject, request);
        }
}
