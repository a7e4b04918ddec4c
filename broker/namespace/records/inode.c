/* SPDX-License-Identifier: MPL-2.0 */
#include <stdlib.h>
#include <sys/stat.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/heir_table.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/policies_below.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/expiry_table.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/last_name.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/records/recent_versions.h"
#include "broker/namespace/records/recount.h"
#include "broker/namespace/records/setid.h"
#include "broker/namespace/records/usage.h"
#include "broker/namespace/records/xattrs.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"
#include "msgs/unpack.h"

static int unpack (view_t *view, arena_t *arena, uint64_t id, const void *value,
                   size_t len, Dfs__RecInode **out, dfs_error_t *err)
{
    *out = unpack_record (&dfs__rec_inode__descriptor, arena, value, len);
    if (!*out)
        return broken (view, err, DFS_EDAMAGED, "cannot decode an inode", id);
    return 1;
}

int inode_read (view_t *view, arena_t *arena, uint64_t id, Dfs__RecInode **out,
                dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_id (key, id);
    const void *value;
    size_t len;
    int rc = table_fetch (view, T_INODE, key, n, &value, &len, err);
    if (rc > 0)
        rc = unpack (view, arena, id, value, len, out, err);
    if (rc < 0 || view->at == 0 || (rc > 0 && (*out)->since <= view->at))
        return rc;
    rc = past_find (view, T_PAST_INODE, key, n, view->at, &value, &len, err);
    if (rc > 0)
        rc = unpack (view, arena, id, value, len, out, err);
    if (rc > 0 && (*out)->since > view->at)
        return 0;
    return rc;
}

int inode_must (view_t *view, arena_t *arena, uint64_t id, Dfs__RecInode **out,
                dfs_error_t *err)
{
    int rc = inode_read (view, arena, id, out, err);
    if (rc == 0)
        return view->at ? history_refuse_pruned (view, 0, err)
                        : broken (view, err, DFS_EDAMAGED, "an inode is missing", id);
    return rc < 0 ? rc : 0;
}

int inode_latest (view_t *view, arena_t *arena, uint64_t id, Dfs__RecInode **out,
                  uint64_t *end, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_id (key, id);
    const void *value;
    size_t len;
    int rc = table_fetch (view, T_INODE, key, n, &value, &len, err);

    *end = 0;
    if (rc == 0)
        rc = past_last (view, T_PAST_INODE, key, n, UINT64_MAX, &value, &len, end, err);
    const int kept = !rc || *end ? heir_table_record (view, arena, id, out, err) : 0;
    if (kept < 0 || (kept > 0 && (*out)->since > *end)) {
        *end = kept < 0 ? 0 : (*out)->since;
        return kept;
    }
    return rc <= 0 ? rc : unpack (view, arena, id, value, len, out, err);
}

int inode_version (view_t *view, arena_t *arena, uint64_t id, uint64_t version,
                   Dfs__RecInode **out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_id (key, id);
    const void *value;
    size_t len;
    int rc = table_fetch (view, T_INODE, key, n, &value, &len, err);
    if (rc > 0)
        rc = unpack (view, arena, id, value, len, out, err);
    if (rc < 0 || (rc > 0 && inode_layout (*out) == version))
        return rc;
    rc = past_find (view, T_PAST_INODE, key, n, version, &value, &len, err);
    if (rc > 0)
        rc = unpack (view, arena, id, value, len, out, err);
    if (rc > 0 && inode_layout (*out) != version)
        return 0;
    return rc;
}

uint64_t inode_layout (const Dfs__RecInode *rec)
{
    return rec->layout > rec->version ? rec->layout : rec->version;
}

/* Generations never decrease along the history of an inode, so a binary search over log
 * indexes finds the last record, however many versions there are. */
int inode_generation_end (view_t *view, arena_t *arena, uint64_t id,
                          uint64_t generation, uint64_t applied, uint64_t *end,
                          dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_id (key, id);

    *end = 0;
    for (uint64_t low = 0, high = applied; low < high;) {
        uint64_t middle = low + (high - low) / 2;
        Dfs__RecInode *rec;
        const void *value;
        size_t len;
        arena_reset (arena);
        int rc = past_find (view, T_PAST_INODE, key, n, middle, &value, &len, err);
        if (rc > 0)
            rc = unpack (view, arena, id, value, len, &rec, err);
        if (rc > 0 && rec->generation <= generation) {
            rc = past_end (view, T_PAST_INODE, key, n, middle, end, err);
            low = *end;
        } else
            high = middle;
        if (rc < 0)
            return rc;
    }
    return *end != 0;
}

int inode_to_parent (view_t *view, arena_t *arena, enum inode_record how, uint64_t *id,
                     dfs_error_t *err)
{
    const size_t mark = arena_mark (arena);
    Dfs__RecInode *rec = NULL;
    uint64_t end;
    const int rc = how == INODE_LATEST
                       ? inode_latest (view, arena, *id, &rec, &end, err)
                   : how == INODE_MUST ? inode_must (view, arena, *id, &rec, err)
                                       : inode_read (view, arena, *id, &rec, err);

    *id = rc > 0 || (rc == 0 && how == INODE_MUST) ? rec->parent : 0;
    arena_rewind (arena, mark);
    return rc < 0 ? rc : 0;
}

void inode_part_owner (const op_t *op, Dfs__RecInode *rec)
{
    if (rec->has_user || namespace_level (op->ns) < FEATURE_POSIX_ATTRIBUTES)
        return;
    set_field (rec, user, rec->uid);
    rec->has_uid = 0;
    rec->uid = 0;
}

uint32_t inode_owner (const Dfs__RecInode *rec)
{
    return rec->has_user ? rec->user : rec->uid;
}

/* Returns the group that REC has without a stored GID, or UINT32_MAX. */
static uint32_t implied_gid (const Dfs__User *owner, const Dfs__RecInode *rec)
{
    if (rec->has_owner_gid)
        return rec->owner_gid;
    return owner && owner->has_first_gid ? owner->first_gid : principal_gid (owner);
}

void inode_set_owner (const op_t *op, Dfs__RecInode *rec, uint32_t user)
{
    const catalog_t *catalog = &op->ns->catalog;
    const uint32_t gid = implied_gid (catalog_user (catalog, inode_owner (rec)), rec);

    if (!rec->has_gid && gid != implied_gid (catalog_user (catalog, user), rec) &&
        namespace_level (op->ns) >= FEATURE_STORED_GROUP)
        set_field (rec, owner_gid, gid);
    set_field (rec, user, user);
}

inode_ids_t inode_ids (const catalog_t *catalog, const Dfs__RecInode *rec)
{
    const Dfs__User *owner = catalog_user (catalog, inode_owner (rec));
    inode_ids_t ids = {rec->has_user && rec->has_uid ? rec->uid : UINT32_MAX,
                       rec->has_gid ? rec->gid : UINT32_MAX, false};
    /* Any writer may have chosen the set-ID bits or the device of a file without IDs.
     */
    const bool lends_privileges =
        rec->has_rdev ||
        (rec->type == DFS__FILE_TYPE__FILE_REGULAR && rec->mode & (S_ISUID | S_ISGID));

    if (ids.gid == UINT32_MAX && !lends_privileges)
        ids.gid = implied_gid (owner, rec);
    if (!owner || owner->removed || owner->uid == 0)
        return ids;
    if (ids.uid == UINT32_MAX && !lends_privileges)
        ids.uid = owner->uid;
    ids.mapped = ids.uid == owner->uid;
    return ids;
}

bool inode_is_implicit (const Dfs__RecInode *rec)
{
    return rec->type == DFS__FILE_TYPE__FILE_DIRECTORY && rec->mode & DIR_IMPLICIT &&
           !rec->setuid;
}

uint64_t inode_written (const Dfs__RecInode *rec)
{
    if (rec->has_written_ns)
        return rec->written_ns;
    return rec->type == DFS__FILE_TYPE__FILE_DIRECTORY && rec->has_born_ns
               ? rec->born_ns
               : rec->ctime_ns;
}

/* The write time is stored only if no other field has it, so most records do not grow.
 */
void inode_stamp (const op_t *op, Dfs__RecInode *rec, bool written)
{
    const bool moves = written && rec->type != DFS__FILE_TYPE__FILE_DIRECTORY;
    const uint64_t time = moves ? op->time : inode_written (rec);

    rec->ctime_ns = op->time;
    rec->has_written_ns = false;
    if (inode_written (rec) != time && namespace_level (op->ns) >= FEATURE_WRITTEN_TIME)
        set_field (rec, written_ns, time);
}

void inode_clear_version (Dfs__RecInode *rec)
{
    rec->has_number = rec->has_alias = rec->has_draft = false;
    rec->number = rec->draft = rec->alias.len = 0;
    rec->lock = NULL;
}

void inode_init (op_t *op, Dfs__RecInode *rec, Dfs__FileType type, uint32_t mode,
                 uint32_t policy, uint64_t *id)
{
    dfs__rec_inode__init (rec);
    *id = op->ns->counters[C_NEXT_INODE]++;
    rec->type = type;
    rec->mode = mode & 07777;
    if (op->user)
        set_field (rec, uid, principal_creator (op));
    inode_part_owner (op, rec);
    const Dfs__User *owner = catalog_user (&op->ns->catalog, inode_owner (rec));
    if (principal_gid (owner) != implied_gid (owner, rec))
        set_field (rec, owner_gid, principal_gid (owner));
    rec->nlink = 1;
    rec->mtime_ns = op->time;
    rec->ctime_ns = op->time;
    set_field (rec, born_ns, op->time);
    rec->version = op->index;
    rec->since = op->index;
    set_field (rec, policy, policy);
    if (type == DFS__FILE_TYPE__FILE_DIRECTORY)
        set_field (rec, subdirs, 0);
}

/* Totals of what is current. */
static void count (op_t *op, const Dfs__RecInode *rec, uint64_t by)
{
    uint64_t *counters = op->ns->counters;
    switch (rec->type) {
    case DFS__FILE_TYPE__FILE_DIRECTORY:
        counters[C_DIRECTORIES] += by;
        break;
    case DFS__FILE_TYPE__FILE_SYMLINK:
        counters[C_SYMLINKS] += by;
        break;
    default:
        counters[C_FILES] += by;
        counters[C_BYTES_LOGICAL] += by * rec->size;
    }
}

static void sign (const op_t *op, Dfs__RecInode *rec)
{
    rec->has_by = op->user != 0;
    rec->by = principal_author (op);
    message_tell (rec, via, op->caller ? op->user : 0);
}

int inode_add (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const sums_t more = sums_of (rec);
    count (op, rec, 1);
    recent_versions_note (op, rec);
    sign (op, rec);
    setid_restrict (op, rec);
    if (xattrs_settle (op, rec, err) < 0)
        return DFS_ENOMEM;
    const bool newest =
        id + 1 == op->ns->counters[C_NEXT_INODE]; /* or it is restored */
    int rc = table_write (op, T_INODE, key, key_id (key, id), &rec->base,
                          newest ? PUT_LAST : PUT_NEW, err);
    if (rc == 0)
        rc = usage_change (op, NULL, rec, err);
    if (rc == 0)
        rc = object_lock_index (op, id, NULL, rec, err);
    expiry_note_inode (op, id, rec);
    if (rc == 0 && rec->has_recount_from)
        rc = recount_start (op, id, err);
    return rc < 0 || id == ROOT_INODE ? rc
                                      : dirstat_change (op, rec->parent, &more, err);
}

/* Of the content of OLD, what NEXT (NULL: nothing) does not have. */
static uint64_t only_in (const op_t *op, const Dfs__RecInode *old,
                         const Dfs__RecInode *next)
{
    if (!old->root || (next && next->root == old->root))
        return 0;
    if (!next || !op->shares)
        return old->size;
    return old->size > next->size ? old->size - next->size : 0;
}

/* Copies the current record, *OUT, to the past and takes it out of the totals. NEXT
 * comes in its place, or nothing. The past gets LAST instead, unless it is NULL. */
static int retire (op_t *op, uint64_t id, const Dfs__RecInode *next,
                   const Dfs__RecInode *last, Dfs__RecInode **out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_id (key, id);
    const void *value;
    size_t len;
    int rc = table_fetch (op->view, T_INODE, key, n, &value, &len, err);
    if (rc == 0)
        return broken (op->view, err, DFS_EDAMAGED, "an inode is missing", id);
    Dfs__RecInode *old;
    if (rc > 0)
        rc = unpack (op->view, op->scratch, id, value, len, &old, err);
    if (rc < 0)
        return rc;
    *out = old;
    recent_versions_note (op, old);
    count (op, old, -1ULL);
    uint8_t *packed = last ? memory_alloc (dfs__rec_inode__get_packed_size (last)) : NULL;
    if (packed)
        len = dfs__rec_inode__pack (last, packed);
    rc = past_put (op, T_PAST_INODE, key, n, packed ? packed : value, len, old->policy,
                   old->policy, only_in (op, old, next), err);
    free (packed);
    return rc;
}

/* Overwrites the record OLD with REC. OLD may be NULL if it has no lock. */
static int overwrite (op_t *op, uint64_t id, const Dfs__RecInode *old,
                      Dfs__RecInode *rec, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const int rc = object_lock_index (op, id, old, rec, err);

    inode_touch (op, id);
    recent_versions_note (op, rec);
    inode_part_owner (op, rec);
    expiry_note_inode (op, id, rec);
    return rc < 0 ? rc
                  : table_write (op, T_INODE, key, key_id (key, id), &rec->base,
                                 PUT_ANY, err);
}

int inode_replace (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err)
{
    inode_stamp (op, rec, rec->version == op->index);
    sign (op, rec);
    return inode_supersede (op, id, rec, err);
}

int inode_supersede (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err)
{
    Dfs__RecInode *old;
    int rc = retire (op, id, rec, NULL, &old, err);
    if (rc < 0)
        return rc;
    const sums_t less = sums_of (old);
    sums_t by = sums_of (rec);
    sums_subtract (&by, &less);
    rc = dirstat_change (op, old->parent, &by, err);
    if (rc == 0)
        rc = usage_change (op, old, rec, err);
    if (rc == 0)
        rc = policies_below_replace (op, id, old, rec, err);
    if (rc == 0 && rec->has_recount_from && !old->has_recount_from)
        rc = recount_start (op, id, err);
    if (rc < 0)
        return rc;
    rec->since = op->index;
    count (op, rec, 1);
    setid_restrict (op, rec);
    if (xattrs_settle (op, rec, err) < 0)
        return DFS_ENOMEM;
    return overwrite (op, id, old, rec, err);
}

void inode_touch (op_t *op, uint64_t id)
{
    namespace_touched_t *touched = &op->ns->touched;
    if (op->untold || (touched->n && touched->inodes[touched->n - 1] == id))
        return;
    if (touched->n == TOUCHED_MAX)
        touched->all = true;
    else
        touched->inodes[touched->n++] = id;
}

int inode_amend (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err)
{
    Dfs__RecInode *old = NULL;
    const int rc =
        rec->type == DFS__FILE_TYPE__FILE_REGULAR && table_size (op->view, T_BUCKET) > 0
            ? inode_must (op->view, op->scratch, id, &old, err)
            : 0;

    if (rc == 0 && old) /* REC may have another key, or none */
        recent_versions_note (op, old);
    return rc < 0 ? rc : overwrite (op, id, old, rec, err);
}

/* The session has ID open. */
static bool is_kept (const op_t *op, uint64_t id)
{
    for (size_t i = 0; i < op->n_keep; i++)
        if (op->keep[i] == id)
            return true;
    return false;
}

static int remove_as (op_t *op, uint64_t id, const Dfs__RecInode *last, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    inode_touch (op, id);
    Dfs__RecInode *old;
    sums_t less = {{0}};
    int rc = retire (op, id, NULL, last, &old, err);
    if (rc == 0)
        rc = table_del (op, T_INODE, key, key_id (key, id), err);
    if (rc == 0)
        rc = usage_change (op, old, NULL, err);
    if (rc == 0)
        rc = object_lock_index (op, id, old, NULL, err);
    if (rc == 0 && table_size (op->view, T_EXPIRY) > 0)
        rc = expiry_set (op, id, EXPIRY_NEVER, err);
    if (rc < 0)
        return rc;
    if (old->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return dirstat_remove (op, id, old->hidden ? 0 : old->parent, err);
    const sums_t its = sums_of (old);
    sums_subtract (&less, &its);
    return op->detached ? 0 : dirstat_change (op, old->parent, &less, err);
}

int inode_remove (op_t *op, uint64_t id, dfs_error_t *err)
{
    return remove_as (op, id, NULL, err);
}

int inode_unlink (op_t *op, const place_t *at, dfs_error_t *err)
{
    const uint64_t id = at->inode, dir = at->parent;
    Dfs__RecInode *rec;
    int rc = inode_must (op->view, op->scratch, id, &rec, err);
    if (rc < 0)
        return rc;
    op->ns->view.ways_epoch += rec->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    if (rec->nlink > 1) {
        rc = hardlinks_remove (op, id, rec, dir, err);
        if (rc < 0)
            return rc;
        rec->nlink--;
        if (namespace_level (op->ns) >= FEATURE_HISTORY_DETAILS)
            set_field (rec, linked, true);
        inode_stamp (op, rec, false);
        return inode_amend (op, id, rec, err);
    }
    if ((rc = last_name_note_deletion (op, at, rec, err)) < 0)
        return rc;
    if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return inode_remove (op, id, err);
    rec->has_last_name = namespace_level (op->ns) >= FEATURE_HISTORY_HEIRS;
    rec->last_name = (ProtobufCBinaryData){at->name_len, (uint8_t *)(uintptr_t)at->name};
    return is_kept (op, id) ? open_files_orphan (op, id, rec, err)
                            : remove_as (op, id, rec->has_last_name ? rec : NULL, err);
}
