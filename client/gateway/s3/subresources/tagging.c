/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the operations that get, put and delete the tags of a bucket or an object.
 * They run on the request's thread. */

#include <stdlib.h>

#include "client/gateway/s3/protocol/tags.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/versions.h"
#include "client/gateway/s3/subresources/operations.h"

#define BODY_MAX (256 * 1024)

static const failure_t *reply_tags (s3_t *s3, const char *text)
{
    field_t *tags = NULL;
    const int n = url_parse_query (text, TAGS_MAX_BUCKET, false, &tags);

    if (n < 0)
        return &FAILURE_DAMAGED_TAGS;
    xml_t *xml = xml_new ();
    xml_open (xml, "Tagging", XML_S3_NAMESPACE);
    xml_open (xml, "TagSet", NULL);
    for (int i = 0; i < n; i++) {
        xml_open (xml, "Tag", NULL);
        xml_text (xml, "Key", tags[i].name);
        xml_text (xml, "Value", tags[i].value);
        xml_close (xml, "Tag");
    }
    fields_free (tags, (size_t)n);
    xml_reply (s3->request, 200, &xml);
    return NULL;
}

const failure_t *s3_get_tags (s3_t *s3)
{
    object_t object = {0};
    const failure_t *failure = object_read_subject (s3, &object);
    const char *text = object.metadata.text[METADATA_TAGS];

    versions_add_id (s3, &object.version);
    if (!failure)
        failure = !*text && !s3->key ? &FAILURE_NO_TAGS : reply_tags (s3, text);
    object_clear (&object);
    return failure;
}

const failure_t *s3_put_tags (s3_t *s3)
{
    const failure_t *failure;
    size_t len;
    char *text = body_read_all (s3, BODY_MAX, &len, &failure);
    char *tags = text ? tags_from_document (text, len, "Tagging/TagSet/Tag",
                                            s3->key ? TAGS_MAX_OBJECT : TAGS_MAX_BUCKET,
                                            &failure)
                      : NULL;

    if (tags)
        failure = object_set_xattr (s3, TAGS_XATTR, tags, 200);
    free (text);
    free (tags);
    return failure;
}

const failure_t *s3_delete_tags (s3_t *s3)
{
    return object_set_xattr (s3, TAGS_XATTR, "", 204);
}
