/* SPDX-License-Identifier: MPL-2.0 */
/* Directories that are read entry by entry: page after page, each behind the last name.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "common/units.h"
#include "msgs/listing_entry.h"

#define PAGE_ENTRIES 4096

/* For a page. */
typedef struct question {
    bool out;
    call_t call;
    ask_t ask;
    Dfs__Envelope env;
    Dfs__List body;
} question_t;

struct dfs_dir {
    dfs_t *dfs;
    dfs_at_t at;
    dfs_dir_options_t options;
    question_t question;
    arena_t *arena; /* of the page */
    Dfs__Listing *page;
    size_t next;    /* of its entries, or in its rows */
    listing_entry_t row;      /* read last */
    char *cursor;   /* goes on behind it; NULL: at the start */
    uint64_t index; /* the moment that is listed; 0: now */
    bool ended;
    bool told; /* SELF is known */
    dfs_attr_t self;
    dfs_entry_t entry;
    char path[4096 + 1], target[4096 + 1];
};

static char *copy_of (const char *text)
{
    char *copy = text ? strdup (text) : NULL;

    assert (copy || !text);
    return copy;
}

static int take_page (void *arg, const Dfs__Envelope *env, dfs_error_t *err)
{
    dfs_dir_t *self = arg;

    if (env->body_case != DFS__ENVELOPE__BODY_LISTING)
        return fail (err, DFS_EPROTO, "unexpected reply type from broker");
    self->page = env->listing;
    loop_keep_message (self->dfs, self->arena);
    return 0;
}

static void word_question (const dfs_dir_t *self, Dfs__List *body)
{
    dfs__list__init (body);
    AT_PUT (*body, path, self->at);
    body->has_recursive = body->has_xattrs = body->has_limit = true;
    body->recursive = self->options.recursive;
    body->has_keys = body->keys = self->options.keys; /* older brokers know no keys */
    body->xattrs = self->options.xattrs;
    body->has_xattr = self->options.xattr != NULL;
    if (body->has_xattr)
        body->xattr = at_path ((dfs_at_t){0, self->options.xattr});
    body->has_basic = body->basic = self->options.basic;
    body->has_self = body->self = !self->told;
    body->limit = self->options.page > 0 && self->options.page < PAGE_ENTRIES
                      ? (uint32_t)self->options.page
                      : PAGE_ENTRIES;
    body->has_prefix = self->options.prefix != NULL;
    if (body->has_prefix)
        body->prefix = at_path ((dfs_at_t){0, self->options.prefix});
    body->has_cursor = self->cursor != NULL;
    if (body->has_cursor)
        body->cursor = at_path ((dfs_at_t){0, self->cursor});
    body->has_index = self->index != 0;
    body->index = self->index;
}

static int ask_page (dfs_dir_t *self, dfs_error_t *err)
{
    question_t *question = &self->question;
    int rc = call_begin (&question->call, self->dfs, err);

    if (rc < 0)
        return rc;
    word_question (self, &question->body);
    dfs__envelope__init (&question->env);
    question->env.body_case = DFS__ENVELOPE__BODY_LIST;
    question->env.list = &question->body;
    question->ask = (ask_t){.env = &question->env, .use = take_page, .arg = self};
    question->out = true;
    call_ask_start (&question->call, &question->ask);
    return 0;
}

/* Waits for the page that is asked for already, or for the next. */
static int await_page (dfs_dir_t *self, dfs_error_t *err)
{
    question_t *question = &self->question;
    int rc = question->out ? client_check (self->dfs, err) : ask_page (self, err);

    if (rc < 0)
        return rc;
    rc = call_wait (&question->call, &question->ask.op, err);
    call_end (&question->call);
    question->out = false;
    return rc;
}

dfs_dir_t *dfs_dir_open (dfs_t *dfs, dfs_at_t at, const dfs_dir_options_t *options,
                         dfs_error_t *err)
{
    if (at_check (dfs, err) < 0)
        return NULL;
    dfs_dir_t *self = calloc (1, sizeof *self);
    assert (self);
    self->dfs = dfs;
    self->at = (dfs_at_t){at.inode, copy_of (at.path)};
    if (options)
        self->options = *options;
    self->options.prefix = copy_of (self->options.prefix);
    self->options.xattr = copy_of (self->options.xattr);
    self->cursor = copy_of (self->options.after);
    self->arena = arena_new (MESSAGE_ARENA);
    if (self->options.ahead)
        ask_page (self, NULL); /* or who reads it does, and is told why not */
    return self;
}

void dfs_dir_close (dfs_dir_t **self_p)
{
    dfs_dir_t *self = self_p ? *self_p : NULL;

    if (!self)
        return;
    if (self->question.out && client_check (self->dfs, NULL) == 0) {
        op_cancel (&self->question.ask.op);
        await_page (self, NULL);
    }
    arena_destroy (&self->arena);
    free ((char *)(uintptr_t)self->at.path);
    free ((char *)(uintptr_t)self->options.prefix);
    free ((char *)(uintptr_t)self->options.xattr);
    free (self->cursor);
    free (self);
    *self_p = NULL;
}

/* The next page, of the same moment as long as that is kept. */
static int next_page (dfs_dir_t *self, dfs_error_t *err)
{
    int rc = await_page (self, err);

    if (rc == DFS_ESTALE && self->index != 0) {
        self->index = 0;
        rc = await_page (self, err);
    }
    if (rc < 0)
        return rc;
    const Dfs__Listing *page = self->page;
    if (page->self && !self->told) {
        attr_take (page->self, &self->self);
        self->told = true;
    }
    self->next = 0;
    self->index = page->index;
    self->ended = !page->has_cursor || page->cursor.len == 0;
    free (self->cursor);
    self->cursor = page->cursor.len > 0
                       ? strndup ((const char *)page->cursor.data, page->cursor.len)
                       : strdup ("");
    assert (self->cursor);
    return 0;
}

/* TEXT, with a 0 behind it, into BUF of SIZE. */
static bool take_text (const ProtobufCBinaryData *text, char *buf, size_t size)
{
    if (text->len >= size)
        return false;
    memcpy (buf, text->data, text->len);
    buf[text->len] = 0;
    return true;
}

/* A page has rows where the broker knows them and they were asked for. */
static bool page_is_read (const dfs_dir_t *self)
{
    const Dfs__Listing *page = self->page;

    return self->next == (page->has_rows ? page->rows.len : page->n_entries);
}

int dfs_dir_read (dfs_dir_t *self, const dfs_entry_t **entry, dfs_error_t *err)
{
    int rc = 0;

    while (self->question.out || !self->page || page_is_read (self)) {
        if (self->ended)
            return 0;
        rc = next_page (self, err);
        if (rc < 0)
            return rc;
    }
    const ProtobufCBinaryData *path = &self->row.path;
    const Dfs__Attr *attr = &self->row.attr;
    if (!self->page->has_rows) {
        path = &self->page->entries[self->next]->path;
        attr = self->page->entries[self->next++]->attr;
    } else if (!listing_entry_unpack (&self->page->rows, &self->next, &self->row))
        return fail (err, DFS_EPROTO, "the broker sent a truncated directory entry");
    if (!take_text (path, self->path, sizeof self->path) ||
        (attr->has_target &&
         !take_text (&attr->target, self->target, sizeof self->target)))
        return fail (err, DFS_EPROTO, "the path of a directory entry is too long");
    self->entry.path = self->path;
    self->entry.target = attr->has_target ? self->target : NULL;
    attr_take (attr, &self->entry.attr);
    *entry = &self->entry;
    return 1;
}

int dfs_dir_stat (dfs_dir_t *self, dfs_attr_t *attr, dfs_error_t *err)
{
    int rc = !self->question.out && self->page ? 0 : next_page (self, err);

    if (rc == 0 && !self->told) { /* older brokers do not tell */
        rc = dfs_at_stat (self->dfs, self->at, true, &self->self, err);
        self->told = rc == 0;
    }
    if (rc == 0)
        *attr = self->self;
    return rc;
}

const void *dfs_dir_xattr (const dfs_dir_t *self, const char *name, size_t *size)
{
    if (self->next == 0)
        return NULL;
    if (self->page->has_rows)
        return listing_entry_xattr (&self->row, name, size);
    const Dfs__Attr *attr = self->page->entries[self->next - 1]->attr;
    for (size_t i = 0; i < attr->n_xattrs; i++) {
        const Dfs__Xattr *xattr = attr->xattrs[i];
        if (xattr->name.len == strlen (name) &&
            memcmp (xattr->name.data, name, xattr->name.len) == 0) {
            *size = xattr->value.len;
            return xattr->value.data ? xattr->value.data : (const uint8_t *)"";
        }
    }
    return NULL;
}
