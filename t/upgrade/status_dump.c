/* SPDX-License-Identifier: MPL-2.0 */
/* Without arguments, prints the numeric parts of the structs of dfs_status, so that two
 * releases of libdfs can be compared. With pairs of NAME and NODE, prints the results
 * of dfs_counter after exchanging the first two workers. */
#include <dlfcn.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include <dfs_admin.h>

static void dump (const char *name, const void *from, const void *end)
{
    const unsigned char *bytes = from;

    for (size_t i = 0; bytes + i != end; i++)
        printf ("%s+%zu %u\n", name, i, bytes[i]);
}

int main (int argc, char **argv)
{
    bool (*counter) (const dfs_status_t *, const char *, size_t, uint64_t *);
    dfs_t *dfs = dfs_open (&(dfs_options_t){0}, NULL);
    dfs_status_t s;

    if (!dfs || dfs_status (dfs, &s, NULL) < 0 || s.n_workers < 2)
        return 1;
    if (argc == 1) {
        dump ("files", &s.files, &s.lost_files);
        dump ("repair_waiting", &s.repair_waiting, &s.unmet);
        dump ("brokers", s.brokers, s.brokers + s.n_brokers);
        dump ("workers", s.workers, s.workers + s.n_workers);
        dump ("storage", dfs_status_storage (&s), dfs_status_storage (&s)->reserved);
    }
    const dfs_worker_info_t first = s.workers[0];
    s.workers[0] = s.workers[1];
    s.workers[1] = first;
    *(void **)&counter = dlsym (dlopen (NULL, RTLD_NOW), "dfs_counter");
    for (int i = 1; i + 1 < argc; i += 2) {
        uint64_t value = 1;
        const bool known =
            counter (&s, argv[i], strtoul (argv[i + 1], NULL, 10), &value);

        printf ("%s%" PRIu64 "\n", known ? "" : "no:", value);
    }
    dfs_status_clear (&s);
    dfs_close (&dfs);
    return 0;
}
