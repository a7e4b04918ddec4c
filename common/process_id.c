/* SPDX-License-Identifier: MPL-2.0 */
/* Caches the process ID in a page that the kernel clears in the child of a fork. Unlike
 * a pthread_atfork handler, this also covers forks that bypass the C library. */
#include "common/process_id.h"

#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static _Atomic pid_t *cached; /* NULL if the kernel cannot clear the page */

__attribute__ ((constructor)) static void map_cache (void)
{
    void *page = mmap (NULL, sizeof *cached, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (page == MAP_FAILED)
        return;
    if (madvise (page, sizeof *cached, MADV_WIPEONFORK) == 0)
        cached = page;
    else
        munmap (page, sizeof *cached);
}

pid_t process_id (void)
{
    pid_t pid = cached ? atomic_load (cached) : 0;

    if (pid != 0)
        return pid;
    pid = (pid_t)syscall (SYS_getpid);
    if (cached)
        atomic_store (cached, pid);
    return pid;
}
