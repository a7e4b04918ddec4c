/* SPDX-License-Identifier: MPL-2.0 */
/* Prints the result of dfs_storage for the cluster that DFS_CONFIG names, as one JSON
 * object for shell tests. "storage MAX" prints a census of at most MAX chunks instead.
 * The program has one thread. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/lib/dfs_admin.h"

static void print_tier (const char *name, const dfs_form_usage_t *forms)
{
    dfs_form_usage_t sum = {0};

    for (size_t i = 0; i < DFS_FORMS_MAX; i++) {
        sum.copies += forms[i].copies;
        sum.true_bytes += forms[i].true_bytes;
        sum.stored_bytes += forms[i].stored_bytes;
    }
    printf ("\"%s\": {\"copies\": %" PRIu64 ", \"true_bytes\": %" PRIu64
            ", \"stored_bytes\": %" PRIu64 "},\n",
            name, sum.copies, sum.true_bytes, sum.stored_bytes);
}

static int print_census (dfs_t *dfs, const char *max)
{
    dfs_census_t census;
    dfs_error_t err;
    int rc = dfs_census (dfs, NULL, 0, strtoull (max, NULL, 10), &census, &err);

    dfs_close (&dfs);
    if (rc < 0) {
        fprintf (stderr, "storage: %s\n", err.text);
        return 1;
    }
    printf ("{\"replicated\": %" PRIu64 ", \"sample\": %" PRIu64 "}\n",
            census.replicated_chunks, census.sample);
    return 0;
}

int main (int argc, char **argv)
{
    dfs_storage_t storage;
    dfs_error_t err;
    dfs_t *dfs = dfs_open (&(dfs_options_t){.config = getenv ("DFS_CONFIG")}, &err);

    if (dfs && argc > 1)
        return print_census (dfs, argv[1]);
    int rc = dfs ? dfs_storage (dfs, &storage, &err) : err.code;

    dfs_close (&dfs);
    if (rc < 0) {
        fprintf (stderr, "storage: %s\n", err.text);
        return 1;
    }
    printf ("{\n");
    print_tier ("ssd", storage.usage[DFS_TIER_SSD]);
    print_tier ("hdd", storage.usage[DFS_TIER_HDD]);
    print_tier ("bucket", storage.usage[DFS_TIER_BUCKET]);
    printf ("\"moved_down\": %" PRIu64 ", \"moved_up\": %" PRIu64
            ", \"uncounted\": %" PRIu64 "}\n",
            storage.bytes_moved_down, storage.bytes_moved_up,
            storage.workers_uncounted);
    return 0;
}
