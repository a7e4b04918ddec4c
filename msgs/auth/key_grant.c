/* SPDX-License-Identifier: MPL-2.0 */
/* The audit log stores the text form of actions, so their names never change. */
#include "msgs/auth/key_grant.h"

#include <string.h>

#include "msgs/key_path.h"
#include "msgs/path.h"

enum { RULE_MAX = 2560 }; /* all actions, a bucket and a key */

/* The permissions come first, in the order of their values. */
static const struct {
    const char *name;
    uint32_t actions;
} words[] = {
    {"read", KEY_GET | KEY_LIST},
    {"add", KEY_GET | KEY_LIST | KEY_CREATE},
    {"write", KEY_ALL & ~KEY_MANAGE},
    {"manage", KEY_ALL},
    {"upload", KEY_CREATE},
    {"get", KEY_GET},
    {"list", KEY_LIST},
    {"create", KEY_CREATE},
    {"change", KEY_CHANGE},
    {"delete", KEY_DELETE},
};
enum { FIRST_ACTION = 5, WORDS = sizeof words / sizeof *words };

uint32_t key_actions_of (int right)
{
    return right > 0 && right <= DFS__RIGHT__RIGHT_MANAGE ? words[right - 1].actions
                                                          : 0;
}

int key_actions_bound (uint32_t actions)
{
    int right = 0;

    while (actions & KEY_ALL & ~key_actions_of (right))
        right++;
    return right;
}

const char *key_actions_format (uint32_t actions, char text[KEY_ACTIONS_TEXT])
{
    char *end = stpcpy (text, "");

    for (size_t i = 0; i < WORDS; i++)
        if (words[i].actions == actions)
            return words[i].name;
        else if (i >= FIRST_ACTION && actions & words[i].actions)
            end = stpcpy (stpcpy (end, *text ? "," : ""), words[i].name);
    return text;
}

uint32_t key_actions_parse (const char *text, size_t len)
{
    uint32_t actions = 0;

    for (size_t at = 0, n; at <= len; at += n + 1) {
        size_t i = 0;

        n = strcspn (text + at, ",:");
        while (i < WORDS &&
               (strncmp (words[i].name, text + at, n) != 0 || words[i].name[n]))
            i++;
        if (i == WORDS)
            return 0;
        actions |= words[i].actions;
    }
    return actions;
}

bool key_grant_at (const Dfs__User *key, size_t i, Dfs__KeyGrant *out)
{
    *out = i < key->n_grants
               ? *key->grants[i]
               : (Dfs__KeyGrant){.dir = key->dir,
                                 .actions = key_actions_of ((int)key->most)};
    return i < key->n_grants || (i == 0 && key->has_most);
}

uint32_t key_grant_actions (const Dfs__User *key)
{
    uint32_t actions = 0;
    Dfs__KeyGrant grant;

    for (size_t i = 0; key_grant_at (key, i, &grant); i++)
        actions |= grant.actions;
    return actions;
}

bool key_grant_names (const Dfs__User *key, uint64_t dir)
{
    for (size_t i = 0; i < key->n_grants; i++)
        if (key->grants[i]->dir == dir)
            return true;
    return key->dir == dir;
}

bool key_grant_has_policy (const Dfs__User *key)
{
    return key->n_grants > 0 && key->grants[0]->s3;
}

/* Compares both texts up to one of the characters ENDS. Only a final star is special.
 */
static bool matches (const char *pattern, const char *text, const char *ends)
{
    const size_t len = strcspn (pattern, ends);
    const bool star = len > 0 && pattern[len - 1] == '*';

    return (star || strcspn (text, ends) == len) &&
           strncmp (pattern, text, len - star) == 0;
}

bool key_grant_covers (const char *rule, const char *request)
{
    const char *pattern = strchr (rule, ':'), *name = strchr (request, ':');

    if (!pattern || !name || !strchr (pattern, '/') || !strchr (name, '/') ||
        !matches (pattern, name, "/") ||
        !matches (strchr (pattern, '/'), strchr (name, '/'), ""))
        return false;
    while (rule < pattern && !matches (rule, request, ",:"))
        rule += strcspn (rule, ",:") + 1;
    return rule < pattern;
}

/* Each name of a prefix is the same in a path and in an object key. */
static bool is_prefix (const char *prefix)
{
    const char *rest = prefix, *slash;

    while ((slash = strchr (rest, '/')) && slash > rest &&
           !key_path_is_special (rest, (size_t)(slash - rest)))
        rest = slash + 1;
    return !*rest && rest > prefix && rest - prefix <= NAME_MAX_LEN;
}

int key_grant_check (const Dfs__OpKeyEdit *edit, dfs_error_t *err)
{
    char path[PATH_MAX_LEN + 1];

    if (edit->n_grants > KEY_GRANTS_MAX)
        return fail (err, DFS_ETOOBIG, "a key has at most %d grants", KEY_GRANTS_MAX);
    if (edit->has_path || edit->has_most || edit->remove ||
        (edit->update && (edit->renew || edit->owner || edit->has_expires_ns)))
        return fail (err, DFS_EINVAL,
                     "only a new key without a directory takes grants");
    for (size_t i = 0; i < edit->n_grants; i++) {
        const Dfs__KeyGrant *grant = edit->grants[i];
        const uint32_t may = grant->actions;

        if (!grant->path || !*grant->path ||
            path_normalise (grant->path, strlen (grant->path), path, err) < 0)
            return fail (err, DFS_EINVAL, "grant %zu has no valid directory", i + 1);
        /* Only gateways name their requests. */
        if (!grant->s3 != !edit->grants[0]->s3 ||
            (grant->s3 && (!(edit->access || edit->update) || edit->mount)))
            return fail (err, DFS_EINVAL,
                         "a policy needs an S3 access key without other grants");
        const size_t max =
            i == 0 && key_policy_is_text (grant->s3) ? KEY_POLICY_MAX : RULE_MAX;
        if (grant->s3 && strlen (grant->s3) > max)
            return fail (err, DFS_ETOOBIG, "grant %zu has more than %zu bytes", i + 1,
                         max);
        if (!may || (may >= KEY_MANAGE && may != KEY_ALL) ||
            (may & KEY_LIST && !(may & KEY_GET) && !grant->s3))
            return fail (err, DFS_EINVAL,
                         "grant %zu has invalid actions: list needs get, and manage "
                         "needs all others",
                         i + 1);
        /* The key could manage any sibling by renaming it to the prefix. S3 has no
         * rename. */
        if (grant->prefix && may & KEY_MANAGE && !grant->s3)
            return fail (err, DFS_EINVAL,
                         "grant %zu has manage, and must name a directory instead of a "
                         "prefix",
                         i + 1);
        if (grant->prefix && !is_prefix (grant->prefix))
            return fail (err, DFS_EINVAL,
                         "the prefix of grant %zu must be a path of at most %d bytes "
                         "that ends in a slash",
                         i + 1, NAME_MAX_LEN);
    }
    return 0;
}
