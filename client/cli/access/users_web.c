/* SPDX-License-Identifier: MPL-2.0 */
/* Implements --web of "admin user add" and "admin user invite", on the main thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/access/gateways.h"
#include "client/cli/access/users.h"
#include "client/lib/dfs_account.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "common/units.h"

static void show_link (const char *name, const char *url, const char *secret,
                       uint64_t for_ns)
{
    char lifetime[32];

    if (tool_common.json) {
        out_json (json_pack ("{s:o, s:o}", "name", out_text (name), "link",
                             json_sprintf ("%s/#invitation=%s", url, secret)));
        return;
    }
    printf ("%s/#invitation=%s\n", url, secret);
    fflush (stdout);
    if (tool_common.quiet)
        return;
    fprintf (stderr,
             "Send this link to %s. It works once and expires in %s. Keep it secret: "
             "anyone who has it can set the password of this user.\n",
             name, units_format_duration (lifetime, sizeof lifetime, for_ns));
    if (strncmp (url, "https:", 6) != 0)
        fputs (
            "The gateway has no certificate, so it accepts passwords only from its own "
            "host.\n",
            stderr);
}

/* The gateway is found first, so that a cluster without one gets no unusable user. */
int users_invite_to_web (dfs_t *dfs, const users_options_t *args, bool add,
                         const char *name, dfs_error_t *err)
{
    const uint64_t for_ns = args->for_ns ? args->for_ns : 3ULL * 24 * 3600 * SEC;
    char secret[DFS_ACCOUNT_TEXT];
    dfs_login_t login;
    cluster_t *cluster = gateways_load_config (err);
    char *url = cluster
                    ? gateways_login (dfs, cluster, NULL, &login, &(unsigned){0}, err)
                    : NULL;

    cluster_destroy (&cluster);
    explicit_bzero (&login, sizeof login);
    if (!url)
        return err->code;
    int rc = add ? dfs_account_add (dfs, name, args->admin, err) : 0;
    if (rc == 0)
        rc = dfs_account_invite (dfs, name, for_ns, secret, err);
    if (rc == 0)
        show_link (name, url, secret, for_ns);
    free (url);
    return rc;
}
