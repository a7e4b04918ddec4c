/* SPDX-License-Identifier: MPL-2.0 */
/* Selects the encrypted directories that a merged plan needs at its destination. */
#include <stdlib.h>
#include <string.h>

#include "client/link/merge.h"
#include "common/memory.h"
#include "msgs/path.h"

/* Returns the owned destination of DIR if CHANGE, which lies in it, shows that DIR
 * moves with a conflict directory. Returns NULL otherwise. */
static char *moved_to (const link_key_dir_t *dir, const link_change_t *change)
{
    if (!change->dest_path || !*dir->path)
        return NULL;
    const char *rest = change->path + strlen (dir->path);
    const size_t len = strlen (change->dest_path), cut = strlen (rest);
    if (len <= cut || strcmp (change->dest_path + len - cut, rest) != 0)
        return NULL;
    return memory_printf ("%.*s", (int)(len - cut), change->dest_path);
}

void link_merge_keys (const link_plan_t *mine, link_plan_t *out)
{
    for (size_t i = 0; i < mine->n_key_dirs; i++) {
        link_key_dir_t dir = mine->key_dirs[i];
        size_t k = 0;
        while (k < out->n_changes && *dir.path &&
               !path_is_within (out->changes[k].path, dir.path))
            k++;
        if (k == out->n_changes || !dir.key_id)
            continue;
        dir.dest_path = moved_to (&dir, &out->changes[k]);
        link_key_dirs_add (out, &dir);
        free (dir.dest_path);
    }
}
