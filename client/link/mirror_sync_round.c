/* SPDX-License-Identifier: MPL-2.0 */
/* One round of a mirror: compares it with its primary, copies the differences, and
 * records the progress. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/link/list_stream.h"
#include "client/link/mirror_sync_private.h"
#include "common/clock.h"
#include "common/log.h"

#define REMOVE_MAX 1000   /* names, or a third of all, may go in one round */
#define PLAN_MAX   100000 /* changes in memory */
#define WHOLE      (7 * 24 * 3600 * SEC) /* mends what no list of changes has told */

/* --- the record --- */

static int write_news (mirror_record_t *tree, void *arg, dfs_error_t *err)
{
    const sync_report_t *news = arg;
    const link_progress_t *done = news->done;

    if (tree->home)
        return fail (err, DFS_ENOENT, "this cluster is now the primary");
    throttle_set (&news->self->pace, tree->bandwidth, tree->hours);
    tree->seen_ns = clock_wall ();
    tree->files_left = done ? done->files_total - done->files : 0;
    tree->bytes_left = done ? done->bytes_total - done->bytes : 0;
    tree->rate = news->rate;
    if (news->version) {
        tree->version = news->version;
        tree->remove_max = 0;
        tree->omitted = link_settings_omitted (news->self->settings);
        if (news->self->checked > tree->check)
            tree->check = 0;
    }
    if (news->self->as_of)
        tree->time_ns = news->self->as_of;
    if (news->self->whole)
        tree->whole = news->self->whole;
    mirror_record_set_text (&tree->trouble, news->trouble);
    return 0;
}

void mirror_sync_report (mirror_sync_t *self, const sync_report_t *news)
{
    dfs_error_t err = {0};

    self->told_at = clock_mono ();
    int rc =
        mirror_record_update (self->here, self->path, write_news, (void *)(uintptr_t)news, &err);
    self->gone |= rc == DFS_ENOENT;
    if (rc < 0 && !self->gone)
        log_warn ("not_told", "path=%s err=\"%s\"", self->shown, err.text);
}

void mirror_sync_report_error (mirror_sync_t *self, const dfs_error_t *err)
{
    const sync_report_t news = {.self = self, .trouble = err->text};
    bool known = strncmp (self->trouble, err->text, sizeof self->trouble - 11) == 0;

    if (known && clock_mono () - self->told_at < TELL)
        return;
    if (!known)
        log_warn ("trouble", "path=%s err=\"%s\"", self->shown, err->text);
    snprintf (self->trouble, sizeof self->trouble, "%.390s", err->text);
    if (self->here)
        mirror_sync_report (self, &news);
}

/* --- a round --- */

static void on_fetch (uint64_t bytes, const atomic_bool *cancel, void *arg)
{
    throttle_wait (&((mirror_sync_t *)arg)->pace, bytes, cancel);
}

/* A dfs-link that was not heard for a while has lost its lock to another one, and is
 * not told. */
int mirror_sync_lock (mirror_sync_t *self, dfs_error_t *err)
{
    dfs_lock_t lock = {.type = DFS_LOCK_WRITE, .owner = 1, .flock = true};
    int rc = dfs_lock (self->here, self->inode, &lock, false, false, err);

    if (rc == 0)
        self->held_at = clock_mono ();
    if (rc == DFS_EINUSE && self->begun)
        log_warn ("replaced", "path=%s", self->shown);
    if (rc == 0 || rc == DFS_EINUSE)
        self->begun = rc == 0;
    return rc;
}

static int on_progress (const link_progress_t *done, void *arg)
{
    mirror_sync_t *self = arg;
    uint64_t passed = clock_mono () - self->told_at;

    if (passed >= TELL) {
        const sync_report_t news = {
            .self = self,
            .done = done,
            .rate = (done->fetched - self->fetched) * SEC / passed,
        };
        self->fetched = done->fetched;
        if (mirror_sync_lock (self, NULL) != DFS_EINUSE)
            mirror_sync_report (self, &news);
    }
    return atomic_load (&self->stop) || self->gone || !self->begun;
}

/* An empty home is no order: so many names may go in a round. */
static uint64_t removal_max (const mirror_sync_t *self, const link_plan_t *plan)
{
    uint64_t most = plan->there / 3 > REMOVE_MAX ? plan->there / 3 : REMOVE_MAX;

    return most > self->tree.remove_max ? most : self->tree.remove_max;
}

static int check_removal (const mirror_sync_t *self, const link_plan_t *plan,
                          dfs_error_t *err)
{
    if (plan->removed <= removal_max (self, plan))
        return 0;
    return fail (err, DFS_ECONFLICT,
                 "%" PRIu64 " of %" PRIu64
                 " entries no longer exist on the primary; to delete them from the "
                 "mirror too, run: dfs-client admin tree go %.200s",
                 plan->removed, plan->there, self->path);
}

/* A plan for some directories counts trees that go as a name each. */
static void count_names (const mirror_sync_t *self, link_plan_t *plan)
{
    dfs_usage_t usage = {0};

    if (dfs_usage (self->here, (dfs_at_t){0, self->path}, &usage, NULL) == 0)
        plan->there = usage.files + usage.directories + usage.others;
    uint64_t most = removal_max (self, plan);
    for (size_t i = 0; i < plan->n_gone && plan->removed <= most; i++) {
        char *path = link_path_join (self->path, plan->gone[i].path);
        if (plan->gone[i].directory &&
            dfs_usage (self->here, (dfs_at_t){0, path}, &usage, NULL) == 0)
            plan->removed += usage.files + usage.directories + usage.others;
        free (path);
    }
}

/* How many of N directories are listed: of others the names are known. */
static size_t count_listed (const link_dir_t *dirs, size_t n)
{
    size_t listed = 0;

    for (size_t i = 0; i < n; i++)
        listed += !dirs[i].names;
    return listed;
}

static bool on_directory (const char *path, uint64_t inode, void *arg)
{
    return change_tracker_note_directory (path, inode, ((mirror_sync_t *)arg)->touched);
}

static int on_settings (const char *path, const list_extra_t *extra, void *arg)
{
    mirror_sync_t *self = arg;
    const link_tree_t from = {self->there, self->tree.source};

    return link_settings_note (self->settings, &from, path, extra, NULL);
}

/* DIRS NULL: all of it, else those N directories. */
static int copy (mirror_sync_t *self, const link_dir_t *dirs, size_t n, dfs_error_t *err)
{
    const link_tree_t from = {self->there, self->tree.source};
    const link_tree_t to = {self->here, self->path};
    const link_scope_t scope = {.dirs = dirs,
                                .n = n,
                                .most = PLAN_MAX,
                                .directory = on_directory,
                                .settings = on_settings,
                                .arg = self,
                                .newest = change_tracker_max_inode (self->touched)};
    const link_apply_options_t options = {
        .remove = true, .pace = on_fetch, .progress = on_progress, .arg = self};
    link_plan_t plan;
    link_progress_t done;

    uint64_t began = clock_mono ();
    if (!dirs)
        link_settings_begin (self->settings);
    int rc = link_compare_in (&from, &to, &scope, &plan, err);
    self->compared = clock_mono () - began;
    self->more = plan.more;
    if (rc == 0 && dirs && plan.n_gone > 0)
        count_names (self, &plan);
    if (rc == 0)
        rc = check_removal (self, &plan, err);
    self->fetched = 0;
    if (rc == 0)
        rc = link_apply (&from, &to, &plan, &options, &done, err);
    if (rc == 0) {
        link_settings_end (self->settings, &plan, !dirs && !plan.more);
        rc = link_settings_save (self->settings, self->here, err);
    }
    if (rc == 0 && (plan.n_changes || plan.n_gone))
        log_info ("round",
                  "path=%s directories=%zu listed=%zu files=%" PRIu64 " bytes=%" PRIu64
                  " fetched=%" PRIu64 " removed=%" PRIu64,
                  self->shown, n, count_listed (dirs, n), done.files, done.bytes,
                  done.fetched, done.removed);
    link_plan_clear (&plan);
    return rc;
}

/* A mirror follows a path. If that leads to another directory now, no list of changes
 * tells. */
static int check_source (mirror_sync_t *self, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    dfs_error_t why;
    int rc = dfs_stat (self->there, self->tree.source, false, &st, &why);

    if (st.inode != self->top)
        change_tracker_invalidate (self->touched);
    self->top = st.inode;
    dfs_stat_clear (&st);
    return rc < 0 ? fail (err, rc, "%.64s:%.200s: %.200s", self->cluster,
                          self->tree.source, why.text)
                  : 0;
}

/* Makes the copy like its home is now, which *VERSION says then. */
static int renew (mirror_sync_t *self, uint64_t *version, dfs_error_t *err)
{
    link_dir_t *dirs = NULL;
    uint64_t began = clock_wall ();
    size_t n = 0;

    if (self->trouble[0] || self->more || self->tree.check ||
        clock_mono () > self->whole_at + WHOLE)
        change_tracker_invalidate (self->touched);
    int rc = check_source (self, err);
    int some = rc < 0 ? rc : change_tracker_collect (self->touched, version, &dirs, &n, err);
    const uint64_t top = self->top;
    rc = some < 0 ? some : check_source (self, err);
    if (rc == 0 && top != self->top) /* it was replaced just now */
        self->more = true;
    else if (rc == 0 && (!some || n > 0)) {
        dfs_read_at (self->there, *version);
        rc = copy (self, dirs, n, err);
        dfs_read_at (self->there, 0);
    }
    if (rc == 0 && !some && !self->more) {
        self->whole_at = clock_mono ();
        self->checked = began;
        log_info ("compared_all", "path=%s seconds=%.1f", self->shown,
                  (double)self->compared / (double)SEC);
    }
    if (rc < 0)
        change_tracker_invalidate (self->touched);
    link_dirs_free (dirs, n);
    return rc;
}

int mirror_sync_round (mirror_sync_t *self, dfs_error_t *err)
{
    dfs_moment_t moment = {0}, here = {0};
    uint64_t now = clock_wall ();
    int rc = dfs_moment (self->there, "0s", &moment, err);

    if (rc < 0)
        return rc;
    bool news = moment.version != self->tree.version || self->trouble[0] ||
                self->more || self->tree.check || change_tracker_has_late_events (self->touched);
    if (news) {
        rc = renew (self, &moment.version, err);
        if (rc < 0)
            return rc;
        if (self->more) { /* the rest comes at once */
            self->compared = 0;
            return 1;
        }
    }
    self->as_of = now;
    self->trouble[0] = 0;
    if (!news && clock_mono () - self->told_at < TELL)
        return 0;
    if (dfs_moment (self->here, "0s", &here, err) == 0)
        self->whole = here.version;
    mirror_sync_report (self, &(sync_report_t){.self = self, .version = moment.version});
    return news;
}
