/* SPDX-License-Identifier: MPL-2.0 */
/* Prints the changes and the summary of a sync. The JSON object is printed in pieces,
 * because its list of changes can have any length. */
#include <inttypes.h>
#include <stdlib.h>

#include "client/cli/sync/sync.h"
#include "client/cli/util/preview.h"
#include "client/tool/tool.h"
#include "common/units.h"

static const char *const action_names[SYNC_ACTIONS] = {"copy",   "mkdir",  "attributes",
                                                       "delete", "rename", "link"};
static const char *const count_names[SYNC_ACTIONS] = {"copied",  "created", "updated",
                                                      "deleted", "renamed", "linked"};

void sync_report_error (sync_t *self, const sync_tree_t *tree, const char *rel,
                        const char *text)
{
    char *path = sync_path (self, tree, rel);

    tool_error (path, "%s", text);
    tool_worst (&self->status, TOOL_EXIT_FAILED);
    free (path);
}

void sync_report_begin (void)
{
    if (tool_common.json)
        fputs ("{\"changes\": ", stdout);
}

void sync_report_change (sync_t *self, enum sync_action action, const char *path,
                         uint64_t bytes)
{
    self->done[action]++;
    self->bytes += bytes;
    if (tool_common.json)
        out_array_add (&self->changes,
                       json_pack ("{s:s, s:o, s:o}", "action", action_names[action],
                                  "path", out_text (path), "bytes",
                                  out_number (bytes)));
    else if (self->dry_run || tool_common.verbose)
        preview_line (action_names[action], path);
}

static void print_json_summary (sync_t *self)
{
    json_t *summary =
        json_pack ("{s:b, s:b, s:o, s:o, s:o}", "dry_run", self->dry_run, "complete",
                   self->status == 0, "bytes", out_number (self->bytes), "unchanged",
                   out_number (self->unchanged), "skipped", out_number (self->skipped));

    for (int i = 0; i < SYNC_ACTIONS; i++)
        json_object_set_new (summary, count_names[i], out_number (self->done[i]));
    json_object_set_new (summary, "not_kept", sync_losses_json (self));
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

void sync_report_end (sync_t *self)
{
    const uint64_t *done = self->done;
    char size[32];

    if (tool_common.json) {
        print_json_summary (self);
        return;
    }
    tool_say ("%s%" PRIu64 " file%s copied (%s)", self->dry_run ? "dry run: " : "",
              done[SYNC_COPIED], done[SYNC_COPIED] == 1 ? "" : "s",
              units_format_size (size, sizeof size, self->bytes));
    print_count (done[SYNC_LINKED], "linked");
    print_count (self->unchanged, "unchanged");
    print_count (done[SYNC_UPDATED], "with new attributes");
    print_count (done[SYNC_RENAMED], "renamed");
    print_count (self->skipped, "skipped");
    print_count (done[SYNC_DELETED], "deleted");
    print_count (done[SYNC_CREATED],
                 done[SYNC_CREATED] == 1 ? "directory created" : "directories created");
    tool_say ("%s\n", self->status ? "; the sync is incomplete" : "");
}
