/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the limits and the filters of notification rules. */
#include "msgs/notification.h"

#include <string.h>

#include "msgs/key_path.h"

enum { RULES_MAX = 100, RULE_ID_MAX = 255, QUEUE_LIMIT_MAX = 1000000 };

static int check_target (const char *name, dfs_error_t *err)
{
    const size_t len = strspn (name, "abcdefghijklmnopqrstuvwxyz"
                                     "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-");

    return len > 0 && len <= TARGET_NAME_MAX && !name[len]
               ? 0
               : fail (err, DFS_EINVAL,
                       "the name of a target needs 1 to %d letters, digits, dots, "
                       "hyphens or underscores",
                       TARGET_NAME_MAX);
}

int notification_check (const Dfs__Notifications *rules, dfs_error_t *err)
{
    if (rules->n_rules > RULES_MAX)
        return fail (err, DFS_EINVAL, "a bucket can have at most %d notification rules",
                     RULES_MAX);
    for (size_t i = 0; i < rules->n_rules; i++) {
        const Dfs__NotificationRule *rule = rules->rules[i];

        if (check_target (rule->target, err) < 0)
            return DFS_EINVAL;
        if (!rule->kinds)
            return fail (err, DFS_EINVAL, "notification rule %zu names no event",
                         i + 1);
        if (strlen (rule->id) > RULE_ID_MAX || strlen (rule->prefix) > OBJECT_KEY_MAX ||
            strlen (rule->suffix) > OBJECT_KEY_MAX)
            return fail (err, DFS_EINVAL,
                         "notification rule %zu has an ID of more than %d bytes, or a "
                         "filter of more than %d bytes",
                         i + 1, RULE_ID_MAX, OBJECT_KEY_MAX);
    }
    return 0;
}

int notification_check_queue (const Dfs__OpEventQueue *request, dfs_error_t *err)
{
    return request->limit > QUEUE_LIMIT_MAX
               ? fail (err, DFS_EINVAL, "a queue holds at most %d events",
                       QUEUE_LIMIT_MAX)
               : check_target (request->target, err);
}

static bool matches (const Dfs__NotificationRule *rule, const Dfs__ObjectEvent *event)
{
    const size_t len = strlen (event->key), suffix = strlen (rule->suffix);

    return rule->kinds & event->kind && suffix <= len &&
           strncmp (event->key, rule->prefix, strlen (rule->prefix)) == 0 &&
           strcmp (event->key + len - suffix, rule->suffix) == 0;
}

bool notification_selects (const Dfs__Notifications *rules, size_t i,
                           const Dfs__ObjectEvent *event)
{
    bool selects = matches (rules->rules[i], event);

    for (size_t k = 0; selects && k < i; k++)
        selects = strcmp (rules->rules[k]->target, rules->rules[i]->target) != 0 ||
                  !matches (rules->rules[k], event);
    return selects;
}
