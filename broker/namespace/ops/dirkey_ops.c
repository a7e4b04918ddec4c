/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpDirKey, which creates, replaces and destroys directory keys. The
 * operation runs on the storage thread, and never sees a key in plaintext. Only
 * shredding removes a generation, so no other step can make the history unreadable. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/ops/dirkey_access.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/key_roots.h"
#include "msgs/crypto/keywrap.h"
#include "msgs/features.h"

static bool is_managed (const Dfs__DirKey *key)
{
    return key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED;
}

/* Checks the shape of KEY, whose first generation has the number FIRST. */
static int check_key (const Dfs__DirKey *key, size_t first, size_t most,
                      dfs_error_t *err)
{
    bool valid =
        key && key->id && key->n_generations > 0 && key->n_generations <= most &&
        (is_managed (key) || key->kind == DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END);

    for (size_t i = 0; valid && i < key->n_generations; i++) {
        const Dfs__KeyGeneration *generation = key->generations[i];
        const bool chained = !is_managed (key) && first + i > 1;
        valid = generation->fingerprint.len == FINGERPRINT_LEN &&
                generation->previous.len == (chained ? WRAPPED_LEN : 0) &&
                !generation->master == !is_managed (key) &&
                !generation->recovery == !is_managed (key);
    }
    return valid ? 0 : fail_reason (err, DFS_EINVAL, REASON_DIRKEY_MALFORMED);
}

/* A rotation would miss a new generation that is wrapped with the earlier master key.
 */
static int check_master (op_t *op, const Dfs__DirKey *key, dfs_error_t *err)
{
    const uint64_t master = namespace_cluster_keys (op->ns)->master;

    if (master && is_managed (key) &&
        key->generations[0]->master->wrapping_key != master)
        return fail_reason (err, DFS_EAGAIN, REASON_MASTER_KEY_ROTATED);
    return 0;
}

/* --- setting the key of a directory --- */

/* Checks that the directory at AT, which may not exist yet, can get the key ID. */
static int check_new_root (op_t *op, const place_t *at, uint64_t id, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    uint64_t current, outer;
    int rc = dirkey_of_place (op->view, op->scratch, at, &current, err);

    if (rc < 0 || !at->inode)
        return rc < 0
                   ? rc
                   : dirkey_check_entry (op->view, op->scratch, id, true, current, err);
    if (at->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return refuse (err, DFS_EEXIST);
    rc = inode_must (op->view, op->scratch, at->inode, &rec, err);
    if (rc == 0)
        rc = dirkey_of_inode (op->view, op->scratch, rec->parent, &outer, err);
    if (rc == 0 && current && (current != outer || at->inode == ROOT_INODE))
        return fail_reason (err, DFS_EEXIST, REASON_DIRKEY_PRESENT);
    if (rc == 0 && (rc = dentry_none (op->view, at->inode, err)) == 0)
        return fail_reason (err, DFS_ENOTEMPTY, REASON_DIRKEY_NOT_EMPTY);
    return rc < 0 ? rc
                  : dirkey_check_entry (op->view, op->scratch, id, true, outer, err);
}

static int make_directory (op_t *op, const Dfs__OpDirKey *request, dfs_error_t *err)
{
    Dfs__OpMkdir mkdir = DFS__OP_MKDIR__INIT;

    mkdir.path = request->path;
    mkdir.path_base = request->path_base;
    mkdir.parents = request->parents;
    mkdir.has_mode = request->has_mode;
    mkdir.mode = request->mode;
    return op_mkdir (op, &mkdir, err);
}

/* Gives the key ID to the directory of REQUEST, and creates the directory if necessary.
 * NEW_KEY is the record to store for a new key, or NULL. */
static int set_key (op_t *op, const Dfs__OpDirKey *request, uint64_t id,
                    const Dfs__DirKey *new_key, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    place_t at;
    int rc = walk (op->view, op->scratch, WHERE (request),
                   request->parents ? WALK_PARENTS : 0, &at, err);

    if (rc == 0)
        rc = check_new_root (op, &at, id, err);
    if (rc == 0)
        rc = access_transfer_op (op, TRANSFER_REMOVE, &at, 0, err);
    if (rc == 0)
        rc = bucket_check_key_root (op, &at, err);
    if (rc == 0 && !at.inode)
        rc = make_directory (op, request, err);
    const uint64_t dir = rc == 0 && at.inode ? at.inode : op->result->inode;
    if (rc == 0)
        rc = inode_must (op->view, op->scratch, dir, &rec, err);
    if (rc == 0)
        rc = new_key ? dirkey_add (op, new_key, dir, err)
                     : key_roots_add (op, op->scratch, id, dir, rec->parent, err);
    if (rc == 0)
        rc = dirkey_add_policy (op, id, rec->policy, err);
    if (rc < 0)
        return rc;
    set_field (rec, key_id, id);
    answer (op, dir, rec);
    return at.inode ? inode_replace (op, dir, rec, err)
                    : inode_amend (op, dir, rec, err);
}

static int create_key (op_t *op, const Dfs__OpDirKey *request, dfs_error_t *err)
{
    Dfs__DirKey *other;
    int rc = check_key (request->key, 1, 1, err);

    if (rc == 0)
        rc = check_master (op, request->key, err);
    if (rc == 0 &&
        (rc = dirkey_read (op->view, op->scratch, request->key->id, &other, err)) > 0)
        return fail_reason (err, DFS_EEXIST, REASON_DIRKEY_ID_TAKEN);
    if (rc < 0)
        return rc;
    Dfs__DirKey key = *request->key;
    if (!is_managed (&key) || namespace_level (op->ns) < FEATURE_COPIED_KEYS ||
        (key.has_origin && !principal_is_admin (&op->ns->catalog, op->asker)))
        key.has_origin = false;
    else if (!key.has_origin)
        set_field (&key, origin, key.id);
    return set_key (op, request, key.id, &key, err);
}

/* Other users may not reuse a key, because a directory of their own would give them its
 * future generations after their permissions have been revoked. */
static int reuse_key (op_t *op, const Dfs__OpDirKey *request, dfs_error_t *err)
{
    const where_t like = {0, request->like.data, request->like.len};
    Dfs__RecInode *rec;
    uint64_t inherited;
    place_t at;
    int rc = dirkey_access (op->view, op->scratch, op->user, &like,
                            request->object ? WALK_LIFT : 0, &rec, err);

    if (rc == 0)
        rc = walk (op->view, op->scratch, WHERE (request), WALK_PARENTS, &at, err);
    if (rc == 0)
        rc = at.inode ? refuse (err, DFS_EEXIST)
                      : dirkey_of_place (op->view, op->scratch, &at, &inherited, err);
    if (rc != 0 || !rec->key_id || rec->key_id == inherited)
        return rc < 0 ? rc : make_directory (op, request, err);
    if (!principal_is_gateway (&op->ns->catalog, op->asker) &&
        !principal_is_admin (&op->ns->catalog, op->asker))
        return fail_reason (err, DFS_EPERM, REASON_DIRKEY_REUSE_DENIED);
    return set_key (op, request, rec->key_id, NULL, err);
}

/* Returns true if the generations of one key are the first generations of the other. */
static bool same_lineage (const Dfs__DirKey *a, const Dfs__DirKey *b)
{
    for (size_t i = 0; i < a->n_generations && i < b->n_generations; i++)
        if (memcmp (a->generations[i]->fingerprint.data,
                    b->generations[i]->fingerprint.data, FINGERPRINT_LEN) != 0)
            return false;
    return a->kind == b->kind;
}

static int import_key (op_t *op, const Dfs__OpDirKey *request, dfs_error_t *err)
{
    const Dfs__DirKey *key = request->key;
    Dfs__DirKey *own;
    uint64_t current;
    place_t at;
    int rc = check_key (key, 1, KEY_GENERATIONS_MAX, err);

    if (rc == 0 && is_managed (key))
        rc = fail_reason (err, DFS_EINVAL, REASON_DIRKEY_IMPORT_MANAGED);
    if (rc == 0 && (rc = dirkey_read (op->view, op->scratch, key->id, &own, err)) == 0)
        return set_key (op, request, key->id, key, err);
    if (rc > 0)
        rc = dirkey_read_usable (op->view, op->scratch, key->id, &own, err);
    if (rc == 0 && !same_lineage (own, key))
        rc = fail_reason (err, DFS_ECONFLICT, REASON_DIRKEY_DIVERGED);
    if (rc == 0)
        rc = walk (op->view, op->scratch, WHERE (request), WALK_PARENTS, &at, err);
    if (rc == 0)
        rc = dirkey_of_place (op->view, op->scratch, &at, &current, err);
    if (rc == 0 && (!at.inode || current != key->id))
        rc = set_key (op, request, key->id, NULL, err);
    if (rc < 0 || own->n_generations >= key->n_generations)
        return rc;
    rc = dirkey_read_usable (op->view, op->scratch, key->id, &own, err);
    if (rc < 0)
        return rc;
    Dfs__KeyGeneration **all =
        arena_need (op->scratch, key->n_generations * sizeof (Dfs__KeyGeneration *));
    for (size_t i = 0; i < key->n_generations; i++)
        all[i] = i < own->n_generations ? own->generations[i] : key->generations[i];
    own->generations = all;
    own->n_generations = key->n_generations;
    return dirkey_write (op, own, err);
}

/* --- changing a key --- */

/* Reads the key of INODE as VIEW sees it, and refuses unless INODE is a key root. */
static int read_root_key (op_t *op, view_t *view, uint64_t inode, Dfs__DirKey **key,
                          dfs_error_t *err)
{
    Dfs__RecInode *rec;
    uint64_t outer = 0;
    int rc = inode_must (view, op->scratch, inode, &rec, err);

    if (rc == 0 && !rec->key_id)
        return fail_reason (err, DFS_EINVAL, REASON_NOT_ENCRYPTED);
    if (rc == 0 && inode != ROOT_INODE)
        rc = rec->parent ? dirkey_of_inode (view, op->scratch, rec->parent, &outer, err)
                         : refuse (err, DFS_ENOTDIR);
    if (rc == 0 &&
        (outer == rec->key_id || rec->type != DFS__FILE_TYPE__FILE_DIRECTORY))
        return fail_reason (err, DFS_EINVAL, REASON_DIRKEY_INHERITED);
    if (rc == 0 &&
        (rc = dirkey_read (op->view, op->scratch, rec->key_id, key, err)) == 0)
        return broken (op->view, err, DFS_EDAMAGED, "a directory key is missing",
                       rec->key_id);
    return rc < 0 ? rc : 0;
}

static int add_generation (op_t *op, const Dfs__OpDirKey *request, dfs_error_t *err)
{
    Dfs__DirKey *key;
    place_t at;
    int rc = check_key (request->key, request->generation, 1, err);

    if (rc == 0)
        rc = check_master (op, request->key, err);
    if (rc == 0)
        rc = mirror_check_writable (op, WHERE (request), WALK_FOLLOW, ACCESS_CHANGE,
                                    err);
    if (rc == 0)
        rc = walk_existing (op->view, op->scratch, WHERE (request), WALK_FOLLOW, &at,
                            err);
    if (rc == 0)
        rc = read_root_key (op, op->view, at.inode, &key, err);
    if (rc == 0)
        rc = dirkey_read_usable (op->view, op->scratch, key->id, &key, err);
    if (rc != 0)
        return rc;
    if (at.inode != key->root && !principal_is_admin (&op->ns->catalog, op->user))
        return fail_reason (err, DFS_EPERM, REASON_REKEY_RESTORED_COPY);
    if (request->key->id != key->id || request->key->kind != key->kind ||
        request->generation != key->n_generations + 1)
        return fail_reason (err, DFS_ECONFLICT, REASON_REKEY_CONFLICT);
    if (key->n_generations == KEY_GENERATIONS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_GENERATION_LIMIT,
                            KEY_GENERATIONS_MAX);
    Dfs__KeyGeneration **all =
        arena_need (op->scratch, request->generation * sizeof (Dfs__KeyGeneration *));
    memcpy (all, key->generations, key->n_generations * sizeof (Dfs__KeyGeneration *));
    all[key->n_generations++] = request->key->generations[0];
    key->generations = all;
    inode_touch (op, at.inode); /* mirrors must fetch the new generation */
    return dirkey_write (op, key, err);
}

/* TARGET is the directory that the shred names. */
static int check_shred (op_t *op, const last_name_t *target, uint64_t expected,
                        const Dfs__DirKey *key, dfs_error_t *err)
{
    if (key->n_generations == 0)
        return 0;
    const int rc =
        namespace_level (op->ns) >= FEATURE_KEY_ROOTS
            ? key_roots_check (op->view, op->ns->leaf, target, expected, key, err)
            : 0;
    return rc == 0 ? lock_check_shred (op, key, err) : rc;
}

static int destroy (op_t *op, Dfs__DirKey *key, dfs_error_t *err)
{
    key->n_generations = 0;
    return dirkey_write (op, key, err);
}

static uint64_t origin_of (const Dfs__DirKey *key)
{
    return key->origin ? key->origin : key->id;
}

/* Checks or DESTROYS the copies of KEY. Shreds are too rare for an index. */
static int visit_copies (op_t *op, const last_name_t *target, const Dfs__DirKey *key,
                         bool destroys, dfs_error_t *err)
{
    const size_t mark = arena_mark (op->scratch);
    uint64_t id = 0;
    int rc = 0;

    if (namespace_level (op->ns) < FEATURE_COPIED_KEYS)
        return 0;
    while (rc == 0 && (rc = table_next_id (op->view, T_DIRKEY, &id, err)) > 0) {
        Dfs__DirKey *other;

        if ((rc = dirkey_read (op->view, op->scratch, id, &other, err)) > 0)
            rc = id == key->id || origin_of (other) != origin_of (key) ? 0
                 : destroys ? destroy (op, other, err)
                            : check_shred (op, target, 0, other, err);
        arena_rewind (op->scratch, mark);
    }
    return rc;
}

/* Reads the key that was created for the deleted directory INODE, whose last state THEN
 * has expired. A snapshot may still have an earlier state. */
static int read_expired_key (op_t *op, view_t *then, uint64_t inode, Dfs__DirKey **key,
                             dfs_error_t *err)
{
    Dfs__RecInode *rec;
    uint64_t end;
    int rc = inode_latest (op->view, op->scratch, inode, &rec, &end, err);

    if (rc > 0)
        rc = dirkey_read (op->view, op->scratch, rec->key_id, key, err);
    if (rc < 0)
        return rc;
    return rc > 0 && (*key)->root == inode ? 0 : history_refuse_pruned (then, 0, err);
}

/* The step can be repeated, so that a client can finish an interrupted shred. */
static int shred_key (op_t *op, const Dfs__OpDirKey *request, dfs_error_t *err)
{
    view_t then = *op->view;
    Dfs__DirKey *key;
    last_name_t last;
    place_t at;

    if (walk (op->view, op->scratch, WHERE (request), 0, &at, NULL) == 0 &&
        at.inode == ROOT_INODE)
        return fail_reason (err, DFS_EINVAL, REASON_SHRED_ROOT);
    int rc = last_name_of_inode (op->view, op->scratch, WHERE (request), request->inode,
                                 &last, err);
    if (rc < 0)
        return rc;
    then.at = last.at;
    rc = read_root_key (op, &then, last.dentry->inode, &key, err);
    if (rc == DFS_EPRUNED && request->inode == last.dentry->inode &&
        namespace_level (op->ns) >= FEATURE_COPIED_KEYS)
        rc = read_expired_key (op, &then, request->inode, &key, err);
    /* An entry of a mirror still exists in the primary, and cannot be deleted here. */
    if (rc == 0 && !last.end && namespace_level (op->ns) >= FEATURE_COPIED_KEYS)
        rc = mirror_check_writable (op, &(where_t){last.dir, "", 0}, 0, ACCESS_CHANGE,
                                    err);
    if (rc == 0)
        rc = check_shred (op, &last, request->inode, key, err);
    if (rc == 0)
        rc = visit_copies (op, &last, key, false, err);
    if (rc == 0)
        rc = visit_copies (op, &last, key, true, err);
    return rc == 0 ? destroy (op, key, err) : rc;
}

int op_dir_key (op_t *op, const Dfs__OpDirKey *request, dfs_error_t *err)
{
    switch (request->step) {
    case DFS__DIR_KEY_STEP__DIR_KEY_CREATE:
        return create_key (op, request, err);
    case DFS__DIR_KEY_STEP__DIR_KEY_REKEY:
        return add_generation (op, request, err);
    case DFS__DIR_KEY_STEP__DIR_KEY_SHRED:
        return shred_key (op, request, err);
    case DFS__DIR_KEY_STEP__DIR_KEY_REUSE:
        return reuse_key (op, request, err);
    case DFS__DIR_KEY_STEP__DIR_KEY_IMPORT:
        return import_key (op, request, err);
    default:
        return fail_reason (err, DFS_EINVAL, REASON_DIRKEY_STEP_INVALID);
    }
}
