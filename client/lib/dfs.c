/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/dfs.h"

#include "client/lib/file/file.h"
#include "client/lib/file/lock.h"
#include "client/lib/file/lock_table.h"
#include "client/lib/get/get.h"
#include "client/lib/keys/dirkeys.h"
#include "client/lib/put/store.h"
#include "client/lib/route/routes.h"
#include "client/lib/util/xattr_cache.h"
#include "config.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/dfs_people.h"
#include "client/lib/session/async.h"
#include "client/lib/session/client.h"
#include "client/lib/session/presence.h"
#include "common/clock.h"
#include "common/process_id.h"
#include "common/units.h"
#include "msgs/auth/keys.h"
#include "msgs/ciphers.h"
#include "msgs/config/cluster_settings.h"
#include "msgs/features.h"
#include "msgs/flush.h"

#define TIMEOUT_DEFAULT (30 * SEC)
#define OPEN_DEFAULT    (15 * SEC)  /* no broker that leads has been found by then */
#define LOOK_EVERY      (400 * MS)  /* whether any broker may be there at all */
#define NONE_WAIT       (2500 * MS) /* for one that is known not to run: a restart */
#define REFUSED_WAIT    (5 * SEC)   /* where that cannot be known, unless told */

const char *dfs_version (void)
{
    return PACKAGE_VERSION;
}

/* Loads the secret key of any broker or worker on this host. */
static int load_node_key (dfs_t *self, dfs_error_t *err)
{
    const cluster_t *cluster = self->cluster;

    self->keys = dirkeys_new (NULL, self->user);
    self->id.secure = cluster->secure;
    for (size_t i = 0; i < cluster->n_brokers + cluster->n_workers; i++) {
        const bool broker = i < cluster->n_brokers;
        const cluster_node_t *node =
            broker ? &cluster->brokers[i] : &cluster->workers[i - cluster->n_brokers];

        if (!cluster->secure ||
            keys_load_secret (cluster->keys_dir, broker ? "broker" : "worker",
                              node->name, &self->id.keys, NULL) == 0)
            return 0;
    }
    return fail (err, DFS_ECONFIG, "cannot read the secret key of any node in %s",
                 cluster->keys_dir);
}

static int load (dfs_t *self, const dfs_options_t *options, dfs_error_t *err)
{
    const char *user = options->user;
    char *path = cluster_find (options->config, err);

    if (!path)
        return err->code;
    self->cluster = cluster_load_client (path, err);
    free (path);
    if (!self->cluster)
        return err->code;
    ciphers_preload (); /* A later lookup could run while the program exits. */
    if (!user || !user[0])
        user = getenv ("DFS_USER");
    self->user = strdup (user && user[0] ? user : self->cluster->user);
    assert (self->user);
    if (strcmp (self->user, FLUSH_NODE_USER) == 0)
        return load_node_key (self, err);
    if (strlen (self->user) > 63)
        return fail (err, DFS_EUSAGE, "user name is too long");
    if (strchr (self->user, '/'))
        return fail (err, DFS_EUSAGE,
                     "invalid user name %s: a user name cannot contain '/'",
                     self->user);
    /* A gateway must not use the vaults of the user under which it runs. */
    self->keys = dirkeys_new (self->as ? NULL : self->cluster->keys_dir, self->user);
    self->id.secure = self->cluster->secure;
    int rc = 0;
    if (self->id.secure)
        rc = keys_load_secret (self->cluster->keys_dir, "user", self->user,
                               &self->id.keys, err);
    if (rc == DFS_ENOENT && (rc = cluster_check_created (self->cluster, err)) == 0)
        rc = fail (
            err, DFS_ECONFIG,
            "cannot find the secret key of user %s: %s/user-%s_secret does not exist",
            self->user, self->cluster->keys_dir, self->user);
    return rc;
}

/* Since when nobody is there to connect to; 0: somebody may be. */
typedef struct absence {
    uint64_t look_at;
    uint64_t none_since, refused_since;
} absence_t;

/* Whether it is no use to wait any longer. */
static bool nobody (const dfs_t *self, absence_t *absence, bool patient)
{
    uint64_t now = clock_mono ();

    if (now < absence->look_at)
        return false;
    enum presence found =
        conn_absent (self->conn) ? presence_look (self->cluster) : PRESENCE_MAYBE;
    if (found != PRESENCE_NONE)
        absence->none_since = 0;
    else if (!absence->none_since)
        absence->none_since = now;
    if (found == PRESENCE_MAYBE)
        absence->refused_since = 0;
    else if (!absence->refused_since)
        absence->refused_since = now;
    absence->look_at = now + LOOK_EVERY;
    return !patient &&
           ((absence->none_since && now - absence->none_since >= NONE_WAIT) ||
            (absence->refused_since && now - absence->refused_since >= REFUSED_WAIT));
}

/* The first connection, as an operation. */
typedef struct door {
    op_t op;
    bool patient; /* the caller wants a broker that is restarted to be waited for */
    absence_t absence;
} door_t;

static void door_begin (op_t *op)
{
    ((door_t *)op)->absence.look_at = op->progress_at + LOOK_EVERY;
}

static void door_turn (op_t *op, uint64_t now)
{
    door_t *door = (door_t *)op;
    dfs_error_t why = {0};

    (void)now;
    if (conn_up (op->dfs->conn))
        op_end (op, 0, NULL, NULL, 0);
    else if (nobody (op->dfs, &door->absence, door->patient))
        op_end (op, conn_failure (op->dfs->conn, &why), why.text, NULL, 0);
}

static void door_abort (op_t *op, int code, const char *text)
{
    op_end (op, code, text, NULL, 0);
}

static int connect_first (dfs_t *self, const dfs_options_t *options, dfs_error_t *err)
{
    static const op_kind_t kind = {
        .begin = door_begin, .turn = door_turn, .abort = door_abort};
    uint64_t patience = options->timeout_ms ? options->timeout_ms * MS : OPEN_DEFAULT;
    door_t door = {.op.patience_ns = patience, .patient = patience > OPEN_DEFAULT};
    call_t call;
    int rc = call_begin (&call, self, err);

    if (rc < 0)
        return rc;
    rc = call_run (&call, &door.op, &kind, err);
    call_end (&call);
    return rc;
}

static void interrupt_remote (dfs_t *dfs, pthread_t thread)
{
    routes_interrupt (dfs->routes, thread);
}

static uint64_t submit_due_jobs (dfs_t *dfs, uint64_t now)
{
    uint64_t gets = get_submit_due (dfs, now), puts = put_submit_due (dfs, now);

    return gets < puts ? gets : puts;
}

static dfs_t *reopen (const dfs_t *dfs, dfs_error_t *err)
{
    const dfs_options_t options = {.config = dfs->cluster->path,
                                   .user = dfs->user,
                                   .timeout_ms = dfs->timeout_ms,
                                   .log = dfs->log,
                                   .log_arg = dfs->log_arg};

    return dfs_open_as (&options, dfs->as, err);
}

static const client_hooks_t hooks = {.reopen = reopen,
                                     .close = dfs_close,
                                     .interrupt = interrupt_remote,
                                     .keep_alive = lock_table_keep_alive,
                                     .session_lost = lock_table_mark_lost,
                                     .turn_ended = get_flush,
                                     .submit_due_jobs = submit_due_jobs,
                                     .wants_frames = get_receives,
                                     .receive_frames = get_receive};

static dfs_t *open_handle (const dfs_options_t *options, const char *as,
                           const char *broker, session_state_t *state, dfs_error_t *err)
{
    static const dfs_options_t none = {0};
    dfs_error_t local;
    dfs_t *self = calloc (1, sizeof *self);

    assert (self);
    if (!options)
        options = &none;
    if (!err)
        err = &local;
    memset (err, 0, sizeof *err);
    self->pid = process_id ();
    self->as = as ? strdup (as) : NULL;
    assert (!as || self->as);
    self->log = options->log;
    self->log_arg = options->log_arg;
    self->trace_done = options->trace;
    self->trace_arg = options->trace_arg;
    snprintf (self->only_broker, sizeof self->only_broker, "%s", broker);
    self->stale = options->stale;
    self->timeout_ms = options->timeout_ms;
    self->timeout_ns = options->timeout_ms ? options->timeout_ms * MS : TIMEOUT_DEFAULT;
    self->hooks = &hooks;
    self->early.state = state ? state : &self->early.own_state;
    pthread_mutex_init (&self->lock, NULL);
    self->calls = call_table_new ();
    self->routes = routes_new (dfs_open, dfs_close);
    self->puts = put_engine_new ();
    self->gets = get_engine_new ();
    self->files = file_table_new ();
    self->xattrs = xattr_cache_new ();
    self->locks = lock_table_new ();
    if (load (self, options, err) < 0 || early_resume (self, err) < 0 ||
        loop_start (self, err) < 0 || connect_first (self, options, err) < 0) {
        dfs_close (&self);
        return NULL;
    }
    return self;
}

dfs_t *dfs_open (const dfs_options_t *options, dfs_error_t *err)
{
    return open_handle (options, NULL, "", NULL, err);
}

dfs_t *dfs_open_as (const dfs_options_t *options, const char *as, dfs_error_t *err)
{
    return open_handle (options, as, "", NULL, err);
}

dfs_t *client_open_broker (const dfs_options_t *options, const char *broker,
                           dfs_error_t *err)
{
    return open_handle (options, NULL, broker, NULL, err);
}

dfs_t *client_open_session (const dfs_options_t *options, session_state_t *state,
                            dfs_error_t *err)
{
    return open_handle (options, NULL, "", state, err);
}

/* Even an empty release raises done_below above all requests of the dead process. If
 * the brokers refuse the release or a rotated key, their timeouts end the session. */
int client_end_session (const dfs_options_t *options, session_state_t *state,
                        uint64_t *inodes, size_t n, dfs_error_t *err)
{
    if (state->session && !state->lost) {
        dfs_t *dfs = client_open_session (options, state, err);
        if (!dfs && err->code != DFS_EAUTH)
            return err->code;
        if (dfs)
            client_hold (dfs);
        const bool failed =
            dfs && (dfs_settle (dfs, err) < 0 ||
                    dfs_error_status (lock_release_inodes (dfs, inodes, n, err)) ==
                        dfs_error_status (DFS_EUNAVAIL));
        dfs_close (&dfs);
        if (failed && !state->lost)
            return err->code;
    }
    state->lost = state->lost || state->tentative;
    state->session = 0;
    return 0;
}

void dfs_close (dfs_t **dfs_p)
{
    dfs_t *self = dfs_p ? *dfs_p : NULL;

    if (!self)
        return;
    *dfs_p = NULL;
    if (self->pid != process_id ())
        return; /* a fork's copy: threads and sockets are the parent's */
    async_destroy (&self->async);
    routes_destroy (&self->routes);
    lock_release_all (self);
    loop_stop (self);
    lock_table_destroy (&self->locks);
    file_table_destroy (&self->files);
    xattr_cache_destroy (&self->xattrs);
    get_engine_destroy (&self->gets);
    put_engine_destroy (&self->puts);
    dirkeys_destroy (&self->keys);
    call_table_destroy (&self->calls);
    cluster_destroy (&self->cluster);
    pthread_mutex_destroy (&self->lock);
    memset (&self->id, 0, sizeof self->id);
    free (self->user);
    free (self->as);
    free (self);
}

void client_limit_bandwidth (dfs_t *dfs, uint64_t rate)
{
    atomic_store (&dfs->bandwidth.rate, rate);
}

void client_watch_replies (dfs_t *dfs, atomic_ullong *since)
{
    dfs->waiting_since = since;
}

const struct sock_identity *client_identity (const dfs_t *dfs)
{
    return &dfs->id;
}

uint64_t client_compliance_max (dfs_t *dfs)
{
    return client_facts (dfs).compliance_max_ns;
}

bool client_lists_settings (dfs_t *dfs)
{
    return client_facts (dfs).level_max >= FEATURE_LISTED_SETTINGS;
}
