/* SPDX-License-Identifier: MPL-2.0 */
/* Lists, creates, checks and deletes buckets. A bucket is a directory directly below
 * the S3 root whose name is a valid bucket name. The operations run on the request's
 * thread. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/gateway/s3/buckets/key_walk.h"
#include "client/gateway/s3/buckets/operations.h"
#include "client/gateway/s3/multipart/multipart.h"
#include "client/gateway/s3/protocol/tags.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/request/permit.h"
#include "client/gateway/s3/storage/acl.h"
#include "client/gateway/s3/storage/encryption.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/settings.h"
#include "client/tool/admin/folders.h"

#define BODY_MAX     (64 * 1024)
#define PAGE_MAX     10000 /* buckets in one reply */
#define LOCK_ENABLED "x-amz-bucket-object-lock-enabled"
#define REGION       "us-east-1"

typedef struct buckets {
    const s3_t *s3;
    xml_t *xml;
    const char *prefix, *after;
    size_t n, max;
    char last[64]; /* the last bucket in the reply */
    bool more;
    const failure_t *failure;
} buckets_t;

static bool is_permitted (buckets_t *list, const char *name)
{
    static const char *const actions[] = {"ListBucket", "GetBucketLocation",
                                          "ListAllMyBuckets"};

    for (size_t i = 0; !list->failure && i < sizeof actions / sizeof *actions; i++) {
        const failure_t *failure = permit_action (list->s3, actions[i], name, NULL);

        if (failure != &FAILURE_ACCESS_DENIED)
            return !(list->failure = failure);
    }
    return false;
}

static int write_bucket (buckets_t *list, const char *name, const dfs_attr_t *attr)
{
    if (!S_ISDIR (attr->mode) || !s3_is_bucket_name (name) ||
        strncmp (name, list->prefix, strlen (list->prefix)) != 0 ||
        strcmp (name, list->after) <= 0 || !s3_bucket_is_visible (list->s3, name) ||
        !is_permitted (list, name))
        return 0;
    if (list->n == list->max) {
        list->more = true;
        return 1;
    }
    list->n++;
    snprintf (list->last, sizeof list->last, "%s", name);
    xml_open (list->xml, "Bucket", NULL);
    xml_text (list->xml, "Name", name);
    xml_time (list->xml, "CreationDate", attr->written_ns);
    if (list->s3->head->query[0])
        xml_text (list->xml, "BucketRegion", REGION);
    xml_close (list->xml, "Bucket");
    return 0;
}

static int write_buckets (buckets_t *list, dfs_error_t *err)
{
    const dfs_at_t root = {0, list->s3->gateway->node->gateway.s3_root};
    dfs_dir_t *dir = dfs_dir_open (list->s3->dfs, root, NULL, err);
    const dfs_entry_t *entry;
    int rc = dir ? 1 : err->code;

    while (rc > 0 && (rc = dfs_dir_read (dir, &entry, err)) > 0)
        rc = write_bucket (list, entry->path, &entry->attr) == 0;
    dfs_dir_close (&dir);
    return rc;
}

const failure_t *s3_list_buckets (s3_t *s3)
{
    dfs_error_t err = {0};
    const char *prefix = s3_query (s3, "prefix");
    const char *after = s3_query (s3, "continuation-token");
    long max = s3_query_number (s3, "max-buckets", PAGE_MAX, PAGE_MAX);
    if (max < 1)
        return &FAILURE_INVALID_ARGUMENT;
    buckets_t list = {.s3 = s3,
                      .xml = xml_new (),
                      .prefix = prefix ? prefix : "",
                      .after = after ? after : "",
                      .max = (size_t)max};
    xml_open (list.xml, "ListAllMyBucketsResult", XML_S3_NAMESPACE);
    xml_owner (list.xml, "Owner");
    xml_open (list.xml, "Buckets", NULL);
    int rc = write_buckets (&list, &err);
    if (rc < 0 && rc != DFS_ENOENT) /* the first bucket creates the root */
        list.failure = failure_from_error (&err, &FAILURE_INTERNAL);
    if (list.failure) {
        xml_destroy (&list.xml);
        return list.failure;
    }
    xml_close (list.xml, "Buckets");
    if (prefix)
        xml_text (list.xml, "Prefix", prefix);
    if (list.more)
        xml_text (list.xml, "ContinuationToken", list.last);
    xml_reply (s3->request, 200, &list.xml);
    return NULL;
}

/* Returns true for a name that would be misread as part of a host name: an IP address,
 * or a name with a hyphen next to a dot. CreateBucket refuses such names, but existing
 * directories may have them. */
static bool is_misleading (const char *name)
{
    struct in_addr address;
    return inet_pton (AF_INET, name, &address) == 1 || strstr (name, ".-") ||
           strstr (name, "-.");
}

/* Every region is accepted. Other kinds of buckets are not. */
static int check_element (const char *path, const char *text, void *unknown)
{
    static const char tags[] = "CreateBucketConfiguration/Tags";

    (void)text;
    *(bool *)unknown |=
        strchr (path, '/') && strncmp (path, tags, strlen (tags)) != 0 &&
        strcmp (path, "CreateBucketConfiguration/LocationConstraint") != 0;
    return 0;
}

/* Returns the tags in the request's body, which are owned, or NULL with *FAILURE. */
static char *read_configuration (s3_t *s3, const failure_t **failure)
{
    size_t len;
    bool unknown = false;
    char *text = body_read_all (s3, BODY_MAX, &len, failure), *tags = NULL;

    if (!text || len == 0)
        return text;
    if (xml_read (text, len, check_element, &unknown) < 0 || unknown)
        *failure = unknown ? s3_refuse (s3, &FAILURE_NOT_IMPLEMENTED,
                                        "dfs implements only LocationConstraint and "
                                        "Tags in CreateBucketConfiguration.")
                           : &FAILURE_MALFORMED_XML;
    else
        tags = tags_from_document (text, len, "CreateBucketConfiguration/Tags/Tag",
                                   TAGS_MAX_BUCKET, failure);
    free (text);
    return tags;
}

/* Object lock is permanent, so CreateBucket never adds it to an existing bucket. */
static const failure_t *apply_object_lock (s3_t *s3, bool created)
{
    const dfs_bucket_t locked = {.versioning = DFS_VERSIONING_ENABLED,
                                 .object_lock = true};
    const char *wanted = head_field (s3->head, LOCK_ENABLED);

    if (!wanted || strcasecmp (wanted, "false") == 0)
        return NULL;
    if (strcasecmp (wanted, "true") != 0)
        return s3_refuse (s3, &FAILURE_INVALID_ARGUMENT,
                          "The header " LOCK_ENABLED " must be true or false.");
    if (created)
        return settings_store (s3, &locked,
                               DFS_BUCKET_VERSIONING | DFS_BUCKET_OBJECT_LOCK);
    const failure_t *failure = settings_require_lock (s3);
    return failure == &FAILURE_LOCK_DISABLED ? &FAILURE_BUCKET_OWNED : failure;
}

static const failure_t *make_bucket (s3_t *s3, const char *path,
                                     const metadata_t *metadata)
{
    dfs_error_t err = {0};
    int rc = dfs_mkdir (s3->dfs, path, DFS_MODE_UMASK (0777, 022), false, &err);

    if (rc == DFS_ENOENT) /* the S3 root is missing */
        rc = dfs_mkdir (s3->dfs, path, DFS_MODE_UMASK (0777, 022), true, &err);
    if (rc == DFS_EEXIST) { /* in us-east-1, creating a bucket again succeeds */
        const failure_t *absent = object_check_bucket (s3, s3->dfs);
        if (absent)
            return absent == &FAILURE_NO_BUCKET ? &FAILURE_BUCKET_IS_FILE : absent;
        if (s3->access.has_policy) /* CreateBucket must not change the tags */
            return &FAILURE_BUCKET_OWNED;
    } else if (rc < 0)
        return failure_from_error (&err, &FAILURE_INTERNAL);
    const failure_t *failure = apply_object_lock (s3, rc == 0);
    if (!failure &&
        metadata_write (s3->dfs, (dfs_at_t){0, path}, metadata, NULL, &err) < 0)
        failure = failure_from_error (&err, &FAILURE_NO_BUCKET);
    if (failure && rc == 0)
        dfs_rmdir (s3->dfs, path, NULL);
    return failure;
}

const failure_t *s3_create_bucket (s3_t *s3)
{
    const failure_t *failure = &FAILURE_INVALID_BUCKET;
    char *tags = is_misleading (s3->bucket) ? NULL : read_configuration (s3, &failure);

    if (!tags)
        return failure;
    char *path = s3_path_join (s3, s3->bucket, NULL), *grant = acl_from_request (s3),
         none[] = "";
    failure = make_bucket (s3, path,
                           &(metadata_t){{[METADATA_HEADERS] = none,
                                          [METADATA_TAGS] = tags,
                                          [METADATA_GRANT] = grant,
                                          [METADATA_CLASS] = none}});
    free (path);
    free (grant);
    free (tags);
    if (failure)
        return failure;
    reply_field (s3->request, "Location", "/%s", s3->bucket);
    reply_send (s3->request, 200, NULL, "", 0);
    return NULL;
}

const failure_t *s3_head_bucket (s3_t *s3)
{
    const failure_t *failure = object_check_exists (s3);
    if (failure)
        return failure;
    reply_field (s3->request, "x-amz-bucket-region", REGION);
    reply_send (s3->request, 200, NULL, "", 0);
    return NULL;
}

static void set_found (const key_walk_item_t *object, void *found)
{
    (void)object;
    *(bool *)found = true;
}

/* The uploads are found first, so that those to a new bucket of this name stay. They
 * are aborted last, so that a refusal keeps them. An upload that cannot be aborted
 * remains until it expires. */
static int remove_bucket (const s3_t *s3, const char *path, bool with_key,
                          dfs_error_t *err)
{
    multipart_dirs_t uploads = {0};
    int rc = multipart_find_all (s3, &uploads, err);

    if (rc == 0)
        rc = folder_remove_tree (s3->dfs, path, with_key, err);
    for (size_t i = 0; i < uploads.n; i++) {
        if (rc == 0)
            dfs_unlink (s3->dfs, uploads.paths[i], true, NULL);
        free (uploads.paths[i]);
    }
    free (uploads.paths);
    return rc;
}

const failure_t *s3_delete_bucket (s3_t *s3)
{
    dfs_error_t err = {0};
    bool found = false, more;
    const key_walk_query_t query = {s3->bucket, "",        "",     "",
                                    1,          set_found, &found, .versions = true};

    if (key_walk (s3, s3->dfs, &query, &more, &err) < 0)
        return failure_from_error (&err, &FAILURE_NO_BUCKET);
    if (found)
        return &FAILURE_BUCKET_NOT_EMPTY;
    char *path = s3_path_join (s3, s3->bucket, NULL);
    char value[sizeof ENCRYPTION_ALGORITHM];
    const bool with_key = dfs_xattr_get (s3->dfs, (dfs_at_t){0, path}, ENCRYPTION_XATTR,
                                         value, sizeof value, NULL) > 0;
    int rc = remove_bucket (s3, path, with_key, &err);
    free (path);
    if (rc == DFS_ENOTEMPTY)
        return &FAILURE_BUCKET_HAS_OTHERS;
    if (rc < 0)
        return failure_from_error (&err, &FAILURE_NO_BUCKET);
    reply_send (s3->request, 204, NULL, "", 0);
    return NULL;
}
