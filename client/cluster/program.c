/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/cluster/process.h"
#include "client/cluster/program.h"
#include "client/tool/tool.h"
#include "common/daemon/daemon.h"
#include "common/io.h"

#define TAIL_MAX (16 * 1024)

static bool is_program (const char *path)
{
    struct stat st;
    return stat (path, &st) == 0 && S_ISREG (st.st_mode) && access (path, X_OK) == 0;
}

/* Directory of this program. */
static int own_directory (char out[PATH_MAX], dfs_error_t *err)
{
    ssize_t n = readlink ("/proc/self/exe", out, PATH_MAX - 1);
    if (n < 0)
        return fail_errno (err, "/proc/self/exe");
    out[n] = 0;
    *strrchr (out, '/') = 0;
    return 0;
}

char *program_directory (void)
{
    char dir[PATH_MAX];
    char *copy = strdup (own_directory (dir, NULL) == 0 ? dir : "/usr/bin");
    assert (copy);
    return copy;
}

static char *search_path (const char *name)
{
    const char *path = getenv ("PATH");
    while (path && *path) {
        size_t len = strcspn (path, ":");
        char *candidate = NULL;
        if (asprintf (&candidate, "%.*s/%s", (int)len, path, name) < 0)
            abort ();
        if (len && is_program (candidate))
            return candidate;
        free (candidate);
        path += len + (path[len] == ':');
    }
    return NULL;
}

char *program_find (const char *role, dfs_error_t *err)
{
    char dir[PATH_MAX], name[32];
    if (own_directory (dir, err) < 0)
        return NULL;
    snprintf (name, sizeof name, "dfs-%s", role);
    char *beside = NULL, *built = NULL;
    /* A build tree has client/dfs-cluster, broker/dfs-broker and worker/dfs-worker. */
    if (asprintf (&beside, "%s/%s", dir, name) < 0 ||
        asprintf (&built, "%s/../%s/%s", dir, role, name) < 0)
        abort ();
    char *found = NULL;
    if (is_program (beside)) {
        found = beside;
        beside = NULL;
    } else if (is_program (built)) {
        found = built;
        built = NULL;
    } else if (!(found = search_path (name)))
        fail (err, DFS_ENOENT, "cannot find the program %s in %s or on PATH", name,
              dir);
    free (beside);
    free (built);
    return found;
}

/* Makes every descriptor above standard error close at exec. The pipes and locks of the
 * caller must not stay open in the daemon. */
static void close_at_exec (void)
{
    DIR *dir = opendir ("/proc/self/fd");

    for (const struct dirent *entry; dir && (entry = readdir (dir));)
        if (atoi (entry->d_name) > STDERR_FILENO)
            fcntl (atoi (entry->d_name), F_SETFD, FD_CLOEXEC);
    if (dir)
        closedir (dir);
}

static bool redirect (int target, const char *path, int flags)
{
    const int fd = open (path, flags, 0644);

    return fd >= 0 && dup2 (fd, target) >= 0;
}

/* Root starts a node as the account that has run the nodes so far, whose logs they are. */
static void keep_account (const cluster_t *cluster)
{
    const cluster_node_t *node;
    bool found = false;

    for (size_t i = 0; !found && (node = cluster_member (cluster, i, NULL)); i++) {
        char *log = node_path (cluster->log_dir, node->name, ".log");
        if ((found = access (log, F_OK) == 0))
            daemon_as_owner (log);
        free (log);
    }
}

/* Runs in the child, and returns only after a failure. The child records its own pid,
 * so no daemon runs without a record even if the parent is killed. */
static void become_daemon (const cluster_t *cluster, const node_t *node,
                           const char *program, const char *log, dfs_error_t *err)
{
    sigset_t none;

    setsid ();
    keep_account (cluster);
    if (process_remember (cluster, node, getpid (), err) < 0)
        return;
    if (redirect (STDIN_FILENO, "/dev/null", O_RDONLY) &&
        redirect (STDOUT_FILENO, log, O_WRONLY | O_CREAT | O_APPEND) &&
        dup2 (STDOUT_FILENO, STDERR_FILENO) >= 0 && chdir (cluster->dir) == 0) {
        close_at_exec ();
        for (int number = 1; number < NSIG; number++)
            signal (number, SIG_DFL);
        sigemptyset (&none);
        sigprocmask (SIG_SETMASK, &none, NULL);
        execl (program, program, "--config", cluster->path, "--node",
               node->config->name, tool_common.verbose ? "-v" : NULL, (char *)NULL);
    }
    fail_errno (err, "cannot start %s with the log file %s", program, log);
}

/* Returns when the child has executed the daemon, or has sent an error. */
static int spawn (const cluster_t *cluster, node_t *node, const char *program,
                  const char *log, dfs_error_t *err)
{
    dfs_error_t failure = {0};
    int report[2];

    if (pipe2 (report, O_CLOEXEC) < 0)
        return fail_errno (err, "cannot start %s", program);
    const pid_t child = fork ();
    if (child == 0) {
        become_daemon (cluster, node, program, log, &failure);
        _exit (write (report[1], &failure, sizeof failure) < 0 ? 2 : 1);
    }
    if (child < 0)
        fail_errno (&failure, "cannot start %s", program);
    close (report[1]);
    if (TEMP_FAILURE_RETRY (read (report[0], &failure, sizeof failure)) > 0)
        waitpid (child, NULL, 0);
    close (report[0]);
    if (failure.code)
        return fail_from (err, failure.code, &failure);
    node->child = child;
    return 0;
}

static int make_directory (const char *path, dfs_error_t *err)
{
    if (mkdir (path, 0755) < 0 && errno != EEXIST)
        return fail_errno (err, "cannot create directory %s", path);
    return 0;
}

int program_start (const cluster_t *cluster, node_t *node, pid_t *running,
                   dfs_error_t *err)
{
    char *program = program_find (node->role, err);
    if (!program)
        return DFS_ENOENT;
    char *log = node_path (cluster->log_dir, node->config->name, ".log");
    int rc = make_directory (cluster->run_dir, err);
    if (rc == 0)
        rc = make_directory (cluster->log_dir, err);
    if (rc == 0) {
        struct stat st;
        int lock;
        *running = process_reserve (cluster, node, &lock);
        node->log_start = stat (log, &st) == 0 ? st.st_size : 0;
        if (!*running)
            rc = spawn (cluster, node, program, log, err);
        if (lock >= 0)
            close (lock);
        if (rc < 0)
            process_forget (cluster, node);
    }
    free (log);
    free (program);
    return rc;
}

char *program_reason (char *line)
{
    char *p = strstr (line, " err=\"");
    if (!p)
        return line;
    char *from = p + 6, *to = from, *start = from;
    while (*from && *from != '"') {
        if (*from == '\\' && (from[1] == '"' || from[1] == '\\'))
            from++;
        *to++ = *from++;
    }
    *to = 0;
    return start;
}

char *program_last_words (const cluster_t *cluster, const node_t *node)
{
    char *path = node_path (cluster->log_dir, node->config->name, ".log");
    char *text = calloc (1, TAIL_MAX + 1);
    assert (text);
    int fd = open (path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    if (fd >= 0 && fstat (fd, &st) == 0) {
        off_t from = st.st_size - TAIL_MAX;
        if (from < node->log_start)
            from = node->log_start;
        ssize_t n = pread (fd, text, TAIL_MAX, from);
        text[n > 0 ? n : 0] = 0;
    }
    if (fd >= 0)
        close (fd);
    free (path);
    size_t len = strlen (text);
    while (len && text[len - 1] == '\n')
        text[--len] = 0;
    char *line = strrchr (text, '\n');
    char *words = strdup (program_reason (line ? line + 1 : text));
    assert (words);
    free (text);
    return words;
}
