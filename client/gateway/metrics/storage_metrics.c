/* SPDX-License-Identifier: MPL-2.0 */
/* Every series is written even if it is zero, so that alerts and graphs can rely on
 * it. */
#include "client/gateway/metrics/storage_metrics.h"

#include "client/tool/output_storage.h"
#include "common/metrics/metrics.h"

static void write_usage (const dfs_status_t *status, FILE *file)
{
    enum { PIECES, DATA, STORED, SAVED, METRICS };
    static const char *const families[METRICS][2] = {
        {"dfs_storage_objects", "Number of live replicas and shards."},
        {"dfs_storage_data_bytes",
         "Size of the live replicas and shards, without compression and parity."},
        {"dfs_storage_stored_bytes", "Stored size of the live replicas and shards."},
        {"dfs_storage_saved_bytes",
         "Space saved, compared with uncompressed replicas of the same data."},
    };

    for (int f = 0; f < METRICS; f++) {
        metrics_family (file, families[f][0], "gauge", families[f][1]);
        for (int tier = 0; tier < OUT_TIERS; tier++)
            for (int form = 0; form < OUT_FORMS; form++) {
                out_usage_t usage = out_usage (status, tier, form);
                const double values[METRICS] = {[PIECES] = (double)usage.copies,
                                                [DATA] = (double)usage.data,
                                                [STORED] = (double)usage.stored,
                                                [SAVED] = (double)out_saved (&usage)};

                metrics_value (file, families[f][0], values[f], "tier",
                               out_tier_names[tier], "form", out_form_names[form],
                               NULL);
            }
    }
}

static void write_conversions (const dfs_storage_t *s, FILE *file)
{
    const struct {
        const char *name, *type, *help;
        uint64_t coded, bucket;
    } rows[] = {
        {"dfs_conversion_queued_chunks", "gauge",
         "Number of chunks that are old enough to be converted.", s->coding.queued,
         s->bucket.queued},
        {"dfs_conversion_active_chunks", "gauge",
         "Number of chunks that are being converted.", s->coding.running,
         s->bucket.running},
        {"dfs_converted_chunks_total", "counter",
         "Chunks converted under the current leader.", s->coding.done, s->bucket.done},
        {"dfs_converted_bytes_total", "counter",
         "Uncompressed size of the chunks converted under the current leader.",
         s->coding.bytes, s->bucket.bytes},
    };
    const char *blocked = "dfs_conversion_blocked_chunks";

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        metrics_family (file, rows[i].name, rows[i].type, rows[i].help);
        metrics_value (file, rows[i].name, (double)rows[i].coded, "to", "coded", NULL);
        metrics_value (file, rows[i].name, (double)rows[i].bucket, "to", "bucket",
                       NULL);
    }
    metrics_family (file, blocked, "gauge",
                    "Number of chunks that stay replicated although their policy asks "
                    "for a conversion.");
    metrics_value (file, blocked, (double)s->coding_no_domains, "to", "coded", "reason",
                   "no_domains", NULL);
    metrics_value (file, blocked, (double)s->coding_no_space, "to", "coded", "reason",
                   "no_space", NULL);
    metrics_value (file, blocked, (double)s->bucket_blocked, "to", "bucket", "reason",
                   "no_bucket", NULL);
}

void storage_metrics_write (const dfs_status_t *status, FILE *file)
{
    const dfs_storage_t *storage = dfs_status_storage (status);
    const char *moved = "dfs_tier_moved_bytes";

    write_usage (status, file);
    write_conversions (storage, file);
    metrics_single (file, "dfs_stripes_degraded", "gauge",
                    "Number of erasure-coded chunks that lack a shard.",
                    (double)storage->stripes_degraded);
    /* The sum falls when one worker restarts, so it is not a counter. */
    metrics_family (file, moved, "gauge",
                    "Bytes that the live workers have moved to a tier since they "
                    "started.");
    metrics_value (file, moved, (double)storage->bytes_moved_up, "to", "ssd", NULL);
    metrics_value (file, moved, (double)storage->bytes_moved_down, "to", "hdd", NULL);
}
