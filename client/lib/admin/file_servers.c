/* SPDX-License-Identifier: MPL-2.0 */
/* Declares and retires file servers. Any thread may call the function. */
#include "client/lib/internal.h"
#include "client/lib/session/client.h"

int client_watch_file_server (dfs_t *dfs, const char *name, bool watch,
                              dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpFileServer body = DFS__OP_FILE_SERVER__INIT;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    body.name = (char *)(uintptr_t)name;
    body.remove = !watch;
    op.op_case = DFS__OP__OP_FILE_SERVER;
    op.file_server = &body;
    rc = call_change (&call, &op, NULL, NULL, err);
    call_end (&call);
    return rc;
}
