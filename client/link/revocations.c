/* SPDX-License-Identifier: MPL-2.0 */
/* A key or a group belongs to the whole cluster, so these revocations also apply
 * outside the mirrored tree. */
#include "client/link/revocations.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/link/protection.h"
#include "common/log.h"
#include "common/memory.h"
#include "msgs/auth/names.h"

#define NAME(entry) credentials_text (entry, "name")

/* --- keys --- */

static int end_named_key (dfs_t *local, const char *name, uint64_t how,
                          dfs_error_t *err)
{
    if (how == KEY_REMOVE)
        return dfs_program_remove (local, name, err);
    const int rc =
        how == KEY_DISABLE ? DFS_EINVAL : dfs_program_set (local, name, NULL, how, err);
    /* The brokers refuse a time that has passed. */
    return rc == DFS_EINVAL ? dfs_user_disable (local, name, true, err) : rc;
}

int link_key_end (dfs_t *local, const json_t *list, const json_t *key, uint64_t how,
                  dfs_error_t *err)
{
    const json_t *owner = credentials_find (list, credentials_number (key, "owner"));
    char *name = memory_printf ("%s/%s", credentials_text (owner, "name"),
                                credentials_text (key, "name"));
    int rc = end_named_key (local, name, how, err);

    if (rc == DFS_ENOENT && how != KEY_REMOVE) /* only a shared name has the owner */
        rc = end_named_key (local, credentials_text (key, "name"), how, err);
    if (rc == 0 && how == KEY_DISABLE)
        log_warn ("key_disabled", "key=%s", credentials_text (key, "name"));
    free (name);
    return rc;
}

int link_keys_disable (const tree_root_t *tree, const json_t *dir, dfs_error_t *err)
{
    json_t *list, *key, *grant;
    int rc = link_principals_list (tree->dfs, tree->path, &list, err);
    const char *id;
    size_t i;

    json_object_foreach (list, id, key)
    {
        json_array_foreach (json_object_get (key, "grants"), i,
                            grant) if (rc == 0 && !json_object_get (key, "disabled") &&
                                       json_equal (dir, json_object_get (grant, "dir")))
            rc = link_key_end (tree->dfs, list, key, KEY_DISABLE, err);
    }
    json_decref (list);
    return rc < 0 ? rc : 0;
}

/* --- members --- */

static const json_t *member_at (const json_t *list, const json_t *group, size_t i)
{
    return credentials_find (list, json_integer_value (json_array_get (
                                       json_object_get (group, "members"), i)));
}

static size_t count_members (const json_t *group)
{
    return json_array_size (json_object_get (group, "members"));
}

static int remove_member (dfs_t *local, const json_t *group, const json_t *user,
                          dfs_error_t *err)
{
    const int rc = dfs_group_edit (local, NAME (group), &(const char *){NAME (user)}, 1,
                                   true, err);

    return credentials_is_refusal (rc) ? 0 : rc;
}

/* Returns true if the remote user or group COPY stands for ORIGINAL. */
static bool is_copy (const json_t *copy, const json_t *original, bool by_name)
{
    const char *name = NAME (copy), *at = strrchr (name, '@');

    if (!by_name)
        return json_equal (json_object_get (copy, "origin"),
                           json_object_get (original, "number"));
    return at && json_object_get (copy, "origin") &&
           strlen (NAME (original)) == (size_t)(at - name) &&
           strncmp (name, NAME (original), (size_t)(at - name)) == 0;
}

/* Returns true if the primary's USER is the local MEMBER. That user can belong to this
 * cluster, whose name is in that of the group COPY, to the primary or to a third one.
 */
static bool is_same (const json_t *user, const json_t *member, const json_t *copy,
                     bool rebuilt)
{
    const char *at = strrchr (NAME (copy), '@');

    if (at && link_principal_is_from (user, at + 1))
        return is_copy (user, member, rebuilt);
    return json_object_get (user, "origin") ? strcmp (NAME (user), NAME (member)) == 0
                                            : is_copy (member, user, true);
}

/* Removes USER from the local group for which COPY stands. Without a USER, that group
 * loses its permissions in TREE instead. */
static int limit_group (const tree_root_t *tree, const json_t *copy, const json_t *user,
                        bool rebuilt, dfs_error_t *err)
{
    json_auto_t *ours = NULL;
    int rc = credentials_list (tree->dfs, NULL, NULL, &ours, err);
    const json_t *group;
    const char *id;

    json_object_foreach (ours, id, group)
    {
        if (rc < 0 || !json_object_get (group, "members") ||
            !is_copy (copy, group, rebuilt))
            continue;
        if (!user)
            rc = link_end_holder (tree, NAME (group), err);
        for (size_t i = 0; user && rc == 0 && i < count_members (group); i++)
            if (is_same (user, member_at (ours, group, i), copy, rebuilt))
                rc = remove_member (tree->dfs, group, member_at (ours, group, i), err);
    }
    return rc;
}

/* A group also ends with its last member. No comparison of directories notices that,
 * because their hashes stay. The end of an account is not repeated. */
int link_members_limit (const tree_root_t *tree, json_t *copies, const json_t *old,
                        json_t *now, bool rebuilt, dfs_error_t *err)
{
    bool followed = false;
    json_t *entry;
    const char *id;
    int rc = 0;

    json_object_foreach (copies ? now : NULL, id, entry)
    {
        followed |= json_object_get (json_object_get (old, id), "followed") != NULL;
        json_object_set_new (entry, "followed", json_true ());
    }
    json_object_foreach (copies, id, entry)
    {
        const json_t *before = followed ? json_object_get (old, id) : entry,
                     *copy = json_object_get (now, id);

        if (rc == 0 && json_object_get (before, "members") && !copy)
            rc = limit_group (tree, entry, NULL, rebuilt, err);
        for (size_t i = 0; rc == 0 && copy && i < count_members (before); i++) {
            const json_t *user = member_at (now, before, i);

            if (user &&
                !link_group_includes (copy, credentials_number (user, "number")))
                rc = limit_group (tree, entry, user, rebuilt, err);
        }
    }
    return rc;
}

int link_keys_of_primaries (dfs_t *dfs, json_t **out, dfs_error_t *err)
{
    mirror_records_t records = {0};
    int rc = mirror_records_load (dfs, &records, err);

    *out = json_array ();
    for (size_t i = 0; rc == 0 && i < records.n; i++) {
        json_auto_t *adopted = NULL;

        if (records.all[i].is_primary)
            rc = link_record_load (dfs, records.all[i].path, LINK_ADOPTED, &adopted,
                                   err);
        json_array_append (*out, json_object_get (adopted, LINK_KEYS));
    }
    mirror_records_clear (&records);
    return rc;
}

/* --- a rebuilt cluster --- */

static const json_t *owner_of (const json_t *list, const json_t *key)
{
    return credentials_find (list, credentials_number (key, "owner"));
}

/* Returns the principal of the LOST cluster that is the same as ENTRY of OURS. */
static const json_t *find_lost (json_t *lost, const json_t *ours, const json_t *entry)
{
    const json_t *was;
    const char *id;

    json_object_foreach (lost, id, was)
    {
        const json_t *access = json_object_get (was, "id");

        if ((access ? json_equal (access, json_object_get (entry, "id"))
                    : strcmp (NAME (was), NAME (entry)) == 0) &&
            strcmp (NAME (owner_of (lost, was)), NAME (owner_of (ours, entry))) == 0)
            return was;
    }
    return NULL;
}

bool link_key_is_stale (const json_t *adopted, const json_t *ours, const json_t *key)
{
    json_t *lost = json_object_get (adopted, LINK_LOST);
    const json_t *was = find_lost (lost, ours, key),
                 *grants = json_object_get (was, "grants");

    return json_object_size (lost) > 0 && !names_is_download_link (NAME (key)) &&
           (!was || json_object_get (was, "disabled") ||
            json_object_get (owner_of (lost, was), "disabled") ||
            (grants && json_array_size (grants) == 0));
}

/* Returns 1 if the secrets differ. A renewal can keep the ID of a key. */
static int compare_secrets (dfs_t *local, const json_t *key, dfs_t *remote,
                            const json_t *copy, dfs_error_t *err)
{
    const uint32_t our = (uint32_t)credentials_number (key, "number"),
                   their = (uint32_t)credentials_number (copy, "number");
    json_auto_t *ours = NULL, *theirs = NULL;
    int rc = credentials_list (local, "/", &our, &ours, err);

    if (rc < 0 || (rc = credentials_list (remote, "/", &their, &theirs, err)) < 0)
        return rc;
    const char *secret = credentials_text (credentials_find (theirs, their), "secret");
    return *secret && strcmp (secret, credentials_text (credentials_find (ours, our),
                                                        "secret")) != 0;
}

static int limit_key (dfs_t *local, dfs_t *remote, const json_t *adopted, json_t *now,
                      const json_t *ours, const json_t *key, dfs_error_t *err)
{
    const json_t *copy = link_key_find (now, key),
                 *was = find_lost (json_object_get (adopted, LINK_LOST), ours, key);
    const uint64_t expiry = (uint64_t)credentials_number (was, "expires_ns"),
                   own = (uint64_t)credentials_number (key, "expires_ns");
    int rc = link_key_is_stale (adopted, ours, key);

    if (rc == 0 && remote && copy)
        rc = compare_secrets (local, key, remote, copy, err);
    if (rc > 0 || (rc == 0 && expiry && (!own || expiry < own)))
        rc = link_key_end (local, ours, key, rc ? KEY_DISABLE : expiry, err);
    return rc;
}

/* Only the groups that had a permission in the tree are limited. */
int link_rebuilt_limit (const tree_root_t *tree, dfs_t *remote, const json_t *adopted,
                        json_t *now, dfs_error_t *err)
{
    json_t *lost = json_object_get (adopted, LINK_LOST);
    json_auto_t *ours = NULL;
    const json_t *entry;
    const char *id;
    int rc = link_members_limit (tree, json_object_get (adopted, LINK_KEYS), NULL, now,
                                 true, err);

    if (rc == 0)
        rc = link_principals_list (tree->dfs, tree->path, &ours, err);
    json_object_foreach (ours, id, entry)
    {
        if (rc < 0 || json_object_get (entry, "disabled") ||
            json_object_get (entry, "admin"))
            continue;
        const json_t *was = find_lost (lost, ours, entry);
        const size_t n = json_object_get (was, "provided") ? count_members (entry) : 0;

        if (json_array_size (json_object_get (entry, "grants")) > 0)
            rc = limit_key (tree->dfs, remote, adopted, now, ours, entry, err);
        else if (json_object_get (was, "disabled") && !json_object_get (was, "owner"))
            rc = dfs_user_disable (tree->dfs, NAME (entry), true, err);
        rc = credentials_is_refusal (rc) ? 0 : rc;
        for (size_t i = 0; rc == 0 && i < n; i++) {
            const json_t *user = member_at (ours, entry, i);

            if (user &&
                !link_group_includes (
                    was, credentials_number (find_lost (lost, ours, user), "number")))
                rc = remove_member (tree->dfs, entry, user, err);
        }
    }
    return rc < 0 ? rc : 0;
}

/* --- a takeover that no demotion follows --- */

int link_records_forget (dfs_t *dfs, const char *path, bool is_primary,
                         dfs_error_t *err)
{
    const char *kinds[] = {LINK_PRINCIPALS, LINK_REBUILT,     LINK_PROTECTED,
                           LINK_PLACES,     LINK_MORE_COPIES, LINK_DIRECTORIES};
    json_auto_t *adopted = NULL;
    int rc = link_record_load (dfs, path, LINK_ADOPTED, &adopted, err);
    const json_t *paths;
    const char *who;
    void *next;

    json_object_set (adopted, LINK_FORMER, json_object_get (adopted, LINK_KEYS));
    json_object_foreach_safe (adopted, next, who, paths)
    {
        if (!json_is_array (paths) && strcmp (who, LINK_IDS) != 0 &&
            strcmp (who, LINK_FORMER) != 0)
            json_object_del (adopted, who);
    }
    if (rc == 0)
        rc = link_record_save (dfs, path, LINK_ADOPTED,
                               json_object_size (adopted) ? adopted : NULL, err);
    for (size_t i = 0; rc == 0 && i < sizeof kinds / sizeof *kinds; i++)
        rc = link_record_save (dfs, path, kinds[i], NULL, err);
    return rc < 0 || is_primary ? rc
                                : link_record_save (dfs, path, LINK_KEPT, NULL, err);
}

int link_takeover_end (const tree_root_t *tree, const char *cluster, dfs_error_t *err)
{
    const mirror_record_t record = {.path = (char *)(uintptr_t)tree->path,
                                    .cluster = (char *)(uintptr_t)cluster};
    json_auto_t *adopted = NULL, *list = NULL, *kept = NULL;
    int rc = link_record_load (tree->dfs, tree->path, LINK_ADOPTED, &adopted, err);
    bool took_over = json_object_size (adopted) > 0;
    const json_t *key;
    const char *id;

    if (rc == 0 &&
        (rc = link_record_load (tree->dfs, tree->path, LINK_KEPT, &kept, err)) == 0 &&
        json_object_size (kept) > 0 && link_end_kept (tree, kept, err) < 0)
        return err->code;
    if (rc == 0) /* the record may lack the keys */
        rc = link_principals_list (tree->dfs, tree->path, &list, err);
    json_object_foreach (list, id, key)
    {
        took_over |= link_principal_is_from (key, cluster) &&
                     json_array_size (json_object_get (key, "grants")) > 0;
    }
    if (rc < 0 || !took_over)
        return rc > 0 || rc == DFS_EPERM || rc == DFS_ENOENT ? 0 : rc;
    char *users = memory_printf ("@%s", cluster);
    rc = link_end_holder (tree, users, err); /* the record misses renamed paths */
    free (users);
    return rc < 0 ? rc : link_principals_withdraw (tree->dfs, &record, err);
}
