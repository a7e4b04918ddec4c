/* SPDX-License-Identifier: MPL-2.0 */
/* Writes the notes of the status reply, on the reactor thread. They describe running
 * work and the limits of the chosen setup. Faults are conditions instead. */
#include <inttypes.h>
#include <string.h>

#include "broker/links/membership/registry.h"
#include "broker/links/membership/upgrade.h"
#include "broker/links/status/status.h"
#include "broker/links/workers/backend.h"
#include "msgs/features.h"
#include "msgs/health/condition.h"
#include "msgs/path.h"

#define STATUS_NOTES           64
#define REBALANCE_NOTE_SECONDS 600 /* how long a finished rebalance is shown */

#define status_note(self, out, ...)                                                    \
    status_add_note (self, out, links_printf (self, __VA_ARGS__))

static void status_add_note (links_t *self, Dfs__ClusterStatusReply *out, char *text)
{
    if (text && out->n_notes < out->n_conditions + STATUS_NOTES)
        links_add (self, out, notes, text);
}

/* Formats NS, rounded up to minutes or, in the last minute, to seconds. */
static const char *time_left (char *text, size_t size, uint64_t ns)
{
    const uint64_t unit = ns > 60 * SEC ? 60 * SEC : SEC;

    return units_format_duration (text, size, (ns + unit - 1) / unit * unit);
}

static void note_worker (links_t *self, const mail_totals_t *mail,
                         Dfs__ClusterStatusReply *out, size_t i)
{
    const Dfs__WorkerStatus *w = out->workers[i];
    char left[32];

    if (w->damped_ns > 0)
        status_note (self, out,
                     "%s is flapping (it dropped out and returned %u times): it gets "
                     "no new chunks for %" PRIu64 " s",
                     w->name, w->flaps, (uint64_t)(w->damped_ns / SEC + 1));
    if (mail->workers[i].maintenance_ns > 0)
        status_note (self, out, "%s is in maintenance for another %s", w->name,
                     time_left (left, sizeof left, mail->workers[i].maintenance_ns));
    else if (mail->workers[i].awaited_ns > 0)
        status_note (self, out,
                     "%s was stopped, and repair waits another %s for it (to repair "
                     "now, run 'dfs-client admin repair resume')",
                     w->name,
                     time_left (left, sizeof left, mail->workers[i].awaited_ns));
    if (w->drained)
        status_note (self, out, "%s is drained and can be removed", w->name);
    else if (strcmp (w->state, "draining") == 0)
        status_note (self, out,
                     "%s is being drained; chunks found so far that still have to "
                     "move: %" PRIu64,
                     w->name, mail->workers[i].leaving);
    if (w->scrub_passes)
        status_note (self, out, "%s: a scrub is in progress", w->name);
    status_add_note (self, out, upgrade_note (self, w));
}

static const char *plural (uint64_t n)
{
    return n == 1 ? "" : "s";
}

static void note_balance (links_t *self, const core_status_t *core,
                          Dfs__ClusterStatusReply *out)
{
    double farthest = (double)core->fill_farthest / 10;
    uint64_t ago = core->rebalance_ended_ns / SEC;

    if (core->rebalancing && core->rebalance_moves > 0)
        status_note (self, out,
                     "rebalancing is in progress: %" PRIu64
                     " chunks moved; the largest deviation from the mean disk usage "
                     "(%s) is %.1f percentage points",
                     core->rebalance_moved, out->fill_farthest_worker, farthest);
    else if (core->rebalance_stuck)
        status_note (self, out,
                     "rebalancing stopped %" PRIu64
                     " s ago, because failure domains and chunk sizes allow no better "
                     "balance: %s deviates most, by %.1f percentage points from the "
                     "mean disk usage of %.1f %%",
                     ago, out->fill_farthest_worker, farthest,
                     (double)core->fill_mean / 10);
    else if (core->rebalance_even && ago < REBALANCE_NOTE_SECONDS)
        status_note (self, out,
                     "rebalancing finished %" PRIu64 " s ago: %" PRIu64
                     " chunks moved, and every worker is within %.1f percentage points "
                     "of the mean disk usage",
                     ago, core->rebalance_moved, farthest);
}

/* Adds the notes about the redundancy of the metadata. */
static void note_metadata (links_t *self, Dfs__ClusterStatusReply *out)
{
    uint32_t replicas = registry_replicas (self->registry, 0);

    if (out->n_brokers == 1)
        status_note (self, out,
                     "the metadata is not replicated: the cluster has only one broker");
    else if (self->voters == 2)
        status_note (self, out,
                     "the cluster stops if either of its two voting brokers fails (add "
                     "a third with 'dfs-cluster broker add')");
    if (self->config.cluster->memory_durability)
        status_note (
            self, out,
            "durability = memory: writes are acknowledged before they reach the disk");
    /* Inline data has one replica for each voter, even if its policy has since been
     * changed to require more. */
    if (out->inline_bytes > 0 && self->voters > 0 && self->voters < replicas)
        status_note (
            self, out,
            "small files stored inline in the metadata are on only %u broker%s, but "
            "replicas = %u: write these files again to store them on workers",
            self->voters, plural (self->voters), replicas);
    status_add_note (self, out, backend_backup_warning (self));
}

/* Warns of each history lock that is not fully enforced. */
static void note_locks (links_t *self, Dfs__ClusterStatusReply *out)
{
    const mail_directory_t *directory = self->registry->directory;

    for (size_t i = 0; i < directory->n_policies; i++) {
        const Dfs__Policy *policy = directory->policies[i];
        const char *name = policy->name ? policy->name : "default";

        if (policy->lock_ns && directory->level < FEATURE_PATH_RETENTION)
            status_note (self, out,
                         "the history lock of policy %s does not protect the parent "
                         "directories: run 'dfs-client admin upgrade'",
                         name);
    }
}

/* Clients print notes as they are, but a condition can quote any file name. */
static char *printable (links_t *self, const char *text)
{
    char shown[4 * CONDITION_TEXT_MAX];

    return links_strdup (self, path_escape (text, strlen (text), shown, sizeof shown));
}

void status_notes (links_t *self, const mail_totals_t *mail,
                   Dfs__ClusterStatusReply *out)
{
    const core_status_t *core = &mail->core;

    for (size_t i = 0; i < out->n_conditions; i++)
        status_add_note (self, out, printable (self, out->conditions[i]->text));
    note_metadata (self, out);
    note_locks (self, out);
    if (core->surplus > 0)
        status_note (self, out,
                     "%" PRIu64
                     " chunks are over-replicated; each extra replica is deleted after "
                     "the remaining replicas have been verified",
                     core->surplus);
    note_balance (self, core, out);
    for (size_t i = 0; i < mail->n_quotas; i++)
        status_add_note (self, out, links_strdup (self, mail->quotas[i]));
    for (size_t i = 0; i < out->n_workers; i++)
        note_worker (self, mail, out, i);
}
