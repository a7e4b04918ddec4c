/* SPDX-License-Identifier: MPL-2.0 */
/* Drives a restore entry by entry, as a client does, and prints trees for
 * comparison. */
#include "t/unit/broker/namespace/ns_rollback.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "common/map.h"
#include "msgs/transport/envelope.h"

int rollback_step (ns_fixture_t *fx, rollback_t *self)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRestore ask = DFS__OP_RESTORE__INIT;

    op.op_case = DFS__OP__OP_RESTORE;
    op.restore = &ask;
    ns_text (&ask.path, self->path);
    ns_text (&ask.to, self->to ? self->to : self->path);
    ask.max_records = 256;
    message_tell (&ask, at, self->at);
    message_tell (&ask, job, self->goes_on);
    message_tell (&ask, partial, self->partial);
    message_tell (&ask, dry_run, self->dry_run);
    entry.version = 1;
    entry.time_ns = fx->time += SECOND / 100;
    entry.op = &op;
    message_tell (&entry, user, self->user);
    const Dfs__OpResult *result = ns_apply_entry (fx, &entry);
    self->steps++;
    self->goes_on = result->goes_on;
    self->version = result->version;
    snprintf (self->text, sizeof self->text, "%s", result->text ? result->text : "");
    for (size_t i = 0; result->restore && i < result->restore->n_notes; i++) {
        const Dfs__RestoreNote *note = result->restore->notes[i];
        size_t len = strlen (self->notes);
        snprintf (self->notes + len, sizeof self->notes - len, "%.*s:%s ",
                  (int)note->path.len,
                  note->path.len ? (const char *)note->path.data : "",
                  dfs_error_name (note->code));
    }
    if (result->restore) {
        self->report = *result->restore;
        self->report.n_notes = 0;
    }
    return ns_code (result);
}

void finish_jobs (ns_fixture_t *fx)
{
    for (uint64_t job; (job = namespace_next_job (fx->ns, 0));)
        assert_ok (ns_code (ns_step (fx, job, 4096)));
}

int rollback_run (ns_fixture_t *fx, rollback_t *self)
{
    int code = rollback_step (fx, self);

    if (code == DFS_EAGAIN) {
        finish_jobs (fx);
        code = rollback_step (fx, self);
    }
    while (code == 0 && self->goes_on)
        code = rollback_step (fx, self);
    return code;
}

where_t by_path (const char *path)
{
    return (where_t){0, path, strlen (path)};
}

int tree_list (ns_fixture_t *fx, where_t where, uint64_t at, tree_each_f *each,
               void *arg)
{
    Dfs__List ask = DFS__LIST__INIT;
    Dfs__Listing *page;
    int rc;

    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    ns_text (&ask.path, where.path);
    message_tell (&ask, path_base, where.base);
    message_tell (&ask, at, at);
    set_field (&ask, recursive, true);
    do {
        rc = namespace_list (reader, &ask, fx->arena, &page, NULL);
        for (size_t i = 0; rc == 0 && i < page->n_entries; i++)
            rc = each (page->entries[i], arg);
        ask.has_cursor = rc == 0 && page->has_cursor;
        if (ask.has_cursor)
            ask.cursor = page->cursor;
    } while (ask.has_cursor);
    namespace_reader_destroy (&reader);
    return rc;
}

typedef struct printer {
    ns_fixture_t *fx;
    FILE *out;
    map_t *files; /* the number of each inode's first line */
    uintptr_t lines;
} printer_t;

static void print_attr (printer_t *self, const Dfs__Attr *attr)
{
    if (!map_get (self->files, attr->inode))
        map_put (self->files, attr->inode, (void *)++self->lines);
    fprintf (self->out, " #%" PRIuPTR " %d %o",
             (uintptr_t)map_get (self->files, attr->inode), (int)attr->type,
             attr->mode);
    if (attr->has_target)
        fprintf (self->out, " -> %.*s", (int)attr->target.len,
                 (const char *)attr->target.data);
    if (attr->type == DFS__FILE_TYPE__FILE_REGULAR && attr->version)
        fprintf (self->out, " %" PRIu64 " %" PRIu64 " %s", attr->size, attr->mtime_ns,
                 ns_content_of (self->fx, attr->inode, attr->version));
    fputc ('\n', self->out);
}

static int print_entry (const Dfs__ListEntry *entry, void *arg)
{
    printer_t *self = arg;

    fprintf (self->out, "%.*s", (int)entry->path.len, (const char *)entry->path.data);
    print_attr (self, entry->attr);
    return 0;
}

char *tree_text (ns_fixture_t *fx, where_t where, uint64_t at)
{
    char *text;
    size_t len;
    Dfs__Attr *attr;
    printer_t printer = {fx, open_memstream (&text, &len), map_new (0), 0};
    int rc = namespace_stat_at (fx->ns, at, &where, 0, fx->arena, &attr, NULL);

    if (rc == 0)
        print_attr (&printer, attr);
    if (rc == 0 && attr->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = tree_list (fx, where, at, print_entry, &printer);
    if (rc < 0)
        fputs (dfs_error_name (rc), printer.out);
    fclose (printer.out);
    map_destroy (&printer.files, NULL);
    arena_reset (fx->arena);
    return text;
}

int set_quota (ns_fixture_t *fx, const char *path, uint64_t bytes)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpQuotaSet ask = DFS__OP_QUOTA_SET__INIT;

    op.op_case = DFS__OP__OP_QUOTA_SET;
    op.quota_set = &ask;
    ns_text (&ask.path, path);
    set_field (&ask, bytes, bytes);
    return ns_code (ns_apply (fx, &op));
}
