/* SPDX-License-Identifier: MPL-2.0 */
/* A takeover does not copy the permissions of "everyone" or of unknown users, so an
 * administrator of the new primary can neither see nor revoke them. */
#include "client/link/protection.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/link/check.h"
#include "client/link/principals.h"
#include "client/link/revocations.h"
#include "client/tool/output.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/auth/keys.h"

#define COPIES_MAX (4 * MIB) /* the size of LINK_MORE_COPIES */

/* --- the top --- */

unsigned link_protections_of (const tree_entry_t *dir)
{
    return (dir->is_private ? LINK_PRIVATE : 0) | (dir->enforces_modes ? LINK_MODES
                                                   : dir->modes_apply ? LINK_MODES_ABOVE
                                                                      : 0);
}

int link_protections_find (const tree_root_t *tree, uint64_t *found, dfs_error_t *err)
{
    tree_entry_t top;
    int rc = tree_stat (tree, "", 0, &top, err);

    if (rc == 0 && top.type != DFS_NONE)
        rc = link_has_private_parent (tree->dfs, tree->path, err);
    *found = link_protections_of (&top) | (rc > 0 ? LINK_PRIVATE_ABOVE : 0);
    tree_entry_clear (&top);
    return rc < 0 ? rc : 0;
}

unsigned link_protections_ignored (uint64_t then, uint64_t now)
{
    const uint64_t gained = now & ~then, closed = LINK_PRIVATE | LINK_PRIVATE_ABOVE;

    return (now & closed && !(gained & closed) ? KEEP_PRIVATE : 0) |
           (now & ~closed && !(gained & ~closed) ? KEEP_ENFORCED_MODES : 0);
}

/* --- permissions without a counterpart --- */

int link_settings_lower (dfs_t *dfs, const char *path, const char *who, int right,
                         dfs_error_t *err)
{
    const int rc = strcmp (who, LINK_PUBLIC) == 0
                       ? dfs_public_set (dfs, path, NULL, err)
                   : strcmp (who, LINK_QUOTA) == 0
                       ? dfs_quota_set (dfs, (dfs_at_t){0, path}, 0, 0, err)
                       : dfs_share (dfs, path, who, (enum dfs_right)right, err);

    return credentials_is_refusal (rc) ? 0 : rc;
}

typedef struct limiter {
    const tree_root_t *tree;
    const json_t *holders;
    bool by_name;
    const char *who;    /* if not NULL, the argument of link_end_holder */
    const json_t *kept; /* if not NULL, the argument of link_end_kept */
    spool_t *everyone;  /* the recorded permission by path, or NULL to use HOLDERS */
    int allowed;        /* on the current directory */
    json_t *surplus;    /* the names that have more there */
    dfs_error_t err;
} limiter_t;

static int note_surplus (const dfs_grant_t *grant, void *arg)
{
    const limiter_t *self = arg;
    const json_t *same =
        self->by_name
            ? json_object_get (json_object_get (self->holders, "names"), grant->who)
            : credentials_find (self->holders, grant_holder_id (grant));
    const char *at = strrchr (grant->who, '@');

    if (self->who ? strcmp (at && *self->who == '@' ? at : grant->who, self->who) == 0
                  : (int)grant->right > self->allowed &&
                        (strcmp (grant->who, KEYS_EVERYONE) == 0 ||
                         (!self->everyone && !json_is_integer (same))))
        json_array_append_new (self->surplus, json_string (grant->who));
    return 0;
}

static int limit_directory (const tree_entry_t *dir, void *arg)
{
    limiter_t *self = arg;
    tree_step_t recorded = {0};
    char key[17];

    snprintf (key, sizeof key, "%" PRIx64, dir->inode);
    if (!dir->shares || (self->kept && !json_object_get (self->kept, key)))
        return 0;
    char *path = tree_join (self->tree->path, dir->path);
    if (self->everyone)
        spool_get (self->everyone, dir->path, &recorded);
    self->allowed = (int)recorded.set;
    self->surplus = json_array ();
    int rc = dfs_rights (self->tree->dfs, path, NULL, &(dfs_rights_t){0}, note_surplus,
                         self, &self->err);
    for (size_t i = 0; rc == 0 && i < json_array_size (self->surplus); i++)
        rc = dfs_share (self->tree->dfs, path,
                        json_string_value (json_array_get (self->surplus, i)),
                        (enum dfs_right)self->allowed, &self->err);
    if (rc == 0 && self->kept)
        rc = link_settings_lower (self->tree->dfs, path, LINK_PUBLIC, 0, &self->err);
    json_decref (self->surplus);
    tree_step_clear (&recorded);
    free (path);
    return rc < 0;
}

static int limit_tree (limiter_t *self, const char *path, dfs_error_t *err)
{
    const int rc = tree_each (self->tree, path, limit_directory, self, err);

    return self->err.code     ? fail_from (err, self->err.code, &self->err)
           : rc == DFS_ENOENT ? 0
                              : rc;
}

int link_end_unpaired (const tree_root_t *tree, const char *path, const json_t *holders,
                       bool by_name, dfs_error_t *err)
{
    return limit_tree (&(limiter_t){tree, holders, .by_name = by_name}, path, err);
}

int link_end_holder (const tree_root_t *tree, const char *who, dfs_error_t *err)
{
    return limit_tree (&(limiter_t){tree, .who = who}, "", err);
}

int link_end_kept (const tree_root_t *tree, const json_t *kept, dfs_error_t *err)
{
    return limit_tree (&(limiter_t){tree, .kept = kept}, "", err);
}

static void note_everyone (const link_setting_t *setting, void *everyone)
{
    for (size_t i = 0; i < setting->n_shares; i++)
        if (strcmp (setting->shares[i].who, KEYS_EVERYONE) == 0)
            spool_put (everyone, setting->path,
                       &(tree_step_t){.set = setting->shares[i].right});
}

int link_limit_everyone (const tree_root_t *rebuilt, const tree_root_t *primary,
                         dfs_error_t *err)
{
    link_settings_t *record = link_settings_load (primary->dfs, primary->path, err);
    limiter_t self = {.tree = rebuilt};
    spool_t everyone = {.failure = &self.err};

    if (!record && err->code != DFS_EPERM) /* an unreadable record allows nothing */
        return err->code;
    if (record)
        link_settings_each (record, note_everyone, &everyone);
    self.everyone = &everyone;
    const int rc = limit_tree (&self, "", err);
    spool_clear (&everyone);
    link_settings_destroy (&record);
    return rc;
}

/* --- pairs of directories --- */

static json_t *place_of (const char *path)
{
    char *full = memory_printf ("/%s", path);
    json_t *place = out_text (full);

    free (full);
    return place;
}

static void note_shared (const link_setting_t *setting, void *inodes)
{
    json_t *place = place_of (setting->path);

    if (setting->n_shares)
        json_object_set_new (inodes, json_string_value (place), json_null ());
    json_decref (place);
}

/* Adds the directories of the keys among PRINCIPALS to INODES, and gives each of its
 * paths the inode in TREE, or 0. */
static int find_inodes (const tree_root_t *tree, json_t *principals, json_t *inodes,
                        dfs_error_t *err)
{
    const char *name;
    json_t *value, *grant;
    size_t i;
    int rc = 0;

    json_object_foreach (principals, name, value)
    {
        json_array_foreach (json_object_get (value, "grants"), i, grant)
            json_object_set_new (inodes, credentials_text (grant, "dir"), json_null ());
    }
    json_object_foreach (inodes, name, value)
    {
        char *path = codec_unescape (name, NULL);
        tree_entry_t dir = {0};

        if (rc == 0)
            rc = tree_stat (tree, path + (*path == '/'), 0, &dir, err);
        rc = rc == DFS_EPERM || credentials_is_refusal (rc) ? 0 : rc;
        json_object_set_new (inodes, name, json_integer ((json_int_t)dir.inode));
        tree_entry_clear (&dir);
        free (path);
    }
    return rc;
}

int link_copies_find (const tree_root_t *tree, const link_settings_t *settings,
                      json_t *principals, json_t **out, dfs_error_t *err)
{
    *out = json_object ();
    link_settings_each (settings, note_shared, *out);
    return find_inodes (tree, principals, *out, err);
}

typedef struct copies {
    json_t *inodes;
    size_t size;
} copies_t;

static int add_copy (const tree_entry_t *dir, void *arg)
{
    copies_t *self = arg;

    if (dir->type != DFS_DIRECTORY)
        return 0;
    json_auto_t *place = place_of (dir->path);
    json_object_set_new (self->inodes, json_string_value (place),
                         json_integer ((json_int_t)dir->inode));
    self->size += json_string_length (place) + 16;
    return self->size > COPIES_MAX;
}

int link_copies_save_more (const tree_root_t *tree, bool hidden, dfs_error_t *err)
{
    json_auto_t *inodes = hidden ? json_object () : NULL;
    const int rc =
        hidden ? tree_each (tree, "", add_copy, &(copies_t){inodes, 0}, err) : 0;

    return rc < 0 ? rc
                  : link_record_save (tree->dfs, tree->path, LINK_MORE_COPIES, inodes,
                                      err);
}

static void add_place (json_t *places, uint64_t inode, json_t *place)
{
    char key[17];

    snprintf (key, sizeof key, "%" PRIx64, inode);
    if (json_object_get (places, key))
        json_decref (place);
    else
        json_object_set_new (places, key, place);
}

void link_places_add (json_t *places, const tree_entry_t *dir)
{
    add_place (places, dir->inode, place_of (dir->path));
}

int link_places_add_keys (const tree_root_t *tree, json_t *places, bool demotes,
                          dfs_error_t *err)
{
    json_t *keys, *inodes = json_object (), *inode;
    const char *place;
    int rc = link_principals_list (tree->dfs, tree->path, &keys, err);

    rc = rc == DFS_ENOENT ? 0 : rc < 0 ? rc : find_inodes (tree, keys, inodes, err);
    json_object_foreach (inodes, place, inode)
    {
        if (json_integer_value (inode))
            add_place (places, (uint64_t)json_integer_value (inode),
                       demotes ? json_string (place) : json_integer (0));
    }
    json_decref (inodes);
    json_decref (keys);
    return rc;
}

int link_end_place (const tree_root_t *tree, const tree_entry_t *dir,
                    const json_t *holders, bool by_name, dfs_error_t *err)
{
    limiter_t self = {tree, holders, .by_name = by_name};
    json_t *place = place_of (dir->path);
    char *path = tree_join (tree->path, dir->path);
    int rc = limit_directory (dir, &self) ? fail_from (err, self.err.code, &self.err)
                                          : link_keys_disable (tree, place, err);

    if (rc == 0 && dir->shares && !holders)
        rc = link_settings_lower (tree->dfs, path, LINK_PUBLIC, 0, err);
    free (path);
    json_decref (place);
    return rc;
}
