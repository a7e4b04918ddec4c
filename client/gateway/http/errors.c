/* SPDX-License-Identifier: MPL-2.0 */
/* The mapping from libdfs error codes to HTTP status codes. */
#include "client/gateway/http/errors.h"

#include "msgs/reason.h"

unsigned errors_http_status (int code)
{
    switch (code) {
    case DFS_ENOENT:
    case DFS_ENOATTR:
        return 404;
    case DFS_EPRUNED:
        return 410;
    case DFS_EEXIST:
    case DFS_EINUSE:
    case DFS_ENOTEMPTY:
    case DFS_ENOTDIR:
    case DFS_EISDIR:
    case DFS_ELOOP:
    case DFS_EXDEV:
        return 409;
    case DFS_ECONFLICT:
        return 412;
    case DFS_EPERM:
    case DFS_EAUTH:
    case DFS_EROFS: /* the path belongs to another cluster */
    case DFS_EELSEWHERE:
        return 403;
    case DFS_EINVAL:
    case DFS_EUSAGE:
    case DFS_ENAMETOOLONG:
        return 400;
    case DFS_ETOOBIG:
        return 413;
    case DFS_ENOSPC:
    case DFS_EQUOTA:
        return 507;
    case DFS_EUNAVAIL:
    case DFS_ENOREPLICAS:
    case DFS_ETIMEOUT:
    case DFS_EAGAIN:
    case DFS_ENOTLEADER:
    case DFS_ESTALE:
    case DFS_EEXPIRED:
    case DFS_EMISSING:
    case DFS_EPOLICY:
        return 503;
    default:
        return 500;
    }
}

unsigned errors_http_status_of (const dfs_error_t *err)
{
    switch (error_reason (err)) {
    case REASON_VAULT_ON_GATEWAY:
    case REASON_VAULT_KEY_MISSING:
    case REASON_VAULT_ARCHIVE:
        return 403;
    default:
        return errors_http_status (err->code);
    }
}
