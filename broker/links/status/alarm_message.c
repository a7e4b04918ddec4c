/* SPDX-License-Identifier: MPL-2.0 */
/* The text and the remedy come from the condition, and the hosts from cluster.cfg, so a
 * new condition needs no change here. */
#include "broker/links/status/alarm_message.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "msgs/path.h"

#define SUBJECT_TEXT_MAX 240
#define BODY_SOFT_MAX    32768 /* after this length, further conditions are counted */

/* In the order of the body. */
enum change { CHANGE_NEW, CHANGE_NONE, CHANGE_MUTED, CHANGE_ENDED, CHANGES };

typedef struct writer {
    const cluster_t *cluster;
    const json_t *report, *previous;
    FILE *out;
} letter_t;

static const char *field (const json_t *object, const char *key)
{
    return json_string_value (json_object_get (object, key));
}

static const json_t *condition_at (const json_t *report, size_t i)
{
    return json_array_get (json_object_get (report, "conditions"), i);
}

static bool lists (const json_t *report, const json_t *c)
{
    const json_t *other;

    for (size_t i = 0; (other = condition_at (report, i)); i++)
        if (strcmp (field (other, "code"), field (c, "code")) == 0 &&
            json_equal (json_object_get (other, "objects"),
                        json_object_get (c, "objects")))
            return true;
    return false;
}

/* Returns the next condition with this CHANGE, or NULL. *AT starts at 0. */
static const json_t *next_with (const letter_t *self, enum change change, size_t *at)
{
    const json_t *c, *from = change == CHANGE_ENDED ? self->previous : self->report;

    while ((c = condition_at (from, (*at)++)))
        if (change == (!lists (self->report, c)    ? CHANGE_ENDED
                       : field (c, "muted_until")  ? CHANGE_MUTED
                       : lists (self->previous, c) ? CHANGE_NONE
                                                   : CHANGE_NEW))
            break;
    return c;
}

/* Returns the node that object I of C names, or NULL. */
static const cluster_node_t *node_of (const letter_t *self, const json_t *c, size_t i)
{
    const char *name =
        json_string_value (json_array_get (json_object_get (c, "objects"), i));
    const cluster_node_t *node;

    for (size_t k = 0; name && (node = cluster_member (self->cluster, k, NULL)); k++)
        if (strcmp (node->name, name) == 0)
            return node;
    return NULL;
}

static void put_escaped (const letter_t *self, const char *prefix, const char *text)
{
    char shown[512];

    fprintf (self->out, "%s%s", prefix,
             path_escape (text, strlen (text), shown, sizeof shown));
}

/* Writes the hosts of C, and at most MAX bytes of its text. The text of a worker names
 * its disk, so only the disk of a broker is added. */
static void put_problem (const letter_t *self, const json_t *c, size_t max)
{
    const char *code = field (c, "code"), *text = field (c, "text");
    const cluster_node_t *node;
    size_t n = 0, len = strnlen (text, max);

    for (; (node = node_of (self, c, n)); n++) {
        put_escaped (self, n ? " and " : "host ", node->host);
        if (cluster_broker (self->cluster, node->name) &&
            (strstr (code, "DISK") || strstr (code, "METADATA")))
            put_escaped (self, ", disk ", node->data[0]);
    }
    while ((text[len] & 0xc0) == 0x80)
        len--;
    fprintf (self->out, "%s%.*s%s [%s]", n ? ": " : "", (int)len, text,
             text[len] ? "..." : "", code);
}

/* Returns the condition for the subject among the changes FIRST to LAST, and counts
 * them in *N. A condition with an object is more likely the cause of the others. */
static const json_t *headline (const letter_t *self, enum change first,
                               enum change last, size_t *n)
{
    const json_t *c, *any = NULL, *cause = NULL;

    for (enum change change = first; change <= last; change++)
        for (size_t at = 0; (c = next_with (self, change, &at)); ++*n) {
            any = any ? any : c;
            if (!cause && json_array_size (json_object_get (c, "objects")) > 0)
                cause = c;
        }
    return cause ? cause : any;
}

/* One fault can hide another, as a dead worker reports no failed disk. A condition is
 * therefore called resolved only if none is left. */
static bool all_clear (const letter_t *self)
{
    return !condition_at (self->report, 0);
}

static void put_subject (const letter_t *self)
{
    size_t n = 0;
    const json_t *c = headline (self, CHANGE_NEW, CHANGE_NONE, &n);
    const char *ended = c                  ? ""
                        : all_clear (self) ? "resolved: "
                                           : "no longer reported: ";

    if (!c && !(c = headline (self, CHANGE_ENDED, CHANGE_ENDED, &n))) {
        fputs (field (self->report, "summary"), self->out);
        return;
    }
    fprintf (self->out, "DFS %s - cluster %s: %s", field (self->report, "state"),
             field (self->report, "cluster"), ended);
    put_problem (self, c, SUBJECT_TEXT_MAX);
    if (n > 1)
        fprintf (self->out, ", and %zu more", n - 1);
}

static void put_body (const letter_t *self)
{
    const char *const titles[CHANGES] = {
        self->previous ? "New problem" : "Problem", "Continuing problem",
        "Muted problem", all_clear (self) ? "Resolved" : "No longer reported"};
    const json_t *c;
    size_t more = 0;

    fprintf (self->out, "The state of cluster %s is %s.%s\n",
             field (self->report, "cluster"), field (self->report, "state"),
             all_clear (self) ? " It has no problems, and you need to do nothing."
                              : "");
    for (enum change change = CHANGE_NEW; change < CHANGES; change++)
        for (size_t at = 0; (c = next_with (self, change, &at));) {
            if (ftell (self->out) > BODY_SOFT_MAX) {
                more++;
                continue;
            }
            fprintf (self->out, "\n%s (%s, began %s):\n  ", titles[change],
                     field (c, "severity"), field (c, "since"));
            put_problem (self, c, BODY_SOFT_MAX);
            if (change != CHANGE_ENDED)
                fprintf (self->out, "\n  What to do: %s", field (c, "remedy"));
            fputc ('\n', self->out);
        }
    if (more > 0)
        fprintf (self->out, "\nThis message omits %zu more conditions.\n", more);
    fprintf (self->out,
             "\nBroker %s sent this report at %s.\n"
             "Run 'dfs-client status' to see the current state.\n%s",
             field (self->report, "broker"), field (self->report, "time"),
             all_clear (self) ? "" : "DIR stands for your administration directory.\n");
}

static char *render (letter_t *self, void (*put) (const letter_t *self))
{
    char *text = NULL;
    size_t len;

    if (!(self->out = open_memstream (&text, &len)))
        abort ();
    put (self);
    fclose (self->out);
    return text;
}

char *alarm_subject (const cluster_t *cluster, const json_t *report,
                     const json_t *previous)
{
    return render (&(letter_t){cluster, report, previous, NULL}, put_subject);
}

char *alarm_body (const cluster_t *cluster, const json_t *report,
                  const json_t *previous)
{
    return render (&(letter_t){cluster, report, previous, NULL}, put_body);
}
