/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the commands that manage mirrors, remote links and spread directories.
 * They run on the main thread. They edit the records from which dfs-link works, and
 * "mirror create" refuses to overwrite or delete existing data. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_ADMIN_H
#define CLIENT_CLI_REMOTE_MIRROR_ADMIN_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/dfs.h"

/* The option values as typed. NULL means that the option was not given. */
typedef struct mirror_admin_parse_option {
    const char *bandwidth, *hours;
    bool lost, dry_run;
} mirror_admin_options_t;

/* These are the option keys. mirror_admin_parse_option records one option, and exits
 * with a usage error if VALUE is invalid. */
enum {
    MIRROR_ADMIN_BANDWIDTH = 450,
    MIRROR_ADMIN_HOURS,
    MIRROR_ADMIN_LOST,
    MIRROR_ADMIN_DRY_RUN
};
void mirror_admin_parse_option (mirror_admin_options_t *args, int key,
                                const char *value);
/* Creates the user of dfs-link and its key on this machine, unless they exist. Only
 * that user may change the contents of a mirror. */
int mirror_admin_ensure_user (dfs_t *dfs, dfs_error_t *err);
/* Runs the subcommand of "mirror" or "remote" with which the N OPERANDS begin. Returns
 * the exit status. */
int mirror_admin_run (const mirror_admin_options_t *args, char **operands, int n);

#endif
