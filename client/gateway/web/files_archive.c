/* SPDX-License-Identifier: MPL-2.0 */
/* Streams a directory tree as a tar or ZIP archive, on the request's thread. The names
 * of each tree are listed first and reflect one point in time. Each file is then read
 * at the version that it has when the archive reaches it. */
#include <archive.h>
#include <archive_entry.h>
#include <assert.h>
#include <errno.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <wchar.h>

#include "client/gateway/web/api.h"
#include "client/gateway/web/files.h"
#include "client/gateway/web/zip.h"
#include "client/lib/dfs_encryption.h"
#include "common/filetime.h"
#include "common/log.h"
#include "common/memory.h"
#include "msgs/path.h"
#include "msgs/reason.h"

#define NAMES_MAX (64 * 1024 * 1024) /* memory for the listing of one archive */
#define OMISSIONS "NOT-IN-THIS-ARCHIVE.txt"

#define UNICODE_MAX 0x10ffff /* glibc also decodes larger numbers */

typedef struct member {
    enum dfs_type type;
    uint32_t mode;
    uint64_t mtime_ns;
    char *target;
    bool denied; /* the listing of this folder was refused */
    char name[];
} member_t;

typedef struct names {
    bool zip;
    const char *top;
    const char *prefix; /* of the names that are being listed, with a slash; or "" */
    member_t **all;
    size_t n, cap, bytes;
    FILE *omitted; /* one line for each entry that the archive lacks */
    char *omitted_text;
    size_t omitted_len;
    void *encoded; /* a tsearch tree of the written names that contain a percent sign */
} names_t;

/* Exactly one member is set. */
typedef struct writer {
    struct archive *tar;
    zip_t *zip;
} writer_t;

static void omit (names_t *names, const char *name, const char *reason)
{
    char shown[PATH_MAX_LEN];

    fprintf (names->omitted, "%s: %s\n",
             path_escape (name, strlen (name), shown, sizeof shown), reason);
}

static int add_path (names_t *names, const char *name, const dfs_stat_t *st)
{
    size_t len = strlen (name) + 1;
    names->bytes += sizeof (member_t) + len + (st->target ? strlen (st->target) : 0);
    if (names->bytes > NAMES_MAX)
        return DFS_ETOOBIG;
    if (st->type == DFS_SPECIAL) {
        omit (names, name, "devices, pipes and sockets are not archived");
        return 0;
    }
    if (names->n == names->cap) {
        names->cap = names->cap ? 2 * names->cap : 64;
        names->all = memory_realloc (names->all, names->cap * sizeof *names->all);
    }
    member_t *member = memory_alloc (sizeof *member + len);
    *member = (member_t){st->type, st->mode, st->mtime_ns, NULL, false};
    if (st->target)
        member->target = memory_strdup (st->target);
    memcpy (member->name, name, len);
    names->all[names->n++] = member;
    return 0;
}

static int add_name (const char *name, const dfs_stat_t *st, void *arg)
{
    names_t *names = arg;
    char *path = memory_printf ("%s%s", names->prefix, name);
    const bool hidden =
        names->zip && !names->top[1] && path_is_within (path, FILES_SYSTEM_DIR);
    const int rc = hidden ? 0 : add_path (names, path, st);

    free (path);
    return rc;
}

static int ignore_name (const char *name, const dfs_stat_t *st, void *arg)
{
    (void)name;
    (void)st;
    (void)arg;
    return 0;
}

/* A recursive listing shows a folder that the user may not read as an empty one. */
static int omit_unreadable (dfs_t *dfs, const char *top, names_t *names,
                            dfs_error_t *err)
{
    for (size_t i = 0; i < names->n; i++) {
        const char *name = names->all[i]->name;
        const char *next = i + 1 < names->n ? names->all[i + 1]->name : "";
        const size_t len = strlen (name);
        dfs_error_t why = {0};
        char *path = NULL;

        if (names->all[i]->type != DFS_DIRECTORY ||
            (!names->all[i]->denied && strncmp (next, name, len) == 0 &&
             next[len] == '/'))
            continue;
        path = memory_printf ("%s/%s", top[1] ? top : "", name);
        const int rc = names->all[i]->denied
                           ? DFS_EPERM
                           : dfs_list (dfs, path, NULL, ignore_name, NULL, &why);
        free (path);
        if (rc == DFS_EPERM)
            omit (names, name, "you do not have permission to read this folder");
        else if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR)
            return fail_from (err, rc, &why);
    }
    return 0;
}

int files_check_key (dfs_t *dfs, dfs_at_t at, dfs_error_t *err)
{
    dfs_key_info_t key;
    int rc = dfs_key_info (dfs, at, &key, err);

    if (rc < 0 || key.kind == DFS_KEY_NONE || key.available)
        return rc == DFS_EPERM || rc == DFS_ESTALE ? 0 : rc;
    if (key.kind == DFS_KEY_END_TO_END)
        return fail_reason (err, DFS_ENOKEY, REASON_VAULT_ARCHIVE);
    return fail (err, DFS_ENOKEY,
                 "the folder is encrypted, and the cluster cannot supply its key: "
                 "'dfs-client status' shows the reason");
}

/* Removes the content of FOLDER from the archive. */
static void drop_members (names_t *names, const char *folder)
{
    const size_t len = strlen (folder);
    size_t kept = 0;

    for (size_t i = 0; i < names->n; i++) {
        member_t *member = names->all[i];
        if (strncmp (member->name, folder, len) != 0 || member->name[len] != '/')
            names->all[kept++] = member;
        else {
            free (member->target);
            free (member);
        }
    }
    names->n = kept;
}

/* Omits the folders below TOP whose key the gateway cannot get. The archive would
 * otherwise break off at their first file. */
static int omit_encrypted (dfs_t *dfs, const char *top, names_t *names,
                           dfs_error_t *err)
{
    const dfs_dir_options_t options = {.recursive = true};
    dfs_dir_t *dir = dfs_dir_open (dfs, (dfs_at_t){0, top}, &options, err);
    const dfs_entry_t *entry;
    uint64_t usable = 0;
    char *omitted = NULL;
    int rc = dir ? 1 : err->code;

    while (rc > 0 && (rc = dfs_dir_read (dir, &entry, err)) > 0) {
        dfs_error_t why = {0};
        if (!S_ISDIR (entry->attr.mode) || !entry->attr.key_id ||
            entry->attr.key_id == usable ||
            (omitted && path_is_within (entry->path, omitted)))
            continue;
        const int code = files_check_key (dfs, (dfs_at_t){entry->attr.inode, ""}, &why);
        if (code == DFS_ENOKEY) {
            char *name = memory_printf ("%s%s", names->prefix, entry->path);
            omit (names, name, why.text);
            drop_members (names, name);
            free (name);
            free (omitted);
            omitted = memory_strdup (entry->path);
        } else if (code < 0)
            rc = fail_from (err, code, &why);
        else
            usable = entry->attr.key_id;
    }
    free (omitted);
    dfs_dir_close (&dir);
    return rc;
}

static void free_names (names_t *names)
{
    for (size_t i = 0; i < names->n; i++) {
        free (names->all[i]->target);
        free (names->all[i]);
    }
    free (names->all);
    free (names->omitted_text);
    tdestroy (names->encoded, free);
}

static la_ssize_t write_archive (struct archive *archive, void *request,
                                 const void *data, size_t len)
{
    if (reply_write (request, data, len) == 0)
        return (la_ssize_t)len;
    archive_set_error (archive, EPIPE, "the client closed the connection");
    return -1;
}

static int write_data (const void *data, size_t len, void *arg)
{
    const writer_t *archive = arg;

    return archive->zip
               ? !zip_write (archive->zip, data, len)
               : archive_write_data (archive->tar, data, len) != (la_ssize_t)len;
}

static bool write_header (writer_t *archive, struct archive_entry *entry)
{
    return archive->zip ? zip_add (archive->zip, entry)
                        : archive_write_header (archive->tar, entry) >= ARCHIVE_WARN;
}

static const char *write_error (writer_t *archive)
{
    return archive->zip ? "the client closed the connection"
                        : archive_error_string (archive->tar);
}

/* Writes the content of FILE as the archive's current member. */
static int add_content (writer_t *archive, dfs_file_t *file, dfs_error_t *err)
{
    uint64_t size = dfs_file_size (file);
    int64_t n = dfs_file_pass (file, size, 0, write_data, archive, err);
    if (n == DFS_ECANCELED)
        return fail (err, DFS_ECANCELED, "%s", write_error (archive));
    if (n >= 0 && (uint64_t)n < size)
        return fail (err, DFS_EIO, "a file ended before its expected size");
    return n < 0 ? (int)n : 0;
}

/* Percent-encodes two kinds of bytes for ZIP. Windows reads a backslash as a separator,
 * with which a name could leave the folder in which it is unpacked. A name that is not
 * UTF-8 makes some programs reject the entire archive. */
static void make_portable (char **name)
{
    char *result = memory_zalloc (3 * strlen (*name) + 1), *to = result;

    for (const char *from = *name; *from;) {
        wchar_t c;
        const ssize_t len =
            (ssize_t)mbrtowc (&c, from, strnlen (from, 4), &(mbstate_t){0});

        if (len < 0 || c > UNICODE_MAX || *from == '\\')
            to += snprintf (to, 4, "%%%02X", (unsigned char)*from++);
        else {
            to = mempcpy (to, from, (size_t)len);
            from += len;
        }
    }
    free (*name);
    *name = result;
}

static int compare_names (const void *a, const void *b)
{
    return strcmp (a, b);
}

/* Returns false if make_portable has given NAME to an earlier member too. */
static bool claim_name (names_t *names, const char *name)
{
    if (!names->zip || !strchr (name, '%'))
        return true;
    if (tfind (name, &names->encoded, compare_names))
        return false;
    if (!tsearch (memory_strdup (name), &names->encoded, compare_names))
        abort ();
    return true;
}

static int add_member (const gateway_t *gateway, writer_t *archive, names_t *names,
                       const member_t *member, dfs_error_t *err)
{
    const char *base = strrchr (names->top, '/') + 1;
    char *path = files_path_in (names->top, member->name);
    char *name = memory_printf ("%s%s%s", base, *base ? "/" : "", member->name);
    struct timespec mtime = filetime_unpack (member->mtime_ns);
    dfs_file_t *file = NULL;
    int rc = 0;
    if (names->zip)
        make_portable (&name);
    if (!claim_name (names, name))
        omit (names, member->name, "another item has the same name in the ZIP format");
    else if (member->type == DFS_FILE &&
             !(file = backend_open_file (gateway->backend, path, err))) {
        if (err->code == DFS_EPERM)
            omit (names, member->name, "you do not have permission to read this file");
        else if (err->code == DFS_ENOENT)
            omit (names, member->name,
                  "the file was moved or deleted during the download");
        else
            rc = err->code;
    } else {
        struct archive_entry *entry = archive_entry_new ();
        archive_entry_set_pathname (entry, name);
        archive_entry_set_mtime (entry, mtime.tv_sec, mtime.tv_nsec);
        /* Members have no owner, so root would unpack a set-user-ID file as its own. */
        archive_entry_set_perm (entry, (__LA_MODE_T)(member->mode & 01777));
        archive_entry_set_size (entry, file ? (la_int64_t)dfs_file_size (file) : 0);
        archive_entry_set_filetype (entry, member->type == DFS_DIRECTORY ? AE_IFDIR
                                           : member->type == DFS_SYMLINK ? AE_IFLNK
                                                                         : AE_IFREG);
        if (member->target)
            archive_entry_set_symlink (entry, member->target);
        if (!write_header (archive, entry))
            rc = fail (err, DFS_EIO, "%s", write_error (archive));
        else if (file)
            rc = add_content (archive, file, err);
        archive_entry_free (entry);
    }
    dfs_file_close (&file);
    free (path);
    free (name);
    return rc;
}

/* A download has no other way to tell the user that it is incomplete. */
static int add_omissions (writer_t *archive, const names_t *names, dfs_error_t *err)
{
    struct archive_entry *entry = archive_entry_new ();

    archive_entry_set_pathname (entry, OMISSIONS);
    archive_entry_set_mtime (entry, time (NULL), 0);
    archive_entry_set_mode (entry, AE_IFREG | 0644);
    archive_entry_set_size (entry, (la_int64_t)names->omitted_len);
    const bool failed = !write_header (archive, entry) ||
                        write_data (names->omitted_text, names->omitted_len, archive);
    archive_entry_free (entry);
    return failed ? fail (err, DFS_EIO, "%s", write_error (archive)) : 0;
}

static void send_archive (const gateway_t *gateway, request_t *request, names_t *names)
{
    const locale_t previous = files_use_utf8 (); /* for make_portable */
    dfs_error_t err = {0};
    writer_t *archive = &(writer_t){.zip = names->zip ? zip_new (request) : NULL};
    if (!names->zip) {
        archive->tar = archive_write_new ();
        assert (archive->tar);
        archive_write_set_format_pax_restricted (archive->tar);
        archive_write_set_options (archive->tar, "hdrcharset=BINARY");
        archive_write_open (archive->tar, request, NULL, write_archive, NULL);
    }
    int rc = 0;
    for (size_t i = 0; i < names->n && rc == 0; i++)
        rc = add_member (gateway, archive, names, names->all[i], &err);
    fflush (names->omitted);
    if (rc == 0 && names->omitted_len > 0)
        rc = add_omissions (archive, names, &err);
    if (rc < 0) {
        char text[600];
        log_warn ("archive", "err=%s", log_quote (text, sizeof text, err.text));
        if (archive->tar) /* prevents the end marker from being written */
            archive_write_fail (archive->tar);
        reply_abort (request);
    }
    if (archive->zip)
        zip_finish (&archive->zip, rc == 0);
    else
        archive_write_free (archive->tar);
    uselocale (previous);
}

/* Adds the entries below the folder PATH, with PREFIX in front of their names. */
static int add_tree (dfs_t *dfs, const char *path, const char *prefix, names_t *names,
                     dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true};
    int rc = files_check_key (dfs, (dfs_at_t){0, path}, err);

    names->prefix = prefix;
    if (rc == 0)
        rc = dfs_list (dfs, path, &options, add_name, names, err);
    return rc == 0 ? omit_encrypted (dfs, path, names, err) : rc;
}

/* Adds the selected entry NAME, and everything below it. */
static int add_selected (dfs_t *dfs, const char *name, names_t *names, dfs_error_t *err)
{
    char *given = files_path_in (names->top, name),
         *prefix = memory_printf ("%s/", name);
    char path[PATH_MAX_LEN + 1];
    dfs_stat_t st = {0};
    int rc = path_normalise (given, strlen (given), path, err);

    if (rc >= 0)
        rc = *name && strcmp (given, path) == 0
                 ? dfs_stat (dfs, path, false, &st, err)
                 : fail (err, DFS_EINVAL, "'only' must list relative paths");
    if (rc == 0)
        rc = files_check_key (
            dfs, (dfs_at_t){0, st.type == DFS_SYMLINK ? names->top : path}, err);
    if (rc == 0)
        rc = add_path (names, name, &st);
    if (rc == DFS_EPERM || rc == DFS_ENOENT || rc == DFS_ENOKEY) {
        omit (names, name, err->text);
        rc = 0;
    } else if (rc == 0 && st.type == DFS_DIRECTORY) {
        member_t *folder = names->all[names->n - 1];

        rc = add_tree (dfs, path, prefix, names, err);
        folder->denied = rc == DFS_EPERM;
    }
    dfs_stat_clear (&st);
    free (given);
    free (prefix);
    return rc == DFS_EPERM ? 0 : rc; /* omit_unreadable reports the folder */
}

/* Lists the members. ONLY is the value of that query parameter, and is overwritten. */
static int list_members (dfs_t *dfs, char *only, names_t *names, dfs_error_t *err)
{
    dfs_attr_t attr;
    int rc = *only ? dfs_at_stat (dfs, (dfs_at_t){0, names->top}, true, &attr, err)
                   : add_tree (dfs, names->top, "", names, err);

    for (char *name = *only ? only : NULL; name && rc == 0;) {
        char *end = strstr (name, "//");

        if (end)
            *end = 0;
        rc = add_selected (dfs, name, names, err);
        name = end ? end + 2 : NULL;
    }
    return rc == 0 ? omit_unreadable (dfs, names->top, names, err) : rc;
}

int files_stream_archive (const gateway_t *gateway, request_t *request,
                          const char *path, bool zip, char *only, dfs_error_t *err)
{
    names_t names = {.zip = zip, .top = path};
    dfs_t *dfs = backend_dfs (gateway->backend, err);
    names.omitted = open_memstream (&names.omitted_text, &names.omitted_len);
    assert (names.omitted);
    const int rc = dfs ? list_members (dfs, only, &names, err) : err->code;
    if (rc == DFS_ETOOBIG)
        fail (err, rc,
              "the folder has too many files for one archive: download its subfolders "
              "separately");
    if (rc >= 0) {
        files_attach (request, path, names.zip ? ".zip" : ".tar");
        reply_begin (request, 200, REPLY_UNKNOWN);
        /* Without a body, neither the client's speed nor its departure ends the reads.
         */
        if (strcmp (request_head (request)->method, "HEAD") != 0)
            send_archive (gateway, request, &names);
    }
    fclose (names.omitted);
    free_names (&names);
    return rc;
}

void files_archive (const gateway_t *gateway, request_t *request, const char *path)
{
    char *format = api_query (request, "format"), *only = api_query (request, "only");
    const bool zip = strcmp (format, "zip") == 0;
    dfs_error_t err = {0};
    const int rc = *format && !zip && strcmp (format, "tar") != 0
                       ? fail (&err, DFS_EINVAL, "'format' must be tar or zip")
                       : files_stream_archive (gateway, request, path, zip, only, &err);

    if (rc < 0)
        api_reply_error (request, &err);
    free (format);
    free (only);
}
