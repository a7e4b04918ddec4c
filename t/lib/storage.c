/* SPDX-License-Identifier: MPL-2.0 */
/* Prints the result of dfs_storage for the cluster that DFS_CONFIG names, as one JSON
 * object for shell tests. The program has one thread. */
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

int main (void)
{
    dfs_storage_t storage;
    dfs_error_t err;
    dfs_t *dfs = dfs_open (&(dfs_options_t){.config = getenv ("DFS_CONFIG")}, &err);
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
