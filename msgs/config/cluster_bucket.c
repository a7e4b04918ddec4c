/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the keys of a worker that stores its chunks in an S3 bucket. Any thread may
 * call these functions. An accepted URL has no user name, query or character that needs
 * escaping, so it can be logged and signed as it is. */
#include "msgs/config/cluster_bucket.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/units.h"
#include "msgs/config/cluster_read.h"
#include "msgs/usage.h"

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum { URL_MAX = 400, REGION_MAX = 60 };

bool cluster_url_is_valid (char *url)
{
    size_t len = strlen (url);
    const char *at = strncmp (url, "https://", 8) == 0  ? url + 8
                     : strncmp (url, "http://", 7) == 0 ? url + 7
                                                        : NULL;

    if (!at || len > URL_MAX)
        return false;
    if (url[len - 1] == '/' && url + len > at)
        url[len - 1] = 0;
    len = strspn (at, ALPHANUMERIC ".-_:[]");
    if (len == 0)
        return false;
    for (at += len; *at == '/'; at += len) {
        len = strspn (++at, ALPHANUMERIC ".-_");
        if (strspn (at, ".") == len) /* the component is empty or has only dots */
            return false;
    }
    return *at == 0;
}

bool cluster_region_is_valid (const char *region)
{
    size_t len = strspn (region, ALPHANUMERIC "-_");

    return len > 0 && len <= REGION_MAX && !region[len];
}

void cluster_make_absolute (const char *dir, char **path)
{
    char *given = *path;

    *path = given ? cluster_absolute (dir, given) : NULL;
    free (given);
}

int cluster_read_bucket (const char *dir, cluster_node_t *node, dfs_error_t *err)
{
    cluster_bucket_t *bucket = &node->bucket;

    if (!bucket->url) {
        if (bucket->credentials || bucket->region || bucket->ca || bucket->timeout_ns)
            return fail (err, DFS_EINVAL,
                         "the keys that begin with 'bucket-' need the key 'bucket'");
        return DFS_OK;
    }
    if (!cluster_url_is_valid (bucket->url))
        return fail (err, DFS_EINVAL,
                     "bucket: use the form https://HOST/NAME/PREFIX or "
                     "https://NAME.HOST/PREFIX, "
                     "with only letters, digits, '.', '-' and '_' between the slashes");
    if (!bucket->credentials)
        return fail (
            err, DFS_EINVAL,
            "bucket: set 'bucket-credentials' to the file with the access key");
    if (node->n_data != 1 || node->classes[0] != DISK_AUTO)
        return fail (err, DFS_EINVAL,
                     "bucket: the worker needs exactly one data directory, and no "
                     "'class'");
    if (!bucket->region)
        bucket->region = memory_strdup ("us-east-1");
    if (!cluster_region_is_valid (bucket->region))
        return fail (err, DFS_EINVAL, "bucket-region: '%.40s' is not a region name",
                     bucket->region);
    if (!bucket->timeout_ns)
        bucket->timeout_ns = 10 * SEC;
    cluster_make_absolute (dir, &bucket->credentials);
    cluster_make_absolute (dir, &bucket->ca);
    return DFS_OK;
}

void cluster_clear_bucket (cluster_bucket_t *bucket)
{
    free (bucket->url);
    free (bucket->credentials);
    free (bucket->region);
    free (bucket->ca);
}

size_t cluster_disk_workers (const cluster_t *self)
{
    size_t n = 0;

    for (size_t i = 0; i < self->n_workers; i++)
        n += self->workers[i].bucket.url == NULL;
    return n;
}
