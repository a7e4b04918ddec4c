/* SPDX-License-Identifier: MPL-2.0 */
/* Exports the settings in one walk of the tree. Only the directories with settings stay
 * in memory, and the entries are written as they arrive. The brokers keep no history of
 * permissions, so the audit log must confirm that none has changed since the version
 * of the paths. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/settings/job.h"
#include "client/tool/admin/access_keys.h"
#include "client/tool/admin/credentials.h"
#include "client/tool/paths.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/names.h"
#include "msgs/auth/user_numbers.h"
#include "msgs/health/mirror_summary.h"
#include "msgs/public_grant.h"
#include "msgs/reason.h"

typedef struct output {
    FILE *stream;
    char *path, *partial; /* NULL unless a regular file is replaced */
} output_t;

typedef struct exporter {
    settings_job_t job;
    output_t entries;
    json_t *omitted;    /* the count and the first example of each kind */
    json_t *key_dirs;   /* the set of the directories of keys */
    Dfs__Attr *parents; /* the policy and the key of the directory at each depth */
} exporter_t;

/* --- the files --- */

static void open_output (settings_job_t *job, const char *path, bool secret,
                         output_t *out)
{
    struct stat st;
    int fd;

    settings_enter (job, "", path);
    if (strcmp (path, "-") == 0)
        fd = fcntl (STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
    else if (stat (path, &st) == 0 && !S_ISREG (st.st_mode))
        fd = open (path, O_WRONLY | O_CLOEXEC);
    else {
        out->path = path_real (path, true);
        out->partial = settings_text (job, "%s.dfs-partial", out->path);
        unlink (out->partial);
        fd = open (out->partial, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    }
    if (fd < 0 || !(out->stream = fdopen (fd, "w")) || fstat (fd, &st) < 0)
        SETTINGS_TRY (job, fail_errno (&why, "cannot create the file"));
    else if (secret && (isatty (fd) || (S_ISREG (st.st_mode) && st.st_mode & 077)))
        settings_fail (
            job, DFS_EUSAGE,
            "--secrets needs a pipe, or a file that only its owner can read");
}

static void write_line (settings_job_t *job, output_t *out, json_t *json, size_t flags)
{
    if (!job->err.code &&
        (json_dumpf (json, out->stream, flags) < 0 || fputc ('\n', out->stream) == EOF))
        SETTINGS_TRY (job, fail_errno (&why, "cannot write the export"));
    json_decref (json);
}

static void flush_output (settings_job_t *job, output_t *out)
{
    if (out->stream &&
        (fflush (out->stream) != 0 || (out->path && fsync (fileno (out->stream)) < 0)))
        SETTINGS_TRY (job, fail_errno (&why, "cannot write the export"));
}

static void close_output (settings_job_t *job, output_t *out)
{
    if (out->stream)
        fclose (out->stream);
    if (!out->path)
        return;
    char *parent = path_above (out->path);
    SETTINGS_TRY (job, io_rename (out->partial, out->path, &why));
    SETTINGS_TRY (job, io_sync_dir (parent, &why));
    unlink (out->partial);
    free (parent);
    free (out->path);
}

/* --- omissions --- */

static void omit (exporter_t *self, const char *kind, const char *example)
{
    json_t *count = json_array_get (json_object_get (self->omitted, kind), 0);

    if (count)
        json_integer_set (count, json_integer_value (count) + 1);
    else
        json_object_set_new (self->omitted, kind,
                             json_pack ("[i, o]", 1, json_string_nocheck (example)));
}

static void add_omission (const char *text, void *arg)
{
    settings_job_t *job = arg;

    message_add (job->arena, job->now, omitted, settings_text (job, "%s", text));
}

static void list_omissions (exporter_t *self)
{
    settings_job_t *job = &self->job;
    const char *kind;
    json_t *row;

    add_omission ("history, snapshots, the audit log, mutes, sessions and invitations",
                  job);
    if (!job->options->secrets)
        add_omission ("passwords and keys, which need --secrets", job);
    if (!job->options->entries)
        add_omission ("owners, policies of files, object locks and public ACLs, which "
                      "need --entries",
                      job);
    json_object_foreach (self->omitted, kind, row)
    {
        add_omission (settings_text (job, "%s (%lld, such as %s)", kind,
                                     json_integer_value (json_array_get (row, 0)),
                                     json_string_value (json_array_get (row, 1))),
                      job);
    }
}

static void review_principals (exporter_t *self)
{
    settings_job_t *job = &self->job;
    const Dfs__User *user;

    for (size_t cursor = 0; (user = map_next (job->principals, &cursor));)
        if (user->removed || user->disabled)
            continue;
        else if (user->external && strcmp (user->external, USER_ROSTER_ID) == 0)
            add_omission ("the setup of the directory synchronization", job);
        else if (names_is_download_link (user->name))
            omit (self, "download links", user->name);
        else if (user->group && !SETTINGS_FIND (job->now, groups, user->name))
            omit (self, "groups without members", user->name);
    settings_export_reserved (job);
    if (!job->options->secrets)
        job->now->n_key_limits = 0;
    codec_sort (CODEC (job), job->now);
}

/* --- the tree --- */

static Dfs__Doc__PublicAcl *read_acl (exporter_t *self, const char *path)
{
    settings_job_t *job = &self->job;
    const Dfs__RightsReply *reply = settings_ask (
        job,
        MESSAGE (Rights, rights, .path = BYTES (path), WITH (outside, OUTSIDE_ACL)),
        &dfs__rights_reply__descriptor);

    if (job->err.code == DFS_ENOENT || job->err.code == DFS_ENOTDIR)
        job->err.code = 0; /* a deletion or a rename has ended the ACL */
    if (!reply->outside || reply->outside->n_grants == 0)
        return NULL;
    const Dfs__OutsideGrant *grant = reply->outside->grants[0];
    const Dfs__User *key = map_get (job->principals, grant->id);
    if (grant->suspended || !key || !key->access) {
        omit (self, "suspended public ACLs", path);
        return NULL;
    }
    Dfs__Doc__PublicAcl *acl = message_new (job->arena, doc__public_acl);
    acl->permission = grant->right;
    acl->bucket = settings_text (job, "%.*s", (int)grant->bucket_length, path);
    acl->access_key = key->access;
    return acl;
}

static void write_entry (exporter_t *self, char *path, const Dfs__Attr *attr)
{
    settings_job_t *job = &self->job;
    const Dfs__Doc__Account *owner =
        attr->owner ? SETTINGS_FIND (job->now, users, attr->owner) : NULL;
    Dfs__Doc__Entry *entry = MESSAGE (Doc__Entry, doc__entry, .path = path);

    /* Setting an owner with a UID would replace a different UID of the file. */
    if (owner && (!owner->uid || !attr->has_uid || attr->mapped))
        entry->owner = owner->name;
    else if (attr->owner)
        omit (self, "owners who were removed, or have another UID than their file",
              path);
    if (attr->type <= DFS__FILE_TYPE__FILE_DIRECTORY)
        entry->policy = settings_policy_name (job, attr->policy);
    if (attr->object && (entry->lock = attr->object->lock))
        entry->lock->has_deadline = entry->lock->has_awaits_date = false;
    for (size_t i = 0; !job->err.code && i < attr->n_xattrs; i++)
        if (attr->xattrs[i]->name.len == strlen (PUBLIC_ACL_XATTR) &&
            !memcmp (attr->xattrs[i]->name.data, PUBLIC_ACL_XATTR,
                     strlen (PUBLIC_ACL_XATTR)) &&
            attr->type != DFS__FILE_TYPE__FILE_SYMLINK)
            entry->public_acl = read_acl (self, path);
    write_line (job, &self->entries, codec_encode (entry), 0);
    message_set (job->now, entries, job->now->entries + 1);
}

/* Returns true if the directory has settings, which then stay in the arena. A key needs
 * its directory even if the caller does not copy it. */
static bool add_directory (exporter_t *self, char *path, const Dfs__Attr *attr,
                           const Dfs__Attr *parent)
{
    settings_job_t *job = &self->job;
    Dfs__Doc__Directory *dir = settings_read_directory (job, path, attr, parent);

    if (!codec_differs (dir, MESSAGE (Doc__Directory, doc__directory, .path = path)) &&
        !(job->options->allow_missing && json_object_get (self->key_dirs, path)))
        return false;
    if (dir->bucket && dir->bucket->versioning)
        omit (self, "the old versions and version IDs of buckets", path);
    message_add (job->arena, job->now, directories, dir);
    return true;
}

static int visit_entry (const char *name, const dfs_stat_t *st,
                        const tree_entry_t *extra, void *arg)
{
    exporter_t *self = arg;
    settings_job_t *job = &self->job;
    const size_t mark = arena_mark (job->arena);
    const Dfs__Attr *attr = extra->listed;
    char *path = settings_text (job, "/%s", name);
    size_t depth = 0;

    for (const char *at = path; *name && *at; at++)
        depth += *at == '/';
    const Dfs__Attr *parent = depth ? &self->parents[depth - 1] : NULL;
    const bool internal =
        path_is_within (path, "/" PATH_SYSTEM_NAME) || strlen (path) > PATH_MAX_LEN;
    self->parents[depth] = (Dfs__Attr){.policy = attr->policy, .key_id = attr->key_id};
    settings_enter (job, "", path);
    if (strlen (path) > PATH_MAX_LEN)
        omit (self, "overlong paths", path);
    else if (attr->elsewhere)
        omit (self, "remote links", path);
    else if (st->type == DFS_FILE && path_is_within (path, MIRROR_RECORD_DIR))
        omit (self, "mirrors, which become ordinary directories", path);
    else if (strcmp (path, ACCESS_KEYS_FILE) == 0)
        omit (self, "files with older access keys", path);
    else if (!internal && self->entries.stream)
        write_entry (self, path, attr);
    if (internal || st->type != DFS_DIRECTORY ||
        !add_directory (self, path, attr, parent))
        arena_rewind (job->arena, mark);
    return job->err.code;
}

static void walk_tree (exporter_t *self)
{
    const dfs_list_options_t options = {.recursive = true};
    settings_job_t *job = &self->job;
    dfs_error_t end = {0};

    self->parents = memory_calloc (PATH_MAX_LEN + 2, sizeof *self->parents);
    dfs_read_at (job->dfs, job->options->at);
    const tree_entry_t root = {.listed = settings_stat (job, "/")};
    if (root.listed)
        visit_entry ("", &(dfs_stat_t){.type = DFS_DIRECTORY}, &root, self);
    if (!job->err.code && list_with_xattrs (job->dfs, "/", &options, "", visit_entry,
                                            self, &end) == DFS_ENAMETOOLONG)
        omit (self, "overlong paths", end.text);
    else if (end.code)
        settings_fail (job, end.code, "%s", end.text);
    job->incomplete = !job->options->allow_missing &&
                      json_object_get (self->omitted, "overlong paths");
    dfs_read_at (job->dfs, 0);
    settings_enter (job, "", "");
    free (self->parents);
}

/* The grants of keys have current paths, which must mean the same in the snapshot. */
static void check_key_paths (settings_job_t *job, json_t *dirs)
{
    const Dfs__Doc__Credentials *all = job->now->credentials;

    for (size_t i = 0; all && job->options->at && i < all->n_keys; i++) {
        for (size_t k = 0; k < all->keys[i]->n_grants; k++) {
            const char *path = all->keys[i]->grants[k]->dir;
            json_object_set_new_nocheck (dirs, path, json_true ());
            dfs_read_at (job->dfs, job->options->at);
            const Dfs__Attr *then = settings_stat (job, path);
            dfs_read_at (job->dfs, 0);
            const Dfs__Attr *now = settings_stat (job, path);
            if (!then || !now || then->inode != now->inode)
                settings_fail (job, DFS_ECONFLICT,
                               "%s, the directory of a key, has changed since the "
                               "exported version: export a newer one",
                               path);
        }
    }
}

static void refuse_access_change (settings_job_t *job, const Dfs__AuditRow *row)
{
    switch (row->reason) {
    case 0: /* below format level 4, it could be any change */
    case REASON_AUDIT_SHARE:
    case REASON_AUDIT_ENFORCE_MODES:
    case REASON_AUDIT_PUBLISH:
    case REASON_AUDIT_USER:
    case REASON_AUDIT_GROUP:
    case REASON_AUDIT_ID_MAP:
    case REASON_AUDIT_EXTERNAL:
    case REASON_AUDIT_LOCAL:
    case REASON_AUDIT_RENAME:
        settings_fail (job, DFS_ECONFLICT,
                       "access has changed since the exported version (%.300s): "
                       "export a newer one",
                       row->what);
        break;
    default:
        break;
    }
}

int settings_export (dfs_t *dfs, const settings_options_t *options, dfs_error_t *err)
{
    exporter_t self = {
        .job = {.dfs = dfs, .options = options, .arena = arena_new (SIZE_MAX)},
        .omitted = json_object (),
        .key_dirs = json_object ()};
    settings_job_t *job = &self.job;
    output_t out = {0};

    dfs_read_at (dfs, 0);
    const Dfs__MomentReply *start = settings_ask (job, &(Dfs__Moment)DFS__MOMENT__INIT,
                                                  &dfs__moment_reply__descriptor);
    open_output (job, options->file, options->secrets, &out);
    if (options->entries)
        open_output (job, options->entries, false, &self.entries);
    if (out.path && self.entries.path && strcmp (out.path, self.entries.path) == 0)
        settings_fail (job, DFS_EUSAGE, "--entries needs a file of its own");
    settings_read_cluster (job);
    if (options->secrets)
        SETTINGS_TRY (job, credentials_export (dfs, job->arena, &job->now->credentials,
                                               add_omission, job, &why));
    check_key_paths (job, self.key_dirs);
    review_principals (&self);
    walk_tree (&self);
    settings_read_audit (job, options->at ? options->at : start->index,
                         refuse_access_change);
    list_omissions (&self);
    codec_sort (CODEC (job), job->now);

    json_t *json = codec_encode (job->now);
    if (json_dumpb (json, NULL, 0, JSON_INDENT (2)) >= SETTINGS_SIZE_MAX)
        settings_fail (job, DFS_ETOOBIG, "the settings exceed the limit of 64 MiB");
    flush_output (job, &self.entries);
    write_line (job, &out, json, JSON_INDENT (2));
    flush_output (job, &out);
    close_output (job, &self.entries);
    close_output (job, &out);
    for (size_t i = 0; !job->err.code && i < job->now->n_omitted; i++) {
        char *shown = tool_shown (job->now->omitted[i]);
        tool_error (NULL, "not exported: %s", shown);
        free (shown);
    }
    json_decref (self.omitted);
    json_decref (self.key_dirs);
    return settings_finish (job, err);
}
