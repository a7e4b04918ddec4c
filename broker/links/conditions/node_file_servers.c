/* SPDX-License-Identifier: MPL-2.0 */
/* A mount states its own host and path, so only its key proves that it is the declared
 * one. */
#include "broker/links/conditions/node_file_servers.h"

#include <string.h>

#include "broker/links/membership/registry.h"
#include "msgs/features.h"
#include "msgs/path.h"

#define SILENCE   (10 * SEC) /* two pings; the delay of the condition comes on top */
#define NAME_SIZE 512

/* Escapes with '%', so that a name from a listing can be passed in again. */
static void append_name (char name[NAME_SIZE], const void *text, size_t len)
{
    const size_t used = strlen (name);

    path_escape (text, len, name + used, NAME_SIZE - used);
    for (char *c = name; (c = strchr (c, '\\'));)
        *c = '%';
}

/* An idle mount of an earlier release is silent, so only its connection counts. */
static bool is_live_mount (const links_t *links, const conn_t *conn, const char *name)
{
    char own[NAME_SIZE] = "";

    if (!conn->mount || conn->session->acts_for ||
        (conn->session->level >= FEATURE_MOUNT_PINGS &&
         links_time_since (links, conn->session->last_seen) > SILENCE))
        return false;
    append_name (own, conn->mount->host.data, conn->mount->host.len);
    append_name (own, ":", 1);
    append_name (own, conn->mount->path.data, conn->mount->path.len);
    return strcmp (own, name) == 0;
}

/* Returns the key of the mount NAME, or 0 if no key or several keys claim that name.
 * Only the keys that an administrator has issued count. */
static uint32_t find_key (const links_t *links, const char *name)
{
    const conn_t *conn;
    uint32_t found = 0;

    for (size_t at = 0; (conn = map_next (links->front.by_number, &at));) {
        if (!conn->session || !is_live_mount (links, conn, name))
            continue;
        const uint32_t id = conn->session->user;
        const Dfs__User *key = registry_user_by_id (links->registry, id);

        if (!(key && key->mount) && !registry_is_admin (links->registry, id))
            continue;
        if (found && found != id)
            return 0;
        found = id;
    }
    return found;
}

int node_file_servers_admit (const links_t *links, arena_t *arena,
                             Dfs__OpFileServer *request)
{
    char name[NAME_SIZE] = "";
    size_t len = strlen (request->name);

    while (len > 0 && request->name[len - 1] == '/')
        len--;
    append_name (name, request->name, len);
    request->name = arena_dup (arena, name, strlen (name) + 1);
    if (!request->user) /* an import names the key, because nothing is mounted yet */
        request->user = find_key (links, name);
    return DFS_OK;
}

static const Dfs__MountState *find_mount (const links_t *links,
                                          const Dfs__FileServer *server)
{
    const conn_t *conn;

    for (size_t at = 0; (conn = map_next (links->front.by_number, &at));)
        if (conn->session && conn->session->user == server->user &&
            is_live_mount (links, conn, server->name))
            return conn->mount;
    return NULL;
}

/* The lock of the file servers excludes a second holder. */
static void check_address (const links_t *links, const char *address,
                           condition_list_t *list)
{
    const mail_directory_t *directory = links->registry->directory;

    for (size_t i = 0; i < directory->seed.n_file_servers; i++) {
        const Dfs__MountState *mount =
            find_mount (links, directory->seed.file_servers[i]);

        if (mount && mount->serves && mount->address &&
            strcmp (mount->address, address) == 0)
            return;
    }
    condition_add (list, COND_ADDRESS_FAULT, address,
                   "no monitored file server runs all its services on %s", address);
}

void node_file_servers_list (links_t *links, Dfs__ClusterStatusReply *out,
                             condition_list_t *list)
{
    const mail_directory_t *directory = links->registry->directory;

    for (size_t i = 0; i < directory->seed.n_file_servers; i++) {
        const Dfs__FileServer *server = directory->seed.file_servers[i];
        const Dfs__User *key = registry_user_by_id (links->registry, server->user);
        Dfs__FileServerStatus *row = links_new_message (links, file_server_status);

        row->name = server->name;
        row->key = links_strdup (links, key ? key->name : "");
        links_add (links, out, file_servers, row);
        if (!links_is_serving (links))
            continue;
        const Dfs__MountState *mount = find_mount (links, server);
        message_set (row, up, mount != NULL);
        if (mount && mount->address)
            check_address (links, mount->address, list);
        if (mount)
            continue;
        Dfs__Condition *c = condition_add (
            list, COND_FILE_SERVER_DOWN, server->name,
            "file server %s does not report to the leader%s", server->name,
            !key || key->removed || key->disabled
                ? "; its key is no longer valid, and a new key needs 'dfs-client admin "
                  "file-server add' again"
                : "");
        c->restricted = true;
    }
}
