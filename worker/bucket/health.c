/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks whether the bucket works, and runs the monitor thread.
 *
 * The label is a small object with known content. An object counts as missing or
 * damaged only while the label is correct, so a wrong URL, an emptied bucket or a
 * server that garbles everything marks no chunk. The monitor probes the label every
 * second after a failure, and every minute otherwise. Once a probe has failed, other
 * requests fail at once instead of waiting for their own timeouts. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "worker/bucket/bucket_private.h"

#define PROBE_INTERVAL (60 * SEC)
#define LISTING_MAX    (4 * MIB) /* of the XML of one page */

static const char *const access_names[] = {"read", "write", "scrub", "delete"};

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
    else
        *trouble = 0;
    pthread_mutex_unlock (&self->lock);
    if (rc < 0 && !had_trouble)
        log_error ("bucket_failed", "url=%s access=%s text=%s", url,
                   access_names[access], log_quote (text, sizeof text, err->text));
    else if (rc == DFS_OK && had_trouble)
        log_info ("bucket_recovered", "url=%s access=%s", url, access_names[access]);
    return rc < 0 ? wrap (err, "bucket %s", url) : rc;
}

int bucket_usable (bucket_t *self, enum bucket_access access, dfs_error_t *err)
{
    int rc = DFS_OK;

    pthread_mutex_lock (&self->lock);
    if (self->down)
        rc = fail (err, DFS_EUNAVAIL, "%s", self->trouble[ACCESS_READ]);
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
    char token[sizeof page->next];

    strcpy (token, page->next);
    int rc = s3_client_list (self->s3, token, max, &sink, err);
    if (rc == DFS_OK)
        rc =
            s3_xml_page (reply.data, reply.len, s3_client_prefix (self->s3), page, err);
    if (rc == DFS_OK && *token && strcmp (token, page->next) == 0)
        rc = fail (err, DFS_EUNAVAIL, "the server repeats a page of the listing");
    free (reply.data);
    return rc;
}

int bucket_read_label (bucket_t *self, dfs_error_t *err)
{
    char data[sizeof self->label];
    reply_t reply = {.data = data, .cap = sizeof data};
    s3_sink_t sink = {.start = reply_start, .write = reply_write, .arg = &reply};
    int rc = s3_client_get (self->s3, BUCKET_LABEL, 0, 0, &sink, err);

    if (rc == DFS_ENOENT)
        return fail (err, DFS_EUNAVAIL,
                     "the object " BUCKET_LABEL " is missing: check the URL, or run "
                     "'dfs-worker --rebuild-index'");
    if (rc == DFS_OK && (reply.len != strlen (self->label) ||
                         memcmp (data, self->label, reply.len) != 0))
        return fail (err, DFS_EUNAVAIL,
                     "the server returns wrong bytes for the object " BUCKET_LABEL);
    return rc;
}

int bucket_write_label (bucket_t *self, dfs_error_t *err)
{
    size_t len = strlen (self->label);
    uint8_t sum[DIGEST_LEN];
    int fd = bucket_spool_open (self, err);

    if (fd < 0)
        return fd;
    digest_sha256 (self->label, len, sum);
    int rc = io_pwrite (fd, self->label, len, 0, err);
    if (rc == DFS_OK)
        rc = s3_client_put (self->s3, BUCKET_LABEL, fd, len, sum, err);
    close (fd);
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

static void set_down (bucket_t *self, bool down)
{
    pthread_mutex_lock (&self->lock);
    self->down = down;
    pthread_mutex_unlock (&self->lock);
}

void *bucket_monitor_main (void *arg)
{
    bucket_t *self = arg;
    uint64_t due = 0;
    dfs_error_t err;

    do {
        pthread_mutex_lock (&self->lock);
        bool reads_fail = self->suspect || *self->trouble[ACCESS_READ];
        bool writes_fail = *self->trouble[ACCESS_WRITE];
        self->suspect = false;
        pthread_mutex_unlock (&self->lock);
        if (!reads_fail && !writes_fail && clock_mono () < due)
            continue;
        int rc = probe_reading (self, &err);
        if (rc == DFS_OK)
            set_down (self, false);
        bucket_note (self, ACCESS_READ, rc, &err);
        if (rc < 0)
            set_down (self, true);
        else if (writes_fail)
            bucket_note (self, ACCESS_WRITE, bucket_write_label (self, &err), &err);
        due = clock_mono () + PROBE_INTERVAL;
    } while (bucket_pause (self, SEC));
    return NULL;
}
