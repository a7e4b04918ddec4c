/* SPDX-License-Identifier: MPL-2.0 */
/* A new backup is written to FILE.part, read back, and then renamed. The check
 * runs dfs-broker. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/admin/admin_commands.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_past.h"
#include "client/tool/broker/report.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/process.h"
#include "common/units.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "msgs/backup/backup.h"
#include "msgs/config/cluster.h"

#define FOLLOW_S   1
#define FAULTS_MAX (256 * MIB)

/* --- writing --- */

typedef struct writer {
    const char *file;
    char *target;     /* FILE with its symbolic links resolved */
    const char *part; /* temporary name, or NULL once the file is complete */
    int fd;           /* of the file that is being written */
    bool append, follow;
    bool reported;
    int status;
} writer_t;

static void report (const writer_t *self, uint64_t version, uint64_t bytes)
{
    char size[32];

    if (tool_common.json)
        out_json (json_pack ("{s:o,s:I,s:I}", "file", out_text (self->file), "version",
                             (json_int_t)version, "bytes", (json_int_t)bytes));
    else if (strcmp (self->file, "-") != 0)
        tool_say ("%s: backed up the metadata up to version %" PRIu64 " (%s)\n",
                  self->file, version, units_format_size (size, sizeof size, bytes));
}

/* Leaves FOUND->index at 0 if PATH is missing or holds no usable backup. */
static int summarize (const char *path, backup_summary_t *found, dfs_error_t *err)
{
    const int fd = io_open (path, O_RDONLY, 0, err);
    const int rc = fd < 0 ? fd : backup_read (fd, &(backup_visitor_t){0}, found, err);

    if (fd >= 0)
        io_close (fd);
    return rc == DFS_ENOENT || rc == DFS_EINVAL || rc == DFS_EDAMAGED ? 0 : rc;
}

/* A scheduled backup of a cluster that has lost its metadata must not destroy the last
 * copy of that metadata. */
static int keep_previous (const writer_t *self, dfs_error_t *err)
{
    backup_summary_t old = {0}, fresh = {0};
    int rc = summarize (self->target, &old, err);

    if (rc == 0 && old.index)
        rc = summarize (self->part, &fresh, err);
    if (rc < 0 || !old.index ||
        (backup_supersedes (fresh.index, old.index) &&
         memcmp (old.head.cluster_id, fresh.head.cluster_id,
                 sizeof old.head.cluster_id) == 0))
        return rc;
    char *aside = memory_printf ("%s.%" PRIu64, self->target, old.index);
    rc = access (aside, F_OK) == 0
             ? fail (err, DFS_EEXIST, "cannot keep the previous backup: %s exists",
                     aside)
             : io_rename (self->target, aside, err);
    if (rc == 0)
        tool_error (self->file,
                    "warning: the previous backup may have metadata that "
                    "this cluster lacks, and was kept as %s",
                    aside);
    free (aside);
    return rc;
}

/* Opens PATH for one writer. A file system without locks is used anyway. */
static int open_locked (const char *path, int flags, dfs_error_t *err)
{
    const int fd = io_open (path, O_RDWR | flags, 0600, err);
    struct stat opened, named;

    if (fd >= 0 && ((flock (fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK) ||
                    fstat (fd, &opened) < 0 || stat (path, &named) < 0 ||
                    opened.st_ino != named.st_ino)) {
        io_close (fd);
        return fail (err, DFS_EINUSE, "another command is writing this backup");
    }
    return fd;
}

/* Renames the temporary file, which replaces the previous backup. */
static int put_in_place (const writer_t *self, uint64_t bytes, dfs_error_t *err)
{
    char *copy = memory_strdup (self->target);
    int rc = backup_verify (self->fd, &(backup_cursor_t){0}, bytes, UINT64_MAX, err);

    if (rc < 0)
        wrap (err, "cannot read back %s", self->part);
    if (rc == 0)
        rc = keep_previous (self, err);
    if (rc == 0)
        rc = io_rename (self->part, self->target, err);
    if (rc == 0)
        /* some file systems cannot sync directories */
        io_sync_dir (dirname (copy), NULL);
    free (copy);
    return rc;
}

/* libdfs calls this function whenever the backup has caught up with the cluster. */
static int on_caught_up (uint64_t version, uint64_t bytes, void *arg)
{
    writer_t *self = arg;
    dfs_error_t err;

    if (self->part && put_in_place (self, bytes, &err) < 0) {
        self->status = tool_fail (self->file, &err);
        return 1;
    }
    self->part = NULL;
    if (!self->reported)
        report (self, version, bytes);
    self->reported = true;
    if (self->follow)
        sleep (FOLLOW_S);
    return !self->follow;
}

static int write_to (dfs_t *dfs, writer_t *self, int fd, bool add, dfs_error_t *err)
{
    const dfs_backup_options_t options = {
        .add = add, .each = on_caught_up, .arg = self};

    self->fd = fd;
    return dfs_backup (dfs, fd, &options, NULL, err);
}

static int write_new (dfs_t *dfs, writer_t *self)
{
    char *part = NULL;
    dfs_error_t err = {0};
    int rc;

    if (strcmp (self->file, "-") == 0)
        return write_to (dfs, self, STDOUT_FILENO, false, &err) < 0
                   ? tool_fail (NULL, &err)
                   : 0;
    part = memory_printf ("%s.part", self->target);
    do { /* each rotation of the master key ends a backup */
        self->part = part;
        int fd = open_locked (part, O_CREAT | O_NOFOLLOW, &err);
        rc = fd < 0 ? fd : io_ftruncate (fd, 0, &err);
        if (rc == 0)
            rc = write_to (dfs, self, fd, false, &err);
        if (fd >= 0 && self->part)
            io_unlink (part, NULL);
        if (fd >= 0)
            io_close (fd);
    } while (rc == DFS_EPRUNED && self->follow);
    free (part);
    return rc < 0 ? tool_fail (self->file, &err) : self->status;
}

/* Appends to an existing backup. If the brokers no longer have the required log
 * entries, --follow starts a new backup. */
static int write_incremental (dfs_t *dfs, writer_t *self)
{
    dfs_error_t err = {0};
    int fd = open_locked (self->file, 0, &err);

    if (fd == DFS_ENOENT)
        return write_new (dfs, self);
    int rc = fd < 0 ? fd : write_to (dfs, self, fd, true, &err);
    if (fd >= 0)
        io_close (fd);
    if (rc == DFS_EPRUNED && self->follow)
        return write_new (dfs, self);
    return rc < 0 ? tool_fail (self->file, &err) : self->status;
}

/* --- checking --- */

/* Reports on an encrypted backup for which no key is available. */
static int report_locked (const char *file, uint64_t version, uint64_t cut)
{
    if (tool_common.json)
        out_json (json_pack ("{s:o,s:I,s:I,s:b,s:b}", "file", out_text (file),
                             "version", (json_int_t)version, "cut", (json_int_t)cut,
                             "encrypted", 1, "decrypted", 0));
    else
        printf ("%s: encrypted metadata backup, version %" PRIu64 "; its checksums are "
                "valid, but its content was not checked (add --recovery-key FILE)\n",
                file, version);
    return 0;
}

static int report_check (const char *file, json_t *report)
{
    json_int_t version, ns, files, directories, bytes, cut, encrypted = 0, locked = 0;
    char when[64];

    if (!report || json_unpack (report, "{sI sI sI sI sI sI s?I s?I}", "version",
                                &version, "time_ns", &ns, "files", &files,
                                "directories", &directories, "bytes", &bytes, "cut",
                                &cut, "encrypted", &encrypted, "locked", &locked) < 0) {
        tool_error (file,
                    "cannot check the backup: the report of dfs-broker is incomplete");
        return TOOL_EXIT_FAILED;
    }
    if (locked)
        return report_locked (file, version, cut);
    if (tool_common.json)
        out_json (json_pack ("{s:o,s:I,s:s,s:I,s:I,s:I,s:I,s:b,s:b}", "file",
                             out_text (file), "version", version, "time",
                             out_time_json (ns, when, sizeof when), "files", files,
                             "directories", directories, "bytes", bytes, "cut", cut,
                             "encrypted", !!encrypted, "decrypted", !!encrypted));
    else
        printf ("%s: valid %smetadata backup as of %s, version %lld, %lld files\n",
                file, encrypted ? "encrypted " : "",
                out_time_zone (ns, when, sizeof when), version, files);
    if (cut && !tool_common.json)
        printf ("the last %lld bytes are incomplete and were ignored; 'admin "
                "backup create --append' overwrites them\n",
                cut);
    return 0;
}

/* The check does not open the cluster, because only the backup may be left. */
int admin_backup_check (tool_call_t *call)
{
    const char *file = call->operands[0];
    const char *recovery_key = TOOL_ARGS (call, recovery_args_t)->recovery_key;
    dfs_error_t ignored;
    /* The configuration, if there is one, names the source of the master key. */
    char *config = recovery_key ? NULL : cluster_find (tool_common.config, &ignored);
    const char *keys = config ? config : recovery_key;
    /* Only the broker can interpret log entries. */
    subprocess_t run = {.argv = WORDS ("dfs-broker", "--check-backup", file,
                                       !keys    ? NULL
                                       : config ? "--config"
                                                : "--recovery-key",
                                       keys),
                        .out.limit = FAULTS_MAX};
    const int rc = process_run (&run, NULL);
    json_t *report = report_parse (json_object (), run.out.text, "", "version");
    int status = run.status < 0 ? TOOL_EXIT_FAILED : run.status;

    if (rc == DFS_OK)
        status = report_check (file, report);
    else if (run.status > 0)
        fputs (run.out.text, stderr); /* the list of faults */
    else
        tool_error (file, "cannot check the backup: %s%s", run.err.text,
                    run.missing ? "; install the package dfs-server on this machine"
                                : "");
    json_decref (report);
    process_clear (&run);
    free (config);
    return status;
}

/* --- admin backup create --- */

const tool_option_t backup_options[] = {
    {0, "append", NULL, "append the changes since FILE was last written",
     TOOL_FLAG (writer_t, append),
     .hint = "to let a user add files, run 'dfs-client share DIR USER --add'"},
    {0, "follow", NULL,
     "append as --append does, and then keep appending new changes every second until "
     "interrupted",
     TOOL_FLAG (writer_t, follow)},
    {0},
};

int admin_backup_create (tool_call_t *call)
{
    writer_t self = *TOOL_ARGS (call, writer_t);

    self.file = call->operands[0];
    bool pipe = strcmp (self.file, "-") == 0;
    if (pipe && (self.append || tool_common.json))
        tool_usage ("%s cannot be used when the backup goes to standard output",
                    self.append ? "--append" : "--json");
    struct stat st;
    if (!pipe && stat (self.file, &st) == 0 && !S_ISREG (st.st_mode) &&
        !S_ISDIR (st.st_mode))
        tool_usage ("%s is not a regular file: use '-', and redirect the output",
                    self.file);
    dfs_t *dfs = tool_open ();
    self.target = realpath (self.file, NULL);
    if (!self.target)
        self.target = memory_strdup (self.file);
    int status = (self.append || self.follow) && !pipe ? write_incremental (dfs, &self)
                                                       : write_new (dfs, &self);
    free (self.target);
    dfs_close (&dfs);
    return status;
}
