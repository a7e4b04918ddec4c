/* SPDX-License-Identifier: MPL-2.0 */
/* Manages the schedule of a backup or of a directory synchronization, on the main
 * thread. A schedule consists of a private JSON file, a systemd timer next to it, and
 * the cluster's record, from which the brokers derive health conditions. */
#ifndef CLIENT_CLI_UTIL_SCHEDULE_H
#define CLIENT_CLI_UTIL_SCHEDULE_H

#include <jansson.h>
#include <limits.h>

#include "client/tool/tool.h"

typedef struct schedule_names {
    const char *name, *dir;
    char file[PATH_MAX], timer[PATH_MAX], record[HOST_NAME_MAX + 64];
    bool directory; /* it is a directory synchronization */
} schedule_names_t;

/* Returns "" for a missing member. */
static inline const char *member_text (const json_t *object, const char *key)
{
    const char *text = json_string_value (json_object_get (object, key));

    return text ? text : "";
}

static inline int64_t member_number (const json_t *object, const char *key)
{
    return json_integer_value (json_object_get (object, key));
}

/* Loads a schedule, and selects its cluster and its user. Exits if there is none. */
json_t *schedule_load (const schedule_names_t *names);
/* Makes the path in tool_common.config absolute, and returns the cluster's ID. */
int schedule_find_cluster (char id[33], dfs_error_t *err);
/* Checks that the caller may create the schedule, and creates its directory. */
int schedule_prepare (dfs_t *dfs, const schedule_names_t *names, dfs_error_t *err);
/* Adds the cluster and the user to SCHEDULE, and writes its file and its record. The
 * job is overdue after MAX_AGE_NS without a success. */
int schedule_store (dfs_t *dfs, const schedule_names_t *names, json_t *schedule,
                    uint64_t max_age_ns, dfs_error_t *err);
/* SETTINGS are the lines of the section [Timer]. NULL removes the timer. */
int schedule_set_timer (const schedule_names_t *names, const char *settings,
                        dfs_error_t *err);
/* Records the result of a run in the cluster. ERROR is NULL after a success. */
int schedule_report (dfs_t *dfs, const json_t *schedule, uint64_t max_age_ns,
                     const char *error, dfs_error_t *err);
/* Removes the schedule that has the record RECORD, which may belong to a lost machine.
 * NULL selects this machine's schedule. COMMAND is the name of the caller. */
int schedule_remove (tool_call_t *call, const schedule_names_t *names,
                     const char *record, const char *command, dfs_error_t *err);

#endif
