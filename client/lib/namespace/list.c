/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_list: pages of one moment; the next one is on its way while this one is shown. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/client.h"
#include "client/lib/util/attr.h"
#include "common/units.h"
#include "msgs/version_id.h"

#define PAGE_ENTRIES 8192
#define BEGIN_MAX    8 /* times that a listing begins anew, before anything was shown */

/* One question, and what it brought. */
typedef struct page {
    op_t op;
    const struct listing *listing;
    arena_t *arena;
    Dfs__Listing *reply;
    bool gone; /* its moment is not kept any more */
} page_t;

typedef struct listing {
    call_t call;
    const char *path;
    const dfs_list_options_t *options;
    const char *xattr; /* as in list_with_xattrs; NULL: none */
    page_t pages[2]; /* the one that is shown, and the one after it */
    uint8_t cursor[8192];
    size_t cursor_len;
    uint64_t index;
    uint64_t part, part_lost; /* of a long file between two pages */
    bool asked;               /* pages[1] is on its way, or there */
    bool shown;               /* something of the moment at INDEX */
    unsigned begun;
} listing_t;

static void keep (page_t *page, Dfs__Listing *reply)
{
    page->reply = reply;
    loop_keep_message (page->op.dfs, page->arena);
    /* a broker that goes on with what is there now */
    page->gone = page->listing->index && page->reply->index != page->listing->index;
}

static void page_done (void *arg, int code, const Dfs__Envelope *reply,
                       const dfs_error_t *err)
{
    page_t *page = arg;
    dfs_error_t why = *err;

    if (code == DFS_ESTALE) {
        page->gone = true;
        code = 0;
    } else if (code == 0 && reply->body_case != DFS__ENVELOPE__BODY_LISTING)
        code = fail (&why, DFS_EPROTO, "unexpected reply type from broker");
    else if (code == 0)
        keep (page, reply->listing);
    op_end (&page->op, code, why.text, NULL, 0);
}

static void page_begin (op_t *op)
{
    page_t *page = (page_t *)op;
    const listing_t *self = page->listing;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__List body = DFS__LIST__INIT;

    body.path.data = (uint8_t *)(uintptr_t)self->path;
    body.path.len = strlen (self->path);
    body.has_recursive = body.has_brief = body.has_limit = true;
    body.recursive = self->options->recursive;
    body.brief = self->options->brief && !self->options->lost; /* for Attr.object */
    body.limit = PAGE_ENTRIES;
    body.pattern = (char *)(uintptr_t)self->options->pattern;
    body.has_cursor = self->cursor_len > 0;
    body.cursor.data = (uint8_t *)(uintptr_t)self->cursor;
    body.cursor.len = self->cursor_len;
    body.has_xattrs = body.xattrs = self->xattr != NULL;
    body.has_xattr = self->xattr && *self->xattr;
    if (body.has_xattr)
        body.xattr = (ProtobufCBinaryData){strlen (self->xattr),
                                           (uint8_t *)(uintptr_t)self->xattr};
    body.has_lost = body.lost = self->options->lost;
    body.has_contents = body.contents = self->options->content != NULL;
    body.has_content_bits = body.contents;
    body.content_bits = self->options->content_bits;
    body.has_part = self->part > 0;
    body.part = self->part;
    body.has_part_lost = self->part_lost > 0;
    body.part_lost = self->part_lost;
    body.has_index = self->index != 0;
    body.index = self->index;
    env.body_case = DFS__ENVELOPE__BODY_LIST;
    env.list = &body;
    if (requests_send (op->dfs->requests, op, &env, 0, page_done, page) == 0)
        op_end (op, DFS_ETOOBIG, "the request exceeds the maximum message size", NULL,
                0);
}

static void page_abort (op_t *op, int code, const char *text)
{
    requests_forget (op->dfs->requests, op);
    op_end (op, code, text, NULL, 0);
}

static void ask_page (listing_t *self)
{
    static const op_kind_t kind = {.begin = page_begin, .abort = page_abort};
    page_t *page = &self->pages[1];

    memset (&page->op, 0, sizeof page->op);
    page->reply = NULL;
    page->gone = false;
    self->asked = true;
    op_start (&page->op, &kind, self->call.dfs, &self->call);
}

/* The broker cannot go on with the moment that was listed: another one may have names
 * elsewhere, which would be missed. */
static int begin_again (listing_t *self, dfs_error_t *err)
{
    if (self->shown || self->begun++ == BEGIN_MAX)
        return fail (
            err, DFS_ESTALE,
            "%s changed during a listing that took too long to complete: try again",
            self->path);
    self->index = self->part = self->part_lost = 0;
    self->cursor_len = 0;
    ask_page (self);
    return 0;
}

/* Moves the page that arrived to the front and asks for the one after it. */
static int next_page (listing_t *self, dfs_error_t *err)
{
    page_t page = self->pages[1];

    self->pages[1] = self->pages[0];
    self->pages[0] = page;
    self->index = page.reply->index;
    self->part = page.reply->part;
    self->part_lost = page.reply->part_lost;
    if (!page.reply->has_cursor || (page.reply->cursor.len == 0 && self->part == 0))
        return 0;
    if (page.reply->cursor.len > sizeof self->cursor)
        return fail (err, DFS_EPROTO,
                     "the broker sent a listing cursor that is too long");
    memcpy (self->cursor, page.reply->cursor.data, page.reply->cursor.len);
    self->cursor_len = page.reply->cursor.len;
    ask_page (self);
    return 0;
}

static int show (listing_t *self, list_with_extra_f *each, void *arg, dfs_error_t *err)
{
    char path[4096 + 1], target[4096 + 1], id[VERSION_ID_MAX + 1];
    const Dfs__Listing *page = self->pages[0].reply;
    dfs_stat_t st;

    self->shown |= page->n_entries > 0;
    for (size_t i = 0; i < page->n_contents && i < page->n_content_lengths; i++)
        if (self->options->content)
            self->options->content (page->contents[i], page->content_lengths[i] >> 1,
                                    page->content_lengths[i] & 1, arg);
    for (size_t i = 0; i < page->n_entries; i++) {
        const Dfs__ListEntry *entry = page->entries[i];
        if (entry->path.len >= sizeof path)
            return fail (err, DFS_EPROTO, "the path of a directory entry is too long");
        memcpy (path, entry->path.data, entry->path.len);
        path[entry->path.len] = 0;
        attr_to_stat (entry->attr, &st);
        st.inode ^= route_inode_tag (self->call.dfs);
        st.lost = entry->lost;
        if (entry->attr->has_target && entry->attr->target.len < sizeof target) {
            memcpy (target, entry->attr->target.data, entry->attr->target.len);
            target[entry->attr->target.len] = 0;
            st.target = target;
        }
        list_extra_t extra = attr_to_extra (entry->attr);
        extra.listed = entry->attr;
        extra.listed_xattrs = (xattr_set_t){entry->attr->xattrs, entry->attr->n_xattrs};
        if (entry->attr->object && entry->attr->object->noncurrent)
            extra.noncurrent_id = version_id_format (entry->attr->object, id);
        int rc = each (path, &st, &extra, arg);
        if (rc != 0) {
            fail (err, rc, "the listing was stopped by the caller");
            return rc;
        }
    }
    return 0;
}

/* In the cluster of the handle. *SHOWN: EACH was called, so that nobody can begin anew. */
static int list_here (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                      const char *xattr, list_with_extra_f *each, void *arg,
                      bool *shown, dfs_error_t *err)
{
    static const dfs_list_options_t none = {0};
    dfs_error_t local;
    listing_t *self = calloc (1, sizeof *self);

    assert (self);
    if (!err)
        err = &local;
    int rc = call_begin (&self->call, dfs, err);
    if (rc < 0) {
        free (self);
        return rc;
    }
    self->path = path;
    self->xattr = xattr;
    self->options = options ? options : &none;
    for (int i = 0; i < 2; i++) {
        self->pages[i].arena = arena_new (MESSAGE_ARENA);
        self->pages[i].listing = self;
    }
    ask_page (self);
    while (rc == 0 && self->asked) {
        rc = call_wait (&self->call, &self->pages[1].op, err);
        self->asked = false;
        if (rc == 0 && self->pages[1].gone) {
            rc = begin_again (self, err);
            continue;
        }
        if (rc == 0)
            rc = next_page (self, err);
        if (rc == 0)
            rc = show (self, each, arg, err);
    }
    if (self->asked) { /* nobody wants it any more */
        op_cancel (&self->pages[1].op);
        call_wait (&self->call, &self->pages[1].op, NULL);
    }
    *shown = self->shown;
    arena_destroy (&self->pages[0].arena);
    arena_destroy (&self->pages[1].arena);
    call_end (&self->call);
    free (self);
    return rc;
}

int list_with_extra (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                     list_with_extra_f *each, void *arg, dfs_error_t *err)
{
    return list_with_xattrs (dfs, path, options, NULL, each, arg, err);
}

int list_with_xattrs (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                      const char *name, list_with_extra_f *each, void *arg,
                      dfs_error_t *err)
{
    bool shown = false;
    route_call_t route;
    int rc;

    route_begin (&route, dfs, path, true);
    do
        rc = list_here (route.dfs, route.path, options, name, each, arg, &shown, err);
    while (!shown && route_retry (&route, &rc, err));
    route_end (&route);
    return rc;
}

/* What a program gave dfs_list. */
typedef struct program {
    int (*each) (const char *path, const dfs_stat_t *st, void *arg);
    void (*content) (uint64_t id, uint64_t length, bool inlined, void *arg);
    void *arg;
} program_t;

static int tell (const char *path, const dfs_stat_t *st, const list_extra_t *extra,
                 void *arg)
{
    const program_t *program = arg;

    /* The program would mistake a noncurrent version for the file at PATH. */
    return extra->noncurrent_id ? 0 : program->each (path, st, program->arg);
}

static void tell_content (uint64_t id, uint64_t length, bool inlined, void *arg)
{
    const program_t *program = arg;

    program->content (id, length, inlined, program->arg);
}

int dfs_list (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
              int (*each) (const char *path, const dfs_stat_t *st, void *arg),
              void *arg, dfs_error_t *err)
{
    dfs_list_options_t told = options ? *options : (dfs_list_options_t){0};
    program_t program = {each, told.content, arg};

    if (told.content)
        told.content = tell_content;
    return list_with_extra (dfs, path, &told, tell, &program, err);
}
