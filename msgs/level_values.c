/* SPDX-License-Identifier: MPL-2.0 */
/* The format level of each enum value that was added after level 1. */
#include "msgs/level.h"
#include "msgs/control.pb-c.h"
#include "msgs/record.pb-c.h"

const level_value_t level_values[] = {
    /* An older leader rejects these actions with an error message. */
    {&dfs__admin_action__descriptor, "ADMIN_UPGRADE", LEVEL_FIRST},
    {&dfs__admin_action__descriptor, "ADMIN_BROKERS_REMOVE", LEVEL_FIRST},
    {&dfs__admin_action__descriptor, "ADMIN_MAINTENANCE", LEVEL_FIRST},
    {&dfs__job_kind__descriptor, "JOB_RESTORE", 2},
    {&dfs__job_kind__descriptor, "JOB_SNAPSHOT", 2},
    {&dfs__job_kind__descriptor, "JOB_ERASE", 2},
    {&dfs__job_kind__descriptor, "JOB_COPIED", 2},
    {&dfs__job_kind__descriptor, "JOB_COUNT", 2},
    {&dfs__job_kind__descriptor, "JOB_ROLLBACK", 3},
    {&dfs__job_kind__descriptor, "JOB_RECOUNT", 3},
    {&dfs__job_kind__descriptor, "JOB_LABEL", 4},
    {&dfs__job_kind__descriptor, "JOB_EXPIRY_SCAN", 4},
    {&dfs__user_step__descriptor, "USER_MAP", 4},
    {&dfs__user_step__descriptor, "USER_RENAME", 5},
    {&dfs__user_step__descriptor, "USER_EXTERNAL", 5},
    {&dfs__account_step__descriptor, "ACCOUNT_PAM_LOGIN", 5},
    {&dfs__account_step__descriptor, "ACCOUNT_SSO_LOGIN", 5},
    {&dfs__rename_step__descriptor, "RENAME_COPY", 6},
};
const size_t level_n_values = sizeof level_values / sizeof level_values[0];
