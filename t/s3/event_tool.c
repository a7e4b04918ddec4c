/* SPDX-License-Identifier: MPL-2.0 */
/* Calls the functions of dfs_events.h for shell tests, and prints one line per event:
 *
 *     events register TARGET LIMIT
 *     events rule BUCKET TARGET        replaces the rules; an empty TARGET removes them
 *     events take TARGET N             waits for N events, and acknowledges all
 *     events watch BUCKET N            prints "ready", and waits for N events
 *     events copy FROM TO              creates, renames and deletes a file, as copies
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_events.h"
#include "client/lib/internal.h"

static int receive (dfs_t *dfs, bool watch, const char *name, long wanted,
                    dfs_error_t *err)
{
    uint64_t after = 0;

    do {
        dfs_events_t *events =
            watch ? dfs_events_watch (dfs, name, after, 2000, err)
                  : dfs_events_read (dfs, name, after, after ? 2000 : 0,
                                     after ? 60000 : 0, err);
        if (!events)
            return err->code;
        if (!watch && events->n > 0)
            dfs_events_acknowledge (dfs, name, events->next, err);
        if (events->lost || (watch && !after))
            puts (after ? "lost" : "ready");
        for (size_t i = 0; i < events->n; i++, wanted--) {
            const dfs_object_event_t *event = events->items[i];
            printf ("%d %s/%s %" PRIu64 " %s\n", event->kind, event->bucket, event->key,
                    event->size, event->user);
        }
        fflush (stdout);
        after = events->next;
        dfs_events_destroy (&events);
    } while (wanted > 0 && !err->code);
    if (watch || err->code)
        return err->code;
    dfs_events_t *released = dfs_events_read (dfs, name, UINT64_MAX, 0, 0, err);
    dfs_events_destroy (&released);
    return err->code;
}

static int copy (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err)
{
    dfs_put_item_t item = {.dest = from, .mode = 0644};
    const dfs_put_options_t options = {.flags = DFS_PUT_CREATE};

    client_set_caller ((local_user_t){.copies = true});
    if (dfs_put_memory (dfs, &item, "a", 1, &options, err) < 0 ||
        dfs_rename (dfs, from, to, false, err) < 0)
        return err->code;
    return dfs_unlink (dfs, to, false, err);
}

int main (int argc, char **argv)
{
    dfs_error_t err = {0};

    if (argc != 4)
        return 2;
    dfs_notification_t rule = {.target = argv[3], .kinds = 63};
    const dfs_bucket_t bucket = {.notifications = &rule,
                                 .n_notifications = *argv[3] != 0};
    const long number = strtol (argv[3], NULL, 10);
    dfs_t *dfs = dfs_open (&(dfs_options_t){0}, &err);
    const int rc =
        !dfs ? err.code
        : strcmp (argv[1], "register") == 0
            ? dfs_events_register (dfs, argv[2], (uint32_t)number, &err)
        : strcmp (argv[1], "copy") == 0 ? copy (dfs, argv[2], argv[3], &err)
        : strcmp (argv[1], "rule") == 0
            ? dfs_bucket_set (dfs, argv[2], &bucket, DFS_BUCKET_NOTIFICATIONS, &err)
            : receive (dfs, strcmp (argv[1], "watch") == 0, argv[2], number, &err);

    if (rc < 0)
        fprintf (stderr, "%s: %s\n", dfs_error_name (rc), err.text);
    dfs_close (&dfs);
    return rc < 0;
}
