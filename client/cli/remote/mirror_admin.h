/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the commands that manage mirrors, remote links and spread directories.
 * They run on the main thread. They edit the records from which dfs-link works, and
 * "mirror create" refuses to overwrite or delete existing data. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_ADMIN_H
#define CLIENT_CLI_REMOTE_MIRROR_ADMIN_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/dfs.h"

#endif
