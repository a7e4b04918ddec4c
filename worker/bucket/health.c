/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks whether the bucket works, and runs the monitor thread.
 *
 * The label is a small object with known content. An object counts as missing or
 * damaged only while the label is correct, so a wrong URL, an emptied bucket or a
 * server that garbles everything marks no chunk. The monitor probes the label every
 * second after a failure, and every minute otherwise. Once a probe has failed, other
 * requests fail at once instead of waiting for their own timeouts.
 *
 * A bucket can serve the label and still refuse chunks. The monitor therefore also
 * probes the objects in turn, and reads those again whose last read has failed. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/node.h"
#include "worker/bucket/bucket_private.h"

#define PROBE_INTERVAL (60 * SEC)
#define PROBE_TIMEOUT  (10 * SEC) /* then a probe without a reply is reported */
#define REFUSED_RETRY                                                                  \
    (10 * SEC) /* the longest delay before another probe of an object */
#define BROKEN_RETRY (600 * SEC) /* the same for a download, which costs much more */
#define LISTING_MAX  (4 * MIB)   /* of the XML of one page */

static const char *const access_names[] = {"read",  "read",  "own",
                                           "write", "scrub", "delete"};

int bucket_note (bucket_t *self, enum bucket_access access, int rc, dfs_error_t *err)
{
    const char *url = self->config.bucket->url;
    char *trouble = self->trouble[access], text[600];

    pthread_mutex_lock (&self->lock);
    if (rc == DFS_ECANCELED) {
        self->suspect = true;
        pthread_mutex_unlock (&self->lock);
        return rc;
    }
    bool had_trouble = *trouble;
    if (rc < 0)
        snprintf (trouble, sizeof self->trouble[access], "bucket: %.240s", err->text);
    else if (access != ACCESS_OBJECT || self->n_unreadable == 0)
        *trouble = 0;
    const bool recovered = had_trouble && !*trouble;
    pthread_mutex_unlock (&self->lock);
    if (rc < 0 && !had_trouble)
        log_error ("bucket_failed", "url=%s access=%s text=%s", url,
                   access_names[access], log_quote (text, sizeof text, err->text));
    else if (recovered)
        log_info ("bucket_recovered", "url=%s access=%s", url, access_names[access]);
    return rc < 0 ? wrap (err, "bucket %s", url) : rc;
}

int bucket_note_object (bucket_t *self, const object_t *object, int rc,
                        dfs_error_t *err)
{
    size_t i = 0;

    pthread_mutex_lock (&self->lock);
    while (i < self->n_unreadable &&
           (self->unreadable[i].id != object->id ||
            copykey_cmp (&self->unreadable[i].key, &object->key) != 0))
        i++;
    if (rc == DFS_OK && i < self->n_unreadable)
        self->unreadable[i] = self->unreadable[--self->n_unreadable];
    else if (rc == DFS_EUNAVAIL && i == self->n_unreadable && i < BUCKET_UNREADABLE_MAX)
        self->unreadable[self->n_unreadable++] = *object;
    self->suspect |= rc < 0;
    pthread_mutex_unlock (&self->lock);
    return bucket_note (self, ACCESS_OBJECT, rc, err);
}

void bucket_describe_trouble (bucket_t *self, store_disk_t *out)
{
    const enum store_fault unreadable =
        out->chunks > 0 ? STORE_FAULT_BUCKET_READ : STORE_FAULT_BUCKET;
    int access = 0;

    pthread_mutex_lock (&self->lock);
    while (access < ACCESSES && !*self->trouble[access])
        access++;
    if (access <= ACCESS_WRITE)
        out->condition = CONDITION_READ_ONLY;
    if (access > ACCESS_OBJECT && self->probing_since &&
        clock_mono () - self->probing_since > PROBE_TIMEOUT) {
        strcpy (out->trouble, "bucket: the server does not respond");
        out->fault = unreadable;
    } else if (access < ACCESSES) {
        memcpy (out->trouble, self->trouble[access], sizeof out->trouble);
        out->fault = access <= ACCESS_OBJECT ? unreadable
                     : access == ACCESS_OWN  ? STORE_FAULT_BUCKET_OWNER
                                             : STORE_FAULT_BUCKET;
    }
    pthread_mutex_unlock (&self->lock);
}

int bucket_usable (bucket_t *self, enum bucket_access access, dfs_error_t *err)
{
    int rc = DFS_OK;

    pthread_mutex_lock (&self->lock);
    if (self->down)
        rc = fail (err, DFS_EUNAVAIL, "%s", self->trouble[ACCESS_READ]);
    else if (access != ACCESS_READ && *self->trouble[ACCESS_OWN])
        rc = fail (err, DFS_EUNAVAIL, "%s", self->trouble[ACCESS_OWN]);
    else if (access == ACCESS_WRITE && *self->trouble[access])
        rc = fail (err, DFS_EUNAVAIL, "%s", self->trouble[access]);
    pthread_mutex_unlock (&self->lock);
    return rc;
}

bool bucket_pause (bucket_t *self, uint64_t ns)
{
    uint64_t now = clock_mono (), until = now + ns;

    pthread_mutex_lock (&self->lock);
    for (; !self->closing && now < until; now = clock_mono ())
        thread_cond_wait (&self->wake, &self->lock, until - now);
    bool goes_on = !self->closing;
    pthread_mutex_unlock (&self->lock);
    return goes_on;
}

/* --- small replies --- */

typedef struct reply {
    char *data;
    size_t len, cap;
} reply_t;

static void reply_start (void *arg)
{
    ((reply_t *)arg)->len = 0;
}

static int reply_write (void *arg, const uint8_t *data, size_t len, dfs_error_t *err)
{
    reply_t *reply = arg;

    if (len > reply->cap - reply->len)
        return fail (err, DFS_EUNAVAIL, "the server sent a reply that is too long");
    memcpy (reply->data + reply->len, data, len);
    reply->len += len;
    return DFS_OK;
}

int bucket_list_page (bucket_t *self, s3_page_t *page, unsigned max, dfs_error_t *err)
{
    reply_t reply = {.data = memory_zalloc (LISTING_MAX), .cap = LISTING_MAX};
    s3_sink_t sink = {.start = reply_start, .write = reply_write, .arg = &reply};
    const s3_cursor_t from = page->next;
    const char *prefix;
    int rc = s3_client_list (self->s3, &from, max, &sink, &prefix, err);

    if (rc == DFS_OK)
        rc = s3_xml_page (reply.data, reply.len, prefix, page, err);
    if (rc == DFS_OK && *page->next.token &&
        (*page->next.after ? strcmp (page->next.after, from.after) <= 0
                           : strcmp (page->next.token, from.token) == 0))
        rc = fail (err, DFS_EUNAVAIL, "the server repeats a page of the listing");
    free (reply.data);
    return rc;
}

int bucket_get_text (bucket_t *self, const char *name, char *text, size_t size,
                     char *version, dfs_error_t *err)
{
    reply_t reply = {.data = text, .cap = size - 1};
    s3_sink_t sink = {
        .start = reply_start, .write = reply_write, .arg = &reply, .version = version};
    int rc = s3_client_get (self->s3, name, 0, 0, &sink, err);

    text[reply.len] = 0;
    if (strlen (text) != reply.len)
        *text = 0; /* the object is not a text */
    return rc;
}

int bucket_put_text (bucket_t *self, const char *name, const char *text,
                     dfs_error_t *err)
{
    size_t len = strlen (text);
    uint8_t sum[DIGEST_LEN];
    int fd = bucket_spool_open (self, err);

    if (fd < 0)
        return fd;
    digest_sha256 (text, len, sum);
    int rc = io_pwrite (fd, text, len, 0, err);
    if (rc == DFS_OK)
        rc = s3_client_put (self->s3, name, fd, len, sum, err);
    close (fd);
    return rc < 0 && rc != DFS_ECANCELED ? (err->code = DFS_EUNAVAIL) : rc;
}

int bucket_read_label (bucket_t *self, dfs_error_t *err)
{
    char text[sizeof self->label];
    int rc = bucket_get_text (self, BUCKET_LABEL, text, sizeof text, NULL, err);

    if (rc == DFS_ENOENT)
        return fail (err, DFS_EUNAVAIL,
                     "the object " BUCKET_LABEL " is missing: check the URL, or run "
                     "'dfs-worker --rebuild-index'");
    if (rc == DFS_OK && strcmp (text, self->label) != 0)
        return fail (err, DFS_EUNAVAIL,
                     "the server returns wrong bytes for the object " BUCKET_LABEL);
    return rc;
}

int bucket_write_label (bucket_t *self, dfs_error_t *err)
{
    int rc = bucket_check_owner (self, true, err);

    if (rc == DFS_OK)
        rc = bucket_put_text (self, BUCKET_LABEL, self->label, err);
    if (rc == DFS_OK)
        rc = bucket_read_label (self, err);
    if (rc < 0)
        return rc;
    ledger_begin (self->ledger)->labeled = true;
    return ledger_commit (self->ledger, err);
}

/* --- the monitor --- */

static int probe_reading (bucket_t *self, dfs_error_t *err)
{
    if (ledger_summary (self->ledger).labeled)
        return bucket_read_label (self, err);
    s3_page_t *page = memory_zalloc (sizeof *page);
    int rc = bucket_list_page (self, page, 1, err);
    free (page);
    return rc;
}

static void probe_writing (bucket_t *self, bool writes_fail)
{
    dfs_error_t err;
    int rc = writes_fail ? bucket_write_label (self, &err)
                         : bucket_check_owner (self, false, &err);

    /* A worker that is not the owner has its own error, and needs no fast probes. */
    if (writes_fail || rc < 0)
        bucket_note (self, ACCESS_WRITE, rc == DFS_EROFS ? DFS_OK : rc, &err);
}

static void set_down (bucket_t *self, bool down)
{
    pthread_mutex_lock (&self->lock);
    self->down = down;
    pthread_mutex_unlock (&self->lock);
}

static void set_probing (bucket_t *self, bool probing)
{
    pthread_mutex_lock (&self->lock);
    self->probing_since = probing ? clock_mono () : 0;
    pthread_mutex_unlock (&self->lock);
}

/* The times are of the monotonic clock. */
typedef struct monitor {
    uint64_t label_at, object_at, retry_at, retry_delay;
    uint32_t incarnation;
    copykey_t probed; /* the last chunk that was probed */
} monitor_t;

static void probe_label (bucket_t *self, monitor_t *monitor)
{
    dfs_error_t err;

    pthread_mutex_lock (&self->lock);
    bool reads_fail = self->suspect || *self->trouble[ACCESS_READ];
    bool writes_fail = *self->trouble[ACCESS_WRITE];
    self->suspect = false;
    pthread_mutex_unlock (&self->lock);
    if (!reads_fail && !writes_fail && clock_mono () < monitor->label_at &&
        monitor->incarnation == bucket_incarnation (self))
        return;
    monitor->incarnation = bucket_incarnation (self);
    int rc = probe_reading (self, &err);
    if (rc == DFS_OK)
        set_down (self, false);
    bucket_note (self, ACCESS_READ, rc, &err);
    if (rc < 0)
        set_down (self, true);
    else
        probe_writing (self, writes_fail);
    monitor->label_at = clock_mono () + PROBE_INTERVAL;
}

static void probe_next_object (bucket_t *self, monitor_t *monitor)
{
    row_t row;

    if (!self->config.probe_every || clock_mono () < monitor->object_at)
        return;
    monitor->object_at = clock_mono () + self->config.probe_every;
    if (bucket_next_live (self, &monitor->probed, &row, NULL) == 1 ||
        bucket_next_live (self, NULL, &row, NULL) == 1) {
        monitor->probed = row.object.key;
        bucket_probe_object (self, &row.object);
    } else if (ledger_summary (self->ledger).labeled)
        monitor->label_at = 0;
}

/* Reads the objects that have failed, until one fails again. Only the first one is read
 * completely. Returns the longest suitable delay before the next attempt, or 0. */
static uint64_t retry_objects (bucket_t *self)
{
    for (bool downloaded = false;;) {
        dfs_error_t err;
        row_t row;

        pthread_mutex_lock (&self->lock);
        const object_t object = self->unreadable[0];
        const bool done = self->n_unreadable == 0 || self->down;
        pthread_mutex_unlock (&self->lock);
        if (done)
            return 0;
        const int found = ledger_find (self->ledger, &object.key, &row, NULL);
        const bool live = found == 1 && row.object.id == object.id;
        if (found < 0 || (live && bucket_probe_object (self, &object) < 0))
            return REFUSED_RETRY;
        if (live && !downloaded && bucket_verify_object (self, &object, &err) < 0)
            return BROKEN_RETRY;
        downloaded |= live;
        bucket_note_object (self, &object, DFS_OK, &err);
    }
}

void *bucket_monitor_main (void *arg)
{
    bucket_t *self = arg;
    monitor_t monitor = {0};

    rng_secret (monitor.probed.digest, sizeof monitor.probed.digest);
    do {
        ledger_check (self->ledger, NULL);
        set_probing (self, true);
        probe_label (self, &monitor);
        probe_next_object (self, &monitor);
        set_probing (self, false);
        if (clock_mono () < monitor.retry_at)
            continue;
        const uint64_t longest = retry_objects (self),
                       doubled = 2 * monitor.retry_delay + SEC;
        monitor.retry_delay = doubled < longest ? doubled : longest;
        monitor.retry_at = clock_mono () + monitor.retry_delay;
    } while (bucket_pause (self, SEC));
    return NULL;
}
