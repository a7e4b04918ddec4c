/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the format level that introduced each table and counter, in the form [T_NAME] =
 * 2 or [C_NAME] = 2. The tables and counters of release 1 are omitted. A new counter
 * must follow all others in enum counter, and starts at 0. msgs/level_rows.c has the
 * corresponding rows for operations and fields. */

#include "broker/namespace/db/format_level.h"

const uint32_t format_level_tables[T_COUNT] = {
    [T_HELD] = 2,        [T_LOCK] = 2,         [T_MOMENT] = 2,      [T_DUE] = 2,
    [T_WHOLE] = 2,       [T_SNAPSHOT] = 2,     [T_KEPT] = 2,        [T_DIRSTAT] = 2,
    [T_LINK] = 2,        [T_ACL] = 2,          [T_AUDIT] = 2,       [T_QUOTA] = 2,
    [T_USAGE] = 2,       [T_COPIED] = 2,       [T_SUCCESSOR] = 3,   [T_DIRKEY] = 3,
    [T_INLINE_DATA] = 3, [T_POLICY_BELOW] = 4, [T_ERASURE] = 4,     [T_PUBLIC] = 4,
    [T_BUCKET] = 4,      [T_ALIAS] = 4,        [T_LOCKED] = 4,      [T_EXPIRY] = 4,
    [T_FILE_LINK] = 5,   [T_CARRIED] = 5,      [T_EVENT_QUEUE] = 5, [T_EVENT] = 5,
    [T_TERM] = 6,        [T_HEIR] = 6,
};

const uint32_t format_level_counters[C_COUNT] = {
    [C_RUNNING] = 2,       [C_THINNED] = 2,        [C_COUNTING] = 2,
    [C_QUOTAS] = 2,        [C_HISTORY_BYTES] = 2,  [C_KEPT_BYTES] = 2,
    [C_RESTORE_JOB] = 3,   [C_RESTORE_ROOT] = 3,   [C_RESTORE_INDEX] = 3,
    [C_FIRST_TRACKED] = 4, [C_VERSION_NUMBER] = 4, [C_UNCONFIRMED] = 5,
    [C_ON_TRIAL] = 5,      [C_TRIAL_END] = 5,      [C_LEAP_FROM] = 5,
    [C_CARRIED] = 5,       [C_CARRIED_BYTES] = 5,  [C_CLEARED] = 6,
    [C_ERASED] = 6};
