/* SPDX-License-Identifier: MPL-2.0 */
/* The storage thread by itself: what is applied and durable, listings of workers that
 * wait behind it, states that are installed. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "broker/state/storage.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/kv.h"
#include "common/units.h"
#include "msgs/mark.h"

#include <cmocka.h> /* last: its macro fail () is not ours */

typedef struct bench {
    char dir[64];
    mailbox_t *out;
    storage_t *storage;
} bench_t;

static void failed (const dfs_error_t *err, void *arg)
{
    (void)arg;
    print_error ("%s\n", err->text);
    abort ();
}

static void open_storage (bench_t *bench)
{
    storage_config_t config = {
        .dir = bench->dir, .cluster_id = {1}, .out = bench->out, .failed = failed};
    dfs_error_t err;

    bench->storage = storage_open (&config, &err);
    if (!bench->storage)
        fail_msg ("%s", err.text);
}

static void free_mail (void *item)
{
    mail_free (item);
}

/* Next mail of KIND; others are freed. */
static void *next_mail (bench_t *bench, enum mail_kind kind)
{
    uint64_t end = clock_mono () + 600 * SEC;

    while (clock_mono () < end) {
        mail_t *mail = mailbox_wait (bench->out, 1000);
        if (mail && mail->kind == kind)
            return mail;
        mail_free (mail);
    }
    fail_msg ("no mail %d", (int)kind);
    return NULL;
}

static void push_op (bench_t *bench, uint64_t index, uint64_t cookie, Dfs__Op *op)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;
    uint8_t bytes[1024];

    entry.version = 1;
    entry.time_ns = 1000 + index;
    entry.has_user = true;
    entry.user = op->op_case != DFS__OP__OP_SEED && /* these are the broker's own */
                 op->op_case != DFS__OP__OP_SESSION_EXPIRE;
    entry.op = op;
    assert_true (dfs__entry__get_packed_size (&entry) <= sizeof bytes);
    journal_entry_t row = {.index = index,
                           .term = 1,
                           .data = bytes,
                           .len = dfs__entry__pack (&entry, bytes),
                           .cookie = cookie};
    storage_push (bench->storage, &mail_entries_new (&row, 1)->head);
}

static void push_seed_at (bench_t *bench, uint32_t level)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSeed seed = DFS__OP_SEED__INIT;
    Dfs__Policy policy = DFS__POLICY__INIT;
    Dfs__Policy *policies = &policy;
    Dfs__User user = DFS__USER__INIT;
    Dfs__User *users = &user;
    uint8_t id[16] = {1};
    char name[] = "storage", admin[] = "admin";

    policy.id = policy.replicas = policy.min_replicas = 1;
    policy.chunk_size = 4 * MIB;
    policy.history_ns = SEC;
    user.id = 1;
    user.name = admin;
    user.has_admin = user.admin = true;
    seed.cluster_id.data = id;
    seed.cluster_id.len = sizeof id;
    seed.name = name;
    seed.feature_level = level;
    seed.incarnation = 1;
    seed.policies = &policies;
    seed.n_policies = 1;
    seed.users = &users;
    seed.n_users = 1;
    op.op_case = DFS__OP__OP_SEED;
    op.seed = &seed;
    push_op (bench, 1, 0, &op);
}

static void push_seed (bench_t *bench)
{
    push_seed_at (bench, 1);
}

static void push_mkdir (bench_t *bench, uint64_t index, const char *path)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMkdir mk = DFS__OP_MKDIR__INIT;
    uint8_t bytes[64];

    mk.path.len = strlen (path);
    memcpy (bytes, path, mk.path.len);
    mk.path.data = bytes;
    op.op_case = DFS__OP__OP_MKDIR;
    op.mkdir = &mk;
    push_op (bench, index, 100 + index, &op);
}

/* A listing asked right after a change was decided sees it, though nothing was
 * committed in between; what was applied is durable a moment later, and there after a
 * restart. */
static void storage (void **state)
{
    bench_t bench = {.out = mailbox_new ()};
    uint8_t root[] = "/";
    char path[32];

    (void)state;
    snprintf (bench.dir, sizeof bench.dir, "/tmp/dfs-storage-XXXXXX");
    assert_non_null (mkdtemp (bench.dir));
    open_storage (&bench);
    assert_int_equal (storage_applied (bench.storage), 0);
    push_seed (&bench);
    mail_directory_t *directory = next_mail (&bench, MAIL_DIRECTORY);
    assert_true (directory->seeded);
    assert_int_equal (directory->n_users, 1);
    assert_non_null (directory->policy);
    mail_free (&directory->head);
    for (uint64_t index = 2; index < 30; index++) {
        snprintf (path, sizeof path, "/d%02llu", (unsigned long long)index);
        push_mkdir (&bench, index, path);
        mail_applied_t *applied = next_mail (&bench, MAIL_APPLIED);
        assert_int_equal (applied->index, index);
        assert_int_equal (applied->n, 1);
        assert_int_equal (applied->rows[0].cookie, 100 + index);
        assert_int_equal (applied->rows[0].result->code, 0);
        mail_free (&applied->head);

        Dfs__Envelope env = DFS__ENVELOPE__INIT;
        Dfs__List list = DFS__LIST__INIT;
        list.path.data = root;
        list.path.len = 1;
        env.body_case = DFS__ENVELOPE__BODY_LIST;
        env.list = &list;
        job_t *job = job_new ();
        job->env = &env;
        job->index = index;
        dfs__envelope__init (&job->answer);
        storage_push (bench.storage, &job->head);
        job = next_mail (&bench, MAIL_JOB);
        assert_null (job->answer.status);
        assert_int_equal (job->answer.listing->n_entries, index - 1);
        mail_free (&job->head);
    }
    push_mkdir (&bench, 30, "/last");
    uint64_t durable = 0;
    while (durable < 30) {
        mail_durable_t *mail = next_mail (&bench, MAIL_DURABLE);
        durable = mail->index;
        mail_free (&mail->head);
    }
    storage_close (&bench.storage);
    open_storage (&bench);
    assert_int_equal (storage_applied (bench.storage), 30);
    /* What clients are told of it is known before the next entry. */
    directory = storage_directory (bench.storage);
    assert_int_equal (directory->bounds.inline_max, 4096);
    mail_free (&directory->head);
    storage_close (&bench.storage);

    /* Another cluster's namespace is refused. */
    storage_config_t config = {
        .dir = bench.dir, .cluster_id = {2}, .out = bench.out, .failed = failed};
    dfs_error_t err;
    assert_null (storage_open (&config, &err));
    assert_int_equal (err.code, DFS_ECLUSTER);
    /* Where there can be none, that is told. */
    config.dir = "/dev/null";
    assert_null (storage_open (&config, &err));
    assert_true (err.code < 0);
    mailbox_destroy (&bench.out, free_mail);
    char command[96];
    snprintf (command, sizeof command, "rm -rf '%s'", bench.dir);
    assert_int_equal (system (command), 0);
}

static void storage_dir (bench_t *bench)
{
    bench->out = mailbox_new ();
    snprintf (bench->dir, sizeof bench->dir, "/tmp/dfs-storage-XXXXXX");
    assert_non_null (mkdtemp (bench->dir));
    open_storage (bench);
}

static void storage_gone (bench_t *bench)
{
    char command[96];

    storage_close (&bench->storage);
    mailbox_destroy (&bench->out, free_mail);
    snprintf (command, sizeof command, "rm -rf '%s'", bench->dir);
    assert_int_equal (system (command), 0);
}

static void wait_durable (bench_t *bench, uint64_t index)
{
    for (uint64_t durable = 0; durable < index;) {
        mail_durable_t *mail = next_mail (bench, MAIL_DURABLE);
        durable = mail->index;
        mail_free (&mail->head);
    }
}

/* The code for PATH as it was after entry AT. */
static int code_at (bench_t *bench, char *path, uint64_t at)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Stat stat = DFS__STAT__INIT;
    ProtobufCBinaryData name = {strlen (path), (uint8_t *)path};
    job_t *job = job_new ();

    stat.paths = &name;
    stat.n_paths = 1;
    stat.has_at = true;
    stat.at = at;
    env.body_case = DFS__ENVELOPE__BODY_STAT;
    env.stat = &stat;
    job->env = &env;
    dfs__envelope__init (&job->answer);
    storage_push (bench->storage, &job->head);
    job = next_mail (bench, MAIL_JOB);
    assert_null (job->answer.status);
    assert_int_equal (job->answer.stat_reply->at, at);
    int code = job->answer.stat_reply->results[0]->code;
    mail_free (&job->head);
    return code;
}

/* Before a commit and after it, by whoever answers. */
static void a_moment_is_told_of_at_once (void **state)
{
    bench_t bench;
    char path[] = "/d";

    (void)state;
    storage_dir (&bench);
    push_seed (&bench);
    push_mkdir (&bench, 2, path);
    for (int i = 0; i < 2; i++) {
        assert_int_equal (code_at (&bench, path, 1), DFS_ENOENT);
        assert_int_equal (code_at (&bench, path, 2), 0);
        assert_int_equal (code_at (&bench, path, 9), DFS_EINVAL);
        if (i == 0) {
            push_mkdir (&bench, 3, "/e");
            wait_durable (&bench, 3);
        }
    }
    storage_gone (&bench);
}

static sem_t gate, at_gate;

static int wait_at_gate (void *arg, dfs_error_t *err)
{
    (void)arg;
    (void)err;
    sem_post (&at_gate);
    while (sem_wait (&gate) < 0)
        ;
    return 0;
}

static void push_event (bench_t *bench, event_t event)
{
    event.now = clock_mono ();
    storage_push (bench->storage, &mail_event_new (&event)->head);
}

/* Worker 1 has a store that nothing is known of. */
static void push_worker (bench_t *bench)
{
    core_store_t store = {.id = {1}, .incarnation = 1, .last_seq = 8};
    event_t event = {.type = EVENT_MEMBER, .u.member = {.id = 1, .name = "w1"}};

    push_event (bench, event);
    event = (event_t){.type = EVENT_WORKER_HELLO};
    event.u.hello = (event_hello_t){
        .worker = 1, .conn = 1, .incarnation = 7, .stores = &store, .n_stores = 1};
    push_event (bench, event);
}

static void push_page (bench_t *bench, uint64_t page, uint64_t n)
{
    core_change_t item = {.kind = CHANGE_STORED, .birth = 1, .length = 10};
    event_t event = {.type = EVENT_CHANGES};

    item.key.digest[0] = (uint8_t)page;
    event.u.changes = (event_changes_t){.worker = 1,
                                        .conn = 1,
                                        .store = {1},
                                        .incarnation = 1,
                                        .first_seq = 8,
                                        .inventory = true,
                                        .inventory_end = page + 1 == n,
                                        .counted = true,
                                        .page = page,
                                        .items = &item,
                                        .n = 1};
    push_event (bench, event);
}

/* Pages that MAIL acknowledges; *SEQ gets what is known of the store then. */
static uint64_t acknowledged (const mail_actions_t *mail, uint64_t *seq)
{
    uint64_t n = 0;

    for (size_t i = 0; i < actions_count (mail->actions); i++) {
        const action_t *action = actions_at (mail->actions, i);

        if (action->type != ACTION_CHANGES_ACK)
            continue;
        n++;
        *seq = action->u.ack.mark.seq;
    }
    return n;
}

/* The log goes before the pages of a worker's listing, whatever came first; those keep
 * their order, and none is left over. */
static void listings_wait (void **state)
{
    enum { PAGES = 200 };
    bench_t bench = {.out = mailbox_new ()};
    dfs_error_t err;
    uint64_t pages = 0, before = UINT64_MAX, seq = 0;

    (void)state;
    sem_init (&gate, 0, 0);
    sem_init (&at_gate, 0, 0);
    snprintf (bench.dir, sizeof bench.dir, "/tmp/dfs-storage-XXXXXX");
    assert_non_null (mkdtemp (bench.dir));
    storage_config_t config = {.dir = bench.dir,
                               .cluster_id = {1},
                               .out = bench.out,
                               .failed = failed,
                               .before_commit = wait_at_gate};
    bench.storage = storage_open (&config, &err);
    assert_non_null (bench.storage);
    push_seed (&bench);
    while (sem_wait (&at_gate) < 0)
        ;
    /* It is busy: all this waits for it. */
    push_worker (&bench);
    for (uint64_t i = 0; i < PAGES; i++)
        push_page (&bench, i, PAGES);
    push_mkdir (&bench, 2, "/d");
    for (int i = 0; i < 1000; i++)
        sem_post (&gate);
    while (pages < PAGES) {
        mail_t *mail = mailbox_wait (bench.out, 600000);
        assert_non_null (mail);
        if (mail->kind == MAIL_APPLIED && ((mail_applied_t *)mail)->index == 2)
            before = pages;
        if (mail->kind == MAIL_ACTIONS) {
            pages += acknowledged ((mail_actions_t *)mail, &seq);
            assert_int_equal (seq, pages == PAGES ? 8 : 0);
        }
        mail_free (mail);
    }
    assert_true (before < PAGES);
    /* What waits when it ends is let go. */
    for (uint64_t i = 0; i < PAGES; i++)
        push_page (&bench, i, PAGES);
    storage_gone (&bench);
    sem_destroy (&gate);
    sem_destroy (&at_gate);
}

static atomic_int commits_refused;

static int refuse_commits (void *arg)
{
    (void)arg;
    return atomic_load (&commits_refused) ? ENOSPC : 0;
}

static void wait_full (bench_t *bench)
{
    uint64_t end = clock_mono () + 600 * SEC;

    while (storage_room (bench->storage) != STORAGE_FULL && clock_mono () < end)
        mail_free (mailbox_wait (bench->out, 10));
    assert_int_equal (storage_room (bench->storage), STORAGE_FULL);
}

/* What is in the log is applied when there is room again, once. */
static void a_full_disk_is_waited_for (void **state)
{
    enum { LAST = 12 };
    bench_t bench;
    char path[32];

    (void)state;
    kv_set_hook (refuse_commits, NULL);
    storage_dir (&bench);
    push_seed (&bench);
    wait_durable (&bench, 1);
    for (int round = 0; round < 2; round++) {
        atomic_store (&commits_refused, 1);
        for (uint64_t i = 2 + 5 * (uint64_t)round; i < 7 + 5 * (uint64_t)round; i++) {
            snprintf (path, sizeof path, "/d%llu", (unsigned long long)i);
            push_mkdir (&bench, i, path);
        }
        wait_full (&bench);
        atomic_store (&commits_refused, 0);
        wait_durable (&bench, 6 + 5 * (uint64_t)round);
        assert_int_equal (storage_room (bench.storage), STORAGE_ROOM);
    }
    push_mkdir (&bench, LAST, "/last");
    wait_durable (&bench, LAST);
    /* One that ends meanwhile has it all in the log. */
    atomic_store (&commits_refused, 1);
    push_mkdir (&bench, LAST + 1, "/later");
    storage_close (&bench.storage);
    atomic_store (&commits_refused, 0);
    open_storage (&bench);
    assert_int_equal (storage_applied (bench.storage), LAST);
    storage_gone (&bench);
    kv_set_hook (NULL, NULL);
}

typedef struct installing {
    storage_t *storage;
    const char *file;
    int code;
} installing_t;

static void *install (void *arg)
{
    installing_t *self = arg;
    dfs_error_t err;

    self->code = storage_install (self->storage, self->file, 1, &err);
    return NULL;
}

/* Who brings a state while there is no room hears that it ends, before it does. */
static void the_end_waits_for_no_room (void **state)
{
    bench_t bench;
    char file[96];
    uint64_t index = 0;
    pthread_t thread;
    dfs_error_t err;

    (void)state;
    kv_set_hook (refuse_commits, NULL);
    storage_dir (&bench);
    push_seed (&bench);
    wait_durable (&bench, 1);
    snprintf (file, sizeof file, "%s/state.part", bench.dir);
    assert_int_equal (storage_copy (bench.storage, file, &index, &err), DFS_OK);
    assert_int_equal (index, 1);
    atomic_store (&commits_refused, 1);
    push_mkdir (&bench, 2, "/d");
    wait_full (&bench);
    installing_t installing = {bench.storage, file, DFS_OK};
    assert_int_equal (pthread_create (&thread, NULL, install, &installing), 0);
    storage_hurry (bench.storage);
    pthread_join (thread, NULL);
    assert_int_equal (installing.code, DFS_EUNAVAIL);
    storage_close (&bench.storage);
    atomic_store (&commits_refused, 0);
    open_storage (&bench);
    assert_int_equal (storage_applied (bench.storage), 1);
    storage_gone (&bench);
    kv_set_hook (NULL, NULL);
}

/* Until it is marked, an older program would begin to work with what it cannot read. */
static void a_directory_is_marked_later (void **state)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLevel raise = DFS__OP_LEVEL__INIT;
    mark_t mark = {.cluster_id = {1}, .role = "broker", .node = "b1"};
    uint64_t end = clock_mono () + 600 * SEC, index = 2;
    bench_t bench;
    char path[32];

    (void)state;
    storage_dir (&bench);
    push_seed (&bench);
    raise.level = 2;
    op.op_case = DFS__OP__OP_LEVEL;
    op.level = &raise;
    push_op (&bench, index, 0, &op);
    wait_durable (&bench, index);
    assert_int_equal (mark_create (bench.dir, &mark, NULL), 0);
    while (mark.level < 2 && clock_mono () < end) {
        snprintf (path, sizeof path, "/d%llu", (unsigned long long)++index);
        push_mkdir (&bench, index, path);
        wait_durable (&bench, index);
        assert_int_equal (mark_read (bench.dir, &mark, NULL), 0);
    }
    assert_int_equal (mark.level, 2);
    storage_gone (&bench);
}

static int totals_with (bench_t *bench)
{
    mail_totals_t *ask = mail_new (MAIL_TOTALS, sizeof *ask);
    int files;

    storage_push (bench->storage, &ask->head);
    ask = next_mail (bench, MAIL_TOTALS);
    files = (int)ask->applied;
    mail_free (&ask->head);
    return files;
}

/* A state that cannot be taken is refused before the old one is touched; one that gets
 * lost on the way leaves a broker that says so. */
static void installed_states (void **state)
{
    bench_t from = {0}, to = {0};
    char file[128], command[192];
    uint64_t index = 0;
    dfs_error_t err;

    (void)state;
    storage_dir (&from);
    push_seed (&from);
    push_mkdir (&from, 2, "/d");
    while (index < 2) {
        mail_durable_t *mail = next_mail (&from, MAIL_DURABLE);
        index = mail->index;
        mail_free (&mail->head);
    }
    storage_dir (&to);
    snprintf (file, sizeof file, "%s/state.part", to.dir);
    assert_int_equal (storage_copy (from.storage, file, &index, &err), DFS_OK);
    assert_int_equal (index, 2);
    assert_int_equal (
        storage_check (to.storage, &(journal_copy_t){.path = file, .index = 3}, &err),
        DFS_EDAMAGED);
    assert_int_equal (storage_install (to.storage, file, 3, &err), DFS_EDAMAGED);
    snprintf (command, sizeof command, "echo nothing > %s/no.mdb", to.dir);
    assert_int_equal (system (command), 0);
    snprintf (command, sizeof command, "%s/no.mdb", to.dir);
    assert_true (storage_install (to.storage, command, 2, &err) < 0);
    assert_int_equal (totals_with (&to), 0);
    assert_int_equal (storage_install (to.storage, file, 2, &err), DFS_OK);
    assert_int_equal (totals_with (&to), 2);

    bench_t other = {0}; /* of another cluster */
    other.out = mailbox_new ();
    snprintf (other.dir, sizeof other.dir, "/tmp/dfs-storage-XXXXXX");
    assert_non_null (mkdtemp (other.dir));
    storage_config_t config = {
        .dir = other.dir, .cluster_id = {2}, .out = other.out, .failed = failed};
    other.storage = storage_open (&config, &err);
    assert_non_null (other.storage);
    snprintf (file, sizeof file, "%s/state.part", other.dir);
    assert_int_equal (storage_copy (from.storage, file, &index, &err), DFS_OK);
    assert_int_equal (storage_check (other.storage,
                                     &(journal_copy_t){.path = file, .index = 2}, &err),
                      DFS_ECLUSTER);
    assert_int_equal (storage_install (other.storage, file, 2, &err), DFS_ECLUSTER);
    assert_int_equal (totals_with (&other), 0);
    storage_gone (&other);

    snprintf (file, sizeof file, "%s/state.part", to.dir);
    assert_int_equal (storage_copy (from.storage, file, &index, &err), DFS_OK);
    snprintf (command, sizeof command, "rm -r '%s/namespace'", to.dir);
    assert_int_equal (system (command), 0);
    assert_true (storage_install (to.storage, file, 2, &err) < 0);
    mail_totals_t *ask = mail_new (MAIL_TOTALS, sizeof *ask);
    storage_push (to.storage, &ask->head);
    job_t *job = job_new ();
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    job->env = &env;
    dfs__envelope__init (&job->answer);
    storage_push (to.storage, &job->head);
    job = next_mail (&to, MAIL_JOB);
    assert_int_equal (job->answer.status->code, DFS_EUNAVAIL);
    mail_free (&job->head);
    assert_true (storage_install (to.storage, file, 2, &err) < 0);
    storage_gone (&to);
    storage_gone (&from);
}

static atomic_bool closing;

/* A copy of the namespace begins, and takes a while longer than what ends meanwhile. */
static int slow_copy (enum io_op op, int fd, const char *path, const char *path2,
                      uint64_t offset, uint64_t len, const struct iovec *iov,
                      int iovcnt, void *arg)
{
    (void)fd;
    (void)path2;
    (void)offset;
    (void)iov;
    (void)iovcnt;
    (void)arg;
    if (op != IO_OPEN || !(len & O_CREAT) || !strstr (path, "backup.copy"))
        return 0;
    sem_post (&at_gate);
    while (!atomic_load (&closing))
        usleep (1000);
    usleep (300000);
    return 0;
}

/* The tables stay open for a backup that has begun. */
static void a_backup_at_the_end (void **state)
{
    const io_hook_t hook = {.before = slow_copy};
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Backup ask = DFS__BACKUP__INIT;
    bench_t bench;

    (void)state;
    sem_init (&at_gate, 0, 0);
    storage_dir (&bench);
    push_seed (&bench);
    wait_durable (&bench, 1);
    io_set_hook (&hook);
    env.body_case = DFS__ENVELOPE__BODY_BACKUP;
    env.backup = &ask;
    job_t *job = job_new ();
    job->env = &env;
    dfs__envelope__init (&job->answer);
    storage_push (bench.storage, &job->head);
    while (sem_wait (&at_gate) < 0)
        ;
    atomic_store (&closing, true);
    storage_close (&bench.storage);
    io_set_hook (NULL);
    job = next_mail (&bench, MAIL_JOB);
    assert_null (job->answer.status);
    assert_int_equal (job->answer.backup_reply->index, 1);
    assert_true (job->answer.backup_reply->piece.len > 0);
    mail_free (&job->head);
    storage_gone (&bench);
    sem_destroy (&at_gate);
}

/* A wipe that began during the copy would cancel it, or else wait here for its end. */
static void a_wipe_waits_for_a_copy (void **state)
{
    const io_hook_t hook = {.before = slow_copy};
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Backup ask = DFS__BACKUP__INIT;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSessionExpire clear = DFS__OP_SESSION_EXPIRE__INIT;
    bench_t bench;

    (void)state;
    atomic_store (&closing, false);
    sem_init (&at_gate, 0, 0);
    storage_dir (&bench);
    push_seed_at (&bench, 6);
    wait_durable (&bench, 1);
    io_set_hook (&hook);
    env.body_case = DFS__ENVELOPE__BODY_BACKUP;
    env.backup = &ask;
    job_t *job = job_new ();
    job->env = &env;
    dfs__envelope__init (&job->answer);
    storage_push (bench.storage, &job->head);
    while (sem_wait (&at_gate) < 0)
        ;
    clear.has_clear_traces = clear.clear_traces = true;
    op.op_case = DFS__OP__OP_SESSION_EXPIRE;
    op.session_expire = &clear;
    push_op (&bench, 2, 0, &op);
    wait_durable (&bench, 2);
    push_mkdir (&bench, 3, "/a");
    wait_durable (&bench, 3);
    atomic_store (&closing, true);
    storage_gone (&bench);
    io_set_hook (NULL);
    sem_destroy (&at_gate);
}

/* Metadata that may be corrupt must not spread to other brokers. */
static void doubted_metadata_is_not_copied (void **state)
{
    bench_t bench;
    char file[96];
    uint64_t index = 0;
    dfs_error_t err;

    (void)state;
    storage_dir (&bench);
    push_seed (&bench);
    wait_durable (&bench, 1);
    snprintf (file, sizeof file, "%s/state.part", bench.dir);
    storage_doubt (bench.storage, true);
    assert_int_equal (storage_copy (bench.storage, file, &index, &err), DFS_EDAMAGED);
    storage_doubt (bench.storage, false);
    assert_int_equal (storage_copy (bench.storage, file, &index, &err), DFS_OK);
    storage_gone (&bench);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (storage),
        cmocka_unit_test (a_moment_is_told_of_at_once),
        cmocka_unit_test (listings_wait),
        cmocka_unit_test (installed_states),
        cmocka_unit_test (a_full_disk_is_waited_for),
        cmocka_unit_test (the_end_waits_for_no_room),
        cmocka_unit_test (a_directory_is_marked_later),
        cmocka_unit_test (a_backup_at_the_end),
        cmocka_unit_test (a_wipe_waits_for_a_copy),
        cmocka_unit_test (doubted_metadata_is_not_copied),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("broker_storage", tests, NULL, NULL);
}
