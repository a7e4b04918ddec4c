/* SPDX-License-Identifier: MPL-2.0 */
/* Tokens are ASCII, so dropping NUL bytes decodes them from UTF-16, in which Windows
 * tools save text. */
#include "client/tool/token_input.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

enum { INPUT_MAX = 1024 * 1024 };

char *token_input_read (const char *path, dfs_error_t *err)
{
    FILE *file = strcmp (path, "-") == 0 ? stdin : fopen (path, "r");
    size_t n = 0, total = 0;
    int rc = 0;

    if (!file) {
        fail_errno (err, "%s", path);
        return NULL;
    }
    char *text = memory_zalloc (INPUT_MAX);
    for (int c; rc == 0 && (c = getc (file)) != EOF;)
        if (++total == INPUT_MAX)
            rc = fail (err, DFS_EINVAL, "the input is too large for a list of tokens");
        else if (c != 0)
            text[n++] = (char)c;
    if (ferror (file))
        rc = fail_errno (err, "%s", file == stdin ? "standard input" : path);
    if (file != stdin)
        fclose (file);
    if (rc == 0)
        return text;
    token_input_free (text);
    return NULL;
}

char *token_input_trim (char *text)
{
    const size_t total = strlen (text);
    const size_t mark = strncmp (text, "\xef\xbb\xbf", 3) == 0 ? 3
                        : strspn (text, "\xfe\xff") == 2       ? 2
                                                               : 0;
    size_t len = total - mark;

    memmove (text, text + mark, len);
    while (len > 0 && strchr ("\r\n", text[len - 1]))
        len--;
    memset (text + len, 0, total - len);
    return text;
}

void token_input_free (char *text)
{
    if (text)
        explicit_bzero (text, strlen (text));
    free (text);
}
