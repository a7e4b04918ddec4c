/* SPDX-License-Identifier: MPL-2.0 */
/* Recognizes an earlier copy from a sample of the destination's entries. */
#include "client/cli/transfer/resume_hint.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/util/error_path.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/memory.h"

#define SAMPLE_SIZE 16 /* this many matching entries identify a copy */

typedef struct sample {
    const tree_root_t *source;
    size_t same;
    bool other;
} sample_t;

/* Checks one entry of the destination. Returns nonzero to stop the listing. */
static int compare (const char *name, const dfs_stat_t *st, void *arg)
{
    sample_t *sample = arg;
    char *path = path_join (sample->source->path, name);

    (void)st;
    if (path_is_directory (sample->source->dfs, path, false, NULL) >= 0)
        sample->same++;
    else
        sample->other = true;
    free (path);
    return sample->other || sample->same == SAMPLE_SIZE;
}

static void compare_local (const char *path, sample_t *sample)
{
    DIR *dir = opendir (path);
    int rc = 0;
    for (struct dirent *e; dir && rc == 0 && (e = readdir (dir));)
        if (strcmp (e->d_name, ".") && strcmp (e->d_name, ".."))
            rc = compare (e->d_name, NULL, sample);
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

/* Returns a command such as "put -r SOURCE/. DEST", with "--" if a path starts with a
 * dash. The caller frees the text. */
static char *format_command (const char *command, const char *source, const char *dest)
{
    char *content = path_join (source, "."), *line = NULL;
    char *from = tool_quoted (content), *to = tool_quoted (dest);
    const char *end = *content == '-' || *dest == '-' ? "-- " : "";
    line = memory_printf ("%s -r %s%s %s", command, end, from, to);
    free (content);
    free (from);
    free (to);
    return line;
}

void resume_hint_if_repeated (const char *command, const tree_root_t *source,
                              const tree_root_t *dir)
{
    dfs_list_options_t options = {.brief = true};
    sample_t sample = {.source = source};
    if (tool_common.quiet)
        return;
    if (dir->dfs)
        dfs_list (dir->dfs, dir->path, &options, compare, &sample, NULL);
    else
        compare_local (dir->path, &sample);
    if (sample.other || (sample.same == 0 && !same_name (source->path, dir->path)))
        return;
    char *line = format_command (command, source->path, dir->path);
    tool_error (source->path,
                "copying into a subdirectory of %s, because that directory exists; to "
                "resume an earlier copy instead, use: %s",
                dir->path, line);
    free (line);
}

void resume_hint_after_stop (const char *command, const char *source, const char *dest)
{
    if (tool_common.quiet)
        return;
    char *line = format_command (command, source, dest);
    tool_error (source, "the copy stopped early; to resume it, use: %s", line);
    free (line);
}
