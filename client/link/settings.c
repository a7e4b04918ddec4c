/* SPDX-License-Identifier: MPL-2.0 */
/* The record is kept in memory as a JSON object. It has entries only for directories
 * that have a quota, permissions or a protection, or that are unreadable. */
#include "client/link/settings.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/link/protection.h"
#include "client/tool/admin/credentials.h"
#include "common/error.h"
#include "common/hash/digest.h"
#include "common/memory.h"

/* The keys are the paths in hexadecimal, because a JSON key must be UTF-8. */
struct link_settings {
    char *path;
    json_t *directories, *kept;
    json_t *visited; /* the keys that the running comparison has visited */
    bool changed;
};

static char *key_of (const char *path)
{
    char *key = memory_zalloc (2 * strlen (path) + 1);

    digest_hex ((const uint8_t *)path, strlen (path), key);
    return key;
}

static uint64_t number (const json_t *entry, const char *key)
{
    return (uint64_t)json_integer_value (json_object_get (entry, key));
}

/* --- the file --- */

link_settings_t *link_settings_load (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    link_settings_t *self = memory_zalloc (sizeof *self);

    self->path = memory_strdup (path);
    self->visited = json_object ();
    if (link_record_load (dfs, path, LINK_DIRECTORIES, &self->directories, err) < 0 ||
        link_record_load (dfs, path, LINK_KEPT, &self->kept, err) < 0)
        link_settings_destroy (&self);
    return self;
}

void link_settings_destroy (link_settings_t **self_p)
{
    link_settings_t *self = *self_p;

    if (!self)
        return;
    json_decref (self->directories);
    json_decref (self->kept);
    json_decref (self->visited);
    free (self->path);
    free (self);
    *self_p = NULL;
}

int link_settings_save (link_settings_t *self, dfs_t *dfs, dfs_error_t *err)
{
    if (!self->changed)
        return 0;
    int rc = link_record_save (dfs, self->path, LINK_KEPT,
                               json_object_size (self->kept) ? self->kept : NULL, err);
    if (rc == 0)
        rc = link_record_save (dfs, self->path, LINK_DIRECTORIES, self->directories,
                               err);
    self->changed = rc < 0;
    return rc;
}

/* --- comparisons --- */

void link_settings_begin (link_settings_t *self, bool demoted)
{
    if (!demoted && json_object_size (self->kept) > 0)
        self->changed = json_object_clear (self->kept) == 0;
    json_object_clear (self->visited);
}

static int add_share (const dfs_grant_t *grant, void *entry)
{
    json_object_set_new (json_object_get (entry, "shares"), grant->who,
                         json_integer (grant->right));
    if (grant_holder_id (grant))
        json_object_set_new (json_object_get (entry, "ids"), grant->who,
                             json_integer (grant_holder_id (grant)));
    return 0;
}

/* Adds the public grants of the directory SOURCE to ENTRY. */
static int fetch_public (dfs_t *dfs, const char *source, json_t *entry,
                         dfs_error_t *err)
{
    dfs_public_t policy;
    int rc = dfs_public_get (dfs, source, &policy, err);

    if (rc < 0 || !policy.document)
        return rc;
    json_t *grants = json_array ();
    for (size_t i = 0; i < policy.n_grants; i++) {
        const dfs_public_grant_t *grant = &policy.grants[i];
        char *key = key_of (grant->key);
        json_array_append_new (grants, json_pack ("{s:s, s:i, s:b}", "key", key,
                                                  "actions", (int)grant->actions,
                                                  "prefix", grant->prefix));
        free (key);
    }
    char *document = key_of (policy.document);
    json_object_set_new (
        entry, "public",
        json_pack ("{s:s, s:o}", "document", document, "grants", grants));
    free (document);
    dfs_public_clear (&policy);
    return 0;
}

/* Adds the permissions of PATH to ENTRY. FROM is compared at an earlier version, so
 * PATH may no longer exist; the next comparison finds that removal. */
static int fetch_shares (const tree_root_t *from, const char *path, json_t *entry,
                         dfs_error_t *err)
{
    char *source = tree_join (from->path, path);
    dfs_rights_t rights;

    json_object_update_new (entry, json_pack ("{s:{}, s:{}}", "shares", "ids"));
    int rc = dfs_rights (from->dfs, source, NULL, &rights, add_share, entry, err);
    if (rc == 0 && rights.is_public)
        rc = fetch_public (from->dfs, source, entry, err);
    if (rc < 0)
        json_object_set_new (entry, "hash", json_integer (0));
    free (source);
    return rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

int link_settings_note (link_settings_t *self, const tree_root_t *from,
                        const char *path, const tree_entry_t *extra, dfs_error_t *err)
{
    const bool plain = !extra->denied && !extra->shares && !extra->quota_bytes &&
                       !extra->quota_files && !extra->is_private &&
                       !extra->enforces_modes;
    int rc = 0;

    if (plain && json_object_size (self->directories) == 0)
        return 0;
    char *key = key_of (path);
    json_t *old = json_object_get (self->directories, key);
    if (plain)
        self->changed |= json_object_del (self->directories, key) == 0;
    else {
        json_t *entry = json_pack (
            "{s:b, s:b, s:b, s:I, s:I, s:I}", "omitted", extra->denied, "private",
            extra->is_private, "enforces_modes", extra->enforces_modes, "quota_bytes",
            (json_int_t)extra->quota_bytes, "quota_files",
            (json_int_t)extra->quota_files, "hash", (json_int_t)extra->shares);
        /* The hash covers the author of public grants, but not their content. */
        if (extra->shares && number (old, "hash") == extra->shares &&
            !json_object_get (old, "public") &&
            json_object_size (json_object_get (old, "ids")) > 0)
            json_object_update_missing (entry, old);
        else if (extra->shares)
            rc = fetch_shares (from, path, entry, err);
        self->changed |= !json_equal (old, entry);
        json_object_set_new (self->directories, key, entry);
        json_object_set_new (self->visited, key, json_true ());
    }
    free (key);
    return rc == DFS_EPERM ? 0 : rc;
}

/* Returns true if the path of KEY, or a directory above it, is a key of REMOVED. */
static bool is_removed (const json_t *removed, const char *key)
{
    for (size_t len = strlen (key), at = 2; at <= len; at += 2)
        if ((at == len || strncmp (key + at, "2f", 2) == 0) &&
            json_object_getn (removed, key, at))
            return true;
    return false;
}

static int note_removed (const tree_step_t *step, void *removed, dfs_error_t *err)
{
    (void)err;
    if (tree_step_deletes (step) && step->to.type == DFS_DIRECTORY) {
        char *path = key_of (step->to.path);
        json_object_set_new (removed, path, json_true ());
        free (path);
    }
    return 0;
}

void link_settings_end (link_settings_t *self, const tree_job_t *plan, bool full)
{
    json_t *removed = json_object (), *entry;
    const char *key;
    void *next;

    if (!full && json_object_size (self->directories) > 0)
        tree_steps (plan, TREE_REPLACE, TREE_DELETE, note_removed, removed, NULL);
    json_object_foreach_safe (self->directories, next, key, entry)
    {
        if (!json_object_get (self->visited, key) &&
            (full || is_removed (removed, key)))
            self->changed |= json_object_del (self->directories, key) == 0;
    }
    json_object_clear (self->visited);
    json_decref (removed);
}

/* --- limiting the mirror's access --- */

/* Lowers the access to DIR to that in the entry THEIRS. HOLDERS maps the local IDs, or
 * the names with LINK_BY_NAME, to their IDs. Without it, THEIRS has the local IDs. */
static int limit (const json_t *theirs, const tree_root_t *dir, const json_t *holders,
                  int flags, dfs_error_t *err)
{
    json_t *ours = json_object (), *had, *other;
    int rc = fetch_shares (dir, "", ours, err), more = 0;
    const json_t *policy = json_object_get (ours, "public");
    const char *who, *name;

    json_object_foreach (json_object_get (ours, "shares"), who, had)
    {
        const json_t *id = json_object_get (json_object_get (ours, "ids"), who);
        const json_t *same =
            flags & LINK_BY_NAME
                ? json_object_get (json_object_get (holders, "names"), who)
                : credentials_find (holders, json_integer_value (id));
        json_int_t right =
            id ? 0 : credentials_number (json_object_get (theirs, "shares"), who);

        json_object_foreach (json_object_get (theirs, "ids"), name, other)
        {
            if (json_equal (holders ? same : id, other))
                right = credentials_number (json_object_get (theirs, "shares"), name);
        }
        if (rc == 0 &&
            (flags & LINK_ALL || (same ? json_is_integer (same)
                                       : !holders || (flags & LINK_STRICT && id))) &&
            right < json_integer_value (had) && ++more && !(flags & LINK_DRY_RUN))
            rc = link_settings_lower (dir->dfs, dir->path, who, (int)right, err);
    }
    if (rc == 0 && policy && !json_equal (policy, json_object_get (theirs, "public")) &&
        ++more && !(flags & LINK_DRY_RUN))
        rc = link_settings_lower (dir->dfs, dir->path, LINK_PUBLIC, 0, err);
    json_decref (ours);
    return rc < 0 ? rc : more;
}

typedef struct keeper {
    const tree_root_t *tree;
    json_t *kept, *places;
    dfs_error_t *err;
} keeper_t;

static int keep_access (const tree_entry_t *entry, void *arg)
{
    const keeper_t *self = arg;
    char id[24];

    if (!entry->shares)
        return 0;
    snprintf (id, sizeof id, "%llx", (unsigned long long)entry->inode);
    json_object_set_new (self->kept, id, json_object ());
    link_places_add (self->places, entry);
    return fetch_shares (self->tree, entry->path, json_object_get (self->kept, id),
                         self->err);
}

int link_settings_keep (const tree_root_t *tree, dfs_error_t *err)
{
    keeper_t self = {tree, json_object (), json_object (), err};
    int rc = tree_each (tree, "", keep_access, &self, err);

    if (rc == 0 || rc == DFS_ENOENT)
        rc = link_places_add_keys (tree, self.places, true, err);
    if (rc == 0)
        rc = link_record_save (tree->dfs, tree->path, LINK_PLACES, self.places, err);
    if (rc == 0)
        rc = link_record_save (tree->dfs, tree->path, LINK_KEPT, self.kept, err);
    json_decref (self.places);
    json_decref (self.kept);
    return rc;
}

int link_settings_limit (link_settings_t *self, dfs_t *dfs, const mirror_record_t *tree,
                         const tree_entry_t *dir, json_t *holders, int flags,
                         dfs_error_t *err)
{
    char *key = key_of (dir->path), *path = tree_join (tree->path, dir->path), id[24];
    const tree_root_t local = {dfs, path};
    const json_t *theirs = json_object_get (self->directories, key);
    const bool unknown = json_is_true (json_object_get (theirs, "omitted")) ||
                         (json_object_get (theirs, "ids") && !number (theirs, "hash"));
    int rc = 0, more = 0;

    if (holders && holders != json_object_get (self->kept, LINK_HOLDERS))
        self->changed = json_object_set (self->kept, LINK_HOLDERS, holders) == 0;
    holders = json_object_get (self->kept, LINK_HOLDERS);
    snprintf (id, sizeof id, "%llx", (unsigned long long)dir->inode);
    if (flags & LINK_RESET)
        rc = limit (json_object_get (self->kept, id), &local, NULL, flags, err);
    /* The first round also ends the permissions that the takeover has never seen. In a
     * rebuilt cluster, another import may have restored them before the next takeover.
     */
    const bool strict = !tree->local_version || (tree->rebuilt && flags & LINK_RESET);
    flags |= (strict && json_object_size (holders) ? LINK_STRICT : 0) |
             (tree->rebuilt ? LINK_BY_NAME : 0);
    if (rc >= 0 && holders && !unknown)
        more = limit (theirs, &local, holders, flags, err);
    free (path);
    free (key);
    return more ? more : rc;
}

int link_settings_merge (const link_settings_t *base, const char *path,
                         const tree_root_t *mine, const tree_root_t *theirs,
                         const json_t *holders, int flags, dfs_error_t *err)
{
    char *key = key_of (path);
    json_t *was = json_object_get (base ? base->directories : NULL, key),
           *now = was ? json_deep_copy (was) : json_object ();
    json_object_del (now, "public");
    int rc = flags || number (was, "hash") ? fetch_shares (mine, "", now, err) : 0;
    const bool changed = flags || (number (now, "hash") && !json_equal (was, now));

    if (rc == 0 && changed && holders)
        rc = limit (now, theirs, holders, flags, err);
    json_decref (now);
    free (key);
    return rc < 0 ? rc : changed;
}

void link_settings_translate (link_settings_t *self, const json_t *holders,
                              const json_t *principals)
{
    const char *key, *who;
    json_t *entry, *id;

    json_object_foreach (self->directories, key, entry)
    {
        json_t *shares = json_object (), *ids = json_object ();

        json_object_foreach (json_object_get (entry, "ids"), who, id)
        {
            json_t *same = credentials_find (holders, json_integer_value (id));
            const char *name = credentials_text (
                credentials_find (principals, json_integer_value (same)), "name");

            if (json_is_integer (same)) {
                json_object_set (
                    shares, name,
                    json_object_get (json_object_get (entry, "shares"), who));
                json_object_set (ids, name, same);
            }
        }
        json_object_update_new (entry,
                                json_pack ("{s:o, s:o}", "shares", shares, "ids", ids));
    }
}

/* --- reading --- */

/* Reverses key_of. The caller frees the result, which is empty for a bad VALUE. */
static char *text_of (const json_t *value)
{
    const size_t len = json_string_length (value) / 2;
    char *text = memory_zalloc (len + 1);

    if (len > 0 && digest_unhex (json_string_value (value), (uint8_t *)text, len) < 0)
        *text = 0;
    return text;
}

static dfs_public_t parse_public (const json_t *stored)
{
    const json_t *grants = json_object_get (stored, "grants");
    dfs_public_t policy = {.n_grants = json_array_size (grants)};

    if (!stored)
        return policy;
    policy.document = text_of (json_object_get (stored, "document"));
    policy.grants = memory_zalloc ((policy.n_grants + 1) * sizeof *policy.grants);
    for (size_t i = 0; i < policy.n_grants; i++) {
        const json_t *grant = json_array_get (grants, i);
        policy.grants[i] =
            (dfs_public_grant_t){text_of (json_object_get (grant, "key")),
                                 (uint32_t)number (grant, "actions"),
                                 json_is_true (json_object_get (grant, "prefix"))};
    }
    return policy;
}

void link_settings_each (const link_settings_t *self,
                         void (*each) (const link_setting_t *setting, void *arg),
                         void *arg)
{
    const char *key, *who;
    json_t *entry, *right;

    json_object_foreach (self->directories, key, entry)
    {
        json_t *list = json_object_get (entry, "shares");
        char *path = memory_zalloc (strlen (key) / 2 + 1);
        link_share_t *shares =
            memory_zalloc ((json_object_size (list) + 1) * sizeof *shares);
        link_setting_t setting = {
            path,
            json_is_true (json_object_get (entry, "omitted")),
            number (entry, "quota_bytes"),
            number (entry, "quota_files"),
            shares,
            0,
            parse_public (json_object_get (entry, "public")),
            json_is_true (json_object_get (entry, "private")),
            json_is_true (json_object_get (entry, "enforces_modes"))};
        json_object_foreach (list, who, right)
        {
            const json_int_t value = json_integer_value (right);
            if (value >= DFS_RIGHT_READ && value <= DFS_RIGHT_MANAGE)
                shares[setting.n_shares++] = (link_share_t){
                    who, (enum dfs_right)value,
                    (uint32_t)number (json_object_get (entry, "ids"), who)};
        }
        if (digest_unhex (key, (uint8_t *)path, strlen (key) / 2) == 0)
            each (&setting, arg);
        dfs_public_clear (&setting.public_grants);
        free (shares);
        free (path);
    }
}

static void count_omitted (const link_setting_t *setting, void *count)
{
    *(uint64_t *)count += setting->omitted;
}

uint64_t link_settings_omitted (const link_settings_t *self)
{
    uint64_t count = 0;

    link_settings_each (self, count_omitted, &count);
    return count;
}
