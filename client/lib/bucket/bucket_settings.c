/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and changes the settings of buckets. The brokers validate them. Any thread may
 * call these functions. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/session/lookup_batch.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

/* --- reading --- */

static char *text_of (ProtobufCBinaryData bytes)
{
    char *text = memory_zalloc (bytes.len + 1);

    return bytes.len > 0 ? memcpy (text, bytes.data, bytes.len) : text;
}

static void take_rule (const Dfs__LifecycleRule *from, dfs_rule_t *to)
{
    *to = (dfs_rule_t){.id = memory_strdup (from->id ? from->id : ""),
                       .prefix = text_of (from->prefix),
                       .tags = memory_zalloc ((from->n_tags + 1) * sizeof *to->tags),
                       .n_tags = from->n_tags,
                       .size_above = from->size_above,
                       .size_below = from->size_below,
                       .expire_date_ns = from->date_ns,
                       .expire_days = from->days,
                       .noncurrent_days = from->noncurrent_days,
                       .keep_noncurrent = from->newer_noncurrent,
                       .abort_upload_days = from->abort_days,
                       .expire_markers = from->expired_markers,
                       .has_size_above = from->has_size_above,
                       .disabled = from->disabled,
                       .plain_prefix = from->legacy_prefix};
    for (size_t i = 0; i < from->n_tags; i++)
        to->tags[i] =
            (dfs_tag_t){text_of (from->tags[i]->key), text_of (from->tags[i]->value)};
}

static void take_notifications (const Dfs__Notifications *from, dfs_bucket_t *to)
{
    to->n_notifications = from->n_rules;
    to->notifications = memory_zalloc ((from->n_rules + 1) * sizeof *to->notifications);
    for (size_t i = 0; i < from->n_rules; i++) {
        const Dfs__NotificationRule *rule = from->rules[i];
        to->notifications[i] = (dfs_notification_t){
            .id = memory_strdup (rule->id),
            .region = memory_strdup (rule->region ? rule->region : ""),
            .target = memory_strdup (rule->target),
            .prefix = memory_strdup (rule->prefix),
            .suffix = memory_strdup (rule->suffix),
            .kinds = rule->kinds};
    }
}

static int take_bucket (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    dfs_bucket_t *to = arg;

    if (!attr->tracked)
        return 0;
    const Dfs__BucketSettings *from = attr->tracked->settings;
    if ((unsigned)from->versioning > DFS_VERSIONING_SUSPENDED ||
        (from->retention && (unsigned)from->retention->mode > DFS_RETENTION_COMPLIANCE))
        return fail (err, DFS_EPROTO, "the broker sent unknown settings of a bucket");
    to->inode = attr->tracked->inode;
    to->version = attr->tracked->version;
    to->labeling = attr->tracked->labeling;
    to->versioning = (enum dfs_versioning)from->versioning;
    to->object_lock = from->object_lock;
    if (from->retention) {
        to->default_mode = (enum dfs_retention_mode)from->retention->mode;
        to->default_days = from->retention->days;
        to->default_years = from->retention->years;
    }
    if (from->notifications)
        take_notifications (from->notifications, to);
    if (!from->lifecycle)
        return 0;
    to->day_ns = from->lifecycle->day_ns;
    to->n_rules = from->lifecycle->n_rules;
    to->rules = memory_zalloc ((to->n_rules + 1) * sizeof *to->rules);
    for (size_t i = 0; i < to->n_rules; i++)
        take_rule (from->lifecycle->rules[i], &to->rules[i]);
    return 0;
}

int dfs_bucket_get (dfs_t *dfs, dfs_at_t at, dfs_bucket_t *bucket, dfs_error_t *err)
{
    *bucket = (dfs_bucket_t){0};
    const int rc = at_check (dfs, err);
    if (rc < 0)
        return rc;
    const stat_options_t options = {
        .follow = true, .bucket = client_facts (dfs).level_max >= FEATURE_VERSIONS};
    return at_lookup_with (dfs, at, options, take_bucket, bucket, err);
}

void dfs_bucket_clear (dfs_bucket_t *bucket)
{
    for (size_t i = 0; i < bucket->n_rules; i++) {
        dfs_rule_t *rule = &bucket->rules[i];
        for (size_t k = 0; k < rule->n_tags; k++) {
            free (rule->tags[k].key);
            free (rule->tags[k].value);
        }
        free (rule->tags);
        free (rule->prefix);
        free (rule->id);
    }
    free (bucket->rules);
    for (size_t i = 0; i < bucket->n_notifications; i++) {
        free (bucket->notifications[i].id);
        free (bucket->notifications[i].region);
        free (bucket->notifications[i].target);
        free (bucket->notifications[i].prefix);
        free (bucket->notifications[i].suffix);
    }
    free (bucket->notifications);
    *bucket = (dfs_bucket_t){0};
}

/* --- changing --- */

static Dfs__LifecycleRule *describe_rule (const dfs_rule_t *from, arena_t *arena)
{
    Dfs__LifecycleRule *to = arena_need (arena, sizeof *to);

    dfs__lifecycle_rule__init (to);
    to->id = from->id && *from->id ? from->id : NULL;
    to->prefix = BYTES (from->prefix);
    to->has_prefix = to->prefix.len > 0;
    to->n_tags = from->n_tags;
    to->tags = arena_need (arena, (from->n_tags + 1) * sizeof *to->tags);
    for (size_t i = 0; i < from->n_tags; i++) {
        Dfs__LifecycleTag *tag = to->tags[i] = arena_need (arena, sizeof *tag);
        dfs__lifecycle_tag__init (tag);
        tag->key = BYTES (from->tags[i].key);
        tag->value = BYTES (from->tags[i].value);
    }
    to->size_above = from->size_above;
    to->has_size_above = from->has_size_above || from->size_above;
    to->has_size_below = (to->size_below = from->size_below) != 0;
    to->has_date_ns = (to->date_ns = from->expire_date_ns) != 0;
    to->has_days = (to->days = from->expire_days) != 0;
    to->has_noncurrent_days = (to->noncurrent_days = from->noncurrent_days) != 0;
    to->has_newer_noncurrent = (to->newer_noncurrent = from->keep_noncurrent) != 0;
    to->has_abort_days = (to->abort_days = from->abort_upload_days) != 0;
    to->has_expired_markers = to->expired_markers = from->expire_markers;
    to->has_disabled = to->disabled = from->disabled;
    to->has_legacy_prefix = to->legacy_prefix = from->plain_prefix;
    return to;
}

Dfs__Lifecycle *bucket_describe_rules (const dfs_bucket_t *from, arena_t *arena)
{
    Dfs__Lifecycle *to = arena_need (arena, sizeof *to);

    dfs__lifecycle__init (to);
    to->n_rules = from->n_rules;
    to->rules = arena_need (arena, (from->n_rules + 1) * sizeof *to->rules);
    for (size_t i = 0; i < from->n_rules; i++)
        to->rules[i] = describe_rule (&from->rules[i], arena);
    return to;
}

#define SAME(field) !strcmp (a->field ? a->field : "", rule->field ? rule->field : "")

/* protobuf-c packs a required string that is NULL as an empty one. A repeated rule is
 * omitted, because `mc event add -p` leaves that to the server. */
static Dfs__Notifications *describe_notifications (dfs_t *dfs, const dfs_bucket_t *from,
                                                   arena_t *arena)
{
    Dfs__Notifications *to = message_new (arena, notifications);

    for (size_t i = 0; i < from->n_notifications; i++) {
        Dfs__NotificationRule *rule =
            message_add (arena, to, rules, message_new (arena, notification_rule));
        rule->id = from->notifications[i].id;
        rule->target = from->notifications[i].target;
        rule->prefix = from->notifications[i].prefix;
        rule->suffix = from->notifications[i].suffix;
        rule->kinds = from->notifications[i].kinds;
        char *region = from->notifications[i].region;
        if (region && *region && client_has_level (dfs, FEATURE_EXACT_EVENTS))
            rule->region = region;
        for (size_t k = 0; k + 1 < to->n_rules; k++) {
            const Dfs__NotificationRule *a = to->rules[k];
            to->n_rules -= a->kinds == rule->kinds && SAME (id) && SAME (target) &&
                           SAME (prefix) && SAME (suffix);
        }
    }
    return to;
}

int dfs_bucket_set (dfs_t *dfs, const char *path, const dfs_bucket_t *bucket,
                    int fields, dfs_error_t *err)
{
    Dfs__OpBucket body = DFS__OP_BUCKET__INIT;
    Dfs__DefaultRetention retention = DFS__DEFAULT_RETENTION__INIT;
    arena_t *arena = arena_new (SIZE_MAX);

    body.path = BYTES (path);
    body.has_versioning = (fields & DFS_BUCKET_VERSIONING) != 0;
    body.versioning = (Dfs__Versioning)bucket->versioning;
    body.has_object_lock = (fields & DFS_BUCKET_OBJECT_LOCK) != 0;
    body.object_lock = bucket->object_lock;
    retention.mode = (Dfs__RetentionMode)bucket->default_mode;
    retention.has_days = (retention.days = bucket->default_days) != 0;
    retention.has_years = (retention.years = bucket->default_years) != 0;
    if (body.has_object_lock && bucket->default_mode != DFS_RETENTION_NONE)
        body.retention = &retention;
    if (fields & DFS_BUCKET_RULES)
        body.lifecycle = bucket_describe_rules (bucket, arena);
    if (fields & DFS_BUCKET_NOTIFICATIONS)
        body.notifications = describe_notifications (dfs, bucket, arena);
    body.has_split_links = body.split_links = (fields & DFS_BUCKET_SPLIT_LINKS) != 0;
    body.has_expected_version = (fields & DFS_BUCKET_IF_VERSION) != 0;
    body.expected_version = bucket->version;
    const int rc = at_change (dfs, OP_OF (bucket, &body), err);
    arena_destroy (&arena);
    return rc;
}

/* --- hard links --- */

typedef struct link_search {
    int (*each) (const char *path, void *arg);
    void *arg;
} link_search_t;

static int check_links (const char *path, const dfs_stat_t *st, void *arg)
{
    const link_search_t *search = arg;

    return st->type != DFS_DIRECTORY && st->nlink > 1 ? search->each (path, search->arg)
                                                      : 0;
}

int dfs_bucket_links (dfs_t *dfs, const char *path,
                      int (*each) (const char *path, void *arg), void *arg,
                      dfs_error_t *err)
{
    return dfs_list (dfs, path, &(dfs_list_options_t){.recursive = true}, check_links,
                     &(link_search_t){each, arg}, err);
}
