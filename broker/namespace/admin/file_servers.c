/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpFileServer. A record outlives its key, because a server whose key has
 * expired or was revoked is down. */
#include "broker/namespace/admin/file_servers.h"

#include <string.h>

#include "broker/namespace/db/tables.h"

enum { SERVERS_MAX = 64 };

int op_file_server (op_t *op, const Dfs__OpFileServer *request, dfs_error_t *err)
{
    const Dfs__RecSeed *old = op->ns->seed;
    Dfs__RecSeed seed = *old;
    Dfs__FileServer added = DFS__FILE_SERVER__INIT, *kept[SERVERS_MAX];

    seed.file_servers = kept;
    seed.n_file_servers = 0;
    for (size_t i = 0; i < old->n_file_servers && i < SERVERS_MAX; i++)
        if (strcmp (old->file_servers[i]->name, request->name) != 0)
            kept[seed.n_file_servers++] = old->file_servers[i];
    if (request->remove && seed.n_file_servers == old->n_file_servers)
        return fail_reason (err, DFS_ENOENT, REASON_NO_FILE_SERVER);
    if (!request->remove && !request->user)
        return fail_reason (err, DFS_ENOENT, REASON_FILE_SERVER_NOT_MOUNTED);
    if (seed.n_file_servers == SERVERS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_TOO_MANY_FILE_SERVERS,
                            SERVERS_MAX);
    added.name = request->name;
    added.user = request->user;
    if (!request->remove)
        kept[seed.n_file_servers++] = &added;
    const int rc = table_write (op, T_META, "seed", 4, &seed.base, PUT_ANY, err);
    return rc < 0 ? rc : state_load_seed (op->ns, err);
}
