/* SPDX-License-Identifier: MPL-2.0 */
/* Feeds damaged IAM policies and exports to their readers. The brokers must accept each
 * result, and each refusal must have a message. */
#undef NDEBUG
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/iam.h"
#include "common/rng.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

#define POLICY                                                                         \
    "{'Statement':[{'Effect':'Allow','Action':['s3:*Object','s3:Get*'],"               \
    "'Resource':['arn:aws:s3:::b/a/./${aws:username}/**','arn:aws:s3:::c*']},"         \
    "{'Effect':'Allow','Action':'s3:*','Resource':'arn:aws:s3:::b',"                   \
    "'Condition':{'StringLike':{'s3:prefix':['a/b/*','']}}}]}"

enum { INPUT_MAX = 4096 };

static const char *const samples[] = {
    POLICY, "{'users':{'ann':{'status':'enabled'}},'policies':{'p':" POLICY "},"
            "'groups':{'g':{'status':'enabled','members':['ann']}},"
            "'group_mappings':{'g':{'policy':'p,p'}},"
            "'svcaccts':{'app':{'parent':'ann','secretKey':'12345678','status':'on',"
            "'expiration':'2200-01-01T00:00:00Z','sessionPolicy':" POLICY "}}}"};
static unsigned accepted[2];

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

static bool check (int rc, iam_policy_t *policy, const dfs_error_t *err)
{
    const bool has_grants = rc == 0 && policy->n_grants > 0;

    assert (rc == 0 || *err->text);
    for (size_t i = 0; has_grants && i < policy->n_grants; i++) {
        const dfs_key_grant_t *from = &policy->grants[i];
        Dfs__KeyGrant *grant =
            &(Dfs__KeyGrant){.actions = from->actions,
                             .path = (char *)(uintptr_t)from->dir,
                             .prefix = (char *)(uintptr_t)from->prefix,
                             .s3 = (char *)(uintptr_t)from->s3};

        assert (key_grant_check (
                    &(Dfs__OpKeyEdit){.update = true, .grants = &grant, .n_grants = 1},
                    NULL) == 0);
    }
    iam_policy_clear (policy);
    return has_grants;
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    iam_account_t account = {.policy = {.root = "/s3", .user = "ann"}};
    json_t *export = json_loadb ((const char *)data, size, 0, NULL);
    char *rule = strndup ((const char *)data, size);
    dfs_error_t err = {0};
    int rc = iam_policy_add (&account.policy, (const char *)data, size, &err);

    assert (rc < 0 || account.policy.n_grants > 0);
    accepted[0] += check (rc, &account.policy, &err);
    *err.text = 0;
    rc = iam_export_account (export, &(import_args_t){.root = "/"}, "app", &account,
                             &err);
    accepted[1] += check (rc, &account.policy, &err);
    assert (!key_grant_covers (rule, rule) || strchr (rule, '/'));
    json_decref (export);
    free (rule);
    return 0;
}

static size_t good_one (uint8_t *out, rng_t *rng)
{
    const char *sample = samples[rng_below (rng, 2)];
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
int main (int argc, char **argv)
{
    const uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 4000;
    uint8_t data[INPUT_MAX];
    rng_t rng;

    rng_seed (&rng, seeds_single (5));
    for (uint64_t i = 0; i < n; i++) {
        const size_t size = good_one (data, &rng), at = rng_below (&rng, size);
        const size_t more = i % 2 ? 0 : rng_below (&rng, 1200);

        memmove (data + at + more, data + at, size - at);
        memset (data + at, data[rng_below (&rng, size)], more + 1);
        LLVMFuzzerTestOneInput (data, size + more);
    }
    printf ("1..1\n%sok 1 - %u damaged policies and %u exports were accepted\n",
            accepted[0] && accepted[1] ? "" : "not ", accepted[0], accepted[1]);
    return 0;
}
#endif
