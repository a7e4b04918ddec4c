/* SPDX-License-Identifier: MPL-2.0 */
/* Objects one by one: read and stored. */
#include <string.h>

#include "client/gateway/http/range.h"
#include "client/gateway/http/send.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/ingest.h"
#include "client/gateway/s3/storage/object.h"

/* --- reading --- */

/* Which bytes the request wants: *PART of the object, or 0 and what a range says. */
static const failure_t *read_span (s3_t *s3, const place_t *place, unsigned *part,
                                   uint64_t *offset, uint64_t *length)
{
    const char *range = send_range (s3->request);
    uint64_t size = place->st.size;
    long number = s3_number (s3, "partNumber", 0, PARTS_MAX);
    *part = 0;
    if (!s3_query (s3, "partNumber"))
        return range_read (range, size, offset, length) == RANGE_OUTSIDE
                   ? &FAILURE_INVALID_RANGE
                   : NULL;
    if (number < 1)
        return &FAILURE_PART_NUMBER;
    if (range)
        return &FAILURE_RANGE_OF_PART;
    *part = (unsigned)number;
    return content_part (&place->content, *part, size, offset, length)
               ? NULL
               : &FAILURE_INVALID_PART;
}

const failure_t *s3_get (s3_t *s3)
{
    place_t place = {0};
    dfs_file_t *file = NULL;
    uint64_t offset = 0, length = 0;
    unsigned part = 0;
    bool unchanged = false, reads = strcmp (s3->head->method, "GET") == 0;
    dfs_t *dfs = s3->dfs;
    const failure_t *failure = place_read (s3, dfs, &place, reads ? &file : NULL);
    bool has_bytes = place.st.type == DFS_FILE;
    /* The object may have been replaced by a private one since its grant was read. */
    if (!failure && s3->anonymous &&
        (!s3->grant || strcmp (s3->grant, place.attached.text[ATTACHED_GRANT]) != 0))
        failure = &FAILURE_ACCESS_DENIED;
    if (!failure)
        failure = meta_check (s3->head, "", &place, &unchanged);
    size_t fields = reply_fields (s3->request);
    if (!failure)
        meta_tell (s3, &place);
    if (!failure && !unchanged && has_bytes)
        failure = read_span (s3, &place, &part, &offset, &length);
    dfs_error_t err = {0};
    int rc = 0;
    if (!failure) {
        if (!unchanged && has_bytes)
            meta_tell_bytes (s3, &place, part);
        if (unchanged)
            reply_whole (s3->request, 304, NULL, "", 0);
        else if (!has_bytes)
            reply_whole (s3->request, 200, NULL, "", 0);
        else if (part > 0 && length > 0)
            rc = send_part (s3->request, file, place.st.size, offset, length, &err);
        else
            rc = send_file (s3->request, file, place.st.size, &err);
    }
    if (rc < 0)
        failure = failure_of (&err, &FAILURE_NO_KEY);
    if (failure)
        reply_take_back (s3->request, fields);
    dfs_file_close (&file);
    place_clear (&place);
    return failure;
}

/* --- storing --- */

const failure_t *s3_put (s3_t *s3)
{
    content_t content;
    const failure_t *failure = store_request (s3, &content);

    if (failure)
        return failure;
    store_describe (s3, &content);
    reply_whole (s3->request, 200, NULL, "", 0);
    return NULL;
}
