/* SPDX-License-Identifier: MPL-2.0 */
/* Copies the notification rules of a bucket, on the main thread. */
#include <inttypes.h>
#include <stdlib.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/notification.h"
#include "client/lib/dfs_events.h"
#include "client/tool/tool.h"

static uint64_t fingerprint (const dfs_bucket_t *bucket)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < bucket->n_notifications; i++) {
        const dfs_notification_t *rule = &bucket->notifications[i];
        const char *const texts[] = {rule->id, rule->target, rule->prefix,
                                     rule->suffix};

        for (size_t k = 0; k < sizeof texts / sizeof *texts; k++)
            sum = import_fingerprint ("%" PRIx64 " %x %s", sum, rule->kinds,
                                      texts[k] ? texts[k] : "");
    }
    return sum;
}

void import_events_end (import_bucket_t *self)
{
    dfs_bucket_t source = {0};
    dfs_error_t err = {0};
    import_document_t doc;
    uint32_t kinds = 0;
    int rc = import_source_setting (self, NULL, NULL, "notification", &doc, &err);

    if (doc.text &&
        reply_count (doc.text, doc.len, "NotificationConfiguration/") != 0 &&
        notification_read (doc.text, doc.len, &source, &err))
        rc = err.code;
    if (rc == 0)
        rc = import_record_judge (self->import, &self->record, FIELD_EVENTS,
                                  fingerprint (&source), fingerprint (&self->dest),
                                  &err);
    for (size_t i = 0; rc == VERDICT_REPLACE && i < source.n_notifications; i++)
        if (dfs_events_check_target (self->import->dfs, source.notifications[i].target,
                                     &err) < 0)
            rc = err.code;
    if (rc == VERDICT_REPLACE && !self->import->args->dry_run &&
        dfs_bucket_set (self->import->dfs, self->path, &source,
                        DFS_BUCKET_NOTIFICATIONS, &err) < 0)
        rc = err.code;
    if (rc >= 0)
        rc = import_record_settle (self, FIELD_EVENTS, rc, fingerprint (&source), &err);
    for (size_t i = 0; i < source.n_notifications; i++)
        kinds |= source.notifications[i].kinds;
    if (import_succeeded (self, rc, "the event notifications", &err) &&
        (kinds & NOTIFICATION_ACCESSED))
        tool_error (self->path, "warning: a notification rule includes "
                                "s3:ObjectAccessed:*, but dfs does not report reads");
    dfs_bucket_clear (&source);
    free (doc.text);
}
