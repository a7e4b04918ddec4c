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

#define BLANKS " \t\r"

static bool ends_line (const char *text)
{
    return strchr ("#;\n", text[strspn (text, BLANKS)]) != NULL;
}

/* A value without a pair of quotes ends at a blank, so it may contain # and quotes. */
static bool parse_value (const char *text, char *out, size_t cap)
{
    size_t len = strcspn (text, BLANKS "\n");
    const char *rest = text + len;

    if (*text == '"' || *text == '\'') {
        const char *end = text + 1 + strcspn (text + 1, (char[]){*text, '\r', '\n', 0});

        if (*end == *text && ends_line (end + 1)) {
            len = (size_t)(end - ++text);
            rest = end + 1;
        }
    }
    if (len == 0 || len >= cap || !ends_line (rest))
        return false;
    *(char *)mempcpy (out, text, len) = 0;
    return true;
}

static bool parse_line (const char *line, s3_credentials_t *out)
{
    char name[32];
    int len = 0;

    if (*line == '[') /* a second profile would silently replace the first */
        return !*out->id && !*out->secret && !*out->token;
    if (sscanf (line, "%31[-_a-zA-Z]%n", name, &len) != 1)
        return ends_line (line);
    line += (size_t)len + strspn (line + len, BLANKS);
    if (*line++ != '=')
        return false;
    line += strspn (line, BLANKS);
    if (strcmp (name, "access-key") == 0 || strcasecmp (name, "aws_access_key_id") == 0)
        return parse_value (line, out->id, sizeof out->id);
    if (strcmp (name, "secret-key") == 0 ||
        strcasecmp (name, "aws_secret_access_key") == 0)
        return parse_value (line, out->secret, sizeof out->secret);
    return (strcmp (name, "session-token") == 0 ||
            strcasecmp (name, "aws_session_token") == 0) &&
           parse_value (line, out->token, sizeof out->token);
}

unsigned s3_credentials_parse (const char *text, s3_credentials_t *out)
{
    memset (out, 0, sizeof *out);
    text += strncmp (text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    for (unsigned number = 1; *text; number++) {
        if (!parse_line (text + strspn (text, BLANKS), out))
            return number;
        text = strchrnul (text, '\n');
        text += *text == '\n';
    }
    return 0;
}

int s3_credentials_read (const char *path, s3_credentials_t *out, dfs_error_t *err)
{
    dfs_error_t why;
    struct stat st;
    void *data;
    size_t len;
    char place[48] = "";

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
    const unsigned invalid = s3_credentials_parse (data, out);
    explicit_bzero (data, len);
    free (data);
    if (!invalid && *out->id && *out->secret)
        return DFS_OK;
    explicit_bzero (out, sizeof *out);
    if (!is_text)
        return fail (err, DFS_ECONFIG,
                     "the credentials file %s is UTF-16 or binary: save it as UTF-8",
                     path);
    if (invalid)
        snprintf (place, sizeof place, " is invalid in line %u: it", invalid);
    return fail (
        err, DFS_ECONFIG,
        "the credentials file %s%s must have the lines 'access-key = ID' "
        "and 'secret-key = SECRET' of one key, and may have 'session-token = TOKEN'",
        path, place);
}
