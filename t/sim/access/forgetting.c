/* SPDX-License-Identifier: MPL-2.0 */
/* Ends each seed with the jobs that remove records, between further operations. The
 * model forgets nothing, so the checks compare real requests before and after each job:
 *
 * - Nobody gains access to an old version, or has more than the model allows.
 * - The team keeps its access to the snapshots of a document that editors save.
 * - The rows that this needs neither grow with the saves, nor outlast the history. */
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/heir_table.h"
#include "broker/namespace/records/inode.h"
#include "msgs/caller.h"
#include "t/sim/access/sequences.h"

enum { ROUNDS = 4, SNAPSHOTS = ROUNDS + 2, VERSIONS_MAX = 1024 };

typedef struct version {
    const state_t *then;
    const name_t *name; /* NULL for a noncurrent version */
    unsigned inode;
    set_t by_path, by_number;
} version_t;

typedef struct phase {
    world_t *w;
    struct snapshot {
        const state_t *then;  /* NULL after its removal */
        const char *document; /* its path at that time, or NULL */
    } snapshots[SNAPSHOTS];
    unsigned n_snapshots;
    const char *document; /* its current path, or NULL */
    bool ordinary;        /* no record of the document is missing */
    version_t versions[VERSIONS_MAX];
    unsigned n_versions;
} phase_t;

/* --- readers --- */

static bool reads (world_t *w, unsigned subject, where_t where, uint64_t at)
{
    Dfs__Caller caller = {
        .uid = world_uid (subject), .n_gids = 1, .gids = &(uint32_t){GUEST_UID}};
    const bool local = BIT (subject) & CALLERS;
    dfs_error_t err;
    Dfs__Attr *attr;

    namespace_ask_as (w->fx.ns, local ? MOUNT : subject);
    return namespace_stat_at (w->fx.ns, at, &where, local ? 0 : STAT_OPEN, w->fx.arena,
                              &attr, &err) == 0 &&
           (!local ||
            (namespace_stat_caller (w->fx.ns, &(Dfs__Stat){.at = at, .caller = &caller},
                                    &where, attr, &err) == 0 &&
             attr->caller_access & CALLER_READ));
}

static set_t readers (world_t *w, const version_t *v, bool by_path, set_t subjects)
{
    const where_t where = by_path && v->name
                              ? (where_t){0, v->name->path, strlen (v->name->path)}
                              : (where_t){v->inode, "", 0};
    set_t found = 0;

    arena_reset (w->fx.arena);
    EACH (subject, subjects)
        found |= reads (w, subject, where, v->then->index) ? BIT (subject) : 0;
    return found;
}

static set_t subjects_of (const world_t *w)
{
    return w->now->active & ~BIT (ADMIN) & ~BIT (PUBLIC) & ~BIT (MOUNT);
}

static void add_version (phase_t *self, const state_t *then, const name_t *name,
                         unsigned inode)
{
    world_t *w = self->w;
    version_t *v = &self->versions[self->n_versions];

    if (self->n_versions == VERSIONS_MAX)
        return;
    self->n_versions++;
    *v = (version_t){then, name, inode, 0, 0};
    v->by_path = name ? readers (w, v, true, subjects_of (w)) : ALL;
    v->by_number = readers (w, v, false, subjects_of (w) & PEOPLE);
}

/* Notes the readers of the files in the snapshots, and of some other old versions. */
static void note_readers (phase_t *self)
{
    const state_t *now = self->w->now;

    self->n_versions = 0;
    for (unsigned i = 0; i < self->n_snapshots; i++) {
        const state_t *then = self->snapshots[i].then;

        for (unsigned k = 0; then && k < then->n_names; k++) {
            const name_t *name = &then->names[k],
                         *same = model_find (now, name->dir, name->text);

            if (then->nodes[name->inode].content && (!same || same->hash != name->hash))
                add_version (self, then, name, name->inode);
        }
        for (unsigned k = ROOT; then && k < then->n_nodes; k++)
            if (then->nodes[k].kind == VERSION && then->nodes[k].content)
                add_version (self, then, NULL, k);
    }
    for (const old_name_t *old = self->w->history; old; old = old->next)
        if (chance (self->w, 15))
            add_version (self, old->then, old->name, old->name->inode);
}

static void check_readers (phase_t *self, const char *job)
{
    world_t *w = self->w;

    for (const version_t *v = self->versions; v < self->versions + self->n_versions;
         v++) {
        const node_t *now = &w->now->nodes[v->inode];
        /* The content of a noncurrent version never changes. */
        const set_t known = now->kind == VERSION && now->exists ? now->may[READ] : 0;
        const set_t gain =
            readers (w, v, true, subjects_of (w) & ~v->by_path) |
            readers (w, v, false, subjects_of (w) & PEOPLE & ~v->by_number);
        heirs_t heirs;

        EACH (subject, gain & ~known)
            world_fail (w, "%s has let %s read %s (%u) as of %u", job,
                        world_name (w, subject), v->name ? v->name->path : "a version",
                        v->inode, (unsigned)v->then->index);
        if (v->name)
            EACH (subject, readers (w, v, true,
                                    v->by_path & PEOPLE &
                                        ~model_old_readers (w->now, w->tenancies,
                                                            v->then, v->name, &heirs)))
                world_fail (w, "contrary to the model, %s still reads %s as of %u",
                            world_name (w, subject), v->name->path,
                            (unsigned)v->then->index);
    }
    for (unsigned i = 0; self->ordinary && i < self->n_snapshots; i++) {
        const struct snapshot *s = &self->snapshots[i];

        if (s->then && s->document && w->now->active & BIT (BEN) &&
            !reads (w, BEN, (where_t){0, s->document, strlen (s->document)},
                    s->then->index))
            world_fail (w, "%s has closed the ordinary file %s as of %u", job,
                        s->document, (unsigned)s->then->index);
    }
}

/* --- the document --- */

static void write_file (world_t *w, const char *path)
{
    Dfs__OpCommit *body = NEW (op_commit);

    ns_text (&body->path, path);
    message_set (body, create, true);
    message_set (body, mode, 0644);
    must (w, ADMIN, body);
}

/* Saves PATH in the way of one of the common editors. */
static void save (world_t *w, const char *path, unsigned editor)
{
    const char *backup = world_text (w, "%s~", path),
               *unique = world_text (w, "%s.%u", path, (unsigned)w->index);

    if (editor == 0) {
        write_file (w, unique);
        FROM_TO (rename, ADMIN, unique, path);
        return;
    }
    if (editor == 1)
        remove_tree (w, path);
    else
        FROM_TO (rename, ADMIN, path, editor == 2 ? unique : backup);
    write_file (w, path);
    if (editor == 2 || editor == 3)
        remove_tree (w, editor == 2 ? unique : backup);
}

enum { EDITORS = 5 };

static void edit_document (phase_t *self)
{
    world_t *w = self->w;
    const char *path = self->document;
    const unsigned step = below (w, 20);

    if (path && step < 15)
        save (w, path, step % EDITORS);
    else if (path && step < 19) {
        self->document = world_text (w, "/t/%u/d", (unsigned)w->index);
        make_dir (w, world_text (w, "/t/%u", (unsigned)w->index));
        FROM_TO (rename, ADMIN, path, self->document);
    } else if (path) {
        remove_tree (w, "/t");
        self->document = NULL;
    }
}

static void create_document (phase_t *self)
{
    world_t *w = self->w;
    Dfs__OpShare *flag = NEW (op_share);

    make_dir (w, "/t");
    ns_text (&flag->path, "/t");
    message_set (flag, enforce_modes, true);
    must (w, ADMIN, flag);
    must (w, ADMIN, new_share (w, "/t", 0, CAN_READ));
    write_file (w, self->document = "/t/d");
    self->ordinary = true;
}

/* Announces a move that copies. Later operations may or may not complete it. */
static void announce_copy (world_t *w)
{
    const char *from = pick_path (w, w->now, ANY, REMOVE), *to = pick_target (w, ANY);

    world_apply (w, ADMIN,
                 new_move_step (w, from, to, DFS__RENAME_STEP__RENAME_COPY, false));
}

/* --- the jobs --- */

static void take_snapshot (phase_t *self, const state_t *then)
{
    world_t *w = self->w;
    Dfs__OpSnapshot *body = NEW (op_snapshot);

    body->name = world_text (w, "s%u", self->n_snapshots);
    message_set (body, at, then->index);
    must (w, ADMIN, body);
    self->snapshots[self->n_snapshots++] =
        (struct snapshot){then, then->index == w->index - 1 ? self->document : NULL};
}

static void remove_snapshot (phase_t *self, unsigned i)
{
    world_t *w = self->w;
    Dfs__OpSnapshotRemove *body = NEW (op_snapshot_remove);

    body->name = i < SNAPSHOTS ? world_text (w, "s%u", i) : world_text (w, "x");
    world_apply (w, ADMIN, body);
    if (i < SNAPSHOTS)
        self->snapshots[i].then = NULL;
}

static void prune (world_t *w, uint64_t up_to, unsigned max_records)
{
    Dfs__OpPrune *body = NEW (op_prune);

    body->up_to_time_ns = up_to;
    body->max_records = max_records;
    must (w, LEADER, body);
}

static void erase (phase_t *self)
{
    world_t *w = self->w;
    Dfs__OpErase *body = NEW (op_erase);
    const char *path = pick_name (w, pick_past (w), ANY, READ)->path;

    ns_text (&body->path, *path ? path : "/");
    message_tell (body, up_to, chance (w, 30) ? pick_past (w)->index : 0);
    self->ordinary &= *path != 0;
    world_apply (w, ADMIN, body);
}

static void expire_versions (world_t *w)
{
    Dfs__OpBucket *bucket = NEW (op_bucket);
    Dfs__LifecycleRule *rule = NEW (lifecycle_rule);
    Dfs__OpExpire *body = NEW (op_expire);

    ns_text (&bucket->path, "/v");
    bucket->lifecycle = NEW (lifecycle);
    message_set (bucket->lifecycle, day_ns, SECOND);
    message_set (rule, noncurrent_days, 1);
    message_add (w->arena, bucket->lifecycle, rules, rule);
    world_apply (w, ADMIN, bucket);
    body->max_records = 4096;
    must (w, LEADER, body);
}

static void run_job (phase_t *self)
{
    static const char *const names[] = {"an erasure", "a lifecycle rule",
                                        "the removal of a snapshot", "pruning"};
    world_t *w = self->w;
    const unsigned dice = below (w, 6), job = dice < 3 ? dice : 3;

    if (job == 0)
        erase (self);
    else if (job == 1)
        expire_versions (w);
    else if (job == 2)
        remove_snapshot (self, below (w, self->n_snapshots));
    else
        prune (w, chance (w, 50) ? w->fx.time : pick_past (w)->time,
               chance (w, 30) ? 16 + below (w, 400) : ENTRY_RECORDS);
    check_readers (self, names[job]);
}

/* --- the table --- */

/* Leaves the history as a release without the table would have written it. */
static void drop_table (world_t *w)
{
    namespace_t *ns = w->fx.ns;
    op_t op = {.ns = ns, .view = &ns->view, .scratch = ns->scratch};
    uint8_t key[KEY_MAX] = {0};
    MDB_val k, v;

    assert_ok (state_begin (ns, NULL));
    while (table_seek (op.view, T_HEIR, key, 1, &k, &v, NULL) > 0) {
        uint8_t row[KEY_MAX];

        assert_ok (table_del (&op, T_HEIR, memcpy (row, k.mv_data, k.mv_size),
                              k.mv_size, NULL));
    }
    ns->dirty = true;
}

static size_t count_rows (world_t *w)
{
    prune (w, w->fx.time, ENTRY_RECORDS);
    return table_size (&w->fx.ns->view, T_HEIR);
}

static void check_growth (phase_t *self)
{
    world_t *w = self->w;
    const unsigned editor = below (w, EDITORS);
    size_t rows = 0;

    for (int i = 0; self->document && i < 6; i++) {
        save (w, self->document, editor);
        if (i == 2)
            rows = count_rows (w);
    }
    if (self->document && count_rows (w) > rows)
        world_fail (w, "the table of heirs grows with the saves of editor %u", editor);
}

/* Without history, only a directory for whose names an existing file waits may stay. */
static void check_leftovers (phase_t *self)
{
    world_t *w = self->w;
    view_t *view = &w->fx.ns->view;

    for (unsigned i = 0; i <= SNAPSHOTS; i++)
        remove_snapshot (self, i);
    count_rows (w);
    for (unsigned i = ROOT; i < w->now->n_nodes; i++) {
        Dfs__RecInode *rec;
        uint64_t end;

        if (heir_table_next (view, HEIR_ROW (i), HEIR_WAITER, NULL) > 0 &&
            (inode_latest (view, w->fx.arena, i, &rec, &end, NULL) <= 0 ||
             (end && heir_table_next (view, HEIR_ROW (i, .kind = HEIR_WAITER),
                                      HEIR_WAITER, NULL) <= 0)))
            world_fail (w, "the table of heirs keeps rows of the deleted inode %u", i);
    }
}

void forgetting_run (world_t *w)
{
    static phase_t self;
    Dfs__OpPolicyPast *retention = NEW (op_policy_past);
    const bool upgraded = w->seed % 4 == 3;

    if (w->failure[0])
        return;
    self = (phase_t){.w = w};
    w->forgets = true;
    take_snapshot (&self, w->states[below (w, w->n_states / 4 + 1)]);
    take_snapshot (&self, pick_past (w));
    retention->id = 1;
    message_set (retention, history_ns, 0);
    must (w, LEADER, retention);
    if (upgraded)
        drop_table (w);
    create_document (&self);
    for (int round = 0; round < ROUNDS && !w->failure[0]; round++) {
        take_snapshot (&self, w->now);
        for (unsigned n = below (w, 4); n > 0; n--)
            edit_document (&self);
        if (chance (w, 30))
            announce_copy (w);
        draw_steps (w, 3);
        note_readers (&self);
        for (int n = 0; n < 2 && !w->failure[0]; n++)
            run_job (&self);
    }
    if (!w->failure[0])
        check_growth (&self);
    self.n_versions = 0;
    check_readers (&self, "a later save");
    if (!w->failure[0])
        check_leftovers (&self);
}
