/* SPDX-License-Identifier: MPL-2.0 */
/* A change counts as reported only when the command has succeeded. A new leader cannot
 * know the last report of its predecessor, so it reports the state that it finds. */
#include "broker/links/status/alarm.h"

#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "broker/links/health/stall.h"
#include "broker/links/status/status.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/shell.h"
#include "common/thread/thread.h"
#include "msgs/path.h"
#include "msgs/verdict.h"

#define COMMAND_TIMEOUT (60 * SEC)
#define POLL_MS         50

struct alarm {
    verdict_t reported;
    uint64_t differs_since; /* the state has differed from REPORTED since then, or 0 */
    bool running;           /* THREAD must be joined, and owns the members below */
    pthread_t thread;
    verdict_t sending;
    char *command, *dir;
    json_t *details;
    bool succeeded;
    atomic_bool finished, cancel;
};

/* --- the helper thread --- */

static bool await_command (alarm_t *self, pid_t pid)
{
    uint64_t deadline = clock_mono () + COMMAND_TIMEOUT;
    int status = -1;

    while (waitpid (pid, &status, WNOHANG) == 0) {
        if (clock_mono () >= deadline || atomic_load (&self->cancel))
            kill (-pid, SIGKILL);
        poll (NULL, 0, POLL_MS);
    }
    if (status != 0)
        log_error ("alarm_failed", "err=\"the command %s %d\"",
                   WIFEXITED (status) ? "exited with status"
                                      : "timed out or was killed by signal",
                   WIFEXITED (status) ? WEXITSTATUS (status) : WTERMSIG (status));
    return status == 0;
}

static void *run_command (void *arg)
{
    alarm_t *self = arg;
    int input = memfd_create ("alarm", MFD_CLOEXEC);
    pid_t pid = 0;

    if (input < 0 || json_dumpfd (self->details, input, JSON_INDENT (2)) < 0 ||
        write (input, "\n", 1) != 1 || lseek (input, 0, SEEK_SET) < 0 ||
        (errno = shell_spawn (self->command, self->dir, input, STDERR_FILENO,
                              STDERR_FILENO, &pid)))
        log_error ("alarm_failed", "err=\"cannot start the command: %s\"",
                   strerror (errno));
    else
        self->succeeded = await_command (self, pid);
    if (input >= 0)
        close (input);
    atomic_store (&self->finished, true);
    return NULL;
}

/* --- the reactor --- */

static void end_run (alarm_t *self)
{
    if (self->running)
        pthread_join (self->thread, NULL);
    if (self->succeeded)
        self->reported = self->sending;
    free (self->command);
    free (self->dir);
    json_decref (self->details);
    *self = (alarm_t){.reported = self->reported};
}

alarm_t *alarm_new (void)
{
    alarm_t *self = memory_zalloc (sizeof *self);

    self->reported.state = VERDICT_UNKNOWN;
    return self;
}

void alarm_destroy (alarm_t **self_p)
{
    atomic_store (&(*self_p)->cancel, true);
    end_run (*self_p);
    free (*self_p);
    *self_p = NULL;
}

/* Notes can contain paths, which need not be UTF-8. */
static json_t *escaped (const char *text)
{
    char shown[2048];

    return json_string (path_escape (text, strlen (text), shown, sizeof shown));
}

static json_t *describe (const links_t *links, const Dfs__ClusterStatusReply *status)
{
    const alarm_t *self = links->alarm;
    json_t *notes = json_array (), *nodes = json_object ();
    time_t now = (time_t)(clock_wall () / SEC);
    char date[32];
    struct tm tm;

    strftime (date, sizeof date, "%Y-%m-%dT%H:%M:%SZ", gmtime_r (&now, &tm));
    for (size_t i = 0; i < status->n_notes; i++)
        json_array_append_new (notes, escaped (status->notes[i]));
    for (size_t i = 0; i < status->n_brokers; i++)
        json_object_set_new (nodes, status->brokers[i]->name,
                             json_string (status->brokers[i]->role));
    for (size_t i = 0; i < status->n_workers; i++)
        json_object_set_new (nodes, status->workers[i]->name,
                             json_string (status->workers[i]->state));
    return json_pack (
        "{s:o, s:s, s:s, s:s, s:o, s:s, s:s, s:I, s:I, s:o, s:o}", "summary",
        escaped (self->sending.summary), "state", verdict_name (self->sending.state),
        "previous_state", verdict_name (self->reported.state), "health", status->health,
        "cluster", escaped (status->cluster), "broker", links->config.broker->name,
        "time", date, "chunks_under_replicated",
        (json_int_t)status->chunks_under_replicated, "chunks_lost",
        (json_int_t)status->chunks_lost, "nodes", nodes, "notes", notes);
}

static verdict_t judge (const Dfs__ClusterStatusReply *status)
{
    verdict_t verdict = {0};

    for (size_t i = 0; i < status->n_brokers; i++)
        verdict_add_broker (&verdict, status->brokers[i]->name,
                            status->brokers[i]->role);
    for (size_t i = 0; i < status->n_workers; i++) {
        const Dfs__WorkerStatus *worker = status->workers[i];
        verdict_add_worker (&verdict, worker->name, worker->state, worker->condition);
    }
    verdict_finish (&verdict, status->cluster, status->health);
    return verdict;
}

static void start_run (links_t *links, const Dfs__ClusterStatusReply *status)
{
    alarm_t *self = links->alarm;

    log_info ("alarm", "state=%s", verdict_name (self->sending.state));
    self->command = memory_strdup (links->config.cluster->alarm_command);
    self->dir = memory_strdup (links->config.cluster->dir);
    self->details = describe (links, status);
    self->running = thread_start (&self->thread, 0, run_command, self) == 0;
    if (!self->running)
        end_run (self);
}

/* A broker that was removed or replaced finds no leader, although the cluster may be
 * healthy. The broker that rejects its key is running, and reports real failures. */
static bool is_withheld (const links_t *links)
{
    if (links->role == JOURNAL_LEADER || !journal_key_refused (links->journal))
        return false;
    log_warn_limited ("alarm_withheld", "err=\"another broker rejects this broker's "
                                        "key, so it was probably removed\"");
    return true;
}

void alarm_tick (links_t *links)
{
    const cluster_t *cluster = links->config.cluster;
    alarm_t *self = links->alarm;

    if (atomic_load (&self->finished))
        end_run (self);
    if (self->running || links->stopping)
        return;
    if (!cluster->alarm_command ||
        (links->role != JOURNAL_LEADER && links_leader (links))) {
        *self = (alarm_t){.reported.state = VERDICT_UNKNOWN};
        return;
    }
    arena_reset (links->scratch);
    const Dfs__ClusterStatusReply *status = status_build (links, &links->stall->last);
    self->sending = judge (status);
    if (strcmp (self->sending.summary, self->reported.summary) == 0)
        self->differs_since = 0;
    else if (self->differs_since == 0)
        self->differs_since = links->now;
    else if (links->now - self->differs_since >= cluster->alarm_delay_ns &&
             !is_withheld (links))
        start_run (links, status);
}
