/* SPDX-License-Identifier: MPL-2.0 */
/* dfs-client: what users run. */
#include <malloc.h>

#include "client/cli/verbs.h"
#include "common/memory.h"
#include "msgs/ciphers.h"

/* Frames of 1 MiB come and go: without this each one is new memory from the kernel, a
 * tenth of what a get costs. */
#define FRAMES_MMAP (32 * 1024 * 1024)
#define FRAMES_TRIM (64 * 1024 * 1024)

int main (int argc, char **argv)
{
    memory_disable_core_dumps ();
    ciphers_defer ();
    mallopt (M_MMAP_THRESHOLD, FRAMES_MMAP);
    mallopt (M_TRIM_THRESHOLD, FRAMES_TRIM);
    return tool_main (&client_info, argc, argv);
}
