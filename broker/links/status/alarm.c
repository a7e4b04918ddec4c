/* SPDX-License-Identifier: MPL-2.0 */
/* A change counts as reported only when the command has succeeded. A new leader cannot
 * know the last report of its predecessor, so it reports the state that it finds. */
#include "broker/links/status/alarm.h"

#include <jansson.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "broker/links/conditions/conditions.h"
#include "broker/links/status/alarm_message.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/process.h"
#include "common/thread/thread.h"
#include "msgs/health/condition.h"
#include "msgs/path.h"

#define COMMAND_TIMEOUT (60 * SEC)
#define DISCOVERY_TIME  (30 * SEC) /* a new leader has listed all old faults by then */

typedef struct verdict {
    uint32_t state;
    uint64_t conditions; /* the sum of the IDs of those that are not muted */
} verdict_t;

struct alarm {
    verdict_t reported;
    json_t *delivered;      /* the details of REPORTED, or NULL */
    uint64_t differs_since; /* the state has differed from REPORTED since then, or 0 */
    bool running;           /* THREAD must be joined, and owns the members below */
    pthread_t thread;
    verdict_t sending;
    char *command, *dir, *subject, *body;
    json_t *details;
    char *error; /* NULL if the command has succeeded */
    atomic_bool finished, cancel;
};

/* --- the helper thread --- */

static void *run_command (void *arg)
{
    alarm_t *self = arg;
    char *details = json_dumps (self->details, JSON_INDENT (2));
    char *input = memory_printf ("%s\n", details ? details : "{}");
    dfs_error_t err;
    size_t n = 0;

    while (environ[n])
        n++;
    char **env = memcpy (memory_calloc (n + 3, sizeof *env), environ, n * sizeof *env);
    env[n] = memory_printf ("DFS_ALARM_SUBJECT=%s", self->subject);
    env[n + 1] = memory_printf ("DFS_ALARM_BODY=%s", self->body);
    subprocess_t run = {.argv = WORDS ("/bin/sh", "-c", self->command),
                        .name = "the command",
                        .dir = self->dir,
                        .env = env,
                        .input = input,
                        .out.fd = STDERR_FILENO,
                        .timeout_ns = COMMAND_TIMEOUT,
                        .cancel = &self->cancel,
                        .detached = true};
    if (process_run (&run, &err) < 0) {
        self->error = memory_strdup (err.text);
        log_error ("alarm_failed", "err=\"%s\"", self->error);
    }
    free (env[n]);
    free (env[n + 1]);
    free (env);
    free (input);
    free (details);
    atomic_store (&self->finished, true);
    return NULL;
}

/* --- the reactor --- */

static void end_run (alarm_t *self)
{
    if (self->running)
        pthread_join (self->thread, NULL);
    if (self->running && !self->error) {
        self->reported = self->sending;
        json_decref (self->delivered);
        self->delivered = json_incref (self->details);
    }
    free (self->error);
    free (self->subject);
    free (self->body);
    free (self->command);
    free (self->dir);
    json_decref (self->details);
    *self = (alarm_t){.reported = self->reported, .delivered = self->delivered};
}

alarm_t *alarm_new (void)
{
    alarm_t *self = memory_zalloc (sizeof *self);

    self->reported.state = SEVERITY_UNKNOWN;
    return self;
}

void alarm_destroy (alarm_t **self_p)
{
    atomic_store (&(*self_p)->cancel, true);
    end_run (*self_p);
    json_decref ((*self_p)->delivered);
    free (*self_p);
    *self_p = NULL;
}

/* Notes can contain paths, which need not be UTF-8. */
static json_t *escaped (const char *text)
{
    char shown[2048];

    return json_string (path_escape (text, strlen (text), shown, sizeof shown));
}

static json_t *date_or_null (uint64_t ns)
{
    const time_t second = (time_t)(ns / SEC);
    char date[32];
    struct tm tm;

    strftime (date, sizeof date, "%Y-%m-%dT%H:%M:%SZ", gmtime_r (&second, &tm));
    return ns ? json_string (date) : json_null ();
}

static json_t *describe_condition (const Dfs__Condition *c)
{
    json_t *objects = json_array ();

    for (size_t i = 0; i < c->n_objects; i++)
        json_array_append_new (objects, escaped (c->objects[i]));
    return json_pack ("{s:o, s:s, s:o, s:o, s:o, s:o, s:o}", "code", escaped (c->code),
                      "severity", severity_name (c->severity), "objects", objects,
                      "since", date_or_null (c->since_ns), "text", escaped (c->text),
                      "remedy", escaped (c->remedy), "muted_until",
                      date_or_null (c->muted_until_ns));
}

static json_t *describe (const links_t *links, const Dfs__ClusterStatusReply *status)
{
    const alarm_t *self = links->alarm;
    json_t *notes = json_array (), *nodes = json_object ();
    json_t *conditions = json_array ();

    for (size_t i = 0; i < status->n_conditions; i++)
        json_array_append_new (conditions, describe_condition (status->conditions[i]));
    for (size_t i = 0; i < status->n_notes; i++)
        json_array_append_new (notes, escaped (status->notes[i]));
    for (size_t i = 0; i < status->n_brokers; i++)
        json_object_set_new (nodes, status->brokers[i]->name,
                             json_string (status->brokers[i]->role));
    for (size_t i = 0; i < status->n_workers; i++)
        json_object_set_new (nodes, status->workers[i]->name,
                             json_string (status->workers[i]->state));
    return json_pack ("{s:o, s:s, s:s, s:s, s:o, s:s, s:o, s:o, s:I, s:I, s:o, s:o}",
                      "summary", escaped (status->summary), "state",
                      severity_state (self->sending.state), "previous_state",
                      severity_state (self->reported.state), "health", status->health,
                      "cluster", escaped (status->cluster), "broker",
                      links->config.broker->name, "time", date_or_null (clock_wall ()),
                      "conditions", conditions, "chunks_under_replicated",
                      (json_int_t)status->chunks_under_replicated, "chunks_lost",
                      (json_int_t)status->chunks_lost, "nodes", nodes, "notes", notes);
}

static verdict_t verdict_of (const Dfs__ClusterStatusReply *status)
{
    verdict_t verdict = {.state = status->state};

    for (size_t i = 0; i < status->n_conditions; i++)
        if (!status->conditions[i]->muted_until_ns)
            verdict.conditions += condition_id (status->conditions[i]);
    return verdict;
}

static void start_run (links_t *links, const Dfs__ClusterStatusReply *status)
{
    alarm_t *self = links->alarm;

    log_info ("alarm", "state=%s", severity_state (self->sending.state));
    self->command = memory_strdup (links->config.cluster->alarm_command);
    self->dir = memory_strdup (links->config.cluster->dir);
    self->details = describe (links, status);
    self->subject =
        alarm_subject (links->config.cluster, self->details, self->delivered);
    self->body = alarm_body (links->config.cluster, self->details, self->delivered);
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

/* A report that arrives disproves ALARM_FAILED, so no report has that condition. */
static void omit_own_failure (links_t *links, Dfs__ClusterStatusReply *status)
{
    condition_list_t list = {.arena = links->scratch, .items = status->conditions};

    for (size_t i = 0; i < status->n_conditions; i++)
        if (strcmp (list.items[i]->code, condition_kinds[COND_ALARM_FAILED].code) != 0)
            list.items[list.n++] = list.items[i];
    condition_publish (&list, status);
}

/* The delay of a condition starts again on a new leader, which must not announce a
 * recovery meanwhile. */
static bool is_premature (const links_t *links, const Dfs__ClusterStatusReply *status)
{
    return status->state == SEVERITY_OK && conditions_pending (links) &&
           links_time_since (links, links->role_at) < DISCOVERY_TIME;
}

void alarm_tick (links_t *links, Dfs__ClusterStatusReply *status)
{
    const cluster_t *cluster = links->config.cluster;
    alarm_t *self = links->alarm;

    if (atomic_load (&self->finished)) {
        snprintf (links->alarm_error, sizeof links->alarm_error, "%s",
                  self->error ? self->error : "");
        end_run (self);
    }
    if (self->running || links->stopping)
        return;
    if (!cluster->alarm_command ||
        (links->role != JOURNAL_LEADER && links_leader (links))) {
        links->alarm_error[0] = 0;
        json_decref (self->delivered);
        *self = (alarm_t){.reported.state = SEVERITY_UNKNOWN};
        return;
    }
    omit_own_failure (links, status);
    self->sending = verdict_of (status);
    if (!links->alarm_error[0] && self->sending.state == self->reported.state &&
        self->sending.conditions == self->reported.conditions)
        self->differs_since = 0;
    else if (self->differs_since == 0)
        self->differs_since = links->now;
    else if (links->now - self->differs_since >= cluster->alarm_delay_ns &&
             !is_premature (links, status) && !is_withheld (links))
        start_run (links, status);
}
