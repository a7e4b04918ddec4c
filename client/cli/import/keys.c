/* SPDX-License-Identifier: MPL-2.0 */
/* Holds the versions of one key, and queues keys for the pool. A listing begins with
 * the newest version, but the import must begin with the oldest. A long list therefore
 * moves to a temporary file, which bounds the memory. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/key_escape.h"
#include "client/lib/internal.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

enum { IN_MEMORY_MAX = 256 };

import_key_t *import_key_new (import_bucket_t *bucket, const char *key,
                              void (*run) (import_key_t *self))
{
    import_key_t *self = memory_zalloc (sizeof *self);
    bool folder;

    *self = (import_key_t){.bucket = bucket,
                           .key = memory_strdup (key),
                           .name = memory_strdup (key),
                           .run = run,
                           .fd = -1};
    key_escape_decode (self->name);
    char *rel = key_path_encode (self->name, &folder);
    self->path =
        memory_printf ("%s//%s%s", bucket->path, rel, folder ? "/" OBJECT_SLASH : "");
    free (rel);
    return self;
}

void import_key_destroy (import_key_t **self_p)
{
    import_key_t *self = *self_p;

    if (!self)
        return;
    if (self->fd >= 0)
        close (self->fd);
    free (self->key);
    free (self->name);
    free (self->path);
    free (self->versions);
    free (self);
    *self_p = NULL;
}

static int spill (import_key_t *self, dfs_error_t *err)
{
    const char *dir = getenv ("TMPDIR");

    dir = dir && *dir ? dir : "/tmp";
    if (self->fd < 0) {
        char *name = memory_printf ("%s/dfs-import-XXXXXX", dir);

        if ((self->fd = mkostemp (name, O_CLOEXEC)) < 0)
            fail_errno (err, "cannot create a temporary file in %s", dir);
        else
            unlink (name);
        free (name);
        if (self->fd < 0)
            return err->code;
    }
    if (io_pwrite (self->fd, self->versions, self->n * sizeof (listed_t),
                   self->spilled * sizeof (listed_t), err) < 0)
        return wrap (err, "cannot write a temporary file in %s", dir);
    self->spilled += self->n;
    self->n = 0;
    return 0;
}

int import_key_add (import_key_t *self, const listed_t *version, dfs_error_t *err)
{
    if (self->n == IN_MEMORY_MAX && spill (self, err) < 0)
        return err->code;
    ARRAY_GROW (self->versions, self->cap, self->n);
    self->versions[self->n++] = *version;
    return 0;
}

int import_key_version (const import_key_t *self, uint64_t index, listed_t *out,
                        dfs_error_t *err)
{
    if (index < self->spilled)
        return io_pread (self->fd, out, sizeof *out, index * sizeof *out, err);
    *out = self->versions[index - self->spilled];
    return 0;
}

void import_wait (import_t *self, size_t max)
{
    pthread_mutex_lock (&self->lock);
    import_report_progress (self);
    while (self->tasks > max) {
        thread_cond_wait (&self->idle, &self->lock, 100 * MS);
        import_report_progress (self);
    }
    pthread_mutex_unlock (&self->lock);
}

void import_key_submit (import_key_t **self_p)
{
    import_t *import = (*self_p)->bucket->import;

    import_wait (import, 2 * import->args->jobs);
    pthread_mutex_lock (&import->lock);
    import->tasks++;
    pthread_mutex_unlock (&import->lock);
    thread_pool_submit (import->pool, *self_p);
    *self_p = NULL;
}

void import_key_task (void *task, void *arg)
{
    import_key_t *key = task;
    import_t *import = arg;

    client_set_caller ((local_user_t){.copies = true});
    if (!import->stopped)
        key->run (key);
    import_key_destroy (&key);
    pthread_mutex_lock (&import->lock);
    import->tasks--;
    pthread_cond_signal (&import->idle);
    pthread_mutex_unlock (&import->lock);
}
