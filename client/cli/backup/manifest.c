/* SPDX-License-Identifier: MPL-2.0 */
/* Writes the manifest of a backup, which has one line of JSON for each entry, parents
 * first. It holds the attributes as the cluster stores them, because a mount and restic
 * each drop some. doc/format/restic.md describes it. */
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/util/error_path.h"
#include "client/lib/internal.h"
#include "client/tool/document/codec.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/map.h"
#include "common/memory.h"

typedef struct manifest {
    dfs_t *dfs;
    backup_t *backup;
    FILE *file, *patterns;
    json_t *excluded, *omitted, *tokens;
    map_t *first_names;  /* of the inodes with hard links */
    map_t *managed_keys; /* a set of key IDs */
    char *vault;         /* the last vault that the listing has entered */
    uint64_t vault_key;
    char skipped[PATH_MAX_LEN + 2]; /* the last path that restic does not enter */
} manifest_t;

static json_t *escaped (const void *data, size_t len)
{
    char *text = memory_alloc (4 * len + 1);
    json_t *result = json_string (path_escape (data, len, text, 4 * len + 1));

    free (text);
    return result;
}

/* In a file of patterns, restic expands variables and trims lines. */
json_t *manifest_pattern (const char *prefix, const char *path, bool content)
{
    static char pattern[12 * 3 * PATH_MAX];
    char *plain = memory_printf ("%s%s", prefix, path), *end = pattern;

    for (const char *p = plain; *p; p++)
        if (*p == '\n')
            end = stpcpy (end, "[^\1-\t\v-\xf4\x8f\xbf\xbf]"); /* only a newline */
        else
            end += sprintf (end, strchr ("\\*?[]$", *p) ? "[\\%c]" : "%c", *p);
    strcpy (end, content ? "/*" : "/");
    free (plain);
    return json_string_nocheck (pattern);
}

static void skip (manifest_t *self, const char *path, bool content)
{
    char *files = path_join (self->backup->tree, "files");
    json_t *pattern = manifest_pattern (files, path, content);

    fprintf (self->patterns, "%s\n", json_string_value (pattern));
    snprintf (self->skipped, sizeof self->skipped, "%s", path);
    json_decref (pattern);
    free (files);
}

/* Skips and reports an entry. WHY is NULL if the schedule excludes it. */
static void omit (manifest_t *self, const char *path, bool content, const char *why)
{
    const char *reason = why ? why : "the schedule excludes it";
    json_t *line =
        json_pack ("{so so}", "path", out_text (path), "reason", out_text (reason));

    skip (self, path, content);
    tool_error (path, "not included: %s", reason);
    json_array_append_new (self->omitted, line);
    json_array_append_new (self->backup->lacking,
                           manifest_pattern ("/" BACKUP_FILES, path, content));
    if (why && !self->backup->omission.code)
        fail (&self->backup->omission, DFS_EIO,
              "the backup is incomplete without an --exclude for %.200s: %s", path,
              why);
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
    if (!key.available) {
        omit (self, path, true, "the vault's current token has not been imported here");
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

/* The listing follows no symlink, so it meets each entry only under its own path. */
static int check_listed (dfs_t *dfs, char *path, dfs_error_t *err)
{
    char *slash = strrchr (path, '/');

    *slash = 0;
    int rc = *path ? check_listed (dfs, path, err) : 0;
    *slash = '/';
    if (rc >= 0 && (rc = path_is_directory (dfs, path, false, err)) == 0 &&
        path_is_directory (dfs, path, true, NULL) > 0)
        rc = fail (err, DFS_EINVAL, "the path has a symlink to a directory");
    return rc;
}

int manifest_check_exclusions (dfs_t *dfs, json_t *excluded, const char *label)
{
    int status = 0;

    for (void *i = json_object_iter (excluded); i;
         i = json_object_iter_next (excluded, i)) {
        char *path = codec_unescape (json_object_iter_key (i), NULL);
        dfs_error_t err = {0};
        if (check_listed (dfs, path, &err) < 0) {
            tool_error (path, "%s: %s", label, err.text);
            tool_worst (&status, dfs_error_status (err.code));
        }
        free (path);
    }
    return status;
}

/* Returns true if the backup omits the entry or, for a directory, its content. */
static bool is_omitted (manifest_t *self, const char *path, const dfs_attr_t *attr)
{
    char *shown = tool_shown (path);
    const bool excluded = json_object_get (self->excluded, shown);
    const bool overlong = strlen (BACKUP_FILES) + strlen (path) >= PATH_MAX;
    dfs_error_t why = {0};

    free (shown);
    if (overlong)
        fail (&why, DFS_ENAMETOOLONG, "the path is too long for restic");
    else if (attr->hole_bytes > UINT64_C (1) << 40) /* which restic reads for hours */
        fail (&why, DFS_ETOOBIG, "the file has more than 1 TiB of holes");
    else if (!excluded && !vault_files_check (self->dfs, path, attr->key_id, &why))
        return false;
    omit (self, path, S_ISDIR (attr->mode) && !overlong, excluded ? NULL : why.text);
    return true;
}

/* Takes XATTRS. */
static int write_entry (manifest_t *self, const dfs_entry_t *entry, const char *path,
                        json_t *xattrs, dfs_error_t *err)
{
    const dfs_attr_t *attr = &entry->attr;
    const char *first = map_get (self->first_names, attr->inode);
    const bool omitted = is_omitted (self, path, attr), dir = S_ISDIR (attr->mode);
    const int rc = dir && !omitted ? check_key (self, path, attr->key_id, err) : 0;
    const int kind =
        attr->key_id == self->vault_key ? DFS_KEY_END_TO_END : DFS_KEY_MANAGED;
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
                   {"encrypted", attr->key_id ? kind : DFS_KEY_NONE, 0}};
    json_t *line =
        json_pack ("{s:o, s:o*, s:o*, s:o}", "path", out_text (path), "target",
                   entry->target ? out_text (entry->target) : NULL, "link",
                   first ? out_text (first) : NULL, "xattrs", xattrs);

    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (numbers[i].value != numbers[i].omitted)
            json_object_set_new (line, numbers[i].name,
                                 json_integer (numbers[i].value));
    const bool written =
        (omitted && !dir) || (json_dumpf (line, self->file, JSON_COMPACT) == 0 &&
                              fputc ('\n', self->file) != EOF);
    json_decref (line);
    if (!written)
        return fail_errno (err, "cannot write the list of files");
    if (omitted || dir)
        return rc;
    if (entry->target && strlen (entry->target) >= PATH_MAX)
        skip (self, path, false); /* only the manifest can hold its target */
    if (!first && attr->nlink > 1)
        map_put (self->first_names, attr->inode, memory_strdup (path));
    if (S_ISREG (attr->mode)) {
        self->backup->total.files++;
        self->backup->total.bytes += attr->size;
    }
    return progress_update (&self->backup->total, NULL)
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

    skip (self, "/" PATH_SYSTEM_NAME, true);
    int rc = dir ? write_root (self, err) : err->code;
    while (rc >= 0 && (rc = dfs_dir_read (dir, &entry, err)) > 0) {
        char *path = path_join ("/", entry->path);
        /* The export of the settings has named the remote links. */
        if (!dir_wire_attr (dir)->elsewhere &&
            !path_is_within (path, "/" PATH_SYSTEM_NAME) &&
            !path_is_within (path, self->skipped))
            rc = write_entry (self, entry, path, xattrs (dir), err);
        free (path);
    }
    dfs_dir_close (&dir);
    return rc == DFS_ENAMETOOLONG ? 0 : rc; /* restic then reports these paths */
}

int manifest_write (backup_t *backup, dfs_error_t *err)
{
    manifest_t self = {.dfs = backup->dfs,
                       .backup = backup,
                       .file = fopen (BACKUP_MANIFEST, "we"),
                       .patterns = fopen (BACKUP_PATTERNS, "we"),
                       .excluded = json_object_get (backup->schedule, "exclude"),
                       .omitted = json_array (),
                       .tokens = json_array (),
                       .first_names = map_new (0),
                       .managed_keys = map_new (0)};

    backup->lacking = json_array ();
    manifest_check_exclusions (self.dfs, self.excluded,
                               "warning: --exclude has no effect");
    int rc = self.file && self.patterns ? write_tree (&self, err) : 0;
    const bool closed = self.patterns && fclose (self.patterns) == 0;
    if ((!self.file || fclose (self.file) != 0 || !closed ||
         json_dump_file (self.tokens, BACKUP_VAULTS, 0) < 0 ||
         json_dump_file (self.omitted, BACKUP_OMITTED, 0) < 0) &&
        rc == 0)
        rc = fail_errno (err, "cannot write the list of files");
    json_decref (self.omitted);
    json_decref (self.tokens);
    map_destroy (&self.first_names, free);
    map_destroy (&self.managed_keys, NULL);
    free (self.vault);
    return rc;
}
