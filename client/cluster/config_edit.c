/* SPDX-License-Identifier: MPL-2.0 */
/* Each edit replaces a range of lines. */
#include "client/cluster/config_edit.h"

#include <stdlib.h>
#include <string.h>

#include "common/config/zpl.h"
#include "common/memory.h"

static int last_line (const zpl_node_t *node)
{
    int line = node->line;

    for (const zpl_node_t *child = node->child; child; child = child->next)
        line = last_line (child);
    return line;
}

static const char *skip_lines (const char *text, int n)
{
    for (; n > 0 && *text; n--) {
        text += strcspn (text, "\n");
        text += *text == '\n';
    }
    return text;
}

char *config_edit (char *text, const char *const *keys, const char *lines,
                   dfs_error_t *err)
{
    zpl_t *zpl = text ? zpl_parse (text, "cluster.cfg", err) : NULL;
    char *result = NULL;

    if (zpl) {
        const zpl_node_t *parent = zpl_root (zpl), *node;
        while ((node = zpl_child (parent, *keys)) && *++keys)
            parent = node;
        const char *end = skip_lines (text, last_line (node ? node : parent));
        const char *start = node ? skip_lines (text, node->line - 1) : end;
        result =
            memory_printf ("%.*s%s%s%s", (int)(start - text), text,
                           start > text && start[-1] != '\n' ? "\n" : "", lines, end);
    }
    zpl_destroy (&zpl);
    free (text);
    return result;
}
