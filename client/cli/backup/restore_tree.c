/* SPDX-License-Identifier: MPL-2.0 */
/* Creates the entries of a manifest in the cluster, in batches. Each file is committed
 * atomically, so a repeated step skips the content of the files that exist. Directories
 * get their attributes last, so that no entry inherits a group or an ACL. The function
 * apply_entry runs in the threads of libdfs. */
#include <errno.h>
#include <fts.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/settings/settings.h"
#include "client/lib/internal.h"
#include "client/tool/document/codec.h"
#include "client/tool/output.h"
#include "client/tool/progress.h"
#include "common/filetime.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/path.h"

enum { BATCH = 512, NO_GROUP = 65534 };

typedef struct restored {
    json_t *line;
    char *path, *source;
    dfs_attr_t attr;
    bool exists;
    dfs_error_t error;
} restored_t;

typedef struct batch {
    restored_t entries[BATCH];
    dfs_put_item_t uploads[BATCH];
    size_t n;
    dfs_progress_t done;
    enum restore_step step;
    uint64_t *failed;
    bool partial;
    char skipped[PATH_MAX_LEN + 1]; /* the last directory that has lost its key */
} batch_t;

bool restore_lacks_settings (void)
{
    void *text = NULL;
    size_t len;
    const int rc = io_slurp (BACKUP_SETTINGS, SIZE_MAX / 2, &text, &len, NULL);

    free (text);
    return rc < 0;
}

static int64_t number_or (const json_t *line, const char *key, int64_t omitted)
{
    return json_object_get (line, key) ? member_number (line, key) : omitted;
}

static dfs_attr_t parse_attr (const json_t *line)
{
    dfs_attr_t attr = {.mode = (uint32_t)member_number (line, "mode"),
                       .uid = (uint32_t)number_or (line, "uid", ID_NONE),
                       .gid = (uint32_t)number_or (line, "gid", ID_NONE),
                       .size = (uint64_t)member_number (line, "size"),
                       .rdev = (uint64_t)member_number (line, "rdev"),
                       .mtime_ns = member_number (line, "mtime_ns")};

    attr.atime_ns = number_or (line, "atime_ns", attr.mtime_ns);
    attr.mode |= member_number (line, "implicit") ? MODE_IMPLICIT : 0;
    /* These bits have no effect, and must not apply to the administrator's IDs. */
    if (S_ISREG (attr.mode))
        attr.mode &= ~(attr.uid == ID_NONE   ? MODE_SET_ID
                       : attr.gid == ID_NONE ? S_ISGID
                                             : 0);
    return attr;
}

static int set_attributes (dfs_t *dfs, const restored_t *entry, dfs_error_t *err)
{
    const dfs_at_t at = {0, entry->path};
    const dfs_attr_t *attr = &entry->attr;
    json_t *xattrs = json_object_get (entry->line, "xattrs");
    dfs_attr_t after;
    int rc =
        dfs_at_setattr (dfs, at, attr,
                        DFS_ATTR_MODE | DFS_ATTR_MTIME |
                            (attr->atime_ns != attr->mtime_ns ? DFS_ATTR_ATIME : 0) |
                            (attr->uid != ID_NONE ? DFS_ATTR_UID : 0) |
                            (attr->gid != ID_NONE ? DFS_ATTR_GID : 0),
                        &after, err);

    /* A new entry inherits the administrator's group, which must not gain access. */
    if (rc == 0 && attr->gid == ID_NONE && after.gid != ID_NONE)
        rc =
            dfs_at_setattr (dfs, at, &(dfs_attr_t){.mode = attr->mode, .gid = NO_GROUP},
                            DFS_ATTR_MODE | DFS_ATTR_GID, NULL, err);
    for (void *i = json_object_iter (xattrs); i && rc == 0;
         i = json_object_iter_next (xattrs, i)) {
        size_t size;
        char *name = codec_unescape (json_object_iter_key (i), NULL);
        char *value =
            codec_unescape (member_text (xattrs, json_object_iter_key (i)), &size);
        rc = dfs_xattr_set (dfs, at, name, value, size, 0, err);
        free (name);
        free (value);
    }
    return rc;
}

static int apply_entry (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    const restored_t *entry = arg;
    const dfs_at_t at = {0, entry->path};
    const bool link = *member_text (entry->line, "link");
    char *other =
        codec_unescape (member_text (entry->line, link ? "link" : "target"), NULL);
    const uint32_t mode = entry->attr.mode;
    int rc = 0;

    if (link)
        rc = dfs_at_link (dfs, (dfs_at_t){0, other}, at, NULL, err);
    else if (!S_ISREG (mode) && !S_ISDIR (mode))
        rc = dfs_at_make (dfs, at, &entry->attr, S_ISLNK (mode) ? other : NULL, NULL,
                          err);
    free (other);
    return rc < 0 && rc != DFS_EEXIST ? rc
           : link                     ? 0
                                      : set_attributes (dfs, entry, err);
}

static int find_file (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    restored_t *entry = arg;
    dfs_attr_t attr;
    const int rc = dfs_at_stat (dfs, (dfs_at_t){0, entry->path}, false, &attr, err);

    entry->exists = rc == 0 && attr.size == entry->attr.size;
    return rc == DFS_ENOENT ? 0 : rc;
}

static void note_result (void *arg, int code, const dfs_error_t *err)
{
    if (code < 0)
        fail_from (&((restored_t *)arg)->error, code, err);
}

static void for_each_entry (dfs_t *dfs, batch_t *self, dfs_call_f *call)
{
    for (size_t i = 0; i < self->n; i++)
        if (!self->entries[i].error.code)
            tool_start (dfs, call, &self->entries[i], note_result);
    tool_finish (dfs);
}

static void upload_files (dfs_t *dfs, batch_t *self)
{
    restored_t *files[BATCH];
    size_t n = 0;

    for_each_entry (dfs, self, find_file);
    for (restored_t *entry = self->entries; entry < self->entries + self->n; entry++)
        if (S_ISREG (entry->attr.mode) && !entry->exists && !entry->error.code) {
            files[n] = entry;
            entry->source = memory_printf (BACKUP_FILES "%s", entry->path);
            self->uploads[n++] = (dfs_put_item_t){
                .source = entry->source, .dest = entry->path, .mode = 0600};
        }
    progress_base (&self->done, self->done.bytes_total, self->done.files_total);
    dfs_put (dfs, self->uploads, n, &(dfs_put_options_t){.progress = progress_update},
             NULL);
    for (size_t i = 0; i < n; i++) {
        if (self->uploads[i].size != files[i]->attr.size)
            fail (&files[i]->error, DFS_EDAMAGED,
                  "the backup has only a part of the file");
        note_result (files[i], self->uploads[i].code, &self->uploads[i].error);
    }
}

/* Only a file whose content or token the backup cannot supply counts as failed. Any
 * other error ends the step, as does an RC below 0. */
static int finish_batch (dfs_t *dfs, batch_t *self, int rc, dfs_error_t *err)
{
    if (rc == 0 && self->step == RESTORE_FILES)
        upload_files (dfs, self);
    if (rc == 0 && !workspace_mount_is_alive ())
        rc = fail (err, DFS_ESYS, "restic has ended early: repeat the command");
    if (rc == 0)
        for_each_entry (dfs, self, apply_entry);
    for (restored_t *entry = self->entries; self->n > 0; entry++, self->n--) {
        const int code = entry->error.code;
        if (rc == 0 && (code == DFS_ENOENT || code == DFS_EIO || code == DFS_EDAMAGED ||
                        code == DFS_ENOKEY || code == DFS_ENAMETOOLONG)) {
            tool_error (entry->path, "not restored: %s", entry->error.text);
            ++*self->failed;
        } else if (code < 0 && rc == 0)
            rc = fail (err, code, "%s: %s", entry->path, entry->error.text);
        self->done.files++;
        self->done.bytes += entry->attr.size;
        json_decref (entry->line);
        free (entry->path);
        free (entry->source);
    }
    workspace_trim_mount (self->done.files);
    return rc;
}

/* The content of an encrypted directory is never stored under a weaker kind of key. */
static int make_directory (dfs_t *dfs, batch_t *self, const json_t *line,
                           const char *path, dfs_error_t *err)
{
    dfs_key_info_t key;
    int rc = dfs_mkdir (dfs, path, 0700, true, err);

    if (rc == 0 && member_number (line, "encrypted") &&
        (rc = dfs_key_info (dfs, (dfs_at_t){0, path}, &key, err)) == 0 &&
        key.kind < member_number (line, "encrypted"))
        rc = fail (err, DFS_ENOKEY,
                   "the directory was encrypted, but lacks its key now%s",
                   path[1] ? "" : ": use a cluster from 'dfs-cluster init --encrypt'");
    if (rc == DFS_ENOKEY && self->partial && path[1]) {
        tool_error (path, "not restored: its encryption is missing or unknown");
        ++*self->failed;
        snprintf (self->skipped, sizeof self->skipped, "%s", path);
        rc = dfs_rmdir (dfs, path, err);
    }
    return rc == 0 || rc == DFS_ENAMETOOLONG
               ? 0 /* the last step names it */
               : wrap (err, "%s", member_text (line, "path"));
}

static enum restore_step step_of (const json_t *line)
{
    return S_ISDIR (member_number (line, "mode")) ? RESTORE_DIRECTORIES
           : *member_text (line, "link")          ? RESTORE_HARD_LINKS
                                                  : RESTORE_FILES;
}

static void count_files (FILE *manifest, dfs_progress_t *progress)
{
    for (json_t *line; (line = json_loadf (manifest, JSON_DISABLE_EOF_CHECK, NULL));
         json_decref (line))
        if (step_of (line) == RESTORE_FILES) {
            progress->files_total++;
            progress->bytes_total += (uint64_t)member_number (line, "size");
        }
    rewind (manifest);
}

static int take_line (dfs_t *dfs, batch_t *self, json_t *line, dfs_error_t *err)
{
    const dfs_attr_t attr = parse_attr (line);

    if (progress_interrupted ())
        return fail (err, DFS_ECANCELED, "the command was interrupted");
    char *path = codec_unescape (member_text (line, "path"), NULL);
    const bool wanted = !*self->skipped || !path_is_within (path, self->skipped);
    int rc = 0;

    if (wanted && self->step == RESTORE_FILES && S_ISDIR (attr.mode))
        rc = make_directory (dfs, self, line, path, err);
    else if (wanted && self->step == step_of (line)) {
        self->entries[self->n++] =
            (restored_t){.line = json_incref (line), .attr = attr, .path = path};
        return self->n == BATCH ? finish_batch (dfs, self, 0, err) : 0;
    }
    free (path);
    return rc;
}

/* A mode can be wider than its lost ACL, so only the owner's bits stay. Without the
 * settings, any directory may have been a vault, which ENCRYPTED then says. */
static json_t *closed_line (const FTSENT *found, const char *path, int encrypted)
{
    const struct stat *st = found->fts_statp;
    char target[PATH_MAX_LEN + 1] = "";
    const bool link = readlink (found->fts_path, target, PATH_MAX_LEN) > 0;

    return json_pack ("{s:i, s:o, s:o, s:i, s:I, s:I}", "encrypted", encrypted, "path",
                      out_text (path), "target", out_text (target), "mode",
                      st->st_mode & (link ? ~0U : S_IFMT | 0700), "size",
                      (json_int_t)st->st_size, "mtime_ns",
                      (json_int_t)filetime_pack (st->st_mtim));
}

/* Takes the entries between two lines, which may be NULL, from restic's tree. */
static int fill_gap (dfs_t *dfs, batch_t *self, const json_t *last, const json_t *next,
                     dfs_error_t *err)
{
    char *after = codec_unescape (last ? member_text (last, "path") : "/", NULL),
         *before = codec_unescape (member_text (next, "path"), NULL);
    const int encrypted = restore_lacks_settings () ? DFS_KEY_END_TO_END : DFS_KEY_NONE;
    char top[] = BACKUP_FILES "/";
    FTS *tree = fts_open ((char *[]){top, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    int rc = 0;

    for (FTSENT *found; rc == 0 && (found = fts_read (tree));) {
        const char *path = found->fts_path + strlen (BACKUP_FILES);
        const bool listed = path_is_within (after, path);
        if (!listed &&
            (path_order (path, after) < 0 || (next && path_order (path, before) >= 0) ||
             strcmp (path, "/" PATH_SYSTEM_NAME) == 0))
            fts_set (tree, found, FTS_SKIP);
        else if (found->fts_errno || (!listed && found->fts_info != FTS_DP)) {
            json_t *line =
                found->fts_errno ? NULL : closed_line (found, path, encrypted);
            if (self->step == RESTORE_FILES)
                tool_error (path, "%snot restored: the backup is damaged",
                            line ? "attributes " : "");
            *self->failed += self->step == RESTORE_FILES;
            rc = line ? take_line (dfs, self, line, err) : 0;
            json_decref (line);
        }
    }
    tool_error (after, "the manifest is damaged from here to %s",
                next ? member_text (next, "path") : "its end");
    *self->failed += !*self->failed;
    fts_close (tree);
    free (after);
    free (before);
    return rc;
}

int restore_tree (dfs_t *dfs, enum restore_step step, bool partial, uint64_t *failed,
                  dfs_error_t *err)
{
    FILE *manifest = fopen (BACKUP_MANIFEST, "re");
    bool gap = !manifest && partial && errno == EIO;
    json_t *last = NULL;
    char *text = NULL;
    size_t cap = 0;
    int rc = 0;

    if (!manifest && !(gap && (manifest = fopen ("/dev/null", "re"))))
        return fail_errno (err, "cannot open the backup's list of files");
    batch_t *self = memory_zalloc (sizeof *self);
    self->step = step;
    self->failed = failed;
    self->partial = partial;
    if (step == RESTORE_FILES)
        count_files (manifest, &self->done);
    progress_begin ("restore", tool_common.quiet);
    while (rc == 0 && (getline (&text, &cap, manifest) > 0 || ferror (manifest))) {
        json_t *line = ferror (manifest) ? NULL : json_loads (text, 0, NULL);
        if (line) {
            rc = gap ? fill_gap (dfs, self, last, line, err) : 0;
            rc = rc < 0 ? rc : take_line (dfs, self, line, err);
            json_decref (last);
            last = line;
        } else if (!partial || !settings_skip_damage (manifest))
            rc = fail (err, DFS_EDAMAGED, "the manifest is unreadable: try --partial");
        gap = !line;
    }
    if (rc == 0 && gap)
        rc = fill_gap (dfs, self, last, NULL, err);
    rc = finish_batch (dfs, self, rc, err);
    progress_end ();
    fclose (manifest);
    json_decref (last);
    free (text);
    free (self);
    return rc;
}
