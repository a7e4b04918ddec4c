/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the decisions about S3 requests with the rules that draw_grants.c draws. */
#include "t/sim/access/world.h"

/* Each row has a request, and the rules that allow it. */
void check_policies (world_t *w, set_t keys)
{
    static const char *const rows[][2] = {{"Get:b/a", " Get:b/a Put,Get:b/a* *:b*/* "},
                                          {"Get:b/ab", " Put,Get:b/a* *:b*/* "},
                                          {"GetAll:bb/", " *:b*/* GetAll:bb/ "},
                                          {"Get:bb/", " *:b*/* "},
                                          {"GetAll:b/a", " *:b*/* "},
                                          {"Put:c/b/a", ""}};
    const char *const *row = rows[w->index % (sizeof rows / sizeof *rows)];
    const Dfs__Users request = {.may_s3 = (char *)(uintptr_t)row[0]};

    EACH (key, keys) {
        const struct grant *grants = w->now->principals[key].grants;
        bool allowed = !grants->s3;

        for (int i = 0; i < GRANTS_MAX && grants[i].s3; i++)
            allowed |= strstr (row[1], world_text (w, " %s ", grants[i].s3)) != NULL;
        if (w->token)
            allowed &= strstr (row[1],
                               world_text (w, " %s ", w->token->grants[0]->s3)) != NULL;
        if ((namespace_may (w->fx.ns, &request, key, &(dfs_error_t){0}) == 0) !=
            allowed)
            world_fail (w, "the policy of %s decides %s wrongly", world_name (w, key),
                        row[0]);
    }
}
