/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the state of a scheduled backup to the brokers. Any thread may call it. */
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "msgs/path.h"

enum { TEXT_SIZE = 513 };

/* The brokers accept no backslash. The result is a fixed point, so a name from a health
 * condition can be passed in again. */
static char *printable (const char *text, char out[TEXT_SIZE])
{
    path_escape (text, strlen (text), out, TEXT_SIZE);
    for (char *c = out; (c = strchr (c, '\\'));)
        *c = '%';
    return out;
}

int client_report_backup (dfs_t *dfs, const char *name, bool directory,
                          Dfs__BackupEvent event, uint64_t max_age_ns,
                          const char *error, dfs_error_t *err)
{
    char name_text[TEXT_SIZE], error_text[TEXT_SIZE];
    Dfs__Op *op =
        OP (backup_report, .name = printable (name, name_text), .event = event,
            NONZERO (directory, directory), .max_age_ns = max_age_ns);

    if (event == DFS__BACKUP_EVENT__BACKUP_FAILED)
        op->backup_report->error =
            printable (error && *error ? error : "unknown error", error_text);
    return client_change (dfs, op, err);
}
