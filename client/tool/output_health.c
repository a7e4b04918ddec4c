/* SPDX-License-Identifier: MPL-2.0 */
/* The texts come from other nodes and may name files, so they are escaped. */
#include "client/tool/output_health.h"

#include <stdlib.h>

#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "msgs/health/condition.h"

static void print_escaped (const char *prefix, const char *text)
{
    char *shown = tool_shown (text);

    printf ("%s%s", prefix, shown);
    free (shown);
}

void out_conditions (const dfs_status_t *status)
{
    const dfs_health_t *health = dfs_status_health (status);
    char date[64];

    for (size_t i = 0; i < health->n_conditions; i++) {
        const dfs_condition_t *c = &health->conditions[i];

        fputs (dfs_severity_name (c->severity), stdout);
        print_escaped (" ", c->code);
        if (c->since_ns)
            printf (" since %s", out_time (c->since_ns, date, sizeof date));
        if (c->muted_until_ns)
            printf (", muted until %s",
                    out_time (c->muted_until_ns, date, sizeof date));
        print_escaped (": ", c->text);
        print_escaped ("\n  remedy: ", c->remedy);
        putchar ('\n');
    }
}

void out_health_json (const dfs_status_t *status, json_t *object)
{
    const dfs_health_t *health = dfs_status_health (status);
    json_t *all = json_array ();

    for (size_t i = 0; i < health->n_conditions; i++) {
        const dfs_condition_t *c = &health->conditions[i];
        json_t *objects = json_array ();

        for (size_t k = 0; k < c->n_objects; k++)
            json_array_append_new (objects, out_text (c->objects[k]));
        json_array_append_new (
            all,
            json_pack ("{s:o, s:s, s:o, s:o, s:o, s:o, s:o}", "code",
                       out_text (c->code), "severity", dfs_severity_name (c->severity),
                       "objects", objects, "since", out_optional_time (c->since_ns),
                       "text", out_text (c->text), "remedy", out_text (c->remedy),
                       "muted_until", out_optional_time (c->muted_until_ns)));
    }
    json_object_set_new (object, "state", json_string (severity_state (health->state)));
    json_object_set_new (object, "summary", out_text (health->summary));
    json_object_set_new (object, "conditions", all);
}
