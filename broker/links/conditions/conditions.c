/* SPDX-License-Identifier: MPL-2.0 */
/* links_t.faults maps the ID of each current fault to its fault_t. Followers keep it
 * too, so most times of onset survive an election. */
#include "broker/links/conditions/conditions.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/conditions.h"
#include "broker/links/conditions/node_file_servers.h"
#include "broker/links/conditions/node_mirrors.h"
#include "broker/links/conditions/node_reports.h"
#include "broker/links/conditions/node_services.h"
#include "common/clock.h"
#include "common/memory.h"

#define MOUNTS_MAX 16 /* that a condition names */

typedef struct fault {
    uint64_t found_at;       /* monotonic */
    uint64_t since;          /* wall clock */
    bool listed;             /* it has lasted for its delay */
    Dfs__Condition *current; /* valid while the list is built */
} fault_t;

/* All such mounts share one condition, so that clients cannot inflate the list. */
static void list_mounts (links_t *links, condition_list_t *list)
{
    const conn_t *conn;

    for (size_t at = 0, n = 0;
         n < MOUNTS_MAX && (conn = map_next (links->front.by_number, &at));) {
        const Dfs__MountState *m = conn->mount;

        if (!m || !m->lost)
            continue;
        Dfs__Condition *c =
            condition_add (list, COND_MOUNT_LOST_CHANGES, NULL,
                           "the mount %.*s:%.*s may have lost its last changes",
                           (int)m->host.len, m->host.len ? (char *)m->host.data : "",
                           (int)m->path.len, m->path.len ? (char *)m->path.data : "");
        c->restricted = true;
        n++;
    }
}

/* clang-format off */
static conditions_subject_f *const subjects[] = {
    conditions_brokers,
    conditions_disks,
    conditions_hosts,
    conditions_keys,
    conditions_maintenance,
    conditions_network,
};
/* clang-format on */

/* Moves the fault of C from PREVIOUS to the current faults, and returns true if it is
 * to be listed. A second report of the same fault extends the text of the first. */
static bool track (links_t *links, map_t *previous, Dfs__Condition *c)
{
    const condition_kind_t *kind = condition_find (c->code);
    const uint64_t id = condition_id (c);
    fault_t *fault = map_get (links->faults, id);

    if (fault) {
        Dfs__Condition *first = fault->current;

        if (!strstr (first->text, c->text) && strlen (first->text) < CONDITION_TEXT_MAX)
            first->text = links_printf (links, "%s; %s", first->text, c->text);
        first->restricted |= c->restricted;
        return false;
    }
    if (!(fault = map_remove (previous, id))) {
        fault = memory_zalloc (sizeof *fault);
        *fault = (fault_t){.found_at = links->now, .since = clock_wall ()};
    }
    map_put (links->faults, id, fault);
    fault->current = c;
    fault->listed |=
        !kind || links_time_since (links, fault->found_at) >= kind->delay_seconds * SEC;
    if (!c->since_ns)
        c->since_ns = fault->since;
    return fault->listed;
}

static void hide_paths (links_t *links, Dfs__Condition *c)
{
    const condition_kind_t *kind = condition_find (c->code);

    c->n_objects = 0;
    c->text = links_strdup (links, kind ? kind->meaning : c->code);
    c->remedy = links_strdup (links, "Ask an administrator, who can see the details.");
}

void conditions_fill_status (links_t *links, const mail_totals_t *mail, bool show_paths,
                             Dfs__ClusterStatusReply *out)
{
    condition_list_t list = {.arena = links->scratch};
    map_t *previous = links->faults;
    size_t n = 0;

    core_conditions (&mail->core, mail->workers, mail->n_workers, &list);
    node_services_list (links, &list);
    node_file_servers_list (links, out, &list);
    for (size_t i = 0; i < out->n_file_servers && !show_paths; i++)
        out->file_servers[i]->name = out->file_servers[i]->key =
            links_strdup (links, "(hidden)");
    node_mirrors_list (links, &list);
    conditions_events (links, &list);
    node_reports_list (links, &list);
    list_mounts (links, &list);
    for (size_t i = 0; i < sizeof subjects / sizeof *subjects; i++)
        subjects[i](links, mail, out, &list);

    links->faults = map_new (0);
    for (size_t i = 0; i < list.n; i++)
        if (track (links, previous, list.items[i]))
            list.items[n++] = list.items[i];
    list.n = n;
    map_destroy (&previous, free);

    conditions_apply_mutes (links, &list, show_paths, out);
    for (size_t i = 0; i < list.n; i++)
        if (list.items[i]->restricted && !show_paths)
            hide_paths (links, list.items[i]);
    condition_publish (&list, out);
}

bool conditions_pending (const links_t *links)
{
    const fault_t *fault;

    for (size_t at = 0; (fault = map_next (links->faults, &at));)
        if (!fault->listed)
            return true;
    return false;
}
