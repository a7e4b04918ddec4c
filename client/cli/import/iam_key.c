/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the buckets that an imported key was made for. A key does not record its
 * server, but its policy names only buckets of that server. The module has no state. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/iam.h"
#include "client/tool/admin/credentials.h"
#include "common/memory.h"

/* Returns true if the statements TEXT end with a list of buckets that lacks BUCKET. */
static bool is_excluded (const char *text, const char *bucket)
{
    const char *list = strstr (text, IAM_LIMIT);
    char *item = memory_printf (",%s/*", bucket);
    const bool excluded = list && !strstr (list, item);

    free (item);
    return excluded;
}

static bool has_grant (const json_t *grants, const char *root, const char *bucket)
{
    for (size_t i = 0; i < json_array_size (grants); i++) {
        const json_t *grant = json_array_get (grants, i);

        if (iam_policy_grant_names (credentials_text (grant, "prefix"),
                                    credentials_text (grant, "s3"), root, bucket))
            return true;
    }
    return false;
}

bool iam_key_reaches (const json_t *grants, const char *root, json_t *buckets)
{
    const char *text = credentials_text (json_array_get (grants, 0), "s3"), *name;
    json_t *value;

    json_object_foreach (buckets, name, value)
    {
        if (has_grant (grants, root, name) && !is_excluded (text, name))
            return true;
    }
    return !buckets && has_grant (grants, root, NULL);
}
