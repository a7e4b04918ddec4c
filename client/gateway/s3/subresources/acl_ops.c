/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the operations that get and put the ACL of a bucket or an object. They run
 * on the request's thread. An ACL document is accepted only if it equals a canned ACL
 * (acl.h). */

#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/acl.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/versions.h"
#include "client/gateway/s3/subresources/operations.h"

#define BODY_MAX  (64 * 1024)
#define ALL_USERS "http://acs.amazonaws.com/groups/global/AllUsers"
#define GRANTEE                                                                        \
    "<Grant><Grantee xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" "
#define TO_ALL(permission)                                                             \
    GRANTEE "xsi:type=\"Group\"><URI>" ALL_USERS "</URI></Grantee>"                    \
            "<Permission>" permission "</Permission></Grant>"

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
    dfs_credential_t unused;
    dfs_error_t err = {0};
    char *bucket = s3_path_join (s3, s3->bucket, NULL), *acl = NULL;
    const failure_t *failure = object_read_subject (s3, &object);

    if (!failure && *object.metadata.text[METADATA_GRANT]) {
        dfs_t *dfs = backend_dfs (s3->own_backend, &err);
        if (!dfs ||
            (dfs_public_approve_acl (dfs, bucket, DFS_PUBLIC_GET, s3->key,
                                     object.st.inode, &unused, &acl, &err) < 0 &&
             err.code != DFS_EPERM))
            failure = &FAILURE_UNAVAILABLE;
    }
    versions_add_id (s3, &object.version);
    if (!failure)
        reply_acl (s3, !acl ? ACL_PRIVATE : *acl == '2' ? ACL_WRITE : ACL_READ);
    free (acl);
    free (bucket);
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
    const int level = len > 0 ? level_of_document (text, len) : acl_canned_level (s3);
    free (text);
    if ((failure = acl_check_level (s3, level)))
        return failure;
    char *grant = acl_grant (s3, level);
    failure = object_set_xattr (s3, ACL_XATTR, grant, 200);
    free (grant);
    return failure;
}
