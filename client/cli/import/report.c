/* SPDX-License-Identifier: MPL-2.0 */
/* Prints the changes, the failures and the summary of an import. The JSON object is
 * printed in pieces, because its list of changes can have any length. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/cli/util/preview.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/units.h"

enum { OUTAGES_MAX = 16 };

static const char *const action_names[IMPORT_ACTIONS] = {
    "copy", "update", "delete", "setting", "keep", "extra", "fail"};
static const char *const count_names[IMPORT_ACTIONS] = {
    "copied", "updated", "deleted", "settings", "kept", "extra", "failed"};

static _Thread_local uint64_t thread_failures;

uint64_t import_thread_failures (void)
{
    return thread_failures;
}

void import_report_begin (import_t *self)
{
    if (tool_common.json)
        fputs ("{\"changes\": ", stdout);
    progress_begin (self->label, tool_common.quiet);
}

static json_t *describe (const import_bucket_t *bucket, enum import_action action,
                         const char *key, const char *id)
{
    return json_pack (
        "{s:s, s:o, s:o*, s:o*}", "action", action_names[action], "bucket",
        out_text (bucket->name), action != IMPORT_FAILED && !id ? "setting" : "key",
        key ? out_text (key) : NULL, "version_id", id ? out_text (id) : NULL);
}

static char *subject (const import_bucket_t *bucket, const char *key, const char *id)
{
    id = import_source_id (bucket, id);
    return memory_printf ("%s%s%s%s%s%s", bucket->name, key ? "/" : "", key ? key : "",
                          id ? " (version " : "", id ? id : "", id ? ")" : "");
}

void import_report (import_bucket_t *bucket, enum import_action action, const char *key,
                    const char *id, uint64_t bytes)
{
    import_t *self = bucket->import;

    self->done[action]++;
    self->bytes += bytes;
    self->outages = 0;
    pthread_mutex_lock (&self->lock);
    if (tool_common.json) {
        json_t *change = describe (bucket, action, key, id);

        json_object_set_new (change, "bytes", out_number (bytes));
        out_array_add (&self->changes, change);
    } else if (self->args->dry_run || tool_common.verbose) {
        char *text = key && !id ? memory_printf ("%s: %s", bucket->name, key)
                                : subject (bucket, key, id);

        preview_line (action_names[action], text);
        free (text);
    }
    pthread_mutex_unlock (&self->lock);
}

static bool is_outage (int code)
{
    return code == DFS_EUNAVAIL || code == DFS_ETIMEOUT || code == DFS_ENOREPLICAS ||
           code == DFS_EAUTH || code == DFS_EVERSION || error_full (code);
}

static void stop (import_t *self)
{
    self->stopped = true;
    s3_client_cancel (self->source);
}

void import_report_failure (import_bucket_t *bucket, const char *key, const char *id,
                            const char *what, const dfs_error_t *err)
{
    import_t *self = bucket->import;

    thread_failures++;
    if (self->stopped && err->code == DFS_ECANCELED)
        return;
    char *name = subject (bucket, key, id), *reason = tool_shown (err->text);
    char *text = memory_printf ("cannot import %s: %s", what, reason);

    self->done[IMPORT_FAILED]++;
    pthread_mutex_lock (&self->lock);
    progress_clear ();
    const bool skipped = key && err->code == DFS_ENOKEY && !bucket->encrypted;
    bucket->skipped += skipped;
    if (!skipped || tool_common.verbose)
        tool_error (name, "%s", text);
    if (tool_common.json) {
        json_t *change = describe (bucket, IMPORT_FAILED, key, id);

        json_object_set_new (change, "error", out_text (text));
        out_array_add (&self->changes, change);
    }
    if (is_outage (err->code) && ++self->outages == OUTAGES_MAX) {
        tool_error (NULL, "stopped after %d such failures in a row", OUTAGES_MAX);
        stop (self);
    }
    pthread_mutex_unlock (&self->lock);
    free (name);
    free (reason);
    free (text);
}

bool import_succeeded (import_bucket_t *bucket, int rc, const char *what,
                       const dfs_error_t *err)
{
    if (rc < 0)
        import_report_failure (bucket, NULL, NULL, what, err);
    return rc >= 0;
}

void import_report_note (import_t *self, const char *name, const char *text)
{
    pthread_mutex_lock (&self->lock);
    progress_clear ();
    tool_error (name, "%s", text);
    pthread_mutex_unlock (&self->lock);
}

void import_report_bucket (import_bucket_t *bucket)
{
    const uint64_t n = bucket->skipped;
    char *text = memory_printf ("cannot import %" PRIu64
                                " encrypted version%s (see --verbose), which would be "
                                "stored unencrypted; " IMPORT_PLAINTEXT_HINT,
                                n, n == 1 ? "" : "s");

    if (n > 0)
        import_report_note (bucket->import, bucket->name, text);
    free (text);
}

void import_report_progress (import_t *self)
{
    snprintf (self->label, sizeof self->label,
              "%" PRIu64 " copied, %" PRIu64 " unchanged,",
              (uint64_t)self->done[IMPORT_COPIED], (uint64_t)self->unchanged);
    if (progress_update (&(dfs_progress_t){.bytes = self->received}, NULL) != 0)
        stop (self);
}

static void print_json_summary (import_t *self, bool complete)
{
    json_t *summary = json_pack (
        "{s:b, s:b, s:o, s:o, s:o}", "dry_run", self->args->dry_run, "complete",
        complete, "bytes", out_number (self->bytes), "unchanged",
        out_number (self->unchanged), "unverified", out_number (self->unverified));

    for (int i = 0; i < IMPORT_ACTIONS; i++)
        json_object_set_new (summary, count_names[i], out_number (self->done[i]));
    json_object_set_new (summary, "resumed", out_number (self->resumed));
    out_array_end (&self->changes);
    fputs (", \"summary\": ", stdout);
    out_json (summary);
    puts ("}");
}

static void print_count (uint64_t count, const char *label)
{
    if (count > 0)
        tool_say (", %" PRIu64 " %s", count, label);
}

static void print_summary (import_t *self, bool complete)
{
    const uint64_t copied = self->done[IMPORT_COPIED];
    const uint64_t settings = self->done[IMPORT_SETTING];
    char size[32];

    tool_say ("%s%" PRIu64 " version%s copied (%s)",
              self->args->dry_run ? "dry run: " : "", copied, copied == 1 ? "" : "s",
              units_format_size (size, sizeof size, self->bytes));
    print_count (self->unverified, "verified only by size");
    print_count (self->unchanged, "unchanged");
    print_count (self->resumed, "finished before the interruption");
    print_count (self->done[IMPORT_UPDATED], "with new tags or locks");
    print_count (self->done[IMPORT_DELETED], "deleted");
    print_count (self->done[IMPORT_EXTRA], "not at the source (see --delete)");
    print_count (settings, settings == 1 ? "setting changed" : "settings changed");
    print_count (self->done[IMPORT_KEPT],
                 "with the cluster's settings or locks (see --verbose)");
    print_count (self->done[IMPORT_FAILED], "failed");
    tool_say ("%s\n", complete ? "" : "; the import is incomplete");
}

/* Names the things that the import could not see. */
static void report_omissions (import_t *self)
{
    const char *name;
    json_t *keys;

    json_object_foreach (self->named, name, keys) import_report_note (
        self, name, "--keys names this bucket, but this run has not copied it");
    if (self->met_minio)
        import_report_note (self, NULL,
                            "MinIO's users, service accounts and their policies need a "
                            "separate run with --iam");
    if (self->met_minio && !self->args->keys)
        import_report_note (self, NULL,
                            "MinIO does not list a key a/b while an object a exists; "
                            "such keys need --keys");
}

int import_report_end (import_t *self)
{
    const bool complete = !self->stopped && self->done[IMPORT_FAILED] == 0;

    report_omissions (self);
    progress_end ();
    if (tool_common.json)
        print_json_summary (self, complete);
    else
        print_summary (self, complete);
    return complete ? 0 : TOOL_EXIT_FAILED;
}
