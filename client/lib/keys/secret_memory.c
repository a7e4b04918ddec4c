/* SPDX-License-Identifier: MPL-2.0 */
/* Maps each block separately, because MADV_DONTDUMP applies to whole pages. */
#include "client/lib/keys/secret_memory.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

void *secret_memory_alloc (size_t size)
{
    void *block =
        mmap (NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (block == MAP_FAILED)
        abort ();
    madvise (block, size, MADV_DONTDUMP);
    return block;
}

void secret_memory_free (void *block, size_t size)
{
    if (!block)
        return;
    explicit_bzero (block, size);
    munmap (block, size);
}
