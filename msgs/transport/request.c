/* SPDX-License-Identifier: MPL-2.0 */
/* Expands the constant columns of request_table.h, and the columns `selector` and
 * `subject`. */
#include "msgs/transport/request.h"

#define OWN(BODY)    DFS__ENVELOPE__BODY_##BODY
#define SHARED(BODY) DFS__ENVELOPE__BODY_##BODY
#define ROW(name, BODY, selector, reply, senders, thread, properties, cost, ...)       \
    {REQUEST_##name, reply, senders, ON_##thread, properties, cost},
static const request_row_t rows[] = {REQUEST_TABLE (ROW)};

#define ALL                  true
#define IF(condition)        (condition)
#define ADMIN_ACTION(ACTION) (env->admin->action == DFS__ADMIN_ACTION__ADMIN_##ACTION)
#define SELECTOR(name, BODY, selector, ...)                                            \
    static bool selects_##name (const Dfs__Envelope *env)                              \
    {                                                                                  \
        return env->body_case == DFS__ENVELOPE__BODY_##BODY && (selector);             \
    }
REQUEST_TABLE (SELECTOR)

/* The last row of a message declares its body, and OWN declares that of a reply. */
#define CASE(BODY) case DFS__ENVELOPE__BODY_##BODY:
#define NO_CASE(BODY)
#define CASE_ALL           CASE
#define CASE_IF(condition) NO_CASE
#define CASE_OWN           CASE
#define CASE_SHARED        NO_CASE

#define REQUEST_CASE(name, BODY, selector, ...)      CASE_##selector (BODY)
#define REPLY_CASE(name, BODY, selector, reply, ...) CASE_##reply

/* This switch has no default, so the build fails for a body without a row. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
static bool is_request (Dfs__Envelope__BodyCase body)
{
    switch (body) {
        REQUEST_TABLE (REQUEST_CASE)
        return true;
        REQUEST_TABLE (REPLY_CASE)
        OTHER_BODIES (CASE)
    case _DFS__ENVELOPE__BODY__CASE_IS_INT_SIZE:
        break;
    }
    return false;
}
#pragma GCC diagnostic pop

const request_row_t *request_row (const Dfs__Envelope *env)
{
#define SELECTS(name, ...) selects_##name,
    static bool (*const selects[]) (const Dfs__Envelope *) = {REQUEST_TABLE (SELECTS)};
    size_t i = 0;

    if (!is_request (env->body_case))
        return NULL;
    while (!selects[i](env))
        i++;
    return &rows[i];
}

#define NOTHING            0
#define TIME(index)        .at = (index)
#define PATH(field, index) &env->field->path, 1, 1, &env->field->path_base, 1, (index)
#define PATHS(field, max, index)                                                       \
    env->field->paths, env->field->n_paths, (max), env->field->path_bases,             \
        env->field->n_path_bases, (index)

request_subject_t request_subject (const Dfs__Envelope *env)
{
#define SUBJECT(name, BODY, selector, reply, senders, thread, properties, cost,        \
                subject, ...)                                                          \
    if (id == REQUEST_##name)                                                          \
        return (request_subject_t){subject};
    const enum request_id id = request_row (env)->id;

    REQUEST_TABLE (SUBJECT)
    return (request_subject_t){0};
}
