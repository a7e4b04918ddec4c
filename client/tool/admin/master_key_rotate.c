/* SPDX-License-Identifier: MPL-2.0 */
/* Drives a change of the master key. The function keeps no state of its own: it derives
 * the next step from the cluster and from the key file, so it can be killed at any
 * point. A new key is in the file before the cluster learns of it, and an old key
 * leaves the file only after the cluster has stopped using it. */
#include "client/tool/admin/master_key.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/internal.h"
#include "client/tool/admin/master_key_file.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define POLL_MS         100
#define CONFIRM_FILE    (5 * SEC) /* for all brokers to confirm a new key */
#define CONFIRM_COMMAND (45 * SEC)
#define CONFIRM_BACKUP  (600 * SEC) /* for a worker to store a new backup */

typedef struct key_rotation {
    dfs_t *dfs;
    const master_key_change_t *change;
    Dfs__MasterKeyReply *status; /* owned; the latest one */
    key_source_t source;
    bool maintains_file; /* this machine has the cluster's key file, or will have it */
    master_key_file_t file;
    bool has_workers;
} key_rotation_t;

/* --- requests --- */

static int query (key_rotation_t *self, Dfs__MasterKeyStep step, dfs_error_t *err)
{
    message_free (&self->status);
    return client_ask (self->dfs, MESSAGE (MasterKey, master_key, .step = step),
                       &self->status, err);
}

static int query_later (key_rotation_t *self, dfs_error_t *err)
{
    poll (NULL, 0, POLL_MS);
    return query (self, DFS__MASTER_KEY_STEP__MASTER_KEY_STATUS, err);
}

/* Lets the leader read its key source again. The leader limits how long that takes. */
static int reload (key_rotation_t *self, dfs_error_t *err)
{
    int rc = query (self, DFS__MASTER_KEY_STEP__MASTER_KEY_RELOAD, err);

    while (rc == 0 && self->status->loading)
        rc = query_later (self, err);
    return rc;
}

/* Runs a step that changes the keys, and then updates the status. */
static int run_step (key_rotation_t *self, Dfs__MasterKeyStep step, uint64_t master,
                     uint8_t *recovery, dfs_error_t *err)
{
    const key_list_t *keys = self->change->recovery_keys;
    Dfs__MasterKey request = DFS__MASTER_KEY__INIT;
    ProtobufCBinaryData secrets[KEY_LIST_MAX];

    request.step = step;
    request.has_master = master != 0;
    request.master = master;
    request.has_recovery = recovery != NULL;
    request.recovery = (ProtobufCBinaryData){recovery ? SECRET_LEN : 0, recovery};
    request.secrets = secrets;
    for (size_t i = 0;
         keys && step != DFS__MASTER_KEY_STEP__MASTER_KEY_ANNOUNCE && i < keys->n; i++)
        secrets[request.n_secrets++] =
            (ProtobufCBinaryData){SECRET_LEN, (uint8_t *)(uintptr_t)keys->keys[i]};
    int rc = client_ask (self->dfs, &request, NULL, err);
    return rc < 0 ? rc : query (self, DFS__MASTER_KEY_STEP__MASTER_KEY_STATUS, err);
}

static bool contains (const uint64_t *ids, size_t n, uint64_t id)
{
    for (size_t i = 0; i < n; i++)
        if (ids[i] == id)
            return true;
    return false;
}

/* --- the key file --- */

/* A file without the current key is maintained only if that key does not exist, and
 * only in the cluster's own directory, which has the other secrets of the brokers. */
static int open_file (key_rotation_t *self, const cluster_t *cluster, dfs_error_t *err)
{
    const enum master_key_goal goal = self->change->goal;

    key_source_init (&self->source, cluster);
    if (!self->source.file || self->status->command)
        return 0;
    int rc = master_key_file_open (&self->file, cluster, self->source.file, err);
    if (rc < 0)
        return rc;
    char *hmac = memory_printf ("%s/cluster-hmac", cluster->keys_dir);
    self->maintains_file =
        key_list_master (&self->file.keys, self->status->keys->master) ||
        ((goal == MASTER_KEY_INIT || goal == MASTER_KEY_RECOVER) &&
         access (hmac, F_OK) == 0);
    free (hmac);
    return self->maintains_file ? master_key_file_check_owner (&self->file, err) : 0;
}

/* Returns true if the cluster has a worker that can store a backup now. */
static bool is_worker_up (key_rotation_t *self)
{
    dfs_status_t status = {0};
    bool up = false;

    self->has_workers = dfs_status (self->dfs, &status, NULL) < 0;
    for (size_t i = 0; i < status.n_workers; i++) {
        const char *state = status.workers[i].state;
        self->has_workers |= strcmp (state, "removed") != 0;
        up |= strcmp (state, "removed") != 0 && strcmp (state, "dead") != 0;
    }
    dfs_status_clear (&status);
    return up;
}

/* Returns 1 once the workers' backup no longer needs the old key, 0 if it still does,
 * or a negative code. The reload makes the leader prompt the workers. */
static int await_backup (key_rotation_t *self, dfs_error_t *err)
{
    const uint64_t deadline = clock_mono () + CONFIRM_BACKUP;
    int rc = reload (self, err);

    if (rc == 0 && !self->status->copied)
        tool_say (
            "waiting for a worker to store a metadata backup under the new key\n");
    while (rc == 0 && !self->status->copied && is_worker_up (self) &&
           clock_mono () < deadline)
        rc = query_later (self, err);
    return rc < 0 ? rc : self->status->copied || !self->has_workers;
}

static bool has_retired (const Dfs__ClusterKeys *keys, const uint64_t *ids, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (contains (keys->retired, keys->n_retired, ids[i]))
            return true;
    return false;
}

static int drop_old_keys (key_rotation_t *self, dfs_error_t *err)
{
    const Dfs__ClusterKeys *keys = self->status->keys;
    const key_list_t *file = &self->file.keys;
    const bool edits = self->maintains_file && self->file.owned &&
                       has_retired (keys, file->ids, file->n) &&
                       key_list_master (file, keys->master);
    const uint32_t serial = keys->serial;

    if (!edits && !has_retired (keys, self->status->loaded, self->status->n_loaded))
        return 0;
    int rc = await_backup (self, err);
    if (rc == 0)
        tool_error (NULL, "warning: keep the old key in the key source, because the "
                          "metadata backups on the "
                          "workers still need it; start the workers, and rotate again");
    if (rc <= 0)
        return rc;
    keys = self->status->keys;
    if (keys->serial != serial)
        return fail (err, DFS_ECONFLICT, "another rotation has started meanwhile");
    if (!edits) {
        tool_say ("now remove the old key %016" PRIx64 " from the brokers' key source, "
                  "unless another cluster uses it\n",
                  keys->retired[0]);
        return 0;
    }
    rc = master_key_file_remove (&self->file, keys->retired, keys->n_retired, err);
    if (rc == 0)
        tool_say ("removed the old key from %s; if brokers run on other hosts, run "
                  "'dfs-cluster deploy' to remove it there\n",
                  self->file.path);
    return rc;
}

/* --- the steps --- */

/* Counts the keys that could become the master key, and sets *ID to one of them. The
 * announced key of an interrupted rotation takes precedence. */
static size_t count_candidates (const key_rotation_t *self, uint64_t *id)
{
    const Dfs__ClusterKeys *keys = self->status->keys;
    const key_list_t *file = self->maintains_file ? &self->file.keys : NULL;
    const uint64_t *ids = file ? file->ids : self->status->loaded;
    const uint8_t *recovery =
        file && keys->recovery.len == SECRET_LEN
            ? key_list_recovery (file, keywrap_id (keys->recovery.data))
            : NULL;
    size_t found = 0;

    for (size_t i = 0; i < (file ? file->n : self->status->n_loaded); i++) {
        if (ids[i] == keys->master || has_retired (keys, &ids[i], 1) ||
            (file && (!file->eligible[i] || file->keys[i] == recovery)))
            continue;
        *id = ids[i];
        if (*id == keys->next)
            return 1;
        found++;
    }
    return found;
}

/* Sets *ID to a key that the cluster has never used. */
static int choose_key (key_rotation_t *self, uint64_t *id, dfs_error_t *err)
{
    const Dfs__MasterKeyReply *status = self->status;
    const size_t found = count_candidates (self, id);

    if (found == 1)
        return 0;
    if (found > 1 && !self->maintains_file)
        return fail (err, DFS_ENOKEY,
                     "the brokers' key source has %zu unused keys: remove all but "
                     "the new master key",
                     found);
    if (!self->maintains_file)
        return fail (
            err, DFS_ENOKEY,
            "the brokers have no new master key%s%.150s%s: add the output of "
            "'dfs-client admin encryption new-key' as a separate line to %s",
            status->trouble ? " (" : "", status->trouble ? status->trouble : "",
            status->trouble ? ")" : "",
            status->command
                ? "the keys that master-key-command prints"
                : "the key file of every broker, or run this command where the "
                  "cluster's directory is");
    return master_key_file_add (&self->file, id, err);
}

/* Lists the brokers that have not confirmed the new key. A recovery needs only the
 * leader, which is not named in the status. */
static bool list_unconfirmed (const key_rotation_t *self, char *text, size_t cap)
{
    const Dfs__MasterKeyReply *status = self->status;
    size_t len = 0;

    text[0] = 0;
    if (self->change->goal == MASTER_KEY_RECOVER &&
        contains (status->loaded, status->n_loaded, status->keys->next))
        return false;
    for (size_t i = 0; i < status->n_brokers && len < cap; i++)
        if (!status->brokers[i]->holds_next)
            len += (size_t)snprintf (text + len, cap - len, "%s%s%s", len ? ", " : "",
                                     status->brokers[i]->name,
                                     status->brokers[i]->reachable ? "" : " (down)");
    return len > 0;
}

static int announce (key_rotation_t *self, uint64_t id, dfs_error_t *err)
{
    const bool command = self->status->command;
    char names[200];
    int rc = self->change->deploy && self->maintains_file
                 ? self->change->deploy (self->change->arg, err)
                 : 0;

    if (rc == 0)
        rc = run_step (self, DFS__MASTER_KEY_STEP__MASTER_KEY_ANNOUNCE, id, NULL, err);
    const uint64_t deadline =
        clock_mono () + (command ? CONFIRM_COMMAND : CONFIRM_FILE);
    while (rc == 0 && list_unconfirmed (self, names, sizeof names)) {
        if (clock_mono () >= deadline)
            return fail (
                err, DFS_ENOKEY,
                "these brokers do not have the new master key %016" PRIx64
                " yet: %s; %s, and then run this command again",
                id, names,
                self->maintains_file
                    ? "make sure that they run, copy the key file to their "
                      "hosts with 'dfs-cluster deploy'"
                    : "make sure that they run, add the key to their key source");
        rc = query_later (self, err);
    }
    return rc;
}

static int finish (key_rotation_t *self, dfs_error_t *err)
{
    int rc = 0;

    while (rc == 0 && self->status->keys->rewrapping)
        rc = run_step (self, DFS__MASTER_KEY_STEP__MASTER_KEY_REWRAP, 0, NULL, err);
    if (rc < 0)
        return rc;
    tool_say ("master key %016" PRIx64 " is in use, and wraps %" PRIu64
              " managed key%s; make a new metadata backup\n",
              self->status->keys->master, self->status->managed,
              self->status->managed == 1 ? "" : "s");
    return drop_old_keys (self, err);
}

/* The recovery key is printed before the switch, so it cannot be lost in a crash. */
static int replace_key (key_rotation_t *self, dfs_error_t *err)
{
    const enum master_key_goal goal = self->change->goal;
    const bool new_recovery =
        goal == MASTER_KEY_INIT || goal == MASTER_KEY_ROTATE_RECOVERY;
    uint8_t recovery[SECRET_LEN];
    uint64_t id = 0;
    int rc = choose_key (self, &id, err);

    if (rc == 0)
        rc = announce (self, id, err);
    if (rc == 0 && new_recovery)
        rc = master_key_new_recovery (recovery, err);
    if (rc == 0)
        rc = run_step (self, DFS__MASTER_KEY_STEP__MASTER_KEY_SWITCH, id,
                       new_recovery ? recovery : NULL, err);
    if (rc == 0)
        rc = finish (self, err);
    if (rc == 0 && goal == MASTER_KEY_ROTATE_RECOVERY)
        tool_say (
            "keep the old recovery key until 'dfs-client admin encryption status' "
            "shows a current copy on the workers; older backups also need it\n");
    return rc;
}

static int recover (key_rotation_t *self, dfs_error_t *err)
{
    const Dfs__MasterKeyReply *status = self->status;
    const Dfs__ClusterKeys *keys = status->keys;
    const uint64_t recovery_id = keywrap_id (keys->recovery.data);

    if (!key_list_recovery (self->change->recovery_keys, recovery_id))
        return fail (err, DFS_ENOKEY,
                     "this is not the cluster's recovery key, which has the ID "
                     "%016" PRIx64,
                     recovery_id);
    /* A key that the brokers have only in memory is lost at their next restart. */
    if (!contains (status->loaded, status->n_loaded, keys->master))
        return replace_key (self, err);
    if (keys->rewrapping)
        return finish (self, err);
    tool_say (
        "the leader's key source has the master key, so there is nothing to recover\n");
    if (self->maintains_file && !key_list_master (&self->file.keys, keys->master))
        tool_error (
            self->file.path,
            "warning: this file lacks the master key: copy it from the leader's host");
    return 0;
}

static int preview (const key_rotation_t *self)
{
    const Dfs__ClusterKeys *keys = self->status->keys;

    printf ("would retire master key %016" PRIx64
            ", which existing backup files need\n",
            keys->previous ? keys->previous : keys->master);
    if (self->maintains_file && self->file.owned)
        printf ("would remove all retired keys from %s\n", self->file.path);
    if (self->change->goal == MASTER_KEY_ROTATE_RECOVERY)
        printf ("would retire recovery key %016" PRIx64 "\n",
                keywrap_id (keys->recovery.data));
    return 0;
}

static int run (key_rotation_t *self, dfs_error_t *err)
{
    const Dfs__ClusterKeys *keys = self->status->keys;
    const enum master_key_goal goal = self->change->goal;

    if (goal == MASTER_KEY_INIT && keys->master)
        return fail (
            err, DFS_EEXIST,
            "the cluster already has a master key: replace it with 'dfs-client "
            "admin encryption rotate'");
    if (goal != MASTER_KEY_INIT && (!keys->master || keys->recovery.len != SECRET_LEN))
        return fail (err, DFS_ENOENT,
                     "the cluster has no master key: create one with 'dfs-client admin "
                     "encryption init'");
    if (self->change->dry_run)
        return preview (self);
    if (goal == MASTER_KEY_ROTATE_RECOVERY && master_key_output_is_lost ())
        return fail (err, DFS_EIO,
                     "cannot print the recovery key: standard output is closed or goes "
                     "to /dev/null");
    if (goal == MASTER_KEY_RECOVER)
        return recover (self, err);
    if (keys->rewrapping) {
        int rc = finish (self, err);
        if (rc < 0 || goal == MASTER_KEY_ROTATE)
            return rc;
    }
    return replace_key (self, err);
}

int master_key_change (dfs_t *dfs, const cluster_t *cluster,
                       const master_key_change_t *change, dfs_error_t *err)
{
    key_rotation_t self = {.dfs = dfs, .change = change};
    int rc = reload (&self, err);

    if (rc == 0)
        rc = open_file (&self, cluster, err);
    if (rc == 0)
        rc = run (&self, err);
    message_free (&self.status);
    master_key_file_close (&self.file);
    key_source_clear (&self.source);
    return rc;
}
