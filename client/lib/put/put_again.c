/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_put, and the same from memory: runs until no policy and no source has changed
 * under it. */
#include <assert.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "client/lib/put/put.h"
#include "client/lib/route/routes.h"
#include "common/units.h"

#define POLICY_MAX 3  /* times that a policy may change under a put */
#define SOURCE_MAX 10 /* times that a source is read until it holds still */
#define PAUSE      (10 * MS)

/* Progress as the caller sees it: what later runs do is done already, but for the bytes
 * that they send; and they can be canceled. */
typedef struct report {
    const dfs_put_options_t *options;
    dfs_progress_t last;
    uint64_t sent; /* by the runs before */
    bool again;
} report_t;

static int on_progress (const dfs_progress_t *now, void *arg)
{
    report_t *report = arg;

    if (!report->again)
        report->last = *now;
    report->last.bytes_sent = report->sent + now->bytes_sent;
    return report->options->progress (&report->last, report->options->progress_arg);
}

/* Whether storing ITEM may succeed at the ROUNDth time. */
static bool is_worth_it (const dfs_put_item_t *item, const put_extra_t *extra,
                         int round)
{
    return item->code == DFS_ECHANGED
               ? round < SOURCE_MAX
               : item->code == DFS_EPOLICY && round <= POLICY_MAX &&
                     put_is_repeatable (item, extra);
}

static int first_failure (const dfs_put_item_t *items, size_t n, dfs_error_t *err)
{
    for (size_t i = 0; i < n; i++)
        if (items[i].code < 0)
            return fail (err, items[i].code, "%s", items[i].error.text);
    return 0;
}

/* One run. What fails before it looks at any item is the result of each: who looks at
 * an item alone must not take it for stored. */
static int run_items (dfs_t *dfs, dfs_put_item_t *items, put_extra_t *extras, size_t n,
                      const dfs_put_options_t *options, dfs_error_t *err)
{
    dfs_error_t why = {0};
    int rc = put_run (dfs, items, extras, n, options, &why);

    if (rc < 0 && first_failure (items, n, NULL) == 0)
        for (size_t i = 0; i < n; i++)
            items[i].code = fail (&items[i].error, rc, "%s", why.text);
    return rc < 0 ? fail (err, rc, "%s", why.text) : 0;
}

/* Stores once more what is worth it; what is there of it need not be sent. Returns how
 * many these were. */
static size_t put_rest (dfs_t *dfs, dfs_put_item_t *items, put_extra_t *extras,
                        size_t n, const dfs_put_options_t *options, int round)
{
    dfs_put_item_t *rest = calloc (n, sizeof *rest);
    put_extra_t *rest_extras = calloc (n, sizeof *rest_extras);
    size_t *from = calloc (n, sizeof *from);
    size_t left = 0;
    bool policy = false;
    /* A file that only grows is whole at the second time. */
    struct timespec pause = {.tv_nsec = round > 1 ? (long)(PAUSE * round) : 0};

    assert (rest && rest_extras && from);
    for (size_t i = 0; i < n; i++)
        if (is_worth_it (&items[i], &extras[i], round)) {
            policy = policy || items[i].code == DFS_EPOLICY;
            rest_extras[left] = extras[i];
            rest[left] = items[i];
            rest[left].code = 0;
            from[left++] = i;
        }
    if (policy)
        client_ask_policies (dfs);
    if (left > 0) {
        nanosleep (&pause, NULL);
        run_items (dfs, rest, rest_extras, left, options, NULL);
    }
    for (size_t i = 0; i < left; i++) {
        items[from[i]] = rest[i];
        extras[from[i]] = rest_extras[i];
    }
    free (rest);
    free (rest_extras);
    free (from);
    return left;
}

/* In the cluster of the handle. */
static int put_here (dfs_t *dfs, dfs_put_item_t *items, put_extra_t *extras, size_t n,
                     const dfs_put_options_t *options, dfs_error_t *err)
{
    static const dfs_put_options_t none = {0};
    report_t report = {.options = options ? options : &none};
    dfs_put_options_t own = *report.options;

    for (size_t i = 0; i < n; i++)
        items[i].code = 0;
    if (own.progress) {
        own.progress = on_progress;
        own.progress_arg = &report;
    }
    put_quotas (dfs, items, extras, n, &own);
    int rc = run_items (dfs, items, extras, n, &own, err);
    for (size_t i = 0; i < n; i++) {
        if (items[i].code == DFS_EQUOTA)
            client_ask_quotas (dfs);
        extras[i].untouched = extras[i].refused != NULL;
        free (extras[i].refused);
        extras[i].refused = NULL;
    }
    report.again = true;
    for (int round = 1; rc < 0; round++) {
        report.sent = report.last.bytes_sent;
        if (put_rest (dfs, items, extras, n, &own, round) == 0)
            break;
        rc = first_failure (items, n, err);
    }
    return rc;
}

/* --- what goes to other clusters --- */

typedef struct sent {
    dfs_t *dfs;
    dfs_put_item_t *items;
    put_extra_t *extras;
    const dfs_put_options_t *options;
} sent_t;

/* Its content can be had once more. A policy, and a chunk without a file, are of this
 * cluster. */
static bool can_go (const dfs_put_item_t *item, const put_extra_t *extra,
                    const dfs_put_options_t *options)
{
    struct stat st;

    if (extra->no_file || (options && options->policy))
        return false;
    return extra->untouched || extra->data || extra->known ||
           (item->source && stat (item->source, &st) == 0 && S_ISREG (st.st_mode));
}

static const char *put_elsewhere (size_t i, void *arg)
{
    const sent_t *sent = arg;
    const dfs_put_item_t *item = &sent->items[i];

    return route_leaves (sent->dfs, item->code, item->dest) &&
                   can_go (item, &sent->extras[i], sent->options)
               ? item->dest
               : NULL;
}

static void put_not_there (size_t i, const dfs_error_t *err, void *arg)
{
    dfs_put_item_t *item = &((sent_t *)arg)->items[i];

    item->code = err->code;
    item->error = *err;
}

static void put_there (dfs_t *dfs, const size_t *which, const char *const *paths,
                       size_t n, void *arg)
{
    const sent_t *sent = arg;
    dfs_put_item_t *some = calloc (n, sizeof *some);
    put_extra_t *extras = calloc (n, sizeof *extras);

    assert (some && extras);
    for (size_t i = 0; i < n; i++) {
        extras[i] = sent->extras[which[i]];
        extras[i].untouched = false;
        some[i] = sent->items[which[i]];
        some[i].dest = paths[i];
    }
    put_until (dfs, some, extras, n, sent->options, NULL);
    for (size_t i = 0; i < n; i++) {
        if (some[i].code < 0)
            route_say (dfs, &some[i].error);
        some[i].dest = sent->items[which[i]].dest;
        sent->items[which[i]] = some[i];
        sent->extras[which[i]] = extras[i];
    }
    free (some);
    free (extras);
}

int put_until (dfs_t *dfs, dfs_put_item_t *items, put_extra_t *extras, size_t n,
               const dfs_put_options_t *options, dfs_error_t *err)
{
    sent_t sent = {dfs, items, extras, options};
    const route_items_t elsewhere = {.n = n,
                                     .path = put_elsewhere,
                                     .failed = put_not_there,
                                     .run = put_there,
                                     .arg = &sent};
    int rc = put_here (dfs, items, extras, n, options, err);

    if (rc == DFS_EELSEWHERE) /* the next one is told before it is read */
        client_ask_leads (dfs);
    if (rc == 0 || client_check (dfs, NULL) < 0 || route_items (dfs, &elsewhere) == 0)
        return rc;
    return first_failure (items, n, err);
}

int dfs_put (dfs_t *dfs, dfs_put_item_t *items, size_t n,
             const dfs_put_options_t *options, dfs_error_t *err)
{
    put_extra_t *extras = calloc (n ? n : 1, sizeof *extras);

    assert (extras);
    int rc = put_until (dfs, items, extras, n, options, err);
    free (extras);
    return rc;
}

int dfs_put_memory (dfs_t *dfs, dfs_put_item_t *item, const void *data, size_t len,
                    const dfs_put_options_t *options, dfs_error_t *err)
{
    put_extra_t extra = {.data = data ? data : "", .size = len};

    return put_until (dfs, item, &extra, 1, options, err);
}
