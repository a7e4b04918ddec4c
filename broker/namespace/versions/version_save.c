/* SPDX-License-Identifier: MPL-2.0 */
/* Carries out the change that version_plan has decided. */
#include "broker/namespace/versions/version_save.h"

#include <string.h>

#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/versions/version_event.h"
#include "broker/namespace/versions/version_tree.h"
#include "common/units.h"
#include "msgs/transport/envelope.h"

/* How far the cluster's counter of version numbers may run ahead of the log time. An
 * import can raise the numbers of its own key further. If the counter followed, other
 * buckets would get numbers that no mirror accepts. */
#define COUNTER_LEAD_NS (366 * 24 * 3600 * SEC)

static uint64_t written_time (const op_t *op, const version_change_t *change)
{
    return change->imported ? change->imported->written_ns : op->time;
}

void version_end_draft (op_t *op, const tracked_t *bucket, Dfs__RecInode *rec)
{
    if (!rec->draft)
        return;
    message_tell (rec, draft, 0);
    object_lock_start (op, bucket->rec, NULL, false, rec);
}

int version_finish_draft (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err)
{
    arena_t *arena = arena_new (BUCKET_ARENA); /* one entry can finish many drafts */
    tracked_t bucket;
    int rc = version_event_draft (op, id, rec, err);

    if (rc == 0 && (rc = bucket_read (op->view, arena, rec->bucket, &bucket, err)) > 0)
        version_end_draft (op, &bucket, rec);
    arena_destroy (&arena);
    if (rc == 0)
        return broken (op->view, err, DFS_EDAMAGED, "the bucket of a draft is missing",
                       id);
    return rc < 0 ? rc : inode_amend (op, id, rec, err);
}

/* Returns true if the outgoing version is a draft that CHANGE does not continue. */
static bool ends_draft (const op_t *op, const version_change_t *change)
{
    const uint64_t owner = change->current.inode ? change->current.rec->draft : 0;

    return owner && !change->older &&
           (change->saves || !change->draft || owner != op->session);
}

static enum object_event_kind kind_of (const version_change_t *change)
{
    const uint32_t kind = change->event;

    return kind == OBJECT_POSTED || kind == OBJECT_COPIED || kind == OBJECT_COMPLETED
               ? kind
               : OBJECT_PUT;
}

int version_save (op_t *op, version_change_t *change, dfs_error_t *err)
{
    const version_t *current = &change->current;
    Dfs__RecInode copy;
    uint64_t id;
    int rc = 0;

    if (current->inode && current->rec->draft && !change->older &&
        !(change->draft && current->rec->draft == op->session))
        rc = open_files_end_draft (op, current->rec->draft, current->inode, err);
    if (rc == 0 && ends_draft (op, change))
        rc = version_event (op, change, OBJECT_PUT, current->inode, current->rec, err);
    if (rc == 0 && change->replaced.inode)
        rc = version_tree_remove (op, &change->replaced, err);
    if (rc == 0 && change->saves)
        rc = version_tree_copy (op, current->rec, &copy, &id, err);
    if (rc < 0 || !change->saves)
        return rc;
    version_end_draft (op, &change->key.bucket, &copy);
    set_field (&copy, noncurrent_ns, written_time (op, change));
    return version_tree_add (op, &change->key, &change->dir, id, &copy, err);
}

/* Gives REC the number and alias of the new version. */
static void identify (op_t *op, const version_change_t *change, Dfs__RecInode *rec)
{
    static uint8_t null[] = VERSION_NULL;
    const Dfs__VersionImport *imported = change->imported;
    uint64_t *last = &op->ns->counters[C_VERSION_NUMBER];

    set_field (rec, number, change->number);
    if (imported) {
        rec->has_alias = imported->has_alias;
        rec->alias = imported->alias;
        set_field (rec, written_ns, imported->written_ns);
        return;
    }
    if (version_change_is_null (change))
        set_field (rec, alias, ((ProtobufCBinaryData){sizeof null - 1, null}));
    /* The counter itself is far ahead after log time has gone back. */
    if ((change->number > *last && change->number <= op->time + COUNTER_LEAD_NS) ||
        (change->number == *last + 1 && namespace_clock (op->ns).measured))
        *last = change->number;
}

/* Stores REC as the new version, although it does not become the current file. */
static int add_hidden (op_t *op, version_change_t *change, uint64_t id,
                       Dfs__RecInode *rec, dfs_error_t *err)
{
    version_t next = {0};
    int rc = change->older ? version_newer (op->view, op->scratch, change->dir,
                                            change->number, &next, err)
                           : 0;

    if (rc < 0)
        return rc;
    if (change->older)
        set_field (rec, noncurrent_ns,
                   inode_written (next.inode ? next.rec : change->current.rec));
    rc = version_tree_add (op, &change->key, &change->dir, id, rec, err);
    op->result->object = version_describe (op->scratch, rec);
    return rc < 0 ? rc
                  : version_event (op, change,
                                   rec->marker ? OBJECT_MARKED : kind_of (change), id,
                                   rec, err);
}

int version_add_marker (op_t *op, version_change_t *change, dfs_error_t *err)
{
    Dfs__RecInode rec, *bucket;
    uint64_t id;

    if (!change->versioned)
        return change->at.inode && change->at.type == DFS__FILE_TYPE__FILE_REGULAR
                   ? version_event (op, change, OBJECT_DELETED, 0, NULL, err)
                   : 0;
    const int rc =
        inode_must (op->view, op->scratch, change->key.bucket.dir, &bucket, err);
    if (rc < 0)
        return rc;
    inode_init (op, &rec, DFS__FILE_TYPE__FILE_REGULAR, 0, bucket->policy, &id);
    set_field (&rec, marker, true);
    identify (op, change, &rec);
    return add_hidden (op, change, id, &rec, err);
}

int version_add_older (op_t *op, version_change_t *change, uint64_t id,
                       Dfs__RecInode *rec, dfs_error_t *err)
{
    identify (op, change, rec);
    object_lock_start (op, change->key.bucket.rec, change->lock, true, rec);
    return add_hidden (op, change, id, rec, err);
}

int version_stamp (op_t *op, const version_change_t *change, const place_t *at,
                   uint64_t id, Dfs__RecInode *rec, dfs_error_t *err)
{
    version_change_t copy = *change;
    int rc = 0;

    inode_clear_version (rec);
    if (at->name_len || !change->key.bucket.dir)
        bucket_label (&change->key.bucket, at, rec);
    if (change->imported)
        set_field (rec, written_ns, change->imported->written_ns);
    if (rec->type != DFS__FILE_TYPE__FILE_REGULAR)
        return version_add_marker (op, &copy, err);
    if (change->versioned)
        identify (op, change, rec);
    else if (!change->draft || !bucket_notifies (&change->key.bucket))
        return version_event (op, change, kind_of (change), id, rec, err);
    set_field (rec, bucket, change->key.bucket.dir);
    if (change->draft) {
        set_field (rec, draft, op->session);
        rc = open_files_hold (op, op->session, id, err);
    } else {
        object_lock_start (op, change->key.bucket.rec, change->lock,
                           change->imported != NULL, rec);
        rc = version_event (op, change, kind_of (change), id, rec, err);
    }
    op->result->object = version_describe (op->scratch, rec);
    if (rc == 0 && change->replaced.inode && !change->saves)
        rc = version_tree_prune (op, change->dir, err);
    return rc;
}

int version_remove_hidden (op_t *op, const version_t *version, dfs_error_t *err)
{
    const int rc = version_tree_remove (op, version, err);

    return rc < 0 ? rc : version_tree_prune (op, version->rec->parent, err);
}
