/* SPDX-License-Identifier: MPL-2.0 */
/* doc/protocol/users.md specifies the statements and the rules of the other grants. */
#include "client/gateway/s3/protocol/iam_policy.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/gateway/s3/protocol/key_escape.h"
#include "client/gateway/s3/protocol/policy_reader.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/path.h"
#include "msgs/public_grant.h"

#define USERNAME    "${aws:username}"
#define REFUSE(...) fail (self->err, DFS_EINVAL, __VA_ARGS__)

enum kind { OBJECT = 1, LISTING = 2, BUCKET = 4, SERVICE = 8 };
enum { WRITE = KEY_ALL & ~KEY_MANAGE, VALUES_MAX = 1000, NAMES_MAX = 1536 };

/* request/permit.c assigns these actions to the operations. */
static const struct {
    enum kind kind;
    uint32_t needs; /* of enum key_action, in addition to KEY_LIST */
    const char *names;
} known[] = {
    {OBJECT, KEY_GET,
     "GetObject,GetObjectVersion,GetObjectAttributes,GetObjectVersionAttributes,"
     "GetObjectTagging,GetObjectVersionTagging,GetObjectRetention,GetObjectLegalHold"},
    {OBJECT, KEY_CREATE | KEY_CHANGE, "PutObject"},
    {OBJECT, KEY_GET | KEY_DELETE, "DeleteObject"},
    {OBJECT, KEY_CREATE, "AbortMultipartUpload,ListMultipartUploadParts"},
    {OBJECT, WRITE,
     "DeleteObjectVersion,PutObjectTagging,DeleteObjectTagging,PutObjectVersionTagging,"
     "DeleteObjectVersionTagging,PutObjectRetention"},
    {OBJECT, KEY_ALL, "PutObjectLegalHold,BypassGovernanceRetention"},
    {LISTING, KEY_GET, "ListBucket,ListBucketVersions,ListBucketMultipartUploads"},
    {BUCKET, 0, "HeadBucket,GetBucketLocation,GetReplicationConfiguration"},
    {BUCKET, KEY_GET,
     "GetBucketPolicyStatus,GetBucketCors,GetBucketTagging,GetBucketVersioning,"
     "GetBucketObjectLockConfiguration,GetLifecycleConfiguration,"
     "GetEncryptionConfiguration,ListenBucketNotification"},
    {BUCKET, WRITE, "CreateBucket"},
    {BUCKET, KEY_ALL,
     "DeleteBucket,GetBucketPolicy,PutBucketPolicy,DeleteBucketPolicy,PutBucketCors,"
     "DeleteBucketCors,PutBucketTagging,PutBucketVersioning,PutLifecycleConfiguration,"
     "PutBucketObjectLockConfiguration,PutEncryptionConfiguration,"
     "GetBucketNotification,PutBucketNotification"},
    {SERVICE, 0, "ListAllMyBuckets"},
};
/* Sets NAME to each action in turn, and ROW to its row. */
#define EACH(row, name)                                                                \
    for (size_t row = 0; row < sizeof known / sizeof *known; row++)                    \
        for (char *rest = strdupa (known[row].names), *name;                           \
             (name = strsep (&rest, ","));)

/* Returns the deepest directory that contains all keys of the pattern, or NULL for the
 * root. */
static char *find_prefix (const char *root, const char *bucket, const char *key)
{
    char *path = memory_printf ("%s%s%s/%s", root + 1, root[1] ? "/" : "", bucket, key);
    size_t end = 0, len;

    while (path[end + (len = strcspn (path + end, "/*"))] == '/' &&
           end + len < NAME_MAX_LEN && !key_path_is_special (path + end, len))
        end += len + 1;
    char *prefix = end ? memory_strndup (path, end) : NULL;
    free (path);
    return prefix;
}

/* Adds the actions of KINDS to the grant for KEY in BUCKET. Each may end in a star. */
static void add_grant (iam_policy_t *self, unsigned kinds, const char *bucket,
                       const char *key)
{
    char names[NAMES_MAX] = "", *end = names;
    uint32_t needs = KEY_LIST;
    size_t at = 0, n = 0, bit = 0;

    EACH (row, name)
        if (self->actions >> bit++ & 1 && known[row].kind & kinds) {
            end = stpcpy (stpcpy (end, n++ ? "," : ""), name);
            needs |= known[row].needs;
        }
    if (n == 0)
        return;
    if (self->n_grants >= KEY_GRANTS_MAX - 2 && !self->rules) /* it takes the rest */
        bucket = key = "*", self->inexact = true;
    const char *head = n + !strstr (names, "AllMy") == bit ? "*" : names;
    char *rule = memory_printf ("%s:%s/%s", self->rules ? head : "=", bucket, key);
    while (at < self->n_grants && strcmp (self->grants[at].s3, rule) != 0)
        at++;
    if (at == KEY_GRANTS_MAX) {
        self->inexact = true;
        free (rule);
        return;
    }
    self->n_grants += at == self->n_grants;
    needs |= self->grants[at].actions;
    snprintf (self->buckets[at], sizeof *self->buckets, "%.64s", bucket);
    free ((char *)(uintptr_t)self->grants[at].prefix);
    free ((char *)(uintptr_t)self->grants[at].s3);
    /* Only a manager of the bucket can release a lock. */
    char *prefix = find_prefix (self->root, bucket, needs & KEY_MANAGE ? "" : key);
    self->grants[at] = (dfs_key_grant_t){"/", prefix, needs, rule};
}

/* Copies VALUE to OUT, but ends it with a star at its first wildcard. That is exact if
 * only stars followed, or a star and the END of a bucket. */
static char *widen (iam_policy_t *self, const json_t *value, const char *end, char *out)
{
    const char *text = json_string_value (value);
    const size_t len = MIN (strcspn (text, "*?"), OBJECT_KEY_MAX - 1);
    const char *rest = text + len + strspn (text + len, "*");

    self->inexact |= *rest && (strcmp (rest, end) != 0 || memchr (text, '/', len));
    strcpy (mempcpy (out, text, len), text[len] ? "*" : "");
    return out;
}

/* A request for a bucket has the resource "BUCKET/", and only a listing has a prefix.
 */
static void add_grants (iam_policy_t *self, const json_t *resource, json_t *prefixes)
{
    char text[2][OBJECT_KEY_MAX + 1], *key = widen (self, resource, "/*", text[0]);
    const char *bucket = strsep (&key, "/");
    const bool all = !key || !*key || strcmp (key, "*") == 0;
    const unsigned kinds = ((key && *key) || strchr (bucket, '*') ? OBJECT : 0) |
                           (all ? LISTING | BUCKET : 0) |
                           (*bucket == '*' ? SERVICE : 0);

    if (json_array_size (prefixes) == 0)
        add_grant (self, kinds, bucket, all ? "*" : key);
    for (size_t i = 0; all && policy_item (prefixes, i); i++)
        add_grant (self, LISTING, bucket,
                   widen (self, policy_item (prefixes, i), "", text[1]));
}

/* MinIO's export has the values in a random order. */
static void insert_sorted (json_t *values, const char *text)
{
    size_t at = json_array_size (values);

    while (at > 0 &&
           strcmp (json_string_value (policy_item (values, at - 1)), text) > 0)
        at--;
    json_array_insert_new (values, at, json_string_nocheck (text));
}

/* A pattern in another case, or with a wildcard in "s3:", is replaced by its names.
 * Case is ignored only if it matches nothing otherwise, which MinIO would refuse. */
static int read_action (iam_policy_t *self, const char *pattern, json_t *values)
{
    const bool s3 = strncasecmp (pattern, "s3:", 3) == 0;
    const char *own = s3 ? pattern + 3 : pattern;
    const size_t len = self->omitted ? strlen (self->omitted) : 0;
    bool found = false, cased = false, star = strcmp (pattern, "*") == 0;
    char full[64];

    if (star && self->deny) /* MinIO would ignore the Resource, and deny everything */
        return REFUSE ("Action '*' is not supported in a Deny: write 's3:*'");
    EACH (row, name)
        cased |= sprintf (full, "s3:%s", name) && policy_names_action (pattern, full) &&
                 fnmatch (pattern, full, 0) == 0;
    const bool exact = cased && (s3 || star);
    EACH (row, name)
        if (!(exact && found) && sprintf (full, "s3:%s", name) &&
            policy_names_action (pattern, full) &&
            (!cased || fnmatch (pattern, full, 0) == 0))
            insert_sorted (values, exact ? own : name), found = true;
    if (s3 && strcmp (own, "GetObjectVersion") == 0) /* as in MinIO */
        insert_sorted (values, "GetObject");
    if (!found && self->omitted && !self->deny)
        snprintf (self->omitted + len, 256 - len, " %s", pattern);
    return found || self->omitted ||
                   (!s3 && fnmatch ("+([a-z0-9-]):*", own, FNM_EXTMATCH) == 0)
               ? 0
               : REFUSE ("Action '%.100s' is not supported", pattern);
}

/* Like MinIO, this takes "${$}" and other texts without a colon literally. */
static int read_pattern (iam_policy_t *self, const char *text, json_t *values)
{
    char *given = memory_strdup (text), *at;

    while (self->user && !strpbrk (self->user, "$*?/") &&
           (at = strstr (given, USERNAME))) {
        *at = 0;
        at = key_path_concat (given, self->user, at + strlen (USERNAME));
        free (given);
        given = at;
    }
    const bool variable = (at = strstr (given, "${")) && strchr (at, ':');
    key_escape_decode (given);
    insert_sorted (values, given);
    free (given);
    return variable ? REFUSE ("the variable in '%.100s' is not supported", text) : 0;
}

/* Reads LIST into VALUES, and writes them as a clause with the operator TEST. */
static int add_clause (iam_policy_t *self, const char *name, const char *test,
                       json_t *list, json_t *values)
{
    const char *special = strstr (test, "Equals") ? "%,*?" : "%,";
    int rc = policy_check_strings (name, list, self->err);

    for (size_t i = 0; rc == 0 && policy_item (list, i); i++) {
        const char *text = json_string_value (policy_item (list, i));

        if (json_array_size (values) >= VALUES_MAX)
            rc = REFUSE ("%s has more than %d values", name, VALUES_MAX);
        else if (*name != 'R' || strcmp (text, "*") == 0)
            rc = (*name == 'A' ? read_action : read_pattern) (self, text, values);
        else if (fnmatch (POLICY_ARN "[!/]*", text, 0) == 0)
            rc = read_pattern (self, text + strlen (POLICY_ARN), values);
        else
            rc =
                REFUSE ("Resource '%.100s' must begin with " POLICY_ARN "BUCKET", text);
    }
    fprintf (self->out, " %s%s=", name, strstr (test, "Not") ? "!" : "");
    for (size_t i = 0; policy_item (values, i); i++) {
        fputs (i ? "," : "", self->out);
        for (const char *p = json_string_value (policy_item (values, i)); *p; p++) {
            const bool plain = *p > ' ' && *p < 127 && !strchr (special, *p);

            fprintf (self->out, plain ? "%c" : "%%%02X", *p & 0xff);
            self->inexact |= !plain && strchr ("*?", *p);
        }
    }
    return rc;
}

/* Fills PREFIXES with the values of the first condition that requires a prefix. */
static int add_conditions (iam_policy_t *self, const char *test, json_t *keys,
                           json_t *prefixes)
{
    const char *key;
    json_t *list;

    if (fnmatch ("String?(Not)@(Equals|Like)", test, FNM_EXTMATCH) != 0 ||
        !json_is_object (keys))
        return REFUSE ("'%.100s' is not supported in Condition", test);
    json_object_foreach (keys, key, list)
    {
        const bool prefix = strcmp (key, "s3:prefix") == 0;
        const bool first =
            prefix && !strstr (test, "Not") && !policy_item (prefixes, 0);
        json_auto_t *others = json_array ();

        if (!prefix && strcmp (key, "s3:delimiter") != 0)
            return REFUSE ("'%.100s' is not supported in Condition", key);
        self->inexact |= !first;
        if (add_clause (self, key + 3, test, list, first ? prefixes : others) < 0)
            return DFS_EINVAL;
    }
    return 0;
}

/* Selects the actions that the statements from START allow on KEY in BUCKET. */
static void select_actions (iam_policy_t *self, long start, const char *bucket,
                            const char *key)
{
    char request[OBJECT_KEY_MAX + 128];
    size_t bit = self->actions = 0;

    fflush (self->out);
    self->text[self->len] = 0;
    EACH (row, name) {
        snprintf (request, sizeof request, "%s%s:%s/%s", name,
                  known[row].kind == LISTING ? ",prefix," : "", bucket, key);
        self->actions |= (uint64_t)key_policy_allows (self->text + start, NULL, request)
                         << bit++;
    }
}

static int add_statement (void *arg, json_t *statement)
{
    iam_policy_t *self = arg;
    json_auto_t *actions = json_array (), *resources = json_array (),
                *prefixes = json_array ();
    json_t *conditions = json_object_get (statement, "Condition"), *keys;
    const long start = ftell (self->out);
    const char *test;

    if (json_object_get (statement, "Principal"))
        return REFUSE ("Principal belongs in a bucket policy");
    if (conditions && !json_is_object (conditions))
        return REFUSE ("Condition must be a JSON object");
    self->deny = policy_is_text (json_object_get (statement, "Effect"), "Deny");
    fprintf (self->out, "%s%s:", start ? " " : "", self->deny ? "Deny" : "Allow");
    int rc =
        add_clause (self, "Action", "", json_object_get (statement, "Action"), actions);
    if (rc < 0 || !policy_item (actions, 0)) /* it is about another service */
        return rc < 0 ? rc : fseek (self->out, start, SEEK_SET);
    select_actions (self, start + !!start, "b", "");
    rc = add_clause (self, "Resource", "", json_object_get (statement, "Resource"),
                     resources);
    json_object_foreach (conditions, test, keys) rc =
        rc < 0 ? rc : add_conditions (self, test, keys, prefixes);
    const bool many =
        json_array_size (resources) * json_array_size (prefixes) > VALUES_MAX;
    self->inexact |= self->deny || many;
    for (size_t i = 0; rc == 0 && !self->narrows && policy_item (resources, i); i++)
        add_grants (self, policy_item (resources, i), many ? NULL : prefixes);
    return rc;
}

int iam_policy_add (iam_policy_t *self, const char *text, size_t len, dfs_error_t *err)
{
    if (!self->out && !(self->out = open_memstream (&self->text, &self->len)))
        return fail_errno (err, "cannot read the policy");
    return policy_read (text, len, add_statement, self, self->err = err);
}

/* Only a wildcard matches the star of a rule, so one request decides all its keys. */
bool iam_policy_confine (iam_policy_t *self, json_t *buckets)
{
    iam_policy_t all = *self;
    const char *name;
    json_t *value;

    memset (self->grants, 0, sizeof self->grants);
    self->n_grants = 0;
    json_object_foreach (buckets, name, value)
    {
        for (size_t i = 0; i < all.n_grants; i++) {
            const char *key = strchr (all.grants[i].s3, '/') + 1;

            if (self->inexact || fnmatch (all.buckets[i], name, 0) != 0)
                continue;
            select_actions (self, 0, name, key);
            add_grant (self, *key == '*' ? ~0U : LISTING | (*key ? OBJECT : 0), name,
                       key);
        }
    }
    const bool fits = !self->inexact;
    self->inexact = false, all.out = NULL, all.text = NULL;
    iam_policy_clear (&all);
    return fits;
}

int iam_policy_finish (iam_policy_t *self, dfs_error_t *err)
{
    dfs_key_grant_t *first = self->grants;

    if (self->n_grants == 0)
        return fail (err, DFS_EINVAL,
                     "the policy allows nothing: it has no Allow for S3, or its Action "
                     "does not apply to any Resource");
    if (self->rules)
        return self->inexact ? fail (err, DFS_EVERSION, KEY_POLICY_LEVEL) : 0;
    if (fflush (self->out) != 0 || ferror (self->out) || self->len > KEY_POLICY_MAX)
        return fail (err, DFS_ETOOBIG, "the policy needs more than %d bytes",
                     KEY_POLICY_MAX);
    for (size_t i = 0; self->inexact && i < self->n_grants; i++)
        *(char *)(uintptr_t)self->grants[i].s3 = '~';
    memmove (first + 1, first, self->n_grants++ * sizeof *first);
    *first =
        (dfs_key_grant_t){"/", first->prefix ? memory_strdup (first->prefix) : NULL,
                          KEY_LIST, memory_strndup (self->text, self->len)};
    return 0;
}

bool iam_policy_grant_names (const char *prefix, const char *rule, const char *root,
                             const char *bucket)
{
    const char *colon = key_policy_is_text (rule) ? NULL : strchr (rule, ':');

    if (!colon)
        return false;
    char *pattern = memory_strndup (colon + 1, strcspn (colon + 1, "/"));
    char *found = find_prefix (root, pattern, "");
    const char *top = found ? found : "";
    const bool names =
        (!bucket || fnmatch (pattern, bucket, 0) == 0) &&
        (strchr (pattern, '*') ? strcmp (prefix, top)
                               : strncmp (prefix, top, strlen (top))) == 0;

    free (found);
    free (pattern);
    return names;
}

void iam_policy_clear (iam_policy_t *self)
{
    for (size_t i = 0; i < self->n_grants; i++) {
        free ((char *)(uintptr_t)self->grants[i].prefix);
        free ((char *)(uintptr_t)self->grants[i].s3);
    }
    if (self->out)
        fclose (self->out);
    free (self->text);
}
