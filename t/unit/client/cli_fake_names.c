/* SPDX-License-Identifier: MPL-2.0 */
/* The fake namespace: stat, lists, directories, links, attributes. */
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/internal.h"
#include "t/unit/client/cli_fake_private.h"

static void fill (dfs_stat_t *st, const struct stat *s, const char *path)
{
    memset (st, 0, sizeof *st);
    st->type = S_ISDIR (s->st_mode)   ? DFS_DIRECTORY
               : S_ISLNK (s->st_mode) ? DFS_SYMLINK
                                      : DFS_FILE;
    st->mode = s->st_mode & 07777;
    st->nlink = (uint32_t)s->st_nlink;
    st->size = S_ISREG (s->st_mode) ? (uint64_t)s->st_size : 0;
    st->mtime_ns =
        (uint64_t)s->st_mtim.tv_sec * 1000000000u + (uint64_t)s->st_mtim.tv_nsec;
    st->version = VERSION;
    st->chunks = (st->size + 4095) / 4096;
    st->chunk_size = 4096;
    st->replicas = 2;
    strcpy (st->owner, "admin");
    if (st->type == DFS_SYMLINK) {
        st->target = calloc (1, PATH_MAX);
        assert (st->target && readlink (path, st->target, PATH_MAX - 1) >= 0);
    }
}

int dfs_stat (dfs_t *dfs, const char *path, bool follow, dfs_stat_t *st,
              dfs_error_t *err)
{
    struct stat s;
    (void)dfs;
    const char *at = fake_path (path);
    if ((follow ? stat : lstat) (at, &s) < 0)
        return fake_errno (err, path);
    fill (st, &s, at);
    return 0;
}

int dfs_stat_many (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                   dfs_stat_t *st, int *codes, dfs_error_t *err)
{
    (void)err;
    for (size_t i = 0; i < n; i++)
        codes[i] = dfs_stat (dfs, paths[i], follow, &st[i], NULL);
    return 0;
}

void dfs_stat_clear (dfs_stat_t *st)
{
    free (st->target);
    memset (st, 0, sizeof *st);
}

static int list (const char *dir, const char *rel, const dfs_list_options_t *options,
                 int (*each) (const char *path, const dfs_stat_t *st, void *arg),
                 void *arg)
{
    struct dirent **entries;
    int n = scandir (dir, &entries, NULL, alphasort), rc = 0;
    assert (n >= 0);
    for (int i = 0; i < n; i++) {
        const char *name = entries[i]->d_name;
        char path[PATH_MAX], below[PATH_MAX];
        if (rc == 0 && strcmp (name, ".") && strcmp (name, "..")) {
            struct stat s;
            dfs_stat_t st;
            snprintf (path, sizeof path, "%s/%s", dir, name);
            snprintf (below, sizeof below, "%s%s%s", rel, *rel ? "/" : "", name);
            assert (lstat (path, &s) == 0);
            fill (&st, &s, path);
            if (!options->pattern || fnmatch (options->pattern, name, 0) == 0)
                rc = each (below, &st, arg);
            if (rc == 0 && options->recursive && st.type == DFS_DIRECTORY)
                rc = list (path, below, options, each, arg);
            dfs_stat_clear (&st);
        }
        free (entries[i]);
    }
    free (entries);
    return rc;
}

int dfs_list (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
              int (*each) (const char *path, const dfs_stat_t *st, void *arg),
              void *arg, dfs_error_t *err)
{
    char top[2 * PATH_MAX];
    struct stat s;
    (void)dfs;
    snprintf (top, sizeof top, "%s", fake_path (path));
    if (stat (top, &s) < 0)
        return fake_errno (err, path);
    if (strstr (path, "unlisted"))
        return fail (err, DFS_EUNAVAIL, "nobody can list it");
    if (options && options->content) { /* what it holds is half of its length */
        options->content (7, 2, false, arg);
        options->content (7, 2, false, arg);
        options->content (8, 1, true, arg);
    }
    return list (top, "", options, each, arg);
}

void fake_parents (const char *path)
{
    char above[PATH_MAX];
    snprintf (above, sizeof above, "%s", path);
    for (char *p = above + 1; *p; p++)
        if (*p == '/') {
            *p = 0;
            mkdir (fake_path (above), 0755);
            *p = '/';
        }
}

int dfs_mkdir (dfs_t *dfs, const char *path, uint32_t mode, bool parents,
               dfs_error_t *err)
{
    (void)dfs;
    fake_trace ("mkdir %s %o%s", path, mode & ~DFS_MODE_UMASK (0777, 0777),
                parents ? " parents" : "");
    if (parents)
        fake_parents (path);
    if (mkdir (fake_path (path), 0755) < 0 && !(parents && errno == EEXIST))
        return fake_errno (err, path);
    return 0;
}

int dfs_rmdir (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    (void)dfs;
    return rmdir (fake_path (path)) < 0 ? fake_errno (err, path) : 0;
}

int dfs_unlink (dfs_t *dfs, const char *path, bool recursive, dfs_error_t *err)
{
    (void)dfs;
    fake_trace ("unlink %s%s", path, recursive ? " recursive" : "");
    struct stat s;
    if (lstat (fake_path (path), &s) < 0)
        return fake_errno (err, path);
    if (S_ISDIR (s.st_mode) && !recursive)
        return fail (err, DFS_EISDIR, "%s: is a directory", path);
    return 0;
}

int dfs_unlink_many (dfs_t *dfs, const char *const *paths, size_t n, int *codes,
                     dfs_error_t *err)
{
    int first = 0;
    for (size_t i = 0; i < n; i++) {
        codes[i] = dfs_unlink (dfs, paths[i], false, err);
        if (first == 0)
            first = codes[i];
    }
    return first;
}

int dfs_rename (dfs_t *dfs, const char *from, const char *to, bool no_replace,
                dfs_error_t *err)
{
    (void)dfs;
    fake_trace ("rename %s %s%s", from, to, no_replace ? " no_replace" : "");
    if (no_replace && strcmp (from, to) && access (fake_path (to), F_OK) == 0)
        return fail (err, DFS_EEXIST, "%s: already exists", from);
    return rename (fake_path (from), fake_path (to)) < 0 ? fake_errno (err, from) : 0;
}

int dfs_clone (dfs_t *dfs, const char *from, const char *to, bool no_replace,
               dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("clone %s %s%s", from, to, no_replace ? " no_replace" : "");
    return 0;
}

int dfs_symlink (dfs_t *dfs, const char *target, const char *path, bool replace,
                 dfs_error_t *err)
{
    (void)dfs;
    fake_trace ("symlink %s %s%s", target, path, replace ? " replace" : "");
    if (replace)
        unlink (fake_path (path));
    return symlink (target, fake_path (path)) < 0 ? fake_errno (err, path) : 0;
}

int dfs_setattr (dfs_t *dfs, const char *path, uint32_t mode, uint64_t mtime_ns,
                 dfs_error_t *err)
{
    (void)dfs;
    struct timespec times[2] = {
        {0, UTIME_OMIT},
        {(time_t)(mtime_ns / 1000000000u), (long)(mtime_ns % 1000000000u)}};
    fake_trace ("setattr %s %o", path, mode);
    if ((mode != UINT32_MAX && chmod (fake_path (path), mode) < 0) ||
        utimensat (AT_FDCWD, fake_path (path), times, AT_SYMLINK_NOFOLLOW) < 0)
        return fake_errno (err, path);
    return 0;
}

static int change_one (dfs_t *dfs, const dfs_change_t *c, dfs_error_t *err)
{
    switch (c->kind) {
    case DFS_CHANGE_MKDIR:
        return dfs_mkdir (dfs, c->path, c->mode, c->option, err);
    case DFS_CHANGE_RMDIR:
        return dfs_rmdir (dfs, c->path, err);
    case DFS_CHANGE_UNLINK:
        return dfs_unlink (dfs, c->path, c->option, err);
    case DFS_CHANGE_RENAME:
        return dfs_rename (dfs, c->path, c->other, c->option, err);
    case DFS_CHANGE_CLONE:
        return dfs_clone (dfs, c->path, c->other, c->option, err);
    case DFS_CHANGE_SYMLINK:
        return dfs_symlink (dfs, c->other, c->path, c->option, err);
    case DFS_CHANGE_SETATTR:
    case DFS_CHANGE_REMOVE_OBJECT: /* nobody asks for it */
        break;
    }
    return dfs_setattr (dfs, c->path, c->mode, c->mtime_ns, err);
}

int dfs_change_many (dfs_t *dfs, dfs_change_t *changes, size_t n, dfs_error_t *err)
{
    (void)err;
    for (size_t i = 0; i < n; i++) {
        changes[i].err.code = 0;
        change_one (dfs, &changes[i], &changes[i].err);
    }
    return 0;
}

int dfs_moment (dfs_t *dfs, const char *when, dfs_moment_t *moment, dfs_error_t *err)
{
    (void)dfs;
    if (strcmp (when, "never") == 0)
        return fail (err, DFS_EUSAGE, "'%s' is no moment", when);
    *moment = (dfs_moment_t){.version = 77, .time_ns = 0};
    return 0;
}

void dfs_read_at (dfs_t *dfs, uint64_t version)
{
    (void)dfs;
    fake_trace ("read at %llu", (unsigned long long)version);
}

int dfs_history (dfs_t *dfs, const char *path, bool by_name, size_t max,
                 int (*each) (const dfs_event_t *event, void *arg), void *arg,
                 dfs_error_t *err)
{
    const dfs_event_t removed = {.what = DFS_WHAT_REMOVED, .version = 9, .user = "ada"};
    const dfs_event_t written = {
        .what = DFS_WHAT_WRITTEN, .version = 7, .size = 3000, .user = ""};
    (void)dfs;
    (void)max;
    fake_trace ("history %s%s", path, by_name ? " name" : "");
    if (strcmp (path, "/never") == 0)
        return fail (err, DFS_ENOENT, "%s", dfs_error_text (DFS_ENOENT));
    int rc = each (&removed, arg);
    return rc ? rc : each (&written, arg);
}

int dfs_removed (dfs_t *dfs, const char *path, bool recursive,
                 int (*each) (const dfs_removed_t *removed, void *arg), void *arg,
                 dfs_error_t *err)
{
    const dfs_removed_t removed = {.path = "old",
                                   .st = {.type = DFS_FILE, .size = 3000},
                                   .version = 9,
                                   .user = "ada"};
    (void)dfs;
    (void)err;
    fake_trace ("removed %s%s", path, recursive ? " recursive" : "");
    return each (&removed, arg);
}

int dfs_restore (dfs_t *dfs, const char *path, const dfs_restore_options_t *options,
                 uint64_t *version, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("restore %s at %llu%s%s%s", path, (unsigned long long)options->at,
                options->to ? " to " : "", options->to ? options->to : "",
                options->no_replace ? " no_replace" : "");
    if (version)
        *version = 100;
    return 0;
}

int dfs_snapshot_create (dfs_t *dfs, const char *name,
                         const dfs_snapshot_options_t *options, uint64_t *version,
                         dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("snapshot %s at %llu for %llu s", name, (unsigned long long)options->at,
                (unsigned long long)options->for_ns / 1000000000);
    *version = 100;
    return 0;
}

int dfs_snapshot_remove (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("snapshot remove %s", name);
    return 0;
}

int dfs_snapshots (dfs_t *dfs, int (*each) (const dfs_snapshot_t *snapshot, void *arg),
                   void *arg, dfs_error_t *err)
{
    const dfs_snapshot_t one = {
        .name = "monday", .version = 77, .left_ns = UINT64_MAX, .user = "ada"};
    (void)dfs;
    (void)err;
    return each (&one, arg);
}

int dfs_usage (dfs_t *dfs, dfs_at_t at, dfs_usage_t *usage, dfs_error_t *err)
{
    (void)dfs;
    (void)at;
    (void)usage;
    return fail (err, DFS_EVERSION, "the broker does not keep it");
}

bool dfs_has_quotas (dfs_t *dfs)
{
    (void)dfs;
    return true;
}

int dfs_quotas (dfs_t *dfs, dfs_at_t at,
                int (*each) (const dfs_quota_t *quota, void *arg), void *arg,
                dfs_error_t *err)
{
    const dfs_quota_t one = {
        .path = "/photos",
        .usage = {
            .bytes = 3 << 20, .files = 2, .directories = 1, .quota_bytes = 4 << 20}};
    (void)dfs;
    (void)at;
    (void)err;
    return each (&one, arg);
}

int dfs_quota_set (dfs_t *dfs, dfs_at_t at, uint64_t bytes, uint64_t files,
                   dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("quota %s %llu %llu", at.path, (unsigned long long)bytes,
                (unsigned long long)files);
    return 0;
}

int dfs_statfs (dfs_t *dfs, dfs_at_t at, dfs_space_t *space, dfs_error_t *err)
{
    (void)dfs;
    (void)at;
    (void)err;
    *space = (dfs_space_t){.bytes = 4 << 20, .bytes_free = 1 << 20};
    return 0;
}

int dfs_policy_past (dfs_t *dfs, uint32_t policy, dfs_policy_past_t *past,
                     dfs_error_t *err)
{
    (void)dfs;
    (void)policy;
    (void)err;
    *past = (dfs_policy_past_t){.history_ns = 86400ULL * 1000000000};
    return 0;
}

int dfs_policy_past_set (dfs_t *dfs, uint32_t policy, const dfs_policy_past_t *past,
                         dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    fake_trace ("policy %u keeps %u %u %u %u", policy, past->hourly, past->daily,
                past->weekly, past->monthly);
    return 0;
}

int dfs_backup (dfs_t *dfs, int fd, const dfs_backup_options_t *options,
                uint64_t *version, dfs_error_t *err)
{
    (void)dfs;
    (void)version;
    (void)err;
    fake_trace ("backup%s", options->add ? " add" : "");
    if (write (fd, "names", 5) != 5)
        return -1;
    options->each (55, 5, options->arg);
    return 0;
}

int erase_start (dfs_t *dfs, const char *path, uint64_t up_to, uint64_t *job,
                 dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    *job = 1;
    fake_trace ("erase %s %llu", path, (unsigned long long)up_to);
    return 0;
}

int erase_await (dfs_t *dfs, const char *path, uint64_t job, dfs_erase_report_t *report,
                 dfs_error_t *err)
{
    (void)dfs;
    (void)path;
    (void)job;
    (void)err;
    *report = (dfs_erase_report_t){.state = DFS_ERASE_REPORTED};
    return 0;
}

int dfs_erase_and_wait (dfs_t *dfs, const char *path, uint64_t up_to,
                        dfs_erase_report_t *report, dfs_error_t *err)
{
    uint64_t job;

    erase_start (dfs, path, up_to, &job, err);
    return erase_await (dfs, path, job, report, err);
}

int dfs_past_space (dfs_t *dfs, dfs_past_space_t *space, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    *space = (dfs_past_space_t){.files = 600, .history = 300, .snapshots = 100};
    return 0;
}

/* --- the extra attributes: the fake has no permissions --- */

typedef struct hashed {
    list_with_extra_f *each;
    void *arg;
} hashed_t;

static int tell_hashed (const char *path, const dfs_stat_t *st, void *arg)
{
    const hashed_t *hashed = arg;

    return hashed->each (path, st, &(list_extra_t){0}, hashed->arg);
}

int list_with_extra (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                     list_with_extra_f *each, void *arg, dfs_error_t *err)
{
    return dfs_list (dfs, path, options, tell_hashed, &(hashed_t){each, arg}, err);
}

int stat_with_extra (dfs_t *dfs, const char *const *paths, size_t n, bool follow,
                     dfs_stat_t *st, list_extra_t *extra, int *codes, dfs_error_t *err)
{
    memset (extra, 0, n * sizeof *extra);
    if (n == 1)
        return *codes = dfs_stat (dfs, *paths, follow, st, err);
    return dfs_stat_many (dfs, paths, n, follow, st, codes, err);
}
