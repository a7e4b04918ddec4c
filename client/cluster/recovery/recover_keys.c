/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the recovery key during "recover", on the main thread. The key goes only to
 * brokers: first to the one that restores the backup, and then to the leader. */
#include "client/cluster/recovery/recover.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/tool/admin/master_key.h"
#include "client/tool/tool.h"
#include "common/io.h"
#include "common/memory.h"

enum { RECORD_LEN = KEY_LIST_MAX * KEY_LIST_LINE };

/* Erases RECORD. The file stays open until the process exits. */
static char *store_record (char record[RECORD_LEN], dfs_error_t *err)
{
    const int fd = memfd_create ("recovery-key", MFD_CLOEXEC);
    const int rc = fd < 0 ? fail_errno (err, "cannot store the recovery key in memory")
                          : io_pwrite (fd, record, RECORD_LEN, 0, err);

    explicit_bzero (record, RECORD_LEN);
    return rc < 0 ? NULL : memory_printf ("/proc/%d/fd/%d", (int)getpid (), fd);
}

char *recover_record_of_keys (const key_list_t *keys, dfs_error_t *err)
{
    char record[RECORD_LEN];

    memset (record, '\n', sizeof record);
    key_list_format (keys, record);
    return store_record (record, err);
}

char *recover_record_from_stdin (dfs_error_t *err)
{
    char record[RECORD_LEN];
    size_t len = 0;
    ssize_t n;

    memory_disable_core_dumps ();
    while (len < sizeof record &&
           (n = read (STDIN_FILENO, record + len, sizeof record - len)) > 0)
        len += (size_t)n;
    if (len == sizeof record)
        return store_record (record, err);
    explicit_bzero (record, len);
    fail (err, DFS_EIO, "the recovery key did not arrive: run the command again");
    return NULL;
}

static int deploy_to_brokers (void *arg, dfs_error_t *err)
{
    nodes_t *nodes = arg;

    if (hosts_any (nodes) && deploy_files (nodes, &(deploy_plan_t){0}) != 0)
        return fail (err, DFS_EUNAVAIL,
                     "cannot copy the new master key to the brokers");
    return DFS_OK;
}

int recover_master_key (dfs_t *dfs, nodes_t *nodes, const key_list_t *recovery_keys)
{
    const master_key_change_t change = {MASTER_KEY_RECOVER, recovery_keys,
                                        deploy_to_brokers, nodes, false};
    dfs_error_t err = {0};

    return master_key_change (dfs, nodes->cluster, &change, &err) < 0
               ? tool_fail (NULL, &err)
               : 0;
}
