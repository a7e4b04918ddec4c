/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the helpers for versions through log entries and listings. */
#include "t/unit/broker/namespace/ns_version_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "msgs/key_path.h"
#include "msgs/transport/envelope.h"
#include "msgs/version_id.h"
#include "t/unit/broker/namespace/ns_rollback.h"
#include "t/unit/broker/namespace/ns_users.h"

static char *id_of (ns_fixture_t *fx, const Dfs__ObjectVersion *version)
{
    char *id = arena_need (fx->arena, VERSION_ID_MAX + 1);

    return version ? version_id_format (version, id) : strcpy (id, VERSION_NULL);
}

static void print_entry (ns_fixture_t *fx, FILE *out, const Dfs__ListEntry *entry)
{
    const Dfs__Attr *attr = entry->attr;

    fprintf (out, "%.*s", (int)entry->path.len, (const char *)entry->path.data);
    if (attr->inode)
        fprintf (out, ":%s%s",
                 attr->type == DFS__FILE_TYPE__FILE_DIRECTORY ? "dir"
                 : attr->object && attr->object->marker
                     ? "-"
                     : ns_content_of (fx, attr->inode, attr->version),
                 !attr->object || attr->object->latest ? "*" : "");
    fputc (' ', out);
}

static void continue_after (ns_fixture_t *fx, Dfs__List *ask, const Dfs__Listing *page,
                            bool by_marker)
{
    ask->has_cursor = !by_marker;
    ask->cursor = by_marker ? (ProtobufCBinaryData){0} : page->cursor;
    if (by_marker) {
        const Dfs__ListEntry *last = page->entries[page->n_entries - 1];
        ask->objects->after = last->path;
        ns_text (&ask->objects->after_version, id_of (fx, last->attr->object));
    }
}

const char *versions_text (ns_fixture_t *fx, version_query_t query)
{
    static char text[256 * 1024];
    Dfs__ObjectQuery objects = DFS__OBJECT_QUERY__INIT;
    Dfs__List ask = DFS__LIST__INIT;
    Dfs__Listing *page;
    int rc;

    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    FILE *out = fmemopen (text, sizeof text, "w");
    *text = 0;
    namespace_reader_ask_as (reader, query.user);
    ns_text (&ask.path, query.path ? query.path : "/b");
    ns_text (&objects.prefix, query.prefix ? query.prefix : "");
    ns_text (&objects.delimiter, query.delimiter ? query.delimiter : "");
    ns_text (&objects.after, query.after ? query.after : "");
    ns_text (&objects.after_version, query.after_version ? query.after_version : "");
    objects.versions = ask.recursive = true;
    objects.exact = query.exact;
    ask.objects = &objects;
    ask.limit = query.limit;
    ask.at = query.at;
    while ((rc = namespace_list (reader, &ask, fx->arena, &page, NULL)) == 0) {
        assert_true (!query.limit || page->n_entries <= query.limit);
        for (size_t i = 0; i < page->n_entries; i++)
            print_entry (fx, out, page->entries[i]);
        if (!page->has_cursor)
            break;
        assert_true (ftell (out) < (long)sizeof text / 2);
        continue_after (fx, &ask, page, query.by_marker);
    }
    fclose (out);
    namespace_reader_destroy (&reader);
    return rc < 0 ? dfs_error_name (rc) : text;
}

Dfs__OpResult *set_versioning (ns_fixture_t *fx, const char *path,
                               Dfs__Versioning state, bool split_links)
{
    Dfs__OpBucket body = DFS__OP_BUCKET__INIT;
    Dfs__Op op = DFS__OP__INIT;

    ns_text (&body.path, path);
    set (&body, versioning, state);
    message_tell (&body, split_links, split_links);
    op.op_case = DFS__OP__OP_BUCKET;
    op.bucket = &body;
    return ns_apply (fx, &op);
}

void make_versioned (ns_fixture_t *fx, const char *path)
{
    if (!ns_stat (fx, path))
        assert_ok (ns_mkdir (fx, path));
    assert_ok (ns_code (
        set_versioning (fx, path, DFS__VERSIONING__VERSIONING_ENABLED, false)));
    finish_jobs (fx);
}

static const char *path_of (ns_fixture_t *fx, const char *key)
{
    bool folder;
    char *encoded = key_path_encode (key, &folder);
    char *path = arena_need (fx->arena, strlen (encoded) + sizeof "/b///%~");

    stpcpy (stpcpy (stpcpy (path, "/b//"), encoded), folder ? "/%~" : "");
    free (encoded);
    return path;
}

const char *put_key (ns_fixture_t *fx, const char *key, const char *tags)
{
    Dfs__OpCommit *commit = ns_commit_op (fx, "crp", path_of (fx, key), tags);

    set (commit, object, true);
    const Dfs__OpResult *result = ns_commit (fx, commit);
    assert_ok (ns_code (result));
    return id_of (fx, result->object);
}

const char *delete_key (ns_fixture_t *fx, const char *key)
{
    Dfs__OpUnlink body = DFS__OP_UNLINK__INIT;
    Dfs__Op op = DFS__OP__INIT;

    ns_text (&body.path, path_of (fx, key));
    set (&body, object, true);
    op.op_case = DFS__OP__OP_UNLINK;
    op.unlink = &body;
    const Dfs__OpResult *result = ns_apply (fx, &op);
    assert_ok (ns_code (result));
    return id_of (fx, result->object);
}

int delete_version (ns_fixture_t *fx, uint32_t user, const char *path, const char *id)
{
    Dfs__OpVersionDelete body = DFS__OP_VERSION_DELETE__INIT;
    Dfs__Op op = DFS__OP__INIT;

    ns_text (&body.path, path);
    ns_text (&body.version_id, id);
    op.op_case = DFS__OP__OP_VERSION_DELETE;
    op.version_delete = &body;
    return apply_as (fx, user, &op);
}

int stat_version (ns_fixture_t *fx, uint32_t user, const char *path, const char *id,
                  Dfs__Attr **attr)
{
    const where_t where = by_path (path);
    ProtobufCBinaryData text;

    ns_text (&text, id);
    namespace_ask_as (fx->ns, user);
    const int rc =
        namespace_stat_version (fx->ns, &where, &text, 0, fx->arena, attr, NULL);
    namespace_ask_as (fx->ns, 0);
    return rc;
}
