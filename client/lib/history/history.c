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
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__History body = DFS__HISTORY__INIT;
    Dfs__Envelope *reply = NULL;

    body.path.data = (uint8_t *)(uintptr_t)path;
    body.path.len = strlen (path);
    body.has_name = body.name = by_name;
    body.has_limit = max > 0;
    body.limit = (uint32_t)(max < UINT32_MAX ? max : UINT32_MAX);
    env.body_case = DFS__ENVELOPE__BODY_HISTORY;
    env.history = &body;
    int rc = client_query (dfs, &env, &reply, err);
    if (rc == 0 && reply->body_case != DFS__ENVELOPE__BODY_HISTORY_REPLY)
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    for (size_t i = 0; rc == 0 && i < reply->history_reply->n_rows; i++)
        rc = report_event (reply->history_reply->rows[i], each, arg);
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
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

typedef struct page {
    uint8_t cursor[8192];
    size_t len;
} page_t;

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
    page_t *at = memory_zalloc (sizeof *at);
    bool more = true, omits = false;
    int rc = 0;

    while (rc == 0 && more) {
        Dfs__Envelope env = DFS__ENVELOPE__INIT;
        Dfs__List body = DFS__LIST__INIT;
        Dfs__Envelope *reply = NULL;

        body.path.data = (uint8_t *)(uintptr_t)path;
        body.path.len = strlen (path);
        body.has_recursive = body.has_removed = body.removed = true;
        body.recursive = recursive;
        body.has_cursor = at->len > 0;
        body.cursor.data = at->cursor;
        body.cursor.len = at->len;
        env.body_case = DFS__ENVELOPE__BODY_LIST;
        env.list = &body;
        rc = client_query (dfs, &env, &reply, err);
        if (rc == 0 && (reply->body_case != DFS__ENVELOPE__BODY_LISTING ||
                        reply->listing->cursor.len > sizeof at->cursor))
            rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
        if (rc == 0) {
            const Dfs__Listing *page = reply->listing;
            more = page->has_cursor;
            omits |= page->has_overlong;
            at->len = page->cursor.len;
            if (at->len > 0)
                memcpy (at->cursor, page->cursor.data, at->len);
            rc = report_removed (page, each, arg);
        }
        if (reply)
            dfs__envelope__free_unpacked (reply, NULL);
    }
    free (at);
    return rc || !omits ? rc : fail (err, DFS_ENAMETOOLONG, "omitted overlong paths");
}
