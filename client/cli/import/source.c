/* SPDX-License-Identifier: MPL-2.0 */
/* Reads documents from the source server, and waits for the end of its outages, on any
 * thread. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define PAUSE_MIN     (100 * MS)
#define PAUSE_MAX     (10 * SEC)
#define NOTE_INTERVAL (10 * SEC)

enum { SETTING_MAX = 256 * 1024, PAGE_BYTES_MAX = 8 * 1024 * 1024, ATTEMPTS_MIN = 3 };

typedef struct collector {
    import_document_t *out;
    size_t cap, max;
    bool json; /* the document may be JSON */
} collector_t;

/* The outage that one request has met. */
typedef struct outage {
    unsigned attempts;
    uint64_t deadline, pause;
} outage_t;

static int code_of (const s3_reply_t *reply)
{
    switch (reply->outcome) {
    case S3_OUTAGE:
    case S3_TIMEOUT:
        return DFS_EUNAVAIL;
    case S3_NO_OBJECT:
        return DFS_ENOENT;
    case S3_NOT_SET:
        return DFS_ENOATTR;
    default:
        return reply->status == 0     ? DFS_EUNAVAIL
               : reply->status == 403 ? DFS_EPERM
                                      : DFS_EPROTO;
    }
}

/* The requests that meet one outage share its deadline. A source that has never replied
 * like an S3 server gets no time, because its address is probably wrong. */
static uint64_t deadline_of (import_t *self, uint64_t now)
{
    uint_least64_t since = 0;

    if (atomic_compare_exchange_strong (&self->down_since, &since, now))
        since = now;
    return self->reached ? since + self->args->server.timeout_ns : now;
}

/* All threads meet the same outage, so they share one message. */
static void announce_wait (import_t *self, uint64_t now, uint64_t left,
                           const dfs_error_t *err)
{
    uint_least64_t until = self->quiet_until;
    char time[32];

    if (now < until || !atomic_compare_exchange_strong (&self->quiet_until, &until,
                                                        now + NOTE_INTERVAL))
        return;
    char *reason = tool_shown (err->text);
    char *text = memory_printf (
        "waiting for the source for up to %s: %s",
        units_format_duration (time, sizeof time, (left + SEC - 1) / SEC * SEC),
        reason);

    import_report_note (self, NULL, text);
    free (text);
    free (reason);
}

/* Waits before the next attempt. Returns false if there is to be none. */
static bool back_off (import_t *self, outage_t *outage, const s3_reply_t *reply,
                      const dfs_error_t *err)
{
    const uint64_t now = clock_mono ();
    uint64_t pause = outage->pause;
    const bool stalled = reply->outcome == S3_TIMEOUT;

    if (outage->attempts++ == 0)
        outage->deadline = deadline_of (self, now);
    const uint64_t left = outage->deadline > now ? outage->deadline - now : 0;
    if (left == 0 && (stalled || outage->attempts >= ATTEMPTS_MIN))
        return false;
    outage->pause = 2 * pause < PAUSE_MAX ? 2 * pause : PAUSE_MAX;
    if (reply->retry_seconds > pause / SEC)
        pause = reply->retry_seconds > left / SEC ? left : reply->retry_seconds * SEC;
    if (left > 0 && (stalled || pause >= SEC || outage->attempts >= ATTEMPTS_MIN))
        announce_wait (self, now, left, err);
    do {
        nanosleep (&(struct timespec){.tv_nsec = PAUSE_MIN}, NULL);
        import_wait (self, SIZE_MAX); /* notices signals */
    } while (!self->stopped && clock_mono () - now < (pause < left ? pause : left));
    return true;
}

static void restart (void *arg)
{
    ((collector_t *)arg)->out->len = 0;
}

static int collect (void *arg, const uint8_t *data, size_t len, dfs_error_t *err)
{
    collector_t *self = arg;
    import_document_t *out = self->out;

    if (len > self->max - out->len)
        return fail (err, DFS_ETOOBIG, "the reply is larger than %zu bytes", self->max);
    while (self->cap <= out->len + len)
        ARRAY_GROW (out->text, self->cap, self->cap);
    memcpy (out->text + out->len, data, len);
    out->len += len;
    return 0;
}

static int refuse_page (const char *path, const char *text, void *arg)
{
    (void)text;
    (void)arg;
    return strcasecmp (path, "html") == 0 || strcmp (path, "Error") == 0;
}

/* HTTP does not reveal every cut body, because a reply need not state its length. */
static bool is_document (void *arg)
{
    const collector_t *self = arg;
    const import_document_t *doc = self->out;

    if (doc->len == 0)
        return false;
    const size_t bom =
        doc->len > 3 && memcmp (doc->text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    json_t *json =
        self->json ? json_loadb (doc->text + bom, doc->len - bom, 0, NULL) : NULL;
    const bool valid = json || xml_read (doc->text, doc->len, refuse_page, NULL) == 0;

    json_decref (json);
    return valid;
}

static s3_sink_t sink_of (collector_t *collector)
{
    return (s3_sink_t){
        .start = restart, .write = collect, .arg = collector, .is_valid = is_document};
}

static bool is_outage (const s3_reply_t *reply)
{
    return reply->outcome == S3_OUTAGE || reply->outcome == S3_TIMEOUT;
}

/* One unreadable object must not end the import, so a request for the list of buckets
 * decides whether the source is down. A denial also shows that it is running. */
static void stop_if_down (import_t *self)
{
    import_document_t doc = {0};
    collector_t collector = {.out = &doc, .max = SETTING_MAX};
    const s3_sink_t sink = sink_of (&collector);
    s3_reply_t reply;

    s3_client_read (self->source, &(s3_read_t){0}, &sink, &reply, NULL);
    free (doc.text);
    if (is_outage (&reply) && !atomic_exchange (&self->stopped, true)) {
        s3_client_cancel (self->source);
        import_report_note (self, NULL,
                            "stopped because the source is still down after "
                            "--timeout; repeat the command to continue");
    }
}

int import_source_read (import_t *self, const s3_read_t *read, const s3_sink_t *sink,
                        s3_reply_t *reply, dfs_error_t *err)
{
    outage_t outage = {.pause = PAUSE_MIN};
    int rc;

    do {
        const uint64_t offset = read->offset;

        rc = s3_client_read (self->source, read, sink, reply, err);
        if (code_of (reply) != DFS_EUNAVAIL || read->offset > offset) {
            outage = (outage_t){.pause = PAUSE_MIN};
            self->down_since = 0;
            self->reached = true;
        } else if (*reply->code || reply->status == 429 || reply->status >= 500)
            self->reached = true;
    } while (is_outage (reply) && back_off (self, &outage, reply, err));
    if (rc == 0 || rc == DFS_ECANCELED)
        return rc;
    if (is_outage (reply) && self->reached)
        stop_if_down (self);
    else if (is_outage (reply))
        self->stopped = true; /* keeps the checkpoint of an earlier run */
    err->code = code_of (reply);
    return wrap (err, "source");
}

/* Ceph refuses these requests if the feature is switched off. The absence of these
 * settings neither deletes nor publishes an object. */
static bool is_disabled (const char *name, const s3_reply_t *reply)
{
    return strcmp (reply->code, "MethodNotAllowed") == 0 &&
           (strcmp (name, "website") == 0 || strcmp (name, "notification") == 0 ||
            strcmp (name, "replication") == 0 || strcmp (name, "logging") == 0);
}

/* Reads a document of at most MAX bytes. */
static int read_document (import_t *self, const s3_read_t *read, size_t max,
                          import_document_t *out, dfs_error_t *err)
{
    collector_t collector = {
        .out = out, .max = max, .json = strcmp (read->query[0].name, "policy") == 0};
    const s3_sink_t sink = sink_of (&collector);
    s3_reply_t reply;

    *out = (import_document_t){0};
    int rc = import_source_read (self, read, &sink, &reply, err);
    if (!read->key && (strcmp (reply.code, "ExpiredToken") == 0 ||
                       strcmp (reply.code, "InvalidAccessKeyId") == 0))
        self->interrupted = true;
    if (rc == 0 && out->len > 0)
        out->text[out->len] = 0;
    else {
        free (out->text);
        *out = (import_document_t){0};
    }
    return is_disabled (read->query[0].name, &reply) ? DFS_ENOATTR : rc;
}

/* A refusal is JSON or a proxy's page, which import_source_read takes for an outage. */
int import_source_admin (import_t *self, const s3_read_t *read, import_document_t *out,
                         dfs_error_t *err)
{
    collector_t collector = {.out = out, .max = SETTING_MAX, .json = true};
    const s3_sink_t sink = sink_of (&collector);
    s3_reply_t reply;

    *out = (import_document_t){0};
    int rc = s3_client_read (self->source, read, &sink, &reply, err);
    if (reply.status >= 300 && reply.status <= 426)
        rc = err->code = DFS_ENOATTR;
    else if (rc < 0)
        rc = import_source_read (self, read, &sink, &reply, err);
    if (rc < 0)
        free (out->text);
    return rc;
}

static bool same_marker (const char *a, const char *b)
{
    return strcmp (a ? a : "", b ? b : "") == 0;
}

int import_source_page (import_t *self, const import_bucket_t *bucket, listing_t *page,
                        dfs_error_t *err)
{
    const bool versions = bucket && bucket->source.versioning != DFS_VERSIONING_OFF;
    s3_read_t read = {.query = {{"continuation-token", versions ? NULL : page->next}}};
    import_document_t doc;
    listing_t next = {0};

    if (bucket) {
        read.bucket = bucket->name;
        read.query[1] = (s3_pair_t){"encoding-type", "url"};
        read.query[2] = (s3_pair_t){"list-type", "2"};
        read.query[3] = (s3_pair_t){"max-keys", bucket->prefix ? "1" : NULL};
        read.query[4] = (s3_pair_t){"prefix", bucket->prefix};
    }
    if (versions) {
        read.query[2] = (s3_pair_t){"key-marker", page->next};
        read.query[3] = (s3_pair_t){"prefix", bucket->prefix};
        read.query[4] = (s3_pair_t){"version-id-marker", page->next_id};
        read.query[5] = (s3_pair_t){"versions", ""};
    }
    int rc = read_document (self, &read, PAGE_BYTES_MAX, &doc, err);
    const char *text = doc.text ? doc.text : "";
    if (rc == 0)
        rc = bucket ? listing_parse (text, doc.len, versions, &next, err)
                    : listing_parse_buckets (text, doc.len, &next, err);
    if (rc == 0 && next.truncated && same_marker (next.next, page->next) &&
        same_marker (next.next_id, page->next_id))
        rc = fail (err, DFS_EPROTO, "the source repeats a page of its listing");
    free (doc.text);
    self->interrupted |= rc == DFS_EUNAVAIL;
    listing_clear (page);
    *page = next;
    return rc;
}

const char *import_source_id (const import_bucket_t *bucket, const char *id)
{
    return bucket->source.versioning == DFS_VERSIONING_OFF ? NULL : id;
}

/* Garage reports these missing settings without a document. A proxy could send the same
 * reply, but their absence neither deletes nor publishes an object. */
static bool may_be_empty (const char *name)
{
    return strcmp (name, "lifecycle") == 0 || strcmp (name, "cors") == 0 ||
           strcmp (name, "website") == 0;
}

int import_source_setting (import_bucket_t *bucket, const char *key, const char *id,
                           const char *name, import_document_t *out, dfs_error_t *err)
{
    const s3_read_t read = {
        .bucket = bucket->name,
        .key = key,
        .empty_is_unset = may_be_empty (name),
        .query = {{name, ""}, {"versionId", import_source_id (bucket, id)}}};
    int rc = read_document (bucket->import, &read, SETTING_MAX, out, err);

    return rc == DFS_ENOATTR ? 0 : rc;
}

void import_source_check_acl (import_bucket_t *bucket, const char *key, const char *id)
{
    import_document_t acl;
    dfs_error_t err = {0};
    int rc = import_source_setting (bucket, key, id, "acl", &acl, &err);

    if (acl.text) {
        int grants = reply_count (acl.text, acl.len,
                                  "AccessControlPolicy/AccessControlList/Grant");

        if (grants < 0)
            rc = fail (&err, DFS_EPROTO, "the source sent malformed XML");
        else if (grants > 1)
            rc =
                fail (&err, DFS_EINVAL,
                      "it has grants for others than the owner; use a bucket policy or "
                      "'dfs-client share'");
        if (!key) { /* MinIO has no ACLs, and replies with one that has no owner */
            bucket->has_acls =
                reply_count (acl.text, acl.len, "AccessControlPolicy/Owner/ID") > 0;
            bucket->is_minio = !bucket->has_acls;
        }
    }
    if (rc < 0)
        import_report_failure (bucket, key, id, "the ACL", &err);
    free (acl.text);
}
