/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the names under which a merge stores the conflicting entries. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "client/link/merge.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/path.h"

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
