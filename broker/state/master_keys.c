/* SPDX-License-Identifier: MPL-2.0 */
/* Loads the master keys on a thread of its own, because a key command may take long.
 * The lock guards all members, and is never held while the source is read. */
#include "broker/state/master_keys.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define FIRST_WAIT (2 * SEC) /* of the broker's startup */
#define FIRST_GRACE                                                                    \
    (10 * SEC) /* clients retry for so long during the first attempt                   \
                */
#define RETRY_MIN         SEC
#define COMMAND_RETRY_MAX (15 * SEC) /* a file is read again after RETRY_MIN */
#define WANTED            3
#define IN_USE            2 /* the wanted keys without the next one */

struct master_keys {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    pthread_t thread;
    atomic_bool stopping;
    bool secure;
    key_source_t new_source; /* the thread takes it if its directory is set */
    bool requested;          /* the source is to be read at once */
    bool handover;
    uint64_t started;
    uint64_t wanted[WANTED];
    key_list_t keys;
    master_keys_status_t status;
    uint64_t recheck_ns;           /* between runs of a key command; 0: never */
    uint64_t stored[KEY_LIST_MAX]; /* the IDs that the next start would find */
    dfs_error_t source_error;      /* the reason why it would find none */
};

static bool lacks_wanted (const master_keys_t *self)
{
    for (size_t i = 0; i < WANTED; i++)
        if (self->wanted[i] && !key_list_master (&self->keys, self->wanted[i]))
            return true;
    return false;
}

static void record_source (master_keys_t *self, const key_list_t *keys,
                           const dfs_error_t *err)
{
    memset (self->stored, 0, sizeof self->stored);
    if (!err->code)
        memcpy (self->stored, keys->ids, keys->n * sizeof *keys->ids);
    self->source_error = *err;
}

/* Returns the ID of a key in use that the source lacks, or 0. */
static uint64_t find_unstored (const master_keys_t *self)
{
    for (size_t i = 0; i < IN_USE; i++) {
        bool stored = !self->wanted[i];

        for (size_t k = 0; k < KEY_LIST_MAX; k++)
            stored |= self->stored[k] == self->wanted[i];
        if (!stored)
            return self->wanted[i];
    }
    return 0;
}

/* --- the thread --- */

static void take_keys (master_keys_t *self, const key_list_t *loaded)
{
    key_list_t keys = {0};

    for (size_t i = 0; i < WANTED; i++) {
        const uint8_t *key = key_list_master (&self->keys, self->wanted[i]);
        if (key)
            key_list_add (&keys, key);
    }
    for (size_t i = 0; i < loaded->n; i++) {
        if (!key_list_master (&self->keys, loaded->ids[i]))
            log_info ("master_key_loaded", "id=%016" PRIx64, loaded->ids[i]);
        key_list_add (&keys, loaded->keys[i]);
    }
    self->keys = keys;
    self->status.n = loaded->n;
    memcpy (self->status.ids, loaded->ids, sizeof self->status.ids);
    memcpy (self->status.eligible, loaded->eligible, sizeof self->status.eligible);
    for (size_t i = 0; i < loaded->n; i++)
        self->status.n_eligible += loaded->eligible[i];
    key_list_clear (&keys);
}

static void load (master_keys_t *self, const key_source_t *source)
{
    key_list_t loaded = {0};
    dfs_error_t err = {0};

    self->requested = false;
    pthread_mutex_unlock (&self->lock);
    int rc = self->secure ? key_source_load (source, &self->stopping, &loaded, &err)
                          : fail (&err, DFS_ENOKEY,
                                  "the cluster has 'security = none', so keys would "
                                  "cross the network unencrypted");
    pthread_mutex_lock (&self->lock);
    self->status.n_eligible = 0;
    if (rc == DFS_OK)
        take_keys (self, &loaded);
    else
        self->status.n = 0;
    record_source (self, &loaded, &err);
    self->status.trouble = err;
    self->status.tried = true;
    self->status.loading = self->requested;
    pthread_cond_broadcast (&self->changed);
    key_list_clear (&loaded);
}

static void *run (void *arg)
{
    master_keys_t *self = arg;
    key_source_t source = {0};
    uint64_t delay = RETRY_MIN;

    pthread_mutex_lock (&self->lock);
    while (!atomic_load (&self->stopping)) {
        if (self->new_source.dir) {
            key_source_clear (&source);
            source = self->new_source;
            self->new_source = (key_source_t){0};
        }
        /* Before the cluster is seeded, the ID of its key is not known. */
        const bool repeats = source.command && self->recheck_ns;
        const bool retry =
            lacks_wanted (self) || (repeats && find_unstored (self)) ||
            (source.command && !self->wanted[0] && self->status.n_eligible != 1);
        if (!self->requested && thread_cond_wait (&self->changed, &self->lock,
                                                  retry     ? delay
                                                  : repeats ? self->recheck_ns
                                                            : UINT64_MAX))
            continue;
        if (self->requested || !retry)
            delay = RETRY_MIN;
        else if (source.command)
            delay = 2 * delay < COMMAND_RETRY_MAX ? 2 * delay : COMMAND_RETRY_MAX;
        source.quiet = !self->requested && !retry;
        load (self, &source);
    }
    pthread_mutex_unlock (&self->lock);
    key_source_clear (&source);
    return NULL;
}

master_keys_t *master_keys_new (const cluster_t *cluster)
{
    master_keys_t *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->lock, NULL);
    thread_cond_init (&self->changed);
    self->secure = cluster->secure;
    self->started = clock_mono ();
    master_keys_reload (self, cluster);
    if (thread_start (&self->thread, 0, run, self) != 0)
        abort ();
    pthread_mutex_lock (&self->lock);
    while (!self->status.tried &&
           thread_cond_wait (&self->changed, &self->lock, FIRST_WAIT))
        continue;
    pthread_mutex_unlock (&self->lock);
    return self;
}

void master_keys_destroy (master_keys_t **self_p)
{
    master_keys_t *self = *self_p;

    if (!self)
        return;
    pthread_mutex_lock (&self->lock);
    atomic_store (&self->stopping, true);
    pthread_cond_broadcast (&self->changed);
    pthread_mutex_unlock (&self->lock);
    pthread_join (self->thread, NULL);
    key_source_clear (&self->new_source);
    key_list_clear (&self->keys);
    pthread_cond_destroy (&self->changed);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

/* --- requests to the thread --- */

static void request_load (master_keys_t *self)
{
    self->requested = self->status.loading = true;
    pthread_cond_broadcast (&self->changed);
}

void master_keys_reload (master_keys_t *self, const cluster_t *cluster)
{
    pthread_mutex_lock (&self->lock);
    if (cluster) {
        key_source_clear (&self->new_source);
        key_source_init (&self->new_source, cluster);
        self->recheck_ns = cluster->master_key_recheck_ns;
    }
    request_load (self);
    pthread_mutex_unlock (&self->lock);
}

void master_keys_want (master_keys_t *self, const keys_in_force_t *keys)
{
    const uint64_t wanted[WANTED] = {keys->master, keys->previous, keys->next};

    pthread_mutex_lock (&self->lock);
    if (memcmp (self->wanted, wanted, sizeof wanted) != 0) {
        memcpy (self->wanted, wanted, sizeof wanted);
        if (lacks_wanted (self))
            request_load (self);
    }
    pthread_mutex_unlock (&self->lock);
}

void master_keys_set_handover (master_keys_t *self, bool handover)
{
    pthread_mutex_lock (&self->lock);
    self->handover = handover;
    pthread_mutex_unlock (&self->lock);
}

/* --- using the keys --- */

void master_keys_status (master_keys_t *self, master_keys_status_t *out)
{
    *out = (master_keys_status_t){.tried = true};
    if (!self)
        return;
    pthread_mutex_lock (&self->lock);
    *out = self->status;
    pthread_mutex_unlock (&self->lock);
}

void master_keys_recheck (master_keys_t *self, const cluster_t *cluster)
{
    key_source_t source;
    key_list_t keys = {0};
    dfs_error_t err = {0};

    if (cluster->master_key_command)
        return;
    key_source_init (&source, cluster);
    err.code = key_source_load (&source, NULL, &keys, &err);
    pthread_mutex_lock (&self->lock);
    record_source (self, &keys, &err);
    pthread_mutex_unlock (&self->lock);
    key_list_clear (&keys);
    key_source_clear (&source);
}

int master_keys_check_source (master_keys_t *self, dfs_error_t *err)
{
    int rc = DFS_OK;

    pthread_mutex_lock (&self->lock);
    const uint64_t id = find_unstored (self);
    if (id)
        rc = fail (err, DFS_ENOKEY,
                   "the master key %016" PRIx64 " is only in memory: %.300s", id,
                   self->source_error.code ? self->source_error.text
                                           : "the key source has a different key");
    pthread_mutex_unlock (&self->lock);
    return rc;
}

static int explain_missing (const master_keys_t *self, uint64_t id, dfs_error_t *err)
{
    const master_keys_status_t *status = &self->status;
    const bool soon = self->handover ||
                      (!status->tried && clock_mono () < self->started + FIRST_GRACE);

    return fail (err, soon ? DFS_EAGAIN : DFS_ENOKEY,
                 "the broker lacks the master key %016" PRIx64 ": %.200s (provide the "
                 "key, or run 'dfs-client admin encryption recover' if it is lost)",
                 id,
                 !status->tried         ? "the key is still being loaded"
                 : status->trouble.code ? status->trouble.text
                                        : "its key source has a different key");
}

int master_keys_get (master_keys_t *self, uint64_t id, uint8_t key[SECRET_LEN],
                     dfs_error_t *err)
{
    if (!self || !id)
        return fail (err, DFS_ENOKEY,
                     "the cluster has no master key: an administrator can create one "
                     "with 'dfs-client admin encryption init'");
    pthread_mutex_lock (&self->lock);
    const uint8_t *found = key_list_master (&self->keys, id);
    int rc = found ? DFS_OK : explain_missing (self, id, err);
    if (found && key)
        memcpy (key, found, SECRET_LEN);
    pthread_mutex_unlock (&self->lock);
    return rc;
}

int master_keys_generate (master_keys_t *self, const keys_in_force_t *keys,
                          uint8_t secret[SECRET_LEN], arena_t *arena,
                          Dfs__KeyGeneration **out, dfs_error_t *err)
{
    uint8_t master[SECRET_LEN];
    int rc = master_keys_get (self, keys->master, master, err);

    if (rc < 0)
        return rc;
    rng_secret (secret, SECRET_LEN);
    *out = key_list_wrap (master, keys->recovery, secret, arena);
    explicit_bzero (master, sizeof master);
    return *out ? DFS_OK : fail (err, DFS_ENOKEY, "the public recovery key is invalid");
}

int master_keys_unwrap (master_keys_t *self, const Dfs__KeyGeneration *wrapped,
                        uint8_t secret[SECRET_LEN], dfs_error_t *err)
{
    uint8_t master[SECRET_LEN];
    int rc = master_keys_get (self, wrapped->master->wrapping_key, master, err);

    if (rc == DFS_OK && !keywrap_unwrap (master, &wrapped->master->data, secret))
        rc = fail (err, DFS_ENOKEY,
                   "the master key does not open the stored key of this directory");
    explicit_bzero (master, sizeof master);
    return rc;
}
