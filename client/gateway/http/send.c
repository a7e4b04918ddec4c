/* SPDX-License-Identifier: MPL-2.0 */
/* dfs_file_pass hands the file's data directly to the reply, without another buffer. */
#include "client/gateway/http/send.h"

#include <inttypes.h>
#include <string.h>

#include "client/gateway/http/range.h"
#include "common/error.h"
#include "common/log.h"

/* A body up to this size is copied, and leaves in one write with the headers. */
#define COPIED_MAX (64 * 1024)

typedef struct sending {
    request_t *request;
    unsigned status;
    uint64_t length;
} sending_t;

/* The reply begins only with the first data, so that an earlier error can still get its
 * own status. */
static int write_body (const void *data, size_t len, void *arg)
{
    const sending_t *self = arg;
    if (len == self->length && len <= COPIED_MAX) {
        reply_send (self->request, self->status, NULL, data, len);
        return 0;
    }
    if (!reply_status (self->request))
        reply_begin (self->request, self->status, self->length);
    return reply_write (self->request, data, len);
}

static void abort_reply (request_t *request, int64_t n, const dfs_error_t *err)
{
    char text[600], path[600];
    if (n == DFS_ECANCELED) /* the client disconnected */
        return;
    log_warn (
        "read", "path=%s err=%s",
        log_quote (path, sizeof path, request_head (request)->path),
        log_quote (text, sizeof text, n < 0 ? err->text : "unexpected end of file"));
    reply_abort (request);
}

static int send_bytes (request_t *request, dfs_file_t *file, unsigned status,
                       uint64_t offset, uint64_t length, dfs_error_t *err)
{
    sending_t sending = {request, status, length};
    bool wanted = length > 0 && strcmp (request_head (request)->method, "HEAD") != 0;
    int64_t n =
        wanted ? dfs_file_pass (file, length, offset, write_body, &sending, err) : 0;
    if (!reply_status (request) && n < 0)
        return (int)n;
    if (!reply_status (request))
        reply_begin (request, status, length);
    if (wanted && n != (int64_t)length)
        abort_reply (request, n, err);
    return 0;
}

int send_part (request_t *request, dfs_file_t *file, uint64_t size, uint64_t offset,
               uint64_t length, dfs_error_t *err)
{
    reply_field (request, "Content-Range", "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64,
                 offset, offset + length - 1, size);
    return send_bytes (request, file, 206, offset, length, err);
}

const char *send_range (const request_t *request)
{
    const head_t *head = request_head (request);
    const char *validator = head_field (head, "if-range");
    const char *current =
        validator ? reply_find (request, *validator == '"' ? "ETag" : "Last-Modified")
                  : NULL;

    return !validator || (current && strcmp (current, validator) == 0)
               ? head_field (head, "range")
               : NULL;
}

int send_file (request_t *request, dfs_file_t *file, uint64_t size, dfs_error_t *err)
{
    uint64_t offset, length;
    enum range range = range_parse (send_range (request), size, &offset, &length);
    reply_field (request, "Accept-Ranges", "bytes");
    if (range == RANGE_PART)
        return send_part (request, file, size, offset, length, err);
    if (range == RANGE_ALL)
        return send_bytes (request, file, 200, offset, length, err);
    reply_field (request, "Content-Range", "bytes */%" PRIu64, size);
    reply_text (request, 416,
                "range not satisfiable: the file size is %" PRIu64 " bytes\n", size);
    return 0;
}
