/* SPDX-License-Identifier: MPL-2.0 */
/* Collects the properties that a sync could not keep, and prints them at its end. An
 * entire tree can lose the same property, so only --verbose lists every path. */
#include <inttypes.h>
#include <stdlib.h>

#include "client/cli/sync/sync.h"
#include "client/tool/tool.h"

#define PATHS_SHOWN 5

/* In the order of enum sync_keep. */
static const struct {
    const char *key, *text, *remedy_local, *remedy_cluster;
} kinds[SYNC_LOSS_KINDS] = {
    {"owners", "the owner", "that needs root, and a file system with owners",
     "that needs an administrator or a mount key"},
    {"groups", "the group",
     "that needs root or a member, and a file system with groups",
     "that needs an administrator or a mount key"},
    {"set_id", "the set-ID bits", "they are copied only with the owner or the group",
     "they are copied only with the owner or the group"},
    {"acls", "the ACL",
     "the modes grant no more than the ACLs did; ACLs need -a, and a file system with "
     "ACLs",
     "the modes grant no more than the ACLs did; ACLs need -a, and format level 4"},
    {"xattrs", "some extended attributes",
     "the file system must support them, and security.* and trusted.* need root and "
     "format level 4",
     "the limit is 64 KiB, system.* is not stored, and security.* and trusted.* need "
     "an "
     "administrator or a mount key, and format level 4"},
    {"hard_links", "the hard link", "each of these names is a separate file",
     "each of these names is a separate file"},
    {"specials", "the special file",
     "the file system must support it, and a device needs root and a stored owner",
     "a device needs an administrator or a mount key"},
};

void sync_note_loss (sync_t *self, const char *rel, unsigned lost)
{
    sync_losses_t *losses = &self->losses;

    pthread_mutex_lock (&losses->lock);
    for (int i = 0; i < SYNC_LOSS_KINDS; i++)
        if (lost >> i & 1 && (losses->counts[i]++ < PATHS_SHOWN || tool_common.verbose))
            spool_add (&losses->paths[i], &(tree_entry_t){.path = rel});
    pthread_mutex_unlock (&losses->lock);
}

static void print_kind (sync_t *self, int kind, const char *prefix)
{
    spool_t *paths = &self->losses.paths[kind];
    const uint64_t count = self->losses.counts[kind];

    for (const tree_entry_t *entry = spool_first (paths); entry;
         entry = spool_next (paths)) {
        char *path = sync_path (self, &self->source, entry->path);
        tool_error (path, "%scannot keep %s", prefix, kinds[kind].text);
        free (path);
    }
    tool_error (NULL, "%scannot keep %s for %" PRIu64 " %s%s: %s", prefix,
                kinds[kind].text, count, count == 1 ? "entry" : "entries",
                count > paths->count ? " (-v lists all)" : "",
                self->dest.in_cluster ? kinds[kind].remedy_cluster
                                      : kinds[kind].remedy_local);
}

void sync_report_losses (sync_t *self)
{
    for (int i = 0; i < SYNC_LOSS_KINDS; i++) {
        const bool required = self->required >> i & 1;
        if (self->losses.counts[i] == 0)
            continue;
        if (required)
            tool_worst (&self->status, TOOL_EXIT_FAILED);
        if (required || !tool_common.quiet)
            print_kind (self, i, required ? "" : "warning: ");
    }
}

json_t *sync_losses_json (const sync_t *self)
{
    json_t *object = json_object ();

    for (int i = 0; i < SYNC_LOSS_KINDS; i++)
        json_object_set_new (object, kinds[i].key, out_number (self->losses.counts[i]));
    return object;
}
