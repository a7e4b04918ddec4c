/* SPDX-License-Identifier: MPL-2.0 */
/* A failed report is not repeated, because the next one replaces it. */
#include "client/tool/reporter.h"

#include <stdlib.h>

#include "client/lib/internal.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/net/interface.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/auth/node_files.h"

#define INTERVAL   (2 * SEC)
#define TIMEOUT_MS 4000

static struct {
    reporter_options_t options;
    pthread_t thread;
    sem_t stop;
} state;

static int report (dfs_t *dfs, dfs_error_t *err)
{
    const reporter_options_t *options = &state.options;
    condition_list_t list = {.arena = arena_new (MIB)};
    Dfs__NodeReport body = DFS__NODE_REPORT__INIT;
    interface_t interface;

    node_files_conditions (&list, options->node);
    if (options->check)
        options->check (&list, options->node);
    body.node = memory_printf ("%s/%s", options->role, options->node);
    if (options->address && interface_find (options->address, &interface, NULL) == 0)
        body.holds_address = interface.has_address;
    body.has_holds_address = options->address != NULL;
    body.conditions = list.items;
    body.n_conditions = list.n;
    const int rc = node_report_send (dfs, &body, err);
    free (body.node);
    arena_destroy (&list.arena);
    return rc;
}

static void *run (void *arg)
{
    const dfs_options_t options = {.config = state.options.config,
                                   .user = state.options.user,
                                   .timeout_ms = TIMEOUT_MS};
    dfs_t *dfs = NULL;
    int previous = 0;
    char text[600];

    do {
        dfs_error_t err = {0};
        /* The old handle stays until a new one opens: it may have the last copy of the
         * key. */
        dfs_t *fresh = !dfs || previous == DFS_EAUTH ? dfs_open (&options, &err) : NULL;

        if (fresh) {
            dfs_close (&dfs);
            dfs = fresh;
        }
        const int rc = dfs ? report (dfs, &err) : err.code;
        if (rc < 0 && rc != previous)
            log_warn ("report_failed", "err=%s",
                      log_quote (text, sizeof text, err.text));
        previous = rc;
    } while (!thread_sem_wait (&state.stop, INTERVAL));
    dfs_close (&dfs);
    return arg;
}

int reporter_start (const reporter_options_t *options, dfs_error_t *err)
{
    state.options = *options;
    sem_init (&state.stop, 0, 0);
    return thread_start (&state.thread, 0, run, NULL) == 0
               ? 0
               : fail (err, DFS_ESYS, "cannot start a thread");
}

void reporter_stop (void *ctx)
{
    (void)ctx;
    sem_post (&state.stop);
    pthread_join (state.thread, NULL);
    sem_destroy (&state.stop);
}
