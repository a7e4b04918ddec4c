/* SPDX-License-Identifier: MPL-2.0 */
/* Handles a full metadata disk. The storage thread allocates space for the namespace in
 * advance. The broker can thus refuse changes that need space while every accepted
 * change can still be written, and reads and removals continue
 * (doc/design/metadata.md). If a commit fails nevertheless, the namespace
 * reverts to the previous commit, and the entries are applied again once there is
 * space. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <time.h>

#include "broker/state/groups.h"
#include "common/clock.h"
#include "common/daemon/incidents.h"
#include "common/log.h"
#include "common/units.h"

#define AHEAD_SHARE 256 /* the reserve's limit is 1/256 of the file system */
#define AHEAD_START (8 * MIB)
#define AHEAD_MIN   (16 * MIB)
#define AHEAD_MAX   (256 * MIB)
#define PAGES       (8 * KIB) /* the pages that one entry rewrites */
#define RETRY_EVERY (200 * MS)
#define ARENA       (64 * MIB) /* for results that are discarded */
#define LOW_MAX     (2 * GIB)  /* a disk with more free space is never nearly full */

static uint64_t ahead_limit (const char *dir)
{
    struct statvfs st;

    if (statvfs (dir, &st) < 0)
        return AHEAD_MIN;
    uint64_t share = (uint64_t)st.f_blocks * st.f_frsize / AHEAD_SHARE;
    return share < AHEAD_MIN ? AHEAD_MIN : share > AHEAD_MAX ? AHEAD_MAX : share;
}

/* The free space varies, so the warning ends only with a margin. */
static bool is_low (const storage_t *self, const char *subdirectory)
{
    char path[PATH_MAX];
    struct statvfs st;

    snprintf (path, sizeof path, "%s/%s", self->config.dir, subdirectory);
    if (statvfs (path, &st) < 0)
        return storage_disk_low (self);
    const uint64_t limit = MIN ((uint64_t)st.f_blocks * st.f_frsize / 10, LOW_MAX);
    return (uint64_t)st.f_bavail * st.f_frsize <
           limit + (storage_disk_low (self) ? limit / 4 : 0);
}

void storage_check_disks (storage_t *self)
{
    atomic_store (&self->disk_low,
                  is_low (self, "namespace") || is_low (self, "journal"));
}

bool storage_disk_low (const storage_t *self)
{
    return atomic_load (&self->disk_low);
}

enum storage_room storage_room (const storage_t *self)
{
    return (enum storage_room)atomic_load_explicit (&self->room, memory_order_relaxed);
}

static void set_space_state (storage_t *self, enum storage_room room)
{
    if (room == storage_room (self))
        return;
    if (room == STORAGE_ROOM)
        log_info ("namespace_room", "dir=%s", self->config.dir);
    else
        log_warn ("namespace_full", "dir=%s refused=%s", self->config.dir,
                  room == STORAGE_FULL ? "changes" : "what-grows");
    atomic_store (&self->room, room);
}

uint64_t storage_growth (size_t len)
{
    return PAGES + 2 * (uint64_t)len;
}

/* The window is a quarter of the reserve. Another quarter may be applied but not yet
 * committed, and the rest is for removals. */
uint64_t storage_window (const storage_t *self)
{
    return atomic_load_explicit (&self->left, memory_order_relaxed) / 4;
}

/* Doubles the reserve, if its limit and the free space allow that. */
static bool double_reserve (storage_t *self)
{
    uint64_t want = 2 * self->ahead;

    want = want < self->ahead_limit ? want : self->ahead_limit;
    if (want == self->ahead || namespace_ahead (self->tables.ns, want) < want / 2)
        return false;
    self->ahead = want;
    return true;
}

/* The reserve starts small and grows with the namespace. It also bounds the changes in
 * flight (storage_window), so a burst of changes raises it to its limit. */
static void adapt_reserve (storage_t *self)
{
    if (!self->ahead) {
        self->ahead = AHEAD_START;
        self->ahead_limit = ahead_limit (self->config.dir);
    }
    if (self->pressure == PRESSURE_STEADY)
        double_reserve (self);
    uint64_t wanted = self->pressure == PRESSURE_BURST
                          ? self->ahead_limit
                          : namespace_size (self->tables.ns);
    while (self->ahead < wanted && double_reserve (self))
        continue;
}

void storage_look_for_room (storage_t *self)
{
    adapt_reserve (self);
    uint64_t left = namespace_ahead (self->tables.ns, self->ahead);
    atomic_store (&self->left, left);
    set_space_state (self, left >= self->ahead / 2   ? STORAGE_ROOM
                           : left >= self->ahead / 8 ? STORAGE_TIGHT
                                                     : STORAGE_FULL);
    self->room_at = clock_mono ();
}

/* --- entries that are not durable --- */

void storage_let_go (storage_t *self)
{
    LIST_EACH (mail_entries_t, mail, &self->kept, node)
        mail_free (&mail->head);
    list_init (&self->kept);
}

/* Applies and commits the entries of MAIL again. Their results were already sent, so
 * this time they are discarded. */
static int apply_again (storage_t *self, const mail_entries_t *mail, dfs_error_t *err)
{
    arena_t *arena = arena_new (ARENA);
    int rc = DFS_OK;

    for (size_t i = 0; rc >= 0 && i < mail->n; i++) {
        const journal_entry_t *e = &mail->rows[i];
        Dfs__OpResult *result;

        if (e->index > namespace_applied (self->tables.ns))
            rc = namespace_apply (self->tables.ns, e->index, e->term, e->data, e->len,
                                  arena, &result, err);
    }
    arena_destroy (&arena);
    if (rc < 0)
        return rc;
    storage_commit_locations (self);
    return namespace_commit (self->tables.ns, err);
}

static void sleep_before_retry (void)
{
    nanosleep (&(struct timespec){.tv_nsec = RETRY_EVERY}, NULL);
}

/* Reopens the namespace, waits for space, and applies the kept entries again. Meanwhile
 * the reader thread serves listings from the last commit. */
static int catch_up (storage_t *self, dfs_error_t *err)
{
    int rc = storage_reopen (self, err);

    while (rc >= 0 && !atomic_load (&self->stopping) &&
           namespace_ahead (self->tables.ns, self->ahead) < self->ahead / 2)
        sleep_before_retry ();
    if (rc >= 0 && atomic_load (&self->stopping))
        return fail (err, DFS_ENOSPC,
                     "the broker was stopped while its metadata disk was still full");
    LIST_EACH (const mail_entries_t, mail, &self->kept, node)
        rc = rc < 0 ? rc : apply_again (self, mail, err);
    return rc;
}

bool storage_wait_for_room (storage_t *self, dfs_error_t *err)
{
    if (!error_full (err->code) || !storage_settle (self))
        return false;
    log_error ("namespace_waits", "dir=%s err=\"%s\"", self->config.dir, err->text);
    set_space_state (self, STORAGE_FULL);
    int rc = err->code;
    while (error_full (rc) && !atomic_load (&self->stopping)) {
        sleep_before_retry ();
        rc = catch_up (self, err);
    }
    if (rc < 0)
        return false;
    storage_let_go (self);
    storage_look_for_room (self);
    log_info ("namespace_goes_on", "index=%" PRIu64,
              namespace_durable (self->tables.ns));
    return true;
}

/* The broker keeps applying the log and serving the namespace while it has no table. */
void storage_recover_locations (storage_t *self)
{
    tables_t *tables = &self->tables;
    const bool first = tables->locations_retry_at == 0;
    dfs_error_t err;

    if (self->broken || locations_failure (tables->locations, &err) == DFS_OK ||
        clock_mono () < tables->locations_retry_at)
        return;
    if (first)
        log_error ("locations_lost", "dir=%s err=\"%s\"", self->config.dir, err.text);
    storage_begins (self);
    if (first && err.code == DFS_EDAMAGED)
        incidents_add (self->config.dir);
    const bool works =
        locations_recover (&tables->locations, self->config.dir, NULL) >= 0;

    tables->locations_fail |= !works || err.code != DFS_EDAMAGED;
    tables->locations_retry_at = works ? 0 : clock_mono () + SEC;
    groups_attach (tables);
    groups_touch (tables);
    if (first || works)
        steps_table_lost (self);
}
