/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and numbers the entries of an open directory, from the brokers or the cache. */
#include "client/mount/handlers/readdir_cursor.h"

#include <string.h>

#include "client/mount/request/entry.h"
#include "client/mount/request/history_reader.h"

#define MISSES_MAX 64 /* see recall_attr in readdir.c */
#define PAGE_BACK                                                                      \
    256 /* names fetched after a backward seek, as more seeks tend to follow */

/* Opens the cursor before the name with NUMBER, or after the last numbered name. */
static int seek_cursor (request_t *request, dir_t *self, dfs_t *dfs, uint64_t number)
{
    uint64_t count = readdir_index_count (self->name_index);
    dfs_dir_options_t options = {.page =
                                     number < count || self->adopted ? PAGE_BACK : 0};
    const bool cacheable =
        count == 0 && request->node->origin.time_id == 0 && !request->mount->backup;
    dfs_attr_t attr;

    dfs_dir_close (&self->cursor);
    listings_release (&self->fetched);
    self->entry = NULL;
    self->from = self->next = number < count ? number : count;
    int rc = cacheable && !self->cached ? listings_find (request, &self->cached) : 0;
    if (rc < 0 || self->cached)
        return rc;
    if (self->next > 0 &&
        !(options.after = readdir_index_get (self->name_index, self->next - 1)))
        return DFS_EIO;
    self->stamp = name_cache_stamp (request->mount->name_cache);
    self->cursor =
        dfs_dir_open (dfs, at_name (request->node, ""), &options, &request->err);
    if (!self->cursor)
        return request->err.code;
    if (cacheable && (rc = dfs_dir_stat (self->cursor, &attr, &request->err)) == 0)
        self->fetched = listings_begin (&attr, self->stamp);
    return rc;
}

/* Works like dfs_dir_read on the cursor or on the cached listing. */
static int read_entry (request_t *request, dir_t *self, const dfs_entry_t **entry)
{
    *entry = &self->cached_entry;
    if (self->cached)
        return listings_entry (self->cached, self->next, &self->cached_entry);
    const int rc = dfs_dir_read (self->cursor, entry, &request->err);
    if (rc > 0)
        listings_append (&self->fetched, *entry);
    else if (rc == 0)
        listings_store (&self->fetched);
    else
        listings_release (&self->fetched);
    return rc;
}

/* Advances self->next past NAME. Returns 1, an error, or 0 if NAME was created among
 * the names that are already numbered. Such a name is left out, as POSIX allows. */
static int assign_number (dir_t *self, const char *name)
{
    for (; self->next < readdir_index_count (self->name_index); self->next++) {
        const char *numbered = readdir_index_get (self->name_index, self->next);
        if (!numbered)
            return DFS_EIO;
        int order = strcmp (numbered, name);
        if (order > 0)
            return 0;
        if (order == 0)
            break;
    }
    if (self->next++ == readdir_index_count (self->name_index))
        readdir_index_add (self->name_index, name);
    return 1;
}

/* nfs-ganesha gives up a listing if the lookup of one name fails. */
static bool is_hidden_snapshot (request_t *request, dfs_t *dfs, const char *name)
{
    node_origin_t origin;
    dfs_attr_t attr;

    if (!request->mount->ganesha)
        return false;
    int rc = history_reader_resolve (request, name, &origin);
    if (rc == 0) {
        dfs_read_at (dfs, origin.version);
        rc =
            dfs_at_stat (dfs, at_name (request->node, ""), false, &attr, &request->err);
        dfs_read_at (dfs, 0);
    }
    return is_path_error (rc) || rc == DFS_EPRUNED;
}

int readdir_find_entry (request_t *request, dir_t *self, dfs_t *dfs, uint64_t number)
{
    if (request->node->origin.time_id == TIME_ID_AT_DIR) {
        while (number < self->n_snapshots &&
               is_hidden_snapshot (request, dfs, self->snapshots[number].path))
            number++;
        self->entry = number < self->n_snapshots ? &self->snapshots[number] : NULL;
        self->next = number + 1;
        return self->entry != NULL;
    }
    if (self->misses > MISSES_MAX)
        listings_release (&self->cached);
    int rc = (self->cursor || self->cached) && number >= self->from
                 ? 0
                 : seek_cursor (request, self, dfs, number);
    while (rc >= 0 && (!self->entry || self->next <= number)) {
        const dfs_entry_t *entry;
        if (self->entry)
            self->from = self->next;
        self->entry = NULL;
        if ((rc = read_entry (request, self, &entry)) <= 0)
            return rc;
        if ((rc = assign_number (self, entry->path)) > 0)
            self->entry = entry;
    }
    if (rc < 0)
        dfs_dir_close (&self->cursor);
    return rc < 0 ? rc : 1;
}
