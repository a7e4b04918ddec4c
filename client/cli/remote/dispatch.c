/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the options of the commands "mirror" and "remote", and runs their subcommands
 * on the main thread. */
#include <getopt.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/remote/mirror_admin.h"
#include "client/cli/remote/mirror_status.h"
#include "client/cli/verbs.h"

int verb_mirror (int argc, char **argv)
{
    mirror_admin_options_t options = {0};
    const char *value;

    for (int key; (key = tool_next (argc, argv, &value)) != -1;)
        mirror_admin_parse_option (&options, key, value);
    tool_check (argc, argv);
    if (strcmp (argv[optind], "list") == 0)
        return mirror_status_list ();
    return mirror_admin_run (&options, argv + optind, argc - optind);
}

int verb_remote (int argc, char **argv)
{
    users_options_t options = {0};
    const char *value;

    for (int key; (key = tool_next (argc, argv, &value)) != -1;)
        if (key == MIRROR_ADMIN_DRY_RUN)
            options.dry_run = true;
        else
            users_parse_option (&options, key, value);
    tool_check (argc, argv);
    const char *subcommand = optind < argc ? argv[optind] : "list";
    if (strcmp (subcommand, "status") == 0)
        return clusters_show_status ();
    if (strcmp (subcommand, "link") == 0 || strcmp (subcommand, "spread") == 0 ||
        strcmp (subcommand, "unspread") == 0)
        return mirror_admin_run (&(mirror_admin_options_t){0}, argv + optind,
                                 argc - optind);
    users_resolve_paths (&options);
    return clusters_run (&options, argv + optind, argc - optind);
}
