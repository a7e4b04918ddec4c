/* SPDX-License-Identifier: MPL-2.0 */
/* An event rises through the ancestors of its key, up to the first private directory.
 * It uses an arena of its own, because a watch must not consume the entry's budget. */
#include "broker/namespace/versions/version_event.h"

#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/events/event_watch.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/object_headers.h"
#include "msgs/transport/envelope.h"

enum { HEADERS_MAX = 16384, ETAG_FIELD_MAX = 64 };

/* Sets *OUT to the attribute NAME of REC up to the first of the bytes in ENDS, unless
 * that exceeds MAX bytes. */
static void copy_xattr (arena_t *arena, const Dfs__RecInode *rec, const char *name,
                        const char *ends, size_t max, char **out)
{
    for (size_t i = 0; i < rec->n_xattrs; i++) {
        const Dfs__RecXattr *xattr = rec->xattrs[i];

        if (xattr->name.len != strlen (name) || xattr->value.len == 0 ||
            memcmp (xattr->name.data, name, xattr->name.len) != 0)
            continue;
        char *text = arena_dup (arena, xattr->value.data, xattr->value.len);
        text[strcspn (text, ends)] = 0;
        if (strlen (text) <= max)
            *out = text;
    }
}

static Dfs__ObjectEvent *describe (const op_t *op, arena_t *arena,
                                   const tracked_t *bucket, enum object_event_kind kind,
                                   uint64_t id, const Dfs__RecInode *rec)
{
    const bool created = rec && kind < OBJECT_DELETED;
    const Dfs__User *user = catalog_user (
        &op->ns->catalog, created && rec->draft ? rec->by : principal_author (op));
    Dfs__ObjectEvent *event = message_new (arena, object_event);

    event->kind = kind;
    event->time_ns = op->time;
    if (user)
        event->user = user->access ? user->access : user->name;
    if (rec && bucket_is_versioned (bucket))
        event->version_id = version_id_format (version_describe (arena, rec),
                                               arena_need (arena, VERSION_ID_MAX + 1));
    if (!created)
        return event;
    set_field (event, size, rec->size);
    set_field (event, version, rec->version);
    message_tell (event, serial, object_headers_serial (id, rec));
    copy_xattr (arena, rec, "user.s3", "", HEADERS_MAX, &event->headers);
    if (rec->key_id)
        set_field (event, withheld, true);
    else
        copy_xattr (arena, rec, "content.s3", "&", ETAG_FIELD_MAX, &event->content);
    return event;
}

/* Without labels, the name of an inode may be out of reach. That leaves a gap. */
static int add_to_watch (op_t *op, arena_t *arena, const version_change_t *change,
                         const watched_event_t *where, Dfs__ObjectEvent event,
                         dfs_error_t *err)
{
    const char *recent =
        change->at.name_len ? "" : event_watch_path (op->ns, where->top, where->inode);
    const where_t hint = {0, recent, strlen (recent)};
    version_key_t key = {.bucket.dir = where->top, .path = ""};
    dfs_error_t why;
    const int rc = version_key_below (op->view, arena, &change->at,
                                      *recent ? &hint : change->hint, &key, &why);

    if (op->view->broken)
        return fail_from (err, rc, &why);
    if (rc < 0)
        event.kind = OBJECT_GAP;
    if (event.kind == OBJECT_GAP || (event.key = version_key_text (arena, &key)))
        event_watch_add (op->ns, where, key.path, &event);
    return 0;
}

static int distribute (op_t *op, arena_t *arena, const version_change_t *change,
                       watched_event_t *where, Dfs__ObjectEvent *event, bool copied,
                       dfs_error_t *err)
{
    const tracked_t *bucket = &change->key.bucket;
    const size_t mark = arena_mark (arena);
    bool hidden = false, queued = false, mirrored = copied;
    int rc = 0;

    for (where->top = where->dir; rc >= 0 && where->top;) {
        Dfs__RecAcl *acl;

        queued |= !hidden && where->top == bucket->dir && bucket_notifies (bucket);
        if (!hidden && event_watch_has (op->ns, where->top))
            rc = add_to_watch (op, arena, change, where, *event, err);
        if (rc >= 0 && (rc = acl_get (op->view, arena, where->top, &acl, err)) > 0) {
            hidden |= acl->closed;
            mirrored |= acl->home != NULL; /* the primary reports the change */
        }
        if (where->top == ROOT_INODE)
            break;
        if (rc >= 0)
            rc = inode_to_parent (op->view, arena, INODE_READ, &where->top, err);
        arena_rewind (arena, mark);
    }
    if (rc < 0 || !queued || mirrored ||
        !(event->key = version_key_text (arena, &change->key)))
        return rc < 0 ? rc : 0;
    set_field (event, bucket, bucket->dir);
    event->bucket_path = bucket->rec->path;
    return event_queue_append (op, arena, bucket->rec->settings->notifications, event,
                               err);
}

int version_event (op_t *op, const version_change_t *change,
                   enum object_event_kind kind, uint64_t id, const Dfs__RecInode *rec,
                   dfs_error_t *err)
{
    const tracked_t *bucket = &change->key.bucket;
    const bool named = change->at.name_len > 0;

    if ((!bucket_notifies (bucket) && !op->ns->watches) ||
        (!named && (!rec || rec->orphan)))
        return 0;
    arena_t *arena = arena_new (BUCKET_ARENA);
    watched_event_t where = {.dir = named ? change->at.parent : rec->parent,
                             .inode = id};
    const int rc = distribute (op, arena, change, &where,
                               describe (op, arena, bucket, kind, id, rec),
                               op->copies && !(rec && rec->draft), err);

    arena_destroy (&arena);
    return rc;
}

int version_event_draft (op_t *op, uint64_t id, const Dfs__RecInode *rec,
                         dfs_error_t *err)
{
    version_change_t change = {.at.inode = id};
    arena_t *arena = arena_new (BUCKET_ARENA);
    int rc = bucket_read (op->view, arena, rec->bucket, &change.key.bucket, err);

    if (rc > 0 && bucket_notifies (&change.key.bucket))
        rc = version_key_below (op->view, arena, &change.at, NULL, &change.key, err);
    if (rc >= 0)
        rc = version_event (op, &change, OBJECT_PUT, id, rec, err);
    arena_destroy (&arena);
    return rc;
}

int version_event_tree (op_t *op, const place_t *at, uint64_t dir, dfs_error_t *err)
{
    const int rc = op->ns->watches ? dentry_none (op->view, dir, err) : 1;

    return rc != 0 ? (rc < 0 ? rc : 0)
                   : version_event (op, &(version_change_t){.at = *at}, OBJECT_GAP, 0,
                                    NULL, err);
}
