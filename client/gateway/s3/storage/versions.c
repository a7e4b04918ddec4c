/* SPDX-License-Identifier: MPL-2.0 */
/* The brokers enforce locks. This module only rejects headers that make no sense, so
 * that a client learns of them before it sends its data. */
#include "client/gateway/s3/storage/versions.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/iso_time.h"
#include "client/gateway/s3/request/permit.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/tool/output.h"

#define MODE  "x-amz-object-lock-mode"
#define UNTIL "x-amz-object-lock-retain-until-date"
#define HOLD  "x-amz-object-lock-legal-hold"

const char *versions_requested (const s3_t *s3)
{
    const char *id = s3_query (s3, "versionId");

    return id && *id ? id : NULL;
}

bool versions_is_requested (const s3_t *s3, const dfs_version_info_t *version)
{
    const char *id = versions_requested (s3);

    return !id || strcmp (id, *version->id ? version->id : VERSION_NULL) == 0;
}

bool versions_is_null (const char *id)
{
    return id && strcmp (id, VERSION_NULL) == 0;
}

bool versions_bypass (const s3_t *s3, const char *key)
{
    const char *value = head_field (s3->head, "x-amz-bypass-governance-retention");

    return value && strcasecmp (value, "true") == 0 &&
           !permit_action (s3, "BypassGovernanceRetention", s3->bucket, key);
}

bool versions_is_locked (const dfs_object_lock_t *lock)
{
    return lock->mode != DFS_RETENTION_NONE || lock->legal_hold;
}

static const failure_t *refuse_header (s3_t *s3, const char *name, const char *expected)
{
    return s3_refuse (s3, &FAILURE_INVALID_ARGUMENT, "The header %s must be %s.", name,
                      expected);
}

const failure_t *versions_read_lock (s3_t *s3, dfs_object_lock_t *lock)
{
    const char *mode = head_field (s3->head, MODE),
               *until = head_field (s3->head, UNTIL),
               *hold = head_field (s3->head, HOLD);

    *lock = (dfs_object_lock_t){.legal_hold = hold && strcmp (hold, "ON") == 0};
    if (hold && !lock->legal_hold && strcmp (hold, "OFF") != 0)
        return refuse_header (s3, HOLD, "ON or OFF");
    if (!mode != !until)
        return refuse_header (s3, MODE, "sent together with " UNTIL);
    if (mode && !(lock->mode = documents_mode (mode)))
        return refuse_header (s3, MODE, "GOVERNANCE or COMPLIANCE");
    if (until && !documents_retain_until (until, &lock->until_ns))
        return refuse_header (s3, UNTIL, ISO_TIME_FORM);
    if (until && lock->until_ns <= status_cache_now ())
        return &FAILURE_DATE_PASSED;
    /* A public grant does not allow data that the bucket's owner cannot delete. */
    return s3->anonymous && versions_is_locked (lock) ? &FAILURE_ACCESS_DENIED : NULL;
}

const failure_t *versions_lock_failure (s3_t *s3, const dfs_object_lock_t *lock,
                                        const dfs_error_t *err,
                                        const failure_t *not_found)
{
    const failure_t *failure = failure_from_error (err, not_found);

    return failure == &FAILURE_INVALID_ARGUMENT && versions_is_locked (lock)
               ? s3_refuse (s3, failure, "%s", err->text)
               : failure;
}

void versions_add_id (const s3_t *s3, const dfs_version_info_t *version)
{
    /* A slow operation has already sent its headers. */
    if (!*version->id || reply_status (s3->request))
        return;
    reply_field (s3->request, "x-amz-version-id", "%s", version->id);
    if (version->marker)
        reply_field (s3->request, "x-amz-delete-marker", "true");
}

static void add_expiry (const s3_t *s3, const dfs_version_info_t *version)
{
    char when[40];

    if (!version->expires_ns || reply_status (s3->request))
        return;
    char *rule = url_encode (version->expiry_rule, true);
    headers_format_time (version->expires_ns, when);
    reply_field (s3->request, "x-amz-expiration", "expiry-date=\"%s\", rule-id=\"%s\"",
                 when, rule);
    free (rule);
}

void versions_add_created (const s3_t *s3, const dfs_version_info_t *version)
{
    if (!versions_is_null (version->id))
        versions_add_id (s3, version);
    add_expiry (s3, version);
}

/* After an error, the reply must not describe a locked object as unlocked. */
static bool is_hidden (const s3_t *s3, const char *action)
{
    return permit_action (s3, action, s3->bucket, s3->key) == &FAILURE_ACCESS_DENIED;
}

void versions_describe (const s3_t *s3, const dfs_version_info_t *version)
{
    const dfs_object_lock_t *lock = &version->lock;
    char when[40];

    versions_add_id (s3, version);
    add_expiry (s3, version);
    if (s3->anonymous)
        return;
    if (lock->legal_hold && !is_hidden (s3, "GetObjectLegalHold"))
        reply_field (s3->request, HOLD, "ON");
    if (lock->mode == DFS_RETENTION_NONE || is_hidden (s3, "GetObjectRetention"))
        return;
    reply_field (s3->request, MODE, "%s", documents_mode_name (lock->mode));
    reply_field (s3->request, UNTIL, "%.23sZ", /* in milliseconds */
                 out_time_json (MIN (lock->until_ns, INT64_MAX), when, sizeof when));
}
