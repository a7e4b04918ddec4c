/* SPDX-License-Identifier: MPL-2.0 */
/* The background work of a bucket store, on the keeper thread: it deletes the objects
 * whose grace period is over, compares a listing with the index every week, reads 1 %
 * of the data every month, and reads standby objects again.
 *
 * A listing alone changes no live row. An object that it lacks is read, and only that
 * read can mark the object as damaged. A deletion is recorded before it is sent, so a
 * crash cannot leave a restorable row without its object. */
#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"
#include "worker/bucket/bucket_private.h"

#define DAY           (86400 * SEC)
#define TICK          (200 * MS)
#define RETRY         (5 * SEC)
#define STANDBY_FIRST (10 * SEC) /* the delay doubles up to a week */

enum { LISTING_DAYS = 7, SAMPLE_DAYS = 3000, DELETIONS_MAX = 1000, REFUSALS_MAX = 8 };

/* --- deleting --- */

/* If the request fails, the row moves to the end of the quarantine. */
static int delete_object (bucket_t *self, const row_t *expired, dfs_error_t *err)
{
    char name[S3_NAME_MAX];
    row_t row;

    ledger_begin (self->ledger);
    bool unchanged = ledger_get (self->ledger, &expired->object, &row) &&
                     row.state == expired->state && row.since == expired->since;
    if (unchanged) {
        row.state = ROW_DELETING;
        ledger_put (self->ledger, &row);
    }
    int rc = ledger_commit (self->ledger, err);
    if (rc < 0 || !unchanged)
        return rc;
    if ((rc = s3_client_delete (self->s3, object_name (&row.object, name), err)) < 0) {
        self->refused_at = row.since = clock_wall ();
        ledger_begin (self->ledger);
        ledger_put (self->ledger, &row);
        ledger_commit (self->ledger, NULL);
        return rc;
    }
    log_info ("object_deleted", "object=%s", name);
    ledger_begin (self->ledger);
    ledger_remove (self->ledger, &row);
    return ledger_commit (self->ledger, err);
}

/* Deletes at most MAX objects whose quarantine began before BEFORE. A failure is
 * reported until its object has been deleted. FUTURE also deletes those with a time in
 * the future, which is from a wrong clock. */
static int delete_expired (bucket_t *self, uint64_t before, bool future, size_t max,
                           dfs_error_t *err)
{
    int rc = DFS_OK, refusals = 0;
    dfs_error_t refusal = {0};
    row_t row;

    pthread_mutex_lock (&self->tending);
    uint64_t began = clock_wall ();
    for (size_t i = 0; i < max && refusals < REFUSALS_MAX; i++) {
        if ((rc = ledger_oldest (self->ledger, &row, err)) < 0)
            break;
        if (rc == 0 || row.since > self->refused_at)
            self->refused_at = 0;
        if (rc == 0 ||
            (row.since >= (row.state == ROW_DELETING ? began : before) &&
             !(future && row.since > clock_wall () + DAY)) ||
            (rc = bucket_usable (self, ACCESS_DELETE, err)) < 0 ||
            (rc = bucket_check_owner (self, true, err)) < 0)
            break;
        refusals += delete_object (self, &row, &refusal) < 0;
    }
    if (rc >= 0)
        rc = refusals > 0 ? fail (err, refusal.code, "%s", refusal.text) : DFS_OK;
    if (rc < 0 ? bucket_usable (self, ACCESS_DELETE, NULL) == DFS_OK
               : self->refused_at == 0)
        bucket_note (self, ACCESS_DELETE, rc, err);
    pthread_mutex_unlock (&self->tending);
    return rc;
}

int bucket_reclaim (store_t *store, uint64_t before, dfs_error_t *err)
{
    dfs_error_t why;
    int rc = delete_expired (bucket_of (store), before, false, SIZE_MAX, &why);

    return rc < 0 ? fail (err, rc, "%s", why.text) : rc;
}

/* --- scrub --- */

int bucket_list (bucket_t *self, dfs_error_t *err)
{
    s3_page_t *page = memory_zalloc (sizeof *page);

    ledger_begin (self->ledger)->listing++;
    int rc = ledger_commit (self->ledger, err);
    for (bool more = true; more && rc == DFS_OK; more = *page->next.token) {
        pthread_mutex_lock (&self->tending);
        rc = bucket_list_page (self, page, S3_PAGE, err);
        if (rc == DFS_OK)
            rc = bucket_record_page (self, page, err);
        pthread_mutex_unlock (&self->tending);
    }
    free (page);
    return rc;
}

/* Verifies the object of ROW. Damage is a result here, and not an error. */
static int scrub_object (bucket_t *self, const row_t *row, dfs_error_t *err)
{
    int rc = bucket_verify_object (self, &row->object, err);

    if (rc < 0 && rc != DFS_EDAMAGED)
        return rc;
    pthread_mutex_lock (&self->lock);
    self->scrub.chunks++;
    self->scrub.bytes += row->object.stored_len;
    self->scrub.damaged += rc == DFS_EDAMAGED && row->state == ROW_LIVE;
    pthread_mutex_unlock (&self->lock);
    return DFS_OK;
}

/* Reads the live objects that were not verified SINCE, and those that the last listing
 * lacked if UNLISTED is set. It also reads the standby objects of chunks without a live
 * one. An object that cannot be read does not keep the others from being read. NEXT
 * selects the rows. */
static int scrub_rows (bucket_t *self, __typeof__ (ledger_next) *next, uint64_t since,
                       bool unlisted, dfs_error_t *err)
{
    uint32_t listing = ledger_summary (self->ledger).listing;
    int rc, failure = DFS_OK;
    row_t row, live;

    for (rc = next (self->ledger, NULL, &row, err); rc == 1;
         rc = next (self->ledger, &row.object, &row, err)) {
        bool due =
            row.state == ROW_LIVE
                ? row.verified_at < since ||
                      (since && row.verified_at > clock_wall ()) ||
                      (unlisted && row.listing != listing)
                : row.state == ROW_STANDBY &&
                      ledger_find (self->ledger, &row.object.key, &live, NULL) == 0;
        dfs_error_t why;

        if (!bucket_pause (self, 0))
            return fail (err, DFS_ECANCELED, "the worker is stopping");
        if (due && scrub_object (self, &row, &why) < 0) {
            failure = fail (err, why.code, "%s", why.text);
            if (bucket_usable (self, ACCESS_READ, NULL) < 0)
                break;
        }
    }
    return rc < 0 ? rc : failure;
}

/* Compares a new listing with the index, and adds to the sample that is due. */
static int compare_listing (bucket_t *self, uint64_t since, dfs_error_t *err)
{
    uint16_t today = bucket_today (self);
    int rc = bucket_list (self, err);

    if (rc < 0 || (rc = scrub_rows (self, ledger_next, since, true, err)) < 0)
        return rc;
    ledger_summary_t *summary = ledger_begin (self->ledger);
    int days = today - summary->listed_day;
    /* The limit keeps a wrong clock or a long pause from causing a large download. */
    days = days < 0 ? 0 : days > 30 ? 30 : days;
    summary->sample_bytes += (int64_t)summary->bytes / SAMPLE_DAYS * days;
    summary->listed_day = today;
    uint64_t standby = summary->standby;
    if ((rc = ledger_commit (self->ledger, err)) == DFS_OK)
        log_info ("bucket_compared", "standby=%" PRIu64, standby);
    return rc;
}

/* Brings an outdated index up to date. It reads only the objects that the listing
 * lacks, and those on standby. */
static int update_index (bucket_t *self, dfs_error_t *err)
{
    ledger_begin (self->ledger)->listed_day = LEDGER_OUTDATED;
    int rc = ledger_commit (self->ledger, err);

    if (rc < 0)
        return rc;
    self->outdated = false;
    if ((rc = bucket_list (self, err)) < 0)
        return rc;
    ledger_begin (self->ledger)->listed_day = bucket_today (self);
    if ((rc = ledger_commit (self->ledger, err)) < 0)
        return rc;
    log_info ("bucket_indexed", "url=%s bytes=%" PRIu64, self->config.bucket->url,
              ledger_summary (self->ledger).bytes);
    return scrub_rows (self, ledger_next, 0, true, err);
}

/* Reads the next object of the sample. Keys are digests, so their order is random.
 * Returns the number of bytes read, or an error. */
static int64_t read_sample (bucket_t *self, dfs_error_t *err)
{
    copykey_t after = ledger_summary (self->ledger).sample_key;
    row_t row;
    int found = bucket_next_live (self, &after, &row, err);

    if (found == 0)
        found = bucket_next_live (self, NULL, &row, err);
    if (found < 0)
        return found;
    int rc = found ? scrub_object (self, &row, err) : DFS_OK;
    ledger_summary_t *summary = ledger_begin (self->ledger);
    if (found)
        summary->sample_key = row.object.key;
    if (rc == DFS_OK)
        summary->sample_bytes =
            found ? summary->sample_bytes - row.object.stored_len : 0;
    int committed = ledger_commit (self->ledger, rc < 0 ? NULL : err);
    return rc < 0          ? rc
           : committed < 0 ? committed
           : found         ? (int64_t)row.object.stored_len
                           : 0;
}

int bucket_scrub (store_t *store, uint64_t budget, uint64_t since, dfs_error_t *err)
{
    bucket_t *self = bucket_of (store);
    row_t row;

    for (uint64_t done = 0; done < budget;) {
        int rc = bucket_next_live (self, self->scrub_started ? &self->scrub_key : NULL,
                                   &row, err);
        if (rc <= 0) {
            self->scrub_started = false;
            return rc < 0 ? rc : 1;
        }
        if (row.verified_at < since) {
            if ((rc = scrub_object (self, &row, err)) < 0)
                return rc;
            done += row.object.stored_len;
        }
        self->scrub_key = row.object.key;
        self->scrub_started = true;
    }
    return 0;
}

/* --- the thread --- */

/* The times are of the monotonic clock, unless their comment says otherwise. */
typedef struct schedule {
    uint64_t delete_at, scrub_at, sample_at;
    uint64_t
        standby; /* the number of such rows after the last attempt to revive them */
    uint64_t standby_at, standby_delay;
    uint64_t pass;       /* the last pass that was requested and started */
    uint64_t pass_since; /* wall clock time of its start; 0 after its end */
} schedule_t;

static int run_pass (bucket_t *self, schedule_t *schedule, dfs_error_t *err)
{
    int rc = compare_listing (self, schedule->pass_since, err);

    if (rc < 0)
        return rc;
    schedule->pass_since = 0;
    pthread_mutex_lock (&self->lock);
    self->scrub.rounds++;
    if (self->passes_requested == schedule->pass) {
        self->scrub.passes = 0;
        self->scrub.passed++;
    }
    pthread_mutex_unlock (&self->lock);
    return DFS_OK;
}

/* Completes the list of standby rows if an older program has written some of them. */
static int list_all_standby (bucket_t *self, dfs_error_t *err)
{
    const uint64_t expected = ledger_summary (self->ledger).standby;
    uint64_t listed = 0;
    row_t row, current;
    int rc;

    for (rc = ledger_next_standby (self->ledger, NULL, &row, err); rc == 1;
         rc = ledger_next_standby (self->ledger, &row.object, &row, err))
        listed++;
    if (rc < 0 || listed >= expected || listed >= ledger_summary (self->ledger).standby)
        return rc;
    for (rc = ledger_next (self->ledger, NULL, &row, err);
         rc == 1 && bucket_pause (self, 0);
         rc = ledger_next (self->ledger, &row.object, &row, err)) {
        if (row.state != ROW_STANDBY)
            continue;
        ledger_begin (self->ledger);
        if (ledger_get (self->ledger, &row.object, &current))
            ledger_put (self->ledger, &current);
        if ((rc = ledger_commit (self->ledger, err)) < 0)
            break;
    }
    return rc < 0 ? rc : DFS_OK;
}

static int revive_standby (bucket_t *self, schedule_t *schedule, dfs_error_t *err)
{
    int rc = list_all_standby (self, err);

    if (rc == DFS_OK)
        rc = scrub_rows (self, ledger_next_standby, 0, false, err);
    if (rc == DFS_OK && schedule->standby_delay < LISTING_DAYS * DAY / 2)
        schedule->standby_delay *= 2;
    schedule->standby_at = clock_mono () + schedule->standby_delay;
    return rc;
}

/* Does the most urgent step of scrub that is due. */
static int scrub_step (bucket_t *self, schedule_t *schedule, dfs_error_t *err)
{
    ledger_summary_t summary = ledger_summary (self->ledger);
    int days = bucket_today (self) - summary.listed_day;
    uint64_t now = clock_mono ();

    pthread_mutex_lock (&self->lock);
    uint64_t rate = self->scrub_rate, pass = self->passes_requested;
    pthread_mutex_unlock (&self->lock);
    if (pass != schedule->pass) {
        schedule->pass = pass;
        schedule->pass_since = clock_wall ();
    }
    if (summary.standby > schedule->standby &&
        schedule->standby_delay != STANDBY_FIRST) {
        schedule->standby_delay = STANDBY_FIRST;
        schedule->standby_at = now + STANDBY_FIRST;
    }
    schedule->standby = summary.standby;
    if (self->outdated || summary.listed_day == LEDGER_OUTDATED)
        return update_index (self, err);
    if (schedule->pass_since)
        return run_pass (self, schedule, err);
    if (summary.standby > 0 && now >= schedule->standby_at)
        return revive_standby (self, schedule, err);
    if (rate > 0 && (days >= LISTING_DAYS || days < 0))
        return compare_listing (self, 0, err);
    if (rate == 0 || summary.sample_bytes <= 0 || now < schedule->sample_at)
        return DFS_OK;
    int64_t bytes = read_sample (self, err);
    if (bytes < 0)
        return (int)bytes;
    schedule->sample_at = now + (uint64_t)bytes * SEC / rate;
    return DFS_OK;
}

void *bucket_keeper_main (void *arg)
{
    bucket_t *self = arg;
    uint64_t grace = self->config.grace ? self->config.grace : DAY;
    uint64_t scrub_retry = RETRY;
    schedule_t schedule = {0};
    clock_watch_t clock = {0};
    dfs_error_t err;

    while (bucket_pause (self, TICK)) {
        clock_watch_check (&clock, clock_wall (), clock_boot ());
        if (bucket_usable (self, ACCESS_READ, NULL) < 0) {
            scrub_retry = RETRY;
            schedule.scrub_at = 0;
            continue;
        }
        if (clock_mono () >= schedule.delete_at &&
            delete_expired (self, clock_watch_cutoff (&clock, grace),
                            clock.steady >= grace, DELETIONS_MAX, &err) < 0)
            schedule.delete_at = clock_mono () + RETRY;
        if (clock_mono () < schedule.scrub_at)
            continue;
        int rc = scrub_step (self, &schedule, &err);
        if (bucket_note (self, ACCESS_SCRUB, rc, &err) == DFS_OK) {
            scrub_retry = RETRY;
            continue;
        }
        /* Each new attempt may cost a complete listing. */
        schedule.scrub_at = clock_mono () + scrub_retry;
        if (scrub_retry < DAY / 24)
            scrub_retry *= 2;
    }
    return NULL;
}
