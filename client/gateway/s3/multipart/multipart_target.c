/* SPDX-License-Identifier: MPL-2.0 */
/* Encodes the target of a multipart upload as the text of its symlink. The brokers read
 * the fields `dir`, `key` and `id`, to abort the upload under a lifecycle rule. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/multipart/multipart.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/versions.h"
#include "common/memory.h"

/* Older gateways accept 8 fields, so a target without a lock must not have more. */
#define TARGET_FIELDS 16

char *multipart_format_target (const s3_t *s3, const char *id,
                               const multipart_target_t *target)
{
    const dfs_object_lock_t *lock = &target->lock;
    const char *checksum = checksum_element (target->kind);
    char *bucket = s3_path_join (s3, s3->bucket, NULL);
    char *key = url_encode (s3->key, false), *dir = url_encode (bucket, true);
    char lock_field[64] = "";

    if (versions_is_locked (lock))
        snprintf (lock_field, sizeof lock_field, "&lock=%d,%" PRIu64 ",%d",
                  (int)lock->mode, lock->until_ns, lock->legal_hold);
    char *text = memory_printf (
        "bucket=%s&key=%s&mtime=%" PRIu64 "&dir=%s&id=%s%s%s%s%s%s", s3->bucket, key,
        target->mtime_ns, dir, id, checksum ? "&checksum=" : "",
        checksum ? checksum + strlen ("Checksum") : "",
        target->composite ? "&composite" : "", target->reduced ? "&reduced" : "",
        lock_field);
    free (bucket);
    free (key);
    free (dir);
    return text;
}

/* Parses "MODE,DATE,HOLD". */
static bool parse_lock (const char *text, dfs_object_lock_t *lock)
{
    char *end;

    if (*text < '0' || *text > '0' + DFS_RETENTION_COMPLIANCE || text[1] != ',')
        return false;
    lock->mode = (enum dfs_retention_mode) (*text - '0');
    lock->until_ns = strtoull (text + 2, &end, 10);
    lock->legal_hold = strcmp (end, ",1") == 0;
    return lock->legal_hold || strcmp (end, ",0") == 0;
}

bool multipart_parse_target (const char *link_text, multipart_target_t *target)
{
    field_t *fields;
    int n = url_parse_query (link_text, TARGET_FIELDS, false, &fields);
    const char *bucket = n > 0 ? field_find (fields, (size_t)n, "bucket") : NULL;
    const char *key = n > 0 ? field_find (fields, (size_t)n, "key") : NULL;
    const char *dir = n > 0 ? field_find (fields, (size_t)n, "dir") : NULL;
    const char *mtime = n > 0 ? field_find (fields, (size_t)n, "mtime") : NULL;
    const char *checksum = n > 0 ? field_find (fields, (size_t)n, "checksum") : NULL;
    const char *lock_text = n > 0 ? field_find (fields, (size_t)n, "lock") : NULL;
    dfs_object_lock_t lock = {0};
    bool good = bucket && key && mtime && (!lock_text || parse_lock (lock_text, &lock));
    if (good) {
        *target = (multipart_target_t){
            .bucket = memory_strdup (bucket),
            .key = memory_strdup (key),
            .dir = dir ? memory_strdup (dir) : NULL,
            .mtime_ns = strtoull (mtime, NULL, 10),
            .kind = checksum ? checksum_from_algorithm (checksum) : CHECKSUM_NONE,
            .reduced = field_find (fields, (size_t)n, "reduced"),
            .composite = field_find (fields, (size_t)n, "composite"),
            .lock = lock};
    }
    if (n >= 0)
        fields_free (fields, (size_t)n);
    return good;
}

void multipart_clear_target (multipart_target_t *target)
{
    free (target->bucket);
    free (target->key);
    free (target->dir);
    *target = (multipart_target_t){0};
}
