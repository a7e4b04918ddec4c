/* SPDX-License-Identifier: MPL-2.0 */
/* Decides when the storage thread commits its two databases, and commits them. The
 * metadata log and the workers' numbered changes are already durable, so a commit only
 * shortens the replay after a crash. Rare commits write each page once for many changes
 * (doc/design/metadata.md).
 *
 * The order is the log, the location table, and then the namespace. Neither database is
 * thus ahead of the log, and the location table is behind the namespace only if its
 * commit has failed. */
#include "broker/state/storage_private.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define INTERVAL       (5 * SEC)  /* from the first change to its commit */
#define SHORT_INTERVAL (200 * MS) /* see interval () */
/* Lookups wait during a commit, and a broker that is busy for ten seconds gives up the
 * leadership. The limit on dirty bytes therefore follows the speed of the disk. */
#define TARGET_DURATION (500 * MS)
#define LIMIT_MIN       (2 * MIB)
#define LIMIT_START     (8 * MIB)
#define LIMIT_MAX       (64 * MIB)
/* The journal stops delivering when 64 MiB of entries are not durable. The estimate of
 * growth counts each byte twice, so it reaches this limit first. */
#define GROWTH_MAX (64 * MIB)
/* A deposed leader must not wait for long, because a broker that hangs is no candidate,
 * and its log may be the only one that can win. */
#define SETTLE_TIMEOUT SEC

void storage_settled (storage_t *self, uint64_t index)
{
    self->tables.tentative->settled = index;
    if (self->awaits)
        sem_post (&self->settling);
}

bool storage_settle (storage_t *self)
{
    const tentative_t *tentative = self->tables.tentative;

    self->awaits = true;
    while (tentative_any (tentative) && self->awaited <= tentative->settled &&
           !self->stopping)
        if (!thread_sem_wait (&self->settling, SETTLE_TIMEOUT))
            self->awaited = tentative->last;
    self->awaits = false;
    return !tentative_any (tentative);
}

static uint64_t dirty_bytes (const storage_t *self)
{
    return namespace_dirty_bytes (self->tables.ns) +
           (self->tables.locations ? locations_dirty_bytes (self->tables.locations)
                                   : 0);
}

static uint64_t dirty_limit (const storage_t *self)
{
    return self->dirty_limit ? self->dirty_limit : LIMIT_START;
}

uint64_t storage_next_limit (uint64_t limit, uint64_t bytes, uint64_t duration)
{
    if (duration > TARGET_DURATION && bytes >= LIMIT_MIN)
        limit = bytes / (duration / MS) * (TARGET_DURATION / MS);
    else if (duration < TARGET_DURATION / 2 && bytes >= limit / 2)
        limit *= 2;
    return limit < LIMIT_MIN ? LIMIT_MIN : limit > LIMIT_MAX ? LIMIT_MAX : limit;
}

/* Offline tools read the members and the format level from the disk. On a full disk,
 * only a commit frees pages and journal segments. */
static uint64_t interval (const storage_t *self)
{
    const bool urgent = self->catalog_changed ||
                        namespace_durable (self->tables.ns) == 0 ||
                        namespace_level (self->tables.ns) > self->marked ||
                        storage_room (self) != STORAGE_ROOM;

    return urgent ? SHORT_INTERVAL : INTERVAL;
}

uint64_t storage_commit_due (const storage_t *self)
{
    uint64_t since = self->dirty_since;

    if (self->tables.locations_since &&
        (!since || self->tables.locations_since < since))
        since = self->tables.locations_since;
    return since && self->tables.ns ? since + interval (self) : 0;
}

void storage_commit_locations (storage_t *self)
{
    dfs_error_t err;

    self->tables.locations_since = 0;
    storage_begins (self);
    if (self->tables.locations && locations_commit (self->tables.locations, &err) < 0)
        log_error ("locations_broken", "err=\"%s\"", err.text);
    else
        self->tables.locations_fail = false;
}

static int write_both (storage_t *self, dfs_error_t *err)
{
    storage_mark_level (self);
    if (self->config.before_commit &&
        self->config.before_commit (self->config.arg, err) < 0)
        return err->code;
    storage_commit_locations (self);
    storage_begins (self);
    int rc = namespace_commit (self->tables.ns, err);
    return rc < 0 && storage_wait_for_room (self, err) ? DFS_OK : rc;
}

static void commit_both (storage_t *self)
{
    dfs_error_t err;

    if (write_both (self, &err) < 0) {
        wrap (&err, "cannot write the metadata database");
        storage_give_up (self, &err);
        return;
    }
    storage_let_go (self);
    selfcheck_save (self->selfcheck);
    storage_look_for_room (self);
    mail_durable_t *mail = mail_new (MAIL_DURABLE, sizeof *mail);
    mail->index = namespace_durable (self->tables.ns);
    mailbox_push (self->config.out, mail);
}

bool storage_commit (storage_t *self)
{
    if (!storage_settle (self)) {
        self->dirty_since = self->tables.locations_since = clock_mono ();
        return false;
    }
    self->dirty_since = self->growth = 0;
    self->catalog_changed = false;
    if (self->broken || !self->tables.ns || storage_failed (self)) {
        self->tables.locations_since = 0;
        return true;
    }
    if (!namespace_dirty (self->tables.ns) && !self->tables.locations_since)
        return true;
    steps_tell (self);
    storage_begins (self);
    const uint64_t bytes = dirty_bytes (self), start = clock_mono ();
    if (namespace_dirty (self->tables.ns))
        commit_both (self);
    else
        storage_commit_locations (self);
    self->dirty_limit =
        storage_next_limit (dirty_limit (self), bytes, clock_mono () - start);
    self->pressure = PRESSURE_NONE;
    return true;
}

void storage_commit_if_due (storage_t *self)
{
    const uint64_t due = storage_commit_due (self);

    if (due == 0)
        return;
    const uint64_t now = clock_mono (), window = storage_window (self);
    const uint64_t pages = namespace_dirty_bytes (self->tables.ns);
    const uint64_t growth = self->growth > pages ? self->growth : pages;

    if (growth > window / 2 && now - self->dirty_since <= SHORT_INTERVAL)
        self->pressure = PRESSURE_BURST;
    else if (growth >= window && self->pressure == PRESSURE_NONE)
        self->pressure = PRESSURE_STEADY;
    if (now >= due || (growth && growth >= window) || growth >= GROWTH_MAX ||
        dirty_bytes (self) >= dirty_limit (self))
        storage_commit (self);
}
