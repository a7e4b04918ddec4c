/* SPDX-License-Identifier: MPL-2.0 */
/* report_backup EVENT NAME MAX_AGE_SECONDS [ERROR]: reports an event, such as
 * BACKUP_FAILED, as "dfs-client backup" does. With REPORT_DIRECTORY in the environment,
 * NAME is the host of a directory synchronization. */
#include <stdio.h>
#include <stdlib.h>

#include "client/lib/internal.h"
#include "common/units.h"

int main (int argc, char **argv)
{
    dfs_error_t err = {0};

    if (argc < 4)
        return 2;
    const ProtobufCEnumValue *event = protobuf_c_enum_descriptor_get_value_by_name (
        &dfs__backup_event__descriptor, argv[1]);
    dfs_t *dfs = dfs_open (&(dfs_options_t){0}, &err);
    const int rc =
        dfs ? client_report_backup (dfs, argv[2], getenv ("REPORT_DIRECTORY") != NULL,
                                    (Dfs__BackupEvent)(event ? event->value : 0),
                                    strtoull (argv[3], NULL, 10) * SEC, argv[4], &err)
            : err.code;
    if (rc < 0)
        fprintf (stderr, "report_backup: %s\n", err.text);
    dfs_close (&dfs);
    return dfs_error_status (rc);
}
