/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which backups a run deletes. restic's own policy would follow wrong dates,
 * and would not compare the content. */
#include <fcntl.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/history/retention.h"
#include "msgs/path.h"

enum { PERIODS = 5, KEEP_LAST = 2 };

/* Returns true if PATH is one of the local PATHS, or lies below one. */
static bool is_among (const char *path, const json_t *paths)
{
    for (size_t i = 0; i < json_array_size (paths); i++)
        if (path_is_within (path, json_string_value (json_array_get (paths, i))))
            return true;
    return false;
}

/* In a backup of dfs 0.5.0, only the path of the workspace names the schedule. */
bool backup_is_own (const backup_t *self, const json_t *old)
{
    const char *record = member_text (self->schedule, "record");
    const char *host = member_text (old, "host"), *tag = member_text (old, "schedule");

    return strcmp (member_text (old, "cluster"), self->cluster) == 0 &&
           (*tag ? strcmp (record, tag) == 0
                 : strncmp (record, host, strlen (host)) == 0 &&
                       record[strlen (host)] == ':' &&
                       is_among (self->tree, json_object_get (old, "paths")));
}

/* A pattern without a leading slash matches at any depth, so it also finds a local path
 * that contains BACKUP_FILES. */
bool backup_add_unreadable (backup_t *self)
{
    const json_t *items = restic_unreadable ();
    const char *item;

    for (size_t i = 0; (item = json_string_value (json_array_get (items, i))); i++) {
        const char *in = strstr (item, BACKUP_FILES "/");
        if (!in && !is_among (item, json_object_get (self->schedule, "include")))
            return false;
        json_array_append_new (self->lacking,
                               manifest_pattern ("", in ? in : item, false));
    }
    return items != NULL;
}

/* Returns true only if OLD is known to have no path that SELF omits. */
static bool covers (const backup_t *self, const json_t *old)
{
    const json_t *paths = json_object_get (old, "paths");
    const char *path;

    for (size_t i = 0; (path = json_string_value (json_array_get (paths, i))); i++)
        if (strcmp (path, self->tree) != 0 &&
            !is_among (path, json_object_get (self->schedule, "include")))
            return false;
    if (!json_array_size (self->lacking))
        return true;
    const char **argv = restic_argv (
        WORDS ("restic", "find", "--no-lock", "-s", member_text (old, "id")),
        self->lacking);
    subprocess_t find = {
        .argv = argv, .out.limit = 1, .errors.limit = 1, .dies_with_caller = true};
    const bool silent =
        process_run (&find, NULL) == DFS_OK && !find.out.len && !find.errors.len;
    process_clear (&find);
    free (argv);
    return silent;
}

/* Keeps the last backup of each period. A wrong date can split a period, whose parts
 * then count once. SEEN is the set of the counted periods. */
int backup_expire (const backup_t *self, const json_t *backups, const char *state,
                   dfs_error_t *err)
{
    const char *text = member_text (self->schedule, "keep"); /* dfs 0.5.0 accepted "" */
    json_t *ids = json_array (), *seen = json_pack ("[{}{}{}{}{}]");
    char last[PERIODS][16] = {""}, periods[64];
    dfs_policy_past_t keep;
    int64_t first = INT64_MAX; /* the date_rank of the first backup with a number */
    int rc = 0;

    retention_parse_keep (*text ? text : BACKUP_KEEP, &keep);
    const uint64_t counts[PERIODS] = {keep.hourly, keep.daily, keep.weekly,
                                      keep.monthly, keep.yearly};
    for (size_t i = json_array_size (backups), n = 0; i-- > 0;) {
        const json_t *one = json_array_get (backups, i);
        const char *id = member_text (one, "id"), *date = member_text (one, "time");
        struct tm time = {0};
        if (strcmp (member_text (one, "state"), state) != 0 ||
            !backup_is_own (self, one))
            continue;
        bool kept = !strptime (date, "%FT%H", &time) || n++ < KEEP_LAST;
        strftime (periods, sizeof periods, "%FT%H %F %G-%V %Y-%m %Y", &time);
        for (size_t p = 0; p < PERIODS; p++) {
            const char *period = strtok (p ? NULL : periods, " ");
            json_t *set = json_array_get (seen, p);
            if (json_object_size (set) < counts[p])
                json_object_set_new (set, period, json_true ());
            kept |= strcmp (period, last[p]) != 0 && json_object_get (set, period);
            snprintf (last[p], sizeof last[p], "%s", period);
        }
        /* After a downgrade, a backup of dfs 0.5.0 is newer than its place suggests. */
        if (*member_text (one, "schedule"))
            first = member_number (one, "date_rank");
        if (kept || member_number (one, "date_rank") > first)
            continue;
        if (covers (self, one) && json_array_append_new (ids, json_string (id)) == 0)
            tool_say ("deleting the expired backup %s of %.19s\n", id, date);
        else
            tool_say ("keeping the expired backup %s, which has other paths\n", id);
    }
    if (json_array_size (ids))
        rc = restic_call (WORDS ("restic", "forget", "--prune"), ids, NULL, err);
    json_decref (ids);
    json_decref (seen);
    return rc < 0 ? wrap (err, "cannot delete old backups") : 0;
}
