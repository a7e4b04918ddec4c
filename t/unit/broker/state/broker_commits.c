/* SPDX-License-Identifier: MPL-2.0 */
/* Tests when the storage thread commits, and when it runs the daily check. */
#include <fcntl.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "broker/core/state.h"
#include "broker/namespace/db/tables.h"
#include "broker/state/storage_private.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/auth/handle.h"
#include "msgs/mark.h"
#include "t/unit/broker/namespace/ns_fixture.h"

enum { FILES = 5000 }; /* they take more than 1 MiB */

typedef struct rig {
    ns_fixture_t *fx;
    mailbox_t *out;
    storage_t *storage;
    uint64_t index;
    uint64_t early_session; /* if it is not 0, its entries are tentative */
    unsigned commits, checks;
    bool altered; /* the result of the last check */
} rig_t;

static void failed (const dfs_error_t *err, void *arg)
{
    (void)arg;
    fail_msg ("%s", err->text);
}

/* The next commit takes a count of CLOSED, posts REACHED, and waits for OPENED. */
static sem_t gate_closed, gate_reached, gate_opened;

static int pass_gate (void *arg, dfs_error_t *err)
{
    (void)arg;
    (void)err;
    if (sem_trywait (&gate_closed) == 0) {
        sem_post (&gate_reached);
        sem_wait (&gate_opened);
    }
    return DFS_OK;
}

static void start (rig_t *self)
{
    storage_config_t config = {
        .dir = self->fx->dir, .failed = failed, .before_commit = pass_gate};
    dfs_error_t err;

    memcpy (config.cluster_id, "cluster-identity", sizeof config.cluster_id);
    config.out = self->out = mailbox_new ();
    self->storage = storage_open (&config, &err);
    assert_non_null (self->storage);
    self->index = storage_applied (self->storage);
    self->commits = self->checks = 0;
}

static void stop (rig_t *self)
{
    storage_close (&self->storage);
    mailbox_destroy (&self->out, mail_free);
}

static int setup (void **state)
{
    static rig_t rig;
    mark_t mark = {.role = "broker", .node = "b1"};
    char path[32];

    ns_setup ((void **)&rig.fx);
    for (int i = 0; i < FILES; i++) {
        snprintf (path, sizeof path, "/%d/file-%d", i / 1000, i);
        assert_ok (ns_put (rig.fx, "cp", path, "A"));
        arena_reset (rig.fx->arena);
    }
    namespace_close (&rig.fx->ns);
    assert_ok (mark_create (rig.fx->dir, &mark, NULL));
    *state = &rig;
    return 0;
}

static int teardown (void **state)
{
    rig_t *self = *state;

    self->fx->ns = namespace_open (self->fx->dir, NULL);
    return ns_teardown ((void **)&self->fx);
}

/* Waits for mail of KIND, and counts the commits and checks until then. */
static mail_t *receive (rig_t *self, enum mail_kind kind)
{
    for (;;) {
        mail_t *mail = mailbox_wait (self->out, 600000);

        assert_non_null (mail);
        self->commits += mail->kind == MAIL_DURABLE;
        self->checks += mail->kind == MAIL_CHECKED;
        if (mail->kind == MAIL_CHECKED)
            self->altered = ((mail_checked_t *)mail)->altered;
        if (mail->kind == kind)
            return mail;
        mail_free (mail);
    }
}

static void make_directory (rig_t *self, const char *parent)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;
    Dfs__OpMkdir body = DFS__OP_MKDIR__INIT;
    Dfs__Op op = DFS__OP__INIT;
    uint8_t bytes[256];
    char path[64];

    snprintf (path, sizeof path, "%s/new-%u", parent, (unsigned)++self->index);
    ns_text (&body.path, path);
    op.op_case = DFS__OP__OP_MKDIR;
    op.mkdir = &body;
    entry.version = 1;
    entry.time_ns = self->fx->time;
    entry.op = &op;
    if (self->early_session)
        set_field (&entry, session, self->early_session);
    const journal_entry_t row = {.index = self->index,
                                 .term = 1,
                                 .delivery = self->early_session ? JOURNAL_EARLY
                                                                 : JOURNAL_COMMITTED,
                                 .data = bytes,
                                 .len = dfs__entry__pack (&entry, bytes)};
    storage_push (self->storage, &mail_entries_new (&row, 1)->head);
}

static size_t count_entries (rig_t *self, const char *path)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__List list = DFS__LIST__INIT;
    job_t *job = job_new ();

    ns_text (&list.path, path);
    set_field (&list, limit, 2000);
    env.body_case = DFS__ENVELOPE__BODY_LIST;
    env.list = &list;
    job->env = &env;
    job->index = self->index;
    dfs__envelope__init (&job->answer);
    storage_push (self->storage, &job->head);
    assert_ptr_equal (receive (self, MAIL_JOB), job);
    assert_null (job->answer.status);
    const size_t n = job->answer.listing->n_entries;
    mail_free (job);
    return n;
}

static void only_a_large_changed_directory_forces_a_commit (void **state)
{
    rig_t *self = *state;
    const uint64_t begun = clock_mono ();

    start (self);
    for (size_t n = 1001; n <= 1025; n++) { /* only the last listing is large */
        make_directory (self, "/1");
        assert_int_equal (count_entries (self, "/1"), n);
    }
    for (int i = 0; i < 30; i++) {
        make_directory (self, "/0");
        assert_int_equal (count_entries (self, "/1"), 1025);
    }
    assert_in_range (self->commits, 1, 1 + (clock_mono () - begun) / (5 * SEC));
    make_directory (self, "/1");
    assert_int_equal (count_entries (self, "/1"), 1026);
    stop (self);
}

/* Flips a bit of the root's inode, as a faulty disk would. */
static void toggle_damage (const rig_t *self)
{
    namespace_t *ns = namespace_open (self->fx->dir, NULL);
    uint8_t key[KEY_MAX], value[256];
    MDB_val k, v;

    assert_ok (state_begin (ns, NULL));
    assert_int_equal (table_seek (&ns->view, T_INODE, NULL, 0, &k, &v, NULL), 1);
    assert_in_range (v.mv_size, 1, sizeof value);
    memcpy (key, k.mv_data, k.mv_size);
    memcpy (value, v.mv_data, v.mv_size);
    value[v.mv_size - 1] ^= 1;
    assert_ok (kv_put (ns->view.kv, ns->view.txn, T_INODE, key, k.mv_size, value,
                       v.mv_size, NULL));
    assert_ok (kv_commit (ns->view.kv, &ns->view.txn, NULL));
    namespace_abandon (&ns);
}

static void a_restart_neither_repeats_a_check_nor_forgets_damage (void **state)
{
    rig_t *self = *state;
    char record[128];

    start (self);
    mail_free (receive (self, MAIL_CHECKED));
    assert_false (self->altered);
    stop (self);

    start (self);
    make_directory (self, "/0");
    mail_free (receive (self, MAIL_DURABLE)); /* later than a check would begin */
    assert_int_equal (self->checks, 0);
    stop (self);

    toggle_damage (self);
    snprintf (record, sizeof record, "%s/namespace/check", self->fx->dir);
    assert_int_equal (unlink (record), 0);
    start (self);
    mail_free (receive (self, MAIL_CHECKED));
    assert_true (self->altered);
    stop (self);

    toggle_damage (self);
    start (self);
    mail_free (receive (self, MAIL_CHECKED));
    assert_true (self->altered);
    mail_free (receive (self, MAIL_CHECKED));
    assert_false (self->altered);
    stop (self);
}

/* Returns the table that the saved position of the check is in. */
static uint32_t saved_table (const rig_t *self)
{
    record_scan_t scan = {0};
    char record[128];

    snprintf (record, sizeof record, "%s/namespace/check", self->fx->dir);
    const int fd = open (record, O_RDONLY);
    if (fd < 0)
        return 0;
    const bool complete = read (fd, &scan, sizeof scan) == sizeof scan;
    close (fd);
    return complete ? scan.table : 0;
}

/* Damage behind the saved position shows that the check has not begun again. */
static void a_check_continues_after_a_restart (void **state)
{
    rig_t *self = *state;

    start (self);
    while (saved_table (self) == 0 && self->checks == 0) {
        make_directory (self, "/0");
        count_entries (self, "/0");
    }
    make_directory (self, "/0");
    stop (self);
    if (saved_table (self) == 0) {
        print_message ("# the check has ended before the broker could be stopped\n");
        return;
    }
    toggle_damage (self);
    start (self);
    make_directory (self, "/0");
    mail_free (receive (self, MAIL_CHECKED));
    assert_false (self->altered);
    stop (self);
    toggle_damage (self);
}

static void a_lookup_overtakes_other_mail (void **state)
{
    rig_t *self = *state;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Stat body = DFS__STAT__INIT;
    ProtobufCBinaryData path;
    job_t *job = job_new ();
    char name[32];

    start (self);
    sem_post (&gate_closed);
    make_directory (self, "/0");
    sem_wait (&gate_reached);
    for (int i = 0; i < 10; i++)
        make_directory (self, "/0");
    snprintf (name, sizeof name, "/0/new-%u", (unsigned)self->index);
    ns_text (&path, name);
    body.paths = &path;
    body.n_paths = 1;
    env.body_case = DFS__ENVELOPE__BODY_STAT;
    env.stat = &body;
    job->env = &env;
    dfs__envelope__init (&job->answer);
    storage_push_lookup (self->storage, job);
    sem_post (&gate_opened);
    assert_ptr_equal (receive (self, MAIL_JOB), job);
    assert_code (job->answer.stat_reply->results[0]->code, DFS_ENOENT);
    mail_free (job);
    stop (self);
}

static void push_event (rig_t *self, const event_t *event)
{
    storage_push (self->storage, &mail_event_new (event)->head);
}

/* The Fetch reads the records of many chunks. Without pauses, only two batches of
 * lookups could be answered before the request that follows the Fetch. */
static void lookups_interrupt_a_step_of_the_core (void **state)
{
    enum { LOOKUPS = 40 };
    rig_t *self = *state;
    event_piece_t pieces[LOOKUPS - 1];
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Stat body = DFS__STAT__INIT;
    job_t *jobs[1 + LOOKUPS];

    for (int i = 0; i < LOOKUPS - 1; i++)
        pieces[i] = (event_piece_t){.test = true};
    env.body_case = DFS__ENVELOPE__BODY_STAT;
    env.stat = &body;
    start (self);
    push_event (self, &(event_t){.type = EVENT_SESSION_OPEN, .u.session.id = 1});
    sem_post (&gate_closed);
    make_directory (self, "/0");
    sem_wait (&gate_reached);
    push_event (
        self,
        &(event_t){.type = EVENT_FETCH,
                   .u.fetch = {.session = 1, .pieces = pieces, .n = LOOKUPS - 1}});
    for (int i = 0; i <= LOOKUPS; i++) {
        jobs[i] = job_new ();
        jobs[i]->env = &env;
        dfs__envelope__init (&jobs[i]->answer);
    }
    storage_push (self->storage, &jobs[LOOKUPS]->head);
    for (int i = 0; i < LOOKUPS; i++)
        storage_push_lookup (self->storage, jobs[i]);
    sem_post (&gate_opened);
    for (int i = 0; i <= LOOKUPS; i++) {
        assert_ptr_equal (receive (self, MAIL_JOB), jobs[i]);
        mail_free (jobs[i]);
    }
    stop (self);
}

/* Opens NAME for SESSION, and checks the entry for which the reply must wait. */
static handle_t open_file (rig_t *self, uint64_t session, const char *name,
                           uint64_t needs)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Open body = DFS__OPEN__INIT;
    ProtobufCBinaryData path;
    job_t *job = job_new ();
    handle_t handle;

    ns_text (&path, name);
    body.paths = &path;
    body.n_paths = 1;
    env.body_case = DFS__ENVELOPE__BODY_OPEN;
    env.open = &body;
    job->env = &env;
    job->session = session;
    dfs__envelope__init (&job->answer);
    storage_push (self->storage, &job->head);
    assert_ptr_equal (receive (self, MAIL_JOB), job);
    assert_int_equal (job->head.needs, needs);
    const ProtobufCBinaryData *bytes = &job->answer.opened->results[0]->handle;
    assert_ok (handle_unpack (bytes->data, bytes->len, self->storage->config.handle_key,
                              &handle, NULL));
    mail_free (job);
    return handle;
}

static void a_tentative_entry_reaches_only_its_session (void **state)
{
    rig_t *self = *state;

    start (self);
    const uint64_t committed = self->index;
    self->early_session = 77;
    make_directory (self, "/0");
    self->early_session = 0;
    push_event (self, &(event_t){.type = EVENT_SESSION_OPEN, .u.session.id = 1});
    assert_int_equal (open_file (self, 77, "/0/file-0", 0).term, handle_term (1));
    assert_int_equal (open_file (self, 78, "/0/file-0", self->index).term, 0);
    const handle_t unrelated = open_file (self, 78, "/1/file-1000", 0);
    assert_int_equal (unrelated.term, 0);
    assert_int_equal (unrelated.since, committed);
    assert_int_equal (self->storage->tables.core->log_index, committed);
    assert_true (self->storage->tables.core->tentative);
    stop (self);
    start (self);
    assert_int_equal (self->index, committed);
    stop (self);
}

static void the_limit_follows_the_disk (void **state)
{
    (void)state;
    assert_int_equal (storage_next_limit (8 * MIB, 8 * MIB, 50 * MS), 16 * MIB);
    assert_int_equal (storage_next_limit (64 * MIB, 64 * MIB, 50 * MS), 64 * MIB);
    assert_int_equal (storage_next_limit (8 * MIB, MIB, 50 * MS), 8 * MIB);
    assert_in_range (storage_next_limit (64 * MIB, 64 * MIB, 2 * SEC), 15 * MIB,
                     16 * MIB);
    assert_int_equal (storage_next_limit (8 * MIB, 8 * MIB, 8 * SEC), 2 * MIB);
    /* A slow sync of a few pages says nothing about the cost of a page. */
    assert_int_equal (storage_next_limit (64 * MIB, 100 * KIB, 2 * SEC), 64 * MIB);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST (only_a_large_changed_directory_forces_a_commit),
        TEST (a_restart_neither_repeats_a_check_nor_forgets_damage),
        TEST (a_check_continues_after_a_restart),
        TEST (a_tentative_entry_reaches_only_its_session),
        TEST (a_lookup_overtakes_other_mail),
        TEST (lookups_interrupt_a_step_of_the_core),
        cmocka_unit_test (the_limit_follows_the_disk),
    };

    sem_init (&gate_closed, 0, 0);
    sem_init (&gate_reached, 0, 0);
    sem_init (&gate_opened, 0, 0);
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("commits and checks", tests, NULL, NULL);
}
