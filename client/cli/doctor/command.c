/* SPDX-License-Identifier: MPL-2.0 */
/* Implements `dfs-client doctor`, on the main thread. */
#include <stdlib.h>

#include "client/cli/access/gateways.h"
#include "client/cli/doctor/doctor.h"
#include "client/cli/doctor/gateways.h"
#include "client/cli/verbs.h"
#include "client/tool/output.h"
#include "common/clock.h"
#include "common/units.h"

#define STEP_MS     5000
#define STEP_MAX_MS 3600000
#define STEPS       18 /* the time limit, in timeouts of one step */

/* Returns false if the configuration is unusable. A first session tests the user's key,
 * and updates the list of brokers. */
static bool load (doctor_t *self)
{
    char *path = cluster_find (self->options.config, &self->error);

    self->cluster = path ? cluster_load_client (path, &self->error) : NULL;
    free (path);
    if (!self->cluster)
        return false;
    dfs_t *dfs = tool_try (self->options.timeout_ms, true, &self->error);
    if (!dfs)
        return dfs_error_status (self->error.code) == dfs_error_status (DFS_EUNAVAIL);
    self->has_identity = true;
    self->identity = *client_identity (dfs);
    gateways_fetch (dfs, self->cluster, &self->gateways_error);
    dfs_close (&dfs);
    return true;
}

static void examine (doctor_t *self)
{
    self->deadline = clock_mono () + STEPS * MS * self->options.timeout_ms;
    doctor_add_brokers (self);
    doctor_each (self, 0, DOCTOR_THREADS, doctor_check_network);
    const size_t checked = self->n_nodes;
    doctor_add_members (self);
    doctor_each (self, checked, DOCTOR_THREADS, doctor_check_network);
    doctor_check_links (self);
    doctor_check_transfers (self);
    self->gateways = doctor_check_gateways (
        self->cluster, (int)self->options.timeout_ms, &self->gateways_error);
    doctor_compare (self);
}

static bool save_report (const doctor_t *self, const char *path)
{
    json_t *report = doctor_json (self, true);
    FILE *file = fopen (path, "we");
    bool saved = file && json_dumpf (report, file, JSON_INDENT (2)) == 0 &&
                 fputc ('\n', file) != EOF;

    if (file && fclose (file) != 0)
        saved = false;
    if (saved)
        tool_say (
            "saved the report; it names nodes and hosts, but no files or users\n");
    else
        tool_error (path, "cannot save the report: %m");
    json_decref (report);
    return saved;
}

typedef struct doctor_args {
    const char *report;
} doctor_args_t;

const tool_option_t doctor_options[] = {
    {0, "report", "FILE",
     "also save a report for a bug in the local FILE, without secrets or file names",
     TOOL_TEXT (doctor_args_t, report)},
    {0},
};

int verb_doctor (tool_call_t *call)
{
    const char *report = TOOL_ARGS (call, doctor_args_t)->report;
    const uint32_t step = tool_common.timeout_ms ? tool_common.timeout_ms : STEP_MS;
    doctor_t self = {.options = tool_options (step < STEP_MAX_MS ? step : STEP_MAX_MS)};
    self.options.config = tool_common.config;
    self.options.user = tool_common.user;
    self.options.trace = NULL; /* only the main thread may print a trace */
    if (load (&self))
        examine (&self);
    enum dfs_severity state = doctor_state (&self);
    if (tool_common.json)
        out_json (doctor_json (&self, false));
    else if (!tool_common.quiet || state != DFS_SEVERITY_OK)
        doctor_print (&self);
    if (report && !save_report (&self, report))
        state = DFS_SEVERITY_UNKNOWN;
    doctor_clear (&self);
    return (int)state;
}
