/* SPDX-License-Identifier: MPL-2.0 */
/* Sends the requests for credentials directly, so that only the brokers can refuse
 * them.
 *
 * Usage: credentials export|import|RECEIPT [GATEWAY]. RECEIPT prints the number of
 * secrets in a listing. With GATEWAY, the requests come from a web session of the user.
 */
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/tool/admin/credentials.h"

static void print_omitted (const char *what, void *stream)
{
    fprintf (stream, "omitted: %s\n", what);
}

static int count_secrets (const Dfs__UsersReply *page, void *count)
{
    for (size_t i = 0; i < page->n_users; i++)
        *(int *)count += page->users[i]->has_secret || page->users[i]->web;
    return 0;
}

static int perform (dfs_t *dfs, const char *command, dfs_error_t *err)
{
    Dfs__Users body = DFS__USERS__INIT;
    codec_t codec = {arena_new (SIZE_MAX), err, (char[CODEC_PLACE]){"credentials"}};
    Dfs__Doc__Credentials *all;
    json_t *json = NULL;
    int rc, count = 0;

    if (strcmp (command, "export") == 0) {
        rc = credentials_export (dfs, codec.arena, &all, print_omitted, stderr, err);
        json_dumpf (json = codec_encode (all), stdout, JSON_INDENT (1));
    } else if (strcmp (command, "import") == 0) {
        json = json_loadf (stdin, 0, NULL);
        all = codec_decode (&codec, json, &dfs__doc__credentials__descriptor);
        rc = err->code ? err->code
                       : credentials_import (dfs, all, print_omitted, stderr, err);
    } else {
        body.credentials = (char[]){"/"};
        body.has_receipt = true;
        body.receipt = strtoull (command, NULL, 10);
        rc = users_request_pages (dfs, body, count_secrets, &count, err);
        printf ("%d\n", count);
    }
    json_decref (json);
    arena_destroy (&codec.arena);
    return rc;
}

int main (int argc, char **argv)
{
    dfs_error_t err = {0};
    dfs_login_t link, session;

    if (argc < 2)
        return 2;
    dfs_t *dfs = dfs_open (NULL, &err);
    if (dfs && argc > 2) {
        const bool admitted =
            dfs_login (dfs, argv[2], &link, &err) == 0 &&
            dfs_login_take (dfs, argv[2], link.token, &session, &err) == 0;

        dfs_close (&dfs);
        dfs = admitted ? dfs_open_as (&(dfs_options_t){0}, session.token, &err) : NULL;
    }
    const int rc = dfs ? perform (dfs, argv[1], &err) : err.code;
    if (rc < 0)
        fprintf (stderr, "credentials: %s\n", err.text);
    dfs_close (&dfs);
    return rc < 0 ? dfs_error_status (rc) : 0;
}
