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
    else if (self->tree.dry_run || tool_common.verbose)
        preview_line (action_names[action], path);
}

/* The failure of one entry does not mean that the command was wrong or SRC is missing.
 */
static void note_status (sync_t *self, int status)
{
    const bool misleading =
        status == TOOL_EXIT_USAGE || status == dfs_error_status (DFS_ENOENT);

    tool_worst (&self->status, misleading ? TOOL_EXIT_FAILED : status);
}

int sync_report_event (const tree_event_t *event, void *arg)
{
    static const enum sync_action actions[TREE_PHASES] = {
        [TREE_RENAME] = SYNC_RENAMED,     [TREE_UNLOCK] = SYNC_ACTIONS,
        [TREE_REPLACE] = SYNC_DELETED,    [TREE_DIRECTORY] = SYNC_CREATED,
        [TREE_FILE] = SYNC_COPIED,        [TREE_NODE] = SYNC_COPIED,
        [TREE_LINK] = SYNC_LINKED,        [TREE_WIDEN] = SYNC_UPDATED,
        [TREE_SETTINGS] = SYNC_ACTIONS,   [TREE_DELETE] = SYNC_DELETED,
        [TREE_ATTRIBUTES] = SYNC_UPDATED, [TREE_FINISH] = SYNC_ACTIONS,
    };
    sync_t *self = arg;
    const unsigned skipped =
        event->properties & ~self->tree.requested & (KEEP_SPECIALS | KEEP_REMOTE);

    if (event->put)
        put_batch_report (&self->uploads, event->put);
    else if (event->get)
        get_batch_report (&self->downloads, event->get);
    else if (event->error) {
        const int status = tool_fail (event->path, event->error);
        note_status (self, event->kind == TREE_UNREADABLE ? TOOL_EXIT_FAILED : status);
    } else if (event->kind == TREE_LOST && !skipped)
        losses_note (&self->losses, event);
    else if (event->kind != TREE_DONE && !tool_common.quiet)
        tool_error (event->source, "warning: %s",
                    skipped & KEEP_REMOTE ? "skipping a remote link"
                    : skipped             ? "skipping a socket, FIFO or device"
                              : "skipped, because it vanished during the sync");
    note_status (self, event->put ? self->uploads.status : self->downloads.status);
    if (event->kind == TREE_DONE && actions[event->step->phase] != SYNC_ACTIONS)
        sync_report_change (self, actions[event->step->phase], event->dest,
                            event->size);
    return 0;
}

static void print_json_summary (sync_t *self, const tree_result_t *result)
{
    json_t *summary = json_pack (
        "{s:b, s:b, s:o, s:o, s:o}", "dry_run", self->tree.dry_run, "complete",
        self->status == 0, "bytes", out_number (self->bytes), "unchanged",
        out_number (result->unchanged), "skipped", out_number (result->skipped));

    for (int i = 0; i < SYNC_ACTIONS; i++)
        json_object_set_new (summary, count_names[i], out_number (self->done[i]));
    json_object_set_new (summary, "not_kept", losses_json (&self->losses));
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

void sync_report_end (sync_t *self, const tree_result_t *result)
{
    const uint64_t *done = self->done;
    char size[32];

    if (tool_common.json) {
        print_json_summary (self, result);
        return;
    }
    tool_say ("%s%" PRIu64 " file%s copied (%s)", self->tree.dry_run ? "dry run: " : "",
              done[SYNC_COPIED], done[SYNC_COPIED] == 1 ? "" : "s",
              units_format_size (size, sizeof size, self->bytes));
    print_count (done[SYNC_LINKED], "linked");
    print_count (result->unchanged, "unchanged");
    print_count (done[SYNC_UPDATED], "with new attributes");
    print_count (done[SYNC_RENAMED], "renamed");
    print_count (result->skipped, "skipped");
    print_count (done[SYNC_DELETED], "deleted");
    print_count (done[SYNC_CREATED],
                 done[SYNC_CREATED] == 1 ? "directory created" : "directories created");
    tool_say ("%s\n", self->status ? "; the sync is incomplete" : "");
}
