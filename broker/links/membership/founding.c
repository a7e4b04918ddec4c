/* SPDX-License-Identifier: MPL-2.0 */
/* Workers repeat their Hello until they are admitted, so no report needs to be stored
 * on disk or passed to another leader. */
#include "broker/links/membership/founding.h"

#include <string.h>
#include <sys/eventfd.h>

#include "broker/links/membership/registry.h"

/* Their addresses are the values of registry_t.worker_reports. */
static char is_empty, has_data;

static uint64_t key_of (const char *name)
{
    return map_hash_bytes (name, strlen (name));
}

void founding_note_worker (links_t *links, const Dfs__Hello *hello)
{
    map_t *reports = links->registry->worker_reports;
    char *report = hello->holds_backup ? &has_data : &is_empty;

    if (links->registry->directory->seeded || links->config.is_new_cluster ||
        !cluster_worker (links->config.cluster, hello->name))
        return;
    for (size_t i = 0; i < hello->n_stores; i++)
        if (hello->stores[i]->chunks > 0)
            report = &has_data;
    if (map_remove (reports, key_of (hello->name)) != report)
        registry_refresh (links); /* a leader then tries the seed again */
    map_put (reports, key_of (hello->name), report);
}

static int check_workers (const links_t *links, dfs_error_t *err)
{
    const cluster_t *cluster = links->config.cluster;
    int rc = DFS_OK;

    for (size_t i = 0; i < cluster->n_workers; i++) {
        const char *name = cluster->workers[i].name;
        const char *report = map_get (links->registry->worker_reports, key_of (name));

        if (report == &has_data)
            return fail (err, DFS_ECLUSTER,
                         "the brokers have no metadata, but worker %s has data of this "
                         "cluster: run 'dfs-cluster recover', or erase the disks of "
                         "all workers to start over",
                         name);
        if (!report && rc == DFS_OK)
            rc = fail (err, DFS_EUNAVAIL,
                       "brokers on empty disks need every worker for their first "
                       "start, and wait for worker %s: start it, or check its log",
                       name);
    }
    return rc;
}

bool founding_is_allowed (links_t *links)
{
    dfs_error_t *obstacle = &links->registry->founding_obstacle, found = {0};

    if (!links->config.is_new_cluster && check_workers (links, &found) < 0 &&
        strcmp (found.text, obstacle->text) != 0) {
        if (found.code == DFS_ECLUSTER)
            log_error ("seed_refused", "err=\"%s\"", found.text);
        else
            log_info ("seed_waits", "why=\"%s\"", found.text);
        /* The workers are often started only after the broker is ready. */
        eventfd_write (links->serving_fd, 1);
    }
    *obstacle = found;
    return found.code == DFS_OK;
}

void founding_note_disconnect (links_t *links)
{
    const cluster_t *cluster = links->config.cluster;
    registry_t *registry = links->registry;

    if (map_count (registry->worker_reports) == 0 || registry->directory->seeded)
        return;
    for (size_t i = 0; i < cluster->n_workers; i++) {
        const uint64_t key = key_of (cluster->workers[i].name);

        if (map_get (registry->worker_reports, key) == &has_data)
            map_remove (registry->worker_reports, key);
    }
    if (registry->founding_obstacle.code == DFS_ECLUSTER)
        founding_is_allowed (links); /* updates the obstacle */
}

int founding_obstacle (const links_t *links, dfs_error_t *err)
{
    const registry_t *registry = links->registry;

    if (registry->directory->seeded || links->role != JOURNAL_LEADER ||
        registry->founding_obstacle.code == DFS_OK)
        return DFS_OK;
    *err = registry->founding_obstacle;
    return err->code;
}
