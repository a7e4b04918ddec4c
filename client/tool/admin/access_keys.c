/* SPDX-License-Identifier: MPL-2.0 */
/* The legacy file is a JSON array. A removal rewrites the file on the condition that
 * its version is unchanged, and retries after a conflict. */
#include "client/tool/admin/access_keys.h"

#include <assert.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/output.h"
#include "common/memory.h"
#include "msgs/auth/key_grant.h"

#define FILE_MAX (4 * 1024 * 1024)
#define TRIES    10 /* other clients may change the file concurrently */

void access_keys_clear (access_keys_t *keys)
{
    for (size_t i = 0; i < keys->n; i++) {
        free (keys->all[i].name);
        free (keys->all[i].id);
        free (keys->all[i].dir);
        free (keys->all[i].owner);
        free (keys->all[i].created_on);
        json_decref (keys->all[i].grants);
    }
    free (keys->all);
    *keys = (access_keys_t){0};
}

int access_keys_parse_grant (char *text, dfs_key_grant_t *grant, dfs_error_t *err)
{
    const size_t len = strcspn (text, ":");
    char *split = strstr (text, "//");

    *grant = (dfs_key_grant_t){text + len + 1, split ? split + 2 : NULL,
                               key_actions_parse (text, len), NULL};
    if (!grant->actions || !text[len] || *grant->dir != '/' || split == grant->dir)
        return fail (err, DFS_EINVAL,
                     "'%.200s' is not a grant such as read:/photos or upload:/inbox",
                     text);
    if (split)
        *split = 0;
    return 0;
}

void access_keys_set_grants (dfs_program_options_t *options,
                             const dfs_key_grant_t *grants, size_t n)
{
    uint32_t all = 0;

    for (size_t i = 0; i < n; i++)
        all |= grants[i].actions;
    options->dir = n == 1 ? grants->dir : "/";
    options->most = (enum dfs_right)key_actions_bound (all);
    options->grants = grants;
    options->n_grants = n == 1 && !grants->prefix && !grants->s3 &&
                                all == key_actions_of (options->most)
                            ? 0
                            : n;
}

json_t *access_keys_grants_json (const dfs_key_grant_t *grants, size_t n)
{
    json_t *array = json_array ();
    char text[KEY_ACTIONS_TEXT];

    for (size_t i = 0; i < n; i++)
        json_array_append_new (
            array, json_pack ("{s:s, s:o, s:o, s:o*}", "permission",
                              key_actions_format (grants[i].actions, text), "dir",
                              out_text (grants[i].dir), "prefix",
                              out_text (grants[i].prefix ? grants[i].prefix : ""), "s3",
                              grants[i].s3 ? out_text (grants[i].s3) : NULL));
    return array;
}

static int append (const dfs_program_key_t *from, void *arg)
{
    access_keys_t *keys = arg;
    dfs_program_options_t bound;

    access_keys_set_grants (&bound, from->grants, from->n_grants);
    keys->all = memory_realloc (keys->all, (keys->n + 1) * sizeof *keys->all);
    keys->all[keys->n++] = (access_key_t){
        .name = memory_strdup (from->name),
        .id = memory_strdup (from->access ? from->access : ""),
        .dir = memory_strdup (bound.dir),
        .owner = memory_strdup (""),
        .owner_id = from->owner,
        .most = bound.most,
        .user_id = from->id,
        .expires_ns = from->expires_ns,
        .grants = access_keys_grants_json (from->grants, from->n_grants),
        .created_on = from->created_on ? memory_strdup (from->created_on) : NULL,
        .created_by = from->created_by,
        .created_in_web = from->created_in_web};
    return 0;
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
        const dfs_key_grant_t grant = {
            .dir = dir,
            .actions = key_actions_of (read_only ? DFS_RIGHT_READ : DFS_RIGHT_WRITE)};
        append (
            &(dfs_program_key_t){
                .name = name, .access = id, .grants = &grant, .n_grants = 1},
            keys);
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

static int name_owner (const dfs_user_t *user, void *arg)
{
    access_keys_t *keys = arg;

    for (size_t i = 0; !user->owner && i < keys->n; i++)
        if (keys->all[i].owner_id == user->id) {
            free (keys->all[i].owner);
            keys->all[i].owner = memory_strdup (user->name);
        }
    return 0;
}

int access_keys_list (dfs_t *dfs, access_keys_t *keys, dfs_error_t *err)
{
    dfs_error_t why = {0};
    int rc = access_keys_load_legacy (dfs, keys, &why);
    if (rc < 0 && rc != DFS_EPERM) /* only administrators may read the file */
        return fail (err, rc, "%s", why.text);
    rc = dfs_program_keys (dfs, append, keys, err);
    if (rc == 0)
        rc = dfs_users (dfs, name_owner, keys, err);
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
