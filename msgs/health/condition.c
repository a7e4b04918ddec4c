/* SPDX-License-Identifier: MPL-2.0 */
/* A condition carries its severity, effect and remedy, so that a program can display
 * the conditions of a later release. */
#include "msgs/health/condition.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/map.h"

#define SUMMARY_SOFT_MAX 300 /* after this length, further conditions are counted */

const condition_kind_t condition_kinds[COND_CODES] = {
#define X(code, severity, effect, ...)                                                 \
    {#code, SEVERITY_##severity, EFFECT_##effect, __VA_ARGS__},
#include "msgs/health/condition_table.h"
#undef X
};

const condition_kind_t *condition_find (const char *code)
{
    for (size_t i = 0; i < COND_CODES; i++)
        if (strcasecmp (condition_kinds[i].code, code) == 0)
            return &condition_kinds[i];
    return NULL;
}

const char *severity_state (uint32_t severity)
{
    static const char *const names[] = {"OK", "WARNING", "CRITICAL"};

    return severity < SEVERITY_UNKNOWN ? names[severity] : "UNKNOWN";
}

const char *severity_name (uint32_t severity)
{
    static const char *const names[] = {"ok", "warning", "critical"};

    return severity < SEVERITY_UNKNOWN ? names[severity] : "unknown";
}

typedef struct text {
    char data[CONDITION_TEXT_MAX + 1];
} text_t;

__attribute__ ((format (printf, 2, 3))) static void append (text_t *text,
                                                            const char *format, ...)
{
    const size_t len = strlen (text->data);
    va_list args;

    va_start (args, format);
    vsnprintf (text->data + len, sizeof text->data - len, format, args);
    va_end (args);
}

static char *keep (const condition_list_t *list, const char *text)
{
    const size_t all = strlen (text);
    const size_t len = all < CONDITION_TEXT_MAX ? all : CONDITION_TEXT_MAX;

    return memcpy (arena_need (list->arena, len + 1), text, len);
}

static Dfs__Condition *push (condition_list_t *list)
{
    list->items = arena_more (list->arena, list->items, list->n);
    return list->items[list->n++] =
               arena_message (list->arena, &dfs__condition__descriptor);
}

/* People paste remedies into a shell, so an object that would need quotes stays out. */
static char *remedy_for (const condition_list_t *list, const char *remedy,
                         const char *object)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "0123456789_-./:@+";
    text_t text = {""};

    if (object && !object[strspn (object, plain)])
        for (const char *at; (at = strstr (remedy, "NAME"));
             remedy = at + strlen ("NAME"))
            append (&text, "%.*s%s", (int)(at - remedy), remedy, object);
    append (&text, "%s", remedy);
    return keep (list, text.data);
}

Dfs__Condition *condition_add (condition_list_t *list, enum condition_code code,
                               const char *object, const char *format, ...)
{
    const condition_kind_t *kind = &condition_kinds[code];
    Dfs__Condition *out = push (list);
    text_t text;
    va_list args;

    va_start (args, format);
    vsnprintf (text.data, sizeof text.data, format, args);
    va_end (args);
    out->code = keep (list, kind->code);
    out->severity = kind->severity;
    out->effect = kind->effect;
    out->text = keep (list, text.data);
    out->remedy = remedy_for (list, kind->remedy, object);
    if (object)
        condition_add_object (list, out, object);
    return out;
}

void condition_add_object (condition_list_t *list, Dfs__Condition *condition,
                           const char *object)
{
    condition->objects =
        arena_more (list->arena, condition->objects, condition->n_objects);
    condition->objects[condition->n_objects++] = keep (list, object);
}

Dfs__Condition *condition_copy (condition_list_t *list, const Dfs__Condition *condition)
{
    Dfs__Condition *out = push (list);

    out->code = keep (list, condition->code);
    out->severity = condition->severity && condition->severity < SEVERITY_UNKNOWN
                        ? condition->severity
                        : SEVERITY_UNKNOWN;
    out->effect = condition->effect;
    out->text = keep (list, condition->text);
    out->remedy = keep (list, condition->remedy);
    out->since_ns = condition->since_ns;
    out->muted_until_ns = condition->muted_until_ns;
    out->restricted = condition->restricted;
    for (size_t i = 0; i < condition->n_objects; i++)
        condition_add_object (list, out, condition->objects[i]);
    return out;
}

uint64_t condition_id (const Dfs__Condition *condition)
{
    uint64_t id = map_hash_bytes (condition->code, strlen (condition->code));

    for (size_t i = 0; i < condition->n_objects; i++)
        id = map_hash (id) +
             map_hash_bytes (condition->objects[i], strlen (condition->objects[i]));
    return id;
}

const char *condition_health (const condition_list_t *list)
{
    bool degraded = false;

    for (size_t i = 0; i < list->n; i++) {
        if (list->items[i]->severity == SEVERITY_CRITICAL)
            return "critical";
        degraded |= list->items[i]->effect != EFFECT_NONE;
    }
    return degraded ? "degraded" : "ok";
}

/* The summary has no counter that changes while the conditions stay the same. */
static void summarize (const condition_list_t *list, Dfs__ClusterStatusReply *out)
{
    text_t problems = {""}, summary = {""};
    size_t muted = 0, more = 0;

    out->has_state = true;
    out->state = SEVERITY_OK;
    for (size_t i = 0; i < out->n_conditions; i++) {
        const Dfs__Condition *c = out->conditions[i];

        if (c->severity == SEVERITY_OK)
            continue;
        if (c->muted_until_ns)
            muted++;
        else if (strlen (problems.data) > SUMMARY_SOFT_MAX)
            more++;
        else {
            append (&problems, "%s%s", out->state ? "; " : "", c->code);
            for (size_t k = 0; k < c->n_objects && k < 4; k++)
                append (&problems, "%s%.64s", k ? ", " : " (", c->objects[k]);
            append (&problems, "%s", c->n_objects ? ")" : "");
            out->state = out->state ? out->state : c->severity;
        }
    }
    append (&summary, "DFS %s - cluster %.63s: %s", severity_state (out->state),
            out->cluster, out->state || muted ? problems.data : "no problems");
    if (more)
        append (&summary, "; %zu more", more);
    if (muted)
        append (&summary, "%s%zu muted", out->state ? "; " : "", muted);
    out->summary = keep (list, summary.data);
}

void condition_publish (const condition_list_t *list, Dfs__ClusterStatusReply *out)
{
    static const uint32_t order[] = {SEVERITY_CRITICAL, SEVERITY_WARNING,
                                     SEVERITY_UNKNOWN, SEVERITY_OK};

    out->conditions = arena_need (list->arena, (list->n + 1) * sizeof (void *));
    out->n_conditions = 0;
    for (size_t k = 0; k < sizeof order / sizeof *order; k++)
        for (size_t i = 0; i < list->n; i++)
            if (list->items[i]->severity == order[k])
                out->conditions[out->n_conditions++] = list->items[i];
    out->health = keep (list, condition_health (list));
    summarize (list, out);
}
