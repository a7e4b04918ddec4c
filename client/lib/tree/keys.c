/* SPDX-License-Identifier: MPL-2.0 */
/* Gives a directory the key that its source requires. The copy of a directory with a
 * managed key gets a new one. The copy of a vault gets a new key in the same cluster,
 * and the same key in another one. Only an empty directory can get a key, so an
 * existing one may have to be refused. */
#include "client/lib/tree/job.h"

#include <string.h>

#include "msgs/features.h"

/* The state of a destination directory, which may not exist yet. */
typedef struct destination {
    dfs_key_info_t key;
    bool is_root, is_empty;
} destination_t;

static int note_entry (const char *path, const dfs_stat_t *st, void *arg)
{
    (void)path;
    (void)st;
    ((destination_t *)arg)->is_empty = false;
    return 1;
}

static int examine (dfs_t *dfs, const tree_item_t *item, destination_t *out,
                    dfs_error_t *err)
{
    int rc = dfs_key_info (dfs, (dfs_at_t){0, item->dest}, &out->key, err);

    out->is_empty = true;
    out->is_root = out->key.id && item->step.to.own_key;
    if (rc == 0)
        rc = dfs_list (dfs, item->dest, &(dfs_list_options_t){.brief = true},
                       note_entry, out, err);
    return rc >= 0 || rc == DFS_ENOENT ? 0 : rc;
}

/* Sets the ID at ARG to 0 if this machine has a key with that ID. */
static int clear_if_held (const char *path, uint64_t id, uint32_t generation, void *arg)
{
    uint64_t *wanted = arg;

    (void)path;
    (void)generation;
    if (id == *wanted)
        *wanted = 0;
    return *wanted == 0;
}

/* Refuses a vault that this machine cannot read, before its copy gets a key. */
static int check_readable (dfs_t *dfs, const char *path, uint64_t id, dfs_error_t *err)
{
    dfs_key_info_t now;

    if (dfs_key_info (dfs, (dfs_at_t){0, path}, &now, NULL) < 0 || now.id != id ||
        now.available ||
        (dfs_vaults (dfs, clear_if_held, &now.id, NULL) == 0 && now.id == 0))
        return 0;
    return fail (err, DFS_ENOKEY,
                 "this machine does not have the key of the vault: run 'dfs-client "
                 "vault import -'");
}

/* Returns true if the files of FROM, whose key is of the kind WANTED, may be encrypted
 * with the key that DEST has. A mirror must have the key roots of its primary. */
static bool is_acceptable (const tree_entry_t *from, enum dfs_key_kind wanted,
                           const destination_t *dest, bool is_mirror)
{
    if (dest->key.kind == DFS_KEY_END_TO_END)
        return !is_mirror;
    if (wanted != DFS_KEY_MANAGED || dest->key.kind != DFS_KEY_MANAGED)
        return wanted == DFS_KEY_NONE;
    return !from->own_key || dest->is_root ||
           (!dest->is_empty && (!is_mirror || !*from->path));
}

static int refuse (enum dfs_key_kind wanted, const destination_t *dest,
                   dfs_error_t *err)
{
    return fail (
        err, DFS_ENOKEY, "%s: copy to a new directory",
        dest->key.kind == DFS_KEY_END_TO_END
            ? "the destination is in a vault whose key the source does not have"
        : wanted == DFS_KEY_END_TO_END
            ? "the source is in a vault, but the destination cannot get its key"
            : "the source is encrypted, but the destination is not encrypted and not "
              "empty");
}

/* A mirror's top never moves to another path, so it needs no origin. */
static int create_key (const tree_options_t *options, tree_item_t *item,
                       const dfs_encrypt_options_t *key, dfs_error_t *err)
{
    dfs_t *dfs = options->to.dfs;
    uint64_t origin;

    if (!options->key_tree || key->kind != DFS_KEY_MANAGED ||
        !item->step.from.own_key || strcmp (item->dest, options->key_tree) == 0 ||
        !client_has_level (dfs, FEATURE_COPIED_KEYS))
        return dfs_mkdir_encrypted (dfs, item->dest, key, &item->token, err);
    if (remote_key_origin (options->from.dfs, item->source, &origin, err) < 0)
        return err->code;
    return remote_key_create_copy (
        dfs, item->dest, origin ? origin : item->step.from.key_id, key->mode, err);
}

int tree_set_key (const tree_job_t *self, tree_item_t *item, dfs_error_t *err)
{
    const tree_options_t *options = &self->options;
    const tree_entry_t *from = &item->step.from;
    dfs_t *dfs = options->to.dfs;
    dfs_key_info_t wanted = {0};
    destination_t have = {0};

    if (from->key_id &&
        remote_key_describe (options->from.dfs, item->source, &wanted, err) < 0)
        return err->code;
    const bool is_vault = wanted.kind == DFS_KEY_END_TO_END,
               imports = is_vault && !options->same_cluster;
    if (examine (dfs, item, &have, err) < 0)
        return err->code;
    const bool has_vault_key = imports && have.key.id == wanted.id;
    const bool in_other_vault = have.key.kind == DFS_KEY_END_TO_END && !has_vault_key;
    const dfs_encrypt_options_t key = {.kind = wanted.kind,
                                       .mode = tree_initial_mode (self, &item->step) &
                                               07777,
                                       .parents = true,
                                       .compress = is_vault && wanted.compress};
    const bool decrypts =
        is_vault && (!imports || (in_other_vault && !options->mirror));

    if (decrypts &&
        check_readable (options->from.dfs, item->source, wanted.id, err) < 0)
        return err->code;
    if (!has_vault_key && is_acceptable (from, wanted.kind, &have, options->mirror))
        return 0;
    if (has_vault_key || (have.is_empty && !have.is_root && !in_other_vault)) {
        if (imports)
            return remote_key_import (options->from.dfs, item->source, dfs, item->dest,
                                      err);
        return create_key (options, item, &key, err) < 0
                   ? wrap (err,
                           "the source is encrypted, but the destination cannot be")
                   : 0;
    }
    if (!options->mirror || !*from->path || (in_other_vault && !have.is_root))
        return refuse (wanted.kind, &have, err);
    item->removed = dfs_unlink (dfs, item->dest, true, err) == 0;
    return item->removed ? 0 : err->code;
}
