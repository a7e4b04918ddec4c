/* SPDX-License-Identifier: MPL-2.0 */
/* Two tables map the members of a record to their JSON keys. The keys are a stored
 * format and must not change. */
#include "client/link/mirror_record.h"

#include <assert.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/dfs_past.h"
#include "common/clock.h"
#include "common/error.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/backup/backup.h"

#define RECORD_MAX     (64 * 1024)
#define REMOVAL_WINDOW (3600 * SEC)

/* --- JSON --- */

static const struct {
    const char *key;
    size_t offset;
    bool text;
} fields[] = {
#define TEXT(key, member)                                                              \
    {                                                                                  \
        key, offsetof (mirror_record_t, member), true                                  \
    }
#define NUMBER(key, member)                                                            \
    {                                                                                  \
        key, offsetof (mirror_record_t, member), false                                 \
    }
    TEXT ("path", path),
    TEXT ("cluster", cluster),
    TEXT ("source", source),
    TEXT ("hours", hours),
    TEXT ("trouble", error),
    TEXT ("id", id),
    NUMBER ("version", version),
    NUMBER ("time_ns", time_ns),
    NUMBER ("bandwidth", bandwidth),
    NUMBER ("remove_max", remove_max),
    NUMBER ("seen_ns", seen_ns),
    NUMBER ("files_left", files_left),
    NUMBER ("bytes_left", bytes_left),
    NUMBER ("rate", rate),
    NUMBER ("whole", local_version),
    NUMBER ("check", check_ns),
    NUMBER ("omitted", omitted),
    NUMBER ("deletions", deletions),
    NUMBER ("inode", inode),
    NUMBER ("locked", locked),
    NUMBER ("closed", closed),
    NUMBER ("incarnation", incarnation),
    NUMBER ("max_inode", max_inode),
    NUMBER ("version_ns", version_ns),
    NUMBER ("removed", removed),
    NUMBER ("removed_ns", removed_ns),
    NUMBER ("handed_over", handed_over),
};
#define N_FIELDS (sizeof fields / sizeof *fields)

static const struct {
    const char *key;
    size_t offset;
} flags[] = {
#define FLAG(key, member)                                                              \
    {                                                                                  \
        key, offsetof (mirror_record_t, member)                                        \
    }
    FLAG ("home", is_primary),          FLAG ("spread", spread),
    FLAG ("lost", must_fence),          FLAG ("late", fenced),
    FLAG ("people", syncs_users),       FLAG ("summarized", summarized),
    FLAG ("versions", copies_versions), FLAG ("rebuilt", rebuilt),
    FLAG ("demoted", demoted),          FLAG ("kept", kept),
    FLAG ("went_back", went_back),
};
#define N_FLAGS (sizeof flags / sizeof *flags)

static char **text_at (mirror_record_t *record, size_t i)
{
    return (char **)(void *)((char *)record + fields[i].offset);
}

static uint64_t *number_at (mirror_record_t *record, size_t i)
{
    return (uint64_t *)(void *)((char *)record + fields[i].offset);
}

static bool *flag_at (mirror_record_t *record, size_t i)
{
    return (bool *)(void *)((char *)record + flags[i].offset);
}

void mirror_record_set_text (char **field, const char *text)
{
    char *copy = text ? memory_strdup (text) : NULL;

    free (*field);
    *field = copy;
}

void mirror_record_clear (mirror_record_t *record)
{
    for (size_t i = 0; i < N_FIELDS; i++)
        if (fields[i].text)
            free (*text_at (record, i));
    *record = (mirror_record_t){0};
}

/* JSON strings must be UTF-8, but paths need not be. Other strings are stored in
 * hexadecimal. */
static json_t *text_json (const char *text)
{
    json_t *value = json_string (text);

    if (value)
        return value;
    char *hex = memory_alloc (2 * strlen (text) + 1);
    digest_hex ((const uint8_t *)text, strlen (text), hex);
    value = json_pack ("{s:s}", "hex", hex);
    assert (value);
    free (hex);
    return value;
}

static void parse_text (char **field, const json_t *value)
{
    const char *hex = json_string_value (json_object_get (value, "hex"));

    if (json_is_string (value))
        mirror_record_set_text (field, json_string_value (value));
    if (!hex)
        return;
    size_t len = strlen (hex) / 2;
    char *text = memory_zalloc (len + 1);
    if (digest_unhex (hex, (uint8_t *)text, len) == 0)
        mirror_record_set_text (field, text);
    free (text);
}

static int parse (const char *text, size_t len, mirror_record_t *record,
                  dfs_error_t *err)
{
    json_t *o = json_loadb (text, len, 0, NULL);

    for (size_t i = 0; i < N_FIELDS; i++) {
        const json_t *value = json_object_get (o, fields[i].key);
        if (fields[i].text)
            parse_text (text_at (record, i), value);
        else if (json_is_integer (value))
            *number_at (record, i) = (uint64_t)json_integer_value (value);
    }
    for (size_t i = 0; i < N_FLAGS; i++)
        *flag_at (record, i) = json_is_true (json_object_get (o, flags[i].key));
    json_decref (o);
    return record->path && record->cluster && record->source
               ? 0
               : fail (err, DFS_EDAMAGED, "malformed mirror record");
}

static char *serialize (mirror_record_t *record)
{
    json_t *o = json_object ();

    for (size_t i = 0; i < N_FIELDS; i++)
        if (fields[i].text && *text_at (record, i))
            json_object_set_new (o, fields[i].key, text_json (*text_at (record, i)));
        else if (!fields[i].text && *number_at (record, i))
            json_object_set_new (o, fields[i].key,
                                 json_integer ((json_int_t)*number_at (record, i)));
    for (size_t i = 0; i < N_FLAGS; i++)
        if (*flag_at (record, i))
            json_object_set_new (o, flags[i].key, json_true ());
    char *text = json_dumps (o, JSON_INDENT (2));
    assert (text);
    json_decref (o);
    return text;
}

/* --- files in the cluster --- */

char *mirror_record_file (const char *path)
{
    uint8_t digest[32];
    char hex[65], *file = NULL;

    digest_sha256 (path, strlen (path), digest);
    digest_hex (digest, 16, hex);
    file = memory_printf (MIRROR_RECORD_DIR "/%s", hex);
    return file;
}

static int load_file (dfs_t *dfs, const char *file, mirror_record_t *record,
                      dfs_error_t *err)
{
    dfs_get_item_t item = {.source = file, .length = UINT64_MAX};
    dfs_error_t cause = {0};
    void *text = NULL;
    int rc = dfs_get_memory (dfs, &item, RECORD_MAX, &text, &cause);

    *record = (mirror_record_t){0};
    if (rc == 0)
        rc = parse (text, item.size, record, &cause);
    free (text);
    record->record_version = item.version;
    if (rc == 0)
        return 0;
    mirror_record_clear (record);
    return fail (err, rc, "%s: %s", file, cause.text);
}

int mirror_record_load (dfs_t *dfs, const char *path, mirror_record_t *record,
                        dfs_error_t *err)
{
    char *file = mirror_record_file (path);
    int rc = load_file (dfs, file, record, err);

    free (file);
    return rc == DFS_ENOENT
               ? fail (err, rc, "%s: is neither a mirror nor the primary of a mirror",
                       path)
               : rc;
}

static int add_summary (dfs_upload_t *upload, const mirror_record_t *record,
                        uint64_t mtime_ns, dfs_error_t *err)
{
    char *remote = memory_printf ("%s:%s", record->cluster, record->source);
    const mirror_summary_t summary = {
        .role = record->fenced       ? MIRROR_ROLE_OLD_PRIMARY
                : record->is_primary ? MIRROR_ROLE_PRIMARY
                                     : MIRROR_ROLE_MIRROR,
        .path = record->path,
        .remote = remote,
        .error = record->error ? record->error : "",
    };
    size_t len;
    char *value = mirror_summary_pack (&summary, mtime_ns, &len);
    const int rc = dfs_upload_xattr (upload, MIRROR_SUMMARY_XATTR, value, len, err);

    free (value);
    free (remote);
    return rc;
}

int mirror_record_save (dfs_t *dfs, mirror_record_t *record, dfs_error_t *err)
{
    record->summarized = true;
    char *file = mirror_record_file (record->path), *text = serialize (record);
    dfs_put_item_t item = {.dest = file,
                           .mode = 0644,
                           .mtime_ns = clock_wall (),
                           .if_version = record->record_version};
    const dfs_put_options_t options = {.flags = record->record_version
                                                    ? DFS_PUT_REPLACE
                                                    : DFS_PUT_CREATE | DFS_PUT_PARENTS};
    dfs_error_t cause = {0};
    dfs_upload_t *upload = dfs_upload_start (dfs, &item, &options, &cause);
    int rc = upload ? add_summary (upload, record, item.mtime_ns, &cause) : cause.code;

    if (rc == 0)
        rc = dfs_upload_write (upload, text, strlen (text), &cause);
    if (rc == 0)
        rc = dfs_upload_commit (&upload, &item, &cause);
    dfs_upload_discard (&upload);
    if (rc < 0 && err)
        *err = cause;
    if (rc == 0)
        record->record_version = item.version;
    free (text);
    free (file);
    return rc;
}

int mirror_record_remove (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    char *file = mirror_record_file (path);
    int rc = dfs_unlink (dfs, file, false, err);

    free (file);
    return rc;
}

int mirror_record_update (dfs_t *dfs, const char *path,
                          int (*update) (mirror_record_t *record, void *arg,
                                         dfs_error_t *err),
                          void *arg, dfs_error_t *err)
{
    int rc = DFS_ECONFLICT;

    for (int i = 0; i < MIRROR_RECORD_TRIES && rc == DFS_ECONFLICT; i++) {
        mirror_record_t record;
        rc = mirror_record_load (dfs, path, &record, err);
        if (rc < 0)
            return rc;
        rc = update (&record, arg, err);
        if (rc < 0) {
            mirror_record_clear (&record);
            return rc;
        }
        rc = mirror_record_save (dfs, &record, err);
        mirror_record_clear (&record);
    }
    return rc;
}

typedef struct names {
    char **all;
    size_t n;
} names_t;

static int add_file (const char *name, const dfs_stat_t *st, void *arg)
{
    names_t *names = arg;

    if (st->type != DFS_FILE)
        return 0;
    names->all = memory_realloc (names->all, (names->n + 1) * sizeof *names->all);
    names->all[names->n++] = memory_printf (MIRROR_RECORD_DIR "/%s", name);
    return 0;
}

static int by_path (const void *a, const void *b)
{
    return strcmp (((const mirror_record_t *)a)->path,
                   ((const mirror_record_t *)b)->path);
}

int mirror_records_load (dfs_t *dfs, mirror_records_t *records, dfs_error_t *err)
{
    names_t names = {0};
    int rc = dfs_list (dfs, MIRROR_RECORD_DIR, NULL, add_file, &names, err);

    *records = (mirror_records_t){0};
    if (rc == DFS_ENOENT) /* no record has ever been created */
        return 0;
    records->all = memory_calloc (names.n + 1, sizeof *records->all);
    for (size_t i = 0; i < names.n; i++) {
        if (rc == 0)
            rc = load_file (dfs, names.all[i], &records->all[records->n], err);
        if (rc == 0)
            records->n++;
        else if (rc == DFS_ENOENT) /* the record was removed meanwhile */
            rc = 0;
        free (names.all[i]);
    }
    free (names.all);
    if (records->n > 1)
        qsort (records->all, records->n, sizeof *records->all, by_path);
    if (rc < 0)
        mirror_records_clear (records);
    return rc;
}

void mirror_records_clear (mirror_records_t *records)
{
    for (size_t i = 0; i < records->n; i++)
        mirror_record_clear (&records->all[i]);
    free (records->all);
    *records = (mirror_records_t){0};
}

bool mirror_record_is_unattended (const mirror_record_t *record)
{
    return !record->is_primary && !record->fenced &&
           clock_wall () > record->seen_ns + MIRROR_STALE_AFTER;
}

const char *mirror_record_state (const mirror_record_t *record)
{
    return record->spread                         ? "spread"
           : record->is_primary                   ? "home"
           : record->fenced                       ? "late"
           : mirror_record_is_unattended (record) ? "no dfs-link"
           : record->error                        ? "stuck"
           : record->syncs_users                  ? "users"
           : record->version                      ? "follower"
                                                  : "first copy";
}

int mirror_records_taken_from (dfs_t *dfs, const char *cluster, const char *except,
                               dfs_error_t *err)
{
    mirror_records_t records = {0};
    const int rc = mirror_records_load (dfs, &records, err);
    bool found = false;

    for (size_t i = 0; i < records.n; i++)
        found |= records.all[i].is_primary && !records.all[i].spread &&
                 strcmp (records.all[i].cluster, cluster) == 0 && records.all[i].id &&
                 strcmp (records.all[i].id, except) != 0;
    mirror_records_clear (&records);
    return rc < 0 ? rc : found;
}

/* --- the history of the primary --- */

/* The time of a stuck mirror stands still, so waiting confirms nothing. */
int64_t mirror_record_removed (const mirror_record_t *record)
{
    return record->remove_max || record->time_ns > record->removed_ns + REMOVAL_WINDOW
               ? 0
               : record->removed;
}

int mirror_version_time (dfs_t *dfs, uint64_t version, uint64_t *time_ns,
                         dfs_error_t *err)
{
    dfs_moment_t moment = {0};
    char text[24];

    snprintf (text, sizeof text, "%" PRIu64, version);
    const int rc = dfs_moment (dfs, text, &moment, err);
    *time_ns = moment.time_ns;
    return rc;
}

/* A cluster whose disks were rolled back assigns the lost versions again, at a later
 * time. An earlier time proves nothing, because the brokers round old times down. */
static int is_rolled_back (const mirror_record_t *record, dfs_t *primary,
                           dfs_error_t *err)
{
    uint64_t time_ns = 0;
    const int rc = mirror_version_time (primary, record->version, &time_ns, err);

    return rc < 0 && rc != DFS_EINVAL
               ? rc
               : rc < 0 || (record->version_ns && time_ns > record->version_ns);
}

/* Two restores of one backup use the same versions, but in different incarnations. */
int mirror_record_went_back (const mirror_record_t *record, dfs_t *primary,
                             dfs_error_t *err)
{
    if (!record->version)
        return 0;
    const int rc = record->went_back ? 1 : is_rolled_back (record, primary, err);
    return rc != 0 ? rc
                   : record->incarnation &&
                         record->incarnation != dfs_inode_epoch (primary);
}

/* The first restore skips the lost versions, which then read as the backup. Any other
 * way back reuses them. */
int mirror_record_check_base (mirror_record_t *record, dfs_t *primary, dfs_error_t *err)
{
    const int rc = record->version ? is_rolled_back (record, primary, err) : 0;
    const bool same = record->incarnation == dfs_inode_epoch (primary);

    if (rc > 0 || (same ? record->went_back
                        : record->incarnation && record->version >= BACKUP_INDEX_JUMP))
        record->version = record->incarnation = 0;
    if (!same || !record->version)
        record->max_inode = 0;
    return rc < 0 ? rc : 0;
}
