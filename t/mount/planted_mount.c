/* SPDX-License-Identifier: MPL-2.0 */
/* A dfs-mount that reopens dirty files after a crash. The search of
 * t/mount/crash_search.py must find this fault. */
#include <stdlib.h>

#include "client/mount/state/handles.h"

void real_adopt (void) __asm__("__real_shared_adopt");
void wrap_adopt (void) __asm__("__wrap_shared_adopt");

void wrap_adopt (void)
{
    real_adopt ();
    saved_file_t **files = shared_list (SHARED_FILE);
    for (size_t i = 0; files[i]; i++)
        files[i]->committed = files[i]->changes;
    free (files);
}
