/* SPDX-License-Identifier: MPL-2.0 */
/* Displays the result as text or JSON, and builds the report. The report takes only
 * numbers, codes, versions, and the names of nodes and hosts from the cluster. Any
 * other text might contain a file name or the output of a key command. */
#include "client/tool/output.h"

#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "client/cli/doctor/doctor.h"
#include "client/tool/output_health.h"
#include "client/tool/table.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/counters.h"
#include "msgs/health/condition.h"

#define DETAILS_SHOWN 6

/* --- text --- */

static void add_text (table_t *table, const char *text)
{
    char *shown = tool_shown (text && *text ? text : "?");

    table_add (table, "%s", shown);
    free (shown);
}

static void add_value (table_t *table, bool known, int decimals, double value,
                       const char *unit)
{
    if (known)
        table_add (table, "%.*f%s", decimals, value, unit);
    else
        table_add (table, "?");
}

static void print_nodes (const doctor_t *self)
{
    table_t *table = table_new ("llrrrrll", stdout);

    table_row (table, "NODE", "HOST", "PORTS", "ROUND TRIP", "MTU", "CLOCK", "VERSION",
               "RESULT", NULL);
    for (size_t i = 0; i < self->n_nodes; i++) {
        const doctor_node_t *node = self->nodes[i];
        size_t good = 0;

        for (size_t k = 0; k < node->n_ports; k++)
            good += node->ports[k].result >= (node->broker || k < node->n_listening
                                                  ? TCP_PORT_OPEN
                                                  : TCP_PORT_REFUSED);
        add_text (table, node->name);
        add_text (table, node->host);
        table_add (table, "%zu/%zu", good, node->n_ports);
        add_value (table, node->path.rtt_us, 2, node->path.rtt_us / 1e3, " ms");
        add_value (table, node->path.mtu, 0, node->path.mtu, "");
        const int64_t tenths = node->clock_offset_ns / (int64_t)(100 * MS);
        add_value (table, node->has_clock, 1, (double)tenths / 10, " s");
        add_text (table, node->version);
        add_text (table, doctor_node_result (node));
    }
    table_destroy (&table);
    printf ("this machine runs dfs %s\n\n", dfs_version ());
}

static void print_transfers (const doctor_t *self)
{
    table_t *table = table_new ("lrrrr", stdout);
    bool buckets = false;

    table_row (table, "WORKER", "WRITE LATENCY", "READ LATENCY", "WRITE", "READ", NULL);
    for (size_t i = 0; i < self->n_nodes; i++) {
        const doctor_node_t *node = self->nodes[i];

        buckets |= node->worker && node->worker->bucket;
        if (!node->worker || node->worker->bucket)
            continue;
        add_text (table, node->name);
        add_value (table, node->latency.write_ns, 1,
                   (double)node->latency.write_ns / MS, " ms");
        add_value (table, node->latency.read_ns, 1, (double)node->latency.read_ns / MS,
                   " ms");
        add_value (table, node->write_rate, 1, (double)node->write_rate / MIB,
                   " MiB/s");
        add_value (table, node->read_rate, 1, (double)node->read_rate / MIB, " MiB/s");
    }
    table_destroy (&table);
    if (buckets)
        puts ("note: workers with a bucket get no test data, because clients do not "
              "write to them");
    if (self->rate_limited)
        puts ("note: a rate limit may have lowered the throughput");
    putchar ('\n');
}

static void print_gateways (const json_t *gateways)
{
    static const char *const keys[] = {"name", "interface", "url", "result"};
    table_t *table = table_new ("llll", stdout);

    table_row (table, "GATEWAY", "INTERFACE", "URL", "RESULT", NULL);
    for (size_t i = 0; i < json_array_size (gateways); i++)
        for (size_t k = 0; k < sizeof keys / sizeof *keys; k++) {
            const char *text = json_string_value (
                json_object_get (json_array_get (gateways, i), keys[k]));
            add_text (table, text || k > 0 ? text : "(public)");
        }
    table_destroy (&table);
    putchar ('\n');
}

static void print_field (const char *prefix, const json_t *text)
{
    char *shown = tool_shown (json_string_value (text));

    printf ("%s%s", prefix, shown);
    free (shown);
}

static void print_finding (const json_t *finding)
{
    const json_t *details = json_object_get (finding, "details");
    const size_t n = json_array_size (details);

    print_field ("", json_object_get (finding, "severity"));
    print_field (": ", json_object_get (finding, "text"));
    for (size_t i = 0; i < n && i < DETAILS_SHOWN; i++)
        print_field ("\n  ", json_array_get (details, i));
    if (n > DETAILS_SHOWN)
        printf ("\n  and %zu more", n - DETAILS_SHOWN);
    print_field ("\n  remedy: ", json_object_get (finding, "remedy"));
    putchar ('\n');
}

void doctor_print (const doctor_t *self)
{
    json_t *findings = doctor_findings (self, false);

    if (!tool_common.quiet && self->n_nodes > 0)
        print_nodes (self);
    if (!tool_common.quiet && doctor_is_usable (self->leader))
        print_transfers (self);
    if (!tool_common.quiet && json_array_size (self->gateways) > 0)
        print_gateways (self->gateways);
    for (size_t i = 0; i < json_array_size (findings); i++)
        print_finding (json_array_get (findings, i));
    if (self->source)
        out_conditions (&self->source->status);
    else
        puts ("unknown: no broker has reported the conditions of the cluster");
    tool_say ("result: %s\n", severity_state (doctor_state (self)));
    json_decref (findings);
}

/* --- JSON --- */

static json_t *known_number (uint64_t value)
{
    return value ? out_number (value) : json_null ();
}

static json_t *known_text (const char *text)
{
    return text && *text ? out_text (text) : json_null ();
}

static json_t *counters_json (const ProtobufCMessage *message)
{
    const size_t n = message->descriptor->n_fields;
    json_t *out = json_object ();

    for (size_t i = 0; i < n + N_COUNTERS; i++) {
        const char *name =
            i < n ? message->descriptor->fields[i].name : counter_table[i - n].field;

        if (counters_get (message, name) != COUNTER_UNSET)
            out_set_number (out, name, counters_get (message, name));
    }
    return out;
}

static json_t *ports_json (const doctor_node_t *node)
{
    static const char *const results[] = {"unreachable", "refused", "open"};
    json_t *out = json_array ();

    for (size_t i = 0; i < node->n_ports; i++)
        json_array_append_new (
            out, json_pack ("{s:s, s:i, s:s?}", "name", node->port_names[i], "port",
                            node->ports[i].port, "result",
                            *node->address ? results[node->ports[i].result] : NULL));
    return out;
}

static json_t *node_json (const doctor_node_t *node, bool for_report)
{
    const struct {
        const char *key;
        json_t *value;
    } fields[] = {
        {"name", out_text (node->name)},
        {"role", json_string (node->broker ? "broker" : "worker")},
        {"result", json_string (doctor_node_result (node))},
        {"host", out_text (node->host)},
        {"address", known_text (node->address)},
        {"version", known_text (node->version)},
        {"ports", ports_json (node)},
        {"mtu", known_number (node->path.mtu)},
        {"round_trip_ns", known_number (node->path.rtt_us * 1000ULL)},
        {"clock_offset_ns",
         node->has_clock ? json_integer (node->clock_offset_ns) : json_null ()},
        {"write_latency_ns", known_number (node->latency.write_ns)},
        {"read_latency_ns", known_number (node->latency.read_ns)},
        {"write_bytes_per_second", known_number (node->write_rate)},
        {"read_bytes_per_second", known_number (node->read_rate)},
    };
    json_t *out = json_object ();

    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        json_object_set_new (out, fields[i].key, fields[i].value);
    if (for_report && (node->worker || node->reply))
        json_object_set_new (
            out, "counters",
            counters_json (node->worker ? &node->worker->base : &node->reply->base));
    return out;
}

static bool is_node_or_host (const doctor_t *self, const char *name)
{
    for (size_t i = 0; i < self->n_nodes; i++)
        if (strcmp (self->nodes[i]->name, name) == 0 ||
            strcmp (self->nodes[i]->host, name) == 0)
            return true;
    return false;
}

static json_t *report_conditions (const doctor_t *self)
{
    const dfs_health_t *health = dfs_status_health (&self->source->status);
    json_t *out = json_array ();

    for (size_t i = 0; i < health->n_conditions; i++) {
        const dfs_condition_t *c = &health->conditions[i];
        json_t *objects = json_array ();

        for (size_t k = 0; k < c->n_objects; k++)
            json_array_append_new (objects,
                                   out_text (is_node_or_host (self, c->objects[k])
                                                 ? c->objects[k]
                                                 : "(omitted)"));
        json_array_append_new (
            out, json_pack ("{s:o, s:s, s:o, s:o, s:o}", "code", out_text (c->code),
                            "severity", dfs_severity_name (c->severity), "objects",
                            objects, "since", out_optional_time (c->since_ns),
                            "muted_until", out_optional_time (c->muted_until_ns)));
    }
    return out;
}

json_t *doctor_json (const doctor_t *self, bool for_report)
{
    json_t *nodes = json_array (), *health = json_object ();
    struct utsname system = {0};

    uname (&system);
    for (size_t i = 0; i < self->n_nodes; i++)
        json_array_append_new (nodes, node_json (self->nodes[i], for_report));
    if (self->source && for_report)
        json_object_set_new (health, "conditions", report_conditions (self));
    else if (self->source)
        out_health_json (&self->source->status, health);
    json_t *out = json_pack ("{s:s, s:o, s:{s:s, s:o, s:o}, s:o, s:o, s:O?, s:o, s:O?}",
                             "state", severity_state (doctor_state (self)), "time",
                             out_optional_time (clock_wall ()), "client", "version",
                             dfs_version (), "kernel", out_text (system.release),
                             "architecture", out_text (system.machine), "leader",
                             known_text (self->leader ? self->leader->name : NULL),
                             "findings", doctor_findings (self, for_report),
                             "conditions", json_object_get (health, "conditions"),
                             "nodes", nodes, "gateways", self->gateways);
    json_decref (health);
    return out;
}
