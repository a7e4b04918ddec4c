/* SPDX-License-Identifier: MPL-2.0 */
/* Locks a broker's data directory, and runs the tasks that need it while the broker is
 * not serving. The functions run on the main thread. */
#include <errno.h>
#include <inttypes.h>
#include <openssl/crypto.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "broker/broker.h"
#include "broker/context.h"
#include "broker/fence.h"
#include "broker/journal/engine/offline.h"
#include "broker/namespace/fsck/fsck.h"
#include "broker/state/groups.h"
#include "common/daemon/recheck.h"
#include "common/io.h"
#include "common/memory.h"

int broker_load_keys (const cluster_t *cluster, const char *name, uint8_t master[32],
                      uint64_t *hmac_id, keypair_t *keys, dfs_error_t *err)
{
    int rc = keys_hmac_read (cluster->keys_dir, master, hmac_id, err);
    if (rc == DFS_OK && cluster->secure)
        rc = keys_load_secret (cluster->keys_dir, "broker", name, keys, err);
    if (rc == DFS_ENOENT)
        rc = err->code = DFS_ECONFIG;
    return rc;
}

int broker_check (const cluster_t *cluster, const cluster_node_t *node,
                  dfs_error_t *err)
{
    uint8_t master[32];
    keypair_t keys;
    mark_t mark;

    if (access (node->data[0], F_OK) < 0)
        return DFS_OK;
    int rc = broker_load_keys (cluster, node->name, master, &(uint64_t){0}, &keys, err);
    OPENSSL_cleanse (master, sizeof master);
    OPENSSL_cleanse (&keys, sizeof keys);
    if (rc < 0)
        return rc;
    return mark_expect (node->data[0], cluster->id, "broker", node->name, &mark, err);
}

enum { STATUS_DAMAGED = 7 }; /* the exit status of DFS_EDAMAGED */

int broker_take_directory (const cluster_t *cluster, const cluster_node_t *node,
                           mark_t *mark, dfs_error_t *err)
{
    const char *dir = node->data[0];
    char path[4200];

    int rc = mark_expect (dir, cluster->id, "broker", node->name, mark, err);
    if (rc < 0)
        return rc;
    snprintf (path, sizeof path, "%s/lock", dir);
    const int lock_fd = io_lock (path, err);
    if (lock_fd < 0 || restore_finish (dir, err) == DFS_OK)
        return lock_fd;
    close (lock_fd);
    return err->code;
}

static void print_fault (const char *text, void *arg)
{
    (void)arg;
    printf ("%s\n", text);
}

int broker_check_journal (const cluster_node_t *node, bool archived, dfs_error_t *err)
{
    const char *dir = node->data[0];
    namespace_summary_t state;

    if (!recheck_inode (dir, "namespace/data.mdb"))
        return DFS_OK;
    int rc = namespace_inspect (dir, &state, err);
    if (rc == DFS_OK && state.applied)
        rc = journal_verify (dir, state.applied, state.term, archived, err);
    if (rc > 0)
        printf ("%s; the broker repairs this when it runs\n", err->text);
    return rc;
}

int broker_fsck (const cluster_t *cluster, const cluster_node_t *node, dfs_error_t *err)
{
    mark_t mark;

    int lock_fd = broker_take_directory (cluster, node, &mark, err);
    if (lock_fd < 0)
        return lock_fd;
    int rc = namespace_fsck (node->data[0], print_fault, NULL, err);
    if (rc == 0)
        rc = groups_fsck (node->data[0], print_fault, NULL, err);
    if (rc == 0)
        rc = broker_check_journal (node, true, err);
    close (lock_fd);
    return rc;
}

/* An entry that crashes must not pass for damage, because a recovery would then give up
 * intact metadata for an older backup. */
static void on_crash (int number)
{
    static const char text[] = "dfs-broker: the metadata or the log causes a crash\n";
    static const char advice[] = "dfs-broker: a log entry causes a crash: to give up "
                                 "this entry and all later ones, add --before ";
    char digits[21], *end = digits + sizeof digits, *at = end;

    (void)number;
    *--at = '\n';
    for (uint64_t n = restore_applying; n; n /= 10)
        *--at = (char)('0' + n % 10);
    if (restore_applying && write (STDERR_FILENO, advice, sizeof advice - 1) > 0 &&
        write (STDERR_FILENO, at, (size_t)(end - at)) > 0)
        _exit (1);
    _exit (write (STDERR_FILENO, text, sizeof text - 1) < 0 ? 1 : STATUS_DAMAGED);
}

/* Replaces the end of TAIL with the last entry that a recovery can reach. Sets *FAULT
 * if the next one is the reason. */
static int replay_log (const char *dir, uint64_t before, journal_tail_t *tail,
                       const char **fault, dfs_error_t *err)
{
    restore_result_t result;
    const int rc = restore_replay (dir, before, &result, err);
    const bool unreadable = rc == DFS_EDAMAGED || rc == DFS_EIO || rc == DFS_ENOENT;

    tail->index = result.index;
    if (rc == DFS_OK || !result.index || !(unreadable || result.entry_failed))
        return rc;
    *fault = result.entry_failed ? " entry_fails=1" : " log_damaged=1";
    fprintf (stderr, "dfs-broker: %s: %s\n", dir, err->text);
    return DFS_OK;
}

int broker_inspect (const cluster_t *cluster, const cluster_node_t *node, bool replay,
                    uint64_t before, dfs_error_t *err)
{
    const char *dir = node->data[0];
    char *file = memory_printf ("%s/namespace/data.mdb", dir);
    namespace_summary_t state = {0};
    journal_tail_t tail = {0};
    const char *fault = "";
    mark_t mark;
    const int lock_fd = broker_take_directory (cluster, node, &mark, err);
    int rc = lock_fd >= 0 || lock_fd == DFS_EINUSE ? DFS_OK : lock_fd;

    signal (SIGSEGV, on_crash);
    signal (SIGBUS, on_crash);
    signal (SIGABRT, on_crash);
    if (lock_fd >= 0)
        close (lock_fd);
    if (rc == DFS_OK && (access (file, F_OK) == 0 || errno != ENOENT))
        rc = namespace_inspect (dir, &state, err);
    if (rc == DFS_OK && state.incarnation)
        rc = journal_read_tail (dir, state.applied, NULL, NULL, &tail, err);
    if (replay && state.incarnation)
        rc = replay_log (dir, before, &tail, &fault, err);
    if (rc == DFS_OK)
        printf ("%s incarnation=%" PRIu32 " term=%" PRIu64 " version=%" PRIu64
                " time_ns=%" PRIu64 " superseded=%d%s voters=%s\n",
                node->name, state.incarnation, tail.term, tail.index, state.time_ns,
                fence_is_superseded (dir), fault, tail.voters + 1);
    free (file);
    return rc;
}

static int check_no_leader (const cluster_t *cluster, const cluster_node_t *node,
                            dfs_error_t *err)
{
    fence_t fence = {.cluster = cluster, .node = node, .id.secure = cluster->secure};
    uint8_t master[32];

    if (cluster->n_brokers == 1)
        return DFS_OK;
    if (keys_hmac_read (cluster->keys_dir, master, &(uint64_t){0}, err) < 0)
        return err->code;
    fence_derive_key (master, &fence.id.keys);
    OPENSSL_cleanse (master, sizeof master);
    fence.zmq = broker_context_open ();
    const int rc = fence_check_restore (&fence, err);
    broker_context_close ();
    OPENSSL_cleanse (&fence, sizeof fence);
    return rc;
}

int broker_restore (const cluster_t *cluster, const cluster_node_t *node,
                    const restore_source_t *source, restore_result_t *found,
                    dfs_error_t *err)
{
    mark_t mark;

    int lock_fd = broker_take_directory (cluster, node, &mark, err);
    if (lock_fd < 0)
        return lock_fd;
    int rc = source ? check_no_leader (cluster, node, err)
                    : restore_set_aside (node->data[0], err);
    if (source && rc == DFS_OK)
        rc = restore_into (source, node->data[0], &mark, found, err);
    close (lock_fd);
    return rc;
}
