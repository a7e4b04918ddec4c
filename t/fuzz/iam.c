/* SPDX-License-Identifier: MPL-2.0 */
/* Feeds damaged IAM policies and exports to their readers, and damaged statements to
 * the evaluator. The brokers must accept each result, and each refusal must have a
 * message. The grants must cover each allowed request, and the rules of level 5 no
 * other one. */
#undef NDEBUG
#include <assert.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/iam.h"
#include "common/memory.h"
#include "common/rng.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

#define POLICY                                                                         \
    "{'Statement':[{'Effect':'Allow','Action':['s3:*Object','s3:Get*'],"               \
    "'Resource':['arn:aws:s3:::b/a/./${aws:username}/**','arn:aws:s3:::c*']},"         \
    "{'Effect':'Allow','Action':'s3:*','Resource':'arn:aws:s3:::b',"                   \
    "'Condition':{'StringLike':{'s3:prefix':['a/b/*','']}}}]}"

#define DENIAL                                                                         \
    "{'Statement':[{'Effect':'Allow','Action':['s3:*','kms:*'],"                       \
    "'Resource':['arn:aws:s3:::b/*/t/*','arn:aws:s3:::?','arn:aws:s3:::c/${$}, %']},"  \
    "{'Effect':'Deny','Action':'s3:List*','Resource':'*',"                             \
    "'Condition':{'StringNotEquals':{'s3:delimiter':'/','s3:prefix':'*'}}}]}"

enum { INPUT_MAX = 4096 };

static const char *const samples[] = {
    POLICY, DENIAL,
    "Allow: Action=Get* Resource=b/*%20? & Allow: Deny: prefix!=a,* delimiter=/",
    "{'users':{'ann':{'status':'enabled'}},'policies':{'p':" POLICY "},"
    "'groups':{'g':{'status':'enabled','members':['ann']}},"
    "'group_mappings':{'g':{'policy':'p,p'}},"
    "'svcaccts':{'app':{'parent':'ann','secretKey':'12345678','status':'on',"
    "'expiration':'2200-01-01T00:00:00Z','sessionPolicy':" DENIAL "}}}"};
static const char *const requests[] = {
    "GetObject:b/a/./ann/t/x",     "PutObject:cc/k",
    "DeleteObjectVersion:b/a/t/x", "GetObject:b/x",
    "ListBucket,prefix,:b/a/b/c",  "ListBucket,prefix,delimiter=/:b/",
    "ListBucket,prefix,:b/x",      "GetBucketPolicy:b/",
    "GetBucketTagging:c/"};
enum {
    SAMPLES = sizeof samples / sizeof *samples,
    REQUESTS = sizeof requests / sizeof *requests
};
static unsigned accepted[3];

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

/* Returns one bit for each request that POLICY allows, or -1 if it is refused. */
static int check (int rc, iam_policy_t *policy, dfs_error_t *err)
{
    Dfs__KeyGrant grants[KEY_GRANTS_MAX], *list[KEY_GRANTS_MAX];
    int allowed = 0, covered = 0;

    rc = rc < 0 ? rc : iam_policy_finish (policy, err);
    assert (rc == 0 || *err->text);
    for (size_t i = 0; rc == 0 && i < policy->n_grants; i++) {
        const dfs_key_grant_t *from = &policy->grants[i];
        char *bound = memory_printf ("*%s", strchr (from->s3, ':'));

        grants[i] = (Dfs__KeyGrant){.actions = from->actions,
                                    .path = (char *)(uintptr_t)from->dir,
                                    .prefix = (char *)(uintptr_t)from->prefix,
                                    .s3 = (char *)(uintptr_t)from->s3};
        list[i] = &grants[i];
        assert (key_policy_is_text (from->s3) == (i == 0 && !policy->rules));
        for (int k = 0; k < REQUESTS; k++) {
            const bool by_rule = key_grant_covers (from->s3, requests[k]);

            assert (policy->rules || !by_rule); /* an older broker must deny all */
            allowed |= (by_rule || (key_policy_is_text (from->s3) &&
                                    key_policy_allows (from->s3, NULL, requests[k])))
                       << k;
            covered |= key_grant_covers (bound, requests[k]) << k;
        }
        free (bound);
    }
    assert (!(allowed & ~covered));
    assert (rc < 0 || key_grant_check (&(Dfs__OpKeyEdit){.update = true,
                                                         .grants = list,
                                                         .n_grants = policy->n_grants},
                                       NULL) == 0);
    iam_policy_clear (policy);
    *err->text = 0;
    return rc < 0 ? -1 : allowed;
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    json_t *export = json_loadb ((const char *)data, size, 0, NULL);
    char *text = strndup ((const char *)data, size);
    iam_account_t account;
    dfs_error_t err = {0};
    int allowed[2];

    for (int rules = 0; rules < 2; rules++) {
        iam_policy_t policy = {.root = "/s3", .user = "ann", .rules = rules};

        allowed[rules] = check (
            iam_policy_add (&policy, (const char *)data, size, &err), &policy, &err);
        accepted[rules] += allowed[rules] > 0;
    }
    assert (allowed[1] < 0 || allowed[0] == allowed[1]);
    const int rc = iam_export_account (export, &(import_args_t){.root = "/"}, "app",
                                       false, &account, &err);
    accepted[2] += check (rc, &account.policy, &err) > 0;
    assert (!key_grant_covers (text, text) || strchr (text, '/'));
    assert (!key_policy_allows (text, text, text) || strchr (text, '/'));
    for (int k = 0; k < REQUESTS; k++)
        assert (key_policy_allows (text, NULL, requests[k]) ==
                key_policy_allows (NULL, text, requests[k]));
    json_decref (export);
    free (text);
    return 0;
}

static size_t good_one (uint8_t *out, rng_t *rng)
{
    const char *sample = samples[rng_below (rng, SAMPLES)];
    size_t n = 0;

    for (; sample[n]; n++)
        out[n] = sample[n] == '\'' ? '"' : (uint8_t)sample[n];
    return n;
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_one, data, size, max, seed);
}
#else
static void draw (char text[9], const char *letters, rng_t *rng)
{
    memset (text, 0, 9);
    for (uint64_t i = rng_below (rng, 9); i > 0; i--)
        text[i - 1] = letters[rng_below (rng, strlen (letters))];
}

static bool lists (const char *pattern, const char *prefix)
{
    char *policy = memory_printf ("Allow: prefix=%s", pattern);
    char *request = memory_printf ("ListBucket,prefix,:b/%s", prefix);
    const bool allowed = key_policy_allows (policy, NULL, request);

    free (policy);
    free (request);
    return allowed;
}

/* Wildcards work as in fnmatch, until a match needs more than a million steps. */
static void check_matches (rng_t *rng)
{
    char pattern[2048] = "*", text[4096] = "";

    memset (pattern + 1, 'a', 2000);
    assert (lists (pattern, memset (text, 'a', 2100)));
    assert (!lists (pattern, memset (text, 'a', 4000)));
    for (int i = 0; i < 20000; i++) {
        draw (pattern, "ab/**?", rng);
        draw (text, "aab/", rng);
        assert (lists (pattern, text) == (fnmatch (pattern, text, 0) == 0));
    }
}

int main (int argc, char **argv)
{
    const uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 4000;
    uint8_t data[INPUT_MAX];
    rng_t rng;

    rng_seed (&rng, seeds_single (5));
    check_matches (&rng);
    for (uint64_t i = 0; i < n; i++) {
        const size_t size = good_one (data, &rng), at = rng_below (&rng, size);
        const size_t more = i % 2 ? 0 : rng_below (&rng, 1200);

        memmove (data + at + more, data + at, size - at);
        memset (data + at, data[rng_below (&rng, size)], more + 1);
        LLVMFuzzerTestOneInput (data, size + more);
    }
    printf ("1..1\n%sok 1 - %u damaged policies and %u exports were accepted\n",
            accepted[1] && accepted[2] ? "" : "not ", accepted[0], accepted[2]);
    return 0;
}
#endif
