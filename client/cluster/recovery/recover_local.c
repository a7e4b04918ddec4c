/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the data directories of the local nodes directly, and runs dfs-broker to check
 * or restore a backup. */
#include "client/cluster/recovery/recover.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/program.h"
#include "client/cluster/seed.h"
#include "client/tool/tool.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/backup/backup.h"
#include "msgs/config/epoch_file.h"

/* Returns the log index up to which the backup PATH is complete, or 0 if PATH is not a
 * valid backup. */
static uint64_t index_of (const char *path)
{
    static const backup_visitor_t none = {0};
    backup_summary_t found = {0};
    dfs_error_t err = {0};
    int fd = io_open (path, O_RDONLY, 0, &err);

    if (fd < 0)
        return 0;
    if (backup_read (fd, &none, &found, &err) < 0)
        found.index = 0;
    io_close (fd);
    return found.index;
}

/* Returns the path of the newest backup on the disks of a worker, or NULL. The caller
 * frees the result. */
static char *find_backup (const cluster_node_t *node, bool previous, uint64_t *index)
{
    const char *name = previous ? "names.previous" : "names";
    char *best = NULL;

    *index = 0;
    for (size_t i = 0; i < node->n_data; i++) {
        char *path = node_path (node->data[i], name, "");
        uint64_t found = index_of (path);
        if (!found && access (path, F_OK) == 0)
            tool_error (node->name, "warning: the backup %s is damaged or unreadable",
                        path);
        if (found > *index) {
            free (best);
            best = path;
            *index = found;
        } else
            free (path);
    }
    return best;
}

/* Returns true unless the broker certainly has no metadata. */
static bool has_log (const cluster_node_t *node)
{
    static const char *const names[] = {"namespace/data.mdb", "journal",
                                        "restore.ready", "restore.install"};
    bool exists = false;

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char *path = node_path (node->data[0], names[i], "");
        exists |= access (path, F_OK) == 0 || errno != ENOENT;
        free (path);
    }
    return exists;
}

/* Returns the highest incarnation that a worker has seen, or 0. */
static uint32_t incarnation_seen (const cluster_node_t *node)
{
    uint32_t highest = 0, incarnation;

    for (size_t i = 0; i < node->n_data; i++)
        if (epoch_file_read (node->data[i], &incarnation, &(uint64_t){0}, NULL) == 0 &&
            incarnation > highest)
            highest = incarnation;
    return highest;
}

static int scan (const node_t *node, process_output_t *out)
{
    FILE *file = out->limit ? open_memstream (&out->text, &out->len) : stdout;
    uint64_t index;

    if (strcmp (node->role, "broker") == 0 && has_log (node->config))
        fprintf (file, "%s log 0\n", node->config->name);
    for (int i = 0; i < 2 && strcmp (node->role, "worker") == 0; i++) {
        free (find_backup (node->config, i, &index));
        if (index)
            fprintf (file, "%s %s %" PRIu64 "\n", node->config->name,
                     i ? "previous" : "names", index);
    }
    /* Earlier releases read stdout, and do not know this line. */
    if (file != stdout && strcmp (node->role, "worker") == 0)
        fprintf (file, "%s seen %" PRIu32 "\n", node->config->name,
                 incarnation_seen (node->config));
    return (file == stdout ? fflush (file) : fclose (file)) ? TOOL_EXIT_FAILED : 0;
}

/* Runs dfs-broker with OPTIONS, for NODE unless that is NULL. */
static int run_broker (const cluster_t *cluster, const node_t *node,
                       const char *const *options, uint64_t before, subprocess_t *run)
{
    dfs_error_t err = {0};
    char *program = program_find ("broker", &err), entry[24];
    const char *argv[16] = {
        program,  "--config", cluster->path, "--node", node ? node->config->name : NULL,
        "--quiet"};
    size_t n = node ? 6 : 1;

    if (!program)
        return tool_fail (NULL, &err);
    while (*options)
        argv[n++] = *options++;
    snprintf (entry, sizeof entry, "%" PRIu64, before);
    argv[n++] = before ? "--before" : NULL;
    argv[n++] = entry;
    argv[n] = NULL;
    run->argv = argv;
    run->detached = run->closes_files = true;
    process_run (run, &err);
    run->argv = NULL;
    free (program);
    return run->status < 0 ? tool_fail (NULL, &err) : run->status;
}

/* Copies data from FROM to TO until the end of the input. */
static int copy (int from, int to, dfs_error_t *err)
{
    static char buf[256 * 1024];
    ssize_t n;

    while ((n = read (from, buf, sizeof buf)) > 0)
        for (ssize_t at = 0, done; at < n; at += done) {
            done = write (to, buf + at, (size_t)(n - at));
            if (done < 0)
                return fail_errno (err, "cannot write the metadata backup");
        }
    return n < 0 ? fail_errno (err, "cannot read the metadata backup") : 0;
}

static int read_backup (const node_t *node, const char *path)
{
    dfs_error_t err = {0};
    int fd = io_open (path, O_RDONLY, 0, &err);
    int rc = fd < 0 ? fd : copy (fd, STDOUT_FILENO, &err);

    if (fd >= 0)
        io_close (fd);
    return rc < 0 ? tool_fail (node->config->name, &err) : 0;
}

static int write_backup (const cluster_t *cluster, const node_t *node,
                         const step_t *step, subprocess_t *run)
{
    dfs_error_t err = {0};
    char *keys = NULL;

    if (strcmp (node->role, "broker") != 0)
        return TOOL_EXIT_FAILED;
    if (seed_marks (cluster, node->role, node->config, true, &err) < 0)
        return tool_fail (node->config->name, &err);
    /* The helper of an interrupted recovery may still be running. A file without a
     * name keeps two helpers from overwriting each other's input. */
    char *name = node_path (cluster->run_dir, node->config->name, ".XXXXXX");
    char file[64];
    int fd = mkostemp (name, O_CLOEXEC);
    int rc =
        fd < 0 ? fail_errno (&err, "cannot create %s", name) : io_unlink (name, &err);
    snprintf (file, sizeof file, "/proc/%d/fd/%d", (int)getpid (), fd);
    if (rc == 0 && step->with_keys && !(keys = recover_record_from_stdin (&err)))
        rc = err.code;
    if (rc == 0)
        rc = copy (STDIN_FILENO, fd, &err);
    if (rc == 0 && index_of (file) != step->index)
        rc = fail (&err, DFS_EIO,
                   "the metadata backup was incomplete or changed during the transfer: "
                   "run the command again");
    const char *aside = step->set_aside ? "--set-aside" : NULL;
    const char *const *options =
        keys ? WORDS ("--restore", file, "--recovery-key", keys, aside)
             : WORDS ("--restore", file, aside);
    int status = rc < 0 ? tool_fail (node->config->name, &err)
                        : run_broker (cluster, node, options, step->before, run);
    if (fd >= 0)
        close (fd);
    free (keys);
    free (name);
    return status;
}

int recover_step (const cluster_t *cluster, const node_t *node, const step_t *step,
                  subprocess_t *run)
{
    static const char *const options[] = {[STEP_NONE] = "--set-aside",
                                          [STEP_INSPECT] = "--inspect",
                                          [STEP_REPLAY] = "--replay",
                                          [STEP_SOLE_VOTER] = "--sole-voter"};
    uint64_t index;

    if (options[step->kind])
        return run_broker (cluster, node, WORDS (options[step->kind]), step->before,
                           run);
    if (step->kind == STEP_WRITE)
        return write_backup (cluster, node, step, run);
    if (step->kind == STEP_SCAN)
        return scan (node, &run->out);
    char *path = find_backup (node->config, step->previous, &index);
    const int status = !path ? TOOL_EXIT_FAILED
                       : step->kind == STEP_READ
                           ? read_backup (node, path)
                           : run_broker (cluster, NULL, WORDS ("--check-backup", path),
                                         step->before, run);
    free (path);
    return status;
}
