/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <ctype.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/config/text.h"
#include "common/config/zpl.h"
#include "common/memory.h"

#define LINE_MAX_LEN 1000
#define DEPTH_MAX    16

struct zpl {
    char *path;
    char *text;        /* names and values lie in it */
    zpl_node_t *nodes; /* [0] is the root, then in the order of the file */
    size_t n_nodes;
};

/* Where the next line may belong: the last node of each level, and where its next child
 * goes. The root is at 0. */
typedef struct open_nodes {
    zpl_node_t *node[DEPTH_MAX + 1];
    zpl_node_t **tail[DEPTH_MAX + 1];
    int depth;
} open_nodes_t;

int zpl_fail (const zpl_t *self, int line, dfs_error_t *err, const char *fmt, ...)
{
    char text[400];
    va_list ap;
    va_start (ap, fmt);
    vsnprintf (text, sizeof text, fmt, ap);
    va_end (ap);
    if (line == 0)
        return fail (err, DFS_ECONFIG, "%s: %s", self->path, text);
    return fail (err, DFS_ECONFIG, "%s:%d: %s", self->path, line, text);
}

static bool name_char (char c)
{
    return isalnum ((unsigned char)c) || (c && strchr ("$-_@.&+/", c));
}

static int refuse_typo (const zpl_t *self, int line, const text_typo_t *typo,
                        dfs_error_t *err)
{
    return zpl_fail (self, line, err, "unexpected %s (U+%04X): %s", typo->name,
                     typo->code, typo->remedy);
}

static bool rest_is_blank (const char *p)
{
    p += strspn (p, " ");
    return *p == 0 || *p == '#';
}

/* What stands behind a name at P: nothing, or '=' and a value, which is cut out in
 * place. */
static int take_value (const zpl_t *self, int line, char *p, const char **value,
                       dfs_error_t *err)
{
    *value = "";
    p += strspn (p, " ");
    if (*p != '=') {
        if (*p == 0 || *p == '#')
            return 0;
        return zpl_fail (self, line, err, "expected '=' before '%.20s'", p);
    }
    p++;
    p += strspn (p, " ");
    if (*p == '"' || *p == '\'') {
        char *end = strchr (p + 1, *p);
        if (!end)
            return zpl_fail (self, line, err, "missing closing %c", *p);
        if (!rest_is_blank (end + 1))
            return zpl_fail (self, line, err, "unexpected text after the closing %c",
                             *end);
        *end = 0;
        *value = p + 1;
        return 0;
    }
    /* Text may have such quotes and dashes inside; spaces like these are never meant.
     */
    for (const char *c = p; *c && *c != '#'; c++) {
        const text_typo_t *typo = text_typo (c);
        if (typo && (typo->kind == TYPO_SPACE || (typo->kind == TYPO_QUOTE && c == p)))
            return refuse_typo (self, line, typo, err);
    }
    /* A value may begin with '#', as release 1 took it. */
    char *end = *p == '#' ? p + strlen (p) : strchrnul (p, '#');
    if (*end && end[-1] != ' ')
        return zpl_fail (self, line, err,
                         "'#' inside a value: quote the value, or put a space before "
                         "the '#' to start a comment");
    while (end > p && end[-1] == ' ')
        end--;
    *end = 0;
    *value = p;
    return 0;
}

static int add_node (zpl_t *self, int line, const char *name, const char *value,
                     int level, open_nodes_t *open, dfs_error_t *err)
{
    const zpl_node_t *twin = zpl_child (open->node[level], name);
    /* A setting that is repeated with the same value is not ambiguous. */
    if (twin && value && *value && twin->value && strcmp (value, twin->value) == 0) {
        open->depth = level - 1;
        return 0;
    }
    if (twin)
        return zpl_fail (self, line, err, "duplicate '%s' (first defined on line %d)",
                         name, twin->line);
    zpl_node_t *node = &self->nodes[self->n_nodes++];
    *node = (zpl_node_t){.name = name, .value = value, .line = line};
    *open->tail[level] = node;
    open->tail[level] = &node->next;
    open->node[level + 1] = node;
    open->tail[level + 1] = &node->child;
    open->depth = level;
    return 0;
}

/* One line of the text, which it cuts up. */
static int take_line (zpl_t *self, int line, char *text, open_nodes_t *open,
                      dfs_error_t *err)
{
    size_t indent = strspn (text, " "), len = 0;
    char *p = text + indent;
    const char *value;
    if (*p == 0 || *p == '#')
        return 0;
    for (const char *c = text; *c; c++)
        if (*c == '\t')
            return zpl_fail (self, line, err,
                             "tabs are not allowed: indent with spaces");
        else if ((unsigned char)*c < 0x20 || *c == 0x7f)
            return zpl_fail (self, line, err, "control characters are not allowed");
    while (name_char (p[len]))
        len++;
    const text_typo_t *typo = text_typo (p + len + strspn (p + len, " "));
    if (typo)
        return refuse_typo (self, line, typo, err);
    if (indent % 4)
        return zpl_fail (self, line, err, "indent by 4 spaces for each level, not %zu",
                         indent);
    int level = (int)(indent / 4);
    if (level > open->depth + 1)
        return zpl_fail (self, line, err,
                         "line is indented too far: each level adds 4 spaces");
    if (level >= DEPTH_MAX)
        return zpl_fail (self, line, err, "sections are nested too deeply");
    if (len == 0 || *p == '/')
        return zpl_fail (self, line, err,
                         "expected a key or section name before '%.20s'", p);
    int rc = take_value (self, line, p + len, &value, err);
    if (rc < 0)
        return rc;
    p[len] = 0;
    return add_node (self, line, p, value, level, open, err);
}

static int take_text (zpl_t *self, dfs_error_t *err)
{
    open_nodes_t open = {
        .node[0] = self->nodes, .tail[0] = &self->nodes->child, .depth = -1};
    int line = 0;
    for (char *text = self->text, *next; *text; text = next) {
        line++;
        char *end = strchrnul (text, '\n');
        next = end + (*end != 0);
        if (end - text > LINE_MAX_LEN)
            return zpl_fail (self, line, err, "line is longer than %d bytes",
                             LINE_MAX_LEN);
        *end = 0;
        int rc = take_line (self, line, text, &open, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

zpl_t *zpl_parse (const char *text, const char *path, dfs_error_t *err)
{
    size_t most = 2; /* the root, and a line without an end */
    zpl_t *self = calloc (1, sizeof *self);
    assert (self);
    self->path = strdup (path);
    self->text = strdup (text);
    for (const char *c = text; (c = strchr (c, '\n')) != NULL; c++)
        most++;
    self->nodes = calloc (most, sizeof *self->nodes);
    assert (self->path && self->text && self->nodes);
    self->nodes[self->n_nodes++] = (zpl_node_t){.name = "", .value = ""};
    if (take_text (self, err) < 0)
        zpl_destroy (&self);
    return self;
}

/* A pipe can be read only once, but a program may load its configuration several times.
 * This function therefore keeps the text of the last pipe that it read. */
static char *pipe_text (const char *path, const struct stat *st, dfs_error_t *err)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static struct stat last;
    static char *text;

    pthread_mutex_lock (&lock);
    if (!text || last.st_dev != st->st_dev || last.st_ino != st->st_ino) {
        free (text);
        text = text_load (path, ZPL_FILE_MAX, err);
        last = *st;
    }
    char *copy = text ? memory_strdup (text) : NULL;
    pthread_mutex_unlock (&lock);
    return copy;
}

char *zpl_text (const char *path, dfs_error_t *err)
{
    struct stat st;

    return stat (path, &st) == 0 && S_ISFIFO (st.st_mode)
               ? pipe_text (path, &st, err)
               : text_load (path, ZPL_FILE_MAX, err);
}

zpl_t *zpl_load (const char *path, dfs_error_t *err)
{
    char *text = zpl_text (path, err);
    zpl_t *self = text ? zpl_parse (text, path, err) : NULL;
    free (text);
    return self;
}

void zpl_remove (zpl_t *self, const zpl_node_t *parent, const zpl_node_t *child)
{
    zpl_node_t **link = &self->nodes[parent - self->nodes].child;

    while (*link != child)
        link = &(*link)->next;
    *link = child->next;
}

void zpl_destroy (zpl_t **self_p)
{
    if (!self_p || !*self_p)
        return;
    zpl_t *self = *self_p;
    free (self->nodes);
    free (self->text);
    free (self->path);
    free (self);
    *self_p = NULL;
}

const zpl_node_t *zpl_root (const zpl_t *self)
{
    return self->nodes;
}

const zpl_node_t *zpl_child (const zpl_node_t *node, const char *name)
{
    for (const zpl_node_t *c = node->child; c; c = c->next)
        if (strcmp (c->name, name) == 0)
            return c;
    return NULL;
}

void zpl_print (FILE *file, const char *value)
{
    const char *quote = strchr (value, '"') ? "'" : "\"";
    bool plain = !strpbrk (value, "#'\" ");

    fprintf (file, "%s%s%s", plain ? "" : quote, value, plain ? "" : quote);
}
