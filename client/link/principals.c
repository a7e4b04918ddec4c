/* SPDX-License-Identifier: MPL-2.0 */
/* A secret is encrypted with the key file of the cluster invitation. That file is not
 * in the metadata, and its holder could request the secret from the primary anyway. */
#include "client/link/principals.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/link/protection.h"
#include "client/link/revocations.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/auth/access_secret.h"
#include "msgs/auth/key_grant.h"
#include "msgs/config/cluster.h"
#include "msgs/path.h"

bool link_principal_is_from (const json_t *entry, const char *cluster)
{
    const char *at = strrchr (credentials_text (entry, "name"), '@');

    return at && strcmp (at + 1, cluster) == 0 && json_object_get (entry, "origin");
}

bool link_group_includes (const json_t *group, json_int_t id)
{
    const json_t *members = json_object_get (group, "members");

    for (size_t i = 0; i < json_array_size (members); i++)
        if (json_integer_value (json_array_get (members, i)) == id)
            return true;
    return false;
}

static bool agree (const json_t *a, const json_t *b, const char *key)
{
    return json_equal (json_object_get (a, key), json_object_get (b, key));
}

const json_t *link_key_find (json_t *list, const json_t *key)
{
    const json_t *other;
    const char *id;

    json_object_foreach (list, id, other)
    {
        if (json_equal (json_object_get (other, "id"), json_object_get (key, "id")))
            return other;
    }
    return NULL;
}

int link_principals_list (dfs_t *dfs, const char *dir, json_t **out, dfs_error_t *err)
{
    const int refusal = credentials_list (dfs, dir, NULL, out, err);
    const char *id;
    json_t *entry;

    if (refusal != DFS_EPERM && refusal != DFS_EVERSION)
        return refusal;
    json_decref (*out);
    const int rc = credentials_list (dfs, NULL, NULL, out, err);
    json_object_foreach (*out, id, entry)
    {
        json_object_del (entry, "grants");
        if (refusal == DFS_EPERM && json_object_get (entry, "admin") &&
            strcmp (credentials_text (entry, "name"), client_user (dfs)) == 0)
            return fail (err, refusal, "the list of credentials was denied");
    }
    return rc < 0 && rc != DFS_EVERSION ? rc : 1;
}

/* --- secrets --- */

static bool load_invitation_key (const char *config, const char *name, keypair_t *pair)
{
    char *path = cluster_known (config, name);
    cluster_t *cluster = cluster_load_client (path, NULL);
    const bool found =
        cluster && cluster->secure &&
        keys_load_secret (cluster->keys_dir, "user", cluster->user, pair, NULL) == 0;

    cluster_destroy (&cluster);
    free (path);
    return found;
}

static json_t *decrypt_secret (const keypair_t *pair, const json_t *key)
{
    uint8_t stored[ACCESS_ENCRYPTED_LEN];
    char text[ACCESS_TEXT_MAX + 1];

    return digest_unhex (credentials_text (key, "encrypted"), stored, sizeof stored) ==
                       0 &&
                   access_secret_decrypt (pair->secret_key,
                                          &(ProtobufCBinaryData){sizeof stored, stored},
                                          text)
               ? json_string (text)
               : NULL;
}

json_t *link_principals_secret (const char *config, const char *cluster,
                                const json_t *key)
{
    keypair_t pair;
    json_t *secret = load_invitation_key (config, cluster, &pair)
                         ? decrypt_secret (&pair, key)
                         : NULL;

    explicit_bzero (&pair, sizeof pair);
    return secret;
}

/* The primary audits each request, so an unchanged secret comes from the OLD record. An
 * empty text records that the key has no valid secret. */
static int record_secret (dfs_t *remote, const keypair_t *pair, const json_t *old,
                          json_t *key, dfs_error_t *err)
{
    const uint32_t id = (uint32_t)credentials_number (key, "number");
    json_t *list, *kept = json_object_get (old, "encrypted");
    json_t *known = decrypt_secret (pair, old);
    const bool usable = known || (kept && json_string_length (kept) == 0);
    uint8_t stored[ACCESS_ENCRYPTED_LEN];
    char text[2 * ACCESS_ENCRYPTED_LEN + 1] = "";

    json_decref (known);
    if (usable && agree (old, key, "id") && agree (old, key, "tag"))
        return json_object_set (key, "encrypted", kept);
    const int rc = credentials_list (remote, "/", &id, &list, err);
    const char *secret = credentials_text (credentials_find (list, id), "secret");
    if (*secret && strlen (secret) <= ACCESS_TEXT_MAX) {
        access_secret_encrypt (
            pair->secret_key,
            &(ProtobufCBinaryData){strlen (secret), (uint8_t *)(uintptr_t)secret},
            stored);
        digest_hex (stored, sizeof stored, text);
    }
    json_object_set_new (key, "encrypted", json_string (text));
    json_decref (list);
    return rc;
}

/* --- following the primary --- */

static int revoke_entry (dfs_t *local, const char *cluster, const json_t *list,
                         const json_t *entry, const json_t *principals,
                         dfs_error_t *err)
{
    const json_t *original =
        credentials_find (principals, credentials_number (entry, "origin"));
    const json_t *owner =
        credentials_find (principals, credentials_number (original, "owner"));
    const json_t *members = json_object_get (entry, "members");
    const char *name = credentials_text (entry, "name");
    int rc = 0;

    if (json_object_get (entry, "owner") &&
        (!owner || json_object_get (owner, "disabled") ||
         json_object_get (original, "disabled") ||
         (json_object_get (original, "id") && !agree (original, entry, "id"))))
        rc = link_key_end (local, list, entry, KEY_REMOVE, err);
    if (members && !original)
        rc = dfs_group_edit (local, name, NULL, 0, true, err);
    for (size_t i = 0; rc == 0 && original && i < json_array_size (members); i++) {
        const json_t *user =
            credentials_find (list, json_integer_value (json_array_get (members, i)));

        if (link_principal_is_from (user, cluster) &&
            !link_group_includes (original, credentials_number (user, "origin")))
            rc = dfs_group_edit (local, name,
                                 &(const char *){credentials_text (user, "name")}, 1,
                                 true, err);
    }
    return rc;
}

int link_principals_revoke (dfs_t *local, const char *cluster, const char *except,
                            const json_t *principals, dfs_error_t *err)
{
    json_t *list = NULL, *entry;
    const char *id;
    int rc = mirror_records_taken_from (local, cluster, except, err);

    if (rc == 0)
        rc = credentials_list (local, NULL, NULL, &list, err);
    json_object_foreach (list, id, entry)
    {
        if (rc == 0 && link_principal_is_from (entry, cluster))
            rc = revoke_entry (local, cluster, list, entry, principals, err);
    }
    json_decref (list);
    return rc;
}

/* Returns 1 if no grant among OTHERS has the directory and the policy of GRANT. Grants
 * have no history, so a directory that has moved since VERSION must wait. */
static int is_surplus (const json_t *grant, const json_t *others,
                       const tree_root_t *tree, uint64_t version, dfs_error_t *err)
{
    tree_entry_t then = {0}, now = {0};

    for (size_t i = 0; i < json_array_size (others); i++)
        if (agree (grant, json_array_get (others, i), "dir") &&
            strcmp (credentials_text (grant, "s3"),
                    credentials_text (json_array_get (others, i), "s3")) == 0)
            return 0;
    char *dir = codec_unescape (credentials_text (grant, "dir"), NULL);
    dfs_read_at (tree->dfs, version);
    int rc = dir[1] ? tree_stat (tree, dir + 1, 0, &then, err)
                    : json_object_get (grant, "s3") != NULL;
    dfs_read_at (tree->dfs, 0);
    if (then.inode && (rc = tree_stat (tree, dir + 1, 0, &now, err)) == 0)
        rc = now.inode == then.inode;
    tree_entry_clear (&then);
    tree_entry_clear (&now);
    free (dir);
    return rc;
}

/* Returns true if the primary has revoked the copy of a key that its takeover has
 * ADOPTED. A new secret ends the origin of the COPY, which is NULL after a removal. */
static bool is_revoked (const json_t *adopted, const json_t *copy)
{
    return adopted &&
           (!agree (adopted, copy, "origin") || !agree (adopted, copy, "owner") ||
            json_object_get (copy, "disabled"));
}

/* A grant follows its directory through a rename, but not into a copy, and cannot be
 * changed. */
int link_keys_limit (const tree_root_t *local, const tree_root_t *remote,
                     json_t *theirs, json_t *adopted, bool former, uint64_t version,
                     dfs_error_t *err)
{
    json_t *ours, *key;
    int rc = link_principals_list (local->dfs, local->path, &ours, err);
    const char *id;

    json_object_foreach (ours, id, key)
    {
        const json_t *copy = link_key_find (theirs, key),
                     *was = link_key_find (adopted, key),
                     *others = json_object_get (copy, "grants"), *grant;
        const uint64_t expiry = (uint64_t)credentials_number (copy, "expires_ns"),
                       own = (uint64_t)credentials_number (key, "expires_ns");

        if (rc != 0 || json_object_get (key, "disabled") ||
            (former &&
             (!was || json_array_size (json_object_get (key, "grants")) == 0)))
            continue;
        rc = is_revoked (was, copy);
        for (size_t i = 0;
             rc == 0 && version && others && json_object_get (copy, "origin") &&
             (grant = json_array_get (json_object_get (key, "grants"), i));
             i++)
            rc = is_surplus (grant, others, remote, version, err);
        if (rc > 0)
            rc = link_key_end (local->dfs, ours, key, KEY_DISABLE, err);
        else if (rc == 0 && was && expiry && !agree (was, copy, "expires_ns") &&
                 (!own || expiry < own))
            rc = link_key_end (local->dfs, ours, key, expiry, err);
    }
    json_decref (ours);
    return rc;
}

/* Loads the primary's LINK_ADOPTED, unless its takeover is incomplete. The repetition
 * of that takeover removes the keys for a moment. Returns 1 while the takeover may
 * still import grants. Its record of principals predates the demotion. */
static int load_adopted (dfs_t *remote, const char *path, json_t **out,
                         dfs_error_t *err)
{
    dfs_rights_t rights = {0};
    json_t *pending;
    int rc = link_record_load (remote, path, LINK_PRINCIPALS, &pending, err);

    if (rc == 0 && json_object_size (pending) == 0)
        rc = link_record_load (remote, path, LINK_ADOPTED, out, err);
    else if (rc == 0)
        rc = dfs_rights (remote, path, NULL, &rights, NULL, NULL, err);
    json_decref (pending);
    return rc < 0 && rc != DFS_EPERM ? rc : rights.in_mirror != 0;
}

/* After a canceled takeover, TREE is an ordinary mirror, but the primary still has the
 * copies of the local keys from its own takeover. */
static int limit_originals (dfs_t *local, dfs_t *remote, const mirror_record_t *tree,
                            json_t *now, uint64_t version, dfs_error_t *err)
{
    json_auto_t *adopted = NULL;
    const int rc = link_record_load (remote, tree->source, LINK_ADOPTED, &adopted, err);
    json_t *former = json_object_get (adopted, LINK_FORMER);

    return rc < 0 || json_object_size (former) == 0
               ? rc
               : link_keys_limit (&(tree_root_t){local, tree->path},
                                  &(tree_root_t){remote, tree->source}, now, former,
                                  true, version, err);
}

/* Returns the OLD record without the access that the list NOW lacks. A primary that has
 * gone back in time gives the recorded IDs to other users, groups and keys. */
static json_t *keep_common (const json_t *old, const json_t *now)
{
    static const char *const identity[] = {"name", "origin", "admin",     "owner",
                                           "id",   "tag",    "expires_ns"};
    json_t *common = json_deep_copy (old), *entry;
    const char *id;
    void *next;

    json_object_foreach_safe (common, next, id, entry)
    {
        const json_t *other = json_object_get (now, id);
        json_t *members = json_object_get (entry, "members");
        bool same = true;

        for (size_t i = json_array_size (members); i-- > 0;)
            if (!link_group_includes (other,
                                      json_integer_value (json_array_get (members, i))))
                json_array_remove (members, i);
        if (json_object_get (other, "disabled"))
            json_object_set_new (entry, "disabled", json_true ());
        for (size_t i = 0; i < sizeof identity / sizeof *identity; i++)
            same &= json_object_get (entry, identity[i])
                        ? agree (entry, other, identity[i])
                        : !json_object_get (other, identity[i]);
        if (!same)
            json_object_del (common, id);
    }
    return common;
}

int link_principals_refresh (dfs_t *local, dfs_t *remote, const char *config,
                             const mirror_record_t *tree, uint64_t version,
                             dfs_error_t *err)
{
    json_t *old = NULL, *now = NULL, *adopted = NULL, *entry;
    keypair_t pair;
    const bool encrypts = load_invitation_key (config, tree->cluster, &pair);
    const char *id;
    int rc = tree->demoted ? load_adopted (remote, tree->source, &adopted, err) : 0;
    const uint64_t compared = rc == 0 ? version : 0;

    const int hidden = rc =
        rc < 0 ? rc : link_principals_list (remote, tree->source, &now, err);

    if (rc >= 0)
        rc = link_record_load (local, tree->path, LINK_PRINCIPALS, &old, err);
    json_object_foreach (now, id, entry)
    {
        const json_t *before = json_object_get (old, id);
        json_t *grants = json_object_get (entry, "grants");

        json_object_del (entry, "machines");
        if (!version) {
            json_array_clear (grants);
            json_array_extend (grants, json_object_get (before, "grants"));
        }
        if (rc == 0 && encrypts && json_array_size (grants) > 0 &&
            json_object_get (entry, "id") && !json_object_get (entry, "origin"))
            rc = record_secret (remote, &pair, before, entry, err);
    }
    if (rc == 0) /* before the record forgets the removed members */
        rc = link_members_limit (&(tree_root_t){local, tree->path},
                                 json_object_get (adopted, LINK_KEYS), old, now,
                                 tree->rebuilt, err);
    if (rc == 0 && tree->rebuilt && !tree->local_version && adopted &&
        (rc = link_record_save (local, tree->path, LINK_REBUILT, adopted, err)) == 0)
        rc = link_rebuilt_limit (&(tree_root_t){local, tree->path},
                                 version ? remote : NULL, adopted, now, err);
    json_t *record =
        tree->went_back && !version ? keep_common (old, now) : json_incref (now);
    if (rc == 0 && !tree->demoted && !hidden && !json_equal (old, record))
        rc = limit_originals (local, remote, tree, now, version, err);
    if (rc >= 0 && !json_equal (old, record) &&
        (rc = link_principals_revoke (local, tree->cluster, tree->id ? tree->id : "",
                                      record, err)) >= 0)
        rc = link_record_save (local, tree->path, LINK_PRINCIPALS, record, err);
    json_decref (record);
    if (rc == 0 && tree->demoted)
        rc = link_keys_limit (
            &(tree_root_t){local, tree->path}, &(tree_root_t){remote, tree->source},
            now, json_object_get (adopted, LINK_KEYS), false, compared, err);
    rc = rc < 0 ? rc : (int)json_object_size (now);
    explicit_bzero (&pair, sizeof pair);
    json_decref (adopted);
    json_decref (old);
    json_decref (now);
    return rc;
}

/* --- withdrawing a takeover --- */

bool link_grant_is_in (const json_t *grant, const mirror_record_t *tree)
{
    char *dir = codec_unescape (credentials_text (grant, "dir"), NULL);
    const bool inside = path_is_within (dir, tree->path);

    free (dir);
    return inside;
}

const char *link_key_statements (const json_t *key)
{
    const char *text =
        credentials_text (json_array_get (json_object_get (key, "grants"), 0), "s3");

    return key_policy_is_text (text) ? text : "";
}

/* A KEY that also reaches another tree is imported again with those grants. The
 * statements of its policy move to the first of them. */
static int withdraw_key (dfs_t *local, const mirror_record_t *tree, const json_t *list,
                         json_t *key, dfs_error_t *err)
{
    const uint32_t id = (uint32_t)credentials_number (key, "number");
    json_t *grants = json_object_get (key, "grants"), *secrets = NULL;
    json_auto_t *first = json_incref (json_array_get (grants, 0));
    const bool has_statements = *link_key_statements (key);
    const size_t n = json_array_size (grants);

    for (size_t i = n; i-- > 0;)
        if (link_grant_is_in (json_array_get (grants, i), tree))
            json_array_remove (grants, i);
    if (json_array_size (grants) == 0)
        return link_key_end (local, list, key, KEY_REMOVE, err);
    int rc = json_array_size (grants) == n
                 ? 1
                 : credentials_list (local, "/", &id, &secrets, err);
    if (has_statements && !*link_key_statements (key)) {
        json_t *moved = json_copy (json_array_get (grants, 0));

        json_object_set_new (moved, "permission", json_string ("list"));
        json_object_set (moved, "s3", json_object_get (first, "s3"));
        json_array_insert_new (grants, 0, moved);
    }
    json_object_set (key, "secret",
                     json_object_get (credentials_find (secrets, id), "secret"));
    if (rc == 0)
        rc = credentials_detach_key (list, key)
                 ? link_key_end (local, list, credentials_find (secrets, id),
                                 KEY_REMOVE, err)
                 : credentials_import_one (local, key, err);
    json_decref (secrets);
    return rc < 0 ? rc : 0;
}

int link_principals_withdraw (dfs_t *local, const mirror_record_t *tree,
                              dfs_error_t *err)
{
    json_t *adopted, *list = NULL, *entry;
    int rc = link_record_load (local, tree->path, LINK_ADOPTED, &adopted, err);
    const int hidden = rc < 0 ? rc : link_principals_list (local, "/", &list, err);
    const char *who, *text;

    rc = hidden < 0 ? hidden : 0;
    json_object_foreach (adopted, who, entry)
    {
        const json_t *now = credentials_find (
            list, credentials_number (json_object_get (adopted, LINK_IDS), who));
        const char *name = now ? credentials_text (now, "name") : who;

        for (size_t i = 0;
             rc == 0 && (text = json_string_value (json_array_get (entry, i))); i++) {
            char *path = codec_unescape (text, NULL);

            rc = link_settings_lower (local, path, name, DFS_RIGHT_NONE, err);
            free (path);
        }
    }
    json_object_foreach (list, who, entry)
    {
        if (rc == 0 && !hidden && json_object_get (entry, "owner") &&
            link_principal_is_from (entry, tree->cluster))
            rc = withdraw_key (local, tree, list, entry, err);
    }
    json_decref (adopted);
    json_decref (list);
    return rc < 0 ? rc : link_record_save (local, tree->path, LINK_ADOPTED, NULL, err);
}
