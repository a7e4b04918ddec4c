/* SPDX-License-Identifier: MPL-2.0 */
/* Evaluates IAM policies as MinIO does. doc/protocol/users.md specifies the text of a
 * policy and of a request. Both are untrusted. */
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/auth/key_grant.h"

#define BEGINS(text, start) (strncmp (text, start, strlen (start)) == 0)

enum { STEPS_MAX = 1 << 20 }; /* a request that needs more is denied */

typedef struct request {
    const char *action, *resource, *prefix, *delimiter; /* the last two may be NULL */
    bool vague; /* an older gateway has not sent the delimiter */
    long steps;
} request_t;

/* MinIO decides a request by the second action. The first one alone suffices (1), is
 * needed too (-1), or counts only in a Deny (0). */
static const struct {
    const char *asked, *decisive;
    int own;
} aliases[] = {
    {"GetObjectVersion", "GetObject", 0},
    {"DeleteObjectVersion", "DeleteObject", 0},
    {"GetObjectVersionTagging", "GetObjectTagging", 0},
    {"PutObjectVersionTagging", "PutObjectTagging", 0},
    {"DeleteObjectVersionTagging", "DeleteObjectTagging", 0},
    {"GetObjectVersionAttributes", "GetObjectVersion", -1},
    {"ListBucketVersions", "ListBucket", 1},
    {"HeadBucket", "ListBucket", 0},
    {"ListAllMyBuckets", "ListAllMyBuckets", 0}, /* on the resource "/" */
    {"GetBucket@(Accel|Logg|Request|Website)*", "GetBucketPolicy", 0},
};

bool key_policy_is_text (const char *rule)
{
    return rule && (BEGINS (rule, "Allow: ") || BEGINS (rule, "Deny: "));
}

/* Matches the value at P with LEN bytes of TEXT. Only the last star is ever retried. */
static bool matches (request_t *r, const char *p, const char *text, size_t len,
                     bool wild)
{
    const char *star = NULL;

    for (size_t i = 0, from = 0; r->steps-- > 0;) {
        const bool end = strchr (", ", *p), escape = *p == '%' && p[1] && p[2];
        const char byte =
            escape ? (char)strtol ((char[]){p[1], p[2], 0}, NULL, 16) : *p;

        if (wild && *p == '*')
            star = ++p, from = i;
        else if (i == len || (end && p == star))
            return end;
        else if (!end && (byte == text[i] || (wild && *p == '?')))
            p += escape ? 3 : 1, i++;
        else if (star)
            p = star, i = ++from;
        else
            break;
    }
    return false;
}

/* A clause that cannot be decided holds only in a Deny. */
static bool holds (request_t *r, const char *clause, bool deny)
{
    const char *text = *clause == 'A'   ? r->action
                       : *clause == 'R' ? r->resource
                       : *clause == 'p' ? r->prefix
                                        : r->delimiter;
    const char *p = clause + strcspn (clause, "= ");
    const size_t len = text ? strlen (text) : 0;
    const bool negated = p[-1] == '!', slash = *clause == 'R' && text[len - 1] == '/';

    if (*clause == 'd' && r->vague)
        return deny;
    for (; text && *p && *p != ' '; p += 1 + strcspn (p + 1, ", "))
        if (matches (r, p + 1, text, len, true) ||
            (slash && matches (r, p + 1, text, len - 1, false)))
            return !negated;
    return negated;
}

/* Returns -1 if a statement of AT or NEXT denies R, 1 if each of their parts allows R,
 * and else 0. */
static int evaluate (request_t *r, const char *at, const char *next)
{
    bool allowed = !at, applies = false, deny = false;
    int rest = next ? evaluate (r, next, NULL) : 1;

    for (size_t len = 1; at && (len > 0 || *at); at += len + (at[len] == ' '))
        if (memchr (at, '=', len = strcspn (at, " ")))
            applies = applies && holds (r, at, deny);
        else if (applies && deny)
            return -1;
        else {
            allowed |= applies;
            applies = *at != '&', deny = *at != 'A';
            if (!applies)
                rest = rest > 0 ? allowed : rest, allowed = false;
        }
    return rest > 0 ? allowed : rest;
}

bool key_policy_allows (const char *first, const char *second, const char *request)
{
    char *copy = memory_strdup (request), *name = copy, *values = strsep (&name, ":");
    request_t r = {
        .action = strsep (&values, ","), .resource = name, .steps = STEPS_MAX};
    char *key = name ? strchr (name, '/') : NULL;

    if (values && BEGINS (values, "prefix,"))
        values += strlen (r.prefix = "prefix,");
    r.delimiter =
        values && BEGINS (values, "delimiter=") ? strchr (values, '=') + 1 : NULL;
    r.vague = !values && BEGINS (r.action, "ListBucket");
    if (key && (r.prefix || (key[1] && BEGINS (r.action, "ListBucket"))))
        r.prefix = request + (key + 1 - copy);
    /* The resource of the other actions is the bucket. */
    if (key && fnmatch ("@(@(Get|Put|Delete)Object*|Abort*|*Parts|Bypass*)", r.action,
                        FNM_EXTMATCH) != 0)
        key[1] = 0;
    const int asked = key ? evaluate (&r, first, second) : -1;
    bool allowed = asked > 0;
    for (size_t i = 0; asked >= 0 && i < sizeof aliases / sizeof *aliases; i++)
        if (fnmatch (aliases[i].asked, r.action, FNM_EXTMATCH) == 0) {
            r.action = aliases[i].decisive;
            r.resource = BEGINS (r.action, "ListAll") ? "/" : name;
            allowed = aliases[i].own * asked > 0 ||
                      (aliases[i].own + asked >= 0 && evaluate (&r, first, second) > 0);
            break;
        }
    free (copy);
    return allowed && r.steps >= 0;
}
