/* SPDX-License-Identifier: MPL-2.0 */
/* Answers MasterKey requests, on the storage thread. For a step that changes the keys,
 * it plans the log entry, which the reactor then proposes.
 *
 * A rotation announces the new master key, switches to it, and then rewraps the managed
 * keys in batches. Every state in between is complete: each generation names the master
 * key that opens it, and the brokers keep both keys until the last batch. */
#include <inttypes.h>
#include <string.h>

#include "broker/state/storage_private.h"

#define REWRAP_BATCH 256 /* generations in one log entry */
#define RETIRED_MAX  64

typedef struct rotation {
    tables_t *tables;
    job_t *job;
    const Dfs__MasterKey *request;
    const Dfs__ClusterKeys *keys; /* in force */
    key_list_t secrets;           /* the recovery keys of the request */
    Dfs__OpClusterKeys *op;       /* its keys start as a copy of KEYS */
} rotation_t;

keys_in_force_t lookup_keys_in_force (const tables_t *tables)
{
    const Dfs__ClusterKeys *keys = namespace_cluster_keys (tables->ns);
    keys_in_force_t out = {.master = keys->master,
                           .previous = keys->previous,
                           .next = keys->next,
                           .changed = keys->changed,
                           .serial = keys->serial,
                           .rewrapping = keys->rewrapping};

    out.cleared = namespace_cleared (tables->ns);
    out.renew = out.changed > out.cleared ? out.changed : out.cleared;
    if (keys->recovery.len == SECRET_LEN)
        memcpy (out.recovery, keys->recovery.data, SECRET_LEN);
    return out;
}

static Dfs__ClusterKeys *copy_keys (const Dfs__ClusterKeys *keys, arena_t *arena)
{
    Dfs__ClusterKeys *copy = arena_dup (arena, keys, sizeof *keys);

    if (keys->has_recovery)
        copy->recovery.data =
            arena_dup (arena, keys->recovery.data, keys->recovery.len);
    copy->retired = arena_need (arena, (keys->n_retired + 1) * sizeof *keys->retired);
    for (size_t i = 0; i < keys->n_retired; i++)
        copy->retired[i] = keys->retired[i];
    return copy;
}

/* The recovery key changes only together with the master key. */
static bool is_current (const Dfs__ClusterKeys *keys, const Dfs__KeyGeneration *wrapped)
{
    return wrapped->master && wrapped->master->wrapping_key == keys->master;
}

static int count_keys (tables_t *tables, Dfs__MasterKeyReply *reply, dfs_error_t *err)
{
    Dfs__DirKey *key;
    int rc;

    for (uint64_t id = 0; (rc = namespace_next_key (tables->ns, id, &key, err)) > 0;
         id = key->id) {
        bool current = true;
        if (key->n_generations == 0)
            message_set (reply, shredded, reply->shredded + 1);
        else if (key->kind != DFS__DIR_KEY_KIND__DIR_KEY_MANAGED)
            message_set (reply, end_to_end, reply->end_to_end + 1);
        else {
            for (size_t i = 0; i < key->n_generations; i++)
                current &= is_current (reply->keys, key->generations[i]);
            message_set (reply, managed, reply->managed + 1);
            message_set (reply, to_rewrap, reply->to_rewrap + !current);
        }
    }
    return rc;
}

/* --- the steps; each returns 1 if it has planned an entry --- */

static int plan_announce (rotation_t *r, dfs_error_t *err)
{
    const uint64_t id = r->request->master;
    bool used = id == 0 || id == r->keys->master;

    for (size_t i = 0; i < r->keys->n_retired; i++)
        used |= r->keys->retired[i] == id;
    if (used)
        return fail (err, DFS_EINVAL,
                     "master key %016" PRIx64 " has been used before: create a new one",
                     id);
    message_set (r->op->keys, next, id);
    return 1;
}

/* The key must be in the source, and not only in memory. */
static int check_new_key (rotation_t *r, uint64_t id, dfs_error_t *err)
{
    uint8_t key[SECRET_LEN], public_key[SECRET_LEN];
    master_keys_status_t source;
    int rc = master_keys_get (r->tables->master_keys, id, key, err);

    if (rc < 0)
        return rc;
    keywrap_public_key (key, public_key);
    explicit_bzero (key, sizeof key);
    if (r->keys->recovery.len == SECRET_LEN &&
        memcmp (public_key, r->keys->recovery.data, SECRET_LEN) == 0)
        return fail (
            err, DFS_ENOKEY,
            "the recovery key cannot be the master key: remove it from the key source");
    master_keys_status (r->tables->master_keys, &source);
    for (size_t i = 0; i < source.n; i++)
        if (source.ids[i] == id && source.eligible[i])
            return DFS_OK;
    return fail (err, DFS_ENOKEY,
                 "the new master key %016" PRIx64
                 " is not on a line of its own in the key source",
                 id);
}

static int check_switch (rotation_t *r, dfs_error_t *err)
{
    master_keys_t *held = r->tables->master_keys;
    const Dfs__MasterKey *request = r->request;
    const Dfs__ClusterKeys *keys = r->keys;
    uint8_t boxed[BOXED_LEN];

    if (!request->master || request->master != keys->next)
        return fail (err, DFS_ECONFLICT, "another rotation has started meanwhile");
    if (request->has_recovery
            ? request->recovery.len != SECRET_LEN ||
                  !keywrap_box (request->recovery.data, request->recovery.data, boxed)
            : !keys->master)
        return fail (err, DFS_EINVAL, "the public recovery key is missing or invalid");
    int rc = check_new_key (r, request->master, err);
    if (rc < 0 || !keys->master)
        return rc;
    if (r->secrets.n > 0)
        return key_list_recovery (&r->secrets, keywrap_id (keys->recovery.data))
                   ? 0
                   : fail (err, DFS_ENOKEY, "this is not the cluster's recovery key");
    if (keys->rewrapping)
        return fail (err, DFS_ECONFLICT, "the previous rotation is not finished");
    return master_keys_get (held, keys->master, NULL, err);
}

static int plan_switch (rotation_t *r, dfs_error_t *err)
{
    const Dfs__MasterKey *request = r->request;
    Dfs__ClusterKeys *keys = r->op->keys;
    const uint64_t old = keys->master;

    /* The reply to the first request may have been lost. */
    if (old && old == request->master &&
        (!request->has_recovery ||
         (request->recovery.len == SECRET_LEN &&
          memcmp (request->recovery.data, keys->recovery.data, SECRET_LEN) == 0)))
        return 0;
    int rc = check_switch (r, err);
    if (rc < 0)
        return rc;
    message_set (keys, master, request->master);
    message_tell (keys, next, 0);
    message_tell (keys, rewrapping, old != 0);
    message_tell (keys, previous, r->secrets.n > 0 ? 0 : old);
    if (request->has_recovery)
        message_set (keys, recovery, request->recovery);
    if (old) {
        memmove (keys->retired + 1, keys->retired, keys->n_retired * sizeof old);
        keys->retired[0] = old;
        keys->n_retired += keys->n_retired < RETIRED_MAX;
    }
    return 1;
}

static int rewrap_generation (rotation_t *r, const uint8_t master[SECRET_LEN],
                              const Dfs__DirKey *key, size_t i, dfs_error_t *err)
{
    arena_t *arena = r->job->out;
    uint8_t secret[SECRET_LEN];

    if (!key_list_unwrap (&r->secrets, key->generations[i], secret) &&
        master_keys_unwrap (r->tables->master_keys, key->generations[i], secret, err) <
            0)
        return err->code;
    const Dfs__KeyGeneration *wrapped =
        key_list_wrap (master, r->keys->recovery.data, secret, arena);
    explicit_bzero (secret, sizeof secret);
    if (!wrapped)
        return fail (err, DFS_ENOKEY, "the public recovery key is invalid");
    Dfs__RewrappedKey *item =
        message_add (arena, r->op, rewrapped, message_new (arena, rewrapped_key));
    item->id = key->id;
    item->generation = (uint32_t)i + 1;
    item->master = wrapped->master;
    item->recovery = wrapped->recovery;
    return 0;
}

/* Since the switch, the namespace refuses new generations under the earlier key. The
 * batch that reaches the end of the table therefore ends the rotation. */
static int plan_rewrap (rotation_t *r, dfs_error_t *err)
{
    uint8_t master[SECRET_LEN];
    Dfs__DirKey *key;

    if (!r->keys->rewrapping)
        return 0;
    int rc = master_keys_get (r->tables->master_keys, r->keys->master, master, err);
    for (uint64_t id = 0; rc >= 0 && r->op->n_rewrapped < REWRAP_BATCH &&
                          (rc = namespace_next_key (r->tables->ns, id, &key, err)) > 0;
         id = key->id)
        for (size_t i = 0;
             rc >= 0 && i < key->n_generations && r->op->n_rewrapped < REWRAP_BATCH;
             i++)
            if (key->generations[i]->master &&
                !is_current (r->keys, key->generations[i]))
                rc = rewrap_generation (r, master, key, i, err);
    explicit_bzero (master, sizeof master);
    if (r->op->n_rewrapped < REWRAP_BATCH) {
        message_tell (r->op->keys, rewrapping, false);
        message_tell (r->op->keys, previous, 0);
    }
    return rc < 0 ? rc : 1;
}

static int plan (rotation_t *r, dfs_error_t *err)
{
    for (size_t i = 0; i < r->request->n_secrets; i++) {
        const ProtobufCBinaryData *secret = &r->request->secrets[i];
        if (secret->len != SECRET_LEN || !key_list_add (&r->secrets, secret->data))
            return fail (err, DFS_EPROTO, "invalid MasterKey request: bad secrets");
        explicit_bzero (secret->data, secret->len);
    }
    switch (r->request->step) {
    case DFS__MASTER_KEY_STEP__MASTER_KEY_STATUS:
    case DFS__MASTER_KEY_STEP__MASTER_KEY_RELOAD:
        return 0;
    case DFS__MASTER_KEY_STEP__MASTER_KEY_ANNOUNCE:
        return plan_announce (r, err);
    case DFS__MASTER_KEY_STEP__MASTER_KEY_SWITCH:
        return plan_switch (r, err);
    case DFS__MASTER_KEY_STEP__MASTER_KEY_REWRAP:
        return plan_rewrap (r, err);
    default:
        return fail (err, DFS_EPROTO, "invalid MasterKey request: unknown step");
    }
}

int lookup_master_key (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    Dfs__MasterKeyReply *reply = out;

    reply->keys = copy_keys (namespace_cluster_keys (tables->ns), job->out);
    rotation_t r = {.tables = tables,
                    .job = job,
                    .request = job->env->master_key,
                    .keys = reply->keys,
                    .op = message_new (job->out, op_cluster_keys)};
    r.op->keys = copy_keys (r.keys, job->out);
    message_set (r.op->keys, serial, r.keys->serial + 1);
    int rc = plan (&r, err);
    key_list_clear (&r.secrets);
    if (rc > 0)
        job->key_change = r.op;
    return rc == 0 ? count_keys (tables, reply, err) : rc < 0 ? rc : DFS_OK;
}
