/* SPDX-License-Identifier: MPL-2.0 */
/* Parses canned ACLs, and creates and verifies their grants. */
#include "client/gateway/s3/storage/acl.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/key_path.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/routes.h"
#include "client/gateway/s3/storage/object.h"
#include "common/hash/digest.h"

#define BODY_MAX  (64 * 1024)
#define ALL_USERS "http://acs.amazonaws.com/groups/global/AllUsers"
#define GRANTEE                                                                        \
    "<Grant><Grantee xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" "
#define TO_ALL(permission)                                                             \
    GRANTEE "xsi:type=\"Group\"><URI>" ALL_USERS "</URI></Grantee>"                    \
            "<Permission>" permission "</Permission></Grant>"

static int canned_level (const s3_t *s3)
{
    const char *acl = head_field (s3->head, "x-amz-acl");

    if (!acl || !*acl || strcmp (acl, "private") == 0 ||
        strcmp (acl, "bucket-owner-full-control") == 0 ||
        strcmp (acl, "bucket-owner-read") == 0)
        return ACL_PRIVATE;
    return strcmp (acl, "public-read") == 0         ? ACL_READ
           : strcmp (acl, "public-read-write") == 0 ? ACL_WRITE
                                                    : -1;
}

static const failure_t *check_level (const s3_t *s3, int level)
{
    if (level < 0)
        return &FAILURE_ACL;
    return level > ACL_PRIVATE && !s3->gateway->node->gateway.s3_public
               ? &FAILURE_NOT_PUBLIC
               : NULL;
}

const failure_t *acl_check (const s3_t *s3)
{
    return s3_is_read (s3) ? NULL : check_level (s3, canned_level (s3));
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
    if (asprintf (&grant, "%d %s %s", level, id, hex) < 0)
        abort ();
    free (text);
    return grant;
}

static char *subject_of (const s3_t *s3)
{
    return s3->key ? s3_object_path (s3, s3->bucket, s3->key)
                   : s3_path_join (s3, s3->bucket, NULL);
}

static char *grant_for (const s3_t *s3, int level)
{
    if (level <= ACL_PRIVATE)
        return key_path_concat ("", "", "");
    char *subject = subject_of (s3);
    char *grant = make_grant (level, s3->key_id, s3->access.secret, subject);
    free (subject);
    return grant;
}

char *acl_from_request (const s3_t *s3)
{
    return grant_for (s3, canned_level (s3));
}

enum acl_level acl_verify (const s3_t *s3, const char *grant, const char *subject,
                           char id[SIGNATURE_ID_SIZE], keyring_key_t *key)
{
    const int level = *grant - '0';
    dfs_error_t err = {0};

    if ((level != ACL_READ && level != ACL_WRITE) ||
        sscanf (grant + 1, " %128s", id) != 1 ||
        keyring_find (s3->gateway->keyring, id, key, &err) < 0)
        return ACL_PRIVATE;
    char *expected = make_grant (level, id, key->secret, subject);
    const bool good = strlen (grant) == strlen (expected) &&
                      CRYPTO_memcmp (grant, expected, strlen (grant)) == 0;
    free (expected);
    return good ? (enum acl_level)level : ACL_PRIVATE;
}

/* --- operations --- */

static void reply_acl (s3_t *s3, enum acl_level level)
{
    xml_t *xml = xml_new ();

    xml_open (xml, "AccessControlPolicy", XML_S3_NAMESPACE);
    xml_owner (xml, "Owner");
    xml_open (xml, "AccessControlList", NULL);
    if (level >= ACL_READ)
        XML_PUT (xml, TO_ALL ("READ"));
    if (level == ACL_WRITE)
        XML_PUT (xml, TO_ALL ("WRITE"));
    XML_PUT (xml, GRANTEE "xsi:type=\"CanonicalUser\"><ID>" ACL_OWNER "</ID>"
                          "<DisplayName>" ACL_OWNER "</DisplayName></Grantee>"
                          "<Permission>FULL_CONTROL</Permission></Grant>");
    xml_reply (s3->request, 200, &xml);
}

const failure_t *s3_get_acl (s3_t *s3)
{
    object_t object = {0};
    keyring_key_t key = {0};
    char id[SIGNATURE_ID_SIZE], *subject = subject_of (s3);
    const failure_t *failure = object_read_subject (s3, &object);

    if (!failure)
        reply_acl (s3, acl_verify (s3, object.metadata.text[METADATA_GRANT], subject,
                                   id, &key));
    explicit_bzero (key.secret, sizeof key.secret);
    free (key.dir);
    free (subject);
    object_clear (&object);
    return failure;
}

typedef struct acl_reader {
    bool to_all, read, write; /* of the grant that is being read */
    bool all_read, all_write;
} acl_reader_t;

static int read_grant (const char *path, const char *text, void *arg)
{
    static const char grant[] = "AccessControlPolicy/AccessControlList/Grant";
    acl_reader_t *self = arg;

    if (strncmp (path, grant, strlen (grant)) != 0)
        return 0;
    path += strlen (grant);
    if (!*path) {
        const bool other = self->to_all && !self->read && !self->write;
        *self = (acl_reader_t){
            .all_read = self->all_read || (self->to_all && self->read),
            .all_write = self->all_write || (self->to_all && self->write)};
        return other;
    }
    if (!text)
        return 0;
    if (strcmp (path, "/Permission") == 0) {
        self->read = strcmp (text, "READ") == 0;
        self->write = strcmp (text, "WRITE") == 0;
    }
    if (strcmp (path, "/Grantee/URI") == 0)
        return !(self->to_all = strcmp (text, ALL_USERS) == 0);
    return strcmp (path, "/Grantee/EmailAddress") == 0 ||
           (strcmp (path, "/Grantee/ID") == 0 && strcmp (text, ACL_OWNER) != 0);
}

/* Returns the level of the canned ACL that equals the document TEXT, or -1. */
static int level_of_document (const char *text, size_t len)
{
    acl_reader_t reader = {0};

    if (xml_read (text, len, read_grant, &reader) < 0 ||
        (reader.all_write && !reader.all_read))
        return -1;
    return reader.all_write ? ACL_WRITE : reader.all_read ? ACL_READ : ACL_PRIVATE;
}

const failure_t *s3_put_acl (s3_t *s3)
{
    const failure_t *failure;
    size_t len;
    char *text = body_read_all (s3, BODY_MAX, &len, &failure);

    if (!text)
        return failure;
    const int level = len > 0 ? level_of_document (text, len) : canned_level (s3);
    free (text);
    if ((failure = check_level (s3, level)))
        return failure;
    char *grant = grant_for (s3, level);
    failure = object_set_xattr (s3, ACL_XATTR, grant, 200);
    free (grant);
    return failure;
}
