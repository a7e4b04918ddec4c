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

static const char *const access_names[] = {"read", "own", "write", "scrub", "delete"};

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

void *bucket_monitor_main (void *arg)
{
    bucket_t *self = arg;
    uint64_t due = 0;
    uint32_t incarnation = 0;
    dfs_error_t err;

    do {
        pthread_mutex_lock (&self->lock);
        bool reads_fail = self->suspect || *self->trouble[ACCESS_READ];
        bool writes_fail = *self->trouble[ACCESS_WRITE];
        self->suspect = false;
        pthread_mutex_unlock (&self->lock);
        if (!reads_fail && !writes_fail && clock_mono () < due &&
            incarnation == bucket_incarnation (self))
            continue;
        incarnation = bucket_incarnation (self);
        int rc = probe_reading (self, &err);
        if (rc == DFS_OK)
            set_down (self, false);
        bucket_note (self, ACCESS_READ, rc, &err);
        if (rc < 0)
            set_down (self, true);
        else
            probe_writing (self, writes_fail);
        due = clock_mono () + PROBE_INTERVAL;
    } while (bucket_pause (self, SEC));
    return NULL;
}
