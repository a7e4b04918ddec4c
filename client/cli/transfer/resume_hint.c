/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/transfer/resume_hint.h"

#include <assert.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/tool/paths.h"
#include "client/tool/tool.h"

#define ENOUGH 16 /* entries tell what a directory is */

typedef struct look {
    const resume_hint_location_t *source;
    size_t same;
    bool other;
} look_t;

static bool has (const resume_hint_location_t *place, const char *name)
{
    char *path = path_join (place->path, name);
    struct stat local;
    dfs_stat_t remote = {0};
    bool there = place->dfs ? dfs_stat (place->dfs, path, false, &remote, NULL) == 0
                            : lstat (path, &local) == 0;
    dfs_stat_clear (&remote);
    free (path);
    return there;
}

/* An entry of the directory; non-zero: no more are needed. */
static int compare (const char *name, const dfs_stat_t *st, void *arg)
{
    look_t *look = arg;
    (void)st;
    if (has (look->source, name))
        look->same++;
    else
        look->other = true;
    return look->other || look->same == ENOUGH;
}

static void compare_local (const char *path, look_t *look)
{
    DIR *dir = opendir (path);
    int rc = 0;
    for (struct dirent *e; dir && rc == 0 && (e = readdir (dir));)
        if (strcmp (e->d_name, ".") && strcmp (e->d_name, ".."))
            rc = compare (e->d_name, NULL, look);
    if (dir)
        closedir (dir);
}

static bool same_name (const char *path, const char *other)
{
    char *a = path_local_name (path), *b = path_local_name (other);
    bool same = *a && strcmp (a, b) == 0;
    free (a);
    free (b);
    return same;
}

/* "put -r SOURCE/. DEST", with "--" where one begins like an option; returns owned. */
static char *command (const char *verb, const char *source, const char *dest)
{
    char *content = path_join (source, "."), *line = NULL;
    char *from = tool_quoted (content), *to = tool_quoted (dest);
    const char *end = *content == '-' || *dest == '-' ? "-- " : "";
    int n = asprintf (&line, "%s -r %s%s %s", verb, end, from, to);
    assert (n >= 0);
    free (content);
    free (from);
    free (to);
    return line;
}

void resume_hint_if_repeated (const char *verb, const resume_hint_location_t *source,
                 const resume_hint_location_t *dir)
{
    dfs_list_options_t options = {.brief = true};
    look_t look = {.source = source};
    if (tool_common.quiet)
        return;
    if (dir->dfs)
        dfs_list (dir->dfs, dir->path, &options, compare, &look, NULL);
    else
        compare_local (dir->path, &look);
    if (look.other || (look.same == 0 && !same_name (source->path, dir->path)))
        return;
    char *line = command (verb, source->path, dir->path);
    tool_error (source->path,
                "copying into a subdirectory of %s, because that directory exists; to "
                "resume an earlier copy instead, use: %s",
                dir->path, line);
    free (line);
}

void resume_hint_after_stop (const char *verb, const char *source, const char *dest)
{
    if (tool_common.quiet)
        return;
    char *line = command (verb, source, dest);
    tool_error (source, "the copy stopped early; to resume it, use: %s", line);
    free (line);
}
