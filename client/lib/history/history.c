/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the changes to a path (dfs_history), and the names that were removed from a
 * directory (dfs_removed). Any thread may call these functions, and the callbacks run
 * in that thread. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/client.h"
#include "client/lib/util/attr.h"
#include "common/memory.h"

static char *text_of (const ProtobufCBinaryData *bytes)
{
    char *text = memory_alloc (bytes->len + 1);

    memcpy (text, bytes->data, bytes->len);
    text[bytes->len] = 0;
    return text;
}

static int report_event (const Dfs__HistoryRow *row,
                         int (*each) (const dfs_event_t *event, void *arg), void *arg)
{
    char *path = row->has_path ? text_of (&row->path) : NULL;
    dfs_event_t event = {.what = row->reencrypted ? DFS_WHAT_REENCRYPTED
                                                  : (enum dfs_what)row->what,
                         .version = row->index,
                         .time_ns = row->time_ns,
                         .size = row->size,
                         .user = row->user ? row->user : "",
                         .path = path};
    int rc = each (&event, arg);

    free (path);
    return rc;
}

static int history_local (dfs_t *dfs, const char *path, bool by_name, size_t max,
                          int (*each) (const dfs_event_t *event, void *arg), void *arg,
                          dfs_error_t *err)
{
    SCOPED Dfs__HistoryReply *reply = NULL;
    const uint32_t limit = (uint32_t)(max < UINT32_MAX ? max : UINT32_MAX);
    int rc = client_ask (dfs,
                         MESSAGE (History, history, .path = BYTES (path),
                                  NONZERO (name, by_name), NONZERO (limit, limit)),
                         &reply, err);

    for (size_t i = 0; rc == 0 && i < reply->n_rows; i++)
        rc = report_event (reply->rows[i], each, arg);
    return rc;
}

int dfs_history (dfs_t *dfs, const char *path, bool by_name, size_t max,
                 int (*each) (const dfs_event_t *event, void *arg), void *arg,
                 dfs_error_t *err)
{
    int rc;

    ROUTE (dfs, path, false, rc, err,
           history_local (dfs, path, by_name, max, each, arg, err));
    return rc;
}

/* --- removed names --- */

static int report_removed (const Dfs__Listing *page,
                           int (*each) (const dfs_removed_t *removed, void *arg),
                           void *arg)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < page->n_entries; i++) {
        const Dfs__ListEntry *e = page->entries[i];
        char *path = text_of (&e->path);
        dfs_removed_t removed = {.path = path,
                                 .version = e->removed,
                                 .time_ns = e->removed_ns,
                                 .user = e->removed_by ? e->removed_by : ""};
        attr_to_stat (e->attr, &removed.st);
        attr_target (e->attr, &removed.st);
        rc = each (&removed, arg);
        dfs_stat_clear (&removed.st);
        free (path);
    }
    return rc;
}

int dfs_removed (dfs_t *dfs, const char *path, bool recursive,
                 int (*each) (const dfs_removed_t *removed, void *arg), void *arg,
                 dfs_error_t *err)
{
    Dfs__List *request = MESSAGE (List, list, .path = BYTES (path),
                                  WITH (recursive, recursive), WITH (removed, true));
    SCOPED Dfs__Listing *page = NULL;
    bool omits = false;

    do {
        SCOPED Dfs__Listing *previous = page; /* holds the cursor */
        int rc = client_ask (dfs, request, &page, err);

        if (rc < 0 || (rc = report_removed (page, each, arg)))
            return rc;
        omits |= page->has_overlong;
        request->has_cursor = page->cursor.len > 0;
        request->cursor = page->cursor;
    } while (page->has_cursor);
    return omits ? fail (err, DFS_ENAMETOOLONG, "omitted overlong paths") : 0;
}
