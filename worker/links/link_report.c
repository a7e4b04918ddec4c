/* SPDX-License-Identifier: MPL-2.0 */
/* Derives the health conditions of a worker from the last known state of its disks. It
 * runs on the link thread, and does no I/O. */
#include <stdio.h>
#include <string.h>

#include "common/daemon/incidents.h"
#include "common/clock.h"
#include "common/daemon/recheck.h"
#include "common/units.h"
#include "msgs/auth/node_files.h"
#include "msgs/node.h"
#include "worker/links/link_private.h"

#define DAY (86400 * SEC)

enum { SCRUB_OVERDUE_DAYS = 60, TROUBLE_MAX = 200 };

/* Returns whether DISK is a full SSD whose chunks can move down to an HDD. That is the
 * normal state of a tier, and the worker still accepts chunks. */
static bool overflows (const broker_link_t *self, const store_disk_t *disk)
{
    if (disk->disk_class != DISK_SSD || disk->condition != CONDITION_FULL)
        return false;
    for (size_t i = 0; i < self->n_disks; i++)
        if (self->disks[i].usable && self->disks[i].disk_class == DISK_HDD &&
            self->disks[i].condition == CONDITION_OK)
            return true;
    return false;
}

/* Returns NULL if DISK has no fault. */
static const char *trouble_of (const broker_link_t *self, const store_disk_t *disk)
{
    if (disk->trouble[0])
        return disk->trouble;
    if (!disk->usable)
        return "the disk is not in use";
    return disk->condition == CONDITION_OK || overflows (self, disk)
               ? NULL
               : worker_condition_name (disk->condition);
}

static enum condition_code code_of (const store_disk_t *disk)
{
    static const enum condition_code codes[] = {
        [STORE_FAULT_MISSING] = COND_DISK_MISSING,
        [STORE_FAULT_SLOW] = COND_DISK_STALLED,
        [STORE_FAULT_INDEX] = COND_DISK_INDEX_DAMAGED,
        [STORE_FAULT_AUDIT] = COND_DISK_FAILING,
        [STORE_FAULT_INDEX_PLACE] = COND_INDEX_DIRECTORY_FAULT,
        [STORE_FAULT_BUCKET] = COND_BUCKET_FAILING,
        [STORE_FAULT_BUCKET_READ] = COND_BUCKET_UNREADABLE,
        [STORE_FAULT_BUCKET_OWNER] = COND_BUCKET_NOT_OWNER,
    };

    if (disk->fault != STORE_FAULT_NONE)
        return codes[disk->fault];
    if (disk->condition == CONDITION_FULL)
        return COND_DISK_FULL;
    return disk->condition == CONDITION_READ_ONLY ? COND_DISK_READ_ONLY
                                                  : COND_DISK_FAILING;
}

/* On a worker with several disks, the second object names the disk, as in "w1:2". */
static void add (const broker_link_t *self, condition_list_t *list, size_t disk,
                 enum condition_code code, const char *text)
{
    const char *name = self->config.node->name;
    const char *dir = self->disks[disk].dir;
    Dfs__Condition *c =
        strstr (text, dir)
            ? condition_add (list, code, name, "%s: %s", name, text)
            : condition_add (list, code, name, "%s: %s: %s", name, dir, text);
    char object[128];

    snprintf (object, sizeof object, "%s:%zu", name, disk + 1);
    if (self->n_disks > 1)
        condition_add_object (list, c, object);
}

static unsigned days_since (uint64_t time)
{
    const uint64_t now = clock_wall ();

    return now > time ? (unsigned)((now - time) / DAY) : 0;
}

static void check_scrub (const broker_link_t *self, condition_list_t *list, size_t i)
{
    const store_disk_t *disk = &self->disks[i];
    char text[80];

    if (!disk->usable || disk->condition >= CONDITION_READ_ONLY)
        return;
    if (disk->incidents >= INCIDENTS_LIMIT)
        add (self, list, i, COND_DAMAGE_FOUND,
             "the disk has had repeated damage or errors (see the log of the worker)");
    if (disk->chunks > 0 && disk->scrubbed_at &&
        days_since (disk->scrubbed_at) >= SCRUB_OVERDUE_DAYS) {
        snprintf (text, sizeof text, "no scrub has been completed for %u days",
                  days_since (disk->scrubbed_at));
        add (self, list, i, COND_SCRUB_OVERDUE, text);
    }
}

static void check_backup (broker_link_t *self, condition_list_t *list)
{
    const char *name = self->config.node->name;
    dfs_error_t err;

    if (self->names && metadata_backup_fails (self->names, &err))
        condition_add (list, COND_METADATA_BACKUP_OLD, name,
                       "worker %s cannot update its metadata backup: %s", name,
                       err.text);
}

/* Brokers keep only the start of a long report, so the scrubs come last. */
void link_report_conditions (broker_link_t *self, Dfs__Heartbeat *beat)
{
    condition_list_t list = {.arena = self->arena};
    char first[2 * sizeof self->disks->trouble + 2] = "";

    arena_reset (self->arena);
    node_files_conditions (&list, self->config.node->name);
    check_backup (self, &list);
    for (size_t i = 0; i < self->n_disks; i++) {
        const char *trouble = trouble_of (self, &self->disks[i]);

        if (trouble)
            add (self, &list, i, code_of (&self->disks[i]), trouble);
        if (trouble && !first[0])
            snprintf (first, sizeof first, "%s: %s", self->disks[i].dir, trouble);
    }
    for (size_t i = 0; i < self->n_disks; i++)
        check_scrub (self, &list, i);
    if (first[0] || recheck_trouble (first, sizeof first))
        beat->trouble =
            arena_dup (self->arena, first, strnlen (first, TROUBLE_MAX - 1));
    beat->report = arena_message (self->arena, &dfs__node_report__descriptor);
    beat->report->conditions = list.items;
    beat->report->n_conditions = list.n;
}

Dfs__NodeReport *link_report_for (broker_link_t *self, const peer_t *peer,
                                  Dfs__NodeReport *report)
{
    condition_list_t list = {.arena = self->arena};
    const char *name = self->config.node->name;
    uint32_t incarnation;
    uint64_t term;

    epoch_get (self->config.epoch, &incarnation, &term);
    if (!peer->incarnation || peer->incarnation >= incarnation)
        return report;
    condition_add (&list, COND_WORKER_NOT_READY, name,
                   "worker %s refuses these brokers, because the cluster was recovered "
                   "without them: stop them, and run 'dfs-cluster recover'",
                   name);
    report = arena_message (self->arena, &dfs__node_report__descriptor);
    report->conditions = list.items;
    report->n_conditions = list.n;
    return report;
}
