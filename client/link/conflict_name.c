/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether two entries of a merge conflict, and names the conflict copies. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/link/merge_private.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/path.h"

/* Without equal digests, only the extents can show that two files are equal. */
bool link_same_content (merge_t *self, const tree_entry_t *my,
                        const tree_entry_t *their)
{
    const link_merge_t *trees = self->trees;
    dfs_error_t err = {0};

    if (my->type != their->type || (my->type == DFS_FILE && my->size != their->size))
        return false;
    if (my->type != DFS_FILE)
        return strcmp (my->target ? my->target : "",
                       their->target ? their->target : "") == 0;
    if (my->key_id == their->key_id && my->has_digest && their->has_digest &&
        memcmp (my->digest, their->digest, sizeof my->digest) == 0)
        return true;
    char *source = tree_join (trees->mine.path, my->path),
         *dest = tree_join (trees->theirs.path, their->path);
    remote_copy_item_t item = {.source = source, .dest = dest, .maybe_same = true};
    if (remote_copy_files (trees->mine.dfs, trees->theirs.dfs, &item, 1,
                           &(remote_copy_options_t){.compare_only = true}, &err) < 0)
        self->failure = err;
    free (source);
    free (dest);
    return item.same_content;
}

char *link_conflict_name (const char *cluster, const char *path,
                          const tree_entry_t *entry, int number)
{
    const char *name = basename (path), *dot = strrchr (name, '.');
    time_t second = (time_t)(entry->mtime_ns / SEC);
    char suffix[128], when[32] = "", count[16] = "";
    struct tm tm;

    if (!dot || dot == name || entry->type == DFS_DIRECTORY || strlen (dot) > 16)
        dot = name + strlen (name);
    if (localtime_r (&second, &tm))
        strftime (when, sizeof when, ", %Y-%m-%d %H.%M", &tm);
    if (number > 1)
        snprintf (count, sizeof count, " %d", number);
    int len =
        snprintf (suffix, sizeof suffix, "%s (from %.63s%s)", count, cluster, when);
    size_t stem_max = NAME_MAX_LEN - (size_t)len - strlen (dot),
           stem = (size_t)(dot - name);
    if (stem > stem_max)
        for (stem = stem_max; stem > 0 && ((unsigned char)name[stem] & 0xc0) == 0x80;)
            stem--; /* do not split a UTF-8 character */
    return memory_printf ("%.*s%.*s%s%s", (int)(name - path), path, (int)stem, name,
                          suffix, dot);
}

char *link_free_name (merge_t *self, const tree_entry_t *entry, const char *dest)
{
    tree_step_t their = {0};
    bool stored = false;

    for (int number = 1; !stored; number++) {
        char *name = link_conflict_name (self->trees->name, dest, entry, number);
        if (!lookup (self, THEIR_ENTRIES, name, &their) &&
            !lookup (self, THEIR_DELETIONS, name, NULL))
            return name;
        stored = (!self->trees->base.dfs || lookup (self, THEIR_CHANGES, name, NULL)) &&
                 link_same_content (self, entry, &their.to);
        tree_step_clear (&their);
        free (name);
    }
    self->trees->conflicts++;
    return NULL;
}

bool link_is_in_the_way (const merge_t *self, const tree_step_t *my, const char *path)
{
    tree_step_t their = {0};
    const bool found =
        lookup (self, THEIR_ENTRIES, path, &their) &&
        (their.to.type != DFS_DIRECTORY || lookup (self, DISPLACED, path, NULL) ||
         (*path && my->from.own_key && !their.to.key_id &&
          (my->from.inode != my->to.inode || lookup (self, THEY_TOUCHED, path, NULL))));

    tree_step_clear (&their);
    return found;
}

char *link_directory_name (const merge_t *self, const tree_step_t *my, const char *dest)
{
    for (int number = 1;; number++) {
        char *name = link_conflict_name (self->trees->name, dest, &my->from, number);

        if (!link_is_in_the_way (self, my, name))
            return name;
        free (name);
    }
}
