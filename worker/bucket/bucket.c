/* SPDX-License-Identifier: MPL-2.0 */
/* Opens and closes a bucket store, and answers the queries of store.h from its index.
 * The rules for threads are those of store.h. A store opens only with a complete index,
 * because the brokers would take a chunk that the index lacks for lost. */
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/mark.h"
#include "msgs/node.h"
#include "worker/bucket/bucket_private.h"

/* The capacity of a bucket, unless one is configured. */
#define UNLIMITED (1ULL << 60)

enum { UPLOAD_THREADS = 8, DOWNLOAD_THREADS = 16 };

/* --- queries --- */

static int bucket_find (store_t *store, const copykey_t *key, store_info_t *info,
                        dfs_error_t *err)
{
    row_t row;
    int rc = ledger_find (bucket_of (store)->ledger, key, &row, err);

    if (rc == 1)
        bucket_fill_info (&row, info);
    return rc;
}

static int check_disk (uint32_t disk, dfs_error_t *err)
{
    return disk == 0 ? DFS_OK : fail (err, DFS_ENOENT, "disk %u does not exist", disk);
}

static int bucket_changes (store_t *store, uint32_t disk, uint64_t first,
                           store_change_t *out, size_t max, dfs_error_t *err)
{
    int rc = check_disk (disk, err);

    return rc < 0 ? rc
                  : ledger_changes (bucket_of (store)->ledger, first, out, max, err);
}

static int bucket_inventory (store_t *store, uint32_t disk, const copykey_t *after,
                             store_info_t *out, size_t max, uint64_t *seq,
                             dfs_error_t *err)
{
    bucket_t *self = bucket_of (store);
    int rc = check_disk (disk, err);
    size_t n = 0;
    row_t row;

    /* Each difference from this state is a change with a higher number. */
    if (!after && seq)
        *seq = ledger_summary (self->ledger).next_seq - 1;
    while (rc >= 0 && n < max &&
           (rc = bucket_next_live (self, after, &row, err)) == 1) {
        bucket_fill_info (&row, &out[n++]);
        after = &row.object.key;
    }
    return rc < 0 ? rc : (int)n;
}

/* The condition is never CONDITION_FAILING, which would make the leader move all chunks
 * away from the bucket. */
static size_t bucket_disks (store_t *store, store_disk_t *out, size_t max)
{
    bucket_t *self = bucket_of (store);
    ledger_summary_t summary = ledger_summary (self->ledger);
    uint64_t capacity = self->config.capacity ? self->config.capacity[0] : 0;

    if (max == 0)
        return 0;
    *out = (store_disk_t){.incarnation = summary.incarnation,
                          .first_seq = summary.first_seq,
                          .last_seq = summary.next_seq - 1,
                          .digest = summary.digest,
                          .capacity = capacity ? capacity : UNLIMITED,
                          .used = summary.bytes,
                          .disk_class = DISK_BUCKET,
                          .usable = true};
    snprintf (out->dir, sizeof out->dir, "%s", self->config.dirs[0]);
    memcpy (out->id, summary.disk_id, sizeof out->id);
    memcpy (out->usage, summary.usage, sizeof out->usage);
    for (int form = 0; form < FORMS; form++)
        out->chunks += summary.usage[form].copies;
    if (out->used >= out->capacity)
        out->condition = CONDITION_FULL;
    out->scrubbed_at = summary.listed_day * (86400 * SEC);
    if (summary.listed_day == LEDGER_OUTDATED) {
        out->fault = STORE_FAULT_BUCKET;
        strcpy (out->trouble, "bucket: the index is outdated, so chunks appear lost "
                              "until the listing ends");
    }
    bucket_describe_trouble (self, out);
    /* The rebuild needs a listing, so it waits until the bucket can be read. */
    if (ledger_damaged (self->ledger) && bucket_usable (self, ACCESS_READ, NULL) == 0) {
        out->condition = CONDITION_READ_ONLY;
        out->fault = STORE_FAULT_INDEX;
        strcpy (out->trouble, "the index is damaged, or was deleted");
    }
    return 1;
}

static void bucket_outdated (store_t *store)
{
    bucket_of (store)->outdated = true;
}

static void bucket_tune (store_t *store, uint64_t scrub_rate, uint64_t cache_size)
{
    bucket_t *self = bucket_of (store);

    (void)cache_size;
    pthread_mutex_lock (&self->lock);
    self->scrub_rate = scrub_rate;
    pthread_mutex_unlock (&self->lock);
}

static void bucket_scrub_pass (store_t *store)
{
    bucket_t *self = bucket_of (store);

    pthread_mutex_lock (&self->lock);
    self->passes_requested++;
    self->scrub.passes = 1;
    pthread_mutex_unlock (&self->lock);
}

static void bucket_scrub_state (store_t *store, store_scrub_t *out)
{
    bucket_t *self = bucket_of (store);

    pthread_mutex_lock (&self->lock);
    *out = self->scrub;
    pthread_mutex_unlock (&self->lock);
}

static const store_backend_t bucket_backend = {
    .close = bucket_close,
    .begin = bucket_begin,
    .write = bucket_write,
    .seal = bucket_seal,
    .abort = bucket_abort,
    .put = bucket_put,
    .find = bucket_find,
    .open_chunk = bucket_open_chunk,
    .close_chunk = bucket_close_chunk,
    .chunk_info = bucket_chunk_info,
    .mark_read = bucket_mark_read,
    .prefetch = bucket_prefetch,
    .read_ahead = bucket_read_ahead,
    .outdated = bucket_outdated,
    .read = bucket_read,
    .tune = bucket_tune,
    .verify = bucket_verify,
    .drop = bucket_drop,
    .restore = bucket_restore,
    .reclaim = bucket_reclaim,
    .scrub = bucket_scrub,
    .scrub_pass = bucket_scrub_pass,
    .scrub_state = bucket_scrub_state,
    .changes = bucket_changes,
    .inventory = bucket_inventory,
    .disks = bucket_disks,
};

/* --- opening and closing --- */

int bucket_check (const cluster_bucket_t *bucket, dfs_error_t *err)
{
    return s3_client_check (bucket, err);
}

/* Checks and locks the data directory. */
static int claim_directory (bucket_t *self, mark_t *mark, dfs_error_t *err)
{
    const store_config_t *config = &self->config;
    const char *dir = config->dirs[0];
    char path[PATH_MAX];
    glob_t volumes;
    int rc = mark_expect (dir, config->cluster_id, "worker", config->node, mark, err);

    if (rc < 0)
        return rc;
    snprintf (path, sizeof path, "%s/volumes/*.vol", dir);
    bool has_volumes = glob (path, GLOB_NOSORT, NULL, &volumes) == 0;
    globfree (&volumes);
    if (has_volumes)
        return fail (err, DFS_ECONFIG,
                     "%s has the volumes of a worker without a bucket: remove the key "
                     "'bucket', and add a new worker for the bucket",
                     dir);
    snprintf (path, sizeof path, "%s/dfs-lock", dir);
    self->lock_fd = io_lock (path, err);
    return self->lock_fd < 0 ? self->lock_fd : DFS_OK;
}

/* Fills the index from a listing. An interrupted rebuild continues at the next start.
 */
static int rebuild_index (bucket_t *self, dfs_error_t *err)
{
    int rc = bucket_list (self, err);
    bool labeled = ledger_summary (self->ledger).bytes > 0;

    /* A worker that cannot repair the label can still read the chunks. */
    if (rc == DFS_OK && labeled && bucket_read_label (self, err) < 0)
        labeled = bucket_write_label (self, err) == DFS_OK;
    if (rc < 0)
        return rc;
    ledger_summary_t *summary = ledger_begin (self->ledger);
    uint64_t bytes = summary->bytes;
    summary->complete = true;
    summary->labeled = labeled;
    summary->listed_day = bucket_today (self);
    if ((rc = ledger_commit (self->ledger, err)) == DFS_OK)
        log_info ("bucket_indexed", "url=%s bytes=%" PRIu64, self->config.bucket->url,
                  bytes);
    return rc;
}

static int load_index (bucket_t *self, const mark_t *mark, bool rebuild,
                       dfs_error_t *err)
{
    int rc = DFS_OK;

    if (rebuild) { /* the old index stays if the bucket is unreachable */
        s3_page_t *page = memory_zalloc (sizeof *page);

        rc = bucket_list_page (self, page, 1, err);
        free (page);
    }
    if (rc == DFS_OK &&
        !(self->ledger = ledger_open (&self->config, mark->disk_id, rebuild, err)))
        return err->code;
    if (rc == DFS_OK)
        rc = bucket_record_url (self, err);
    if (rc == DFS_OK && !ledger_summary (self->ledger).complete)
        rc = rebuild_index (self, err);
    return rc < 0 ? wrap (err, "cannot build the index from the bucket %s",
                          self->config.bucket->url)
                  : rc;
}

bucket_t *bucket_load (const store_config_t *config, bool rebuild, dfs_error_t *err)
{
    bucket_t *self = memory_zalloc (sizeof *self);
    char id[2 * sizeof config->cluster_id + 1], folder[sizeof id + 64];
    dfs_error_t why = {0};
    mark_t mark;

    self->backend = &bucket_backend;
    self->config = *config;
    self->scrub_rate = config->scrub_rate;
    self->lock_fd = -1;
    pthread_mutex_init (&self->lock, NULL);
    pthread_mutex_init (&self->tending, NULL);
    pthread_rwlock_init (&self->owning, NULL);
    thread_cond_init (&self->wake);
    digest_hex (config->cluster_id, sizeof config->cluster_id, id);
    snprintf (folder, sizeof folder, "%s/%s", id, config->node);
    snprintf (self->label, sizeof self->label, "dfs bucket 1\n%s\n", folder);
    self->s3 = s3_client_new (config->bucket, folder);
    if (bucket_check (config->bucket, &why) == DFS_OK &&
        claim_directory (self, &mark, &why) == DFS_OK &&
        bucket_load_claim (self, mark.disk_id, &why) == DFS_OK &&
        load_index (self, &mark, rebuild, &why) == DFS_OK)
        return self;
    fail (err, why.code, "%s", why.text);
    bucket_close (&(store_t *){(void *)self});
    return NULL;
}

static thread_pool_t *start_pool (bucket_t *self, thread_task_f *run, unsigned threads,
                                  dfs_error_t *err)
{
    thread_pool_config_t config = {
        .run = run, .arg = self, .min_threads = 1, .max_threads = threads};

    return thread_pool_new (&config, err);
}

store_t *bucket_open (const store_config_t *config, dfs_error_t *err)
{
    bucket_t *self = bucket_load (config, false, err);
    store_t *store = (void *)self;

    if (!self)
        return NULL;
    if (!(self->uploader =
              start_pool (self, bucket_upload_task, UPLOAD_THREADS, err)) ||
        !(self->downloader =
              start_pool (self, bucket_download_task, DOWNLOAD_THREADS, err)) ||
        !(self->historian = start_pool (self, bucket_history_task, 1, err))) {
        bucket_close (&store);
        return NULL;
    }
    if (thread_start (&self->monitor, 0, bucket_monitor_main, self) != 0 ||
        thread_start (&self->keeper, 0, bucket_keeper_main, self) != 0)
        abort ();
    self->running = true;
    return store;
}

void bucket_close (store_t **store_p)
{
    bucket_t *self = bucket_of (*store_p);

    pthread_mutex_lock (&self->lock);
    self->closing = true;
    pthread_cond_broadcast (&self->wake);
    pthread_mutex_unlock (&self->lock);
    s3_client_cancel (self->s3);
    if (self->running) {
        pthread_join (self->monitor, NULL);
        pthread_join (self->keeper, NULL);
    }
    thread_pool_destroy (&self->uploader);
    thread_pool_destroy (&self->downloader);
    thread_pool_destroy (&self->historian);
    ledger_close (&self->ledger);
    s3_client_destroy (&self->s3);
    if (self->lock_fd >= 0)
        io_close (self->lock_fd);
    pthread_rwlock_destroy (&self->owning);
    pthread_cond_destroy (&self->wake);
    pthread_mutex_destroy (&self->tending);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *store_p = NULL;
}
