/* SPDX-License-Identifier: MPL-2.0 */
/* Each page continues after the last name of the previous one. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/namespace/listing.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/memory.h"
#include "common/units.h"

#define RESTARTS_MAX 8

listing_t *listing_open (dfs_t *dfs)
{
    listing_t *self = memory_zalloc (sizeof *self);

    dfs__list__init (&self->query);
    self->route.dfs = dfs;
    self->arena = self->spare = arena_new (MESSAGE_ARENA);
    return self;
}

listing_t *listing_open_path (dfs_t *dfs, const char *path,
                              const dfs_list_options_t *options, const char *xattr,
                              const char *after)
{
    listing_t *self = listing_open (dfs);
    Dfs__List *query = &self->query;

    self->strict = true;
    self->spare = arena_new (MESSAGE_ARENA);
    self->content = options->content;
    route_begin (&self->route, dfs, path, true);
    query->has_recursive = query->has_brief = query->has_limit = true;
    query->recursive = options->recursive;
    query->brief = options->brief && !options->lost; /* for Attr.object */
    query->limit = LISTING_PAGE;
    query->pattern = (char *)(uintptr_t)options->pattern;
    query->cursor = self->after = at_path ((dfs_at_t){0, after ? after : ""});
    query->has_xattrs = query->xattrs = xattr != NULL;
    query->xattr = at_path ((dfs_at_t){0, xattr ? xattr : ""});
    query->has_xattr = query->xattr.len > 0;
    query->has_lost = query->lost = options->lost;
    query->has_content_bits = query->has_contents = query->contents =
        options->content != NULL;
    query->content_bits = options->content_bits;
    return self;
}

static int on_page (void *arg, const void *body, dfs_error_t *err)
{
    listing_t *self = arg;
    Dfs__Listing *page = (void *)(uintptr_t)body; /* its memory becomes ours below */

    if (self->strict && self->query.index && page->index != self->query.index)
        return fail (err, DFS_ESTALE, "the broker has continued in another version");
    self->arrived = page;
    loop_keep_message (self->route.dfs, self->spare);
    return 0;
}

int listing_request (listing_t *self, dfs_error_t *err)
{
    const int rc = self->calling ? client_check (self->route.dfs, err)
                                 : call_begin (&self->call, self->route.dfs, err);
    Dfs__List *request = &self->request;

    if (rc < 0 || self->in_flight)
        return rc;
    *request = self->query;
    if (self->strict)
        request->path = at_path ((dfs_at_t){0, self->route.path});
    request->has_cursor = request->cursor.len > 0;
    request->has_index = request->index != 0;
    request->has_part = request->part > 0;
    request->has_part_lost = request->part_lost > 0;
    self->ask = (ask_t){.request = request, .use = on_page, .arg = self};
    self->calling = self->in_flight = true;
    call_ask_start (&self->call, &self->ask);
    return 0;
}

/* A strict listing is one call, so that an interruption between two pages ends it. */
static int await_page (listing_t *self, dfs_error_t *err)
{
    int rc = listing_request (self, err);

    if (rc < 0)
        return rc;
    rc = call_wait (&self->call, &self->ask.op, err);
    self->in_flight = false;
    self->calling = self->strict && rc == 0;
    if (!self->calling)
        call_end (&self->call);
    return rc;
}

/* Returns true if the request that has failed with *RC must be repeated. In another
 * version, names may have moved behind the cursor, so a strict listing starts again. */
static bool must_repeat (listing_t *self, int *rc, unsigned attempt, dfs_error_t *err)
{
    const bool had_version = self->query.index != 0, stale = *rc == DFS_ESTALE;

    if (!self->strict) {
        self->query.index = stale ? 0 : self->query.index;
        return stale && had_version;
    }
    if (stale)
        fail (err, *rc,
              "%s changed during a listing that took too long to complete: try again",
              self->route.path);
    if (self->started)
        return false;
    self->query.index = self->query.part = self->query.part_lost = 0;
    self->query.cursor = self->after;
    return stale ? attempt < RESTARTS_MAX : route_retry (&self->route, rc, err);
}

int listing_next_page (listing_t *self, dfs_error_t *err)
{
    int rc;

    while ((rc = await_page (self, err)) < 0)
        if (!must_repeat (self, &rc, self->restarts++, err))
            return rc;
    const Dfs__Listing *page = self->page = self->arrived;
    if (self->strict)
        arena_swap (self->arena, self->spare);
    if (page->has_overlong && !self->omission.code)
        fail (&self->omission, DFS_ENAMETOOLONG,
              "omitted paths of more than %d bytes: move their directory up: %.*s...",
              PATH_MAX_LEN, (int)MIN (page->overlong.len, 300), page->overlong.data);
    self->attr = NULL;
    self->next = 0;
    self->query.has_self = false;
    self->query.index = page->index;
    self->query.cursor = page->cursor;
    self->query.part = page->part;
    self->query.part_lost = page->part_lost;
    self->ended = !page->has_cursor || (page->cursor.len == 0 && page->part == 0);
    rc = self->strict && !self->ended ? listing_request (self, err) : 0;
    for (size_t i = 0;
         self->content && i < page->n_contents && i < page->n_content_lengths; i++)
        self->content (page->contents[i], page->content_lengths[i] >> 1,
                       page->content_lengths[i] & 1, self->content_arg);
    return rc;
}

static bool copy_text (const ProtobufCBinaryData *text, char buf[PATH_MAX_LEN + 1])
{
    if (text->len > PATH_MAX_LEN)
        return false;
    if (text->len > 0)
        memcpy (buf, text->data, text->len);
    buf[text->len] = 0;
    return true;
}

/* A page has packed rows instead of entries if they were requested and the broker
 * supports them. */
int listing_read (listing_t *self, dfs_error_t *err)
{
    while (!self->page ||
           self->next ==
               (self->page->has_rows ? self->page->rows.len : self->page->n_entries)) {
        const int code = self->omission.code;
        if (self->ended)
            return code ? fail_from (err, code, &self->omission) : 0;
        const int rc = listing_next_page (self, err);
        if (rc < 0)
            return rc;
    }
    const ProtobufCBinaryData *path = &self->row.path;
    self->attr = &self->row.attr;
    self->started = true;
    if (!self->page->has_rows) {
        path = &self->page->entries[self->next]->path;
        self->lost = self->page->entries[self->next]->lost;
        self->attr = self->page->entries[self->next++]->attr;
    } else if (!listing_entry_unpack (&self->page->rows, &self->next, &self->row))
        return fail (err, DFS_EPROTO, "the broker sent a truncated directory entry");
    if (!copy_text (path, self->path) ||
        (self->attr->has_target && !copy_text (&self->attr->target, self->target)))
        return fail (err, DFS_EPROTO, "the path of a directory entry is too long");
    return 1;
}

int listing_read_entry (listing_t *self, tree_entry_t *entry, dfs_error_t *err)
{
    const int rc = listing_read (self, err);

    if (rc <= 0)
        return rc;
    *entry = attr_to_entry (self->attr);
    entry->inode ^= route_inode_tag (self->route.dfs);
    entry->path = self->path;
    entry->target = self->attr->has_target ? self->target : NULL;
    entry->xattrs = (xattr_set_t){self->attr->xattrs, self->attr->n_xattrs};
    return 1;
}

int listing_omission (const listing_t *self)
{
    return self->omission.code;
}

void listing_close (listing_t **self_p)
{
    listing_t *self = *self_p;

    if (!self)
        return;
    if (self->calling && client_check (self->route.dfs, NULL) == 0) {
        if (self->in_flight) {
            op_cancel (&self->ask.op);
            call_wait (&self->call, &self->ask.op, NULL);
        }
        call_end (&self->call);
    }
    if (self->strict) {
        route_end (&self->route);
        arena_destroy (&self->spare);
    }
    arena_destroy (&self->arena);
    free (self);
    *self_p = NULL;
}
