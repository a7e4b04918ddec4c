/* SPDX-License-Identifier: MPL-2.0 */
/* The documents have the form that Amazon S3 returns, because clients compare them with
 * those that they have sent. */
#include "client/gateway/s3/protocol/bucket_replies.h"

#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/notification.h"

static xml_t *begin (const char *root)
{
    xml_t *xml = xml_new ();

    xml_open (xml, root, XML_S3_NAMESPACE);
    return xml;
}

static void write_nonzero (xml_t *xml, const char *name, uint64_t number)
{
    if (number)
        xml_number (xml, name, number);
}

xml_t *replies_versioning (const dfs_bucket_t *bucket)
{
    xml_t *xml = begin ("VersioningConfiguration");

    if (bucket->versioning != DFS_VERSIONING_OFF)
        xml_text (xml, "Status",
                  bucket->versioning == DFS_VERSIONING_ENABLED ? "Enabled"
                                                               : "Suspended");
    return xml;
}

xml_t *replies_object_lock (const dfs_bucket_t *bucket)
{
    xml_t *xml = begin ("ObjectLockConfiguration");

    xml_text (xml, "ObjectLockEnabled", "Enabled");
    if (bucket->default_mode != DFS_RETENTION_NONE) {
        xml_open (xml, "Rule", NULL);
        xml_open (xml, "DefaultRetention", NULL);
        xml_text (xml, "Mode", documents_mode_name (bucket->default_mode));
        write_nonzero (xml, "Days", bucket->default_days);
        write_nonzero (xml, "Years", bucket->default_years);
    }
    return xml;
}

static void write_filter (xml_t *xml, const dfs_rule_t *rule)
{
    const char *prefix = rule->prefix ? rule->prefix : "";
    const size_t others = rule->n_tags + rule->has_size_above + (rule->size_below > 0);
    const bool several = others + (*prefix != 0) > 1;

    if (rule->plain_prefix && others == 0) {
        xml_key (xml, "Prefix", prefix);
        return;
    }
    xml_open (xml, "Filter", NULL);
    if (several)
        xml_open (xml, "And", NULL);
    if (*prefix || others == 0)
        xml_key (xml, "Prefix", prefix);
    for (size_t i = 0; i < rule->n_tags; i++) {
        xml_open (xml, "Tag", NULL);
        xml_text (xml, "Key", rule->tags[i].key);
        xml_text (xml, "Value", rule->tags[i].value);
        xml_close (xml, "Tag");
    }
    if (rule->has_size_above)
        xml_number (xml, "ObjectSizeGreaterThan", rule->size_above);
    write_nonzero (xml, "ObjectSizeLessThan", rule->size_below);
    if (several)
        xml_close (xml, "And");
    xml_close (xml, "Filter");
}

static void write_actions (xml_t *xml, const dfs_rule_t *rule)
{
    if (rule->expire_days || rule->expire_date_ns || rule->expire_markers) {
        xml_open (xml, "Expiration", NULL);
        write_nonzero (xml, "Days", rule->expire_days);
        if (rule->expire_date_ns)
            xml_time (xml, "Date", rule->expire_date_ns);
        if (rule->expire_markers)
            xml_text (xml, "ExpiredObjectDeleteMarker", "true");
        xml_close (xml, "Expiration");
    }
    if (rule->noncurrent_days || rule->keep_noncurrent) {
        xml_open (xml, "NoncurrentVersionExpiration", NULL);
        write_nonzero (xml, "NoncurrentDays", rule->noncurrent_days);
        write_nonzero (xml, "NewerNoncurrentVersions", rule->keep_noncurrent);
        xml_close (xml, "NoncurrentVersionExpiration");
    }
    if (rule->abort_upload_days) {
        xml_open (xml, "AbortIncompleteMultipartUpload", NULL);
        xml_number (xml, "DaysAfterInitiation", rule->abort_upload_days);
        xml_close (xml, "AbortIncompleteMultipartUpload");
    }
}

xml_t *replies_lifecycle (const dfs_bucket_t *bucket)
{
    xml_t *xml = begin ("LifecycleConfiguration");

    for (size_t i = 0; i < bucket->n_rules; i++) {
        const dfs_rule_t *rule = &bucket->rules[i];
        xml_open (xml, "Rule", NULL);
        xml_text (xml, "ID", rule->id ? rule->id : "");
        write_filter (xml, rule);
        xml_text (xml, "Status", rule->disabled ? "Disabled" : "Enabled");
        write_actions (xml, rule);
        xml_close (xml, "Rule");
    }
    return xml;
}

xml_t *replies_retention (const dfs_object_lock_t *lock)
{
    xml_t *xml = begin ("Retention");

    if (lock->mode != DFS_RETENTION_NONE) {
        xml_text (xml, "Mode", documents_mode_name (lock->mode));
        xml_time (xml, "RetainUntilDate", lock->until_ns);
    }
    return xml;
}

xml_t *replies_legal_hold (const dfs_object_lock_t *lock)
{
    xml_t *xml = begin ("LegalHold");

    xml_text (xml, "Status", lock->legal_hold ? "ON" : "OFF");
    return xml;
}

static void write_key_filter (xml_t *xml, const char *name, const char *value)
{
    if (!value || !*value)
        return;
    xml_open (xml, "FilterRule", NULL);
    xml_text (xml, "Name", name);
    xml_key (xml, "Value", value);
    xml_close (xml, "FilterRule");
}

xml_t *replies_notification (const dfs_bucket_t *bucket)
{
    xml_t *xml = begin ("NotificationConfiguration");

    for (size_t i = 0; i < bucket->n_notifications; i++) {
        dfs_notification_t rule = bucket->notifications[i];

        xml_open (xml, "QueueConfiguration", NULL);
        xml_text (xml, "Id", rule.id ? rule.id : "");
        if ((rule.prefix && *rule.prefix) || (rule.suffix && *rule.suffix)) {
            XML_PUT (xml, "<Filter><S3Key>");
            write_key_filter (xml, "prefix", rule.prefix);
            write_key_filter (xml, "suffix", rule.suffix);
            XML_PUT (xml, "</S3Key></Filter>");
        }
        for (const char *name; (name = notification_next_name (&rule.kinds));)
            xml_text (xml, "Event", name);
        XML_PUT (xml, "<Queue>arn:minio:sqs:");
        xml_put_text (xml, rule.region ? rule.region : "");
        XML_PUT (xml, ":");
        xml_put_text (xml, rule.target);
        XML_PUT (xml, ":webhook</Queue>");
        xml_close (xml, "QueueConfiguration");
    }
    return xml;
}
