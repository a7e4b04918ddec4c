/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether an import may replace a setting, by comparing both sides with the
 * value that was last imported. A record is stored after its setting. If a run ends in
 * between, the next one finds both sides equal, and completes the record. The names and
 * the fingerprints are a stored format (doc/format/gateway.md). */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "common/bytes.h"

static const char *const names[IMPORT_FIELDS] = {
    "source", "paused",  "versioning", "object-lock", "lifecycle",  "policy",
    "cors",   "tagging", "retention",  "legal-hold",  "unrecorded", "notification",
    "quota",  "headers", "losses",     "server"};

uint64_t import_fingerprint (const char *format, ...)
{
    uint8_t sum[DIGEST_LEN];
    va_list args;
    char *text;

    va_start (args, format);
    const int len = vasprintf (&text, format, args);
    va_end (args);
    if (len < 0)
        abort ();
    digest_sha256 (text, (size_t)len, sum);
    free (text);
    return len > 0 ? get_be64 (sum) : 0;
}

import_record_t import_record_parse (const char *text)
{
    import_record_t record = {0};

    for (; text; text = strchr (text, '&')) {
        text += *text == '&';
        for (int i = 0; i < IMPORT_FIELDS; i++) {
            const size_t len = strlen (names[i]);

            if (strncmp (text, names[i], len) == 0 && text[len] == '=')
                record.of[i] = strtoull (text + len + 1, NULL, 16);
        }
    }
    return record;
}

void import_record_format (const import_record_t *self, char text[IMPORT_RECORD_TEXT])
{
    char *end = text;

    *end = 0;
    for (int i = 0; i < IMPORT_FIELDS; i++)
        if (self->of[i])
            end += sprintf (end, "%s%s=%" PRIx64, end > text ? "&" : "", names[i],
                            self->of[i]);
}

int import_record_judge (const import_t *import, const import_record_t *self,
                         enum import_field field, uint64_t source, uint64_t dest,
                         dfs_error_t *err)
{
    const uint64_t imported = self->of[field];

    if (dest == source)
        return VERDICT_EQUAL;
    if (dest == imported || (dest == 0 && self->of[FIELD_PAUSED] & 1ULL << field))
        return VERDICT_REPLACE;
    if (source == imported)
        return VERDICT_KEEP;
    if (import->args->adopt)
        return VERDICT_REPLACE;
    return fail (err, DFS_ECONFLICT,
                 "the cluster has another setting, which no import has recorded; use "
                 "--adopt to replace it");
}

int import_record_save (import_bucket_t *bucket, import_record_t record,
                        dfs_error_t *err)
{
    char text[IMPORT_RECORD_TEXT];

    import_record_format (&record, text);
    if (!bucket->import->args->dry_run &&
        memcmp (&record, &bucket->record, sizeof record) != 0 &&
        dfs_xattr_set (bucket->import->dfs, (dfs_at_t){0, bucket->path}, IMPORT_XATTR,
                       text, strlen (text), 0, err) < 0)
        return err->code;
    bucket->record = record;
    return 0;
}

int import_record_pause (import_bucket_t *bucket, enum import_field field,
                         dfs_error_t *err)
{
    import_record_t record = bucket->record;

    record.of[FIELD_PAUSED] |= 1ULL << field;
    return import_record_save (bucket, record, err);
}

int import_record_settle (import_bucket_t *bucket, enum import_field field, int verdict,
                          uint64_t source, dfs_error_t *err)
{
    import_record_t record = bucket->record;
    const bool paused = record.of[FIELD_PAUSED] & 1ULL << field;

    if (verdict == VERDICT_KEEP)
        import_report (bucket, IMPORT_KEPT, names[field], NULL, 0);
    else if (paused ? source != record.of[field] : verdict == VERDICT_REPLACE)
        import_report (bucket, IMPORT_SETTING, names[field], NULL, 0);
    record.of[field] = source;
    record.of[FIELD_PAUSED] &= ~(1ULL << field);
    return import_record_save (bucket, record, err);
}
