/* SPDX-License-Identifier: MPL-2.0 */
/* Each attempt reads the configuration and the key again, so a mount that waits also
 * picks up a corrected file. */
#include "client/mount/connector.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/dfs_admin.h"
#include "client/mount/recovery.h"
#include "common/error.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "msgs/features.h"

enum { OUTAGE_RETRY_SECONDS = 1, REFUSAL_RETRY_SECONDS = 5 };

struct connector {
    const options_t *options;
    const dfs_options_t *dfs_options;
    pthread_t thread;
    dfs_t *dfs;
    dfs_attr_t root;
    pthread_mutex_t lock; /* protects the following members */
    pthread_cond_t attempted;
    int result;
    dfs_error_t err;
};

/* Below FEATURE_SETID_RULES, a user with the write permission can change a set-ID
 * program or a device node of root. The options of earlier releases still work there.
 */
static int check_privileges (dfs_t *dfs, const options_t *options, dfs_error_t *err)
{
    dfs_level_t level;

    if (!options->privileged)
        return 0;
    int rc = dfs_programs (dfs, &level, NULL, NULL, err);
    if (rc < 0 || level.now >= FEATURE_SETID_RULES)
        return rc;
    rc = fail (err, DFS_EVERSION,
               "set-ID programs and devices are safe only from format level %d on: run "
               "'dfs-client admin upgrade'",
               FEATURE_SETID_RULES);
    if (options->suid.own || options->dev.own)
        return rc;
    fprintf (stderr, "dfs-mount: warning: %s\n", err->text);
    return 0;
}

static int attempt (connector_t *self, dfs_error_t *err)
{
    const char *source = self->options->source;
    const uint64_t known = shared_header ()->root; /* it may have been renamed */
    dfs_attr_t *root = &self->root;

    /* A successor must leave the session to the running server. */
    self->dfs = shared_header ()->server == getpid ()
                    ? recovery_connect (self->dfs_options, err)
                    : dfs_open (self->dfs_options, err);
    if (!self->dfs)
        return err->code;
    /* Other clusters do not know the users of the mount, so do not follow remote
     * links. */
    mount_configure_handle (self->dfs, self->options->shared);
    fence_enable (self->dfs);
    dfs_read_at (self->dfs, self->options->backup);
    int rc = dfs_at_stat (self->dfs, (dfs_at_t){known, known ? "" : source}, true, root,
                          err);
    if (rc == 0 && !S_ISDIR (root->mode))
        rc = fail (err, DFS_ENOTDIR, "%s", dfs_error_text (DFS_ENOTDIR));
    /* All later requests address files by inode. Fail now if the cluster does not
     * support that. */
    if (rc == 0)
        rc = dfs_at_stat (self->dfs, (dfs_at_t){.inode = root->inode, .path = ""},
                          false, root, err);
    if (rc == 0 && !known)
        rc = check_privileges (self->dfs, self->options, err);
    /* After a loss of changes, the mount only reports that loss. */
    if (shared_header ()->session.lost)
        *root = (dfs_attr_t){.inode = known, .mode = S_IFDIR};
    if (rc == 0 || shared_header ()->session.lost)
        return 1;
    dfs_close (&self->dfs);
    return wrap (err, "%s", source);
}

static void *run (void *arg)
{
    connector_t *self = arg;

    for (;;) {
        dfs_error_t err = {0};
        int result = attempt (self, &err);

        pthread_mutex_lock (&self->lock);
        self->result = result;
        self->err = err;
        pthread_cond_signal (&self->attempted);
        pthread_mutex_unlock (&self->lock);
        if (result > 0)
            return NULL;
        sleep (connector_is_refusal (result) ? REFUSAL_RETRY_SECONDS
                                             : OUTAGE_RETRY_SECONDS);
    }
}

connector_t *connector_start (const options_t *options,
                              const dfs_options_t *dfs_options)
{
    connector_t *self = memory_zalloc (sizeof *self);

    self->options = options;
    self->dfs_options = dfs_options;
    pthread_mutex_init (&self->lock, NULL);
    thread_cond_init (&self->attempted);
    if (thread_start (&self->thread, 0, run, self) != 0)
        abort ();
    return self;
}

int connector_wait (connector_t *self, uint64_t ns, dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    while (self->result == 0 && thread_cond_wait (&self->attempted, &self->lock, ns))
        continue;
    int result = self->result;
    *err = self->err;
    pthread_mutex_unlock (&self->lock);
    return result;
}

bool connector_is_refusal (int result)
{
    return result < 0 && dfs_error_status (result) != dfs_error_status (DFS_EUNAVAIL);
}

dfs_t *connector_finish (connector_t **self_p, dfs_attr_t *root)
{
    connector_t *self = *self_p;

    pthread_join (self->thread, NULL);
    dfs_t *dfs = self->dfs;
    *root = self->root;
    pthread_cond_destroy (&self->attempted);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
    return dfs;
}
