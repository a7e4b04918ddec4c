/* SPDX-License-Identifier: MPL-2.0 */
/* Sends failures, and maps libdfs errors to them by way of their HTTP status. */
#include "client/gateway/s3/protocol/failure.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/errors.h"
#include "client/gateway/s3/protocol/xml.h"
#include "common/log.h"
#include "msgs/reason.h"

void failure_reply (request_t *request, const failure_t *failure)
{
    const head_t *head = request_head (request);
    char *path = url_decode (head->path, strlen (head->path), false);
    xml_t *xml = xml_new ();
    xml_open (xml, "Error", NULL);
    xml_text (xml, "Code", failure->code);
    xml_text (xml, "Message", failure->text);
    xml_text (xml, "Resource", path ? path : "");
    xml_text (xml, "RequestId", request_id (request));
    free (path);
    if (failure->status == 503 && !reply_status (request))
        reply_field (request, "Retry-After", "1");
    xml_reply (request, failure->status, &xml);
}

/* The errors for which the default failure of their HTTP status would be misleading. */
static const struct {
    int code;
    const failure_t *failure;
} special[] = {
    {DFS_EVERSION, &FAILURE_OLD_FORMAT},
    {DFS_EQUOTA, &FAILURE_QUOTA}, /* clients would retry a 507 */
    {DFS_EINUSE, &FAILURE_HAS_SETTINGS},
    {DFS_EROFS, &FAILURE_ELSEWHERE},
    {DFS_EELSEWHERE, &FAILURE_ELSEWHERE},
    {DFS_EAGAIN, &FAILURE_SLOW_DOWN},
    {DFS_ENOREPLICAS, &FAILURE_FEW_WORKERS},
    {DFS_ESTALE, &FAILURE_CHANGED},
    {DFS_EMISSING, &FAILURE_CHANGED},
    {DFS_EPOLICY, &FAILURE_CHANGED},
    {DFS_EEXPIRED, &FAILURE_UNSURE},
    {DFS_EDAMAGED, &FAILURE_LOST},
    {DFS_ELOST, &FAILURE_LOST},
};

/* The refusals of the brokers that their code does not explain. */
static const struct {
    uint32_t reason;
    const failure_t *failure;
} by_reason[] = {
    {REASON_BUCKET_HAS_VERSIONS, &FAILURE_BUCKET_NOT_EMPTY},
    {REASON_BYPASS_DENIED, &FAILURE_LOCK_NEEDS_MANAGE},
    {REASON_HOLD_RELEASE_DENIED, &FAILURE_LOCK_NEEDS_MANAGE},
    {REASON_OBJECT_LOCK_DISABLED, &FAILURE_LOCK_DISABLED},
    {REASON_RETENTION_DATE_PASSED, &FAILURE_DATE_PASSED},
    {REASON_VERSION_BLOCKED, &FAILURE_VERSION_BLOCKED},
    {REASON_VERSION_HELD, &FAILURE_LOCK_HELD},
    {REASON_VERSION_RETAINED, &FAILURE_LOCK_RETAINED},
};

static const failure_t *of_status (unsigned status, const failure_t *not_found)
{
    switch (status) {
    case 404:
        return not_found;
    case 400:
        return &FAILURE_INVALID_ARGUMENT;
    case 403:
        return &FAILURE_ACCESS_DENIED;
    case 409:
        return &FAILURE_INVALID_REQUEST;
    case 412:
        return &FAILURE_PRECONDITION;
    case 413:
        return &FAILURE_ENTITY_TOO_LARGE;
    case 503:
        return &FAILURE_UNAVAILABLE;
    case 507:
        return &FAILURE_STORAGE_FULL;
    default:
        return &FAILURE_INTERNAL;
    }
}

const failure_t *failure_from_error (const dfs_error_t *err, const failure_t *not_found)
{
    const failure_t *failure = of_status (errors_http_status (err->code), not_found);
    char text[600];
    for (size_t i = 0; i < sizeof special / sizeof special[0]; i++)
        if (special[i].code == err->code)
            failure = special[i].failure;
    for (size_t i = 0; i < sizeof by_reason / sizeof by_reason[0]; i++)
        if (by_reason[i].reason == error_reason (err))
            failure = by_reason[i].failure;
    if (err->code == DFS_ENOKEY)
        failure = errors_http_status_of (err) == 403 ? &FAILURE_VAULT
                                                     : &FAILURE_KEY_UNAVAILABLE;
    /* log the details, because the reply hides hosts and paths */
    if (failure->status >= 500)
        log_warn ("s3_failed", "answer=%s code=%s err=%s", failure->code,
                  dfs_error_name (err->code), log_quote (text, sizeof text, err->text));
    return failure;
}
