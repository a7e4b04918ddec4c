/* SPDX-License-Identifier: MPL-2.0 */
#include "msgs/config/epoch_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/hash/digest.h"
#include "common/io.h"

enum { PATH_LEN = 4096, TEXT_MAX = 64 };

/* Returns the length. Release 0.4.0 and earlier read and write only the first line. */
static size_t format (uint32_t incarnation, uint64_t term, char text[TEXT_MAX])
{
    const size_t len =
        (size_t)sprintf (text, "%" PRIu32 " %" PRIu64 "\n", incarnation, term);

    return len + (size_t)sprintf (text + len, "%08" PRIx32 "\n",
                                  digest_crc32c (0, text, len));
}

int epoch_file_read (const char *dir, uint32_t *incarnation, uint64_t *term,
                     dfs_error_t *err)
{
    char path[PATH_LEN], text[TEXT_MAX];
    void *data;
    size_t len;

    *term = *incarnation = 0;
    snprintf (path, sizeof path, "%s/epoch", dir);
    if (access (path, F_OK) != 0)
        return DFS_OK;
    const int rc = io_slurp (path, TEXT_MAX, &data, &len, err);
    if (rc < 0)
        return rc;
    const bool intact =
        sscanf (data, "%" SCNu32 " %" SCNu64 "\n", incarnation, term) == 2 &&
        len <= format (*incarnation, *term, text) && memcmp (data, text, len) == 0 &&
        text[len - 1] == '\n';
    free (data);
    return intact ? DFS_OK : fail (err, DFS_EDAMAGED, "%s: malformed epoch file", path);
}

int epoch_file_write (const char *dir, uint32_t incarnation, uint64_t term,
                      dfs_error_t *err)
{
    char path[PATH_LEN], text[TEXT_MAX];
    const size_t len = format (incarnation, term, text);

    snprintf (path, sizeof path, "%s/epoch", dir);
    return io_replace (path, text, len, 0644, err);
}
