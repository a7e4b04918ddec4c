/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the CORS rules to requests, and implements GetBucketCors, PutBucketCors and
 * DeleteBucketCors. */
#include "client/gateway/s3/subresources/cors.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/subresources/operations.h"
#include "common/memory.h"

#define BODY_MAX (64 * 1024)

typedef struct cors_rule {
    field_t *fields;
    size_t n;
} cors_rule_t;

/* Parses the rule at *TEXT, which it changes, and advances. Frees the previous RULE.
 * Returns false at the end. */
static bool next_rule (char **text, cors_rule_t *rule)
{
    char *line = strsep (text, "\n");

    fields_free (rule->fields, rule->n);
    *rule = (cors_rule_t){0};
    const int n = line && *line
                      ? url_parse_query (line, CORS_FIELDS_MAX, false, &rule->fields)
                      : -1;
    rule->n = n > 0 ? (size_t)n : 0;
    return n >= 0;
}

/* --- requests from browsers --- */

/* PATTERN may contain one '*'. */
static bool matches (const char *pattern, const char *text, size_t len)
{
    const size_t before = strcspn (pattern, "*");
    const char *rest = pattern + before + (pattern[before] == '*');
    const size_t after = strlen (rest);

    return (pattern[before] ? len >= before + after : len == before) &&
           strncasecmp (pattern, text, before) == 0 &&
           strncasecmp (rest, text + len - after, after) == 0;
}

/* Returns the value of ELEMENT in RULE that matches TEXT, or NULL. */
static const char *find_match (const cors_rule_t *rule, int element, const char *text,
                               size_t len)
{
    for (size_t i = 0; i < rule->n; i++)
        if (strcmp (rule->fields[i].name, cors_elements[element]) == 0 &&
            matches (rule->fields[i].value, text, len))
            return rule->fields[i].value;
    return NULL;
}

static bool allows_headers (const cors_rule_t *rule, const char *names)
{
    for (const char *p = names; p && *(p += strspn (p, ", \t"));) {
        const size_t len = strcspn (p, ", \t");
        if (!find_match (rule, CORS_HEADER, p, len))
            return false;
        p += len;
    }
    return true;
}

/* Sends all values of ELEMENT as the header NAME, if there are any. */
static void reply_list (request_t *request, const char *name, const cors_rule_t *rule,
                        int element)
{
    char *text = NULL;
    size_t len, n = 0;
    FILE *file = open_memstream (&text, &len);

    assert (file);
    for (size_t i = 0; i < rule->n; i++)
        if (strcmp (rule->fields[i].name, cors_elements[element]) == 0)
            fprintf (file, "%s%s", n++ ? ", " : "", rule->fields[i].value);
    fclose (file);
    if (n > 0)
        reply_field (request, name, "%s", text);
    free (text);
}

static bool apply_rule (const s3_t *s3, const cors_rule_t *rule, const char *origin)
{
    const char *method = head_field (s3->head, "access-control-request-method");
    const char *headers = head_field (s3->head, "access-control-request-headers");
    const char *pattern = find_match (rule, CORS_ORIGIN, origin, strlen (origin));
    request_t *request = s3->request;

    method = method ? method : s3->head->method;
    if (!pattern || !find_match (rule, CORS_METHOD, method, strlen (method)) ||
        !allows_headers (rule, headers))
        return false;
    const bool any = strcmp (pattern, "*") == 0;
    reply_field (request, "Access-Control-Allow-Origin", "%s", any ? "*" : origin);
    if (!any)
        reply_field (request, "Access-Control-Allow-Credentials", "true");
    if (headers && *headers)
        reply_field (request, "Access-Control-Allow-Headers", "%s", headers);
    reply_list (request, "Access-Control-Allow-Methods", rule, CORS_METHOD);
    reply_list (request, "Access-Control-Expose-Headers", rule, CORS_EXPOSE);
    reply_list (request, "Access-Control-Max-Age", rule, CORS_MAX_AGE);
    return true;
}

/* The origins of the gateway's setting may send any request, but without cookies. */
static bool apply_default (const s3_t *s3, const char *origin)
{
    const char *headers = head_field (s3->head, "access-control-request-headers");
    const char *origins = s3->gateway->node->gateway.s3_cors_origins;
    char *list = memory_strdup (origins ? origins : ""), *rest = list;
    request_t *request = s3->request;
    bool allowed = false;

    while (rest && *origin && !allowed)
        allowed = matches (strsep (&rest, ", "), origin, strlen (origin));
    free (list);
    if (!allowed)
        return false;
    reply_field (request, "Access-Control-Allow-Origin", "%s", origin);
    reply_field (request, "Access-Control-Allow-Methods",
                 "GET, HEAD, PUT, POST, DELETE");
    reply_field (request, "Access-Control-Expose-Headers", "*");
    if (headers && *headers)
        reply_field (request, "Access-Control-Allow-Headers", "%s", headers);
    return true;
}

static const failure_t *apply_rules (s3_t *s3, const char *origin)
{
    char *path = s3->bucket ? s3_path_join (s3, s3->bucket, NULL) : NULL, *text = NULL;
    const failure_t *failure =
        path ? object_get_setting (s3, path, CORS_XATTR, &text) : NULL;
    cors_rule_t rule = {0};
    bool allowed = !failure && (!text || !*text) && apply_default (s3, origin);

    for (char *rest = text; next_rule (&rest, &rule);)
        allowed = allowed || apply_rule (s3, &rule, origin);
    free (text);
    free (path);
    return failure || allowed ? failure : &FAILURE_CORS_DENIED;
}

void cors_allow (s3_t *s3)
{
    const char *origin = head_field (s3->head, "origin");

    reply_field (s3->request, "Vary",
                 "Origin"); /* caches need this even for a request without an origin */
    if (origin)
        apply_rules (s3, origin);
}

const failure_t *cors_preflight (s3_t *s3)
{
    const char *origin = head_field (s3->head, "origin");

    request_set_operation (s3->request, "Preflight");
    if (!origin || !head_field (s3->head, "access-control-request-method"))
        return &FAILURE_BAD_PREFLIGHT;
    reply_field (
        s3->request, "Vary",
        "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
    const failure_t *failure = apply_rules (s3, origin);
    if (!failure)
        reply_send (s3->request, 200, NULL, "", 0);
    return failure;
}

/* --- the configuration --- */

const failure_t *s3_put_cors (s3_t *s3)
{
    const failure_t *failure;
    size_t len;
    char *text = body_read_all (s3, BODY_MAX, &len, &failure);
    char *stored = text ? cors_from_document (text, len, &failure) : NULL;

    if (stored)
        failure = object_set_xattr (s3, CORS_XATTR, stored, 200);
    free (text);
    free (stored);
    return failure;
}

const failure_t *s3_delete_cors (s3_t *s3)
{
    return object_set_xattr (s3, CORS_XATTR, "", 204);
}

static void reply_rules (s3_t *s3, char *text)
{
    xml_t *xml = xml_new ();
    cors_rule_t rule = {0};

    xml_open (xml, "CORSConfiguration", XML_S3_NAMESPACE);
    while (next_rule (&text, &rule)) {
        xml_open (xml, "CORSRule", NULL);
        for (int element = 0; element < CORS_ELEMENTS; element++)
            for (size_t i = 0; i < rule.n; i++)
                if (strcmp (rule.fields[i].name, cors_elements[element]) == 0)
                    xml_text (xml, cors_elements[element], rule.fields[i].value);
        xml_close (xml, "CORSRule");
    }
    xml_reply (s3->request, 200, &xml);
}

const failure_t *s3_get_cors (s3_t *s3)
{
    dfs_xattr_t rules = {.name = CORS_XATTR};
    object_t object = {0};
    dfs_error_t err = {0};
    dfs_attr_t attr;
    const failure_t *failure = object_read_subject (s3, &object);

    if (!failure && dfs_xattr_many (s3->dfs, (dfs_at_t){object.st.inode, ""}, &rules, 1,
                                    &attr, &err) < 0)
        failure = failure_from_error (&err, &FAILURE_NO_BUCKET);
    if (!failure && rules.size == 0)
        failure = &FAILURE_NO_CORS;
    if (!failure)
        reply_rules (s3, rules.value);
    free (rules.value);
    object_clear (&object);
    return failure;
}
