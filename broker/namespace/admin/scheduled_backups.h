/* SPDX-License-Identifier: MPL-2.0 */
/* Stores the outcome of each scheduled backup of the files, as a list in the seed
 * record. The functions run on the storage thread. */
#ifndef BROKER_NAMESPACE_ADMIN_SCHEDULED_BACKUPS_H
#define BROKER_NAMESPACE_ADMIN_SCHEDULED_BACKUPS_H

#include "broker/namespace/db/state.h"

int op_backup_report (op_t *op, const Dfs__OpBackupReport *report, dfs_error_t *err);

#endif
