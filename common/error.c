/* SPDX-License-Identifier: MPL-2.0 */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/error.h"

typedef struct row {
    int code;
    const char *name;
    const char *text;
    int status;
} error_row_t;

static const error_row_t table[] = {
#define ROW(name, number, text, status) {number, #name, text, status},
    DFS_ERROR_TABLE (ROW)
#undef ROW
};

static const error_row_t *find (int code)
{
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
        if (table[i].code == code)
            return &table[i];
    return &table[1]; /* DFS_EINTERNAL */
}

const char *dfs_error_text (int code)
{
    return find (code)->text;
}

const char *dfs_error_name (int code)
{
    return find (code)->name;
}

int dfs_error_status (int code)
{
    return find (code)->status;
}

int dfs_error_errno (int code)
{
    switch (code) {
    case DFS_OK:
        return 0;
    case DFS_ENOENT:
        return ENOENT;
    case DFS_ENOATTR:
        return ENODATA;
    case DFS_EEXIST:
        return EEXIST;
    case DFS_ENOTDIR:
        return ENOTDIR;
    case DFS_EISDIR:
        return EISDIR;
    case DFS_ENOTEMPTY:
        return ENOTEMPTY;
    case DFS_ECONFLICT:
    case DFS_EINUSE:
    case DFS_ECHANGED:
        return EBUSY;
    case DFS_EPERM:
    case DFS_EAUTH:
    case DFS_ECLUSTER:
        return EACCES;
    case DFS_EQUOTA:
        return EDQUOT;
    case DFS_ENOSPC:
        return ENOSPC;
    case DFS_EROFS:
        return EROFS;
    case DFS_EUSAGE:
    case DFS_ECONFIG:
    case DFS_EINVAL:
        return EINVAL;
    case DFS_ENAMETOOLONG:
        return ENAMETOOLONG;
    case DFS_EVERSION:
        return EOPNOTSUPP;
    case DFS_ESTALE:
    case DFS_EPRUNED:
        return ESTALE;
    case DFS_ETOOBIG:
        return EFBIG;
    case DFS_EAGAIN:
        return EAGAIN;
    case DFS_ECANCELED:
        return EINTR;
    case DFS_EFORK:
        return EBADF;
    case DFS_ENOMEM:
        return ENOMEM;
    case DFS_ELOOP:
        return ELOOP;
    case DFS_EELSEWHERE:
        return EREMOTE;
    case DFS_EXDEV:
        return EXDEV;
    case DFS_ENOKEY:
        return ENOKEY;
    default: /* what no program can do anything about */
        return EIO;
    }
}

int error_from_errno (int errnum)
{
    switch (errnum) {
    case ENOENT:
        return DFS_ENOENT;
    case EEXIST:
        return DFS_EEXIST;
    case ENOTDIR:
        return DFS_ENOTDIR;
    case EISDIR:
        return DFS_EISDIR;
    case ENOTEMPTY:
        return DFS_ENOTEMPTY;
    case EACCES:
    case EPERM:
        return DFS_EPERM;
    case ENOSPC:
        return DFS_ENOSPC;
    case EDQUOT:
        return DFS_EQUOTA;
    /* What disks, their drivers and file systems say of themselves: each kernel and
     * each way to the disk has other words for it. */
    case EIO:
    case ENODEV:
    case ENXIO:
    case ENODATA:
    case ENOLINK:
    case EREMOTEIO:
    case ENOMEDIUM:
    case EBADMSG:
    case EILSEQ:
    case EUCLEAN:
    case ESTALE:
    case ESHUTDOWN:
    case ENOTCONN:
    case ETIMEDOUT:
        return DFS_EIO;
    case EROFS:
        return DFS_EROFS;
    case EADDRINUSE:
        return DFS_EINUSE;
    case ENAMETOOLONG:
        return DFS_ENAMETOOLONG;
    case ELOOP:
        return DFS_ELOOP;
    default:
        return DFS_ESYS;
    }
}

enum error_kind error_kind (int code)
{
    switch (code) {
    case DFS_OK:
        return ERROR_NONE;
    case DFS_ENOSPC:
    case DFS_EQUOTA:
        return ERROR_FULL;
    case DFS_EDAMAGED:
    case DFS_ENOENT:
        return ERROR_DAMAGE;
    case DFS_ESYS: /* EMFILE, ENFILE, ENOMEM … */
    case DFS_ENOMEM:
    case DFS_EAGAIN:
    case DFS_EUNAVAIL:
    case DFS_ETIMEOUT:
        return ERROR_AGAIN;
    default:
        return ERROR_DEVICE;
    }
}

/* The last bytes of the text buffer of an error that has a reason. The details precede
 * them. A text that fills the buffer puts its NUL into PRESENT. */
typedef struct __attribute__ ((packed)) trailer {
    uint16_t details_len;
    uint16_t reason;
    uint8_t present;
} trailer_t;

enum { TRAILER_AT = sizeof ((dfs_error_t *)0)->text - sizeof (trailer_t) };

static void clear_reason (dfs_error_t *err)
{
    err->text[sizeof err->text - 1] = 0;
}

static trailer_t read_trailer (const dfs_error_t *err)
{
    trailer_t trailer;

    memcpy (&trailer, err->text + TRAILER_AT, sizeof trailer);
    if (trailer.present != 1 || trailer.details_len > ERROR_DETAILS_MAX ||
        !memchr (err->text, 0, TRAILER_AT - trailer.details_len))
        return (trailer_t){0};
    return trailer;
}

void error_set_reason (dfs_error_t *err, uint32_t reason, const void *details,
                       size_t len)
{
    const trailer_t trailer = {(uint16_t)len, (uint16_t)reason, 1};

    if (!err || reason == 0 || reason > UINT16_MAX || len > ERROR_DETAILS_MAX)
        return;
    err->text[TRAILER_AT - len - 1] = 0;
    if (len > 0)
        memcpy (err->text + TRAILER_AT - len, details, len);
    memcpy (err->text + TRAILER_AT, &trailer, sizeof trailer);
}

uint32_t error_reason (const dfs_error_t *err)
{
    return read_trailer (err).reason;
}

size_t error_details (const dfs_error_t *err, const uint8_t **details)
{
    const size_t len = read_trailer (err).details_len;

    *details = (const uint8_t *)err->text + TRAILER_AT - len;
    return len;
}

int fail_from (dfs_error_t *err, int code, const dfs_error_t *cause)
{
    if (err) {
        memmove (err->text, cause->text, sizeof err->text);
        err->code = code;
    }
    return code;
}

int fail (dfs_error_t *err, int code, const char *fmt, ...)
{
    if (err) {
        va_list ap;
        va_start (ap, fmt);
        vsnprintf (err->text, sizeof err->text, fmt, ap);
        va_end (ap);
        clear_reason (err);
        err->code = code;
    }
    return code;
}

int fail_errno (dfs_error_t *err, const char *fmt, ...)
{
    int saved = errno;
    int code = error_from_errno (saved);
    if (err) {
        va_list ap;
        va_start (ap, fmt);
        int n = vsnprintf (err->text, sizeof err->text, fmt, ap);
        va_end (ap);
        if (n >= 0 && (size_t)n < sizeof err->text)
            snprintf (err->text + n, sizeof err->text - (size_t)n, ": %s",
                      strerror (saved));
        clear_reason (err);
        err->code = code;
    }
    errno = saved;
    return code;
}

int wrap (dfs_error_t *err, const char *fmt, ...)
{
    if (!err)
        return DFS_EINTERNAL;
    const uint32_t reason = error_reason (err);
    char prefix[sizeof err->text];
    va_list ap;
    va_start (ap, fmt);
    vsnprintf (prefix, sizeof prefix, fmt, ap);
    va_end (ap);
    char whole[2 * sizeof err->text + 4];
    snprintf (whole, sizeof whole, "%s: %s", prefix, err->text);
    memcpy (err->text, whole, sizeof err->text - 1);
    clear_reason (err);
    error_set_reason (err, reason, NULL, 0);
    return err->code;
}
