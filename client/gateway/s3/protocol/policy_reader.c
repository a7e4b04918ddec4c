/* SPDX-License-Identifier: MPL-2.0 */
/* An unknown element is refused, because it could be a restriction. */
#include "client/gateway/s3/protocol/policy_reader.h"

#include <fnmatch.h>
#include <string.h>

#include "client/gateway/s3/protocol/key_escape.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/public_grant.h"

#define REFUSE(...) (fail (err, DFS_EINVAL, __VA_ARGS__), DFS_EINVAL)

enum { NESTING_MAX = 16 };

json_t *policy_item (json_t *list, size_t i)
{
    return json_is_array (list) ? json_array_get (list, i) : i == 0 ? list : NULL;
}

bool policy_is_text (const json_t *value, const char *text)
{
    return json_is_string (value) && strcmp (json_string_value (value), text) == 0;
}

int policy_check_strings (const char *element, json_t *list, dfs_error_t *err)
{
    for (size_t i = 0; i == 0 || policy_item (list, i); i++)
        if (!json_is_string (policy_item (list, i)))
            return REFUSE ("%s must be a string or a list of strings", element);
    return 0;
}

/* Requires an OBJECT whose members are among KNOWN, which ends with NULL. */
static int check_members (const char *element, json_t *object, const char *const *known,
                          dfs_error_t *err)
{
    if (!json_is_object (object))
        return REFUSE ("%s must be a JSON object", element);
    for (void *at = json_object_iter (object); at;
         at = json_object_iter_next (object, at)) {
        const char *const *name = known;
        while (*name && strcmp (*name, json_object_iter_key (at)) != 0)
            name++;
        if (!*name)
            return REFUSE ("'%.100s' is not supported in %s", json_object_iter_key (at),
                           element);
    }
    return 0;
}

/* The JSON parser uses the stack for each level. */
static bool is_too_deep (const char *text, size_t len)
{
    bool quoted = false;
    int depth = 0;

    for (size_t i = 0; i < len && depth <= NESTING_MAX; i++)
        if (text[i] == '"')
            quoted = !quoted;
        else if (quoted)
            i += text[i] == '\\';
        else
            depth +=
                (text[i] == '[' || text[i] == '{') - (text[i] == ']' || text[i] == '}');
    return depth > NESTING_MAX;
}

bool policy_names_action (const char *pattern, const char *action)
{
    return !strpbrk (pattern, "[\\") && fnmatch (pattern, action, FNM_CASEFOLD) == 0;
}

char *policy_read_key (const char *element, const char *pattern, bool wildcards,
                       bool *prefix, dfs_error_t *err)
{
    const size_t len = strcspn (pattern, wildcards ? "*?" : "");
    const size_t stars = strspn (pattern + len, "*");

    *prefix = stars > 0;
    if (pattern[len + stars] || strstr (pattern, "${") || len > OBJECT_KEY_MAX) {
        fail (err, DFS_EINVAL,
              "%s must name a key of at most %d bytes, with no variable and "
              "no wildcard except a final *, but has '%.100s'",
              element, OBJECT_KEY_MAX, pattern);
        return NULL;
    }
    char *key = memory_strndup (pattern, len);
    key_escape_decode (key);
    return key;
}

int policy_read_condition (json_t *statement, json_t **prefixes, dfs_error_t *err)
{
    static const char *const operators[] = {"StringEquals", "StringLike", NULL};
    static const char *const keys[] = {"s3:prefix", NULL};
    json_t *condition = json_object_get (statement, "Condition");
    const bool like = json_object_get (condition, operators[1]) != NULL;
    json_t *test = json_object_get (condition, operators[like]);

    *prefixes = json_object_get (test, *keys);
    if (!condition || (json_is_object (condition) && json_object_size (condition) == 0))
        return 0;
    if (check_members ("Condition", condition, operators, err) < 0 ||
        check_members ("Condition", test, keys, err) < 0 ||
        policy_check_strings (*keys, *prefixes, err) < 0)
        return DFS_EINVAL;
    return json_object_size (condition) == 1
               ? like
               : REFUSE ("Condition must have one operator");
}

static int check_statement (json_t *statement, dfs_error_t *err)
{
    static const char *const members[] = {
        "Sid", "Effect", "Principal", "Action", "Resource", "Condition", NULL};

    if (check_members ("a statement", statement, members, err) < 0)
        return DFS_EINVAL;
    const json_t *effect = json_object_get (statement, "Effect");
    if (!policy_is_text (effect, "Allow") && !policy_is_text (effect, "Deny"))
        return REFUSE ("Effect must be Allow or Deny");
    return policy_check_strings ("Action", json_object_get (statement, "Action"), err);
}

size_t policy_bom (const char *text, size_t len)
{
    return len >= 3 && memcmp (text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
}

int policy_read (const char *text, size_t len,
                 int (*each) (void *arg, json_t *statement), void *arg,
                 dfs_error_t *err)
{
    static const char *const members[] = {"Version", "Id", "ID", "Statement", NULL};
    const size_t bom = policy_bom (text, len);
    json_error_t error;

    if (len - bom > PUBLIC_DOCUMENT_MAX || is_too_deep (text, len))
        return REFUSE ("the policy has more than %d bytes or %d levels of nesting",
                       PUBLIC_DOCUMENT_MAX, NESTING_MAX);
    if (memchr (text, 0, len))
        return REFUSE ("the policy contains NUL bytes: save it as UTF-8");
    json_t *policy = json_loadb (text + bom, len - bom, JSON_REJECT_DUPLICATES, &error);
    if (!policy)
        return REFUSE ("invalid JSON in line %d: %s", error.line, error.text);
    const json_t *version = json_object_get (policy, "Version");
    json_t *statements = json_object_get (policy, "Statement"), *statement;
    int rc = check_members ("the policy", policy, members, err);

    if (rc == 0 && version && !policy_is_text (version, "2012-10-17") &&
        !policy_is_text (version, "2008-10-17"))
        rc = REFUSE ("Version must be 2012-10-17 or 2008-10-17");
    if (rc == 0 && !policy_item (statements, 0))
        rc = REFUSE ("Statement is missing or empty");
    for (size_t i = 0; rc == 0 && (statement = policy_item (statements, i)); i++)
        if (check_statement (statement, err) < 0 || each (arg, statement) < 0)
            rc = wrap (err, "Statement %zu", i + 1);
    json_decref (policy);
    return rc;
}
