/* SPDX-License-Identifier: MPL-2.0 */
/* Prints the tables of settings, errors, counters, metrics and health conditions as
 * JSON, for reference.py. The compiler has evaluated them, so no script parses C. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "common/metrics/metrics.h"
#include "msgs/config/cluster_schema.h"
#include "msgs/config/cluster_settings.h"
#include "msgs/counters.h"

static json_t *bound (const schema_key_t *key, uint64_t value)
{
    char text[32];

    if (value == 0)
        return json_null ();
    if (key->type == SCHEMA_SIZE)
        return json_string (schema_size_text (text, sizeof text, value));
    if (key->type == SCHEMA_DURATION)
        return json_string (schema_duration_text (text, sizeof text, value));
    return json_sprintf ("%" PRIu64, value);
}

static json_t *setting (const char *section, const schema_key_t *key)
{
    static const char *const syntaxes[SCHEMA_CHOICE + 1] = {[SCHEMA_SIZE] = "size",
                                                            [SCHEMA_DURATION] = "time",
                                                            [SCHEMA_COUNT] = "number",
                                                            [SCHEMA_PORT] = "port",
                                                            [SCHEMA_PORTS] =
                                                                "low-high"};
    char line[128];

    snprintf (line, sizeof line, "%s/%s = ", section, key->name);
    const settings_rule_t *rule = settings_rule (line);
    return json_pack (
        "{ss ss? ss? ss? ss? ss? sb so so ss ss sb}", "name", key->name, "help",
        key->help, "syntax", key->syntax ? key->syntax : syntaxes[key->type], "choices",
        key->choices, "default", key->standard, "example", key->example, "required",
        key->required, "min", bound (key, key->min), "max", bound (key, key->max),
        "reload", rule->reload, "restart", rule->restart, "initial", rule->initial);
}

static void add_section (json_t *list, const schema_section_t *section, bool has_nodes)
{
    json_t *keys = json_array ();

    for (size_t i = 0; i < section->n; i++)
        json_array_append_new (keys, setting (section->name, &section->keys[i]));
    json_array_append_new (list,
                           json_pack ("{ss ss sb so}", "name", section->name, "help",
                                      section->help, "nodes", has_nodes, "keys", keys));
}

static json_t *sections (void)
{
    json_t *list = json_array ();

    add_section (list, &cluster_section, false);
    for (const schema_section_t *s = cluster_setting_sections; s->name; s++)
        add_section (list, s, false);
    add_section (list, &cluster_broker_section, true);
    add_section (list, &cluster_worker_section, true);
    add_section (list, &cluster_gateway_section, true);
    add_section (list, &cluster_link_section, true);
    add_section (list, &cluster_webhook_section, true);
    return list;
}

static json_t *errors (void)
{
    json_t *list = json_array ();

#define X(name, number, text, status)                                                  \
    json_array_append_new (list, json_pack ("{ss ss ss}", "group", #status, "name",    \
                                            #name, "text", text));
    DFS_ERROR_TABLE (X)
#undef X
    return list;
}

static void add_metric (json_t *list, const char *group, const metric_t *metric)
{
    json_t *labels = json_array ();

    for (const char *const *label = metric->labels; *label; label++)
        json_array_append_new (labels, json_string (*label));
    json_array_append_new (list, json_pack ("{ss ss ss ss so}", "group", group, "name",
                                            metric->name, "type", metric->type, "help",
                                            metric->help, "labels", labels));
}

/* Returns the section of the manual for ROW, or OTHERWISE if it has no special one. */
static const char *group_of (const counter_row_t *row, const char *otherwise)
{
    if (row->scope != OF_CLUSTER)
        return row->scope == OF_WORKER ? "workers" : "brokers";
    return strstr (row->key, "storage.") == row->key ? "storage" : otherwise;
}

static json_t *counters (void)
{
    json_t *list = json_array ();

    for (size_t i = 0; i < N_COUNTERS; i++) {
        const counter_row_t *row = &counter_table[i];
        const char *group = group_of (row, strchr (row->key, '.') ? "work" : "cluster");
        const char *type = row->unit == UNIT_FLAG       ? "boolean"
                           : row->unit == UNIT_BYTES    ? "integer (bytes)"
                           : row->unit == UNIT_PERMILLE ? "integer (thousandths)"
                                                        : "integer";

        json_array_append_new (
            list,
            json_pack ("{ss ss ss ss+ ss}", "group", row->key[0] ? group : "library",
                       "name", row->name, "key", row->key, "type", type,
                       row->optional && row->key[0] ? " or null" : "", "help",
                       row->help));
    }
    return list;
}

static json_t *metrics (void)
{
    json_t *list = json_array ();

#define X(group, name, ...) add_metric (list, #group, &metric_##name);
#include "common/metrics/metric_table.h"
#undef X
    for (size_t i = 0; i < N_COUNTERS; i++)
        if (counter_table[i].metric[0] && counter_table[i].help[0]) {
            const char *values[METRIC_LABELS_MAX];
            const metric_t metric = counters_metric (&counter_table[i], values);

            add_metric (list, group_of (&counter_table[i], "health"), &metric);
        }
    return list;
}

static json_t *conditions (void)
{
    json_t *list = json_array ();

#define X(code, severity, effect, delay, meaning, remedy)                              \
    json_array_append_new (list, json_pack ("{ss ss ss si ss ss}", "code", #code,      \
                                            "severity", #severity, "effect", #effect,  \
                                            "delay", delay, "meaning", meaning,        \
                                            "remedy", remedy));
#include "msgs/health/condition_table.h"
#undef X
    return list;
}

int main (void)
{
    json_t *tables = json_pack ("{so so so so so}", "counters", counters (), "sections",
                                sections (), "errors", errors (), "metrics", metrics (),
                                "conditions", conditions ());
    int rc = json_dumpf (tables, stdout, JSON_INDENT (1));

    json_decref (tables);
    return rc < 0 || fflush (stdout) != 0;
}
