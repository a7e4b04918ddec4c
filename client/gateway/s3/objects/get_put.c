/* SPDX-License-Identifier: MPL-2.0 */
/* Implements GetObject, HeadObject and PutObject, which run on the request's thread.
 * The headers and the data of a reply belong to the same version of the object. */
#include <string.h>

#include "client/gateway/http/range.h"
#include "client/gateway/http/send.h"
#include "client/gateway/s3/objects/operations.h"
#include "client/gateway/s3/request/permit.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/ingest.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/versions.h"

/* --- reading --- */

/* Finds the bytes that the request selects by a part number or a Range header. *PART is
 * 0 without a part number. */
static const failure_t *read_span (s3_t *s3, const object_t *object, unsigned *part,
                                   uint64_t *offset, uint64_t *length)
{
    const char *range = send_range (s3->request);
    uint64_t size = object->st.size;
    long number = s3_query_number (s3, "partNumber", 0, PARTS_MAX);
    *part = 0;
    if (!s3_query (s3, "partNumber"))
        return range_parse (range, size, offset, length) == RANGE_UNSATISFIABLE
                   ? &FAILURE_INVALID_RANGE
                   : NULL;
    if (number < 1)
        return &FAILURE_PART_NUMBER;
    if (range)
        return &FAILURE_RANGE_OF_PART;
    *part = (unsigned)number;
    return content_find_part (&object->content, *part, size, offset, length)
               ? NULL
               : &FAILURE_INVALID_PART;
}

const failure_t *s3_get (s3_t *s3)
{
    object_t object = {0};
    dfs_file_t *file = NULL;
    uint64_t offset = 0, length = 0;
    unsigned part = 0;
    bool unchanged = false, reads = strcmp (s3->head->method, "GET") == 0;
    dfs_t *dfs = s3->dfs;
    const failure_t *failure = object_read (s3, dfs, &object, reads ? &file : NULL);
    bool has_bytes = object.st.type == DFS_FILE;
    /* The object may have been replaced by a private one since its grant was read. */
    if (!failure && s3->anonymous && !s3->by_policy &&
        (!s3->grant || strcmp (s3->grant, object.metadata.text[METADATA_GRANT]) != 0))
        failure = &FAILURE_ACCESS_DENIED;
    if (!failure && s3->anonymous && !versions_is_requested (s3, &object.version))
        failure = &FAILURE_ACCESS_DENIED;
    if (failure)
        headers_describe_missing (s3, &object, failure);
    if (!failure)
        failure = headers_check_conditions (s3->head, "", &object, &unchanged);
    size_t fields = reply_field_count (s3->request);
    if (!failure)
        headers_describe_object (s3, &object);
    const char *tags = object.metadata.text[METADATA_TAGS]; /* mc asks for them */
    if (!failure && *tags && !s3->anonymous &&
        head_field (s3->head, "x-amz-tagging-directive")) {
        failure = permit_operation (s3, "GetObjectTagging", s3->bucket, s3->key,
                                    s3_query (s3, "versionId"));
        if (!failure)
            reply_field (s3->request, "x-amz-tagging", "%s", tags);
        failure = failure == &FAILURE_ACCESS_DENIED ? NULL : failure;
    }
    if (!failure && !unchanged && has_bytes)
        failure = read_span (s3, &object, &part, &offset, &length);
    dfs_error_t err = {0};
    int rc = 0;
    if (!failure) {
        if (!unchanged && has_bytes)
            headers_describe_content (s3, &object, part);
        if (unchanged)
            reply_send (s3->request, 304, NULL, "", 0);
        else if (!has_bytes || (part > 0 && length == 0))
            reply_send (s3->request, 200, NULL, "", 0);
        else if (part > 0)
            rc = send_part (s3->request, file, object.st.size, offset, length, &err);
        else
            rc = send_file (s3->request, file, object.st.size, &err);
    }
    if (rc < 0)
        failure = failure_from_error (&err, &FAILURE_NO_KEY);
    if (failure)
        reply_truncate_fields (s3->request, fields);
    dfs_file_close (&file);
    object_clear (&object);
    return failure;
}

/* --- storing --- */

const failure_t *s3_put (s3_t *s3)
{
    content_t content;
    const failure_t *failure = ingest_object (s3, 0, &content);

    if (failure)
        return failure;
    ingest_add_headers (s3, &content);
    reply_send (s3->request, 200, NULL, "", 0);
    return NULL;
}
