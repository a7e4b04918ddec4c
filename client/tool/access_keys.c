/* SPDX-License-Identifier: MPL-2.0 */
/* The legacy file is a JSON array. A removal rewrites the file on the condition that
 * its version is unchanged, and retries after a conflict. */
#include "client/tool/access_keys.h"

#include <assert.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

#define FILE_MAX (4 * 1024 * 1024)
#define TRIES    10 /* other clients may change the file concurrently */

void access_keys_clear (access_keys_t *keys)
{
    for (size_t i = 0; i < keys->n; i++) {
        free (keys->all[i].name);
        free (keys->all[i].id);
        free (keys->all[i].dir);
        free (keys->all[i].owner);
    }
    free (keys->all);
    *keys = (access_keys_t){0};
}

static void append (access_keys_t *keys, const char *name, const char *id,
                    const char *dir, const char *owner, enum dfs_right most)
{
    keys->all = memory_realloc (keys->all, (keys->n + 1) * sizeof *keys->all);
    access_key_t *key = &keys->all[keys->n++];
    *key = (access_key_t){.name = memory_strdup (name),
                          .id = memory_strdup (id),
                          .dir = memory_strdup (dir),
                          .owner = memory_strdup (owner),
                          .most = most};
}

/* --- the legacy file --- */

static int parse (access_keys_t *keys, const char *text, size_t len, dfs_error_t *err)
{
    size_t i;
    const json_t *item;
    json_t *array = json_loadb (text, len, 0, NULL);
    int rc = json_is_array (array)
                 ? 0
                 : fail (err, DFS_EDAMAGED, "the file does not contain a JSON array");
    json_array_foreach (array, i, item)
    {
        const char *name, *id, *dir;
        int read_only;
        if (json_unpack ((json_t *)(uintptr_t)item, "{s:s, s:s, s:s, s:b}", "name",
                         &name, "id", &id, "dir", &dir, "read_only", &read_only)) {
            rc = fail (err, DFS_EDAMAGED, "entry %zu is not a valid access key", i);
            break;
        }
        append (keys, name, id, dir, "", read_only ? DFS_RIGHT_READ : DFS_RIGHT_WRITE);
    }
    json_decref (array);
    return rc;
}

int access_keys_load_legacy (dfs_t *dfs, access_keys_t *keys, dfs_error_t *err)
{
    dfs_get_item_t item = {.source = ACCESS_KEYS_FILE, .length = UINT64_MAX};
    dfs_error_t why = {0};
    void *text = NULL;
    *keys = (access_keys_t){0};
    int rc = dfs_get_memory (dfs, &item, FILE_MAX, &text, &why);
    if (rc == 0)
        rc = parse (keys, text, item.size, &why);
    free (text);
    keys->version = item.version;
    if (rc == 0 || rc == DFS_ENOENT)
        return 0;
    access_keys_clear (keys);
    return fail (err, rc, "%s: %s", ACCESS_KEYS_FILE, why.text);
}

static int save (dfs_t *dfs, const access_keys_t *keys, dfs_error_t *err)
{
    json_t *array = json_array ();
    for (size_t i = 0; i < keys->n; i++) {
        const access_key_t *key = &keys->all[i];
        json_array_append_new (array,
                               json_pack ("{s:s, s:s, s:s, s:b}", "name", key->name,
                                          "id", key->id, "dir", key->dir, "read_only",
                                          key->most < DFS_RIGHT_WRITE));
    }
    char *text = json_dumps (array, JSON_INDENT (2));
    assert (text);
    json_decref (array);
    dfs_put_item_t item = {.dest = ACCESS_KEYS_FILE,
                           .mode = 0600,
                           .mtime_ns = UINT64_MAX,
                           .if_version = keys->version};
    const dfs_put_options_t options = {.flags = DFS_PUT_REPLACE};
    int rc = dfs_put_memory (dfs, &item, text, strlen (text), &options, err);
    free (text);
    return rc;
}

static int remove_legacy (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    int rc = DFS_ECONFLICT;
    for (int i = 0; i < TRIES && rc == DFS_ECONFLICT; i++) {
        access_keys_t keys = {0};
        if ((rc = access_keys_load_legacy (dfs, &keys, err)) < 0)
            return rc;
        size_t k = 0;
        while (k < keys.n && strcmp (keys.all[k].name, name) != 0)
            k++;
        if (k < keys.n) {
            access_key_t found = keys.all[k];
            keys.all[k] = keys.all[--keys.n];
            rc = save (dfs, &keys, err);
            keys.all[keys.n++] = found;
        } else
            rc = fail (err, DFS_ENOENT, "no such key");
        access_keys_clear (&keys);
    }
    return rc;
}

/* --- all keys --- */

typedef struct listing {
    access_keys_t *keys;
    char **names; /* user names, indexed by user ID */
    size_t n_names;
    uint64_t *expiries; /* indexed like NAMES */
} listing_t;

static int add_user_key (const dfs_user_t *user, void *arg)
{
    listing_t *listing = arg;
    if (user->id >= listing->n_names) {
        size_t n = 2 * (size_t)user->id + 64;
        listing->names = memory_realloc (listing->names, n * sizeof *listing->names);
        memset (listing->names + listing->n_names, 0,
                (n - listing->n_names) * sizeof *listing->names);
        listing->n_names = n;
    }
    listing->names[user->id] = memory_strdup (user->name);
    if (user->dir && !user->removed) {
        append (listing->keys, user->name, user->access ? user->access : "", user->dir,
                "", user->most);
        listing->keys->all[listing->keys->n - 1].owner_id = user->owner;
        listing->keys->all[listing->keys->n - 1].user_id = user->id;
    }
    return 0;
}

static int note_expiry (uint32_t id, uint64_t expires_ns, void *arg)
{
    listing_t *listing = arg;
    if (id < listing->n_names)
        listing->expiries[id] = expires_ns;
    return 0;
}

int access_keys_list (dfs_t *dfs, access_keys_t *keys, dfs_error_t *err)
{
    dfs_error_t why = {0};
    int rc = access_keys_load_legacy (dfs, keys, &why);
    if (rc < 0 && rc != DFS_EPERM) /* only administrators may read the file */
        return fail (err, rc, "%s", why.text);
    listing_t listing = {.keys = keys};
    rc = dfs_users (dfs, add_user_key, &listing, err);
    listing.expiries = memory_calloc (listing.n_names + 1, sizeof *listing.expiries);
    if (rc == 0)
        rc = dfs_program_expiries (dfs, note_expiry, &listing, err);
    for (size_t i = 0; i < keys->n; i++) {
        access_key_t *key = &keys->all[i];
        key->expires_ns = listing.expiries[key->user_id];
        if (key->owner_id < listing.n_names && listing.names[key->owner_id]) {
            free (key->owner);
            key->owner = memory_strdup (listing.names[key->owner_id]);
        }
    }
    for (size_t i = 0; i < listing.n_names; i++)
        free (listing.names[i]);
    free (listing.names);
    free (listing.expiries);
    if (rc < 0)
        access_keys_clear (keys);
    return rc;
}

int access_keys_remove (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    dfs_error_t why;
    int rc = dfs_program_remove (dfs, name, err);
    if (rc != DFS_ENOENT)
        return rc;
    rc = remove_legacy (dfs, name, &why);
    return rc == 0 || rc == DFS_ENOENT || rc == DFS_EPERM
               ? (rc == 0 ? 0 : DFS_ENOENT)
               : fail (err, rc, "%s", why.text);
}
