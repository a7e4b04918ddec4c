/* SPDX-License-Identifier: MPL-2.0 */
/* Writes the manifest of a backup, which has one line of JSON for each entry, parents
 * first. It holds the attributes as the cluster stores them, because a mount and restic
 * each drop some. doc/format/restic.md describes it. */
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/map.h"
#include "common/memory.h"

typedef struct manifest {
    dfs_t *dfs;
    FILE *file;
    json_t *options, *tokens;
    dfs_progress_t *total;
    map_t *first_names;  /* of the inodes with hard links */
    map_t *managed_keys; /* a set of key IDs */
    char *vault;         /* the last vault that the listing has entered */
    uint64_t vault_key;
    bool vault_locked;
} manifest_t;

static json_t *escaped (const void *data, size_t len)
{
    char *text = memory_alloc (4 * len + 1);
    json_t *result = json_string (path_escape (data, len, text, 4 * len + 1));

    free (text);
    return result;
}

/* Makes restic skip the entries of the directory PATH. */
static void exclude_content (manifest_t *self, const char *path)
{
    char *cwd = get_current_dir_name ();
    char *plain = memory_printf ("--exclude=%s/" BACKUP_FILES "%s", cwd, path);
    char *option = memory_alloc (2 * strlen (plain) + 3), *end = option;

    for (const char *p = plain; *p; *end++ = *p++)
        if (strchr ("\\*?[]", *p))
            *end++ = '\\';
    memcpy (end, "/*", 3);
    json_array_append_new (self->options, json_string_nocheck (option));
    free (option);
    free (plain);
    free (cwd);
}

/* Stores the token of a vault that begins at PATH, or omits the vault's content. */
static int check_key (manifest_t *self, const char *path, uint64_t id, dfs_error_t *err)
{
    dfs_key_info_t key;

    if (!id || map_get (self->managed_keys, id) ||
        (self->vault && id == self->vault_key && path_is_within (path, self->vault)))
        return 0;
    if (dfs_key_info (self->dfs, (dfs_at_t){0, path}, &key, err) < 0)
        return wrap (err, "%s", path);
    if (key.kind != DFS_KEY_END_TO_END) {
        map_put (self->managed_keys, id, self);
        return 0;
    }
    free (self->vault);
    self->vault = memory_strdup (path);
    self->vault_key = id;
    self->vault_locked = !key.available;
    if (self->vault_locked) {
        tool_error (path, "not included: the content of this vault, because this "
                          "machine lacks its current key");
        exclude_content (self, path);
        return 0;
    }
    char *token = dfs_vault_export (self->dfs, path, err);
    if (!token)
        return wrap (err, "%s", path);
    tool_error (path,
                "note: the backup includes the content and the token of this vault");
    json_array_append_new (self->tokens, json_pack ("{s:o, s:s}", "path",
                                                    out_text (path), "token", token));
    free (token);
    return 0;
}

static void add_xattr (json_t *xattrs, const char *name, const void *value, size_t size)
{
    char *key = tool_shown (name);

    if (value && !path_xattr_is_setting (name, strlen (name)))
        json_object_set_new (xattrs, key, escaped (value, size));
    free (key);
}

/* Takes XATTRS. */
static int write_entry (manifest_t *self, const dfs_entry_t *entry, const char *path,
                        json_t *xattrs, dfs_error_t *err)
{
    const dfs_attr_t *attr = &entry->attr;
    const char *first = map_get (self->first_names, attr->inode);
    const struct {
        const char *name;
        int64_t value, omitted;
    } numbers[] = {{"mode", attr->mode, 0},
                   {"uid", attr->uid, ID_NONE},
                   {"gid", attr->gid, ID_NONE},
                   {"size", (int64_t)attr->size, 0},
                   {"mtime_ns", attr->mtime_ns, 0},
                   {"atime_ns", attr->atime_ns, attr->mtime_ns},
                   {"rdev", (int64_t)attr->rdev, 0},
                   {"implicit", attr->implicit != 0, 0},
                   {"encrypted", attr->key_id != 0, 0}};
    json_t *line =
        json_pack ("{s:o, s:o*, s:o*, s:o}", "path", out_text (path), "target",
                   entry->target ? out_text (entry->target) : NULL, "link",
                   first ? out_text (first) : NULL, "xattrs", xattrs);

    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (numbers[i].value != numbers[i].omitted)
            json_object_set_new (line, numbers[i].name,
                                 json_integer (numbers[i].value));
    const bool written = json_dumpf (line, self->file, JSON_COMPACT) == 0 &&
                         fputc ('\n', self->file) != EOF;
    json_decref (line);
    if (!written)
        return fail_errno (err, "cannot write the list of files");
    if (S_ISDIR (attr->mode))
        return check_key (self, path, attr->key_id, err);
    if (!first && attr->nlink > 1)
        map_put (self->first_names, attr->inode, memory_strdup (path));
    if (S_ISREG (attr->mode)) {
        self->total->files++;
        self->total->bytes += attr->size;
    }
    return progress_update (self->total, NULL)
               ? fail (err, DFS_ECANCELED, "the command was interrupted")
               : 0;
}

static int write_root (manifest_t *self, dfs_error_t *err)
{
    static char names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
    const dfs_at_t root = {0, "/"};
    const ssize_t len = dfs_xattr_list (self->dfs, root, names, sizeof names, err);
    json_t *xattrs = json_object ();
    dfs_entry_t entry = {0};
    ssize_t n = len < 0 ? len : dfs_at_stat (self->dfs, root, false, &entry.attr, err);

    for (const char *name = names; n >= 0 && name < names + len;
         name += strlen (name) + 1)
        if ((n = dfs_xattr_get (self->dfs, root, name, value, sizeof value, err)) >= 0)
            add_xattr (xattrs, name, value, (size_t)n);
    if (n >= 0)
        return write_entry (self, &entry, "/", xattrs, err);
    json_decref (xattrs);
    return (int)n;
}

static json_t *xattrs (const dfs_dir_t *dir)
{
    const Dfs__Attr *attr = dir_wire_attr (dir);
    json_t *xattrs = json_object ();

    for (size_t i = 0, size = 0; i < attr->n_xattrs; i++) {
        const Dfs__Xattr *xattr = attr->xattrs[i];
        char *name = memory_strndup ((const char *)xattr->name.data, xattr->name.len);
        const void *value = dfs_dir_xattr (dir, name, &size);
        /* An administrator's restore would activate a capability that has no effect. */
        if (xattr->privileged || strcmp (name, "security.capability") != 0)
            add_xattr (xattrs, name, value, size);
        free (name);
    }
    return xattrs;
}

static int write_tree (manifest_t *self, dfs_error_t *err)
{
    const dfs_dir_options_t options = {.recursive = true, .xattrs = true};
    dfs_dir_t *dir = dfs_dir_open (self->dfs, (dfs_at_t){0, "/"}, &options, err);
    const dfs_entry_t *entry;
    int rc = dir ? write_root (self, err) : err->code;

    exclude_content (self, "/" PATH_SYSTEM_NAME);
    while (rc >= 0 && (rc = dfs_dir_read (dir, &entry, err)) > 0) {
        char *path = path_join ("/", entry->path);
        /* The export of the settings has named the remote links. */
        if (!dir_wire_attr (dir)->elsewhere &&
            !path_is_within (path, "/" PATH_SYSTEM_NAME) &&
            !(self->vault_locked && path_is_within (path, self->vault)))
            rc = write_entry (self, entry, path, xattrs (dir), err);
        free (path);
    }
    dfs_dir_close (&dir);
    return rc == DFS_ENAMETOOLONG ? 0 : rc; /* restic then reports these paths */
}

int manifest_write (dfs_t *dfs, json_t *options, dfs_progress_t *total,
                    dfs_error_t *err)
{
    FILE *file = fopen (BACKUP_MANIFEST, "we");

    if (!file)
        return fail_errno (err, "cannot create the list of files");
    manifest_t self = {.dfs = dfs,
                       .file = file,
                       .options = options,
                       .tokens = json_array (),
                       .total = total,
                       .first_names = map_new (0),
                       .managed_keys = map_new (0)};
    int rc = write_tree (&self, err);
    if ((fclose (file) != 0 || json_dump_file (self.tokens, BACKUP_VAULTS, 0) < 0) &&
        rc == 0)
        rc = fail_errno (err, "cannot write the list of files");
    json_decref (self.tokens);
    map_destroy (&self.first_names, free);
    map_destroy (&self.managed_keys, NULL);
    free (self.vault);
    return rc;
}
