/* SPDX-License-Identifier: MPL-2.0 */
/* Parses a credentials file, on any thread. The ZPL reader is not used, because its
 * errors quote the input. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/io.h"
#include "msgs/s3/s3_credentials.h"

enum { FILE_MAX = 16384 };

static bool parse_line (const char *line, s3_credentials_t *out)
{
    char more;

    line += strspn (line, " \t\r");
    return *line == 0 || *line == '#' ||
           sscanf (line, "access-key = %255s %c", out->id, &more) == 1 ||
           sscanf (line, "secret-key = %255s %c", out->secret, &more) == 1 ||
           sscanf (line, "session-token = %8191s %c", out->token, &more) == 1;
}

int s3_credentials_read (const char *path, s3_credentials_t *out, dfs_error_t *err)
{
    dfs_error_t why;
    struct stat st;
    void *data;
    size_t len;
    bool valid = true;

    memset (out, 0, sizeof *out);
    if (stat (path, &st) == 0 && st.st_mode & S_IRWXO)
        return fail (err, DFS_ECONFIG,
                     "the credentials file %s is accessible to all users: run 'chmod "
                     "600' on it",
                     path);
    if (io_slurp (path, FILE_MAX, &data, &len, &why) < 0)
        return fail (err, DFS_ECONFIG, "cannot read the credentials file: %s",
                     why.text);
    bool is_text = !memchr (data, 0, len);
    size_t bom = strncmp (data, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    for (char *rest = (char *)data + bom; valid && rest;)
        valid = parse_line (strsep (&rest, "\n"), out);
    explicit_bzero (data, len);
    free (data);
    if (valid && *out->id && *out->secret)
        return DFS_OK;
    explicit_bzero (out, sizeof *out);
    if (!is_text)
        return fail (err, DFS_ECONFIG,
                     "the credentials file %s is UTF-16 or binary: save it as UTF-8",
                     path);
    return fail (err, DFS_ECONFIG,
                 "the credentials file %s must have the lines 'access-key = ID' "
                 "and 'secret-key = SECRET', and may have 'session-token = TOKEN'",
                 path);
}
