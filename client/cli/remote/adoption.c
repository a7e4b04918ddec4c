/* SPDX-License-Identifier: MPL-2.0 */
/* The preview and the takeover run the same code, so that they name the same omissions.
 */
#include "client/cli/remote/adoption.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/lib/internal.h"
#include "client/link/protection.h"
#include "client/link/revocations.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "msgs/auth/key_grant.h"

void adoption_warn (const adoption_t *self, const char *path, const char *format, ...)
{
    char text[1024];
    va_list arguments;

    va_start (arguments, format);
    vsnprintf (text, sizeof text, format, arguments);
    va_end (arguments);
    tool_error (path, "%s%s", self->applies ? "" : "in a takeover: ", text);
}

bool adoption_check (adoption_t *self, int rc, const char *path, const char *what,
                     const dfs_error_t *err)
{
    if (rc < 0)
        adoption_warn (self, path, "%s not copied: %s", what, err->text);
    if (rc < 0 && !credentials_is_refusal (rc) && rc != DFS_EVERSION &&
        !self->failure.code)
        self->failure = *err;
    return rc >= 0;
}

/* Returns the '@' before the cluster if NAME is remote among PRINCIPALS, or NULL. */
static const char *find_cluster (json_t *principals, const char *name)
{
    const char *at = strrchr (name, '@'), *id;
    const json_t *entry;

    if (!at || !strchr (at, '.')) /* only an email address can be a local name */
        return at;
    json_object_foreach (principals, id, entry)
    {
        if (strcmp (credentials_text (entry, "name"), name) == 0 &&
            !json_object_get (entry, "origin"))
            return NULL;
    }
    return at;
}

void adoption_record (adoption_t *self, const char *who, const char *path)
{
    if (!json_object_get (self->adopted, who))
        json_object_set_new (self->adopted, who, json_array ());
    json_array_append_new (json_object_get (self->adopted, who), out_text (path));
}

int adoption_share (adoption_t *self, const char *path, const char *who, int right,
                    dfs_error_t *err)
{
    const int rc = dfs_share (self->dfs, path, who, (enum dfs_right)right, err);

    adoption_record (self, who, path);
    self->shares += rc == 0;
    return rc;
}

/* --- users and groups --- */

char *adoption_name (const adoption_t *self, const char *who)
{
    const char *at = find_cluster (self->theirs, who);

    if (at && strcmp (at + 1, self->own_name) == 0)
        return memory_strndup (who, (size_t)(at - who));
    return memory_printf ("%s%s%s", who, at ? "" : "@", at ? "" : self->tree->cluster);
}

/* Returns the local principal that is the same as the old primary's ENTRY, or NULL. */
static const json_t *find_counterpart (const adoption_t *self, const json_t *entry)
{
    char *name = adoption_name (self, credentials_text (entry, "name"));
    const json_int_t home_id = credentials_number (
        entry, json_object_get (entry, "origin") ? "origin" : "number");
    const bool remote = find_cluster (self->ours, name);
    const json_t *local, *found = NULL;
    const char *id;

    json_object_foreach (self->ours, id, local)
    {
        if (strcmp (credentials_text (local, "name"), name) == 0 &&
            (credentials_number (local, remote ? "origin" : "number") == home_id ||
             (!remote && self->tree->rebuilt && !json_object_get (local, "owner") &&
              !json_object_get (local, "members") ==
                  !json_object_get (entry, "members"))))
            found = local;
    }
    free (name);
    return found;
}

/* Returns true if the takeover of another tree has put USER into the local GROUP. */
static bool was_member (const adoption_t *self, const json_t *group, const json_t *user)
{
    for (size_t i = 0; i < json_array_size (self->earlier); i++)
        if (link_group_includes (
                credentials_find (json_array_get (self->earlier, i),
                                  credentials_number (group, "number")),
                credentials_number (user, "number")))
            return true;
    return false;
}

/* A group that the old primary does not define must already exist here, and must have
 * no further members. */
static bool provide_group (adoption_t *self, const json_t *group)
{
    const json_t *members = json_object_get (group, "members"), *member;
    const json_t *local = find_counterpart (self, group);
    const char **names = memory_calloc (json_array_size (members) + 1, sizeof *names);
    char *name = adoption_name (self, credentials_text (group, "name"));
    const bool foreign = json_object_get (group, "origin");
    size_t i, n = 0, surplus = 0;
    dfs_error_t err;
    int rc = 0;

    json_array_foreach (json_object_get (local, "members"), i, member)
    {
        surplus += credentials_find (self->ours, json_integer_value (member)) != NULL;
    }
    json_array_foreach (members, i, member)
    {
        const json_t *user =
            credentials_find (self->theirs, json_integer_value (member));
        const json_t *same = find_counterpart (self, user);
        const bool included =
            link_group_includes (local, credentials_number (same, "number"));

        surplus -= included;
        if (same && (included || (!foreign && !was_member (self, local, same))))
            names[n++] = credentials_text (same, "name");
        else if (user)
            adoption_warn (self, self->tree->path,
                           "member %s of group %s not copied: %s",
                           credentials_text (user, "name"), name,
                           same ? "this cluster has its own list of members"
                                : "the user has no account in this cluster");
    }
    if (foreign && (!local || surplus > 0))
        rc = fail (&err, DFS_EEXIST,
                   "this group is missing here, or has further members");
    else if (!self->imports)
        rc = fail (&err, DFS_EVERSION, "this cluster needs format level 5");
    else if (!foreign && (rc = keys_validate_guest (name, &err)) == 0 && self->applies)
        rc = remote_group_set (self->dfs, name,
                               (uint32_t)credentials_number (group, "number"), names, n,
                               &err);
    adoption_check (self, rc, self->tree->path, name, &err);
    free (names);
    free (name);
    return rc == 0;
}

bool adoption_provide (adoption_t *self, const char *who, uint32_t id)
{
    json_t *entry = credentials_find (self->theirs, id);
    const char *key;

    if (id == 0) {
        char *name = adoption_name (self, who);
        bool found = false;

        json_object_foreach (self->ours, key, entry)
        {
            found |= strcmp (credentials_text (entry, "name"), name) == 0;
        }
        free (name);
        return found;
    }
    if (entry && !json_object_get (entry, "provided"))
        json_object_set_new (
            entry, "provided",
            json_boolean (json_object_get (entry, "members")
                              ? provide_group (self, entry)
                              : find_counterpart (self, entry) != NULL));
    return json_is_true (json_object_get (entry, "provided"));
}

int adoption_save (adoption_t *self, dfs_error_t *err)
{
    json_t *names = json_object (), *holders = json_pack ("{s:o}", "names", names),
           *keys = json_object (), *ids = json_object (), *copies = NULL, *entry;
    const char *id;

    json_decref (self->ours); /* it lacks the IDs of the new accounts */
    int rc = link_principals_list (self->dfs, self->tree->path, &self->ours, err);
    if (rc >= 0)
        rc = link_copies_find (&(tree_root_t){self->dfs, self->tree->path},
                               self->settings, self->theirs, &copies, err);
    if (rc >= 0)
        rc = link_copies_save_more (&(tree_root_t){self->dfs, self->tree->path},
                                    self->hidden, err);
    json_object_set_new (self->adopted, LINK_COPIES, copies);
    json_object_foreach (self->ours, id, entry)
    {
        const json_t *original =
            credentials_find (self->theirs, credentials_number (entry, "origin"));

        if (link_principal_is_from (entry, self->tree->cluster) &&
            (json_array_size (json_object_get (entry, "grants")) > 0 ||
             (json_object_get (entry, "members") &&
              find_counterpart (self, original) == entry)))
            json_object_set (keys, id, entry);
        if (!json_object_get (entry, "owner") &&
            json_object_get (self->adopted, credentials_text (entry, "name")))
            json_object_set (ids, credentials_text (entry, "name"),
                             json_object_get (entry, "number"));
    }
    json_object_set_new (self->adopted, LINK_IDS, ids);
    json_object_set_new (self->adopted, LINK_KEYS, keys);
    json_object_foreach (self->theirs, id, entry)
    {
        json_t *same = json_object_get (entry, "provided");

        if (json_is_true (same))
            same = json_object_get (find_counterpart (self, entry), "number");
        json_object_del (entry, "encrypted");
        json_object_set (holders, id, same);
        json_object_set (names, credentials_text (entry, "name"), same);
    }
    json_object_set (self->adopted, LINK_LOST, self->theirs);
    if (self->tree->omitted) /* the record lacks some permissions */
        json_object_clear (holders);
    json_object_set_new (self->adopted, LINK_HOLDERS, holders);
    return rc < 0 ? rc
                  : link_record_save (self->dfs, self->tree->path, LINK_ADOPTED,
                                      self->adopted, err);
}

/* --- access keys --- */

/* The remote user can still have the name from before a rename. */
static bool is_blocked (const adoption_t *self, uint32_t origin)
{
    const json_t *local;
    const char *id;

    json_object_foreach (self->ours, id, local)
    {
        if (link_principal_is_from (local, self->tree->cluster) &&
            !json_object_get (local, "owner") &&
            credentials_number (local, "origin") == origin &&
            json_object_get (local, "disabled"))
            return true;
    }
    return false;
}

/* Sets *NAME to the local owner of KEY. A remote user is never an
 * administrator, so the keys of an administrator go to the one who takes over. Any
 * other owner gets an account, with which nobody can authenticate yet. */
static int provide_owner (adoption_t *self, const json_t *key, char **name,
                          dfs_error_t *err)
{
    const json_t *user =
        credentials_find (self->theirs, credentials_number (key, "owner"));
    const json_t *local = find_counterpart (self, user);
    const bool admin = json_object_get (user, "admin");
    const uint32_t origin = (uint32_t)credentials_number (user, "number");

    *name = admin ? memory_strdup (self->administrator)
                  : adoption_name (self, credentials_text (user, "name"));
    if (!user || json_object_get (user, "disabled") ||
        (local ? json_object_get (local, "disabled") != NULL
               : is_blocked (self, origin)))
        return fail (err, DFS_EINVAL, "its owner is disabled");
    if (json_object_get (local, "admin") ||
        (!local && json_object_get (user, "origin")))
        return fail (err, DFS_EINVAL, "%s is not an ordinary user of this cluster",
                     *name);
    if (admin || local)
        return 0;
    int rc = keys_validate_guest (*name, err);
    if (rc == 0 && self->applies)
        rc = remote_user_set (self->dfs, *name, origin, NULL, 0, err);
    if (rc == 0) {
        json_object_set_new (self->ours, *name,
                             json_pack ("{s:s, s:i}", "name", *name, "origin", origin));
        adoption_warn (self, self->tree->path,
                       "%s can use only access keys in this cluster", *name);
    }
    return rc;
}

void adoption_provide_owners (adoption_t *self)
{
    const json_t *key;
    const char *id;

    json_object_foreach (self->theirs, id, key)
    {
        char *name = NULL;
        dfs_error_t err;

        if (link_principal_is_from (key, self->own_name))
            json_object_set_new (
                credentials_find (self->theirs, credentials_number (key, "owner")),
                "owns_our_key", json_true ());
        if (self->imports && !self->failure.code &&
            *credentials_text (key, "encrypted") &&
            provide_owner (self, key, &name, &err) < 0 &&
            !credentials_is_refusal (err.code))
            self->failure = err;
        free (name);
    }
}

/* Adds the old primary's GRANT to the new KEY. Its owner gets a permission that was
 * inherited there, and the key loses the actions that only this cluster would allow. */
static int adopt_grant (adoption_t *self, const json_t *grant, json_t *key,
                        dfs_error_t *err)
{
    const char *owner = credentials_text (key, "owner");
    const char *may = credentials_text (grant, "permission");
    const int had = (int)credentials_number (grant, "owner_right");
    const uint32_t all = key_actions_parse (may, strlen (may));
    const int needed = key_actions_bound (all & key_actions_of (had));
    char *dir = codec_unescape (credentials_text (grant, "dir"), NULL);
    char *path =
        memory_printf ("%s%s/", self->tree->path, strcmp (dir, "/") ? dir : "");
    const bool escapes = *dir != '/' || strstr (path, "/../");
    char text[KEY_ACTIONS_TEXT];
    dfs_rights_t here = {0};

    path[strlen (path) - 1] = 0;
    int rc = escapes ? fail (err, DFS_EINVAL, "a grant leaves the mirrored tree")
                     : dfs_rights (self->dfs, path, self->applies ? owner : NULL, &here,
                                   NULL, NULL, err);
    const bool gains =
        self->applies && all & key_actions_of (here.right) & ~key_actions_of (had);
    const uint32_t actions = gains ? all & key_actions_of (had) : all;
    if (gains)
        adoption_warn (self, path,
                       "key %s is limited to its owner's former permission here",
                       credentials_text (key, "name"));
    if (rc == 0 && here.modes_apply && find_cluster (self->ours, owner))
        adoption_warn (self, path, "modes are enforced, so key %s needs a UID for %s",
                       credentials_text (key, "name"), owner);
    if (rc == 0 && actions)
        json_array_append_new (json_object_get (key, "grants"),
                               json_pack ("{s:s, s:o, s:O*, s:O*}", "permission",
                                          key_actions_format (actions, text), "dir",
                                          out_text (path), "prefix",
                                          json_object_get (grant, "prefix"), "s3",
                                          json_object_get (grant, "s3")));
    /* The import comes first, because it refuses a path through a symbolic link. */
    if (rc == 0 && self->applies && (int)here.right < needed &&
        (rc = credentials_import_one (self->dfs, key, err)) == 0)
        rc = adoption_share (self, path, owner, needed, err);
    free (path);
    free (dir);
    return rc;
}

/* Completes the new KEY from the old primary's ORIGINAL, and imports it. */
static int import_key (adoption_t *self, const json_t *original, json_t *key,
                       dfs_error_t *err)
{
    const json_t *grants = json_object_get (original, "grants");
    const char *statements = link_key_statements (original);
    const bool extends = json_array_size (json_object_get (key, "grants")) > 0;
    char *config = clusters_config (NULL), *owner = NULL;
    int rc = 0;

    if (!json_object_get (original, "id") || json_object_get (original, "origin"))
        rc = fail (err, DFS_EINVAL, "it is not an access key of cluster %s",
                   self->tree->cluster);
    else if (!self->imports)
        rc = fail (err, DFS_EVERSION, "this cluster needs format level 5");
    else if (extends && strcmp (statements, link_key_statements (key)) != 0)
        rc =
            fail (err, DFS_EEXIST, "its copy from another takeover has another policy");
    else if (json_object_set_new (
                 key, "secret",
                 link_principals_secret (config, self->tree->cluster, original)) < 0)
        rc = fail (err, DFS_ENOENT, "%s",
                   *credentials_text (original, "encrypted")
                       ? "its secret needs the cluster invitation that dfs-link uses"
                       : "the mirror has no valid secret for it");
    if (rc == 0)
        rc = provide_owner (self, original, &owner, err);
    json_object_set_new (key, "owner", json_string (owner));
    /* Only the first grant of a key holds statements. */
    for (size_t i = extends && *statements; rc == 0 && i < json_array_size (grants);
         i++)
        rc = adopt_grant (self, json_array_get (grants, i), key, err);
    free (config);
    free (owner);
    return rc < 0 ? rc
                  : credentials_import_one (self->applies ? self->dfs : NULL, key, err);
}

/* A key from an earlier takeover keeps its grants in other trees. */
static void adopt_key (adoption_t *self, const json_t *original)
{
    const json_t *local = link_key_find (self->ours, original);
    const bool earlier =
        link_principal_is_from (local, self->tree->cluster) &&
        credentials_number (local, "origin") == credentials_number (original, "number");
    const char *name = credentials_text (original, "name");
    char *what = memory_printf ("key %s", name);
    json_t *grants = json_array ();
    json_t *key = json_pack ("{s:s#++, s:O*, s:O*, s:O*, s:O*, s:o}", "name", name,
                             (int)strcspn (name, "@"), "@", self->tree->cluster,
                             "origin", json_object_get (original, "number"), "id",
                             json_object_get (original, "id"), "expires_ns",
                             json_object_get (original, "expires_ns"), "disabled",
                             json_object_get (original, "disabled"), "grants", grants);
    dfs_error_t err;

    json_array_extend (grants, json_object_get (earlier ? local : NULL, "grants"));
    if (json_array_size (json_object_get (original, "grants")) > 0) {
        const int rc = local && !earlier
                           ? fail (&err, DFS_EEXIST, "a key of this cluster has its ID")
                           : import_key (self, original, key, &err);

        self->keys += adoption_check (self, rc, self->tree->path, what, &err);
    }
    json_decref (key);
    free (what);
}

void adoption_import_keys (adoption_t *self)
{
    const mirror_record_t *tree = self->tree;
    const json_t *key, *grant;
    const char *id;
    size_t i;

    self->hidden = json_object_size (self->theirs) == 0;
    json_object_foreach (self->theirs, id, key)
    {
        self->hidden |=
            json_object_get (key, "owner") && !json_object_get (key, "grants");
        if (json_object_get (key, "owner") && !self->failure.code &&
            (!link_principal_is_from (key, self->own_name) ||
             (tree->rebuilt && !link_key_find (self->ours, key))))
            adopt_key (self, key);
    }
    if (self->hidden)
        adoption_warn (
            self, tree->path,
            "access keys not copied: that needs a current dfs-link, format level "
            "5 in cluster %s, and an invitation with --admin",
            tree->cluster);
    if (self->keys > 0 && strcmp (tree->path, tree->source) != 0)
        adoption_warn (
            self, tree->path,
            "S3 clients must use this path, which differs from that in cluster %s",
            tree->cluster);
    json_object_foreach (self->ours, id, key)
    {
        const json_t *copy = link_key_find (self->theirs, key);
        bool reaches = false;

        json_array_foreach (json_object_get (key, "grants"), i, grant)
        {
            reaches |=
                link_grant_is_in (grant, tree) || !credentials_text (grant, "dir")[1];
        }
        const bool stale =
            reaches &&
            (link_key_is_stale (self->rebuilt, self->ours, key) ||
             link_key_find (json_object_get (self->rebuilt, LINK_KEYS), key));
        if (reaches && (stale || json_object_get (key, "id")) && !copy)
            adoption_warn (
                self, tree->path, "key %s of this cluster %s cluster %s lacks it",
                credentials_text (key, "name"),
                stale || json_object_get (key, "disabled") ? "is disabled, and"
                                                           : "stays valid, although",
                tree->cluster);
        if (link_principal_is_from (copy, self->own_name) &&
            (json_object_get (key, "disabled") ||
             (!reaches && json_array_size (json_object_get (copy, "grants")))))
            adoption_warn (self, tree->path,
                           "key %s is disabled here, or has lost its directory",
                           credentials_text (key, "name"));
    }
}
