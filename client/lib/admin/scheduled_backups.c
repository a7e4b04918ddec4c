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
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpBackupReport report = DFS__OP_BACKUP_REPORT__INIT;
    char name_text[TEXT_SIZE], error_text[TEXT_SIZE];
    call_t call;

    report.name = printable (name, name_text);
    report.event = event;
    report.has_directory = report.directory = directory;
    report.max_age_ns = max_age_ns;
    if (event == DFS__BACKUP_EVENT__BACKUP_FAILED)
        report.error =
            printable (error && *error ? error : "unknown error", error_text);
    op.op_case = DFS__OP__OP_BACKUP_REPORT;
    op.backup_report = &report;
    int rc = call_begin (&call, dfs, err);
    if (rc < 0)
        return rc;
    rc = call_change (&call, &op, NULL, NULL, err);
    call_end (&call);
    return rc;
}
