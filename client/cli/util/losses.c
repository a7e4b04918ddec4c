/* SPDX-License-Identifier: MPL-2.0 */
/* An entire tree can lose the same property, so only --verbose lists every path. A
 * property that the command has not requested gets a single line. */
#include <inttypes.h>
#include <stdlib.h>

#include "client/cli/util/losses.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "common/memory.h"

#define PATHS_SHOWN 5

static const char *remedy (const losses_t *self, unsigned property)
{
    if (property & ~self->requested & (KEEP_IDS | KEEP_XATTRS))
        return "'sync -a' copies that";
    switch (property) {
    case KEEP_OWNER:
    case KEEP_GROUP:
        return !self->local ? "that needs an administrator or a mount key"
               : property == KEEP_OWNER
                   ? "that needs root, and a file system with owners"
                   : "that needs root or a member, and a file system with groups";
    case KEEP_MODE:
        return "the destination enforces a wider mode; change it with 'chmod'";
    case KEEP_TIME:
        return "dfs stores the nearest time in the years 1677 to 2262";
    case KEEP_SET_ID:
        return "they are copied only with the owner or the group";
    case KEEP_ACL:
    case KEEP_DEFAULT_ACL:
        return self->local ? "the modes grant no more than the ACLs did; ACLs need "
                             "'sync -a', and a file system with ACLs"
                           : "the modes grant no more than the ACLs did; ACLs need "
                             "'sync -a', and format level 4";
    case KEEP_XATTRS:
        return self->local ? "the file system must support them, and security.* and "
                             "trusted.* need root and format level 4"
                           : "the limit is 64 KiB, system.* is not stored, and "
                             "security.* and trusted.* need an administrator or a "
                             "mount key, and format level 4";
    case KEEP_LINKS:
        return "each of these names is a separate file";
    case KEEP_SPECIALS:
        return self->local ? "the file system must support it, and a device needs root "
                             "and a stored owner"
                           : "a device needs an administrator or a mount key";
    case KEEP_PRIVATE:
        return "the mode was narrowed instead, so that only the owner has access";
    case KEEP_ENFORCED_MODES:
        return "only an administrator can enforce modes";
    case KEEP_REMOTE:
        return "the copy is an ordinary symlink";
    default:
        return self->local ? "a local file system cannot store that"
                           : "the settings of the destination apply";
    }
}

static bool is_shown (const losses_t *self, int row)
{
    return self->required >> row & 1 || !tool_common.quiet;
}

static const char *prefix (const losses_t *self, int row)
{
    return self->required >> row & 1 ? "" : "warning: ";
}

void losses_note (losses_t *self, const tree_event_t *event)
{
    /* The key "acls" has always counted default ACLs too. */
    const unsigned lost =
        event->properties |
        (event->properties & self->requested & KEEP_DEFAULT_ACL ? KEEP_ACL : 0);

    for (int row = 0; row < TREE_ROWS; row++) {
        if (!(lost >> row & 1))
            continue;
        const bool listed = tool_common.verbose || (self->requested >> row & 1 &&
                                                    self->counts[row] < PATHS_SHOWN);
        if (self->counts[row]++ == 0 && !listed)
            self->first[row] = memory_strdup (event->source);
        if (listed && is_shown (self, row))
            tool_error (event->source, "%scannot keep %s", prefix (self, row),
                        tree_properties[row].text);
    }
}

void losses_finish (losses_t *self, int *status)
{
    for (int row = 0; row < TREE_ROWS; row++) {
        const uint64_t count = self->counts[row];
        const bool more =
            !tool_common.verbose && count > (self->first[row] ? 1 : PATHS_SHOWN);
        if (count > 0 && self->required >> row & 1)
            tool_worst (status, TOOL_EXIT_FAILED);
        if (count > 0 && is_shown (self, row))
            tool_error (self->first[row], "%scannot keep %s for %" PRIu64 " %s%s: %s",
                        prefix (self, row), tree_properties[row].text, count,
                        count == 1 ? "entry" : "entries", more ? " (-v lists all)" : "",
                        remedy (self, 1u << row));
        free (self->first[row]);
        self->first[row] = NULL;
    }
}

json_t *losses_json (const losses_t *self)
{
    json_t *object = json_object ();

    for (int row = 0; row < TREE_ROWS; row++)
        if (!((KEEP_HOLES | KEEP_USER) >> row & 1)) /* never reported */
            json_object_set_new (object, tree_properties[row].key,
                                 out_number (self->counts[row]));
    return object;
}
