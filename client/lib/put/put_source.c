/* SPDX-License-Identifier: MPL-2.0 */
/* Inspects and opens each kind of source (put_source_t). These functions may wait for
 * the local file system. */
#include <sys/stat.h>

#include "client/lib/put/put.h"

bool put_source_is_repeatable (const put_source_t *source)
{
    return source->kind == PUT_SOURCE_FILE ? source->file.path != NULL
                                           : source->kind != PUT_SOURCE_STREAM;
}

int put_source_size (const put_source_t *source, uint64_t *size)
{
    struct stat st;

    *size = source->size;
    if (source->kind != PUT_SOURCE_FILE)
        return source->kind != PUT_SOURCE_STREAM;
    if ((source->file.path ? stat (source->file.path, &st)
                           : fstat (source->file.fd, &st)) != 0)
        return -1;
    if (S_ISREG (st.st_mode))
        *size = (uint64_t)st.st_size;
    return S_ISREG (st.st_mode);
}

static int open_file (const put_source_t *source, source_t *opened, dfs_error_t *err)
{
    int rc = source_open (opened, source->file.path, source->file.fd, err);

    if (rc == 0 && source->file.on_opened &&
        (rc = source->file.on_opened (opened, source->file.arg, err)) < 0)
        source_close (opened);
    return rc;
}

int put_source_open (const put_source_t *source, source_t *opened, dfs_error_t *err)
{
    switch (source->kind) {
    case PUT_SOURCE_FILE:
        return open_file (source, opened, err);
    case PUT_SOURCE_MEMORY:
        source_bytes (opened, source->memory.data, source->size, NULL);
        opened->sharing = source->memory.sharing;
        break;
    case PUT_SOURCE_STREAM:
        source_bytes (opened, NULL, 0, source->stream);
        break;
    case PUT_SOURCE_REMOTE:
        source_contents (opened, source->remote, source->size);
        break;
    }
    return 0;
}
