/* SPDX-License-Identifier: MPL-2.0 */
/* Parses canned ACLs, and creates their attributes. */
#include "client/gateway/s3/storage/acl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/request/path.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/key_path.h"

int acl_canned_level (const s3_t *s3)
{
    const char *acl = head_field (s3->head, "x-amz-acl");

    if (!s3->gateway->node->gateway.s3_public_acls && !s3_query (s3, "acl"))
        return ACL_PRIVATE;
    if (!acl || !*acl || strcmp (acl, "private") == 0 ||
        strcmp (acl, "bucket-owner-full-control") == 0 ||
        strcmp (acl, "bucket-owner-read") == 0)
        return ACL_PRIVATE;
    return strcmp (acl, "public-read") == 0         ? ACL_READ
           : strcmp (acl, "public-read-write") == 0 ? ACL_WRITE
                                                    : -1;
}

const failure_t *acl_check_level (s3_t *s3, int level)
{
    if (level < 0)
        return &FAILURE_ACL;
    if (level > ACL_PRIVATE && !s3->gateway->node->gateway.s3_public_acls)
        return s3_refuse (s3, &FAILURE_NOT_PUBLIC,
                          "This gateway has 's3-public-acls = no' in cluster.cfg. "
                          "Use a bucket policy.");
    return level > ACL_PRIVATE && !s3->gateway->node->gateway.s3_public
               ? &FAILURE_NOT_PUBLIC
               : NULL;
}

const failure_t *acl_check (s3_t *s3)
{
    return s3_is_read (s3) ? NULL : acl_check_level (s3, acl_canned_level (s3));
}

/* --- grants --- */

static char *make_grant (int level, const char *id, const char *secret,
                         const char *subject)
{
    char *text = key_path_concat (level == ACL_WRITE ? "public write " : "public read ",
                                  subject, "");
    char hex[2 * DIGEST_LEN + 1], *grant = NULL;
    uint8_t mac[DIGEST_LEN];

    digest_hmac (secret, strlen (secret), text, strlen (text), mac);
    digest_hex (mac, sizeof mac, hex);
    grant = memory_printf ("%d %s %s", level, id, hex);
    free (text);
    return grant;
}

static char *acl_subject (const s3_t *s3)
{
    return s3->key ? s3_object_path (s3, s3->bucket, s3->key)
                   : s3_path_join (s3, s3->bucket, NULL);
}

char *acl_grant (const s3_t *s3, int level)
{
    if (level <= ACL_PRIVATE)
        return key_path_concat ("", "", "");
    char *subject = acl_subject (s3);
    char *grant = make_grant (level, s3->key_id, s3->access.acl_secret, subject);
    if (dfs_broker_level (s3->dfs) >= FEATURE_PUBLIC_RECORDS) {
        char *with_path = key_path_concat (grant, " ", subject);
        free (grant);
        grant = with_path;
    }
    free (subject);
    return grant;
}

char *acl_from_request (const s3_t *s3)
{
    return acl_grant (s3, acl_canned_level (s3));
}
