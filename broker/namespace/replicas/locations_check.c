/* SPDX-License-Identifier: MPL-2.0 */
/* Verifies that the totals of the disks, the groups and their member lists follow from
 * the rows. The check only reads, and its memory does not depend on the table. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "broker/namespace/replicas/locations_private.h"
#include "common/memory.h"

#define MEMBER_PAGE 64

typedef struct check {
    locations_t *table;
    void (*fault) (const char *text, void *arg);
    void *arg;
    int faults;
    map_t *disks;   /* the recomputed disk_t by number */
    uint64_t filed; /* rows that name a group */
} check_t;

__attribute__ ((format (printf, 2, 3))) static void report (check_t *self,
                                                            const char *format, ...)
{
    char text[256] = "location table: ";
    const size_t len = strlen (text);
    va_list args;

    va_start (args, format);
    vsnprintf (text + len, sizeof text - len, format, args);
    va_end (args);
    self->fault (text, self->arg);
    self->faults++;
}

static void expect (check_t *self, const char *what, uint32_t id, uint64_t stored,
                    uint64_t counted)
{
    if (stored != counted)
        report (self, "%s %" PRIu32 ": stored %" PRIu64 ", but counted %" PRIu64, what,
                id, stored, counted);
}

static disk_t *recomputed_disk (check_t *self, const disk_t *stored)
{
    disk_t *disk = map_get (self->disks, stored->record.number);

    if (!disk) {
        disk = memory_zalloc (sizeof *disk);
        disk->record.epoch = stored->record.epoch;
        map_put (self->disks, stored->record.number, disk);
    }
    return disk;
}

static int check_rows (check_t *self, dfs_error_t *err)
{
    locations_t *table = self->table;
    const row_t *row = &table->row;
    uint64_t sum = 0, passed_sum = 0, unmoved_sum = 0, dead = 0;
    copykey_t key;
    int rc = locations_next (table, NULL, &key, err);

    for (; rc > 0; rc = locations_next (table, &key, &key, err)) {
        if ((rc = row_load (table, &key, err)) < 0)
            return rc;
        for (size_t i = 0; i < row->n; i++)
            disks_tally (table,
                         recomputed_disk (self, disks_of (table, &row->holders[i])),
                         &row->holders[i], 1);
        sum += row->hash;
        passed_sum +=
            bookmark_covers (&table->state.position, row->key) ? row->hash : 0;
        unmoved_sum += row->imported_sum;
        dead += row->n_dead;
        self->filed += row->group != 0;
    }
    if (rc == 0 && (sum != table->state.sum || passed_sum != table->state.passed_sum ||
                    unmoved_sum != table->state.unmoved_sum))
        report (self, "the rows are not those that were written");
    if (rc == 0 && dead != table->state.dead_holders)
        report (self, "the count of replicas on lost disks is wrong");
    return rc;
}

static void check_disks (check_t *self)
{
    size_t cursor = 0;

    for (const disk_t *disk; (disk = map_next (self->table->by_number, &cursor));) {
        const disk_record_t *stored = &disk->record;
        const disk_record_t *counted = &recomputed_disk (self, disk)->record;

        expect (self, "replicas of disk", stored->number, stored->live.copies,
                counted->live.copies);
        expect (self, "bytes of disk", stored->number, stored->live.bytes,
                counted->live.bytes);
        expect (self, "listed replicas of disk", stored->number, stored->current.copies,
                counted->current.copies);
        if (!disk->lacks_digest)
            expect (self, "digest of disk", stored->number, disk->digest,
                    recomputed_disk (self, disk)->digest);
    }
}

static int check_group (check_t *self, const locations_group_t *group, dfs_error_t *err)
{
    const row_t *row = &self->table->row;
    reclaim_row_t page[MEMBER_PAGE], last;
    uint64_t chunks = 0, bytes = 0;
    char name[COPYKEY_TEXT];
    int n;

    while ((n = locations_members (self->table, group->id, chunks ? &last : NULL, page,
                                   MEMBER_PAGE, err)) > 0) {
        for (int i = 0; i < n; i++) {
            const int rc = row_load (self->table, &page[i].key, err);

            if (rc < 0)
                return rc;
            if (row->group != group->id || row->oldest != page[i].index)
                report (self, "group %" PRIu32 " wrongly lists chunk %s", group->id,
                        copykey_text (&page[i].key, name));
            bytes += row->length;
        }
        chunks += (uint64_t)n;
        last = page[n - 1];
    }
    if (n == 0) {
        expect (self, "chunks of group", group->id, group->chunks, chunks);
        expect (self, "bytes of group", group->id, group->bytes, bytes);
    }
    return n;
}

static int check_groups (check_t *self, dfs_error_t *err)
{
    locations_group_t group = {0};
    uint64_t chunks = 0;
    int rc;

    while ((rc = locations_group (self->table, group.id + 1, &group, err)) > 0) {
        if ((rc = check_group (self, &group, err)) < 0)
            return rc;
        chunks += group.chunks;
    }
    const uint64_t listed = mapped_count (self->table->db, L_MEMBER);
    if (rc == 0 && (chunks != self->filed || listed != self->filed))
        report (self,
                "%" PRIu64 " chunks are filed, but the groups count %" PRIu64
                " and list %" PRIu64,
                self->filed, chunks, listed);
    return rc;
}

int locations_check (locations_t *table, void (*fault) (const char *text, void *arg),
                     void *arg, dfs_error_t *err)
{
    check_t self = {.table = table, .fault = fault, .arg = arg, .disks = map_new (0)};
    int rc = check_rows (&self, err);

    if (rc == 0) {
        check_disks (&self);
        rc = check_groups (&self, err);
    }
    map_destroy (&self.disks, free);
    return rc < 0 ? rc : self.faults;
}
