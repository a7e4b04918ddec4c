/* SPDX-License-Identifier: MPL-2.0 */
/* Every series is written even if it is zero, so that alerts and graphs can rely on
 * it. */
#include "client/gateway/metrics/storage_metrics.h"

#include "client/tool/output_storage.h"
#include "common/metrics/metrics.h"

static void write_usage (const dfs_status_t *status, FILE *file)
{
    enum { PIECES, DATA, STORED, SAVED, METRICS };
    static const metric_t *const families[METRICS] = {
        [PIECES] = &metric_dfs_storage_objects,
        [DATA] = &metric_dfs_storage_data_bytes,
        [STORED] = &metric_dfs_storage_stored_bytes,
        [SAVED] = &metric_dfs_storage_saved_bytes,
    };

    for (int f = 0; f < METRICS; f++) {
        metrics_family (file, families[f]);
        for (int tier = 0; tier < OUT_TIERS; tier++)
            for (int form = 0; form < OUT_FORMS; form++) {
                out_usage_t usage = out_usage (status, tier, form);
                const double values[METRICS] = {[PIECES] = (double)usage.copies,
                                                [DATA] = (double)usage.data,
                                                [STORED] = (double)usage.stored,
                                                [SAVED] = (double)out_saved (&usage)};

                metrics_value (file, families[f], values[f], out_tier_names[tier],
                               out_form_names[form], NULL);
            }
    }
}

static void write_conversions (const dfs_storage_t *s, FILE *file)
{
    const struct {
        const metric_t *metric;
        uint64_t coded, bucket;
    } rows[] = {
        {&metric_dfs_conversion_queued_chunks, s->coding.queued, s->bucket.queued},
        {&metric_dfs_conversion_active_chunks, s->coding.running, s->bucket.running},
        {&metric_dfs_converted_chunks_total, s->coding.done, s->bucket.done},
        {&metric_dfs_converted_bytes_total, s->coding.bytes, s->bucket.bytes},
    };
    const metric_t *blocked = &metric_dfs_conversion_blocked_chunks;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        metrics_family (file, rows[i].metric);
        metrics_value (file, rows[i].metric, (double)rows[i].coded, "coded", NULL);
        metrics_value (file, rows[i].metric, (double)rows[i].bucket, "bucket", NULL);
    }
    metrics_family (file, blocked);
    metrics_value (file, blocked, (double)s->coding_no_domains, "coded", "no_domains",
                   NULL);
    metrics_value (file, blocked, (double)s->coding_no_space, "coded", "no_space",
                   NULL);
    metrics_value (file, blocked, (double)s->bucket_blocked, "bucket", "no_bucket",
                   NULL);
}

void storage_metrics_write (const dfs_status_t *status, FILE *file)
{
    const dfs_storage_t *storage = dfs_status_storage (status);
    const metric_t *moved = &metric_dfs_tier_moved_bytes;

    write_usage (status, file);
    write_conversions (storage, file);
    metrics_single (file, &metric_dfs_stripes_degraded,
                    (double)storage->stripes_degraded);
    metrics_family (file, moved);
    metrics_value (file, moved, (double)storage->bytes_moved_up, "ssd", NULL);
    metrics_value (file, moved, (double)storage->bytes_moved_down, "hdd", NULL);
}
