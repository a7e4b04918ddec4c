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
#include "client/cluster/remote.h"
#include "client/cluster/seed.h"
#include "client/tool/tool.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/backup/backup.h"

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

/* Returns the path of the newest backup NAME on the disks of a worker, or NULL. The
 * caller frees the result. */
static char *find_backup (const cluster_node_t *node, const char *name, uint64_t *index)
{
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

int recover_scan (const nodes_t *nodes)
{
    for (size_t i = 0; i < nodes->n; i++) {
        const node_t *node = &nodes->all[i];
        uint64_t index;

        if (!node->chosen || !node->local)
            continue;
        if (strcmp (node->role, "broker") == 0 && has_log (node->config))
            printf ("%s log 0\n", node->config->name);
        if (strcmp (node->role, "worker") != 0)
            continue;
        char *path = find_backup (node->config, "names", &index);
        if (path)
            printf ("%s names %" PRIu64 "\n", node->config->name, index);
        free (path);
        path = find_backup (node->config, "names.previous", &index);
        if (path)
            printf ("%s previous %" PRIu64 "\n", node->config->name, index);
        free (path);
    }
    return 0;
}

static const node_t *chosen_node (const nodes_t *nodes)
{
    for (size_t i = 0; i < nodes->n; i++)
        if (nodes->all[i].chosen && nodes->all[i].local)
            return &nodes->all[i];
    return NULL;
}

/* Runs dfs-broker with the already quoted ARGS, and forwards its output. */
static int run_broker (const char *args, uint64_t before)
{
    dfs_error_t err = {0};
    char *program = program_find ("broker", &err);
    remote_t run = {0};

    if (!program)
        return tool_fail (NULL, &err);
    char *quoted = tool_quoted (program);
    run.command =
        before ? memory_printf ("exec %s %s --before %" PRIu64, quoted, args, before)
               : memory_printf ("exec %s %s", quoted, args);
    remote_run (&run, 1, 0);
    if (run.out_len)
        fwrite (run.out, 1, run.out_len, stdout);
    if (run.err_len)
        fwrite (run.err, 1, run.err_len, stderr);
    int status = run.status;
    remote_clear (&run);
    free (quoted);
    free (program);
    return status;
}

int recover_check (const nodes_t *nodes, const char *name, uint64_t before)
{
    const node_t *node = chosen_node (nodes);
    uint64_t index;
    char *path = node ? find_backup (node->config, name, &index) : NULL, *args = NULL;

    if (!path)
        return TOOL_EXIT_FAILED;
    char *quoted = tool_quoted (path);
    args = memory_printf ("--check-backup %s", quoted);
    int status = run_broker (args, before);
    free (args);
    free (quoted);
    free (path);
    return status;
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

int recover_read (const nodes_t *nodes, const char *name)
{
    const node_t *node = chosen_node (nodes);
    dfs_error_t err = {0};
    uint64_t index;
    char *path = node ? find_backup (node->config, name, &index) : NULL;
    int fd = path ? io_open (path, O_RDONLY, 0, &err) : DFS_ENOENT;
    int rc = fd < 0 ? fd : copy (fd, STDOUT_FILENO, &err);

    if (fd >= 0)
        io_close (fd);
    free (path);
    return rc < 0 ? tool_fail (node ? node->config->name : NULL, &err) : 0;
}

int recover_run_broker (const nodes_t *nodes, const char *options, uint64_t before)
{
    const node_t *node = chosen_node (nodes);

    if (!node)
        return TOOL_EXIT_FAILED;
    char *config = tool_quoted (nodes->cluster->path);
    char *args = memory_printf ("--config %s --node %s --quiet %s", config,
                                node->config->name, options);
    int status = run_broker (args, before);
    free (args);
    free (config);
    return status;
}

int recover_write (const nodes_t *nodes, uint64_t index, bool with_keys, bool set_aside,
                   uint64_t before)
{
    const node_t *node = chosen_node (nodes);
    dfs_error_t err = {0};
    char *keys = NULL;

    if (!node || strcmp (node->role, "broker") != 0)
        return TOOL_EXIT_FAILED;
    if (seed_marks (nodes->cluster, node->role, node->config, true, &err) < 0)
        return tool_fail (node->config->name, &err);
    /* The helper of an interrupted recovery may still be running. A file without a
     * name keeps two helpers from overwriting each other's input. */
    char *name = node_path (nodes->cluster->run_dir, node->config->name, ".XXXXXX");
    char file[64];
    int fd = mkostemp (name, O_CLOEXEC);
    int rc =
        fd < 0 ? fail_errno (&err, "cannot create %s", name) : io_unlink (name, &err);
    snprintf (file, sizeof file, "/proc/%d/fd/%d", (int)getpid (), fd);
    if (rc == 0 && with_keys && !(keys = recover_record_from_stdin (&err)))
        rc = err.code;
    if (rc == 0)
        rc = copy (STDIN_FILENO, fd, &err);
    if (rc == 0 && index_of (file) != index)
        rc = fail (&err, DFS_EIO,
                   "the metadata backup was incomplete or changed during the transfer: "
                   "run the command again");
    char *options =
        memory_printf ("--restore %s%s%s%s", file, keys ? " --recovery-key " : "",
                       keys ? keys : "", set_aside ? " --set-aside" : "");
    int status = rc < 0 ? tool_fail (node->config->name, &err)
                        : recover_run_broker (nodes, options, before);
    free (options);
    if (fd >= 0)
        close (fd);
    free (keys);
    free (name);
    return status;
}
