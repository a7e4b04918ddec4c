/* SPDX-License-Identifier: MPL-2.0 */
/* From which level on a table or a counter exists: [T_NAME] = 2, [C_NAME] = 2. Those of
 * release 1 are not named. New counters stand behind all others, and begin at 0. The
 * rows of operations and fields are in msgs/level_rows.c. */

#include "broker/namespace/db/format_level.h"

const uint32_t format_level_tables[T_COUNT] = {
    [T_HELD] = 2,     [T_LOCK] = 2,  [T_MOMENT] = 2,  [T_DUE] = 2,    [T_WHOLE] = 2,
    [T_SNAPSHOT] = 2, [T_KEPT] = 2,  [T_DIRSTAT] = 2, [T_LINK] = 2,   [T_ACL] = 2,
    [T_AUDIT] = 2,    [T_QUOTA] = 2, [T_USAGE] = 2,   [T_COPIED] = 2, [T_SUCCESSOR] = 3,
};

const uint32_t format_level_counters[C_COUNT] = {
    [C_RUNNING] = 2,     [C_THINNED] = 2,       [C_COUNTING] = 2,
    [C_QUOTAS] = 2,      [C_HISTORY_BYTES] = 2, [C_KEPT_BYTES] = 2,
    [C_RESTORE_JOB] = 3, [C_RESTORE_ROOT] = 3,  [C_RESTORE_INDEX] = 3};
