/* SPDX-License-Identifier: MPL-2.0 */
/* A discard is recorded under the file's lock, so no rename can overtake the record. */
#include "client/mount/request/content.h"

#include <stdlib.h>

#include "client/mount/request/caller.h"
#include "client/mount/request/invalidate.h"
#include "common/log.h"
#include "common/memory.h"

static void on_discard (void *context, void *arg, const file_state_t *state, int code)
{
    mount_t *mount = context;
    open_file_t *file = arg;
    char quoted[400];
    char *path = node_table_path (mount->nodes, file->node, ".");
    char *line = memory_printf (
        "not_committed inode=%llu path=%s err=\"%s has failed: %s\"",
        (unsigned long long)file->node->inode,
        log_quote (quoted, sizeof quoted, path ? path : "unknown"),
        file_state_is_refused (state) ? "a write of the new content" : "the commit",
        dfs_error_text (code));

    if (!file_state_is_refused (state))
        file->discarded = code;
    open_files_record_failure (mount->open_files, file, state, code);
    invalidate_content (mount, file->node);
    mount->dfs_options->log (LOG_ERROR, line, mount->dfs_options->log_arg);
    free (line);
    free (path);
}

int content_begin_change (const request_t *request, open_file_t *file, handle_t *handle)
{
    const uint32_t process = caller_process (request->caller, file->process);

    file->node->writer = process;
    file->process =
        !open_file_is_dirty (file) || process == file->process ? process : 0;
    return file_begin_change (file->file, handle_writer (handle),
                              (file_observer_t){on_discard, request->mount, file});
}

void content_end_change (open_file_t *file)
{
    file->saved->changes++;
    file_end_change ();
}

void content_note_lost_page (const request_t *request)
{
    dfs_attr_t attr = {.version = UINT64_MAX, .generation = UINT64_MAX};

    dfs_at_stat (request->mount->dfs, (dfs_at_t){request->node->inode, ""}, false,
                 &attr, NULL);
    incomplete_files_add (request->mount->incomplete, request->node,
                          (file_failure_t){.code = DFS_EIO,
                                           .lost = true,
                                           .version = attr.version,
                                           .generation = attr.generation});
}
