/* SPDX-License-Identifier: MPL-2.0 */
/* Completes the random operations whose fields must agree with each other, or with a
 * lookup that a client makes first. They would hardly ever succeed otherwise. */
#include <string.h>

#include "msgs/chunk_cipher.h"
#include "msgs/crypto/keywrap.h"
#include "msgs/transport/envelope.h"
#include "t/sim/namespace/lock_sim.h"

/* Returns the key that a client would use at PATH, or NULL. */
static Dfs__KeyUse *key_at (world_t *w, uint64_t base, ProtobufCBinaryData path)
{
    Dfs__KeyUse *key = message_new (w->arena, key_use);
    where_t where = {base, path.data, path.len};
    Dfs__Attr *attr = NULL;

    /* The path may not exist yet. Then one of its prefixes names its directory. */
    while (namespace_stat (w->fx.ns, &where, 0, w->fx.arena, &attr, NULL) < 0)
        if (where.len-- == 0)
            return NULL;
    key->id = attr->key_id;
    return key->id ? key : NULL;
}

static void encrypt_extent (world_t *w, Dfs__Extent *extent)
{
    extent->encryption = message_new (w->arena, encryption);
    extent->encryption->generation = 1;
    extent->encryption->salt = draw_bytes (w, 32);
    extent->encryption->plain_length = (uint32_t)extent->length;
    extent->chunk_length += SEGMENT_TAG;
}

/* Returns the extents of TAGS (see ns_extents), whose letters mostly stand for new
 * chunks. A shared chunk would hide the loss of one reference. */
static size_t draw_extents (world_t *w, const char *tags, uint64_t offset,
                            bool encrypted, Dfs__Extent ***out, uint64_t *size)
{
    const size_t n =
        ns_extents (&(ns_fixture_t){.arena = w->arena}, tags, offset, out, size);

    for (size_t i = 0; i < n; i++) {
        Dfs__Extent *extent = (*out)[i];
        if (extent->kind != DFS__EXTENT_KIND__EXTENT_CHUNK)
            continue;
        chunk_digest (chance (w, 5) ? w->chunks : ++w->chunks, extent->digest.data);
        if (encrypted)
            encrypt_extent (w, extent);
    }
    return n;
}

/* Returns a policy whose placement satisfies all others. */
static uint32_t widest_policy (world_t *w)
{
    Dfs__Policy **policies;
    size_t n, best = 0;

    assert_ok (namespace_policies (w->fx.ns, w->fx.arena, &policies, &n, NULL));
    for (size_t i = 1; i < n; i++)
        best = policies[i]->replicas >= policies[best]->replicas ? i : best;
    return policies[best]->id;
}

static void clear_target (Dfs__OpSetattr *set)
{
    if (!set)
        return;
    ns_text (&set->path, "");
    set->has_path_base = set->has_policy = set->has_version_id = false;
    set->owner = NULL;
}

static void complete_commit (world_t *w, Dfs__OpCommit *commit)
{
    static const char *const contents[] = {"A", "A", "A", "AB", "A.B", "1", "A2", ""};
    const char *tags = commit->has_upload ? "" : PICK (w, contents);

    commit->key = key_at (w, commit->path_base, commit->path);
    commit->n_extents =
        draw_extents (w, tags, 0, commit->key, &commit->extents, &commit->size);
    commit->n_inline_ =
        ns_inlines (&(ns_fixture_t){.arena = w->arena}, tags, &commit->inline_);
    commit->size = commit->has_upload ? 1000 : commit->size;
    message_set (commit, placed_policy, widest_policy (w));
    clear_target (commit->set);
}

static void complete_write (world_t *w, Dfs__OpWrite *write)
{
    Dfs__WriteRange *range = message_new (w->arena, write_range);
    Dfs__Attr *attr;

    write->key = key_at (w, write->path_base, write->path);
    range->offset = 500 * below (w, 3);
    range->n_extents = draw_extents (w, "A", range->offset, write->key, &range->extents,
                                     &range->length);
    if (!write->has_size)
        message_add (w->arena, write, ranges, range);
    if (write->merge &&
        namespace_stat (w->fx.ns,
                        &(where_t){write->path_base, write->path.data, write->path.len},
                        STAT_FOLLOW, w->fx.arena, &attr, NULL) == 0)
        message_set (write, expected_version, attr->version);
    message_set (write, placed_policy, widest_policy (w));
    clear_target (write->set);
}

static void complete_key (world_t *w, Dfs__OpDirKey *request)
{
    Dfs__KeyGeneration *generation = message_new (w->arena, key_generation);

    generation->fingerprint = draw_bytes (w, FINGERPRINT_LEN);
    request->key = message_new (w->arena, dir_key);
    request->key->id = w->index;
    request->key->kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    message_add (w->arena, request->key, generations, generation);
    for (size_t i = 0; i < w->tree->n; i++) {
        const node_t *node = &w->tree->nodes[i];
        if (request->step == DFS__DIR_KEY_STEP__DIR_KEY_SHRED && node->key &&
            node->parent && !node->parent->key && chance (w, 50)) {
            ns_text (&request->path, node->path);
            request->has_path_base = false;
            message_set (request, inode, node->inode);
        }
    }
}

/* --- buckets and versions --- */

static Dfs__RetentionMode draw_mode (world_t *w)
{
    return chance (w, 50) ? DFS__RETENTION_MODE__RETENTION_GOVERNANCE
                          : DFS__RETENTION_MODE__RETENTION_COMPLIANCE;
}

Dfs__ObjectLock *hints_lock (world_t *w)
{
    Dfs__ObjectLock *lock = message_new (w->arena, object_lock);

    if (chance (w, 80)) {
        message_set (lock, mode, draw_mode (w));
        message_set (lock, until_ns, w->time + (1 + below (w, 12)) * HOUR);
    }
    if (chance (w, 30))
        message_set (lock, hold, chance (w, 50));
    return lock;
}

static Dfs__Lifecycle *draw_lifecycle (world_t *w)
{
    Dfs__Lifecycle *lifecycle = message_new (w->arena, lifecycle);

    message_set (lifecycle, day_ns, HOUR);
    while (chance (w, lifecycle->n_rules ? 40 : 80)) {
        Dfs__LifecycleRule *rule = message_new (w->arena, lifecycle_rule);
        rule->has_prefix = true;
        ns_text (&rule->prefix, chance (w, 70) ? "" : "a");
        message_tell (rule, days, (uint32_t)below (w, 4));
        message_tell (rule, expired_markers, !rule->days);
        message_tell (rule, noncurrent_days, (uint32_t)below (w, 3));
        message_tell (rule, newer_noncurrent,
                      chance (w, 50) ? 0 : (uint32_t)below (w, 3));
        message_add (w->arena, lifecycle, rules, rule);
    }
    return lifecycle;
}

static void complete_bucket (world_t *w, Dfs__OpBucket *request)
{
    address_t address;

    if (chance (w, 40) && versions_draw (w, &address)) {
        ns_text (&request->path, address.path);
        request->path.len = (size_t)(strrchr (address.path, '/') - address.path);
        request->has_path_base = false;
    }
    if (request->object_lock && chance (w, 40)) {
        request->retention = message_new (w->arena, default_retention);
        request->retention->mode = draw_mode (w);
        message_set (request->retention, days, 1);
    }
    request->lifecycle = chance (w, 50) ? draw_lifecycle (w) : NULL;
}

/* Usually directs a request at an existing version. */
static void choose_version (world_t *w, ProtobufCBinaryData *path,
                            protobuf_c_boolean *has_base, ProtobufCBinaryData *id)
{
    address_t address;

    if (!chance (w, 90) || !versions_draw (w, &address))
        return;
    ns_text (path, address.path);
    *has_base = false;
    ns_text (id, address.id);
}

static void complete_lock (world_t *w, Dfs__OpObjectLock *request)
{
    const Dfs__ObjectLock *lock = hints_lock (w);

    request->has_version_id = chance (w, 80);
    choose_version (w, &request->path, &request->has_path_base, &request->version_id);
    message_tell (request, set_retention, chance (w, 70));
    message_tell (request, mode, lock->mode);
    message_tell (request, until_ns, lock->until_ns);
    request->has_hold = lock->has_hold;
    request->hold = lock->hold;
}

/* Only a bucket with object lock accepts a lock, so most requests have none. */
static void complete_new_version (world_t *w, Dfs__ObjectLock **lock,
                                  Dfs__VersionImport **imported)
{
    *lock = w->has_buckets && chance (w, 20) ? hints_lock (w) : NULL;
    if (!w->has_buckets)
        *imported = NULL;
    if (!*imported)
        return;
    (*imported)->written_ns = w->time - below (w, 4) * HOUR;
    if (chance (w, 30))
        ns_text (&(*imported)->alias, "null");
}

static void complete_versions (world_t *w, Dfs__Op *op)
{
    if (op->op_case == DFS__OP__OP_BUCKET)
        complete_bucket (w, op->bucket);
    else if (op->op_case == DFS__OP__OP_OBJECT_LOCK)
        complete_lock (w, op->object_lock);
    else if (op->op_case == DFS__OP__OP_VERSION_DELETE)
        choose_version (w, &op->version_delete->path,
                        &op->version_delete->has_path_base,
                        &op->version_delete->version_id);
    else if (op->op_case == DFS__OP__OP_SETATTR && op->setattr->has_version_id)
        choose_version (w, &op->setattr->path, &op->setattr->has_path_base,
                        &op->setattr->version_id);
    else if (op->op_case == DFS__OP__OP_COMMIT)
        complete_new_version (w, &op->commit->lock, &op->commit->imported);
    else if (op->op_case == DFS__OP__OP_CLONE)
        complete_new_version (w, &op->clone->lock, &op->clone->imported);
}

void hints_complete (world_t *w, Dfs__Op *op)
{
    uint64_t size;

    complete_versions (w, op);
    if (op->op_case == DFS__OP__OP_COMMIT)
        complete_commit (w, op->commit);
    else if (op->op_case == DFS__OP__OP_WRITE)
        complete_write (w, op->write);
    else if (op->op_case == DFS__OP__OP_STAGE)
        op->stage->n_extents =
            draw_extents (w, "A", 0, false, &op->stage->extents, &size);
    else if (op->op_case == DFS__OP__OP_DIR_KEY)
        complete_key (w, op->dir_key);
    else if (op->op_case == DFS__OP__OP_RESTORE && chance (w, 60)) {
        op->restore->to = op->restore->path;
        message_tell (op->restore, to_base, op->restore->path_base);
    }
}

Dfs__Op *hints_new_file (world_t *w, const char *path)
{
    Dfs__OpCommit *commit = message_new (w->arena, op_commit);

    ns_text (&commit->path, arena_dup (w->arena, path, strlen (path)));
    message_set (commit, create, true);
    message_set (commit, make_parents, true);
    complete_commit (w, commit);
    return world_op (w, commit);
}
