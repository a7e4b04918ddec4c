/* SPDX-License-Identifier: MPL-2.0 */
/* Any request makes libdfs save the announced brokers, so the result of the first one
 * does not matter.
 */
#include "client/link/broker_refresh.h"

#include <string.h>
#include <time.h>

#include "client/link/fence.h"
#include "client/link/remote_clusters.h"
#include "common/clock.h"
#include "common/units.h"

#define REFRESH_INTERVAL (60 * SEC)
#define TIMEOUT_MS       5000

static void contact (const char *config, const char *name, dfs_t *local,
                     mirror_records_t *records)
{
    const dfs_options_t options = {.timeout_ms = TIMEOUT_MS};
    dfs_error_t err = {0};
    dfs_stat_t root = {0};
    dfs_t *remote = remote_clusters_open (config, name, &options, &err);
    const bool replies = remote && dfs_stat (remote, "/", false, &root, &err) == 0;

    for (size_t i = 0; replies && i < records->n; i++)
        if (strcmp (records->all[i].cluster, name) == 0)
            fence_check (local, remote, &records->all[i], config);
    dfs_stat_clear (&root);
    dfs_close (&remote);
}

void broker_refresh_run (const char *config, const char *user, const atomic_bool *stop)
{
    while (!atomic_load (stop)) {
        const uint64_t until = clock_mono () + REFRESH_INTERVAL;
        char **names = remote_clusters_names (config);
        const dfs_options_t options = {
            .config = config, .user = user, .timeout_ms = TIMEOUT_MS};
        dfs_error_t err = {0};
        dfs_t *local = *names ? dfs_open (&options, &err) : NULL;
        mirror_records_t records = {0};

        if (local)
            mirror_records_load (local, &records, &err);
        for (char **name = names; *name && !atomic_load (stop); name++)
            contact (config, *name, local, &records);
        mirror_records_clear (&records);
        dfs_close (&local);
        remote_clusters_free_names (names);
        while (clock_mono () < until && !atomic_load (stop))
            nanosleep (&(struct timespec){.tv_nsec = 200 * MS}, NULL);
    }
}
