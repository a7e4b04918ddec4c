/* SPDX-License-Identifier: MPL-2.0 */
/* admin backup: all names of the cluster in a file. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/cli/admin/admin_backup.h"
#include "client/lib/dfs_past.h"
#include "common/io.h"
#include "common/units.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"

#define FOLLOW_S 1

extern char **environ;

/* --- writing --- */

typedef struct writing {
    const char *file;
    const char *part; /* what it is called until it is whole; NULL: it is */
    bool follow;
    bool told;
    int status;
} writing_t;

static void tell (const writing_t *self, uint64_t version, uint64_t bytes)
{
    char size[32];

    if (tool_common.json)
        out_json (json_pack ("{s:o,s:I,s:I}", "file", out_text (self->file), "version",
                             (json_int_t)version, "bytes", (json_int_t)bytes));
    else if (strcmp (self->file, "-") != 0)
        tool_say ("%s: backed up the metadata up to version %" PRIu64 " (%s)\n",
                  self->file, version, units_format_size (size, sizeof size, bytes));
}

/* The old file goes. */
static int put_in_place (const writing_t *self, dfs_error_t *err)
{
    char *copy = strdup (self->file);
    int rc = io_rename (self->part, self->file, err);

    if (!copy)
        abort ();
    if (rc == 0)
        io_sync_dir (dirname (copy), NULL); /* some file systems cannot */
    free (copy);
    return rc;
}

/* All that there was is written. */
static int written (uint64_t version, uint64_t bytes, void *arg)
{
    writing_t *self = arg;
    dfs_error_t err;

    if (self->part && put_in_place (self, &err) < 0) {
        self->status = tool_fail (self->file, &err);
        return 1;
    }
    self->part = NULL;
    if (!self->told)
        tell (self, version, bytes);
    self->told = true;
    if (self->follow)
        sleep (FOLLOW_S);
    return !self->follow;
}

static int write_to (dfs_t *dfs, writing_t *self, int fd, bool add, dfs_error_t *err)
{
    const dfs_backup_options_t options = {.add = add, .each = written, .arg = self};

    return dfs_backup (dfs, fd, &options, NULL, err);
}

static int write_new (dfs_t *dfs, writing_t *self)
{
    char *part = NULL;
    dfs_error_t err = {0};

    if (strcmp (self->file, "-") == 0)
        return write_to (dfs, self, STDOUT_FILENO, false, &err) < 0
                   ? tool_fail (NULL, &err)
                   : 0;
    if (asprintf (&part, "%s.part", self->file) < 0)
        abort ();
    self->part = part;
    int fd = io_open (part, O_RDWR | O_CREAT | O_TRUNC, 0600, &err);
    int rc = fd < 0 ? fd : write_to (dfs, self, fd, false, &err);
    if (rc < 0 && self->part)
        io_unlink (part, NULL);
    if (fd >= 0)
        io_close (fd);
    free (part);
    return rc < 0 ? tool_fail (self->file, &err) : self->status;
}

/* What follows goes on with a new file when the brokers have forgotten too much. */
static int write_more (dfs_t *dfs, writing_t *self)
{
    dfs_error_t err = {0};
    int fd = io_open (self->file, O_RDWR, 0, &err);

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

/* Runs dfs-broker, which knows what entries do; returns its exit status. */
static int run_check (const char *file, char *out, size_t cap)
{
    char *const argv[] = {(char *)"dfs-broker", (char *)"--check-backup",
                          (char *)(uintptr_t)file, NULL};
    posix_spawn_file_actions_t actions;
    int ends[2], status = 0;
    size_t n = 0;
    ssize_t got;
    pid_t pid;

    if (pipe (ends) < 0)
        return -1;
    posix_spawn_file_actions_init (&actions);
    posix_spawn_file_actions_adddup2 (&actions, ends[1], STDOUT_FILENO);
    posix_spawn_file_actions_addclose (&actions, ends[0]);
    int rc = posix_spawnp (&pid, argv[0], &actions, NULL, argv, environ);
    posix_spawn_file_actions_destroy (&actions);
    close (ends[1]);
    while (rc == 0 && n < cap - 1 && (got = read (ends[0], out + n, cap - 1 - n)) > 0)
        n += (size_t)got;
    out[n] = 0;
    close (ends[0]);
    if (rc != 0)
        return -1;
    while (waitpid (pid, &status, 0) < 0 && errno == EINTR)
        ;
    return WIFEXITED (status) ? WEXITSTATUS (status) : TOOL_EXIT_FAILED;
}

static uint64_t figure (const char *text, const char *name)
{
    const char *at = strstr (text, name);

    return at ? strtoull (at + strlen (name), NULL, 10) : 0;
}

static int check (const char *file)
{
    char text[8192], when[64];
    int status = run_check (file, text, sizeof text);

    if (status < 0) {
        tool_error (file, "cannot check the backup: dfs-broker could not be run; "
                          "install it on this machine");
        return TOOL_EXIT_FAILED;
    }
    if (status != 0) {
        fputs (text, stderr); /* each fault */
        return status;
    }
    uint64_t version = figure (text, "version="), ns = figure (text, "time_ns=");
    uint64_t files = figure (text, "files="), cut = figure (text, "cut=");
    if (tool_common.json)
        out_json (json_pack (
            "{s:o,s:I,s:s,s:I,s:I,s:I,s:I}", "file", out_text (file), "version",
            (json_int_t)version, "time", out_time_json (ns, when, sizeof when), "files",
            (json_int_t)files, "directories", (json_int_t)figure (text, "directories="),
            "bytes", (json_int_t)figure (text, "bytes="), "cut", (json_int_t)cut));
    else
        printf ("%s: valid metadata backup as of %s, version %" PRIu64 ", %" PRIu64
                " files\n",
                file, out_time_zone (ns, when, sizeof when), version, files);
    if (cut && !tool_common.json)
        printf ("the last %" PRIu64 " bytes are incomplete and were ignored; 'admin "
                "backup --add' overwrites them\n",
                cut);
    return 0;
}

/* --- */

int admin_backup (char **operands, int n, bool add, bool follow)
{
    /* A backup may be all that there is. */
    if (n == 2 && strcmp (operands[0], "check") == 0)
        return check (operands[1]);
    writing_t self = {.file = operands[0], .follow = follow};
    bool pipe = strcmp (self.file, "-") == 0;
    if (pipe && (add || tool_common.json))
        tool_usage ("%s cannot be used when the backup goes to standard output",
                    add ? "--add" : "--json");
    dfs_t *dfs = tool_open ();
    int status =
        (add || follow) && !pipe ? write_more (dfs, &self) : write_new (dfs, &self);
    dfs_close (&dfs);
    return status;
}
