/* SPDX-License-Identifier: MPL-2.0 */
/* If a release fails, or this process ends too, the timeouts of the brokers apply. */
#include "client/mount/background/former_session.h"

#include <stdlib.h>

#include "client/mount/state/handles.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define GRACE_PERIOD (30 * SEC)

static struct {
    dfs_options_t options;
    session_state_t state;
    uint64_t session, deadline;
    struct {
        uint64_t node, inode;
    } * locked;
    size_t n, cap;
} self;

int former_session_end (const dfs_options_t *options, dfs_error_t *err)
{
    session_state_t *state = &shared_header ()->session;
    saved_file_t **files = shared_list (SHARED_FILE);
    uint64_t *inodes = NULL;
    size_t n = 0, cap = 0;

    if (!shared_header ()->root) /* no server has used the session */
        *state = (session_state_t){0};
    if (!self.session)
        self.session = state->session;
    self.n = 0;
    for (size_t i = 0; files[i]; i++)
        if (files[i]->locked) {
            ARRAY_GROW (self.locked, self.cap, self.n);
            self.locked[self.n].node = files[i]->node;
            self.locked[self.n++].inode = files[i]->inode;
        } else {
            ARRAY_GROW (inodes, cap, n);
            inodes[n++] = files[i]->inode;
        }
    const int rc = client_end_session (options, state, inodes, n, err);
    self.state = *state;
    self.options = *options;
    self.options.timeout_ms = 10 * 1000; /* an unmount waits for the task */
    free (inodes);
    free (files);
    return rc;
}

static uint64_t release_closed (void *nodes)
{
    uint64_t *inodes = memory_alloc (self.n * sizeof *inodes);
    size_t n = 0;

    for (size_t i = self.n; i-- > 0;)
        if (clock_mono () > self.deadline ||
            !node_table_has_lost_lockers (nodes, self.locked[i].node)) {
            inodes[n++] = self.locked[i].inode;
            self.locked[i] = self.locked[--self.n];
        }
    self.state.session = self.session;
    if (n > 0)
        client_end_session (&self.options, &self.state, inodes, n, &(dfs_error_t){0});
    free (inodes);
    return self.n > 0 ? 50 * MS : PERIODIC_TASK_SLEEP;
}

periodic_task_t *former_session_watch (dfs_t *dfs, node_table_t *nodes)
{
    self.deadline = clock_mono () + GRACE_PERIOD;
    return self.n > 0 ? periodic_task_new (dfs, release_closed, nodes) : NULL;
}
