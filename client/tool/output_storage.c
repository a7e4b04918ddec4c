/* SPDX-License-Identifier: MPL-2.0 */
/* Derives all figures from one status, so that they agree with each other. */
#include "client/tool/output_storage.h"

#include <inttypes.h>
#include <stdio.h>

#include "client/tool/output.h"
#include "client/tool/table.h"
#include "common/units.h"

const char *const out_tier_names[OUT_TIERS] = {"ssd", "hdd", "bucket"};
const char *const out_form_names[OUT_FORMS] = {"plain", "compressed", "coded"};

static const char *const tier_titles[OUT_TIERS] = {"SSD", "HDD", "bucket"};
static const char *const form_titles[OUT_FORMS] = {"plain", "compressed",
                                                   "erasure-coded"};

static uint32_t default_replicas (const dfs_status_t *status)
{
    return status->replicas ? status->replicas : 1;
}

static out_usage_t add_up (const dfs_status_t *status,
                           const dfs_form_usage_t usage[DFS_TIERS_MAX][DFS_FORMS_MAX],
                           int tier, int form)
{
    out_usage_t sum = {0};

    for (int t = 0; t < OUT_TIERS; t++)
        for (int f = 0; f < OUT_FORMS; f++) {
            bool stands_alone = t == DFS_TIER_BUCKET || f == DFS_FORM_SHARD;

            if ((tier != OUT_ALL && t != tier) || (form != OUT_ALL && f != form))
                continue;
            sum.copies += usage[t][f].copies;
            sum.data += usage[t][f].true_bytes;
            sum.stored += usage[t][f].stored_bytes;
            sum.baseline +=
                usage[t][f].true_bytes * (stands_alone ? default_replicas (status) : 1);
        }
    return sum;
}

out_usage_t out_usage (const dfs_status_t *status, int tier, int form)
{
    return add_up (status, dfs_status_storage (status)->usage, tier, form);
}

out_usage_t out_worker_usage (const dfs_status_t *status,
                              const dfs_worker_info_t *worker, int tier, int form)
{
    return add_up (status, dfs_worker_storage (status, worker)->usage, tier, form);
}

int64_t out_saved (const out_usage_t *usage)
{
    return (int64_t)(usage->baseline - usage->stored);
}

/* --- text --- */

/* Formats the savings as "3.0 MiB (25%)", and returns TEXT. */
static const char *saved_text (char *text, size_t cap, const out_usage_t *usage)
{
    int64_t saved = out_saved (usage);
    uint64_t amount = saved < 0 ? -(uint64_t)saved : (uint64_t)saved;
    const char *sign = saved < 0 ? "-" : "";
    char size[32];

    units_format_size (size, sizeof size, amount);
    if (usage->baseline == 0) {
        snprintf (text, cap, "%s%s", sign, size);
        return text;
    }
    double percent = 100 * (double)amount / (double)usage->baseline;
    /* Rounding must not suggest that the data needs no space. */
    snprintf (text, cap, "%s%s (%s%.0f%%)", sign, size, sign,
              saved > 0 && percent > 99 ? 99 : percent);
    return text;
}

static void add_row (table_t *table, const char *tier, const char *form,
                     const out_usage_t *usage)
{
    char data[32], stored[32], saved[64];

    table_row (table, tier, form, NULL);
    table_add (table, "%" PRIu64, usage->copies);
    table_row (table, units_format_size (data, sizeof data, usage->data),
               units_format_size (stored, sizeof stored, usage->stored),
               saved_text (saved, sizeof saved, usage), NULL);
}

void out_storage_table (const dfs_status_t *status)
{
    out_usage_t total = out_usage (status, OUT_ALL, OUT_ALL);

    if (total.copies == 0)
        return;
    table_t *table = table_new ("llrrrr", stdout);
    table_row (table, "TIER", "FORM", "COUNT", "DATA", "STORED", "SAVED", NULL);
    for (int tier = 0; tier < OUT_TIERS; tier++)
        for (int form = 0; form < OUT_FORMS; form++) {
            out_usage_t usage = out_usage (status, tier, form);

            if (usage.copies > 0)
                add_row (table, tier_titles[tier], form_titles[form], &usage);
        }
    add_row (table, "total", "", &total);
    table_destroy (&table);
}

void out_storage_summary (const dfs_status_t *status)
{
    uint64_t uncounted = dfs_status_storage (status)->workers_uncounted;
    out_usage_t total = out_usage (status, OUT_ALL, OUT_ALL);
    char logical[32], stored[32], saved[64];

    if (total.copies == 0)
        return;
    printf ("storage: %s logical, %s stored, %s saved compared with %u plain "
            "replica%s\n",
            units_format_size (logical, sizeof logical, status->bytes_logical),
            units_format_size (stored, sizeof stored, total.stored),
            saved_text (saved, sizeof saved, &total), default_replicas (status),
            default_replicas (status) == 1 ? "" : "s");
    if (uncounted > 0)
        printf ("storage: these sizes omit %" PRIu64
                " worker%s without a report on stored forms\n",
                uncounted, uncounted == 1 ? "" : "s");
}

static void print_conversion (const char *title, const dfs_conversion_t *conversion,
                              uint64_t blocked)
{
    char size[32];

    if (conversion->queued + conversion->running + conversion->done + blocked == 0)
        return;
    printf ("%s: %" PRIu64 " chunks queued, %" PRIu64 " active, %" PRIu64
            " done (%s), %" PRIu64 " blocked\n",
            title, conversion->queued, conversion->running, conversion->done,
            units_format_size (size, sizeof size, conversion->bytes), blocked);
}

void out_conversions (const dfs_status_t *status)
{
    const dfs_storage_t *storage = dfs_status_storage (status);
    char down[32], up[32];

    print_conversion ("erasure coding", &storage->coding,
                      storage->coding_no_domains + storage->coding_no_space);
    if (storage->stripes_degraded > 0)
        printf ("erasure coding: %" PRIu64 " %s a shard\n", storage->stripes_degraded,
                storage->stripes_degraded == 1 ? "degraded stripe lacks"
                                               : "degraded stripes lack");
    print_conversion ("moves to a bucket", &storage->bucket, storage->bucket_blocked);
    if (storage->bytes_moved_down + storage->bytes_moved_up > 0)
        printf ("tiers: %s moved from SSD to HDD, %s from HDD to SSD\n",
                units_format_size (down, sizeof down, storage->bytes_moved_down),
                units_format_size (up, sizeof up, storage->bytes_moved_up));
}

/* --- JSON --- */

static json_t *usage_json (const dfs_status_t *status, int tier, int form)
{
    out_usage_t usage = out_usage (status, tier, form);
    json_t *o = json_object ();

    out_set_number (o, "count", usage.copies);
    out_set_number (o, "bytes_data", usage.data);
    out_set_number (o, "bytes_stored", usage.stored);
    json_object_set_new (o, "bytes_saved", json_integer (out_saved (&usage)));
    return o;
}

/* Returns the usage of TIER, with that of each of its forms. */
static json_t *tier_json (const dfs_status_t *status, int tier)
{
    json_t *o = usage_json (status, tier, OUT_ALL), *forms = json_object ();

    for (int form = 0; form < OUT_FORMS; form++)
        json_object_set_new (forms, out_form_names[form],
                             usage_json (status, tier, form));
    json_object_set_new (o, "forms", forms);
    return o;
}

json_t *out_storage_json (const dfs_status_t *status)
{
    const dfs_storage_t *storage = dfs_status_storage (status);
    json_t *o = tier_json (status, OUT_ALL), *tiers = json_object ();

    for (int tier = 0; tier < OUT_TIERS; tier++)
        json_object_set_new (tiers, out_tier_names[tier], tier_json (status, tier));
    json_object_set_new (o, "tiers", tiers);
    out_set_number (o, "coding.blocked",
                    storage->coding_no_domains + storage->coding_no_space);
    return o;
}

json_t *out_failure_json (const dfs_census_t *census)
{
    json_t *o = json_object ();

    out_set_number (o, "unreadable_chunks", census->unreadable_chunks);
    out_set_number (o, "unreadable_bytes", census->unreadable_bytes);
    out_set_number (o, "degraded_chunks", census->degraded_chunks);
    out_set_number (o, "exposed_chunks", census->exposed_chunks);
    out_set_number (o, "unplaceable_chunks", census->unplaceable_chunks);
    out_set_number (o, "repair_replicas", census->repair_replicas);
    out_set_number (o, "repair_shards", census->repair_shards);
    out_set_number (o, "repair_bytes", census->repair_bytes);
    out_set_number (o, "workers_left", census->workers_left);
    out_set_number (o, "bytes_free", census->bytes_free);
    json_object_set_new (o, "sample",
                         census->sample ? out_number (census->sample) : json_null ());
    return o;
}

void out_worker_storage_json (const dfs_status_t *status,
                              const dfs_worker_info_t *worker, json_t *object)
{
    json_t *tiers = json_object ();

    json_object_set_new (object, "bucket",
                         json_boolean (dfs_worker_storage (status, worker)->bucket));
    out_set_number (object, "shards",
                    out_worker_usage (status, worker, OUT_ALL, DFS_FORM_SHARD).copies);
    for (int tier = 0; tier < OUT_TIERS; tier++)
        out_set_number (tiers, out_tier_names[tier],
                        out_worker_usage (status, worker, tier, OUT_ALL).stored);
    json_object_set_new (object, "bytes_by_tier", tiers);
}
