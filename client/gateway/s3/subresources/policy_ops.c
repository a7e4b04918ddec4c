/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the operations on bucket policies, which run on the request's thread. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/bucket_policy.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/subresources/operations.h"

#define BODY_MAX (256 * 1024) /* so that the compiler can name its own limit */

static const failure_t *load (const s3_t *s3, dfs_public_t *policy)
{
    const failure_t *failure = object_check_exists (s3);
    char *path = s3_path_join (s3, s3->bucket, NULL);
    dfs_error_t err = {0};

    *policy = (dfs_public_t){0};
    if (!failure && dfs_public_get (s3->dfs, path, policy, &err) < 0)
        failure = failure_from_error (&err, &FAILURE_NO_BUCKET);
    free (path);
    return failure || policy->document ? failure : &FAILURE_NO_POLICY;
}

static const failure_t *store (s3_t *s3, const dfs_public_t *policy)
{
    char *path = s3_path_join (s3, s3->bucket, NULL);
    dfs_error_t err = {0};
    const int rc = dfs_public_set (s3->dfs, path, policy, &err);

    free (path);
    if (rc == DFS_EPERM)
        return s3_refuse (s3, &FAILURE_ACCESS_DENIED,
                          "Changing a bucket policy needs the manage permission. Use a "
                          "key from 'dfs-client key add --s3 --manage'.");
    if (rc == DFS_ELOOP)
        return s3_refuse (
            s3, &FAILURE_INVALID_REQUEST,
            "A bucket whose path has a symbolic link cannot be published.");
    return rc < 0 ? failure_from_error (&err, &FAILURE_NO_BUCKET) : NULL;
}

const failure_t *s3_get_policy (s3_t *s3)
{
    dfs_public_t policy;
    const failure_t *failure = load (s3, &policy);

    if (!failure)
        reply_send (s3->request, 200, "application/json", policy.document,
                    strlen (policy.document));
    dfs_public_clear (&policy);
    return failure;
}

const failure_t *s3_get_policy_status (s3_t *s3)
{
    dfs_public_t policy;
    const failure_t *failure = load (s3, &policy);

    dfs_public_clear (&policy);
    if (failure)
        return failure;
    xml_t *xml = xml_new ();
    xml_open (xml, "PolicyStatus", XML_S3_NAMESPACE);
    xml_text (xml, "IsPublic", "true");
    xml_reply (s3->request, 200, &xml);
    return NULL;
}

const failure_t *s3_put_policy (s3_t *s3)
{
    const failure_t *failure;
    dfs_error_t err = {0};
    dfs_public_t policy;
    size_t len;
    char *text = body_read_all (s3, BODY_MAX, &len, &failure);

    if (!text)
        return failure;
    if (bucket_policy_compile (text, len, s3->bucket, &policy, &err) < 0)
        failure = s3_refuse (s3, &FAILURE_MALFORMED_POLICY, "%s", err.text);
    else if (!s3->gateway->node->gateway.s3_public)
        failure =
            s3_refuse (s3, &FAILURE_ACCESS_DENIED,
                       "Bucket policies are disabled on this gateway. An administrator "
                       "can enable them with 's3-public = yes' in cluster.cfg.");
    else if (!(failure = store (s3, &policy)))
        reply_send (s3->request, 204, NULL, "", 0);
    dfs_public_clear (&policy);
    free (text);
    return failure;
}

/* Deleting a missing policy needs neither the manage permission nor format level 4. */
const failure_t *s3_delete_policy (s3_t *s3)
{
    dfs_public_t policy;
    const failure_t *failure = load (s3, &policy);

    dfs_public_clear (&policy);
    if (!failure)
        failure = store (s3, NULL);
    if (failure && failure != &FAILURE_NO_POLICY)
        return failure;
    reply_send (s3->request, 204, NULL, "", 0);
    return NULL;
}
