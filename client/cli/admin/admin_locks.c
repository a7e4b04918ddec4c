/* SPDX-License-Identifier: MPL-2.0 */
/* Implements `admin locks`. */
#include <inttypes.h>
#include <stdlib.h>

#include "client/cli/admin/admin_commands.h"
#include "client/tool/paths.h"
#include "client/cli/verbs.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/table.h"

static const char *type_of (const Dfs__Lock *lock)
{
    return lock->type == DFS__LOCK_TYPE__LOCK_WRITE ? "write" : "read";
}

static json_t *describe (const Dfs__LockHolder *row)
{
    const Dfs__Lock *lock = row->lock;

    return json_pack ("{s:o, s:s?, s:I, s:s, s:b, s:I, s:I}", "user",
                      row->user ? out_text (row->user) : json_null (), "address",
                      row->peer, "pid", (json_int_t)lock->pid, "type", type_of (lock),
                      "flock", lock->flock, "offset", (json_int_t)lock->offset,
                      "length", (json_int_t)lock->length);
}

static void add_row (table_t *table, const Dfs__LockHolder *row)
{
    const Dfs__Lock *lock = row->lock;
    char pid[16] = "-", bytes[48];

    if (lock->pid)
        snprintf (pid, sizeof pid, "%" PRIu32, lock->pid);
    if (lock->length)
        snprintf (bytes, sizeof bytes, "%" PRIu64 "-%" PRIu64, lock->offset,
                  lock->offset + lock->length - 1);
    else
        snprintf (bytes, sizeof bytes, "%" PRIu64 "-end", lock->offset);
    table_row (table, row->user ? row->user : "-",
               row->peer ? row->peer : "disconnected", pid,
               lock->flock ? "flock" : "fcntl", type_of (lock), bytes, NULL);
}

static int list_locks (dfs_t *dfs, const char *path)
{
    SCOPED Dfs__StatReply *locks = NULL;
    dfs_error_t err = {0};
    out_array_t array = {0};
    dfs_attr_t attr;
    Dfs__Stat *request = MESSAGE (Stat, stat, .paths = &BYTES (""), .n_paths = 1,
                                  .path_bases = &attr.inode, .n_path_bases = 1,
                                  WITH (lock_holders, true));

    if (dfs_at_stat (dfs, (dfs_at_t){0, path}, true, &attr, &err) < 0 ||
        client_ask (dfs, request, &locks, &err) < 0)
        return tool_fail (path, &err);
    table_t *table = tool_common.json ? NULL : table_new ("llrlll", stdout);

    if (table)
        table_row (table, "USER", "ADDRESS", "PID", "KIND", "TYPE", "BYTES", NULL);
    for (size_t i = 0; i < locks->n_lock_holders; i++)
        if (table)
            add_row (table, locks->lock_holders[i]);
        else
            out_array_add (&array, describe (locks->lock_holders[i]));
    if (!table)
        out_array_end (&array);
    table_destroy (&table);
    if (locks->more_lock_holders)
        fail (&err, DFS_ETOOBIG, "the file has more locks than these");
    return err.code < 0 ? tool_fail (path, &err) : 0;
}

static int run_locks (tool_call_t *call)
{
    char *path = path_remote (call->operands[0]);
    const int status = list_locks (tool_cluster (call), path);

    free (path);
    return status;
}

const tool_verb_t admin_lock_commands[] = {
    {.name = "locks",
     .args = "PATH",
     .help = "show who holds the locks of a file",
     .run = run_locks,
     .description = "List the flock and fcntl locks on PATH, with the user or key, the "
                    "network address and the process ID of each holder.",
     .details =
         "To free a lock, end its process or shut its machine down. The brokers "
         "free the locks of a disconnected client after 30 seconds. The list has "
         "at most 4096 locks.",
     .examples = "dfs-client admin locks /docs/report.pdf\n"},
    {0},
};
