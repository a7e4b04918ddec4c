/* SPDX-License-Identifier: MPL-2.0 */
/* What the fake broker answers about files that are there. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/error.h"
#include "t/unit/client/lib/fake/lib_fake.h"

void fake_attr (const fake_file_t *file, Dfs__Attr *attr)
{
    dfs__attr__init (attr);
    attr->inode = file->inode;
    attr->type = DFS__FILE_TYPE__FILE_REGULAR;
    attr->mode = file->mode;
    attr->size = file->size;
    attr->mtime_ns = file->mtime_ns;
    attr->version = file->version;
    attr->has_chunk_size = attr->has_policy = attr->has_replicas = true;
    attr->chunk_size = file->n > 0 ? 0 : 256 * 1024;
    for (size_t i = 0; i < file->n; i++) /* the longest of them */
        if (file->extents[i].length > attr->chunk_size)
            attr->chunk_size = file->extents[i].length;
    attr->policy = 1;
    attr->replicas = 1;
}

/* A page of FILE's extents from OFFSET on. */
static size_t put_extents (fake_t *self, const fake_file_t *file, uint64_t offset,
                           Dfs__Extent ***list, Dfs__InlineData ***data, size_t *n_data,
                           bool *more)
{
    size_t page = self->knobs.extent_page, n = 0, i = 0;

    while (i < file->n && file->extents[i].offset + file->extents[i].length <= offset)
        i++;
    *list = arena_alloc (self->arena, (page + 1) * sizeof **list);
    *data = arena_alloc (self->arena, (page + 1) * sizeof **data);
    *n_data = 0;
    for (; i < file->n && n < page; i++) {
        const fake_extent_t *from = &file->extents[i];
        Dfs__Extent *e = arena_alloc (self->arena, sizeof *e);
        dfs__extent__init (e);
        (*list)[n++] = e;
        e->offset = from->offset;
        e->length = from->length;
        e->kind = (Dfs__ExtentKind)from->kind;
        if (from->kind == DFS__EXTENT_KIND__EXTENT_HOLE)
            continue;
        e->has_digest = e->has_chunk_length = e->has_chunk_offset = true;
        e->chunk_offset = from->chunk_offset;
        e->digest.data = (uint8_t *)(uintptr_t)from->digest;
        e->digest.len = 32;
        e->chunk_length = from->chunk_length;
        e->encryption = chunk_cipher_describe (
            &from->cipher, arena_alloc (self->arena, sizeof *e->encryption));
        if (!from->data)
            continue;
        Dfs__InlineData *d = arena_alloc (self->arena, sizeof *d);
        dfs__inline_data__init (d);
        (*data)[(*n_data)++] = d;
        d->digest = e->digest;
        d->data.data = (uint8_t *)(uintptr_t)from->data;
        d->data.len = from->chunk_length;
    }
    *more = i < file->n;
    return n;
}

void fake_open (fake_t *self, const Dfs__Envelope *asked)
{
    Dfs__Envelope env;
    Dfs__Opened body = DFS__OPENED__INIT;
    Dfs__OpenResult results[256], *list[256];
    Dfs__Attr attrs[256];
    size_t n = asked->open->n_paths, page = self->knobs.open_page;

    if (page && page < n)
        n = page;
    self->counts.opens++;
    for (size_t i = 0; i < n; i++) {
        const ProtobufCBinaryData *path = &asked->open->paths[i];
        const fake_file_t *file = fake_find (
            self, path, asked->open->n_path_bases ? asked->open->path_bases[i] : 0);
        bool more;
        dfs__open_result__init (list[i] = &results[i]);
        if (!file) {
            results[i].code = DFS_ENOENT;
            continue;
        }
        fake_attr (file, &attrs[i]);
        if ((results[i].key = self->knobs.key))
            message_set (&attrs[i], key_id, results[i].key->key->id);
        results[i].attr = &attrs[i];
        results[i].has_handle = true;
        results[i].handle.data = (uint8_t *)(uintptr_t)file->handle;
        results[i].handle.len = strlen (file->handle);
        results[i].n_extents =
            put_extents (self, file, 0, &results[i].extents, &results[i].inline_,
                         &results[i].n_inline_, &more);
        results[i].has_more = true;
        results[i].more = more;
        if (asked->open->prefetch) {
            message_set (&results[i], sender, 1);
            fake_prefetch (self, file, asked->open->prefetch + i);
        }
    }
    envelope_answer (&env, asked);
    body.results = list;
    body.n_results = n;
    env.body_case = DFS__ENVELOPE__BODY_OPENED;
    env.opened = &body;
    fake_send (self, &env);
}

void fake_key_lookup (fake_t *self, const Dfs__Envelope *asked)
{
    Dfs__Envelope env;
    Dfs__KeyLookupReply body = DFS__KEY_LOOKUP_REPLY__INIT;
    Dfs__KeyLookupResult result = DFS__KEY_LOOKUP_RESULT__INIT, *list = &result;

    result.key = self->knobs.key;
    message_tell (&result, compress, self->knobs.compress != 0);
    body.results = &list; /* the client must ask again for the other paths */
    body.n_results = 1;
    envelope_answer (&env, asked);
    envelope_put (&env, &body.base);
    fake_send (self, &env);
}

static bool once (atomic_uint *knob)
{
    return *knob > 0 && (*knob)-- > 0;
}

static void replace_by_hole (fake_t *self, const fake_file_t *file)
{
    fake_file_t *newer = fake_version (self, file->path, file);

    newer->size = file->size;
    newer->extents = calloc (1, sizeof *newer->extents);
    newer->extents->length = file->size;
    newer->extents->kind = DFS__EXTENT_KIND__EXTENT_HOLE;
    newer->n = 1;
}

void fake_extents (fake_t *self, const Dfs__Envelope *asked)
{
    Dfs__Envelope env;
    Dfs__ExtentsReply body = DFS__EXTENTS_REPLY__INIT;
    Dfs__Status gone = DFS__STATUS__INIT;
    const fake_file_t *file = fake_handle (self, &asked->extents->handle);
    bool more;

    if (once (&self->knobs.rewritten) && self->knobs.rewritten == 0) {
        replace_by_hole (self, file);
        gone.code = DFS_ESTALE;
        envelope_answer (&env, asked);
        env.status = &gone;
        fake_send (self, &env);
        return;
    }
    body.n_extents = put_extents (self, file, asked->extents->offset, &body.extents,
                                  &body.inline_, &body.n_inline_, &more);
    body.has_more = true;
    body.more = more;
    envelope_answer (&env, asked);
    env.body_case = DFS__ENVELOPE__BODY_EXTENTS_REPLY;
    env.extents_reply = &body;
    fake_send (self, &env);
}

void fake_stat (fake_t *self, const Dfs__Envelope *asked)
{
    Dfs__Envelope env;
    Dfs__StatReply body = DFS__STAT_REPLY__INIT;
    Dfs__Status busy = DFS__STATUS__INIT;

    self->counts.stats++;
    if (once (&self->knobs.busy_stat)) {
        busy.code = DFS_EAGAIN;
        envelope_answer (&env, asked);
        env.status = &busy;
        fake_send (self, &env);
        return;
    }
    size_t n = asked->stat->n_paths;
    Dfs__StatResult *results = calloc (n, sizeof *results);
    Dfs__StatResult **list = calloc (n, sizeof *list);
    Dfs__Attr *attrs = calloc (n, sizeof *attrs);

    for (size_t i = 0; i < n; i++) {
        const fake_file_t *file =
            fake_find (self, &asked->stat->paths[i],
                       asked->stat->n_path_bases ? asked->stat->path_bases[i] : 0);
        dfs__stat_result__init (list[i] = &results[i]);
        bool root = !file && asked->stat->paths[i].len == 1;
        results[i].code = file || root ? 0 : DFS_ENOENT;
        if (root) {
            dfs__attr__init (&attrs[i]);
            attrs[i].type = DFS__FILE_TYPE__FILE_DIRECTORY;
            attrs[i].has_policy = attrs[i].has_replicas = true;
            attrs[i].policy = self->knobs.policy;
            attrs[i].replicas = 3;
            results[i].attr = &attrs[i];
        } else if (file) {
            fake_attr (file, &attrs[i]);
            results[i].attr = &attrs[i];
        }
    }
    body.results = list;
    body.n_results = n;
    envelope_answer (&env, asked);
    env.body_case = DFS__ENVELOPE__BODY_STAT_REPLY;
    env.stat_reply = &body;
    fake_send (self, &env);
    free (results);
    free (list);
    free (attrs);
}

/* Every directory has twelve files, in pages of four. */
void fake_list (fake_t *self, const Dfs__Envelope *asked)
{
    const Dfs__List *ask = asked->list;
    Dfs__Envelope env;
    Dfs__Listing body = DFS__LISTING__INIT;
    Dfs__ListEntry entries[4], *list[4];
    Dfs__Attr attr = DFS__ATTR__INIT;
    Dfs__Status status = DFS__STATUS__INIT;
    char names[4][8], cursor[16];
    unsigned at = 0;
    bool first = !ask->has_cursor;

    self->counts.lists++;
    if (!first) { /* behind a name */
        memcpy (cursor, ask->cursor.data, ask->cursor.len);
        cursor[ask->cursor.len] = 0;
        at = (unsigned)atoi (cursor + 1) + 1;
    }
    attr.type = DFS__FILE_TYPE__FILE_REGULAR;
    envelope_answer (&env, asked);
    if (!first && ask->index > 0 && once (&self->knobs.list_gone)) {
        status.code = DFS_ESTALE;
        env.status = &status;
        fake_send (self, &env);
        return;
    }
    body.index = ask->index ? ask->index : 7 + self->knobs.list_moved;
    body.index += !first && once (&self->knobs.list_moved);
    for (; !(first && self->knobs.list_hollow) && at < 12 && body.n_entries < 4; at++) {
        size_t i = body.n_entries++;
        dfs__list_entry__init (list[i] = &entries[i]);
        snprintf (names[i], sizeof names[i], "f%02u", at);
        entries[i].path = (ProtobufCBinaryData){.len = 3, .data = (uint8_t *)names[i]};
        entries[i].attr = &attr;
    }
    body.entries = list;
    body.has_cursor = at < 12;
    snprintf (cursor, sizeof cursor, "f%02d", (int)at - 1);
    body.cursor =
        (ProtobufCBinaryData){.len = strlen (cursor), .data = (uint8_t *)cursor};
    env.body_case = DFS__ENVELOPE__BODY_LISTING;
    env.listing = &body;
    fake_send (self, &env);
}
