/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the decisions about S3 requests with the rules and statements that keys and
 * tokens draw from one table. */
#include "t/sim/access/world.h"

enum { FIRST_STATEMENTS = 5 };

const char *const policy_texts[POLICY_TEXTS] = {
    "Get:b/a",
    "Put,Get:b/a*",
    "*:b*/*",
    "GetAll:bb/",
    "~:b/*",
    "Allow: Action=* Resource=b/* Deny: Action=DeleteObject Resource=*a",
    "Allow: Action=ListBucket Resource=b prefix=a* delimiter!=/",
    "Allow: Action=ListBucketVersions,GetObject,DeleteObject Resource=?/*",
    "Allow: Action=*Object Resource=* & Allow: Action=Get* Resource=*/a?",
};

/* Returns true if TEXT is in SET, which has one digit for each member. */
static bool is_in (const char *text, const char *set, bool first)
{
    for (; *set; set++)
        if (strcmp (text, policy_texts[*set - '0']) == 0)
            return first || *set - '0' < FIRST_STATEMENTS;
    return false;
}

static bool has_statements (const struct grant *grants)
{
    return grants->s3 && is_in (grants->s3, "5678", true);
}

/* Each row has a request, and one or two sets of texts. It is allowed if the key and
 * the token are in the same set. */
void check_policies (world_t *w, set_t keys)
{
    static const char *const rows[][3] = {
        {"Get:b/a", "0125"},
        {"Get:b/ab", "125"},
        {"GetAll:bb/", "23"},
        {"Get:bb/", "2"},
        {"GetAll:b/a", "25"},
        {"Put:c/b/a", ""},
        {"GetObject:b/a", "257"},
        {"GetObjectVersion:c/ab", "78"},
        {"DeleteObject:b/ab", "257"},
        {"DeleteObjectVersion:b/a", "27"},
        {"ListBucket,prefix,:b/ab", "256"},
        {"ListBucket,prefix,delimiter=/:b/a", "25"},
        {"ListBucket:b/a", "25"},
        {"ListBucketVersions,prefix,:b/a", "256", "257"}};
    const char *const *row = rows[w->index % (sizeof rows / sizeof *rows)];
    const Dfs__Users request = {.may_s3 = (char *)(uintptr_t)row[0]};

    EACH (key, keys) {
        const struct grant *grants = w->now->principals[key].grants;
        bool allowed = false;

        for (int k = 1; k < 3 && row[k]; k++) {
            bool own = !grants->s3;

            for (int i = 0; i < (has_statements (grants) ? 1 : GRANTS_MAX); i++)
                own |= grants[i].s3 && is_in (grants[i].s3, row[k], i == 0);
            allowed |=
                own && (!w->token || is_in (w->token->grants[0]->s3, row[k], true));
        }
        if ((namespace_may (w->fx.ns, &request, key, &(dfs_error_t){0}) == 0) !=
            allowed)
            world_fail (w, "the policy of %s decides %s wrongly", world_name (w, key),
                        row[0]);
    }
}
